import java.io.StringReader;
import java.util.Properties;
import java.util.stream.Collectors;
import kafka.server.KafkaConfig;
import scala.jdk.javaapi.CollectionConverters;

/** Each argument is a server.properties. Prints one line for each: the advertised listeners, or "rejected". */
public class ValidateListeners {
  public static void main(String[] args) throws Exception {
    for (String text : args) {
      Properties properties = new Properties();
      properties.load(new StringReader(text));
      try {
        KafkaConfig config = KafkaConfig.fromProps(properties, false);
        System.out.println("= " + CollectionConverters.asJava(config.effectiveAdvertisedBrokerListeners()).stream()
            .map(at -> at.listener() + "://" + (at.host() == null ? "" : at.host()) + ":" + at.port())
            .collect(Collectors.joining(",")));
      } catch (RuntimeException error) {
        System.out.println("= rejected");
      }
    }
  }
}
