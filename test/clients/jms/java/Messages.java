import jakarta.jms.*;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Bodies, headers and properties. */
final class Messages extends Jms {
  private static final Map<String, Object> TYPED = Map.of(
      "aBoolean", true, "aByte", (byte) -7, "aShort", (short) 300, "anInt", 70_000, "aLong", Long.MIN_VALUE + 1,
      "aFloat", 1.1f, "aDouble", -2.5e100, "aString", "grüße\n\u0001", "empty", "", "TAGS", "reserved in RocketMQ");

  static void addTo(Cases cases) {
    cases.add("bodies", Messages::bodies);
    cases.add("headers", Messages::headers);
    cases.add("large", name -> large(name, 3 << 20));
    cases.add("oversized", name -> fails("a body of 5 MiB", "size|large", () -> large(name, 5 << 20)));
    cases.add("delay", Messages::delay);
    cases.add("duplicate-id", Messages::duplicateId);
    cases.add("scheduled-delay", Messages::scheduledDelay);
    cases.add("expiry", Messages::expiry);
    cases.add("message-group", Messages::messageGroup);
    cases.add("fifo", Messages::fifo);
    cases.add("crossing", Messages::crossing);
  }

  static void bodies(String name) throws Exception {
    try (var sender = open(); var receiver = open()) {
      var queue = queue(name);
      var stream = sender.createStreamMessage();
      for (Object value : TYPED.values()) stream.writeObject(value);
      byte[] bytes = {0, -1, 2};
      var object = new ArrayList<>(List.of("a", 1L));
      sender.createProducer().send(queue, "grüße 🚢").send(queue, "").send(queue, sender.createTextMessage())
          .send(queue, bytes).send(queue, new byte[0]).send(queue, TYPED).send(queue, object).send(queue, stream)
          .send(queue, sender.createMessage());
      var consumer = receiver.createConsumer(queue);
      for (String text : Arrays.asList("grüße 🚢", "", null)) equal("the text", text, ((TextMessage) next(consumer)).getText());
      check(Arrays.equals(bytes, ((BytesMessage) next(consumer)).getBody(byte[].class)), "the bytes changed");
      equal("the empty body's length", 0L, ((BytesMessage) next(consumer)).getBodyLength());
      equal("the map", TYPED, ((MapMessage) next(consumer)).getBody(Map.class));
      equal("the object", object, ((ObjectMessage) next(consumer)).getObject());
      var received = (StreamMessage) next(consumer);
      for (Object value : TYPED.values()) equal("the stream's value", value, received.readObject());
      equal("the class without a body", "JmsMessage", next(consumer).getClass().getSimpleName());
    }
  }

  static void headers(String name) throws Exception {
    try (var sender = open(); var receiver = open()) {
      var sent = sender.createTextMessage("m");
      for (var entry : TYPED.entrySet()) sent.setObjectProperty(entry.getKey(), entry.getValue());
      sender.createProducer().setJMSCorrelationID("order 7").setJMSType("new | paid").setJMSReplyTo(topic("replies.eu"))
          .setPriority(7).setTimeToLive(3_600_000).send(queue(name + ".eu.west"), sent);
      var received = next(receiver.createConsumer(queue(name + ".eu.west")), "m", 1);
      for (var entry : TYPED.entrySet()) equal(entry.getKey(), entry.getValue(), received.getObjectProperty(entry.getKey()));
      equal("the headers", headersOf(sent), headersOf(received));
    }
  }

  private static List<Object> headersOf(Message m) throws JMSException {
    return Arrays.asList(m.getJMSMessageID(), m.getJMSCorrelationID(), m.getJMSType(), m.getJMSReplyTo(), m.getJMSPriority(),
        m.getJMSTimestamp(), m.getJMSExpiration(), m.getJMSDeliveryMode(), m.getJMSDestination());
  }

  static void large(String name, int size) throws Exception {
    var body = new byte[size];
    new Random(1).nextBytes(body);
    try (var context = open()) {
      context.createProducer().send(queue(name), body);
      check(Arrays.equals(body, next(context.createConsumer(queue(name))).getBody(byte[].class)), "the body changed");
    }
  }

