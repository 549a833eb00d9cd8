import { randomBelow, seededRandom } from "@vitrine/core";
import { describe, expect, test } from "vitest";
import { serdes, StreamsBuilder, type TableOptions, TopologyTestDriver } from "../index.ts";

describe.each<TableOptions>([{}, { caching: false }, { historyRetentionMs: 1000 }])("row TTL with %j", (options) => {
  function start() {
    const builder = new StreamsBuilder();
    const table = builder.table("in", { ...options, store: "rows", ttlMs: 100 });
    table.toStream().to("out");
    const grouped = table.groupBy(() => ["all", 1]);
    grouped.count().toStream().to("count");
    const driver = new TopologyTestDriver(builder.build(), { idleTimeoutMs: 50 });
    const input = driver.createInputTopic("in");
    const deletions = (topic = "out") =>
      driver
        .createOutputTopic(topic)
        .readRecords()
        .flatMap(({ key, value, timestampMs }) => (value === null ? [`${key}@${timestampMs}`] : []));
    const put = (key: string, timestampMs: number) => input.pipeInput(key, 1, timestampMs);
    const count = () => driver.createOutputTopic("count", { value: serdes.long() }).readValues().at(-1);
    return { driver, input, put, deletions, count };
  }

  test("SD7, SD8: rows expire in the order of their last updates, in the changelog and downstream too", () => {
    const { put, deletions, count } = start();
    put("a", 0);
    put("b", 10);
    put("a", 20);
    put("c", 109);
    expect(deletions()).toEqual([]);
    put("d", 120);
    expect(deletions()).toEqual(["b@120", "a@120"]);
    expect(deletions("test-rows-changelog")).toEqual(["b@120", "a@120"]);
    expect(count()).toBe(2);
  });

  test("SD7, SD9: rows expire like those of a map, with late updates, deletions and restarts", () => {
    const random = seededRandom(1);
    const { driver, input, deletions } = start();
    const isVersioned = options.historyRetentionMs !== undefined;
    const rows = new Map<string, { timestampMs: number; isDeleted: boolean }>();
    let streamTimeMs = 1_000;
    for (let step = 0; step < 200; step++) {
      if (randomBelow(random, 4) === 0) driver.restart();
      // A key gets three records in a row, and then usually time to expire.
      const key = "abcdef"[Math.floor(step / 3) % 6]!;
      const timestampMs = streamTimeMs - 90 + randomBelow(random, 140);
      const isDeleted = randomBelow(random, 3) === 0;
      input.pipeInput(key, isDeleted ? null : step, timestampMs);

      streamTimeMs = step === 0 ? timestampMs : Math.max(streamTimeMs, timestampMs);
      const expired = [...rows].filter(([, row]) => !row.isDeleted && row.timestampMs + 100 <= streamTimeMs);
      for (const [expiredKey] of expired) rows.set(expiredKey, { timestampMs: streamTimeMs, isDeleted: true });
      // In a versioned table, a late record only adds to the row's history.
      if (!isVersioned || timestampMs >= (rows.get(key)?.timestampMs ?? 0)) rows.set(key, { timestampMs, isDeleted });

      // The record's own key is left out, because the cache merges its expiry with its update.
      const ofOtherKeys = (all: string[]) => all.filter((deletion) => !deletion.startsWith(key)).toSorted();
      expect(ofOtherKeys(deletions())).toEqual(ofOtherKeys(expired.map(([name]) => `${name}@${streamTimeMs}`)));
    }
  });

  test("ST8: rows expire while the input is idle", () => {
    const { driver, put, deletions, count } = start();
    put("a", 1000);
    driver.advanceWallClockTime(50);
    expect(deletions()).toEqual([]);
    driver.advanceWallClockTime(50);
    expect(deletions()).toEqual(["a@1100"]);
    expect(count()).toBe(0);
  });

  test("ST11: an aggregate starts again with the record that makes its row expire", () => {
    const builder = new StreamsBuilder();
    const grouped = builder.stream("in").groupByKey();
    const counts = grouped.count({ ...options, ttlMs: 100 });
    counts.toStream().to("out", { value: serdes.json() });
    using driver = new TopologyTestDriver(builder.build());
    for (const timeMs of [0, 99, 199]) driver.createInputTopic("in").pipeInput("k", 1, timeMs);
    expect(driver.createOutputTopic("out").readValues().filter(Boolean)).toEqual([1, 2, 1]);
  });
});

test("SD8: joins lose a row when it expires, also before the record that advances stream time", () => {
  const builder = new StreamsBuilder();
  const prices = builder.table("prices", { ttlMs: 100 });
  const pair = (left: unknown, price: unknown) => [left, price];
  builder.table("items").leftJoin(prices, pair).toStream().to("priced-items");
  builder.stream("orders").leftJoin(prices, pair).to("priced-orders");
  using driver = new TopologyTestDriver(builder.build());
  driver.createInputTopic("prices").pipeInput("k", 5, 0);
  driver.createInputTopic("items").pipeInput("k", "item", 1);
  for (const timeMs of [99, 100]) driver.createInputTopic("orders").pipeInput("k", "order", timeMs);
  const read = (topic: string) => JSON.stringify(driver.createOutputTopic(topic).readValues());
  expect(read("priced-items")).toBe('[["item",5],["item",null]]');
  expect(read("priced-orders")).toBe('[["order",5],["order",null]]');
});

test("SD7: a cogroup's row expires once, and a global table's row by the time of its own topic", () => {
  const builder = new StreamsBuilder();
  const cogroup = builder
    .stream("a")
    .groupByKey()
    .cogroup(() => 1);
  cogroup.cogroup(builder.stream("b").groupByKey(), () => 2);
  cogroup
    .aggregate(() => 0, { ttlMs: 100, caching: false })
    .toStream()
    .to("out");
  builder.globalTable("global", { store: "everywhere", ttlMs: 100 });
  using driver = new TopologyTestDriver(builder.build());
  for (const topic of ["a", "global"]) driver.createInputTopic(topic).pipeInput("old", 1, 0);
  driver.createInputTopic("b").pipeInput("new", 1, 100);
  expect(driver.createOutputTopic("out").readKeyValues().join(" ")).toBe("old,1 old, new,2");
  const keys = () => [...driver.getTimestampedKeyValueStore("everywhere").all()].map(([key]) => key);
  expect(keys()).toEqual(["old"]);
  driver.createInputTopic("global").pipeInput("new", 1, 100);
  expect(keys()).toEqual(["new"]);
});
