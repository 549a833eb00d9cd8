import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import java.util.function.BiFunction;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.kstream.internals.NamedInternal;
import org.apache.kafka.streams.state.*;

/** Adds one operator of a case to a topology. `operators.ts` is its counterpart. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Operators {
  static final Serde<Object> STRING = (Serde) Serdes.String();

  private final StreamsBuilder builder;
  private final JsonNode op;
  private final List<Object> inputs = new ArrayList<>();
  private final Functions f;
  private final String name;
  private final Named named;
  private final Serde<Object> serde;
  private final boolean isMaterialized;

  private Operators(StreamsBuilder builder, JsonNode op, List<Object> nodes) {
    this.builder = builder;
    this.op = op;
    for (JsonNode input : op.get("inputs")) inputs.add(nodes.get(input.asInt()));
    f = new Functions(nodes.size(), op);
    name = op.path("name").textValue();
    named = name == null ? NamedInternal.empty() : Named.as(name);
    serde = op.path("serdes").asBoolean() ? STRING : null;
    isMaterialized = op.has("materialized");
  }

  static Topology build(JsonNode operators) {
    StreamsBuilder builder = new StreamsBuilder();
    List<Object> nodes = new ArrayList<>();
    for (JsonNode op : operators) nodes.add(new Operators(builder, op, nodes).add());
    Topology topology = builder.build();
    for (int id = 0; id < operators.size(); id++)
      if (operators.get(id).get("op").asText().equals("withoutDsl"))
        addNodes(topology, new Functions(id, operators.get(id)));
    return topology;
  }

  private static void addNodes(Topology topology, Functions f) {
    topology.addSource("source", f.operator().get("topic").asText())
        .addProcessor("dispatch", () -> Processors.dispatcher(f), "source")
        .addProcessor("child0", () -> Processors.storeUser(f), "dispatch")
        .addSink("child1", "passed", "dispatch")
        .addSink("sink", "reads", "child0", "source")
        .addStateStore(Processors.storeBuilder(f.operator()), "child0");
  }

  private KStream<Object, Object> stream(int at) {
    return (KStream) inputs.get(at);
  }

  private KTable<Object, Object> table(int at) {
    return (KTable) inputs.get(at);
  }

  private Object add() {
    String topic = op.path("topic").textValue();
    boolean onTable = !inputs.isEmpty() && inputs.get(0) instanceof KTable;
    Predicate<Object, Object> test = (k, v) -> f.test(k, v);
    ValueMapperWithKey<Object, Object, Object> mapper = (k, v) -> f.value("map", k, v);
    switch (op.get("op").asText()) {
      case "stream":
        List<String> topics = new ArrayList<>();
        op.get("topics").forEach(one -> topics.add(one.asText()));
        return builder.stream(topics, consumed());
      case "table":
        return isMaterialized ? builder.table(topic, consumed(), materialized()) : builder.table(topic, consumed());
      case "globalTable":
        if (!isMaterialized) return builder.globalTable(topic, consumed());
        return builder.globalTable(topic, consumed(), materialized());
      case "filter":
        if (!onTable) return stream(0).filter(test, named);
        return isMaterialized ? table(0).filter(test, named, materialized()) : table(0).filter(test, named);
      case "filterNot":
        if (!onTable) return stream(0).filterNot(test, named);
        return isMaterialized ? table(0).filterNot(test, named, materialized()) : table(0).filterNot(test, named);
      case "mapValues":
        if (!onTable) return stream(0).mapValues(mapper, named);
        return isMaterialized ? table(0).mapValues(mapper, named, materialized()) : table(0).mapValues(mapper, named);
      case "selectKey":
        return stream(0).selectKey((k, v) -> f.key(k, v), named);
      case "map":
        return stream(0).map((k, v) -> KeyValue.pair(f.key(k, v), f.value("map", v, k)), named);
      case "flatMap":
        return stream(0).flatMap(
            (k, v) -> f.values(k, v).stream().map(one -> KeyValue.pair(f.key(one), one)).toList(), named);
      case "flatMapValues":
        return stream(0).flatMapValues((k, v) -> f.values(k, v), named);
      case "peek":
        return stream(0).peek((k, v) -> f.value("peek", k, v), named);
      case "foreach":
        stream(0).foreach((k, v) -> f.value("foreach", k, v), named);
        return null;
      case "print":
        stream(0).print(Printed.toSysOut());
        return null;
      case "split":
        BranchedKStream<Object, Object> split = stream(0).split(named)
            .branch((k, v) -> f.pick(3, k, v) == 0, Branched.as("x"))
            .branch((k, v) -> f.pick(2, k, v) == 0, Branched.as("y"));
        return op.path("defaultBranch").asBoolean() ? split.defaultBranch(Branched.as("z")) : split.noDefaultBranch();
      case "branch":
        return ((Map<String, Object>) inputs.get(0)).entrySet().stream()
            .filter(entry -> entry.getKey().endsWith(op.get("branch").asText())).findFirst().get().getValue();
      case "merge":
        return stream(0).merge(stream(1), named);
      case "repartition":
        return stream(0).repartition(Repartitioned.with(serde, serde).withName(name));
      case "to":
        stream(0).to(topic, Produced.with(serde, op.has("valueSerde") ? valueSerde() : serde).withName(name));
        return null;
      case "route":
        stream(0).to((k, v, context) -> topic + f.pick(3, k, v, context.timestamp()), Produced.with(serde, serde));
        return null;
      case "toTable":
        return isMaterialized ? stream(0).toTable(named, materialized()) : stream(0).toTable(named);
      case "toStream":
        return table(0).toStream(named);
      case "toKeyedStream":
        return table(0).toStream((k, v) -> f.key(k, v), named);
      case "transformValues":
        ValueTransformerWithKeySupplier<Object, Object, Object> supplier = () -> Processors.transformer(f);
        if (!isMaterialized) return table(0).transformValues(supplier, named);
        return table(0).transformValues(supplier, materialized(), named);
      case "suppress":
        return suppress();
      case "regroup":
        return regroup();
      case "groupByKey":
        if (name == null && serde == null) return stream(0).groupByKey();
        return stream(0).groupByKey(Grouped.with(name, serde, serde));
      case "groupBy":
        return stream(0).groupBy((k, v) -> f.key(k, v), Grouped.with(name, serde, serde));
      case "aggregate":
        return aggregate();
      case "cogroup":
        return cogroup();
      case "streamJoin", "lookupJoin", "globalJoin":
        return joinStream();
      case "tableJoin", "foreignKeyJoin":
        return joinTable();
      case "useStore":
        builder.addStateStore(Processors.storeBuilder(op));
        return stream(0).process(() -> Processors.storeUser(f), op.get("materialized").get("store").asText());
      case "punctuate":
        return stream(0).process(() -> Processors.punctuator());
      case "describeRecord":
        if (name == null) return stream(0).processValues(() -> Processors.describer(f));
        return stream(0).processValues(() -> Processors.describer(f), named);
      case "forwardToChild":
        return stream(0).process(() -> Processors.dispatcher(f));
      case "globalStore":
        builder.addGlobalStore(Processors.storeBuilder(op), topic, consumed(), () -> Processors.writer(f));
        return null;
      case "readGlobal":
        return stream(0).process(() -> Processors.reader(f));
      case "withoutDsl":
        return null;
      case "show":
        stream(0).map((k, v) -> KeyValue.pair(f.id() + ":" + Functions.text(k), v == null ? null : Functions.text(v)))
            .to("out", (Produced) Produced.with(STRING, STRING));
        return null;
      case "unwindow":
        return stream(0).map((k, v) -> KeyValue.pair(((Windowed) k).key(), v == null ? null : f.value("in", k, v)));
      case "parse":
        return stream(0).mapValues(v -> parse((String) v));
      default:
        throw new IllegalArgumentException("unknown operator: " + op);
    }
  }

  private Serde<Object> valueSerde() {
    if (op.path("throws").asBoolean())
      return Serdes.serdeFrom(
          (topic, v) -> v == null ? null : f.value("bytes", v).getBytes(StandardCharsets.UTF_8), STRING.deserializer());
    return (Serde) switch (op.path("valueSerde").asText("string")) {
      case "short" -> Serdes.Short();
      case "integer" -> Serdes.Integer();
      case "long", "bigint" -> Serdes.Long();
      case "float" -> Serdes.Float();
      case "double" -> Serdes.Double();
      case "boolean" -> Serdes.Boolean();
      case "bytes" -> Serdes.ByteArray();
      default -> Serdes.String();
    };
  }

  private Object parse(String text) {
    if (text == null) return null;
    return switch (op.get("valueSerde").asText()) {
      case "short" -> Short.valueOf(text);
      case "integer" -> Integer.valueOf(text);
      case "long", "bigint" -> Long.valueOf(text);
      case "float" -> Float.valueOf(text);
      case "double" -> Double.valueOf(text);
      case "boolean" -> Boolean.valueOf(text);
      case "bytes" -> text.getBytes(StandardCharsets.UTF_8);
      default -> text;
    };
  }

  private Consumed<Object, Object> consumed() {
    Consumed<Object, Object> consumed = Consumed.with(STRING, valueSerde()).withName(name);
    if (!op.path("extractor").asBoolean()) return consumed;
    return consumed.withTimestampExtractor((record, partitionTime) ->
        record.value() == null ? partitionTime : record.timestamp() + f.pick(20, record.key(), record.value()) - 12);
  }

  private <S extends org.apache.kafka.streams.processor.StateStore> Materialized<Object, Object, S> materialized() {
    JsonNode options = op.path("materialized");
    String store = options.path("store").textValue();
    Materialized result = store == null ? Materialized.with(null, null) : Materialized.as(store);
    if (options.has("historyRetentionMs"))
      result = Materialized.as(Stores.persistentVersionedKeyValueStore(store, ms(options, "historyRetentionMs")));
    if (serde != null) result = result.withKeySerde(serde).withValueSerde(serde);
    if (options.has("retentionMs")) result = result.withRetention(ms(options, "retentionMs"));
    if (!options.path("caching").asBoolean(true)) result = result.withCachingDisabled();
    if (!options.path("logging").asBoolean(true)) result = result.withLoggingDisabled();
    return result;
  }

  static Duration ms(JsonNode options, String field) {
    return Duration.ofMillis(options.get(field).asLong());
  }

  private Object suppress() {
    Suppressed rule = !op.has("waitMs")
        ? Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded())
        : Suppressed.untilTimeLimit(ms(op, "waitMs"), op.has("maxRecords")
            ? Suppressed.BufferConfig.maxRecords(op.get("maxRecords").asLong())
            : op.has("maxBytes")
                ? Suppressed.BufferConfig.maxBytes(op.get("maxBytes").asLong())
                : Suppressed.BufferConfig.unbounded());
    return table(0).suppress(name == null ? rule : rule.withName(name));
  }

  private Object regroup() {
    KGroupedTable<Object, Object> grouped = table(0).groupBy(
        (k, v) -> KeyValue.pair(f.key(v), f.value("row", k, v)), Grouped.with(name, serde, serde));
    return switch (op.get("aggregation").asText()) {
      case "count" -> isMaterialized ? grouped.count((Materialized) materialized()) : grouped.count();
      case "reduce" -> isMaterialized
          ? grouped.reduce((a, v) -> f.value("add", a, v), (a, v) -> f.value("sub", a, v), materialized())
          : grouped.reduce((a, v) -> f.value("add", a, v), (a, v) -> f.value("sub", a, v));
      default ->
          grouped.aggregate(() -> "0", adder("add"), adder("sub"), this.<KeyValueStore<Bytes, byte[]>>materialized());
    };
  }

  private Aggregator<Object, Object, Object> adder(String label) {
    return (k, v, aggregate) -> f.value(label, aggregate, k, v);
  }

  private Object windows() {
    JsonNode options = op.path("windows");
    if (options.isMissingNode()) return null;
    Duration size = ms(options, "sizeMs");
    Duration grace = ms(options, "graceMs");
    switch (options.get("kind").asText()) {
      case "time":
        TimeWindows windows = TimeWindows.ofSizeAndGrace(size, grace);
        return options.has("advanceMs") ? windows.advanceBy(ms(options, "advanceMs")) : windows;
      case "sliding":
        return SlidingWindows.ofTimeDifferenceAndGrace(size, grace);
      case "session":
        return SessionWindows.ofInactivityGapAndGrace(size, grace);
      default:
        JoinWindows join = JoinWindows.ofTimeDifferenceAndGrace(size, grace);
        return options.has("beforeMs") ? join.before(ms(options, "beforeMs")) : join;
    }
  }

  private Object aggregate() {
    KGroupedStream<Object, Object> grouped = (KGroupedStream) inputs.get(0);
    String how = op.get("aggregation").asText();
    Reducer<Object> reducer = (a, v) -> f.value("reduce", a, v);
    Initializer<Object> zero = () -> "0";
    Materialized store = materialized();
    Object windows = windows();
    EmitStrategy emit = op.path("emitFinal").asBoolean() ? EmitStrategy.onWindowClose() : EmitStrategy.onWindowUpdate();
    if (windows == null) {
      if (how.equals("count")) return isMaterialized ? grouped.count(named, store) : grouped.count(named);
      if (how.equals("reduce")) return grouped.reduce(reducer, named, store);
      return grouped.aggregate(zero, adder("add"), named, store);
    }
    if (windows instanceof SessionWindows sessions) {
      SessionWindowedKStream<Object, Object> windowed = grouped.windowedBy(sessions).emitStrategy(emit);
      if (how.equals("count")) return isMaterialized ? windowed.count(named, store) : windowed.count(named);
      if (how.equals("reduce")) return windowed.reduce(reducer, named, store);
      return windowed.aggregate(zero, adder("add"), (k, a, b) -> f.value("merge", k, a, b), named, store);
    }
    TimeWindowedKStream<Object, Object> windowed = (windows instanceof SlidingWindows sliding
        ? grouped.windowedBy(sliding) : grouped.windowedBy((TimeWindows) windows)).emitStrategy(emit);
    if (how.equals("count")) return isMaterialized ? windowed.count(named, store) : windowed.count(named);
    if (how.equals("reduce")) return windowed.reduce(reducer, named, store);
    return windowed.aggregate(zero, adder("add"), named, store);
  }

  private Object cogroup() {
    CogroupedKStream<Object, Object> all = ((KGroupedStream<Object, Object>) inputs.get(0)).cogroup(adder("add0"));
    for (int at = 1; at < inputs.size(); at++)
      all = all.cogroup((KGroupedStream<Object, Object>) inputs.get(at), adder("add" + at));
    Initializer<Object> zero = () -> "0";
    Materialized store = materialized();
    Object windows = windows();
    if (windows == null) return all.aggregate(zero, named, store);
    if (windows instanceof SessionWindows sessions)
      return all.windowedBy(sessions).aggregate(zero, (k, a, b) -> f.value("merge", k, a, b), named, store);
    if (windows instanceof SlidingWindows sliding) return all.windowedBy(sliding).aggregate(zero, named, store);
    return all.windowedBy((TimeWindows) windows).aggregate(zero, named, store);
  }

  private Object joinStream() {
    String type = op.get("join").asText();
    ValueJoinerWithKey<Object, Object, Object, Object> joiner = (k, a, b) -> f.value("join", k, a, b);
    if (inputs.get(1) instanceof GlobalKTable) {
      GlobalKTable<Object, Object> global = (GlobalKTable) inputs.get(1);
      KeyValueMapper<Object, Object, Object> selector = (k, v) -> f.key(k, v);
      if (type.equals("join")) return stream(0).join(global, selector, joiner, named);
      return stream(0).leftJoin(global, selector, joiner, named);
    }
    if (inputs.get(1) instanceof KTable) {
      Joined<Object, Object, Object> joined =
          Joined.with(serde, serde, null, name, op.has("graceMs") ? ms(op, "graceMs") : null);
      if (type.equals("join")) return stream(0).join(table(1), joiner, joined);
      return stream(0).leftJoin(table(1), joiner, joined);
    }
    StreamJoined<Object, Object, Object> joined = StreamJoined.with(serde, serde, serde).withName(name);
    if (isMaterialized) joined = joined.withStoreName(op.get("materialized").path("store").textValue());
    if (!op.path("materialized").path("logging").asBoolean(true)) joined = joined.withLoggingDisabled();
    JoinWindows windows = (JoinWindows) windows();
    return switch (type) {
      case "join" -> stream(0).join(stream(1), joiner, windows, joined);
      case "leftJoin" -> stream(0).leftJoin(stream(1), joiner, windows, joined);
      default -> stream(0).outerJoin(stream(1), joiner, windows, joined);
    };
  }

  private Object joinTable() {
    String type = op.get("join").asText();
    ValueJoiner<Object, Object, Object> joiner = (a, b) -> f.value("join", a, b);
    KTable<Object, Object> left = table(0);
    KTable<Object, Object> right = table(1);
    Materialized<Object, Object, KeyValueStore<Bytes, byte[]>> store = materialized();
    if (op.get("op").asText().equals("foreignKeyJoin")) {
      BiFunction<Object, Object, Object> extractor = (k, v) -> f.key(k, v);
      TableJoined<Object, Object> joined = TableJoined.as(name);
      if (type.equals("join")) return left.join(right, extractor, joiner, joined, store);
      return left.leftJoin(right, extractor, joiner, joined, store);
    }
    return switch (type) {
      case "join" -> isMaterialized ? left.join(right, joiner, named, store) : left.join(right, joiner, named);
      case "leftJoin" ->
          isMaterialized ? left.leftJoin(right, joiner, named, store) : left.leftJoin(right, joiner, named);
      default -> isMaterialized ? left.outerJoin(right, joiner, named, store) : left.outerJoin(right, joiner, named);
    };
  }
}
