import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.time.*;
import java.util.*;
import java.util.function.BiConsumer;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.kstream.internals.SessionWindow;
import org.apache.kafka.streams.processor.Cancellable;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.*;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.*;

/** Users of the Processor API. `processors.ts` is their counterpart. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Processors {
  static StoreBuilder<?> storeBuilder(JsonNode op) {
    JsonNode options = op.get("materialized");
    String name = options.get("store").asText();
    Duration retention = Duration.ofMillis(options.path("retentionMs").asLong());
    Duration size = Duration.ofMillis(10 * op.path("scale").asLong(1));
    boolean duplicates = op.path("duplicates").asBoolean();
    var string = Operators.STRING;
    StoreBuilder<?> builder = switch (op.get("storeType").asText()) {
      case "keyValue" -> Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore(name), string, string);
      case "timestampedKeyValue" ->
          Stores.timestampedKeyValueStoreBuilder(Stores.persistentTimestampedKeyValueStore(name), string, string);
      case "versioned" -> Stores.versionedKeyValueStoreBuilder(
          Stores.persistentVersionedKeyValueStore(name, retention), string, string);
      case "window" ->
          Stores.windowStoreBuilder(Stores.persistentWindowStore(name, retention, size, duplicates), string, string);
      case "timestampedWindow" -> Stores.timestampedWindowStoreBuilder(
          Stores.persistentTimestampedWindowStore(name, retention, size, duplicates), string, string);
      default -> Stores.sessionStoreBuilder(Stores.persistentSessionStore(name, retention), string, string);
    };
    return options.path("caching").asBoolean() ? builder.withCachingEnabled() : builder;
  }

  static List<String> entries(KeyValueIterator<?, ?> iterator) {
    List<String> lines = new ArrayList<>();
    try (iterator) {
      iterator.forEachRemaining(entry -> lines.add(Functions.text(entry.key) + "=" + Functions.text(entry.value)));
    }
    return lines;
  }

  /** Writes each record to the store, and forwards the result of every kind of read. */
  static Processor<Object, Object, Object, Object> storeUser(Functions f) {
    String type = f.operator().get("storeType").asText();
    long scale = f.operator().path("scale").asLong(1);
    return new ContextualProcessor<>() {
      public void process(Record<Object, Object> record) {
        Object key = record.key();
        if (key == null) return;
        long time = record.timestamp();
        Object value = record.value();
        if (type.startsWith("timestamped")) value = ValueAndTimestamp.make(value, time);
        Object store = context().getStateStore(f.operator().get("materialized").get("store").asText());
        BiConsumer<String, Object> report = (read, result) -> context().forward(record.withKey(read).withValue(
            result instanceof KeyValueIterator<?, ?> rows ? String.join(" ", entries(rows)) : Functions.text(result)));
        String other = Functions.KEYS.get(f.pick(6, key, time));
        long from = Math.max(0, time - f.pick(30, key, time) * scale);
        long to = from + f.pick(25, key, time) * scale;
        int choice = f.pick(5, key, time);
        if (store instanceof KeyValueStore rows) {
          if (choice == 0) report.accept("delete", rows.delete(key));
          else if (choice == 1 && value != null) report.accept("putIfAbsent", rows.putIfAbsent(key, value));
          else rows.put(key, value);
          report.accept("get", rows.get(other));
          report.accept("range", rows.range(key, other));
          report.accept("range from", rows.range(other, null));
          report.accept("reverseRange", rows.reverseRange(other, key));
          report.accept("reverseRange to", rows.reverseRange(null, other));
          report.accept("all", rows.all());
          report.accept("reverseAll", rows.reverseAll());
          if (!other.isEmpty()) report.accept("prefixScan", rows.prefixScan(other, Operators.STRING.serializer()));
        } else if (store instanceof VersionedKeyValueStore versions) {
          if (choice == 0) report.accept("delete", versions.delete(key, time));
          else {
            long validTo = versions.put(key, value, time);
            report.accept("put", validTo == -1 ? "latest" : validTo == Long.MIN_VALUE ? "expired" : validTo);
          }
          report.accept("get", versions.get(other));
          report.accept("get as of", versions.get(key, from));
          report.accept("get other as of", versions.get(other, to));
        } else if (store instanceof WindowStore windows) {
          long step = 5 * scale;
          windows.put(key, value, time - time % step);
          if (!f.operator().path("duplicates").asBoolean())
            report.accept("get", windows.fetch(key, from - from % step));
          report.accept("fetch", windows.fetch(key, from, to));
          report.accept("backwardFetch", windows.backwardFetch(key, from, to));
          report.accept("fetchRange", windows.fetch(other, key, from, to));
          report.accept("fetchRange from", windows.fetch(other, null, from, to));
          report.accept("fetchAll", windows.fetchAll(from, to));
          report.accept("all", windows.all());
        } else if (store instanceof SessionStore sessions) {
          long end = time - time % (3 * scale);
          long start = Math.max(0, end - f.pick(3, key, time) * 3 * scale);
          Windowed<Object> session = new Windowed<>(key, new SessionWindow(start, end));
          if (choice == 0) sessions.remove(session);
          else sessions.put(session, value);
          report.accept("fetchSession", sessions.fetchSession(key, start, end));
          report.accept("fetch", sessions.fetch(other));
          report.accept("fetchRange", sessions.fetch(other, key));
          report.accept("findSessions", sessions.findSessions(key, from, to));
        }
      }
    };
  }

  static Processor<Object, Object, Object, Object> punctuator() {
    return new Processor<>() {
      int count;
      Cancellable cancelled;
      ProcessorContext<Object, Object> context;

      public void init(ProcessorContext<Object, Object> context) {
        this.context = context;
        schedule("stream", 10, PunctuationType.STREAM_TIME);
        schedule("wall", 100, PunctuationType.WALL_CLOCK_TIME);
      }

      private Cancellable schedule(String key, long intervalMs, PunctuationType type) {
        return context.schedule(Duration.ofMillis(intervalMs), type, time -> context.forward(new Record<>(
            key, count + " " + context.currentStreamTimeMs() + " " + context.currentSystemTimeMs(), time)));
      }

      public void process(Record<Object, Object> record) {
        count++;
        if (count == 10) cancelled = schedule("cancelled", 1009, PunctuationType.STREAM_TIME);
        if (count == 20) schedule("later", 73, PunctuationType.WALL_CLOCK_TIME);
        if (count == 40) cancelled.cancel();
        context.forward(record);
      }
    };
  }

  static FixedKeyProcessor<Object, Object, Object> describer(Functions f) {
    return new ContextualFixedKeyProcessor<>() {
      public void process(FixedKeyRecord<Object, Object> record) {
        String source = context().recordMetadata().map(at -> at.topic() + "/" + at.offset()).get();
        RecordHeaders headers = new RecordHeaders(record.headers().toArray());
        headers.add("count", String.valueOf(headers.toArray().length).getBytes(StandardCharsets.UTF_8));
        context().forward(record.withValue(f.value("at", record.value(), source, context().currentStreamTimeMs()))
            .withTimestamp(record.timestamp() + f.pick(4, record.key(), record.value())).withHeaders(headers));
      }
    };
  }

  static Processor<Object, Object, Object, Object> dispatcher(Functions f) {
    return new ContextualProcessor<>() {
      public void process(Record<Object, Object> record) {
        int choice = f.pick(3, record.key(), record.value());
        if (choice == 2) context().forward(record);
        else context().forward(record, "child" + choice);
      }
    };
  }

  static Processor<Object, Object, Void, Void> writer(Functions f) {
    return new ContextualProcessor<>() {
      public void process(Record<Object, Object> record) {
        KeyValueStore<Object, Object> store = context().getStateStore("global");
        if (record.key() != null) store.put(record.key(), f.value("put", record.value()));
      }
    };
  }

  static Processor<Object, Object, Object, Object> reader(Functions f) {
    return new ContextualProcessor<>() {
      public void process(Record<Object, Object> record) {
        KeyValueStore<Object, Object> store = context().getStateStore("global");
        context().forward(record.withValue(store.get(f.key(record.value()))));
      }
    };
  }

  static ValueTransformerWithKey<Object, Object, Object> transformer(Functions f) {
    return new ValueTransformerWithKey<>() {
      public void init(org.apache.kafka.streams.processor.ProcessorContext context) {}

      public Object transform(Object key, Object value) {
        return f.value("transform", key, value);
      }

      public void close() {}
    };
  }
}
