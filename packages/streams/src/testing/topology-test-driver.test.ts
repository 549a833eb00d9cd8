/** What the comparison with Java (`e2e/tests/streams/compare-streams.long.test.ts`) does not cover. */
import { describe, expect, test } from "vitest";
import {
  RecordError,
  serdes,
  Stores,
  StreamsBuilder,
  Suppressed,
  type TestDriverConfig,
  TimeWindows,
  TopologyTestDriver,
} from "../index.ts";

const STRINGS = { key: serdes.string(), value: serdes.string() };
const LONGS = { key: serdes.string(), value: serdes.long() };

function driverOf(draw: (builder: StreamsBuilder) => unknown, config: TestDriverConfig = {}): TopologyTestDriver {
  const builder = new StreamsBuilder();
  draw(builder);
  return new TopologyTestDriver(builder.build(), config);
}

const copy = (builder: StreamsBuilder) => builder.stream("in", STRINGS).to("out");
const count = (builder: StreamsBuilder) =>
  builder.stream("in", STRINGS).groupByKey().count({ name: "count", store: "counts" }).toStream().to("out");

describe("topics", () => {
  test("records without a timestamp get the input topic's time", () => {
    using driver = driverOf(copy, { initialWallClockTimeMs: 500 });
    const input = driver.createInputTopic("in", STRINGS, { startMs: 100, advanceMs: 10 });
    input.pipeValueList(["a", "b"]);
    input.pipeInput("k", "c", 7);
    input.advanceTime(5);
    input.pipeRecordList([{ value: "d" }]);
    driver.createInputTopic("in", STRINGS).pipeInput("k", "e");
    const records = driver.createOutputTopic("out", STRINGS).readRecords();
    expect(records.map(({ timestampMs }) => timestampMs)).toEqual([100, 110, 7, 125, 500]);
  });

  test("reading removes records", () => {
    using driver = driverOf(copy);
    const output = driver.createOutputTopic("out", STRINGS);
    driver.createInputTopic("in", STRINGS).pipeKeyValueList([
      ["a", "1"],
      [null, ""],
      ["b", "2"],
      ["c", "3"],
      ["b", null],
    ]);
    expect([output.getQueueSize(), output.readValue(), output.readKeyValue()]).toEqual([5, "1", [null, ""]]);
    expect([...output.readKeyValuesToMap()]).toEqual([
      ["b", null],
      ["c", "3"],
    ]);
    expect(output.isEmpty()).toBe(true);
    expect(() => output.readRecord()).toThrow("topic out has no unread record");
  });

  test("an endless loop fails, and a finite one does not", () => {
    const countDown = (builder: StreamsBuilder) =>
      builder
        .stream("in", LONGS)
        .filter((_key, left) => left !== 0)
        .mapValues((left) => left - 1)
        .to("in", LONGS);
    using driver = driverOf(countDown, { maxFeedbackRecords: 50 });
    const input = driver.createInputTopic("in", LONGS);
    input.pipeInput("a", 50);
    expect(() => input.pipeInput("a", -1)).toThrow("more than 50 records to be read back, most recently from topic in");
  });

  test("mistakes are reported with the alternatives", () => {
    const driver = driverOf(count);
    const input = driver.createInputTopic("in", STRINGS);
    expect(() => driver.createInputTopic("inn")).toThrow("does not read topic inn; it reads in");
    expect(() => driver.getKeyValueStore("count")).toThrow("the stores are: counts");
    expect(() => driver.getSessionStore("counts")).toThrow("is a key-value store, not a session store");
    expect(() => input.pipeInput("a", "x", 1.5)).toThrow("timestamp must be an integer");
    expect(() => driver.advanceWallClockTime(-1)).toThrow("at least 0");
    driver.close();
    expect(() => input.pipeInput("a", "x")).toThrow("the test driver is closed");
  });
});

test("a table's store can be read with or without timestamps, and filled", () => {
  using driver = driverOf(count);
  driver.getTimestampedKeyValueStore("counts").put("a", { value: 41, timestampMs: 1 });
  const input = driver.createInputTopic("in", STRINGS);
  input.pipeInput("a", "x", 5);
  input.pipeInput(null, "x", 6);
  expect([...driver.getKeyValueStore("counts").all()]).toEqual([["a", 42]]);
  expect(driver.getTimestampedKeyValueStore("counts").get("a")).toEqual({ value: 42, timestampMs: 5 });
  driver.getKeyValueStore("counts").put("b", 7);
  expect(driver.getKeyValueStore("counts").delete("b")).toBe(7);
  expect(driver.metrics().get("count")).toEqual({ processed: 2, dropped: { null_key: 1 } });
});

