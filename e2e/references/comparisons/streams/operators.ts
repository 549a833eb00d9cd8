/** Builds a case's topology with `vitrine/streams`. `Operators.java` is its counterpart. */
import {
  type Consumed,
  type GlobalKTable,
  JoinWindows,
  type KGroupedStream,
  type KStream,
  type KTable,
  type Serde,
  serdes,
  SessionWindows,
  SlidingWindows,
  StreamsBuilder,
  Suppressed,
  TimeWindows,
  type Topology,
  type Windowed,
} from "@vitrine/streams";
import type { Operator, SerdeName, Windows } from "./case.ts";
import { Functions, text } from "./functions.ts";
import { describer, dispatcher, punctuator, reader, storeBuilder, storeUser, writer } from "./processors.ts";

type Stream = KStream<unknown, unknown>;
type Table = KTable<unknown, unknown>;
type Grouped = KGroupedStream<unknown, unknown>;

const STRINGS: { key: Serde<unknown>; value: Serde<unknown> } = { key: serdes.string(), value: serdes.string() };

const PARSERS: Readonly<Record<SerdeName, (given: string) => unknown>> = {
  string: String,
  short: Number,
  integer: Number,
  long: Number,
  bigint: BigInt,
  float: (given) => Math.fround(Number(given)),
  double: Number,
  boolean: (given) => given === "true",
  bytes: (given) => Buffer.from(given),
};

function timeWindowsOf({ kind, sizeMs, graceMs, advanceMs = sizeMs }: Windows): TimeWindows | SlidingWindows {
  if (kind === "sliding") return SlidingWindows.ofTimeDifferenceAndGrace(sizeMs, graceMs);
  return TimeWindows.ofSizeAndGrace(sizeMs, graceMs).advanceBy(advanceMs);
}

const sessionsOf = ({ sizeMs, graceMs }: Windows) => SessionWindows.ofInactivityGapAndGrace(sizeMs, graceMs);

class OperatorBuilder {
  readonly #op: Operator;
  readonly #id: number;
  readonly #inputs: readonly unknown[];
  readonly #f: Functions;
  readonly #named;
  readonly #serdes;
  readonly #materialized;

  constructor(op: Operator, nodes: readonly unknown[]) {
    this.#op = op;
    this.#id = nodes.length;
    this.#inputs = op.inputs.map((input) => nodes[input]);
    this.#f = new Functions(nodes.length, op);
    this.#named = op.name === undefined ? {} : { name: op.name };
    this.#serdes = { ...this.#named, ...(op.serdes && STRINGS) };
    this.#materialized = { ...this.#named, ...(op.materialized && { ...op.materialized, ...this.#serdes }) };
  }

