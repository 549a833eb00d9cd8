import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.storage.HeaderConverter;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;

/**
 * Runs records through Kafka's and Debezium's own converters, transforms and predicates. Reads one case per line and
 * prints one outcome per line; e2e/references/comparisons/transforms/run-case.ts defines both.
 */
public class TransformReference {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Map<JsonNode, Object> CONVERTERS = new HashMap<>();

  public static void main(String[] args) throws Exception {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintStream out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
    for (String line; (line = in.readLine()) != null; ) {
      ObjectNode outcome;
      try {
        outcome = run(JSON.readTree(line));
      } catch (RuntimeException error) {
        outcome = JSON.createObjectNode().put("error", error.toString());
      }
      out.println(outcome);
    }
    out.flush();
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  private static ObjectNode run(JsonNode given) throws Exception {
    JsonNode typed = given.get("typed");
    ConnectHeaders headers = new ConnectHeaders();
    for (JsonNode header : given.get("headers")) headers.add(header.get(0).asText(), read(typed, header.get(1)));
    SchemaAndValue key = read(typed, given.get("key"));
    SchemaAndValue value = read(given.get("read"), given.get("value"));
    Long timestamp = given.get("timestampMs").isNull() ? null : given.get("timestampMs").asLong();
    String topic = given.get("topic").asText();
    // EventRouter clears the partition, which a sink record must have.
    ConnectRecord record = given.get("group").asText().equals("EventRouter")
        ? new SourceRecord(null, null, topic, 3, key.schema(), key.value(), value.schema(), value.value(), timestamp, headers)
        : new SinkRecord(topic, 3, key.schema(), key.value(), value.schema(), value.value(), 42, timestamp,
            TimestampType.CREATE_TIME, headers);
    if (given.has("step")) {
      Object step = create(given.get("step"));
      ((Configurable) step).configure(settings(given.get("step")));
      if (step instanceof Transformation transform) record = transform.apply(record);
      else if (!((Predicate) step).test(record)) record = null;
    }
    ObjectNode outcome = JSON.createObjectNode();
    if (record == null) return outcome.put("dropped", true);
    outcome.put("topic", record.topic()).put("partition", record.kafkaPartition());
    outcome.put("timestampMs", record.timestamp());
    outcome.put("key", write(typed, new SchemaAndValue(record.keySchema(), record.key())));
    outcome.put("value", write(given.get("write"), new SchemaAndValue(record.valueSchema(), record.value())));
    ArrayNode written = outcome.putArray("headers");
    for (Header header : record.headers())
      written.addArray().add(header.key()).add(write(typed, new SchemaAndValue(header.schema(), header.value())));
    return outcome;
  }

  private static SchemaAndValue read(JsonNode plugin, JsonNode base64) throws Exception {
    byte[] bytes = base64.isNull() ? null : base64.binaryValue();
    Object converter = converter(plugin);
    if (converter instanceof Converter forData) return forData.toConnectData("t", bytes);
    SchemaAndValue header = ((HeaderConverter) converter).toConnectHeader("t", "h", bytes);
    return header == null ? SchemaAndValue.NULL : header;
  }

  private static byte[] write(JsonNode plugin, SchemaAndValue data) throws Exception {
    Object converter = converter(plugin);
    if (converter instanceof Converter forData) return forData.fromConnectData("t", data.schema(), data.value());
    return ((HeaderConverter) converter).fromConnectHeader("t", "h", data.schema(), data.value());
  }

  private static Object converter(JsonNode plugin) throws Exception {
    Object converter = CONVERTERS.get(plugin);
    if (converter != null) return converter;
    converter = create(plugin);
    if (converter instanceof Converter forData) forData.configure(settings(plugin), false);
    CONVERTERS.put(plugin, converter);
    return converter;
  }

  private static Object create(JsonNode plugin) throws Exception {
    return Class.forName(plugin.get("name").asText()).getConstructor().newInstance();
  }

  private static Map<String, String> settings(JsonNode plugin) {
    Map<String, String> settings = new HashMap<>();
    plugin.get("settings").properties().forEach(entry -> settings.put(entry.getKey(), entry.getValue().asText()));
    return settings;
  }
}
