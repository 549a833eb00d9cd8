import { partitionColumns } from "@vitrine/api";
import { partitionKey, randomBelow, seededRandom } from "@vitrine/core";
import { expect, onTestFinished, test, vi } from "vitest";
import { ViewEngine } from "../../test/view-engine.ts";
import { LiveCluster } from "./live-cluster.ts";

const COLUMNS = ["leader", "isr", "min_isr"] as const;

test("after any metadata changes, the partitions' rows equal the engine's metadata", () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date"] });
  const engine = new ViewEngine();
  const cluster = new LiveCluster({ engine, version: "1", run: "a" });
  cluster.start();
  onTestFinished(() => {
    cluster.stop();
    vi.useRealTimers();
  });
  const random = seededRandom(1);
  const pick = <Item>(items: readonly Item[]) => items[randomBelow(random, items.length)]!;
  const changes: ((topic: string) => void)[] = [
    (topic) => engine.create(topic, pick([2, 3, 5])),
    (topic) => engine.create(topic, 4),
    (topic) => engine.delete(topic),
    (topic) => engine.setConfig(topic, "min.insync.replicas", pick(["1", "2", "3"])),
    (topic) => engine.setConfig(topic, "retention.ms", pick(["1000", "2000"])),
    (topic) => engine.setPartition(topic, pick([0, 1, 2]), { leader: pick([1, 2, 3]), isr: [1, 2, 3] }),
    (topic) => engine.setPartition(topic, pick([0, 1, 2]), { leader: 2, isr: pick([[2], [2, 3]]) }),
    () => engine.setDefaultMinIsr(pick([1, 2, 3])),
  ];
  for (let step = 0; step < 100; step++) {
    for (let count = pick([1, 3]); count > 0; count--) pick(changes)(pick(["a", "b", "c"]));
    vi.advanceTimersByTime(1_000);
    const expected = [...engine.topics()].flatMap(({ name, partitions, minInsyncReplicas }) =>
      partitions.map(({ partition, leader, replicas, isr }) => ({
        key: partitionKey(name, partition),
        // A row has one bit for each replica that is in sync.
        values: [leader, isr.reduce((bits, id) => bits | (1 << replicas.indexOf(id)), 0), minInsyncReplicas],
      })),
    );
    const shown = expected.map(({ key }) => {
      const row = cluster.tables.get("partitions", key)!;
      return { key, values: COLUMNS.map((column) => partitionColumns.get(row, column)) };
    });
    expect(shown).toEqual(expected);
    expect(cluster.tables.size("partitions")).toBe(expected.length);
  }
});
