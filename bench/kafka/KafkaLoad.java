import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Runs load with Kafka's Java client. It reads one command per line, and prints one line of numbers for each. */
public class KafkaLoad {
  static final int PARTITIONS = 8;
  static final short REPLICAS = 3;
  static final int MESSAGES_PER_CLOCK_CHECK = 256;
  static final Duration STALL = Duration.ofSeconds(60);
  static String address;
  static Admin admin;
  static KafkaProducer<byte[], byte[]> producer;

  public static void main(String[] args) throws Exception {
    // The client's threads would keep the JVM running after a failure.
    Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
      failure.printStackTrace();
      System.exit(1);
    });
    address = args[0];
    admin = Admin.create(Map.of("bootstrap.servers", address));
    // A socket buffer size of -1 lets the kernel size the buffer, as it does for Flotilla.
    Map<String, Object> config =
        Map.of("bootstrap.servers", address, "acks", "all", "batch.size", 256 << 10, "linger.ms", 5, "send.buffer.bytes", -1);
    producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = commands.readLine()) != null; ) {
      String[] words = line.split(" ");
      System.out.println("result " + switch (words[0]) {
        case "create" -> create(words[1], Boolean.parseBoolean(words[2]));
        case "delete" -> delete(words[1]);
        case "send" -> send(words[1], Integer.parseInt(words[2]), Long.parseLong(words[3]), Double.parseDouble(words[4]));
        case "read" -> read(words[1], Integer.parseInt(words[2]), Long.parseLong(words[3]), Double.parseDouble(words[4]));
        case "share" -> share(words[1], Integer.parseInt(words[2]), Long.parseLong(words[3]), Double.parseDouble(words[4]));
        default -> throw new IllegalArgumentException(line);
      });
    }
    System.exit(0);
  }

  /** Waits until all servers have registered, creates the topic, and stores an empty record in each partition. */
  static String create(String topic, boolean fsync) throws Exception {
    for (long start = System.nanoTime(); admin.describeCluster().nodes().get().size() < REPLICAS; Thread.sleep(200))
      if (msSince(start) > STALL.toMillis()) throw new IllegalStateException("not all Kafka servers have started");
    Map<String, String> configs = fsync ? Map.of("flush.messages", "1") : Map.of();
    admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, REPLICAS).configs(configs))).all().get();
    // If a partition's first batch arrives before its leader is ready, later batches overtake it, and it is rejected forever.
    for (int partition = 0; partition < PARTITIONS; partition++)
      producer.send(new ProducerRecord<byte[], byte[]>(topic, partition, null, null)).get();
    return "";
  }

  static String delete(String topic) throws Exception {
    admin.deleteTopics(List.of(topic)).all().get();
    return "";
  }

  /** Sends until either limit is reached. Returns the number of messages, and the ms until the last acknowledgement. */
  static String send(String topic, int bodyBytes, long messagesMax, double msMax) throws Exception {
    byte[] body = new byte[bodyBytes];
    new Random().nextBytes(body);
    AtomicReference<Exception> failure = new AtomicReference<>();
    Callback callback = (metadata, error) -> {
      if (error != null) failure.set(error);
    };
    long start = System.nanoTime(), messages = 0;
    do producer.send(new ProducerRecord<>(topic, body), callback);
    while (++messages < messagesMax && (messages % MESSAGES_PER_CLOCK_CHECK != 0 || msSince(start) < msMax));
    producer.flush();
    if (failure.get() != null) throw new IllegalStateException("a send failed", failure.get());
    return messages + " " + msSince(start);
  }

  /**
   * Reads all partitions from the beginning, without a consumer group, until either limit is reached. Returns the number of
   * messages, and the ms since the first message.
   */
  static String read(String topic, int bodyBytes, long messagesMax, double msMax) {
    Map<String, Object> config =
        Map.of("bootstrap.servers", address, "auto.offset.reset", "earliest", "receive.buffer.bytes", -1);
    try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(IntStream.range(0, PARTITIONS).mapToObj(partition -> new TopicPartition(topic, partition)).toList());
      return drain(consumer::poll, bodyBytes, messagesMax, msMax);
    }
  }

  /** Like `read`, but in a new share group. Each poll acknowledges the records of the previous one. */
  static String share(String topic, int bodyBytes, long messagesMax, double msMax) throws Exception {
    String group = "bench-" + UUID.randomUUID();
    var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(earliest))).all().get();
    Map<String, Object> config =
        Map.of("bootstrap.servers", address, "group.id", group, "max.poll.records", 10_000, "receive.buffer.bytes", -1);
    try (var consumer = new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(topic));
      return drain(consumer::poll, bodyBytes, messagesMax, msMax);
    }
  }

  static String drain(Function<Duration, ConsumerRecords<byte[], byte[]>> poll, int bodyBytes, long messagesMax, double msMax) {
    long start = 0, messages = 0;
    do {
      ConsumerRecords<byte[], byte[]> records = poll.apply(STALL);
      if (records.isEmpty()) throw new IllegalStateException("the consumer stalled after " + messages + " messages");
      if (messages == 0) start = System.nanoTime();
      messages += count(records, bodyBytes);
    } while (messages < messagesMax && msSince(start) < msMax);
    return messages + " " + msSince(start);
  }

  /** Accesses each body, and returns the number of records that have one. */
  static int count(ConsumerRecords<byte[], byte[]> records, int bodyBytes) {
    int count = 0;
    for (ConsumerRecord<byte[], byte[]> record : records) {
      if (record.value() == null) continue;
      if (record.value().length != bodyBytes) throw new IllegalStateException("a message does not have " + bodyBytes + " bytes");
      count++;
    }
    return count;
  }

  static double msSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e6;
  }
}
