import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.MQVersion;
import org.apache.rocketmq.remoting.exception.RemotingTooMuchRequestException;

/** Sends a steady stream of messages while the runner kills the leader. */
final class Traffic {
  /** How long sends continue after the kill. This exceeds the client's 30 s route refresh interval. */
  private static final long AFTER_KILL_MS = 35_000;
  private static final AtomicBoolean killed = new AtomicBoolean();
  private static CountDownLatch warm;

  interface Sender {
    SendResult send(int n) throws Exception;
  }

  final List<String> acknowledged = new ArrayList<>();
  final List<Exception> failures = new ArrayList<>();
  private final String label;
  private final Inbox inbox;
  private long acknowledgedMs;
  private long longestPauseMs;
  private int count;

  /** Delays the kill until all the selected failover cases have traffic. */
  static void prepare(String... cases) {
    warm = new CountDownLatch((int) List.of(cases).stream().filter(name -> name.startsWith("failover")).count());
  }

  Traffic(String label, Inbox inbox) {
    this.label = label;
    this.inbox = inbox;
  }

  /** The body of message n must be n in decimal. Checks that sends recover and every acknowledged message arrives. */
  void run(Sender sender) throws Exception {
    try {
      while (count < 20) sendOne(sender);
      if (!failures.isEmpty()) throw new AssertionError("a send failed before the kill", failures.get(0));
      awaitAcknowledged(30);
    } finally {
      warm.countDown();
    }
    Cases.await(() -> "the other failover cases", 60, () -> warm.getCount() == 0);
    long startMs = System.currentTimeMillis();
    acknowledgedMs = startMs;
    longestPauseMs = 0;
    if (!killed.getAndSet(true)) Cases.OUT.println("kill");
    while (System.currentTimeMillis() < startMs + AFTER_KILL_MS) sendOne(sender);
    Cases.OUT.printf("longest pause of sends in %s: %d ms (%d of %d failed)%n", label, longestPauseMs, failures.size(), count);
    int failedBefore = failures.size();
    for (int n = 0; n < 12; n++) sendOne(sender);
    if (failures.size() > failedBefore) throw new AssertionError("sends did not recover", failures.get(failedBefore));
    awaitAcknowledged(45);
    Cases.OUT.printf("longest pause of consumption in %s: %d ms%n", label, longestGapSince(startMs));
  }

  void expectNoFailure() {
    // A 4.x client does not notice the closed connection, so the one send that the leader held when it died times out.
    boolean is4x = MQVersion.getVersionDesc(MQVersion.CURRENT_VERSION).startsWith("V4");
    if (is4x && failures.size() == 1 && failures.get(0) instanceof RemotingTooMuchRequestException) return;
    if (!failures.isEmpty()) throw new AssertionError(failures.size() + " sends failed", failures.get(0));
  }

  private void sendOne(Sender sender) throws InterruptedException {
    int n = count++;
    try {
      Cases.equal("send status", SendStatus.SEND_OK, sender.send(n).getSendStatus());
      long nowMs = System.currentTimeMillis();
      longestPauseMs = Math.max(longestPauseMs, nowMs - acknowledgedMs);
      acknowledgedMs = nowMs;
      acknowledged.add(String.valueOf(n));
    } catch (Exception error) {
      failures.add(error);
    }
    Thread.sleep(50);
  }

  private void awaitAcknowledged(int seconds) throws InterruptedException {
    Cases.await(() -> missing().size() + " acknowledged messages, such as " + missing().stream().limit(10).toList(),
        seconds, () -> missing().isEmpty());
  }

  private List<String> missing() {
    var received = new HashSet<>(inbox.bodies());
    return acknowledged.stream().filter(body -> !received.contains(body)).toList();
  }

  private long longestGapSince(long startMs) {
    long previousMs = startMs;
    long longestMs = 0;
    for (var delivery : inbox.deliveries) {
      longestMs = Math.max(longestMs, delivery.atMs() - previousMs);
      previousMs = Math.max(previousMs, delivery.atMs());
    }
    return longestMs;
  }
}
