import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { hasValidCrc } from "../../test/test-batch.ts";
import { manyRecords, planned, records, Replica, requested, response, session, waiting } from "../../test/test-plan.ts";
import { DiskLatency } from "../disk-latency.ts";
import { DEFAULT_REPLICATION_SETTINGS as settings } from "../settings.ts";
import { FetchPlans } from "./fetch-plans.ts";

test("F12 after a large response, the follower fetches ahead, then waits for its disk, then long-polls", () => {
  const { commit, plan } = planned(0);
  const first = plan.next(0);
  // The request that opens a session is not parked.
  expect([requested(first), first?.maxWaitMs]).toEqual([[[0, 0, 0]], 0]);
  expect(plan.next(0)).toBe(null);
  plan.onResponse(1, response(9, { index: 0, records: manyRecords(0) }), hasValidCrc, 0);
  const ahead = plan.next(0);
  expect([requested(ahead), ahead?.maxWaitMs]).toEqual([[[0, 1, 0]], 0]);
  plan.onResponse(2, response(9), hasValidCrc, 0);
  // The leader has no new data and the local disk is busy, so another fetch would only spin.
  expect(plan.next(0)).toBe(null);
  commit();
  const report = plan.next(0);
  expect([requested(report), report?.maxWaitMs]).toEqual([[[0, 1, 1]], 500]);
});

test("F12 after a small response, the next fetch waits for the disk and reports the durable end offset", () => {
  const { commit, plan } = planned(0);
  plan.next(0);
  plan.onResponse(1, response(9, { index: 0, records: records(0) }), hasValidCrc, 0);
  expect(plan.next(0)).toBe(null);
  commit();
  const report = plan.next(0);
  expect([requested(report), report?.maxWaitMs]).toEqual([[[0, 1, 1]], 500]);
});

test("F12 with a slow disk, the fetch long-polls and durable end offsets are reported separately, one at a time", () => {
  const { commit, disk, plan } = planned(0);
  for (let at = 0; at < 10; at++) disk.committed({ beganMs: 0, endedMs: 20 }, 20);
  const write = (requestId: number, offset: number, nowMs: number) =>
    plan.onResponse(requestId, response(9, { index: 0, records: records(offset) }), hasValidCrc, nowMs);
  plan.next(0);
  write(1, 0, 0);
  commit();
  expect([plan.next(20)?.maxWaitMs, plan.next(20)]).toEqual([500, null]);
  write(2, 1, 30);
  const ahead = plan.next(30);
  expect([requested(ahead), ahead?.maxWaitMs]).toEqual([[[0, 2, 1]], 500]);
  commit();
  const report = plan.next(50);
  expect([requested(report), report?.maxBytes, report?.maxWaitMs, session(report)]).toEqual([
    [[0, 2, 2]],
    0,
    0,
    [0, -1],
  ]);
  // The parked fetch completes normally. The next report waits for the previous report's response.
  write(3, 2, 60);
  expect(plan.next(60)?.maxWaitMs).toBe(500);
  commit();
  expect(plan.next(80)).toBe(null);
  plan.onResponse(report!.requestId, response(0, { index: 0 }), hasValidCrc, 81);
  expect(requested(plan.next(81))).toEqual([[0, 3, 3]]);
});

test("F12 a disk counts as slow by its reported latency, unless the CPUs are saturated", () => {
  const disk = new DiskLatency();
  const commits = (lengthMs: number, delayMs: number) => {
    for (let at = 0; at < 100; at++) disk.committed({ beganMs: 0, endedMs: lengthMs }, lengthMs + delayMs);
    return disk.isSlow;
  };
  expect([commits(0.5, 0.1), commits(5, 0.1), commits(5, 4), commits(5, 0.1)]).toEqual([false, true, false, true]);
});

test("F13 added partitions overtake a parked request, and the new request lists only them", () => {
  const { replica, plan, partitions } = waiting(0, 1);
  plan.add(replica.partition(2));
  const third = plan.next(1);
  expect([session(third), requested(third), third?.maxWaitMs]).toEqual([[9, 2], [[2, 0, 0]], 500]);
  // Further partitions wait until the leader has completed the overtaken request.
  plan.add(replica.partition(3));
  expect(plan.next(1)).toBe(null);
  // The leader does not repeat data that it sent before the new request arrived.
  plan.onResponse(2, response(9, { index: 0, records: records(0) }, { index: 2, records: records(0) }), hasValidCrc, 2);
  expect(partitions.map(({ log }) => log.logEndOffset)).toEqual([1, 0]);
  expect(requested(plan.next(2))).toEqual([
    [3, 0, 0],
    [0, 1, 0],
  ]);
});

