import jakarta.jms.*;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Topics, selectors, subscriptions and client ids. */
final class Topics extends Jms {
  /** Each selector, with the indexes of the messages that it selects. */
  private static final Map<String, String> SELECTORS = Map.ofEntries(
      Map.entry("n * 2 + 1 > 4", "23"),
      Map.entry("n BETWEEN 1 AND 2 AND NOT even", "1"),
      Map.entry("even = TRUE or -n = -3", "023"),
      Map.entry("price >= 2.5E0", "23"),
      Map.entry("color IN ('red', 'it''s')", "02"),
      Map.entry("color NOT IN ('red')", "12"),
      Map.entry("color LIKE 'r_d%'", "01"),
      Map.entry("color LIKE 'r!_%' ESCAPE '!'", "1"),
      Map.entry("color IS NULL", "3"),
      Map.entry("NOT (color <> 'red')", "0"));

  static void addTo(Cases cases) {
    cases.add("topic", Topics::fanOut);
    cases.add("topic-rollback", Topics::rollback);
    cases.add("selector", Topics::selectors);
    cases.add("selector-types", Topics::selectorTypes);
    cases.add("selector-headers", Topics::selectorHeaders);
    cases.add("browser-headers", Topics::browserHeaders);
    cases.add("bad-selector", Topics::badSelector);
    cases.add("durable", Topics::durable);
    cases.add("durable-no-local", Topics::durableNoLocal);
    cases.add("shared", Topics::shared);
    cases.add("shared-durable", Topics::sharedDurable);
    cases.add("client-id", Topics::clientId);
  }

  static void fanOut(String name) throws Exception {
    send(topic(name), "before");
    try (var a = open(); var b = open()) {
      var all = List.of(a.createConsumer(topic(name)), b.createConsumer(topic(name)));
      var noLocal = a.createConsumer(topic(name), null, true);
      a.createProducer().send(topic(name), "a");
      b.createProducer().send(topic(name), "b");
      for (var consumer : all) receives(consumer, "a", "b");
      receives(noLocal, "b");
    }
  }

  static void rollback(String name) throws Exception {
    try (var context = open(JMSContext.SESSION_TRANSACTED)) {
      var consumer = context.createConsumer(topic(name));
      send(topic(name), "a", "b");
      next(consumer, "a", 1);
      context.rollback();
      next(consumer, "a", 2);
      context.commit();
      receives(consumer, "b");
    }
  }

  static void selectors(String name) throws Exception {
    try (var context = open("jms.clientID=" + name)) {
      var consumers = new HashMap<JMSConsumer, String>();
      for (String selector : SELECTORS.keySet()) {
        consumers.put(context.createConsumer(topic(name), selector), selector);
        consumers.put(context.createDurableConsumer(topic(name), "s" + consumers.size(), selector, false), selector);
      }
      var colors = List.of("red", "r_dish", "it's");
      for (int n = 0; n < 4; n++) {
        var producer = context.createProducer().setProperty("n", n).setProperty("even", n % 2 == 0).setProperty("price", n + 0.5);
        if (n < colors.size()) producer.setProperty("color", colors.get(n));
        producer.send(topic(name), "" + n);
      }
      for (var entry : consumers.entrySet()) {
        var received = new ArrayList<String>();
        for (Message message; (message = entry.getKey().receive(100)) != null; ) received.add(text(message));
        equal(entry.getValue(), SELECTORS.get(entry.getValue()), String.join("", received.stream().sorted().toList()));
      }
    }
  }

  static void selectorTypes(String name) throws Exception {
    try (var context = open()) {
      var consumer = context.createConsumer(topic(name), "n = 5");
      context.createProducer().setProperty("n", "5").send(topic(name), "text").setProperty("n", 5).send(topic(name), "number");
      receives(consumer, "number");
    }
  }

  static void selectorHeaders(String name) throws Exception {
    try (var context = open()) {
      var selector = "JMSDeliveryMode = 'PERSISTENT' AND JMSPriority = 7 AND JMSType = 'order' OR n = 0";
      var consumers = List.of(context.createConsumer(topic(name), selector), context.createSharedConsumer(topic(name), name, selector));
      context.createProducer().setPriority(7).setJMSType("order").send(topic(name), "wanted")
          .setDeliveryMode(DeliveryMode.NON_PERSISTENT).send(topic(name), "other");
      send(topic(name), "last");
      for (var consumer : consumers) receives(consumer, "wanted", "last");
    }
  }

