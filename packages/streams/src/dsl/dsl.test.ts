import { describe, expect, test, vi } from "vitest";
import {
  type KStream,
  serdes,
  Stores,
  StreamsBuilder,
  type TestDriverConfig,
  Topology,
  TopologyError,
  TopologyTestDriver,
} from "../index.ts";

const TEXT = { key: serdes.string(), value: serdes.string() };

/** Topic "in" has strings, and the stream that `build` returns is written to "out" as JSON. */
function run(build: (stream: KStream<string, string>) => KStream<string, unknown>, config: TestDriverConfig = {}) {
  const builder = new StreamsBuilder();
  build(builder.stream("in", TEXT)).to("out", { value: serdes.json() });
  const topology = builder.build();
  const driver = new TopologyTestDriver(topology, config);
  return { topology, driver, input: driver.createInputTopic("in", TEXT), output: driver.createOutputTopic("out") };
}

describe("streams", () => {
  test("SD1, SD3: word count has Java's topology, and counts words", () => {
    const { topology, input, output } = run((lines) =>
      lines
        .flatMapValues((line) => line.split(" "))
        .groupBy((_key, word) => word, { key: serdes.string() })
        .count()
        .toStream()
        .mapValues((count): unknown => count),
    );
    input.pipeValueList(["a b", "a"]);
    expect(output.readKeyValues().join(" ")).toBe("a,1 b,1 a,2");
    const topic = "KSTREAM-AGGREGATE-STATE-STORE-0000000003-repartition";
    expect(topology.describe()).toContain(
      `    Sink: KSTREAM-SINK-0000000005 (topic: ${topic})\n      <-- KSTREAM-FILTER-0000000006\n\n` +
        `  Sub-topology: 1\n    Source: KSTREAM-SOURCE-0000000007 (topics: [${topic}])\n`,
    );
  });

  test("SD2: serdes are inherited until the type can change", () => {
    const builder = new StreamsBuilder();
    const stream = builder.stream("in", TEXT);
    stream.filter(() => true).to("same");
    stream.mapValues((value) => value).to("mapped");
    using driver = new TopologyTestDriver(builder.build());
    driver.createInputTopic("in", TEXT).pipeInput("k", "v");
    expect(["same", "mapped"].map((topic) => driver.createOutputTopic(topic, TEXT).readValue())).toEqual(["v", '"v"']);
  });

  test("SD3, SD6: undefined is null, and dropped records are counted", () => {
    const { driver, input, output } = run((stream) =>
      stream
        .groupBy((_key, value): string | undefined => (value === "none" ? undefined : "all"), { name: "g" })
        .aggregate<unknown>(
          () => 0,
          (_key, value) => value,
          { name: "last" },
        )
        .toStream(),
    );
    input.pipeValueList(["none", null, "x"]);
    expect(output.readKeyValues()).toEqual([["all", "x"]]);
    expect(driver.metrics().get("g-repartition-filter")!.dropped).toEqual({ null_key: 1 });
    expect(driver.metrics().get("last")!.dropped).toEqual({ null_value: 1 });
  });

  test("a record takes the first branch that accepts it, whatever the branch is called", () => {
    const { input, output } = run((stream) => {
      const branches = stream
        .split()
        .branch("__proto__", (_key, value) => value < "c")
        .branch("constructor", (_key, value) => value < "e")
        .defaultBranch("rest");
      const [first, ...others] = Object.entries(branches).map(([name, one]) => one.mapValues((): unknown => name));
      return others.reduce((all, one) => all.merge(one), first!);
    });
    input.pipeValueList(["a", "d", "z"]);
    expect(output.readValues()).toEqual(["__proto__", "constructor", "rest"]);
  });

  test("print writes the label, the key and the value", () => {
    const builder = new StreamsBuilder();
    builder.stream("in").print({ label: "seen" });
    using driver = new TopologyTestDriver(builder.build());
    using write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
    driver.createInputTopic("in").pipeInput("k", { a: [1] });
    expect(write.mock.calls).toEqual([["[seen]: k, { a: [ 1 ] }\n"]]);
  });

  test("processValues rejects a changed key", () => {
    const builder = new StreamsBuilder();
    builder.stream("in").processValues(() => ({ process: (_, context) => context.forward({ key: "b", value: 1 }) }));
    const input = new TopologyTestDriver(builder.build()).createInputTopic("in");
    input.pipeInput("b", 0);
    expect(() => input.pipeInput("a", 0)).toThrow("changed the key from 'a' to 'b'; use process");
  });
});

