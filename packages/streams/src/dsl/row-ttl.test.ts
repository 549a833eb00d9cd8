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

  test("SD9: a restored table expires the same rows, and a deleted row does not expire again", () => {
    const { driver, input, put, deletions } = start();
    put("a", 0);
    put("b", 1);
    put("a", 50);
    put("gone", 2);
    input.pipeInput("gone", null, 3);
    driver.restart();
    put("c", 140);
    expect(deletions()).toEqual(["gone@3", "b@140"]);
    put("c", 150);
    expect(deletions()).toEqual(["a@150"]);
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
