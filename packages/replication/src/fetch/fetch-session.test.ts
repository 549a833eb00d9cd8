import { Uuid, ZERO_UUID } from "@vitrine/core";
import { expect, test } from "vitest";
import type { FetchContext, FetchSpec, PartitionSummary } from "./fetch-context.ts";
import { FetchSessions, type SessionRequest } from "./fetch-session.ts";

const TOPIC = Uuid("AAAAAAAAAAAAAAAAAAAAAQ");

function sessions(options: { slots?: number; onChange?: (changeKey: string) => void } = {}) {
  let id = 100;
  return new FetchSessions({ ...options, minEvictionMs: 1000, newSessionId: () => ++id });
}

const spec = (partitionIndex: number, fetchOffset = 0, topicId = TOPIC): FetchSpec => ({
  topicId,
  topicName: topicId === ZERO_UUID ? "orders" : "",
  partitionIndex,
  fetchOffset,
  lastFetchedEpoch: 0,
  currentLeaderEpoch: 0,
  logStartOffset: 0,
  maxBytes: 1000,
  durableEndOffset: null,
});

const opening = (fields: Partial<SessionRequest>): SessionRequest => ({
  sessionId: 0,
  sessionEpoch: 0,
  isFollower: true,
  brokerEpoch: -1,
  partitions: [],
  forgotten: [],
  ...fields,
});

const summary = (partitionIndex: number, fields: Partial<PartitionSummary> = {}): PartitionSummary => ({
  topicId: TOPIC,
  topicName: "",
  partitionIndex,
  isError: false,
  isDiverging: false,
  isRedirected: false,
  hasRecords: false,
  hasUnread: false,
  highWatermark: 5,
  logStartOffset: 0,
  ...fields,
});

function begun(cache: FetchSessions, request: Partial<SessionRequest>, nowMs = 0): FetchContext {
  const result = cache.begin(opening(request), nowMs);
  if (!result.ok) throw new Error(result.error);
  return result.context;
}

const responded = (context: FetchContext, ...results: PartitionSummary[]) =>
  context.filterResponse(results, (result) => result);
const indexes = (context: FetchContext) => context.partitions.map(({ partitionIndex }) => partitionIndex);

test("F16 incremental requests and responses contain only changes (KIP-227)", () => {
  const cache = sessions();
  const first = responded(begun(cache, { partitions: [spec(0), spec(1)] }), summary(0), summary(1));
  expect([first.sessionId, first.results.length]).toEqual([101, 2]);

  const second = begun(cache, { sessionId: 101, sessionEpoch: 1, partitions: [spec(1, 7)] });
  expect(second.partitions.map((requested) => [requested.partitionIndex, requested.fetchOffset])).toEqual([[1, 7]]);
  expect(responded(second, summary(1)).results).toEqual([]);
});

test.each([
  ["records", { hasRecords: true }],
  ["a new high watermark", { highWatermark: 6 }],
  ["a new log start", { logStartOffset: 2 }],
  ["divergence", { isDiverging: true }],
  ["another replica to read from", { isRedirected: true }],
  ["an error", { isError: true }],
] as const)("F17 a partition with %s is included in the response", (_what, fields) => {
  const cache = sessions();
  responded(begun(cache, { partitions: [spec(0)] }), summary(0));
  const next = begun(cache, { sessionId: 101, sessionEpoch: 1 });
  expect(responded(next, summary(0, fields)).results.length).toBe(1);
});

test("F17 the first success after an error is reported even if nothing else changed", () => {
  const cache = sessions();
  responded(begun(cache, { partitions: [spec(0)] }), summary(0));
  responded(begun(cache, { sessionId: 101, sessionEpoch: 1 }), summary(0, { isError: true }));
  expect(responded(begun(cache, { sessionId: 101, sessionEpoch: 2 }), summary(0)).results.length).toBe(1);
});

test("F17 partitions that returned records are served last next time, which prevents starvation", () => {
  const cache = sessions();
  responded(
    begun(cache, { partitions: [spec(0), spec(1), spec(2)] }),
    summary(0, { hasRecords: true }),
    summary(1, { hasUnread: true }),
    summary(2, { hasUnread: true }),
  );
  expect(indexes(begun(cache, { sessionId: 101, sessionEpoch: 1 }))).toEqual([1, 2, 0]);
});

test("F16 forgotten partitions leave the session", () => {
  const cache = sessions();
  responded(begun(cache, { partitions: [spec(0), spec(1)] }), summary(0), summary(1));
  const forgotten = [{ topicId: TOPIC, topicName: "", partitionIndex: 0 }];
  begun(cache, { sessionId: 101, sessionEpoch: 1, forgotten });
  expect(indexes(begun(cache, { sessionId: 101, sessionEpoch: 2, partitions: [spec(1)] }))).toEqual([1]);
});

