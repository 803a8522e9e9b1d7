import static java.nio.charset.StandardCharsets.UTF_8;

import com.hivemq.client.mqtt.MqttClient;
import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.lifecycle.Mqtt5ClientDisconnectedContext;
import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import jakarta.jms.JMSException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.apache.qpid.jms.JmsQueue;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.SessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.RPCHook;

/**
 * Each method starts a consumer that reports to a flow, and returns a producer for the same topic. All connections use TLS. The
 * RocketMQ producers do not retry, because a retry would hide a refusal.
 */
final class Connect extends Cases {
  static final List<String> AMQP = List.of(System.getenv("CLIENTS_AMQP").split(","));
  private static final List<String> MQTT = List.of(System.getenv("CLIENTS_MQTT").split(","));
  private static final int TIMEOUT_MS = 30_000;

  static Flow.Sender grpc(String topic, Flow flow, SessionCredentialsProvider credentials) throws Exception {
    var provider = ClientServiceProvider.loadService();
    var configuration = ClientConfiguration.newBuilder().setEndpoints(System.getenv("CLIENTS_ENDPOINTS"))
        .setRequestTimeout(Duration.ofMillis(TIMEOUT_MS)).setCredentialProvider(credentials).build();
    provider.newPushConsumerBuilder().setClientConfiguration(configuration).setConsumerGroup(topic).setConsumptionThreadCount(2)
        .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
        .setMessageListener(view -> {
          flow.receive(UTF_8.decode(view.getBody()).toString());
          return ConsumeResult.SUCCESS;
        }).build();
    var producer = provider.newProducerBuilder().setClientConfiguration(configuration).setTopics(topic).setMaxAttempts(1).build();
    return body -> producer.send(provider.newMessageBuilder().setTopic(topic).setBody(body.getBytes(UTF_8)).build());
  }

  static Flow.Sender classic(String topic, Flow flow, RPCHook hook) throws Exception {
    var consumer = configure(new DefaultMQPushConsumer(topic, hook, new AllocateMessageQueueAveragely()), topic + "-consumer");
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setConsumeThreadMin(2);
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      messages.forEach(message -> flow.receive(new String(message.getBody(), UTF_8)));
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();
    var producer = configure(new DefaultMQProducer(topic, hook), topic + "-producer");
    producer.setSendMsgTimeout(TIMEOUT_MS);
    producer.setRetryTimesWhenSendFailed(0);
    producer.start();
    return body -> equal("send status", SendStatus.SEND_OK, producer.send(new Message(topic, body.getBytes(UTF_8))).getSendStatus());
  }

  private static <T extends ClientConfig> T configure(T client, String instance) {
    client.setNamesrvAddr(NAMESRV);
    client.setInstanceName(instance);
    client.setUseTLS(true);
    client.setMqClientApiTimeout(TIMEOUT_MS);
    return client;
  }

  /** @param token supplies the password of each connection. If it is null, the clients present their certificate instead. */
  static Flow.Sender mqtt(String topic, Flow flow, Supplier<String> token) throws Exception {
    var subscriber = mqttClient(topic + "-subscriber", MQTT.get(0), token);
    subscriber.publishes(MqttGlobalPublishFilter.ALL, message -> flow.receive(new String(message.getPayloadAsBytes(), UTF_8)));
    subscriber.connect(mqttLogin(token)).get();
    subscriber.subscribeWith().topicFilter(topic).qos(MqttQos.AT_LEAST_ONCE).send().get();
    var publisher = mqttClient(topic + "-publisher", MQTT.get(1), token);
    publisher.connect(mqttLogin(token)).get();
    return body -> publisher.publishWith().topic(topic).qos(MqttQos.AT_LEAST_ONCE).payload(body.getBytes(UTF_8)).send()
        .get(TIMEOUT_MS, TimeUnit.MILLISECONDS).getError().ifPresent(error -> { throw new IllegalStateException(error); });
  }

  private static Mqtt5AsyncClient mqttClient(String id, String address, Supplier<String> token) throws Exception {
    return MqttClient.builder().useMqttVersion5().identifier(id).serverHost("127.0.0.1").serverPort(Integer.parseInt(address.split(":")[1]))
        .sslConfig().trustManagerFactory(Tls.trust()).keyManagerFactory(token == null ? Tls.keys() : null)
        .handshakeTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS).applySslConfig()
        .addDisconnectedListener(context -> {
          System.err.println(id + " was disconnected: " + context.getCause());
          ((Mqtt5ClientDisconnectedContext) context).getReconnector().reconnect(true).resubscribeIfSessionExpired(false)
              .delay(200, TimeUnit.MILLISECONDS).connect(mqttLogin(token));
        }).buildAsync();
  }

  private static Mqtt5Connect mqttLogin(Supplier<String> token) {
    var connect = Mqtt5Connect.builder().cleanStart(false).sessionExpiryInterval(600);
    if (token != null) connect.simpleAuth().username("$token").password(token.get().getBytes(UTF_8)).applySimpleAuth();
    return connect.build();
  }

  static Flow.Sender jms(String queue, Flow flow, JmsConnectionFactory factory) throws Exception {
    var receiving = factory.createConnection();
    receiving.start();
    receiving.createSession().createConsumer(new JmsQueue(queue)).setMessageListener(message -> {
      try {
        flow.receive(message.getBody(String.class));
      } catch (JMSException error) {
        throw new IllegalStateException(error);
      }
    });
    var session = factory.createConnection().createSession();
    var producer = session.createProducer(new JmsQueue(queue));
    return body -> producer.send(session.createTextMessage(body));
  }
}
