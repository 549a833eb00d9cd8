import com.fasterxml.jackson.databind.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.time.*;
import java.util.*;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.*;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;
import org.apache.kafka.streams.test.TestRecord;

/** Runs each `NAME.program` in a directory on Apache Kafka's TopologyTestDriver, and writes `NAME.result`. */
public class StreamsReference {
  private static final ObjectMapper JSON = new ObjectMapper();

  public static class SkipUnserializable extends DefaultProductionExceptionHandler {
    @Override
    @SuppressWarnings("rawtypes")
    public Response handleSerializationError(
        ErrorHandlerContext context, ProducerRecord record, Exception exception, SerializationExceptionOrigin origin) {
      return Response.resume();
    }
  }

  public static void main(String[] args) throws Exception {
    try (var files = Files.list(Path.of(args[0]))) {
      files.filter(file -> file.toString().endsWith(".program")).toList().parallelStream().forEach(file -> {
        String base = file.toString().replace(".program", "");
        try {
          JSON.writeValue(Path.of(base + ".result").toFile(), run(JSON.readTree(file.toFile()), base));
          org.apache.kafka.common.utils.Utils.delete(Path.of(base).toFile());
        } catch (java.io.IOException error) {
          throw new java.io.UncheckedIOException(error);
        }
      });
    }
  }

  private static Properties properties(JsonNode program, String stateDir) {
    JsonNode config = program.get("config");
    Properties properties = new Properties();
    properties.put("application.id", "app");
    properties.put("state.dir", stateDir);
    properties.put("default.key.serde", Serdes.StringSerde.class);
    properties.put("default.value.serde", Serdes.StringSerde.class);
    properties.put(StreamsConfig.InternalConfig.EMIT_INTERVAL_MS_KSTREAMS_OUTER_JOIN_SPURIOUS_RESULTS_FIX, 0L);
    properties.put(StreamsConfig.InternalConfig.EMIT_INTERVAL_MS_KSTREAMS_WINDOWED_AGGREGATION, 0L);
    if (!config.path("cache").asBoolean(true)) properties.put("statestore.cache.max.bytes", 0L);
    // The DSL reads a key-value store by key, so its type cannot affect results. Window stores differ in expiry.
    if (program.get("operators").findValue("windows") == null)
      properties.put("dsl.store.suppliers.class", BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class);
    if (!config.path("deserialization").asText("fail").equals("fail"))
      properties.put("deserialization.exception.handler", LogAndContinueExceptionHandler.class);
    if (!config.path("processing").asText("fail").equals("fail"))
      properties.put("processing.exception.handler", LogAndContinueProcessingExceptionHandler.class);
    if (config.path("production").asText().equals("skip"))
      properties.put("production.exception.handler", SkipUnserializable.class);
    if (config.toString().contains("dead-letter")) properties.put("errors.dead.letter.queue.topic.name", "app-dlq");
    return properties;
  }

  private static Map<String, Object> run(JsonNode program, String stateDir) {
    List<Object> steps = new ArrayList<>();
    Map<String, Object> result = new HashMap<>(Map.of("description", "", "steps", steps, "rows", List.of()));
    result.put("error", null);
    result.put("droppedCount", 0);
    try {
      Topology topology = Operators.build(program.get("operators"));
      result.put("description", topology.describe().toString());
      try (var driver = new TopologyTestDriver(topology, properties(program, stateDir), Instant.EPOCH)) {
        for (JsonNode step : program.get("steps")) {
          apply(driver, step);
          steps.add(outputs(driver));
        }
        driver.metrics().forEach((name, metric) -> {
          if (name.name().equals("dropped-records-total")) result.put("droppedCount", metric.metricValue());
        });
        result.put("rows", rows(driver, program.get("stores")));
      }
    } catch (RuntimeException error) {
      Throwable cause = error;
      while (cause.getCause() != null) cause = cause.getCause();
      result.put("error", cause + " at " + Arrays.stream(cause.getStackTrace()).limit(4).toList());
    }
    return result;
  }

  private static void apply(TopologyTestDriver driver, JsonNode step) {
    if (step.has("advanceMs")) {
      driver.advanceWallClockTime(Operators.ms(step, "advanceMs"));
      return;
    }
    RecordHeaders headers = new RecordHeaders();
    for (JsonNode header : step.get("headers"))
      headers.add(header.get(0).asText(), new StringSerializer().serialize("", header.get(1).textValue()));
    driver.createInputTopic(step.get("topic").asText(), new StringSerializer(), new StringSerializer()).pipeInput(
        new TestRecord<>(
            step.get("key").textValue(), step.get("value").textValue(), headers, step.get("timestampMs").asLong()));
  }

  private static List<Object> outputs(TopologyTestDriver driver) {
    List<Object> outputs = new ArrayList<>();
    for (String topic : new TreeSet<>(driver.producedTopicNames()))
      for (var record : driver.createOutputTopic(topic, new ByteArrayDeserializer(), new ByteArrayDeserializer())
          .readRecordsToList()) {
        List<Object> headers = new ArrayList<>();
        record.headers().forEach(header -> headers.add(Arrays.asList(header.key(), binary(header.value()))));
        outputs.add(Arrays.asList(topic, binary(record.key()), binary(record.value()), record.timestamp(), headers));
      }
    return outputs;
  }

  private static String binary(byte[] bytes) {
    return bytes == null ? null : new String(bytes, StandardCharsets.ISO_8859_1);
  }

  private static List<String> rows(TopologyTestDriver driver, JsonNode stores) {
    List<String> rows = new ArrayList<>();
    for (JsonNode store : stores) {
      String name = store.get("name").asText();
      List<String> lines = switch (store.get("type").asText()) {
        case "keyValue" -> Processors.entries(driver.getKeyValueStore(name).all());
        case "timestampedKeyValue" -> Processors.entries(driver.getTimestampedKeyValueStore(name).all());
        case "window" -> Processors.entries(driver.getWindowStore(name).all());
        case "timestampedWindow" -> Processors.entries(driver.getTimestampedWindowStore(name).all());
        case "session" -> Functions.KEYS.stream()
            .flatMap(key -> Processors.entries(driver.getSessionStore(name).fetch(key)).stream()).toList();
        default -> Functions.KEYS.stream()
            .map(key -> key + "=" + Functions.text(driver.getVersionedKeyValueStore(name).get(key))).toList();
      };
      for (String line : lines) rows.add(name + " " + line);
    }
    Collections.sort(rows);
    return rows;
  }
}