test("F16 unknown sessions, unexpected epochs and a switch from topic names to ids are rejected", () => {
  const cache = sessions();
  responded(begun(cache, { partitions: [spec(0)] }), summary(0));
  const error = (request: Partial<SessionRequest>) => {
    const result = cache.begin(opening(request), 0);
    return result.ok ? null : result.error;
  };
  expect(error({ sessionId: 999, sessionEpoch: 1 })).toBe("FETCH_SESSION_ID_NOT_FOUND");
  expect(error({ sessionId: 101, sessionEpoch: 2 })).toBe("INVALID_FETCH_SESSION_EPOCH");
  expect(error({ sessionId: 101, sessionEpoch: 1, partitions: [spec(0, 0, ZERO_UUID)] })).toBe(
    "FETCH_SESSION_TOPIC_ID_ERROR",
  );
});

test("F16 a full request that names its old session replaces it; epoch -1 closes it", () => {
  const cache = sessions();
  begun(cache, { partitions: [spec(0)] });
  begun(cache, { sessionId: 101, sessionEpoch: 0, partitions: [spec(0)] });
  expect(cache.size).toBe(1);
  const last = begun(cache, { sessionId: 102, sessionEpoch: -1, partitions: [spec(0)] });
  expect([cache.size, responded(last, summary(0)).sessionId]).toEqual([0, 0]);
});

test("F18 in a full cache, a follower evicts a consumer's session, and a consumer only an idle one", () => {
  const cache = sessions({ slots: 1 });
  begun(cache, { isFollower: false, partitions: [spec(0)] });
  const other = responded(begun(cache, { isFollower: false, partitions: [spec(0)] }, 500), summary(0));
  expect(other.sessionId).toBe(0);
  expect(responded(begun(cache, { isFollower: true, partitions: [spec(0)] }, 600), summary(0)).sessionId).toBe(102);
  expect(responded(begun(cache, { isFollower: false, partitions: [spec(0)] }, 700), summary(0)).sessionId).toBe(0);
  expect(responded(begun(cache, { isFollower: false, partitions: [spec(0)] }, 1600), summary(0)).sessionId).toBe(103);
  expect(cache.size).toBe(1);
});

test("F19 only changed partitions are visited in a session with thousands", () => {
  const woken: string[] = [];
  const cache = sessions({ onChange: (changeKey) => void woken.push(changeKey) });
  const all = Array.from({ length: 10_000 }, (_, index) => index);
  const first = begun(cache, { partitions: all.map((index) => spec(index)) });
  for (const requested of first.partitions) first.watch(requested, `log ${requested.partitionIndex}`);
  expect(responded(first, ...all.map((index) => summary(index))).results.length).toBe(10_000);
  const idle = begun(cache, { sessionId: 101, sessionEpoch: 1 });
  expect([indexes(idle), idle.isEmpty]).toEqual([[], false]);
  woken.length = 0;
  cache.touch("log 7000");
  cache.touch("unwatched log");
  expect([indexes(idle), woken]).toEqual([[7000], [idle.changeKey]]);
  // The partition stays marked until it has nothing left to report.
  expect(responded(idle, summary(7000, { hasRecords: true })).results.length).toBe(1);
  const next = begun(cache, { sessionId: 101, sessionEpoch: 2, partitions: [spec(7000, 1)] });
  expect(indexes(next)).toEqual([7000]);
  responded(next, summary(7000));
  expect(indexes(begun(cache, { sessionId: 101, sessionEpoch: 3 }))).toEqual([]);
});

test.each([
  { isFollower: true, wakeUps: 0 },
  { isFollower: false, wakeUps: 1 },
])("F20 progress is reported to every session, and wakes only a consumer's: %o", ({ isFollower, wakeUps }) => {
  const woken: string[] = [];
  const cache = sessions({ onChange: (changeKey) => void woken.push(changeKey) });
  const first = begun(cache, { isFollower, partitions: [spec(0)] });
  first.watch(first.partitions[0]!, "log");
  responded(first, summary(0));
  const waiting = begun(cache, { isFollower, sessionId: 101, sessionEpoch: 1 });
  woken.length = 0;
  cache.touch("log", true);
  expect([indexes(waiting), woken.length]).toEqual([[0], wakeUps]);
});

test("F13 a parked request is superseded when its session gets another request or is closed", () => {
  const cache = sessions();
  const first = begun(cache, { partitions: [spec(0), spec(1)] });
  const requested = first.partitions;
  const second = begun(cache, { sessionId: 101, sessionEpoch: 1, partitions: [spec(1)] });
  expect([first.isSuperseded, second.isSuperseded]).toEqual([true, false]);
  expect(requested.map((spec) => first.isCurrentSpec(spec))).toEqual([true, false]);
  const laterRequest = second.partitions;
  begun(cache, { sessionId: 101, sessionEpoch: 0, partitions: [spec(0)] });
  expect([second.isSuperseded, laterRequest.some((spec) => second.isCurrentSpec(spec))]).toEqual([true, false]);
});

