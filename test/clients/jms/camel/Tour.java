import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.camel.CamelContext;
import org.apache.camel.ProducerTemplate;
import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.component.amqp.AMQPComponent;
import org.apache.camel.component.jms.JmsConsumer;
import org.apache.camel.impl.DefaultCamelContext;
import org.springframework.jms.listener.DefaultMessageListenerContainer;

/** Runs the cases of ../README.md with Camel's default AMQP component, which puts `topic://` before each topic name. */
public final class Tour extends Cases {
  private static final int WAIT_SECONDS = 60;
  private static final CamelContext CAMEL = new DefaultCamelContext();
  private static ProducerTemplate template;

  public static void main(String[] names) throws Exception {
    CAMEL.addComponent("amqp", AMQPComponent.amqpComponent("amqp://" + System.getenv("CLIENTS_AMQP").split(",")[0]));
    CAMEL.start();
    template = CAMEL.createProducerTemplate();
    var cases = new Cases();
    cases.add("queue", Tour::queue);
    cases.add("topic", Tour::topic);
    cases.add("request", Tour::request);
    cases.add("same-name", Tour::sameName);
    cases.runAndExit(names);
  }

  /** Starts a route, and returns the bodies that it receives. The route replies to a request with "re: BODY". */
  static synchronized BlockingQueue<String> consume(String uri) throws Exception {
    var bodies = new LinkedBlockingQueue<String>();
    var id = "route-" + CAMEL.getRoutesSize();
    RouteBuilder.addRoutes(CAMEL, routes -> routes.from(uri).routeId(id)
        .process(exchange -> bodies.add(exchange.getIn().getBody(String.class))).transform().simple("re: ${body}"));
    var container = (DefaultMessageListenerContainer) ((JmsConsumer) CAMEL.getRoute(id).getConsumer()).getListenerContainer();
    await(() -> "the consumer of " + uri, WAIT_SECONDS, container::isRegisteredWithDestination);
    return bodies;
  }

  static void receives(BlockingQueue<String> received, List<String> bodies) throws InterruptedException {
    for (String body : bodies) equal("the body", body, received.poll(WAIT_SECONDS, TimeUnit.SECONDS));
  }

  static void queue(String name) throws Exception {
    var uri = "amqp:queue:" + name + "/eu:größe";
    for (String body : numbered("m", 5)) template.sendBody(uri, body);
    receives(consume(uri), numbered("m", 5));
  }

  static void topic(String name) throws Exception {
    var uri = "amqp:topic:" + name + ".prices";
    var subscribers = List.of(consume(uri), consume(uri));
    template.sendBody(uri, "m");
    for (var subscriber : subscribers) receives(subscriber, List.of("m"));
  }

  static void request(String name) throws Exception {
    var uri = "amqp:queue:" + name;
    consume(uri);
    equal("the reply in a temporary queue", "re: a", template.requestBody(uri, "a"));
    equal("the reply in a named queue", "re: b", template.requestBody(uri + "?replyTo=" + name + "/replies", "b"));
  }

  static void sameName(String name) throws Exception {
    var queue = consume("amqp:queue:" + name);
    var topic = consume("amqp:topic:" + name);
    for (int n = 0; n < 2; n++)
      for (String kind : List.of("queue", "topic")) template.sendBody("amqp:" + kind + ":" + name, kind + n);
    receives(queue, numbered("queue", 2));
    receives(topic, numbered("topic", 2));
  }
}
