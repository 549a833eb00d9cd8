import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java client in the scenarios of fault-clients.ts, which describes the protocol. */
public class FaultClient {
  public static void main(String[] args) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      try {
        if (words[0].equals("consume")) consume(args[0], words[1], Integer.parseInt(words[2]));
        else produce(args[0], words[0], words[1], Integer.parseInt(words[2]));
        System.out.println("ok");
      } catch (Exception error) {
        System.out.println("failed " + error);
      }
    }
  }

  static void produce(String servers, String mode, String topic, int count) throws Exception {
    var settings = new java.util.HashMap<String, Object>(Map.of(
        "bootstrap.servers", servers, "enable.idempotence", !mode.equals("plain"), "batch.size", 100,
        "retry.backoff.ms", 10, "retry.backoff.max.ms", 20, "reconnect.backoff.ms", 10, "reconnect.backoff.max.ms", 20));
    boolean isTransactional = mode.equals("transactional");
    if (isTransactional) settings.put("transactional.id", topic);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      if (isTransactional) {
        producer.initTransactions();
        producer.beginTransaction();
      }
      List<Future<?>> sent = new ArrayList<>();
      for (int value = 0; value < count; value++) sent.add(producer.send(new ProducerRecord<>(topic, "" + value)));
      for (var one : sent) one.get();
      if (isTransactional) producer.commitTransaction();
    }
  }

  static void consume(String servers, String topic, int count) {
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", servers, "group.id", topic, "auto.offset.reset", "earliest", "enable.auto.commit", false,
        "fetch.max.wait.ms", 50);
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      for (int read = 0; read < count; ) read += consumer.poll(Duration.ofMillis(100)).count();
      consumer.commitSync();
    }
  }
}
