/** One write is driven through its stages by hand, with a different duration for each (W1 to W6). */
import type { Partition } from "@vitrine/replication";
import { expect, test } from "vitest";
import { type RecordMark, RecordTraces } from "./record-traces.ts";
import { StageTimes } from "./stage-times.ts";
import { WriteStages } from "./write-stages.ts";

function start() {
  const clock = { nowMs: 1_000 };
  const traces = new RecordTraces(() => clock.nowMs);
  const stages = new WriteStages(() => clock.nowMs, traces);
  const partitionOf = (index: number) => {
    const log = { logEndOffset: 10, durableEndOffset: 10, highWatermark: 10 };
    return { log, partition: { topicId: "t", index, localId: 1, isLeader: true, log } as unknown as Partition };
  };
  const totalsMs = () =>
    Object.fromEntries(
      [...stages.reading()]
        .filter(([, { sumSeconds }]) => sumSeconds > 0)
        .map(([stage, { sumSeconds }]) => [stage, Math.round(sumSeconds * 1_000)]),
    );
  return { clock, traces, stages, totalsMs, ...partitionOf(0), other: partitionOf(1).partition };
}

test("on a leader, each stage gets its own time, and other writes and partitions do not count", () => {
  const { clock, traces, stages, totalsMs, log, partition, other } = start();
  const marks: RecordMark[] = [];
  traces.follow(partition, (mark) => marks.push(mark));
  const request = {};
  const writes: ReturnType<WriteStages["appended"]>[] = [];
  stages.handle(997, () => writes.push(stages.appended(partition, 12), stages.appended(other, 11)));
  traces.appended(partition, { endOffset: 12, receivedMs: 997, request });
  expect(writes[1]).toBeNull();
  clock.nowMs = 1_002;
  stages.sent(other, 2, 12);
  stages.sent(partition, 2, 10);
  stages.committed({ beganMs: 1_000, endedMs: 1_001 });
  clock.nowMs = 1_005;
  stages.sent(partition, 2, 12);
  clock.nowMs = 1_020;
  stages.sent(partition, 3, 12);
  log.durableEndOffset = 12;
  stages.committed({ beganMs: 1_004, endedMs: 1_011 });
  stages.reported(partition, 2, 10);
  for (const [nowMs, follower] of [
    [1_030, 2],
    [1_050, 3],
    [1_051, 2],
  ] as const) {
    clock.nowMs = nowMs;
    stages.reported(partition, follower, 12);
  }
  traces.touched();
  clock.nowMs = 1_052;
  log.highWatermark = 12;
  traces.touched();
  clock.nowMs = 1_056;
  stages.responded(writes[0]!);
  for (const responded of [{}, request]) traces.responded(responded);
  for (const [clientId, fromOffset, belowOffset] of [
    ["earlier", 0, 10],
    ["later", 11, 12],
    ["reader", 10, 11],
    ["reader", 0, 12],
  ] as const)
    traces.delivered(partition, { fromOffset, belowOffset }, { clientId, remote: "r" });

  expect(totalsMs()).toEqual({
    queue: 3,
    leader_commit_wait: 4,
    leader_commit: 7,
    leader_commit_told: 9,
    fetch_wait: 5 + 20,
    replication: 25 + 30,
    answer: 6,
    total: 59,
  });
  expect(marks.map((mark) => Object.values(mark).join(" "))).toEqual([
    "received 997",
    "appended 1000",
    "sent 1005 2",
    "sent 1020 3",
    "stored 1011 1",
    "stored 1030 2",
    "stored 1050 3",
    "readable 1052",
    "answered 1056",
    "delivered 1056 reader r",
  ]);
});

test("on a follower, the last stage ends with the fetch that reports the sampled partition's records", () => {
  const { clock, stages, totalsMs, log, partition } = start();
  log.logEndOffset = 12;
  stages.copied(partition);
  clock.nowMs = 1_010;
  log.durableEndOffset = 12;
  stages.committed({ beganMs: 1_002, endedMs: 1_005 });
  const progress = (partitionIndex: number, durableEndOffset: number) =>
    ({ topicId: partition.topicId, partitionIndex, durableEndOffset }) as Parameters<
      WriteStages["progressSent"]
    >[0][number];
  stages.progressSent([progress(1, 12), progress(0, 11)]);
  clock.nowMs = 1_017;
  stages.progressSent([progress(1, 12), progress(0, 12)]);
  expect(totalsMs()).toEqual({
    follower_commit_wait: 2,
    follower_commit: 3,
    follower_commit_told: 5,
    follower_report: 7,
  });
});

test("a duration is counted in the first bucket whose bound is not below it", () => {
  for (const ms of [-1, 0.05, 0.06, 0.15, 1, 100, 6_000, 7_000]) {
    const times = new StageTimes();
    times.record(ms);
    const { boundsSeconds, counts } = times.reading();
    expect(counts.indexOf(1), `${ms} ms`).toBe([...boundsSeconds, Infinity].findIndex((bound) => ms / 1_000 <= bound));
  }
});
