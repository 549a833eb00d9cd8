/** Committed offsets that jump, without the group having read or reread anything. */
import { groupPartitionColumns } from "@vitrine/api";
import { afterEach, expect, test, vi } from "vitest";
import { cluster } from "../../../test/consumed-cluster.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** A group that has kept up for half a minute. */
function keepingUp() {
  const scene = cluster();
  const consumer = scene.join("billing");
  scene.live.watch({ kind: "group", group: "billing" });
  scene.pass(30, (end) => consumer.commit(end, end));
  const partition = () => groupPartitionColumns.fields(scene.live.tables.snapshot("group_partitions")[0]!);
  return { ...scene, consumer, partition };
}

test.each(["before", "after", "never"])("PB115: a recreated topic is no rewind (offsets seen deleted: %s)", (order) => {
  const { engine, live, consumer, partition } = keepingUp();
  const verdicts = new Set<string>();
  const second = (end: number) => {
    const rest = { leaderEpoch: 0, logStart: 0, replicas: [], sizeBytes: 0, inMsgs: 0, inBytes: 0 };
    for (const at of [0, 1])
      live.partitions.setPositions("orders", at, { ...rest, highWatermark: end, lastStableOffset: end });
    vi.advanceTimersByTime(1_000);
    live.second();
    verdicts.add(consumer.row().verdict);
  };
  const deleteOffsets = () => live.groups.gone(1, "commits", "orders/billing");
  engine.delete("orders");
  engine.create("orders", 2);
  live.applyMetadata();
  if (order === "before") deleteOffsets();
  if (order !== "never") second(0);
  if (order === "after") deleteOffsets();
  if (order !== "never") second(0);
  for (let end = 2; end <= 40; end += 2) {
    consumer.commit(end, end);
    second(end);
  }
  expect([...verdicts]).not.toContain("rewound");
  expect(partition()).toMatchObject({ verdict: "caught_up", committed: 40, rate: expect.closeTo(2, 0) });
});

test("PB115: deleted offsets are no rewind", () => {
  const { live, pass, consumer } = keepingUp();
  live.groups.gone(1, "commits", "orders/billing");
  pass(1);
  expect(consumer.row().verdict).not.toBe("rewound");
});

test("PB115: after a rewind, the rate counts from there", () => {
  const { pass, consumer, partition } = keepingUp();
  let offset = 0;
  pass(20, () => consumer.commit((offset += 10), offset));
  expect(partition()).toMatchObject({ verdict: "rewound", rate: expect.closeTo(10, -0.5) });
});

test("PB115: a group that is reset to the start and then to the end is neither rewound nor consuming", () => {
  const { live, pass, consumer } = keepingUp();
  consumer.leave();
  pass(15);
  consumer.commit(0, 0);
  pass(2);
  expect(consumer.row().verdict).toBe("rewound");
  // No more records arrive.
  consumer.commit(1_047, 1_047);
  vi.advanceTimersByTime(1_000);
  live.second();
  expect(consumer.row()).toMatchObject({ lag: 0, verdict_text: "Idle: no consumers and no lag" });
});

test("PB121: a jump past the end is neither keeping up nor progress", () => {
  const { pass, consumer, partition } = keepingUp();
  consumer.commit(5_000, 1_030);
  pass(5);
  expect(partition()).toMatchObject({ committed: 5_000, verdict: "unknown", rate: 0 });
  expect(consumer.row()).toMatchObject({ verdict: "unknown", verdict_text: expect.stringMatching(/^Offset past/) });
  pass(10, (end) => consumer.commit(end, end));
  expect(partition()).toMatchObject({ verdict: "caught_up", rate: expect.closeTo(1, 0) });
});

test("PB115: nor is the -2 that KafkaJS then commits, which means the earliest offset", () => {
  const { live, pass, consumer } = keepingUp();
  live.groups.gone(1, "commits", "orders/billing");
  pass(1);
  consumer.commit(-2, -2);
  pass(1);
  expect(consumer.row().verdict).not.toBe("rewound");
});
