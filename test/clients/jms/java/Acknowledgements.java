import static jakarta.jms.JMSContext.*;

import jakarta.jms.*;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Acknowledgement modes, redelivery, dead letters and transactions. */
final class Acknowledgements extends Jms {
  /** Qpid JMS's additional session modes. */
  private static final int NO_ACKNOWLEDGE = 100, INDIVIDUAL_ACKNOWLEDGE = 101;
  /** Values of the property JMS_AMQP_ACK_TYPE, which selects the outcome that `acknowledge` sends. */
  private static final int REJECTED = 2, RELEASED = 3, FAILED = 4;
  private static final int MAX_ATTEMPTS = 17;

  static void addTo(Cases cases) {
    cases.add("ack-modes", Acknowledgements::modes);
    cases.add("redelivery", Acknowledgements::redelivery);
    cases.add("dead-letters", Acknowledgements::deadLetters);
    cases.add("throwing-listener", Acknowledgements::throwingListener);
    cases.add("short-connections", Acknowledgements::shortConnections);
    cases.add("closed-consumer", Acknowledgements::closedConsumer);
    cases.add("commit", Acknowledgements::commit);
    cases.add("rollback", Acknowledgements::rollback);
    cases.add("rollback-order", Acknowledgements::rollbackOrder);
    cases.add("large-transaction", Acknowledgements::largeTransaction);
  }

  static void modes(String name) throws Exception {
    for (int mode : List.of(AUTO_ACKNOWLEDGE, DUPS_OK_ACKNOWLEDGE, NO_ACKNOWLEDGE, CLIENT_ACKNOWLEDGE, INDIVIDUAL_ACKNOWLEDGE)) {
      send(queue(name), "a", "b");
      try (var context = open(mode)) {
        var consumer = context.createConsumer(queue(name));
        next(consumer, "a", 1);
        next(consumer, "b", 1).acknowledge();
      }
      try (var context = open()) {
        var consumer = context.createConsumer(queue(name));
        // In this mode, a closing client does not report which messages the application saw, so the count stays at 1.
        if (mode == INDIVIDUAL_ACKNOWLEDGE) next(consumer, "a", 1);
        receives(consumer);
      }
    }
  }

  private static void settle(Message message, int outcome) throws JMSException {
    message.setIntProperty("JMS_AMQP_ACK_TYPE", outcome);
    message.acknowledge();
  }

  static void redelivery(String name) throws Exception {
    send(queue(name), "m");
    try (var context = open(CLIENT_ACKNOWLEDGE)) {
      var consumer = context.createConsumer(queue(name));
      settle(next(consumer, "m", 1), RELEASED);
      settle(next(consumer, "m", 1), FAILED);
      next(consumer, "m", 2);
    }
    try (var context = open(CLIENT_ACKNOWLEDGE)) {
      var consumer = context.createConsumer(queue(name));
      next(consumer, "m", 3);
      context.recover();
      next(consumer, "m", 4).acknowledge();
    }
    holds(name);
  }