describe("the wall clock", () => {
  test("ST8 closes the windows of an idle task", () => {
    using driver = driverOf(
      (builder) =>
        builder
          .stream("in", STRINGS)
          .groupByKey()
          .windowedBy(TimeWindows.ofSizeWithNoGrace(1_000))
          .count({ store: "counts" })
          .suppress(Suppressed.untilWindowCloses())
          .toStream(({ key }) => key)
          .to("out", LONGS),
      { idleTimeoutMs: 5_000 },
    );
    const output = driver.createOutputTopic("out", LONGS);
    driver.createInputTopic("in", STRINGS).pipeInput("a", "x", 10);
    driver.advanceWallClockTime(4_999);
    expect(output.isEmpty()).toBe(true);
    expect([...driver.getWindowStore("counts").fetch("a", 0, 10)]).toEqual([[0, 1]]);
    driver.advanceWallClockTime(1);
    expect(output.readKeyValues()).toEqual([["a", 1]]);
  });

  test("ST3 ends the wait for an empty input, also after a restart", () => {
    using driver = driverOf((builder) => builder.stream(["in", "other"], STRINGS).to("out"), { maxTaskIdleMs: 100 });
    const output = driver.createOutputTopic("out", STRINGS);
    driver.createInputTopic("in", STRINGS).pipeInput("a", "later", 20);
    driver.createInputTopic("other", STRINGS).pipeInput("a", "earlier", 10);
    expect(output.readValues()).toEqual(["earlier"]);
    driver.restart();
    driver.advanceWallClockTime(99);
    expect(output.isEmpty()).toBe(true);
    driver.advanceWallClockTime(1);
    expect(output.readValues()).toEqual(["later"]);
  });
});

test("ST10 settle waits for mapAsync, also behind a repartition topic and across a restart", async () => {
  using driver = driverOf((builder) =>
    builder
      .stream("in", STRINGS)
      .mapAsync((value) => Promise.resolve(`${value}1`), { concurrency: 2 })
      .repartition(STRINGS)
      .mapAsync((value) => Promise.resolve(`${value}2`))
      .to("out", STRINGS),
  );
  const values = ["a", "b", "c", "d", "e"];
  driver.createInputTopic("in", STRINGS).pipeKeyValueList(values.map((value) => [value, value] as const));
  driver.restart();
  await driver.settle();
  expect(driver.createOutputTopic("out", STRINGS).readValues()).toEqual(values.map((value) => `${value}12`));
});

describe("restart", () => {
  test("processes a failed record again, without the effects of the first attempt", () => {
    let isBroken = false;
    using driver = driverOf((builder) => {
      const counts = builder.stream("in", STRINGS).groupByKey().count().toStream();
      counts.to("out");
      counts.foreach(() => {
        if (isBroken) throw new Error("broken");
      });
    });
    const input = driver.createInputTopic("in", STRINGS);
    input.pipeInput("a", "x");
    isBroken = true;
    expect(() => input.pipeInput("a", "x")).toThrow(RecordError);
    expect(() => input.pipeInput("a", "x")).toThrow("call restart()");
    isBroken = false;
    driver.restart();
    expect(driver.createOutputTopic("out", LONGS).readValues()).toEqual([1, 2]);
  });

  test("restores from compacted changelogs, and loses a store that has none", () => {
    const local = Stores.keyValueStore("local", { logging: false });
    using driver = driverOf((builder) => {
      const stream = builder.stream("in", STRINGS);
      stream.toTable({ store: "latest" });
      stream.toTable({ store: "versions", historyRetentionMs: 10 });
      stream.groupByKey().windowedBy(TimeWindows.ofSizeWithNoGrace(10)).count({ store: "windows", caching: false });
      stream.process(() => ({ process: (_record, context) => context.getStateStore(local).put("a", 1) }), {
        stores: [local],
      });
    });
    const input = driver.createInputTopic("in", STRINGS, { advanceMs: 3_600_000 });
    input.pipeInput("old", "newer", 2);
    input.pipeInput("old", "older", 1);
    for (let at = 0; at < 3_000; at++) input.pipeInput(`k${at >> 1}`, at % 2 === 0 || at > 2_990 ? "x" : null);
    const contents = () => [
      [...driver.getKeyValueStore("latest").all()],
      [...driver.getWindowStore("windows").all()],
      driver.getVersionedKeyValueStore("versions").get("old"),
    ];
    const before = contents();
    driver.restart();
    expect(contents()).toEqual(before);
    expect(before[2]).toMatchObject({ value: "newer" });
    expect(driver.getStateStore(local).get("a")).toBeNull();
    for (const store of ["latest", "versions", "windows"])
      expect(driver.createOutputTopic(`test-${store}-changelog`).getQueueSize()).toBeLessThan(1_100);
  });
});