  add(builder: StreamsBuilder): unknown {
    const [op, f, named, materialized] = [this.#op, this.#f, this.#named, this.#materialized];
    const stream = this.#inputs[0] as Stream;
    const table = this.#inputs[0] as Table;
    const topic = op.topic!;
    switch (op.op) {
      case "stream":
        return builder.stream(op.topics!, this.#consumed());
      case "table":
        return builder.table(topic, { ...op.materialized, ...this.#consumed() });
      case "globalTable":
        return builder.globalTable(topic, { ...op.materialized, ...this.#consumed() });
      // Streams and tables have these with the same arguments.
      case "filter":
      case "filterNot":
        return table[op.op]((k, v) => f.test(k, v), materialized);
      case "mapValues":
        return table.mapValues((v, k) => f.value("map", k, v), materialized);
      case "selectKey":
        return stream.selectKey((k, v) => f.key(k, v), named);
      case "map":
        return stream.map((k, v) => [f.key(k, v), f.value("map", v, k)], named);
      case "flatMap":
        return stream.flatMap((k, v) => f.values(k, v).map((one) => [f.key(one), one] as const), named);
      case "flatMapValues":
        return stream.flatMapValues((v, k) => f.values(k, v), named);
      case "peek":
      case "foreach":
        return stream[op.op]((k, v) => void f.value(op.op, k, v), named);
      case "print":
        return stream.print();
      case "split": {
        const split = stream
          .split(named)
          .branch("x", (k, v) => f.pick(3, k, v) === 0)
          .branch("y", (k, v) => f.pick(2, k, v) === 0);
        return new Map(Object.entries(op.defaultBranch ? split.defaultBranch("z") : split.noDefaultBranch()));
      }
      case "branch":
        return (this.#inputs[0] as Map<string, Stream>).get(op.branch!);
      case "merge":
        return stream.merge(this.#inputs[1] as Stream, named);
      case "repartition":
        return stream.repartition(this.#serdes);
      case "to":
        return stream.to(topic, { ...this.#serdes, ...(op.valueSerde && { value: this.#valueSerde() }) });
      case "route":
        return stream.to((k, v, { timestampMs }) => topic + f.pick(3, k, v, timestampMs), this.#serdes);
      case "toTable":
        return stream.toTable(materialized);
      case "toStream":
        return table.toStream(named);
      case "toKeyedStream":
        return table.toStream((k, v) => f.key(k, v), named);
      case "transformValues":
        return table.transformValues(() => ({ transform: (k, v) => f.value("transform", k, v) }), materialized);
      case "suppress": {
        const { maxRecords, maxBytes } = op;
        const buffer = { ...(maxRecords !== undefined && { maxRecords }), ...(maxBytes !== undefined && { maxBytes }) };
        if (op.waitMs === undefined) return table.suppress(Suppressed.untilWindowCloses(), named);
        return table.suppress(Suppressed.untilTimeLimit(op.waitMs, buffer), named);
      }
      case "regroup":
        return this.#regroup(table);
      case "groupByKey":
        return stream.groupByKey(this.#serdes);
      case "groupBy":
        return stream.groupBy((k, v) => f.key(k, v), this.#serdes);
      case "aggregate":
        return this.#aggregate(this.#inputs[0] as Grouped);
      case "cogroup":
        return this.#cogroup(this.#inputs as Grouped[]);
      case "streamJoin":
      case "lookupJoin":
      case "globalJoin":
        return this.#joinStream(stream, this.#inputs[1]);
      case "tableJoin":
      case "foreignKeyJoin":
        return this.#joinTable(table, this.#inputs[1] as Table);
      case "useStore":
        return stream.process(() => storeUser(f, op), { ...named, stores: [storeBuilder(op)] });
      case "punctuate":
        return stream.process(punctuator, named);
      case "describeRecord":
        return stream.processValues(() => describer(f), named);
      case "forwardToChild":
        return stream.process(() => dispatcher(f), named);
      case "globalStore":
        return builder.addGlobalStore(storeBuilder(op), topic, () => writer(f), this.#consumed());
      case "readGlobal":
        return stream.process(() => reader(f));
      case "withoutDsl":
        return builder
          .build()
          .addSource("source", topic)
          .addProcessor("dispatch", () => dispatcher(f), "source")
          .addProcessor("child0", () => storeUser(f, op), "dispatch")
          .addSink("child1", "passed", "dispatch")
          .addSink("sink", "reads", ["child0", "source"])
          .addStateStore(storeBuilder(op), "child0");
      case "show":
        return stream.map((k, v) => [`${this.#id}:${text(k)}`, v === null ? null : text(v)]).to("out", STRINGS);
      case "unwindow":
        return stream.map((k, v) => [(k as Windowed<unknown>).key, v === null ? null : f.value("in", k, v)]);
      case "parse":
        return stream.mapValues((v) => (typeof v !== "string" ? null : PARSERS[op.valueSerde!](v)));
    }
  }

  #valueSerde(): Serde<unknown> {
    if (this.#op.throws)
      return { serialize: (value) => Buffer.from(this.#f.value("bytes", value)!), deserialize: String };
    return serdes[this.#op.valueSerde ?? "string"]();
  }

  #consumed(): Consumed<unknown, unknown> {
    const consumed = { ...this.#named, key: STRINGS.key, value: this.#valueSerde() };
    if (!this.#op.extractor) return consumed;
    return {
      ...consumed,
      timestampExtractor: ({ key, value, timestampMs }, partitionTimeMs) =>
        value === null ? partitionTimeMs : timestampMs + this.#f.pick(20, key, value) - 12,
    };
  }

  #adder(label: string) {
    return (key: unknown, value: unknown, aggregate: unknown): unknown => this.#f.value(label, aggregate, key, value);
  }

  #reducer(label: string) {
    return (aggregate: unknown, value: unknown) => this.#f.value(label, aggregate, value)!;
  }

  #merger() {
    return (key: unknown, first: unknown, second: unknown): unknown => this.#f.value("merge", key, first, second);
  }

  #regroup(table: Table): unknown {
    const { aggregation, materialized, serdes: hasSerdes } = this.#op;
    const grouped = table.groupBy<unknown, unknown>(
      (k, v) => [this.#f.key(v), this.#f.value("row", k, v)],
      this.#serdes,
    );
    if (aggregation === "count") return grouped.count({ ...materialized });
    const options = { ...materialized, ...(materialized && hasSerdes && STRINGS) };
    if (aggregation === "reduce") return grouped.reduce(this.#reducer("add"), this.#reducer("sub"), options);
    return grouped.aggregate<unknown>(() => "0", this.#adder("add"), this.#adder("sub"), options);
  }

  #aggregate(grouped: Grouped): unknown {
    const { aggregation, windows, emitFinal, materialized } = this.#op;
    const options = { ...this.#named, ...materialized };
    const emit = emitFinal ? "onWindowClose" : "onWindowUpdate";
    if (windows?.kind === "session") {
      const sessions = grouped.windowedBy(sessionsOf(windows)).emitStrategy(emit);
      if (aggregation === "count") return sessions.count(options);
      if (aggregation === "reduce") return sessions.reduce(this.#reducer("reduce"), options);
      return sessions.aggregate<unknown>(() => "0", this.#adder("add"), this.#merger(), options);
    }
    const target = windows === undefined ? grouped : grouped.windowedBy(timeWindowsOf(windows)).emitStrategy(emit);
    if (aggregation === "count") return target.count(options);
    if (aggregation === "reduce") return target.reduce(this.#reducer("reduce"), options);
    return (target as Grouped).aggregate<unknown>(() => "0", this.#adder("add"), options);
  }

  #cogroup([first, ...others]: readonly Grouped[]): unknown {
    const { windows } = this.#op;
    const options = this.#materialized;
    let all = first!.cogroup(this.#adder("add0"));
    for (const [at, other] of others.entries()) all = all.cogroup(other, this.#adder(`add${at + 1}`));
    if (windows === undefined) return all.aggregate(() => "0", options);
    if (windows.kind !== "session") return all.windowedBy(timeWindowsOf(windows)).aggregate(() => "0", options);
    return all.windowedBy(sessionsOf(windows)).aggregate(() => "0", this.#merger(), options);
  }

  #joinStream(stream: Stream, other: unknown): unknown {
    const { op, windows, graceMs, materialized, serdes: hasSerdes } = this.#op;
    // The join types differ only in which arguments of the joiner can be null.
    const join = this.#op.join as "leftJoin";
    const joiner = (a: unknown, b: unknown, key: unknown) => this.#f.value("join", key, a, b);
    if (op === "globalJoin")
      return stream[join](other as GlobalKTable<unknown, unknown>, (k, v) => this.#f.key(k, v), joiner, this.#named);
    if (op === "lookupJoin") {
      const options = { ...this.#serdes, ...(graceMs !== undefined && { gracePeriodMs: graceMs }) };
      return stream[join](other as KTable<NonNullable<unknown>, unknown>, joiner, options);
    }
    const { sizeMs, beforeMs = sizeMs } = windows!;
    const joinWindows = JoinWindows.ofTimeDifferenceAndGrace(sizeMs, windows!.graceMs).before(beforeMs);
    const options = { ...this.#serdes, ...(hasSerdes && { otherValue: STRINGS.value }), ...materialized };
    return stream[join](other as Stream, joiner, joinWindows, options);
  }

  #joinTable(table: Table, other: Table): unknown {
    const join = this.#op.join as "leftJoin";
    const joiner = (a: unknown, b: unknown) => this.#f.value("join", a, b);
    if (this.#op.op === "tableJoin") return table[join](other, joiner, this.#materialized);
    return table[join](other, (v, k) => this.#f.key(k, v), joiner, this.#materialized);
  }
}

export function buildTopology(operators: readonly Operator[]): Topology {
  const builder = new StreamsBuilder({ defaultKeySerde: serdes.string(), defaultValueSerde: serdes.string() });
  const nodes: unknown[] = [];
  for (const operator of operators) nodes.push(new OperatorBuilder(operator, nodes).add(builder));
  return builder.build();
}