  static void delay(String name) throws Exception {
    try (var context = open()) {
      for (var destination : List.of(queue(name), topic(name + "-topic"))) {
        var consumer = context.createConsumer(destination);
        context.createProducer().setDeliveryDelay(3_600_000).send(destination, "in an hour");
        long due = System.currentTimeMillis() + 2000;
        context.createProducer().setDeliveryDelay(2000).send(destination, "soon");
        next(consumer, "soon", 1);
        check(System.currentTimeMillis() >= due, "the message arrived early");
        receives(consumer);
      }
    }
  }

  static void duplicateId(String name) throws Exception {
    for (String id : List.of("a", "a", "b"))
      try (var context = open()) {
        context.createProducer().setProperty("_AMQ_DUPL_ID", id).send(queue(name), id);
      }
    holds(name, "a", "b");
  }

  static void scheduledDelay(String name) throws Exception {
    try (var context = open()) {
      context.createProducer().setProperty("AMQ_SCHEDULED_DELAY", 3_600_000L).send(queue(name), "in an hour");
      fails("a cron schedule", "AMQ_SCHEDULED_CRON", () -> context.createProducer().setProperty("AMQ_SCHEDULED_CRON", "0 * * * *").send(queue(name), "hourly"));
      context.createProducer().setProperty("AMQ_SCHEDULED_DELAY", 500).send(queue(name), "soon");
      next(context.createConsumer(queue(name)), "soon", 1);
    }
  }

  static void expiry(String name) throws Exception {
    // By default, the client would hide an expired message that the broker delivers.
    try (var context = open("jms.localMessageExpiry=false")) {
      context.createProducer().setTimeToLive(300).send(queue(name), "expired").setTimeToLive(3_600_000).send(queue(name), "live");
      Thread.sleep(600);
      receives(context.createConsumer(queue(name)), "live");
    }
  }

  static void messageGroup(String name) throws Exception {
    try (var sender = open(); var first = open(JMSContext.SESSION_TRANSACTED); var second = open("jms.prefetchPolicy.all=0")) {
      var producer = sender.createProducer().setProperty("JMSXGroupID", "f".repeat(64));
      var owner = first.createConsumer(queue(name));
      producer.send(queue(name), "first");
      next(owner, "first", 1);
      var other = second.createConsumer(queue(name));
      for (String body : numbered("m", 10)) producer.send(queue(name), body);
      first.commit();
      for (String body : numbered("m", 5)) next(owner, body, 1);
      first.rollback();
      equal("another consumer's message", null, other.receiveNoWait());
      for (String body : numbered("m", 10)) equal("the body after a rollback", body, text(next(owner)));
      first.commit();
      owner.close();
      producer.setProperty("JMSXGroupSeq", -1).send(queue(name), "closing");
      next(other, "closing", 1);
      producer.setProperty("JMSXGroupSeq", 1).send(queue(name), "reopened");
      next(first.createConsumer(queue(name)), "reopened", 1);
      first.commit();
    }
  }

  static void fifo(String name) throws Exception {
    try (var context = open()) {
      for (String body : numbered("m", 10)) context.createProducer().setProperty("JMSXGroupID", "a").send(queue("fifo"), body);
      var consumer = context.createConsumer(queue("fifo"));
      for (String body : numbered("m", 10)) equal("JMSXGroupID", "a", next(consumer, body, 1).getStringProperty("JMSXGroupID"));
    }
  }

  /** See ../echoes.ts. */
  static void crossing(String name) throws Exception {
    try (var context = open()) {
      for (String echo : System.getenv("CLIENTS_ECHOES").split(",")) {
        var replies = context.createConsumer(topic(echo), "echoed = 'yes'");
        context.createProducer().setJMSCorrelationID("site/7").setProperty("n", 5).send(topic(echo), "grüße");
        equal("the reply on " + echo, "grüße site/7 5", ((TextMessage) next(replies)).getText());
      }
    }
  }
}
