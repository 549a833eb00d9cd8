import type { ClusterInfo, ProcessRow } from "@vitrine/api";
import type { LossInfo, TopicLosses } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { ViewEngine } from "../../../test/view-engine.ts";
import { LiveCluster } from "../live-cluster.ts";

/** Broker 2 leads partitions 1 and 4 of `orders`, and partition 1 of `__consumer_offsets`. */
function setUp() {
  const losses: TopicLosses[] = [];
  const engine = Object.assign(new ViewEngine(), { losses: { list: () => losses } as never });
  engine.create("orders", 6);
  engine.create("__consumer_offsets", 3);
  let nowMs = 0;
  const live = new LiveCluster({ engine, version: "1", run: "a", nowMs: () => nowMs });
  const at = (timeMs: number, change: () => void) => {
    nowMs = timeMs;
    change();
    live.applyMetadata();
    live.refresh();
    return (live.tables.info("cluster").value as ClusterInfo).failover;
  };
  const report = (timeMs: number, state: ProcessRow["state"], sinceMs = timeMs) =>
    at(timeMs, () =>
      live.applyProcesses([{ id: 2, roles: ["broker"], state, pid: 7, since_ms: sinceMs, exit: null } as never]),
    );
  report(0, "running");
  return {
    engine,
    losses,
    at,
    report,
    fence: (timeMs: number, fenced = true) => at(timeMs, () => engine.setBroker(2, { fenced })),
    lead: (timeMs: number, partition: number, leader: number, isr = [1, 3], topic = "orders") =>
      at(timeMs, () => engine.setPartition(topic, partition, { leader, isr })),
  };
}

test("counts the leaders that move while the broker is away, and no election before or after", () => {
  const { report, fence, lead } = setUp();
  lead(3_800, 0, 2, [1, 2, 3]);
  expect(lead(3_900, 0, 1, [1, 2, 3])).toBeNull();
  expect(report(4_000, "exited", 3_990)).toMatchObject({ user: { moved: 0, not_moved: 2, took_ms: null } });
  lead(4_060, 1, 3);
  lead(4_130, 4, 3);
  lead(4_200, 1, 3, [1, 3], "__consumer_offsets");
  lead(4_300, 2, 1);
  const during = fence(4_300);
  expect(during).toEqual({
    broker: 2,
    state: "down",
    since: 3_990,
    ended: false,
    user: { moved: 2, not_moved: 0, took_ms: 140 },
    all: { moved: 3, not_moved: 0, took_ms: 210 },
    loss_topics: 0,
  });
  report(9_000, "starting");
  expect(report(9_500, "running")).toEqual(during);
  fence(10_000, false);
  lead(300_000, 1, 2, [1, 2, 3]);
  expect(lead(397_000, 1, 3, [1, 2, 3])).toEqual({ ...during, ended: true });
  expect(report(400_000, "frozen")).toMatchObject({ state: "frozen", since: 400_000, all: { moved: 0, not_moved: 0 } });
});

test("includes moves that are known before the failure, without inventing a duration", () => {
  const { report, fence, lead } = setUp();
  expect(lead(3_990, 1, 3)).toBeNull();
  lead(3_995, 4, 3);
  expect(fence(3_995)).toMatchObject({ state: "fenced", user: { moved: 2, took_ms: null } });
  expect(report(4_000, "exited")).toMatchObject({ state: "down", user: { moved: 2, not_moved: 0, took_ms: null } });
});

test("a replica that left the ISR long before is not part of a failover", () => {
  const { at, report, lead } = setUp();
  lead(1_000, 1, 3);
  at(7_000, () => {});
  expect(report(8_000, "exited")).toMatchObject({ since: 8_000, user: { moved: 0, not_moved: 1 } });
});

test("a shutdown is timed from its start", () => {
  const { report, lead } = setUp();
  report(9_000, "stopping");
  lead(9_040, 1, 3);
  expect(report(9_400, "exited")).toMatchObject({ since: 9_000, user: { moved: 1, took_ms: 40 } });
});

test("a partition without a leader has moved only when another broker leads it", () => {
  const { engine, at, report, lead } = setUp();
  report(1_000, "exited");
  lead(1_100, 1, -1, []);
  expect(lead(1_100, 4, -1, [])).toMatchObject({ user: { moved: 0, not_moved: 2 } });
  lead(6_000, 1, 3);
  expect(lead(7_000, 4, 2, [2])).toMatchObject({ user: { moved: 1, not_moved: 1, took_ms: 5_000 } });
  expect(at(8_000, () => engine.delete("orders"))).toMatchObject({ user: { moved: 1, not_moved: 0 } });
});

test("reports the losses that the controller records after the failure, even when they are dismissed", () => {
  const { engine, losses, at, report } = setUp();
  const lose = (timeMs: number, topic: string) =>
    at(timeMs, () =>
      losses.push({ topic, topicId: engine.topic(topic)!.topicId, losses: [{ state: "certain", timeMs } as LossInfo] }),
    );
  lose(500, "__consumer_offsets");
  expect(report(1_000, "exited")).toMatchObject({ loss_topics: 0 });
  expect(lose(2_000, "orders")).toMatchObject({ loss_topics: 1 });
  expect(at(3_000, () => losses.splice(0))).toMatchObject({ loss_topics: 1 });
});