  static void deadLetters(String name) throws Exception {
    try (var context = open(CLIENT_ACKNOWLEDGE)) {
      send(queue(name), "rejected");
      settle(next(context.createConsumer(queue(name))), REJECTED);
    }
    try (var context = open(SESSION_TRANSACTED)) {
      send(queue(name), "exhausted");
      var consumer = context.createConsumer(queue(name));
      for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
        next(consumer, "exhausted", attempt);
        context.rollback();
      }
      receives(consumer);
    }
    try (var context = open()) {
      var consumer = context.createConsumer(queue(System.getenv("CLIENTS_DEAD_LETTERS") + name));
      for (String body : List.of("rejected", "exhausted")) {
        var message = next(consumer);
        equal("the dead letter", body, text(message));
        equal("its typed property", 0, message.getObjectProperty("n"));
      }
    }
  }

  /** Qpid JMS releases the message of a listener that throws. The first release is free, and later ones count as attempts. */
  static void throwingListener(String name) throws Exception {
    for (int prefetch : List.of(1000, 1, 0)) {
      send(queue(name), "poison", "a", "b");
      var counts = new CopyOnWriteArrayList<Integer>();
      long startMs = System.currentTimeMillis();
      try (var context = open("jms.prefetchPolicy.all=" + prefetch)) {
        context.createConsumer(queue(name)).setMessageListener(message -> {
          if (!text(message).equals("poison")) return;
          try {
            counts.add(message.getIntProperty("JMSXDeliveryCount"));
          } catch (JMSException error) {
            throw new AssertionError(error);
          }
          if (counts.size() < 3) throw new RuntimeException("the listener failed");
        });
        await(() -> "three deliveries", WAIT_SECONDS, () -> counts.size() == 3);
      }
      equal("the delivery counts with the prefetch " + prefetch, List.of(1, 1, 2), counts);
      check(System.currentTimeMillis() - startMs >= 1000, "the retry was not delayed");
      holds(name);
    }
  }

  /** Each connection prefetches the whole queue, consumes one message, and closes in one of three ways. */
  static void shortConnections(String name) throws Exception {
    var bodies = numbered("m", MAX_ATTEMPTS + 7);
    send(queue(name), bodies);
    for (int n = 0; n < bodies.size(); n++)
      try (var connection = factory().createConnection()) {
        connection.start();
        var session = connection.createSession(n % 2 == 0 ? AUTO_ACKNOWLEDGE : SESSION_TRANSACTED);
        var consumer = session.createConsumer(queue(name));
        var message = consumer.receive(WAIT_MS);
        equal("the body", bodies.get(n), text(message));
        equal("the delivery count of message " + n, 1, message.getIntProperty("JMSXDeliveryCount"));
        if (session.getTransacted()) session.commit();
        if (n % 3 == 0) consumer.close();
        if (n % 3 == 1) session.close();
      }
    holds(name);
  }

  /** JmsTemplate opens a consumer for each receive, so a session settles messages whose consumers have closed. */
  static void closedConsumer(String name) throws Exception {
    for (int mode : List.of(CLIENT_ACKNOWLEDGE, SESSION_TRANSACTED)) {
      send(queue(name), numbered("m", 6));
      try (var context = open(mode)) {
        for (String body : numbered("m", 5))
          try (var consumer = context.createConsumer(queue(name))) {
            next(consumer, body, 1);
          }
        if (mode == SESSION_TRANSACTED) context.commit();
        else context.acknowledge();
      }
      holds(name, "m5");
    }
  }

  static void commit(String name) throws Exception {
    send(queue(name), "a", "b");
    try (var worker = open(SESSION_TRANSACTED); var observer = open()) {
      worker.commit();
      var outputs = List.of(queue(name + "-out"), topic(name + "-events"), observer.createTemporaryQueue());
      var observers = outputs.stream().map(observer::createConsumer).toList();
      try (var consumer = worker.createConsumer(queue(name))) {
        receives(consumer, "a", "b");
      }
      for (var output : outputs) worker.createProducer().send(output, "A").send(output, "B");
      for (var consumer : observers) receives(consumer);
      worker.commit();
      for (var consumer : observers) receives(consumer, "A", "B");
    }
    holds(name);
  }

  static void rollback(String name) throws Exception {
    send(queue(name), "a", "b", "c");
    try (var worker = open(SESSION_TRANSACTED)) {
      var consumer = worker.createConsumer(queue(name));
      next(consumer, "a", 1);
      worker.createProducer().send(queue(name + "-out"), "rolled back");
      worker.rollback();
      next(consumer, "a", 2);
      worker.createProducer().send(queue(name + "-out"), "committed");
      worker.commit();
      next(consumer, "b", 1);
      worker.createProducer().send(queue(name + "-out"), "open at the close");
    }
    holds(name + "-out", "committed");
    try (var context = open()) {
      var consumer = context.createConsumer(queue(name));
      next(consumer, "b", 2);
      receives(consumer, "c");
    }
  }

  /** A rolled-back message keeps its place in the queue, while the consumer prefetches and the producer keeps sending. */
  static void rollbackOrder(String name) throws Exception {
    var bodies = numbered("m", 20);
    try (var worker = open(SESSION_TRANSACTED, "jms.prefetchPolicy.all=5"); var sender = open("jms.forceAsyncSend=true")) {
      var consumer = worker.createConsumer(queue(name));
      sender.createProducer().send(queue(name), "m0");
      for (int n = 0; n < bodies.size(); n++) {
        next(consumer, bodies.get(n), 1);
        sender.createProducer().send(queue(name), "m" + (2 * n + 1)).send(queue(name), "m" + (2 * n + 2));
        worker.rollback();
        next(consumer, bodies.get(n), 2);
        worker.commit();
      }
    }
  }

  static void largeTransaction(String name) throws Exception {
    try (var context = open(SESSION_TRANSACTED)) {
      for (String body : numbered("m", 1025)) context.createProducer().send(queue(name), body);
      try {
        context.commit();
        throw new AssertionError("a transaction of 1,025 messages was accepted");
      } catch (TransactionRolledBackRuntimeException error) {
        check(error.getMessage().contains("amqp:transaction:rollback"), describe(error));
      }
      context.createProducer().send(queue(name), "after");
      context.commit();
    }
    holds(name, "after");
  }
}
