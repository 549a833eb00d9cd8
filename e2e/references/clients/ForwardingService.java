import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** See forwarding-services.ts. */
public class ForwardingService {
  public static void main(String[] args) {
    String protocol = args[0], servers = args[1], name = args[2];
    Map<String, Object> settings = Map.of("bootstrap.servers", servers, "group.id", name, "group.protocol", protocol);
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    var text = new StringSerializer();
    var producer = new KafkaProducer<>(Map.of("bootstrap.servers", servers), text, text);
    consumer.subscribe(List.of("in"));
    while (true)
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        System.out.println("read " + record.value());
        producer.send(new ProducerRecord<>("out", name + " " + record.value()));
      }
  }
}