describe("tables", () => {
  test("SD4: a source table gets a store only when an operator needs one", () => {
    const builder = new StreamsBuilder();
    const mapped = builder.table("in").mapValues(String, { value: serdes.string() });
    expect(builder.build().describe()).not.toContain("STATE-STORE");
    mapped.groupBy((key, value) => [value, key]);
    expect(builder.build().describe()).toContain("KTABLE-SOURCE-0000000002 (stores: [in-STATE-STORE-0000000000])");
  });

  test("a grouped table writes Java's bytes, and moves a row between groups", () => {
    const builder = new StreamsBuilder();
    const grouped = builder.table("in", TEXT).groupBy((_key, value) => [value[0], value], { ...TEXT, name: "g" });
    grouped.count().toStream().to("out");
    using driver = new TopologyTestDriver(builder.build());
    const long = "a".repeat(100);
    for (const value of ["a1", long, "b"]) driver.createInputTopic("in", TEXT).pipeInput("k", value);
    const changes = driver.createOutputTopic("test-g-repartition", { value: serdes.bytes() }).readValues();
    expect(changes.map((bytes) => Buffer.from(bytes).toString("latin1"))).toEqual([
      "a1\x01",
      `\xc8\x01${long}a1\x02`,
      `${long}\x00`,
      "b\x01",
    ]);
    const counts = driver.createOutputTopic("out", { value: serdes.long() }).readKeyValues();
    expect(counts.join(" ")).toBe("a,1 a,1 a,0 b,1");
  });

  test.each([true, false])("SD5: changing an aggregate in place preserves its old value (caching %s)", (caching) => {
    const { input, output } = run((stream) =>
      stream
        .groupByKey()
        .aggregate<string[]>(
          () => [],
          (_key, value, list) => (list.push(value), list),
          { caching },
        )
        .groupBy((_key, list) => ["total", list.length])
        .reduce(
          (sum, length) => sum + length,
          (sum, length) => sum - length,
        )
        .toStream()
        .mapValues((total): unknown => total),
    );
    for (const key of ["a", "b", "a"]) input.pipeInput(key, "x");
    expect(output.readValues()).toEqual([1, 2, 3]);
  });

  test("SD5: a grouping ignores older versions, and a versioned store drops expired ones", () => {
    const { driver, input, output } = run((stream) =>
      stream
        .toTable({ name: "rows", historyRetentionMs: 10 })
        .groupBy((key, value): [string, unknown] => [key, value])
        .reduce(
          (_last, value) => value,
          (last) => last,
        )
        .toStream(),
    );
    for (const timeMs of [100, 95, 50, 101]) input.pipeInput("k", `at ${timeMs}`, timeMs);
    expect(output.readValues()).toEqual(["at 100", "at 101"]);
    expect(driver.metrics().get("rows")!.dropped).toEqual({ late: 1 });
  });

  test("a global store skips bad records, has no changelog, and is readable without being listed", () => {
    const names = Stores.keyValueStore<string, string>("names");
    const topology = new Topology()
      .addGlobalStore<string, string>(names, "names-source", "names", "fill", () => ({
        process: ({ key, value }, context) => context.getStateStore(names).put(key, value.toUpperCase()),
      }))
      .addSource("source", "in")
      .addProcessor<string, unknown, string, unknown>(
        "look-up",
        () => ({
          process: ({ key }, context) => context.forward({ key, value: context.getStateStore(names).get(key) }),
        }),
        "source",
      )
      .addSink("sink", "out", "look-up");
    const config = { deserializationExceptionHandler: "skip", processingExceptionHandler: "skip" } as const;
    using driver = new TopologyTestDriver(topology, config);
    for (const value of ['"ann"', "{", "7"]) driver.createInputTopic("names", TEXT).pipeInput("k", value);
    driver.createInputTopic("in").pipeInput("k", 1);
    expect(driver.createOutputTopic("out").readValues()).toEqual(["ANN"]);
    expect([...driver.producedTopicNames()]).toEqual(["out"]);
  });
});

