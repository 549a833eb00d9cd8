import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.util.Collections;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;

/** Prints, as JSON, the message definitions in the Kafka jars on the class path and Kafka's error codes. */
public class ProtocolFacts {
  public static void main(String[] args) throws Exception {
    ObjectMapper mapper = new ObjectMapper().enable(JsonParser.Feature.ALLOW_COMMENTS);
    ObjectNode facts = mapper.createObjectNode();
    ArrayNode messages = facts.putArray("messages");
    for (String path : System.getProperty("java.class.path").split(File.pathSeparator)) {
      if (!new File(path).getName().matches("kafka-.*\\.jar")) continue;
      try (JarFile jar = new JarFile(path)) {
        for (JarEntry entry : Collections.list(jar.entries())) {
          if (entry.getName().endsWith(".json")) messages.add(mapper.readTree(jar.getInputStream(entry)));
        }
      }
    }
    ArrayNode errors = facts.putArray("errors");
    for (Errors error : Errors.values()) {
      boolean retriable = error.exception() instanceof RetriableException;
      errors.addObject().put("code", error.code()).put("name", error.name()).put("retriable", retriable);
    }
    System.out.println(facts);
  }
}