test("F16 a partition that a Vitrine follower lists again is reported again, in case it discarded the response", () => {
  const cache = sessions();
  responded(begun(cache, { partitions: [spec(0)] }), summary(0));
  const again = begun(cache, { sessionId: 101, sessionEpoch: 1, partitions: [{ ...spec(0), durableEndOffset: 0 }] });
  expect(responded(again, summary(0)).results.length).toBe(1);
});

test("F13 a superseded request serves no position of its successor, and watches nothing in a closed session", () => {
  const woken: string[] = [];
  const cache = sessions({ onChange: (changeKey) => void woken.push(changeKey) });
  const first = begun(cache, { partitions: [spec(0)] });
  first.watch(spec(0), "log 0");
  const second = begun(cache, { sessionId: 101, sessionEpoch: 1, partitions: [spec(1)] });
  expect([indexes(first), indexes(second)]).toEqual([[], [0, 1]]);
  begun(cache, { sessionId: 101, sessionEpoch: -1 });
  woken.length = 0;
  second.watch(spec(1), "log 1");
  cache.touch("log 1");
  expect([indexes(second), woken]).toEqual([[], []]);
});

test("session ids are unique and never 0, and a request without partitions gets none", () => {
  const ids = [0, 5, 5, 6];
  const cache = new FetchSessions({ newSessionId: () => ids.shift()! });
  const contexts = [[], [spec(0)], [spec(1)]].map((partitions) => begun(cache, { partitions }));
  expect(contexts.map((context) => responded(context).sessionId)).toEqual([0, 5, 6]);
  expect([cache.partitionsOf(6), cache.partitionsOf(7)]).toEqual([[spec(1)], null]);
  expect([contexts[1]!.throttledSessionId, begun(cache, { sessionId: 5, sessionEpoch: 1 }).throttledSessionId]).toEqual(
    [0, 5],
  );
  const none = contexts[0]!;
  expect([none.isEmpty, none.isSuperseded, none.isCurrentSpec(spec(0)), none.isHighWatermarkDue(spec(0), 1)]).toEqual([
    true,
    false,
    true,
    false,
  ]);
});

test("the least recently used session is evicted, but not an active follower's (F18)", () => {
  const cache = sessions({ slots: 2 });
  for (let i = 0; i < 3; i++) begun(cache, { partitions: [spec(0)] });
  begun(cache, { sessionId: 101, sessionEpoch: 1 });
  begun(cache, { partitions: [spec(0)] }, 1000);
  expect([101, 102, 103].filter((id) => cache.partitionsOf(id))).toEqual([101, 103]);
});

test.each([true, false])(
  "an unsent high watermark is due if the session awaits it: %s (F20)",
  (awaitsHighWatermark) => {
    const context = begun(sessions(), { awaitsHighWatermark, partitions: [spec(0)] });
    expect(context.isHighWatermarkDue(spec(0), 0)).toBe(awaitsHighWatermark);
    responded(context, summary(0));
    expect([5, 6].map((offset) => context.isHighWatermarkDue(spec(0), offset))).toEqual([false, awaitsHighWatermark]);
    expect(context.isHighWatermarkDue(spec(1), 6)).toBe(false);
  },
);

test("a session is woken by its next request, and by a log only while it watches that log (F19)", () => {
  const woken: string[] = [];
  const cache = sessions({ onChange: (changeKey) => void woken.push(changeKey) });
  const contexts = [0, 1, 2, 3].map(() => begun(cache, { partitions: [spec(0)] }));
  for (const context of contexts) context.watch(spec(0), "log");
  const emptied = begun(cache, { sessionId: 101, sessionEpoch: 1, forgotten: [spec(0), spec(9)] });
  begun(cache, { sessionId: 102, sessionEpoch: -1 });
  contexts[2]!.watch(spec(0), "recreated log");
  cache.touch("log");
  expect(woken.map((key) => contexts.findIndex(({ changeKey }) => changeKey === key))).toEqual([0, 1, 3]);
  expect([emptied.isEmpty, indexes(emptied), emptied.isCurrentSpec(spec(0))]).toEqual([true, [], false]);
  expect(responded(emptied, summary(0)).results).toHaveLength(1);
});

test("idle partitions are visited again on demand for consumers, and in a new broker epoch for followers", () => {
  const woken: string[] = [];
  const cache = sessions({ onChange: (changeKey) => void woken.push(changeKey) });
  const contexts = [true, false].map((isFollower) => begun(cache, { isFollower, partitions: [spec(0)] }));
  for (const context of contexts) responded(context, summary(0));
  cache.touchConsumers();
  expect([contexts.map(indexes), woken]).toEqual([[[], [0]], [contexts[1]!.changeKey]]);
  expect(indexes(begun(cache, { sessionId: 101, sessionEpoch: 1, brokerEpoch: 3 }))).toEqual([0]);
});
