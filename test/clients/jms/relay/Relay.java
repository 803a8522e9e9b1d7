import java.util.*;
import java.util.concurrent.*;
import org.springframework.context.annotation.*;
import org.springframework.messaging.*;
import org.springframework.messaging.simp.*;
import org.springframework.messaging.simp.config.*;
import org.springframework.messaging.simp.stomp.*;
import org.springframework.messaging.simp.user.*;
import org.springframework.messaging.support.MessageBuilder;

/** Runs Spring's STOMP broker relay with its default settings. The cases use its channels as Spring's WebSocket handler does. */
public final class Relay {
  private static final int SESSIONS = 26;
  private static AnnotationConfigApplicationContext spring;

  @Configuration(proxyBeanMethods = false)
  static class Config extends AbstractMessageBrokerConfiguration {
    @Override
    protected void configureMessageBroker(MessageBrokerRegistry registry) {
      String[] address = System.getenv("CLIENTS_STOMP").split(",")[1].split(":");
      registry.enableStompBrokerRelay("/queue", "/topic").setRelayHost(address[0]).setRelayPort(Integer.parseInt(address[1]));
    }

    /** The sessions are anonymous, so they are addressed by their ids. */
    @Override
    protected SimpUserRegistry createLocalUserRegistry(Integer order) {
      return new SimpUserRegistry() {
        public SimpUser getUser(String name) { return null; }
        public Set<SimpUser> getUsers() { return Set.of(); }
        public int getUserCount() { return 0; }
        public Set<SimpSubscription> findSubscriptions(SimpSubscriptionMatcher matcher) { return Set.of(); }
      };
    }
  }

  /** A browser's session with one subscription. */
  static final class Browser {
    final String id = UUID.randomUUID().toString();
    private final BlockingQueue<Message<?>> frames = new LinkedBlockingQueue<>();

    Browser(String destination) throws Exception {
      spring.getBean("clientOutboundChannel", SubscribableChannel.class).subscribe(frame -> {
        if (id.equals(SimpMessageHeaderAccessor.getSessionId(frame.getHeaders()))) frames.add(frame);
      });
      var connect = StompHeaderAccessor.create(StompCommand.CONNECT);
      connect.setAcceptVersion("1.2");
      send(connect);
      next(StompCommand.CONNECTED);
      var subscribe = StompHeaderAccessor.create(StompCommand.SUBSCRIBE);
      subscribe.setDestination(destination);
      subscribe.setSubscriptionId("sub-0");
      subscribe.setReceipt("subscribed");
      send(subscribe);
      next(StompCommand.RECEIPT);
    }

    void send(StompHeaderAccessor headers) {
      headers.setSessionId(id);
      headers.setSessionAttributes(new HashMap<>());
      headers.setLeaveMutable(true);
      spring.getBean("clientInboundChannel", MessageChannel.class).send(MessageBuilder.createMessage(new byte[0], headers.getMessageHeaders()));
    }

    String next(StompCommand command) throws Exception {
      var frame = Objects.requireNonNull(frames.poll(60, TimeUnit.SECONDS), "no " + command + " arrived");
      Cases.equal("the command of " + frame, command, StompHeaderAccessor.wrap(frame).getCommand());
      return new String((byte[]) frame.getPayload());
    }
  }

  private static long countTopics(String name) throws Exception {
    var cli = new ProcessBuilder("node", System.getenv("CLIENTS_CLI"), "topic", "ls", "--namesrv", Cases.NAMESRV).start();
    long count = cli.inputReader().lines().filter(line -> line.contains(name)).count();
    Cases.equal("the exit code of topic ls", 0, cli.waitFor());
    return count;
  }

  public static void main(String[] names) throws Exception {
    spring = new AnnotationConfigApplicationContext(Config.class);
    var relay = spring.getBean("stompBrokerRelayMessageHandler", StompBrokerRelayMessageHandler.class);
    Cases.await(() -> "the system connection", 60, relay::isBrokerAvailable);
    var template = spring.getBean(SimpMessagingTemplate.class);
    var cases = new Cases();
    cases.add("broadcast", name -> {
      var browsers = List.of(new Browser("/topic/" + name), new Browser("/topic/" + name));
      template.convertAndSend("/topic/" + name, "news");
      for (var browser : browsers) Cases.equal("the message", "news", browser.next(StompCommand.MESSAGE));
    });
    cases.add("user-destinations", name -> {
      var browsers = new ArrayList<Browser>();
      for (String destination : List.of("/queue/" + name, "/topic/" + name))
        for (int n = 0; n < SESSIONS; n++) {
          var browser = new Browser("/user" + destination);
          browsers.add(browser);
          var headers = SimpMessageHeaderAccessor.create();
          headers.setSessionId(browser.id);
          headers.setLeaveMutable(true);
          template.convertAndSendToUser(browser.id, destination, browser.id, headers.getMessageHeaders());
          Cases.equal("the message", browser.id, browser.next(StompCommand.MESSAGE));
        }
      Cases.equal("the number of topics", 2L * SESSIONS, countTopics(name));
      for (var browser : browsers) browser.send(StompHeaderAccessor.create(StompCommand.DISCONNECT));
      Cases.await(() -> "the deletion of the sessions' topics", 90, () -> countTopics(name) == 0);
    });
    cases.runAndExit(names);
  }
}