test("F13 the session restarts if the response to an overtaken request is lost", () => {
  const { replica, plan } = waiting(0);
  plan.add(replica.partition(1));
  expect(session(plan.next(1))).toEqual([9, 2]);
  plan.onFailure(2, 2);
  expect([plan.next(21), session(plan.next(22))]).toEqual([null, [9, 0]]);
});

test("F15 many partitions join a session 250 at a time, and only the last request waits", () => {
  const { plan } = planned(...Array.from({ length: 600 }, (_, index) => index));
  const reported: unknown[] = [];
  for (let requestId = 1; requestId <= 3; requestId++) {
    const request = plan.next(0)!;
    reported.push([session(request), requested(request)?.length, request.maxWaitMs]);
    const responded = request.partitions.map(({ partitionIndex }) => ({ index: partitionIndex }));
    plan.onResponse(requestId, response(9, ...responded), hasValidCrc, 0);
  }
  expect(reported).toEqual([
    [[0, 0], 250, 0],
    [[9, 1], 250, 0],
    [[9, 2], 100, 500],
  ]);
});

test("F15 a partition in the session does not wait behind those that have yet to join", () => {
  const { replica, plan, partitions } = waiting(0);
  for (let index = 1; index <= 1_500; index++) plan.add(replica.partition(index));
  plan.onResponse(2, response(9, { index: 0, records: records(0) }), hasValidCrc, 1);
  replica.commit();
  plan.onCommitted(partitions[0]!);
  const next = requested(plan.next(1));
  expect([next?.length, next?.at(-1)]).toEqual([251, [0, 1, 1]]);
});

test("F15 only changed partitions out of a thousand are visited, even when one is removed", () => {
  const { replica, plan, partitions } = planned(...Array.from({ length: 1_000 }, (_, index) => index));
  for (let requestId = 1; requestId <= 4; requestId++) {
    const joined = plan.next(0)!.partitions.map(({ partitionIndex }) => ({ index: partitionIndex }));
    plan.onResponse(requestId, response(9, ...joined), hasValidCrc, 0);
  }
  expect([requested(plan.next(0)), plan.next(0)]).toEqual([[], null]);
  plan.onResponse(5, response(9, { index: 5, records: records(0) }), hasValidCrc, 1);
  expect(plan.changedCount).toBe(1);
  replica.commit();
  plan.onCommitted(partitions[5]!);
  plan.remove(partitions[6]!);
  const next = plan.next(1);
  expect([requested(next), next?.forgotten.map(({ partitionIndex }) => partitionIndex)]).toEqual([[[5, 1, 1]], [6]]);
  expect([plan.changedCount, plan.nextDeadlineMs]).toEqual([0, null]);
});

test("F14 a failing partition backs off exponentially, and an idle partition's fetch does not delay its retry", () => {
  const { plan } = planned(0, 1);
  plan.next(0);
  plan.onResponse(1, response(9, { index: 0, error: "UNKNOWN_LEADER_EPOCH" }, { index: 1 }), hasValidCrc, 0);
  const without = plan.next(0);
  expect([
    requested(without),
    without?.forgotten.map(({ partitionIndex }) => partitionIndex),
    without?.maxWaitMs,
  ]).toEqual([[], [0], 20]);
  plan.onResponse(2, response(9), hasValidCrc, 20);
  const again = plan.next(20);
  expect(requested(again)).toEqual([[0, 0, 0]]);
  plan.onResponse(3, response(9, { index: 0, error: "UNKNOWN_LEADER_EPOCH" }), hasValidCrc, 21);
  expect(plan.next(21)?.maxWaitMs).toBe(40);
});

test("F14 an unresponsive leader is retried after a backoff, which new metadata cancels", () => {
  const { replica, plan } = planned(0);
  plan.next(0);
  plan.onFailure(1, 100);
  expect([plan.next(119), plan.nextDeadlineMs]).toEqual([null, 120]);
  expect(plan.next(120)?.requestId).toBe(2);
  plan.onFailure(2, 120);
  expect(plan.next(159)).toBe(null);
  plan.add(replica.partition(1));
  expect(plan.next(159)?.requestId).toBe(3);
});

test("F15 incremental fetches list only changes, and a lost session restarts with a full fetch carrying its id", () => {
  const { commit, plan } = planned(0, 1);
  expect(session(plan.next(0))).toEqual([0, 0]);
  plan.onResponse(1, response(9, { index: 0, records: manyRecords(0) }, { index: 1 }), hasValidCrc, 0);
  const second = plan.next(0);
  expect([session(second), requested(second)]).toEqual([[9, 1], [[0, 1, 0]]]);
  plan.onResponse(2, response(9), hasValidCrc, 0);
  commit();
  const third = plan.next(0);
  expect([session(third), requested(third)]).toEqual([[9, 2], [[0, 1, 1]]]);
  plan.onResponse(3, { error: "FETCH_SESSION_ID_NOT_FOUND", sessionId: 0, partitions: [] }, hasValidCrc, 0);
  const full = plan.next(0);
  expect([session(full), requested(full)]).toEqual([
    [9, 0],
    [
      [0, 1, 1],
      [1, 0, 0],
    ],
  ]);
});

