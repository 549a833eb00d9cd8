import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java client over TLS and SCRAM; secure-clients.ts describes the protocol. */
public class SecureClient {
  public static void main(String[] args) throws Exception {
    JsonNode run = new ObjectMapper().readTree(args[0]);
    for (JsonNode attempt : run.get("attempts")) {
      try {
        System.out.println("read " + roundTrip(run, attempt));
      } catch (Exception error) {
        System.out.println("failed " + error + " " + error.getCause());
      }
    }
  }

  static String roundTrip(JsonNode run, JsonNode attempt) throws Exception {
    String topic = attempt.get("topic").asText();
    String login = "org.apache.kafka.common.security.scram.ScramLoginModule required username=%s password=%s;";
    Map<String, Object> settings = new HashMap<>(Map.of(
        "bootstrap.servers", run.get("servers").asText(),
        "security.protocol", "SASL_SSL",
        "ssl.truststore.type", "PEM",
        "ssl.truststore.location", run.get("caFile").asText(),
        "sasl.mechanism", attempt.get("mechanism").asText(),
        "sasl.jaas.config", login.formatted(run.get("username"), attempt.get("password"))));
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(topic, topic)).get();
    }
    settings.putAll(Map.of("group.id", attempt.get("group").asText(), "auto.offset.reset", "earliest"));
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (true) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          consumer.commitSync();
          return record.value();
        }
      }
    }
  }
}
