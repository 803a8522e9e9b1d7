import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** Sends numbered messages, and checks that no send fails and that every message arrives. */
final class Flow {
  interface Sender {
    void send(String body) throws Exception;
  }

  /** The number of connections that an MQTT or JMS client has opened with a token. */
  final AtomicInteger logins = new AtomicInteger();
  private final String name;
  private final Set<String> received = ConcurrentHashMap.newKeySet();
  private final AtomicInteger duplicates = new AtomicInteger();
  private final List<String> acknowledged = new ArrayList<>();
  private final List<Exception> failures = new ArrayList<>();
  private int count;
  private long longestSendMs;

  Flow(String name) {
    this.name = name;
  }

  String loginToken() {
    logins.incrementAndGet();
    return Tokens.current();
  }

  void receive(String body) {
    if (!received.add(body)) duplicates.incrementAndGet();
  }

  void send(Sender sender, int messages) throws InterruptedException {
    int end = count + messages;
    sendUntil(sender, () -> count >= end);
  }

  void sendUntil(Sender sender, BooleanSupplier isDone) throws InterruptedException {
    while (!isDone.getAsBoolean()) {
      String body = String.valueOf(count++);
      long startMs = System.currentTimeMillis();
      try {
        sender.send(body);
        acknowledged.add(body);
      } catch (Exception error) {
        failures.add(error);
      }
      longestSendMs = Math.max(longestSendMs, System.currentTimeMillis() - startMs);
      Thread.sleep(100);
    }
  }

  void verify() throws InterruptedException {
    try {
      Cases.await(() -> missing().size() + " messages, such as " + missing().stream().limit(5).toList(), 90, () -> missing().isEmpty());
    } finally {
      Cases.OUT.printf("longest send of %s: %d ms (%d sent, %d failed, %d lost, %d duplicates, %d logins)%n",
          name, longestSendMs, count, failures.size(), missing().size(), duplicates.get(), logins.get());
    }
    if (!failures.isEmpty()) throw new AssertionError(failures.size() + " sends failed", failures.get(0));
    Cases.check(count > 0, "nothing was sent");
  }

  private List<String> missing() {
    return acknowledged.stream().filter(body -> !received.contains(body)).toList();
  }
}
