import jakarta.jms.JMSSecurityException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.qpid.jms.JmsConnectionExtensions;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.client.apis.SessionCredentials;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/** Runs the cases of ../README.md. */
public final class Tour extends Cases {
  private static final int RENEWALS = 30;
  /** Counts the token cases that have not sent a message yet. */
  private static CountDownLatch starting;
  /** Keeps the token cases sending until the signing key has been replaced. */
  private static volatile boolean isRotating;

  interface Client {
    Flow.Sender connect(Flow flow) throws Exception;
  }

  public static void main(String[] names) throws Exception {
    Tls.configureClassicClients();
    Tokens.start();
    starting = new CountDownLatch((int) List.of(names).stream().filter(name -> name.startsWith("token-")).count());
    isRotating = List.of(names).contains("signing-key");
    var cases = new Cases();
    cases.staggerMs = 2000;
    cases.add("token-grpc", name -> renew(name, 0, flow -> Connect.grpc(name, flow, () -> new SessionCredentials("$token", "unused", Tokens.current()))));
    cases.add("token-classic", name -> renew(name, 0, flow -> Connect.classic(name, flow, tokenHook())));
    cases.add("token-mqtt", name -> renew(name, 8, flow -> Connect.mqtt(name, flow, flow::loginToken)));
    cases.add("token-jms", name -> renew(name, 8, flow -> Connect.jms(name, flow, tokenFactory(flow))));
    cases.add("signing-key", name -> {
      try {
        rotateSigningKey();
      } finally {
        isRotating = false;
      }
    });
    cases.add("secret", Tour::rotateSecret);
    cases.add("certificate-classic", name -> exchange(name, flow -> Connect.classic(name, flow, null)));
    cases.add("certificate-mqtt", name -> exchange(name, flow -> Connect.mqtt(name, flow, null)));
    cases.add("certificate-jms", name -> exchange(name, flow -> Connect.jms(name, flow, certificateFactory())));
    cases.runAndExit(names);
  }

  private static RPCHook tokenHook() {
    return new RPCHook() {
      public void doBeforeRequest(String address, RemotingCommand request) {
        request.addExtField("SecurityToken", Tokens.current());
      }

      public void doAfterResponse(String address, RemotingCommand request, RemotingCommand response) {}
    };
  }

  private static JmsConnectionFactory tokenFactory(Flow flow) throws Exception {
    String brokers = Connect.AMQP.stream().map(address -> "amqps://" + address).collect(Collectors.joining(","));
    var factory = new JmsConnectionFactory("$token", null, "failover:(" + brokers + ")");
    factory.setExtension(JmsConnectionExtensions.PASSWORD_OVERRIDE.toString(), (connection, uri) -> flow.loginToken());
    factory.setSslContext(Tls.context(false));
    return factory;
  }

  private static JmsConnectionFactory certificateFactory() throws Exception {
    var factory = new JmsConnectionFactory("amqps://" + Connect.AMQP.get(0) + "?amqp.saslMechanisms=EXTERNAL");
    factory.setSslContext(Tls.context(true));
    return factory;
  }

  private static void exchange(String name, Client client) throws Exception {
    var flow = new Flow(name);
    flow.send(client.connect(flow), 20);
    flow.verify();
  }

  private static void renew(String name, int loginsMin, Client client) throws Exception {
    var flow = new Flow(name);
    Flow.Sender sender;
    try {
      sender = client.connect(flow);
      flow.send(sender, 1);
    } finally {
      starting.countDown();
    }
    starting.await();
    int end = Tokens.renewals.get() + RENEWALS;
    flow.sendUntil(sender, () -> Tokens.renewals.get() >= end && !isRotating);
    flow.verify();
    check(flow.logins.get() >= loginsMin, "the connections outlived their tokens");
  }

  /** Runs beside the token cases, whose sends must not fail. */
  private static void rotateSigningKey() throws Exception {
    starting.await();
    String old = Tokens.fetch("batch");
    logIn(old);
    Tokens.awaitRenewals(3);
    cue("add-key");
    String added = Tokens.fetch("batch");
    check(!Tokens.keyId(added).equals(Tokens.keyId(old)), "Keycloak still signs with the old key");
    long startNs = System.nanoTime();
    logIn(added);
    OUT.printf("longest wait for the new signing key: %d ms%n", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs));
    logIn(old);
    // The short tokens that the old key has signed expire meanwhile.
    Tokens.awaitRenewals(8);
    cue("remove-key");
    // A further key makes the brokers fetch the keys now instead of within five minutes.
    cue("add-key");
    logIn(Tokens.fetch("batch"));
    logIn(added);
    try {
      logIn(old);
    } catch (JMSSecurityException refused) {
      return;
    }
    throw new AssertionError("a token of the removed key was accepted");
  }

  private static void logIn(String token) throws Exception {
    var factory = new JmsConnectionFactory("$token", token, "amqps://" + Connect.AMQP.get(0));
    factory.setSslContext(Tls.context(false));
    try (var connection = factory.createConnection()) {
      connection.start();
    }
  }

  private static void rotateSecret(String name) throws Exception {
    var secret = new AtomicReference<>(SECRET_KEY);
    var flow = new Flow(name);
    var classicFlow = new Flow(name + "-classic");
    var grpc = Connect.grpc(name, flow, () -> new SessionCredentials(ACCESS_KEY, secret.get()));
    var classic = Connect.classic(name + "-classic", classicFlow, signingHook(secret::get));
    Flow.Sender both = body -> {
      grpc.send(body);
      classicFlow.send(classic, 1);
    };
    flow.send(both, 20);
    Path created = startCue("keep-old");
    flow.sendUntil(both, () -> Files.exists(created));
    flow.send(both, 30);
    secret.set(Files.readString(created).trim().split(":")[1]);
    flow.send(both, 30);
    Path dropped = startCue("drop-old");
    flow.sendUntil(both, () -> Files.exists(dropped));
    flow.send(both, 30);
    flow.verify();
    classicFlow.verify();
    secret.set(SECRET_KEY);
    for (var sender : List.of(grpc, classic)) {
      try {
        sender.send("refused");
      } catch (Exception error) {
        check(describe(error).matches("(?s).*(UnauthorizedException|CODE: 16 ).*"), describe(error));
        continue;
      }
      throw new AssertionError("the dropped secret key was accepted");
    }
  }

  private static RPCHook signingHook(Supplier<String> secret) {
    return new RPCHook() {
      public void doBeforeRequest(String address, RemotingCommand request) {
        new AclClientRPCHook(new org.apache.rocketmq.acl.common.SessionCredentials(ACCESS_KEY, secret.get())).doBeforeRequest(address, request);
      }

      public void doAfterResponse(String address, RemotingCommand request, RemotingCommand response) {}
    };
  }

  /** Asks the runner for a change, and returns the file in which the runner will store its result. */
  private static Path startCue(String name) throws Exception {
    Files.deleteIfExists(Path.of(name));
    OUT.println(name);
    return Path.of(name);
  }

  private static void cue(String name) throws Exception {
    Path result = startCue(name);
    await(() -> "the cue " + name, 120, () -> Files.exists(result));
  }
}
