import { randomBelow, seededRandom, Uuid } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { Disk } from "../test/disk.ts";
import { makeBatch, makeMarker } from "../test/test-batch.ts";
import { PartitionTimers } from "./partition-timers.ts";
import { Partition } from "./partition.ts";
import { DEFAULT_REPLICATION_SETTINGS as settings } from "./settings.ts";

const TOPIC = Uuid("AAAAAAAAAAAAAAAAAAAAAQ");
const LAG_CHECK_MS = settings.replicaLagTimeMaxMs / 2;

function led(count: number, leaderRecoveryState = 0) {
  const timers = new PartitionTimers();
  const disk = new Disk(1);
  const store = disk.open();
  const liveness = new Map([1, 2].map((id) => [id, { epoch: id, fenced: false, shuttingDown: false }]));
  const partitions = Array.from({ length: count }, (_, index) => {
    const descriptor = { topicId: TOPIC, partition: index, topicName: "t", retentionClass: "d" };
    const log = store.create({ ...descriptor, key: `${TOPIC}-${index}` as LogKey });
    const own = { topicId: TOPIC, topicName: "t", index, localId: 1, log, settings, markerBatch: makeMarker };
    const partition = new Partition({ ...own, effects: [], timers });
    const assignment = { leader: 1, leaderEpoch: 1, partitionEpoch: 1, replicas: [1, 2], isr: [1, 2], elr: [] };
    partition.applyMetadata({ ...assignment, leaderRecoveryState }, { liveness, minIsr: 1, nowMs: 0 });
    return partition;
  });
  const fetched = (partition: Partition, nowMs: number) => {
    const { logEndOffset: fetchOffset, logStartOffset } = partition.log;
    const at = { fetchOffset, logStartOffset, lastFetchedEpoch: -1, currentLeaderEpoch: 1 };
    return partition.onFollowerFetch({ ...at, replicaId: 2, brokerEpoch: 2 }, nowMs);
  };
  const commit = () => {
    store.submitWrites();
    disk.commit();
  };
  return { timers, partitions, fetched, commit };
}

test("P14 no timer is scheduled once all replicas are caught up", () => {
  const { timers, partitions, fetched } = led(50);
  for (const partition of partitions) fetched(partition, 1);
  expect(timers.tick(LAG_CHECK_MS)).toBe(50);
  expect([timers.nextDeadlineMs, timers.tick(10 * LAG_CHECK_MS)]).toEqual([Infinity, 0]);
});

test("P14 only the written partition is checked, and its replica gets the full lag time from that write", () => {
  const { timers, partitions, fetched, commit } = led(50);
  for (const partition of partitions) fetched(partition, 1);
  timers.tick(LAG_CHECK_MS);
  const written = partitions[7]!;
  const { bytes, meta } = makeBatch({ value: 1 });
  const writtenMs = 100 * LAG_CHECK_MS;
  written.append({ bytes, meta, acks: 1, nowMs: writtenMs });
  commit();
  expect(timers.nextDeadlineMs).toBe(writtenMs + LAG_CHECK_MS);
  const proposed = () => written.state.role === "leader" && written.state.isr.pending !== null;
  expect([timers.tick(writtenMs + LAG_CHECK_MS), proposed()]).toEqual([1, false]);
  expect([timers.tick(writtenMs + 2 * LAG_CHECK_MS), proposed()]).toEqual([1, false]);
  expect([timers.tick(writtenMs + 3 * LAG_CHECK_MS), proposed()]).toEqual([1, true]);
});

test("P14 thousands of simultaneous deadlines are spread over several turns", () => {
  const { timers } = led(2_500);
  const visited = [1, 2, 3].map(() => timers.tick(LAG_CHECK_MS));
  expect(visited).toEqual([1_000, 1_000, 500]);
});

test("P16 a rejected recovery proposal is retried after a backoff, without busy-looping", () => {
  const { timers, partitions } = led(2, 1);
  const pending = partitions.map(({ state }) => (state.role === "leader" ? state.isr.pending : null));
  for (const [index, partition] of partitions.entries())
    partition.onAlterPartition(pending[index]!.requestId, { ok: false, error: "INELIGIBLE_REPLICA" }, 1);
  const againMs = timers.nextDeadlineMs;
  expect(againMs).toBeLessThan(1_000);
  expect(timers.tick(againMs)).toBe(2);
  for (const { state } of partitions)
    expect(state.role === "leader" && state.isr.pending).toMatchObject({ change: "recover", attempts: 1 });
  expect(timers.tick(againMs)).toBe(0);
});

test("P14 each partition is called at its current deadline, however that has moved", () => {
  const random = seededRandom(1);
  const timers = new PartitionTimers();
  const deadlineAfter = (nowMs: number) => (randomBelow(random, 4) === 0 ? null : nowMs + 1 + randomBelow(random, 20));
  const calls: [id: number, atMs: number][] = [];
  const partitions = Array.from({ length: 6 }, (_, id) => ({
    id,
    nextDeadlineMs: null as number | null,
    tick(nowMs: number) {
      calls.push([id, nowMs]);
      this.nextDeadlineMs = deadlineAfter(nowMs);
    },
  }));
  for (let nowMs = 0; nowMs < 1_000; nowMs += randomBelow(random, 5)) {
    const due = partitions.filter(({ nextDeadlineMs }) => nextDeadlineMs !== null && nextDeadlineMs <= nowMs);
    timers.tick(nowMs);
    expect(calls.splice(0).toSorted(([a], [b]) => a - b)).toEqual(due.map(({ id }) => [id, nowMs]));

    const moved = partitions[randomBelow(random, partitions.length)]!;
    moved.nextDeadlineMs = deadlineAfter(nowMs);
    if (moved.nextDeadlineMs !== null) timers.wake(moved, moved.nextDeadlineMs);
  }
});