test("F15 a leader whose session cache is full gets a full fetch every time", () => {
  const { plan } = planned(0);
  plan.next(0);
  plan.onResponse(1, response(0, { index: 0 }), hasValidCrc, 0);
  expect(session(plan.next(0))).toEqual([0, 0]);
});

test("F2 after a leader change, the partition is fetched from the new leader and the old response is ignored", () => {
  const replica = new Replica();
  const plans = new FetchPlans(settings);
  const partition = replica.partition(0, 2);
  plans.sync(partition);
  const [toOld] = plans.next(0);
  replica.follow(partition, 3, 2);
  plans.sync(partition);
  const [toNew] = plans.next(0);
  expect([toOld?.leader, toNew?.leader]).toEqual([2, 3]);
  plans.onResponse({ leader: 2, requestId: 1 }, response(9, { index: 0, records: records(0) }), hasValidCrc, 1);
  expect(partition.log.logEndOffset).toBe(0);
  partition.close();
  plans.sync(partition);
  plans.onFailure({ leader: 3, requestId: 1 }, 1);
  expect([plans.next(1000), plans.nextDeadlineMs]).toEqual([[], null]);
});

test("F15 a partition that is re-added and removed before the next request leaves the session", () => {
  const { plan, partitions } = planned(0, 1);
  plan.next(0);
  plan.onResponse(1, response(9, { index: 0, records: manyRecords(0) }, { index: 1 }), hasValidCrc, 0);
  // This request is not parked, so it cannot be overtaken.
  expect(plan.next(0)?.maxWaitMs).toBe(0);
  plan.add(partitions[1]!);
  plan.remove(partitions[1]!);
  plan.onResponse(2, response(9, { index: 0, records: manyRecords(1) }), hasValidCrc, 1);
  expect(plan.next(1)?.forgotten.map(({ partitionIndex }) => partitionIndex)).toEqual([1]);
});

test("F15 a partition that gets a stale response and is removed before the next request leaves the session", () => {
  const { replica, plan, partitions } = waiting(0);
  plan.add(replica.partition(1));
  plan.next(1);
  plan.onResponse(2, response(9, { index: 0, records: records(0) }), hasValidCrc, 2);
  plan.onResponse(3, response(9, { index: 0, records: records(0) }), hasValidCrc, 2);
  plan.remove(partitions[0]!);
  replica.commit();
  expect(plan.next(3)?.forgotten.map(({ partitionIndex }) => partitionIndex)).toEqual([0]);
});

test.each([
  ["INVALID_FETCH_SESSION_EPOCH", null],
  ["FETCH_SESSION_TOPIC_ID_ERROR", null],
  ["UNKNOWN_SERVER_ERROR", 20],
  ["no response", 20],
] as const)(
  "after %s, the session restarts with the backoff %s, although the disk is busy (F14)",
  (error, backoffMs) => {
    const { plan } = waiting(0);
    plan.onResponse(2, response(9, { index: 0, records: manyRecords(0) }), hasValidCrc, 0);
    plan.next(0);
    if (error === "no response") plan.onFailure(3, 0);
    else plan.onResponse(3, { ...response(0), error }, hasValidCrc, 0);
    expect([plan.nextDeadlineMs, session(plan.next(backoffMs ?? 0))]).toEqual([backoffMs, [9, 0]]);
  },
);

test("errors of overtaken and completed requests are ignored (F13)", () => {
  const { replica, plan } = waiting(0);
  plan.add(replica.partition(1));
  plan.next(0);
  for (const requestId of [1, 2])
    plan.onResponse(requestId, { ...response(0), error: "UNKNOWN_SERVER_ERROR" }, hasValidCrc, 0);
  plan.onFailure(1, 0);
  expect(plan.next(0)).toBeNull();
  plan.onResponse(3, response(9), hasValidCrc, 0);
  expect(session(plan.next(0))).toEqual([9, 3]);
});

test("a pause that ends while a request is parked overtakes it (F14)", () => {
  const { replica, plan, commit } = waiting(0);
  plan.add(replica.partition(1));
  plan.next(0);
  plan.onResponse(2, response(9, { index: 0, error: "UNKNOWN_LEADER_EPOCH" }), hasValidCrc, 0);
  commit();
  expect([plan.changedCount, plan.nextDeadlineMs, plan.next(19)]).toEqual([0, 20, null]);
  expect(plan.next(20)).toMatchObject({ partitions: [{ partitionIndex: 0 }], forgotten: [] });
});