  static void browserHeaders(String name) throws Exception {
    try (var context = open()) {
      context.createProducer().setJMSType("other").setJMSCorrelationID("other").send(queue(name), "other");
      // The messages need different timestamps.
      Thread.sleep(5);
      var wanted = context.createTextMessage("wanted");
      context.createProducer().setPriority(7).setJMSType("order").setJMSCorrelationID("c7").send(queue(name), wanted);
      var selectors = List.of(
          "JMSCorrelationID = 'c7'", "JMSDeliveryMode = 'PERSISTENT' AND JMSCorrelationID = 'c7'", "JMSPriority = 7", "JMSType = 'order'",
          "JMSMessageID = '" + wanted.getJMSMessageID() + "'", "JMSTimestamp = " + wanted.getJMSTimestamp());
      var failed = new ArrayList<String>();
      for (String selector : selectors)
        if (!browse(context.createBrowser(queue(name), selector)).equals(List.of("wanted"))) failed.add(selector.split(" ")[0]);
      check(failed.isEmpty(), "cannot select by " + failed);
    }
  }

  static void badSelector(String name) throws Exception {
    try (var context = open("jms.validateSelector=false")) {
      fails("an incomplete selector", "amqp:invalid-field", () -> context.createConsumer(topic(name), "n >"));
      receives(context.createConsumer(topic(name)));
    }
  }

  /** Opens the durable subscription on a new connection, and checks its backlog. */
  private static void resume(String name, String selector, String... backlog) throws JMSException {
    try (var context = open("jms.clientID=" + name)) {
      receives(context.createDurableConsumer(topic(name), "my.subscription 1", selector, false), backlog);
    }
  }

  static void durable(String name) throws Exception {
    send(topic(name), "before");
    resume(name, null);
    send(topic(name), "a", "b");
    try (var other = open("jms.clientID=other-" + name)) {
      receives(other.createDurableConsumer(topic(name), "my.subscription 1"));
    }
    resume(name, null, "a", "b");
    send(topic(name), "dropped", "by the new selector");
    resume(name, "n = 1");
    send(topic(name), "c", "d");
    resume(name, "n = 1", "d");
    send(topic(name), "dropped", "by unsubscribe");
    try (var context = open("jms.clientID=" + name)) {
      context.unsubscribe("my.subscription 1");
      fails("unsubscribing an unknown name", "InvalidDestination", () -> context.unsubscribe("unknown"));
    }
    resume(name, "n = 1");
  }

  static void durableNoLocal(String name) throws Exception {
    try (var context = open("jms.clientID=" + name)) {
      context.createDurableConsumer(topic(name), "s", null, true).close();
      context.createProducer().send(topic(name), "own");
    }
    send(topic(name), "other");
    try (var context = open("jms.clientID=" + name)) {
      try (var consumer = context.createDurableConsumer(topic(name), "s", null, true)) {
        receives(consumer, "other");
      }
      context.unsubscribe("s");
    }
  }

  static void shared(String name) throws Exception {
    try (var a = open("jms.prefetchPolicy.all=0"); var b = open("jms.prefetchPolicy.all=0")) {
      var first = a.createSharedConsumer(topic(name), name);
      var second = a.createSharedConsumer(topic(name), name);
      var third = b.createSharedConsumer(topic(name), name);
      send(topic(name), numbered("m", 6));
      share(numbered("m", 6), first, second, third);
      first.close();
      second.close();
      send(topic(name), "kept", "dropped with the last consumer");
      next(third, "kept", 1);
      third.close();
    }
    try (var context = open()) {
      receives(context.createSharedConsumer(topic(name), name));
    }
  }

  static void sharedDurable(String name) throws Exception {
    try (var context = open()) {
      context.createSharedDurableConsumer(topic(name), name, "n < 6").close();
    }
    send(topic(name), numbered("m", 8));
    try (var a = open("jms.prefetchPolicy.all=0"); var b = open("jms.prefetchPolicy.all=0")) {
      share(numbered("m", 6),
          a.createSharedDurableConsumer(topic(name), name, "n < 6"), b.createSharedDurableConsumer(topic(name), name, "n < 6"));
      try (var other = open()) {
        fails("another selector for an active subscription", "amqp:", () -> other.createSharedDurableConsumer(topic(name), name, "n = 1"));
      }
    }
    send(topic(name), "dropped by unsubscribe");
    try (var context = open()) {
      context.unsubscribe(name);
      receives(context.createSharedDurableConsumer(topic(name), name, "n < 6"));
    }
  }

  static void clientId(String name) throws Exception {
    try (var owner = open("jms.clientID=" + name)) {
      owner.start();
      for (int n = 0; n < BROKERS.size(); n++)
        fails("a duplicate client id", "InvalidClientID", () -> open("jms.clientID=" + name).start());
      owner.createProducer().send(queue(name), "still connected");
    }
    try (var successor = open("jms.clientID=" + name)) {
      receives(successor.createConsumer(queue(name)), "still connected");
    }
  }
}