describe("mistakes", () => {
  /** Calls a method as JavaScript can. */
  const call = (target: object, method: string, ...values: unknown[]): unknown =>
    Reflect.apply(Reflect.get(target, method) as () => unknown, target, values);
  const shared = { process() {} };

  test.each<[method: string, values: unknown[], message: string]>([
    ["to", ["out", { valueSerde: serdes.json() }], 'to() has no option "valueSerde"; its options are: name, key,'],
    ["to", ["out", { value: serdes.json }], 'option "value" of to() must be a serde'],
    ["to", ["out", serdes.json()], "got a serde"],
    ["to", [], "must be a name or a function; got undefined"],
    ["toTable", ["store"], "toTable() expects one options object"],
    ["toTable", [{ name: "a" }, { store: "b" }], "toTable() has too many arguments"],
    ["toTable", [{ ttlMs: "1h" }], "must be an integer of at least 1; got '1h'"],
    ["toTable", [{ retentionMs: 5 }], 'no option "retentionMs"'],
    ["filter", [{ name: "a" }], "the predicate of filter() must be a function"],
    ["mapValues", [() => 1, { name: "a b" }], 'the operator name "a b" is invalid'],
    ["foreach", [async () => {}], "use mapAsync"],
    ["mapAsync", [() => 1, { concurrency: 0 }], "from 1 to 10000"],
    ["merge", [new StreamsBuilder().stream("other")], "of another StreamsBuilder"],
    ["merge", ["topic"], "must be a KStream"],
    ["process", [shared], "the supplier of process() must be a function"],
    ["process", [() => shared], "a new object each time"],
    ["process", [() => ({ async process() {} })], "use mapAsync"],
  ])("%s rejects %j", (method, values, message) => {
    const attempt = () => call(new StreamsBuilder().stream("in"), method, ...values);
    expect(attempt).toThrow(TopologyError);
    expect(attempt).toThrow(message);
  });

  test.each(["map", "mapValues", "flatMap", "flatMapValues", "filter", "selectKey", "peek", "foreach"])(
    "SD6: a promise from %s names mapAsync and cannot be skipped",
    (method) => {
      const builder = new StreamsBuilder();
      call(builder.stream("in"), method, () => Promise.reject(new Error("unobserved")));
      const driver = new TopologyTestDriver(builder.build(), { processingExceptionHandler: "skip" });
      expect(() => driver.createInputTopic("in").pipeInput("k", 1)).toThrow("returned a promise; use mapAsync");
    },
  );

  test.each([
    ["map", "must return [key, value]; got 'ab'"],
    ["flatMapValues", "must return an array or another iterable object; got 'ab'"],
  ])("%s rejects a string as its result", (method, message) => {
    const builder = new StreamsBuilder();
    call(builder.stream("in"), method, () => "ab");
    expect(() => new TopologyTestDriver(builder.build()).createInputTopic("in").pipeInput("k", 1)).toThrow(message);
  });

  test("a topic is shared only with the same options, and unnamed cogroup inputs cannot share one", () => {
    const builder = new StreamsBuilder();
    const [first, second] = [1, 2].map(() => builder.stream("in", TEXT).groupBy((_key, value) => value));
    expect(() => builder.stream("in")).toThrow("topic in is already read by source KSTREAM-SOURCE-0000000000");
    const cogroup = first!.cogroup(() => 1).cogroup(second!, () => 2);
    expect(() => cogroup.aggregate(() => 0)).toThrow('give each grouping or join its own "name"');
  });
});
