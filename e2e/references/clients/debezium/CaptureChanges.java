import com.fasterxml.jackson.databind.ObjectMapper;
import io.debezium.connector.postgresql.PostgresConnectorTask;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.*;
import org.apache.kafka.connect.data.*;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.source.*;
import org.apache.kafka.connect.storage.OffsetStorageReader;

/**
 * Runs one Debezium PostgreSQL task for each configuration in the JSON array of the first argument, until standard
 * input closes. Prints one JSON line per record or failure. Numbers are printed as strings and bytes as hex.
 */
public class CaptureChanges {
  static final ObjectMapper JSON = new ObjectMapper();

  public static void main(String[] args) throws Exception {
    for (Object config : JSON.readValue(args[0], List.class)) {
      @SuppressWarnings("unchecked")
      Map<String, String> settings = (Map<String, String>) config;
      new Thread(() -> run(settings)).start();
    }
    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }

  static void run(Map<String, String> config) {
    String name = config.get("name");
    try {
      OffsetStorageReader offsets =
          stub(OffsetStorageReader.class, Map.of("offsets", new HashMap<Object, Object>()));
      PostgresConnectorTask task = new PostgresConnectorTask();
      task.initialize(stub(SourceTaskContext.class, Map.of("configs", config, "offsetStorageReader", offsets)));
      task.start(config);
      Map<Schema, Integer> printed = new IdentityHashMap<>();
      while (true) {
        List<SourceRecord> records = task.poll();
        for (SourceRecord record : records == null ? List.<SourceRecord>of() : records) {
          Map<String, Object> line = new LinkedHashMap<>(Map.of("name", name, "topic", record.topic()));
          line.put("key", typed(record.keySchema(), record.key(), printed));
          line.put("value", typed(record.valueSchema(), record.value(), printed));
          List<Object> headers = new ArrayList<>();
          for (Header header : record.headers())
            headers.add(List.of(header.key(), typed(header.schema(), header.value(), printed)));
          line.put("headers", headers);
          print(line);
        }
      }
    } catch (Throwable error) {
      error.printStackTrace();
      print(Map.of("name", name, "error", String.valueOf(error)));
    }
  }

  static <T> T stub(Class<T> type, Map<String, Object> results) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> results.get(method.getName())));
  }

  static void print(Object line) {
    System.out.println(JSON.valueToTree(line).toString());
  }

  /** A schema is printed once; later records name it by its id. */
  static Object typed(Schema schema, Object value, Map<Schema, Integer> printed) {
    Map<String, Object> result = new LinkedHashMap<>();
    if (schema != null) {
      if (printed.putIfAbsent(schema, printed.size()) == null) result.put("schema", schema(schema));
      result.put("schemaId", printed.get(schema));
    }
    result.put("value", value(schema, value));
    return result;
  }

  static Object schema(Schema schema) {
    Map<String, Object> result = new LinkedHashMap<>();
    result.put("type", schema.type().getName());
    if (schema.isOptional()) result.put("optional", true);
    result.put("name", schema.name());
    result.put("version", schema.version());
    result.put("doc", schema.doc());
    result.put("parameters", schema.parameters());
    result.put("default", value(schema, schema.defaultValue()));
    if (schema.type() == Schema.Type.ARRAY) result.put("items", schema(schema.valueSchema()));
    if (schema.type() == Schema.Type.MAP) {
      result.put("keys", schema(schema.keySchema()));
      result.put("values", schema(schema.valueSchema()));
    }
    if (schema.type() == Schema.Type.STRUCT)
      result.put(
          "fields",
          schema.fields().stream().map(one -> Map.of("field", one.name(), "schema", schema(one.schema()))).toList());
    result.values().removeIf(Objects::isNull);
    return result;
  }

  static Object value(Schema schema, Object value) {
    if (value == null || value instanceof Boolean) return value;
    if (value instanceof java.math.BigDecimal decimal) return value(schema, Decimal.fromLogical(schema, decimal));
    if (value instanceof java.util.Date date)
      return String.valueOf(Date.LOGICAL_NAME.equals(schema.name()) ? date.getTime() / 86_400_000 : date.getTime());
    if (value instanceof byte[] bytes) return HexFormat.of().formatHex(bytes);
    if (value instanceof ByteBuffer buffer) return value(schema, org.apache.kafka.common.utils.Utils.toArray(buffer));
    if (value instanceof List<?> list) return list.stream().map(item -> value(schema.valueSchema(), item)).toList();
    Map<String, Object> members = new LinkedHashMap<>();
    if (value instanceof Struct struct)
      for (Field field : struct.schema().fields())
        members.put(field.name(), value(field.schema(), struct.getWithoutDefault(field.name())));
    else if (value instanceof Map<?, ?> map)
      map.forEach((key, member) -> members.put(String.valueOf(key), value(schema.valueSchema(), member)));
    else return value.toString();
    return members;
  }
}
