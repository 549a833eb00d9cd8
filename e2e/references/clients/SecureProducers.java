import java.io.StringReader;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Each argument is a client.properties. Produces with each, over SASL until it has re-authenticated twice. Prints one
 * line for each: the number of failed re-authentications, or the class of the exception.
 */
public class SecureProducers {
  public static void main(String[] args) throws Exception {
    for (String text : args) {
      Properties properties = new Properties();
      properties.load(new StringReader(text));
      int renewals = properties.containsKey("sasl.mechanism") ? 2 : 0;
      try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
        do producer.send(new ProducerRecord<>("secure", "value")).get();
        while (metric(producer, "successful-reauthentication-total") < renewals);
        System.out.println("= failed re-authentications: " + (int) metric(producer, "failed-reauthentication-total"));
      } catch (Exception error) {
        System.out.println("= " + (error.getCause() == null ? error : error.getCause()).getClass().getSimpleName());
      }
    }
  }

  private static double metric(KafkaProducer<?, ?> producer, String name) {
    return producer.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals(name))
        .mapToDouble(metric -> (double) metric.metricValue())
        .sum();
  }
}