test("without a session, every request lists all partitions, and an overtaken one is abandoned (F15)", () => {
  const { replica, plan, partitions } = planned(...Array.from({ length: 251 }, (_, index) => index));
  plan.next(0);
  plan.onResponse(1, response(0), hasValidCrc, 0);
  expect(plan.next(0)?.maxWaitMs).toBe(500);
  plan.add(replica.partition(251));
  const next = plan.next(0);
  expect([session(next), next?.partitions.length, plan.size]).toEqual([[0, 0], 252, 252]);
  plan.onResponse(2, response(0, { index: 0, records: records(0) }), hasValidCrc, 0);
  expect(partitions[0]!.log.logEndOffset).toBe(0);
});

test("a partition that has failed leaves the plan", () => {
  const { plan } = waiting(0);
  plan.onResponse(2, response(9, { index: 0, records: manyRecords(0) }), hasValidCrc, 0);
  plan.next(0);
  plan.onResponse(3, response(9, { index: 0, error: "OFFSET_OUT_OF_RANGE" }), hasValidCrc, 0);
  expect([plan.size, plan.changedCount, plan.next(0)]).toEqual([0, 0, null]);
});

test("throttled partitions are fetched when their own pauses end, and their bytes are counted", () => {
  const counted: number[] = [];
  const plans = new FetchPlans(settings, {
    isActive: true,
    pauseMs: ({ index }, nowMs) => Math.max(0, 100 * index - nowMs),
    recordFetched: (_partition, bytes) => void counted.push(bytes),
  });
  const replica = new Replica();
  const partitions = [1, 2, 3].map((index) => replica.partition(index));
  for (const partition of partitions) plans.sync(partition);
  expect([plans.next(0), plans.nextDeadlineMs]).toEqual([[], 100]);
  expect(plans.next(100).map(requested)).toEqual([[[1, 0, 0]]]);
  plans.onFailure({ leader: 2, requestId: 1 }, 100);
  expect(plans.nextDeadlineMs).toBe(120);
  plans.remove(partitions[0]!);
  expect(plans.nextDeadlineMs).toBe(200);
  plans.remove(partitions[2]!);
  expect(plans.next(200)).toMatchObject([{ partitions: [{ partitionIndex: 2 }], forgotten: [] }]);
  plans.onResponse({ leader: 2, requestId: 2 }, response(9, { index: 2, records: records(0) }), hasValidCrc, 200);
  expect([counted, plans.nextDeadlineMs]).toEqual([[records(0).length], null]);
});

test("a replica under repair is not fetched, and only a new leader epoch cancels a backoff (DR6, F14)", () => {
  const replica = new Replica();
  const plans = new FetchPlans(settings);
  const partition = replica.partition(0);
  const requestsAfterSync = () => {
    plans.sync(partition);
    return plans.next(0).length;
  };
  partition.isRepairing = true;
  expect(requestsAfterSync()).toBe(0);
  partition.isRepairing = false;
  expect(requestsAfterSync()).toBe(1);
  plans.onFailure({ leader: 2, requestId: 1 }, 0);
  expect(requestsAfterSync()).toBe(0);
  replica.follow(partition, 2, 2);
  expect(requestsAfterSync()).toBe(1);
});

test("F14 each leader has its own backoff, and the next deadline is the earliest of them", () => {
  const random = seededRandom(1);
  const replica = new Replica();
  const plans = new FetchPlans(settings);
  // `dueMs` is Infinity while a request is in flight.
  const leaders = [[4, 1], [0], [3, 5, 2]].map((indexes, at) => {
    for (const index of indexes) plans.sync(replica.partition(index, 2 + at));
    return { leader: 2 + at, indexes, requestId: 0, backoffMs: 10, dueMs: 0 };
  });
  for (let nowMs = 0; nowMs < 5_000; nowMs += randomBelow(random, 30)) {
    const due = leaders.filter(({ dueMs }) => dueMs <= nowMs);
    for (const state of due) Object.assign(state, { requestId: state.requestId + 1, dueMs: Infinity });
    expect(plans.next(nowMs)).toMatchObject(
      due.map(({ leader, requestId, indexes }) => ({
        leader,
        requestId,
        partitions: indexes.map((partitionIndex) => ({ partitionIndex })),
      })),
    );
    const failed = leaders[randomBelow(random, leaders.length)]!;
    plans.onFailure(failed, nowMs);
    if (failed.dueMs === Infinity) {
      failed.backoffMs = Math.min(2 * failed.backoffMs, settings.replicaFetchBackoffMs);
      failed.dueMs = nowMs + failed.backoffMs;
    }
    expect(plans.nextDeadlineMs).toBe(Math.min(...leaders.map(({ dueMs }) => dueMs)));
  }
});
