import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java client with default settings; default-client.ts describes the protocol. */
public class DefaultClient {
  static volatile boolean stopping;

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> System.out.println("failed " + error));
    new Thread(() -> consume(args[0], args[1])).start();
    new Thread(() -> produce(args[0], args[1])).start();
    while (System.in.read() >= 0) stopping = true;
    Runtime.getRuntime().halt(0);
  }

  static void consume(String servers, String topic) {
    Map<String, Object> settings = Map.of("bootstrap.servers", servers, "group.id", topic, "auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    while (true) for (var record : consumer.poll(Duration.ofSeconds(1))) System.out.println("read " + record.value());
  }

  static void produce(String servers, String topic) {
    int count = 0;
    try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer())) {
      while (!stopping) {
        String value = String.valueOf(count++);
        producer.send(new ProducerRecord<>(topic, value),
            (metadata, error) -> System.out.println(error == null ? "acknowledged " + value : "failed " + error));
        Thread.sleep(20);
      }
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
    System.out.println("sent " + count);
  }
}
