import { expect, test } from "vitest";
import { failureOf } from "../../failure.ts";
import { ConsumerState, inFetchOrder, type Request, type Response } from "./consumer-state.ts";
import type { OffsetReset, TakeLimits } from "./types.ts";

const A = { topic: "t", partition: 0 };
const B = { topic: "t", partition: 1 };
const LOG = { logStart: 10, end: 100, highWatermark: 100 };

/** Both partitions start at offset 20 of the topic `first`. */
function start(offsetReset: OffsetReset = "earliest", offset = 20) {
  const state = new ConsumerState(offsetReset);
  for (const partition of state.assign([A, B])) partition.seek({ offset, epoch: 1, topic: "first" });
  const request = (at = A): Request => ({ ...at, step: state.get(at)!.step });
  return {
    state,
    request,
    respond: (response: Response, at = A) => state.apply(request(at), response, 1_000),
    take: (limits: TakeLimits = {}) =>
      state.take(limits).map((batch) => batch.reset?.reason ?? batch.records.map((record) => record.offset)),
    position: (at = A) => state.get(at)!.position?.offset,
  };
}

function fetched(offsets: readonly number[], next = offsets.at(-1)! + 1): Response {
  const records = offsets.map((offset) => ({
    offset,
    timestampMs: 0,
    key: null,
    value: new Uint8Array(10),
    headers: [],
    leaderEpoch: 2,
  }));
  return { type: "records", records, next: { offset: next, epoch: 2 }, log: LOG, leader: 1, compression: "none" };
}

test("CO1 the position follows what was returned, and the next fetch what was received", () => {
  const { state, request, respond, take, position } = start();
  respond(fetched([20, 22, 25]));
  expect(position()).toBe(20);
  expect([take({ maxRecords: 2 }), position()]).toEqual([[[20, 22]], 23]);
  expect(request().step).toEqual({ kind: "fetch", from: { offset: 26, epoch: 2, topic: "first" } });
  expect([take(), position(), state.hasBuffered()]).toEqual([[[25]], 26, false]);
});

test("CO1 a byte limit spans partitions, and lets one larger record through", () => {
  const { respond, take } = start();
  respond(fetched([20, 21]));
  respond(fetched([30, 31]), B);
  expect(take({ maxBytes: 1 })).toEqual([[20]]);
  expect(take({ maxBytes: 29 })).toEqual([[30, 31]]);
});

test("CO2 markers advance the position, but not past buffered records", () => {
  const { state, respond, take, position } = start();
  respond(fetched([], 21));
  expect([position(), state.hasProgress]).toEqual([21, true]);
  respond(fetched([21, 22]));
  respond(fetched([], 30));
  expect([take({ maxRecords: 1 }), position()]).toEqual([[[21]], 22]);
  expect([take(), position()]).toEqual([[[22]], 30]);
});

test("CO3 a response is ignored after a seek, a reassignment or an earlier response", () => {
  const { state, request, take } = start();
  const [a, b] = [request(A), request(B)];
  state.get(A)!.seek({ offset: 20, epoch: 1 });
  state.assign([A]);
  state.assign([A, B]);
  for (const stale of [a, b]) state.apply(stale, fetched([20]), 0);
  expect(take()).toEqual([]);
  const twice = request();
  for (const response of [fetched([20]), fetched([20])]) state.apply(twice, response, 0);
  expect(take()).toEqual([[20]]);
});

test("CO4 CO10 a paused partition keeps its records across an assignment, outside the limit", () => {
  const { state, respond, take } = start();
  respond(fetched([20]));
  expect(state.hasBuffered()).toBe(true);
  state.get(A)!.isPaused = true;
  expect(state.assign([A])).toEqual([]);
  expect([take(), state.hasBuffered()]).toEqual([[], false]);
  state.get(A)!.isPaused = false;
  expect(take()).toEqual([[20]]);
});

test("CO5 partitions take turns", () => {
  const { respond, take } = start();
  respond(fetched([20, 21]));
  respond(fetched([30, 31]), B);
  expect([1, 2, 3].flatMap(() => take({ maxRecords: 1 }))).toEqual([[20], [30], [21]]);
});

test("CO15 a partition that got nothing, or only the rest of a response, is fetched first", () => {
  const { state, request, respond } = start();
  const order = () => inFetchOrder(state.all).map(({ partition }) => partition);
  respond(fetched([20, 21]));
  expect(order()).toEqual([1, 0]);
  respond(fetched([20]), B);
  expect(order()).toEqual([1, 0]);
  state.apply(request(B), fetched([21]), 2_000);
  state.apply(request(A), fetched([], 22), 3_000);
  expect(order()).toEqual([0, 1]);
});

test.each([
  ["latest", 5, ["retention"], 10],
  ["latest", 101, ["beyond_end"], 100],
  ["earliest", 101, ["beyond_end"], 10],
  ["earliest", 100, [], 100],
  ["none", 5, [], 5],
] as const)("CO6 with %s, offset %d out of range gives %j and continues at %d", (policy, offset, resets, next) => {
  const { state, respond, take, position } = start(policy, offset);
  respond({ type: "error", error: "OFFSET_OUT_OF_RANGE" });
  respond({ type: "offsets", log: LOG });
  expect(position()).toBe(offset);
  expect([take(), position()]).toEqual([resets, next]);
  expect(state.get(A)!.failure?.error).toBe(policy === "none" ? "OFFSET_OUT_OF_RANGE" : undefined);
});

test("CO7 a truncation is reported after the records that were fetched before it", () => {
  const { state, respond, take } = start();
  respond(fetched([20, 21]));
  respond({ type: "diverged", offset: 21, log: LOG });
  expect(take()).toEqual([[20, 21], "truncated"]);
  expect(state.get(A)!.position).toEqual({ offset: 21, epoch: -1, topic: "first" });
});

test("CO8 a position without a topic id adopts the current one, and restarts in a recreated topic", () => {
  const { state, respond, take } = start();
  const partition = state.get(A)!;
  partition.seek({ offset: 5, epoch: -1 });
  partition.followTopic("first", false);
  expect([take(), partition.position]).toEqual([[], { offset: 5, epoch: -1, topic: "first" }]);
  respond(fetched([5]));
  partition.followTopic("second", false);
  expect([take(), partition.position]).toEqual([["topic_recreated"], { offset: 0, epoch: -1, topic: "second" }]);
});

test("CO8 a real topic id that replaces a substitute is not a recreation", () => {
  const { state, take, position } = start();
  state.get(A)!.followTopic("first", true);
  state.get(A)!.followTopic("real", false);
  expect([take(), position()]).toEqual([[], 20]);
});

test("CO9 a failure is new once, delays its partition, and ends with a response", () => {
  const { state, respond } = start();
  const partition = state.get(A)!;
  respond({ type: "error", error: "disconnected" });
  expect([partition.retryAtMs, state.hasNewFailure]).toEqual([1_100, false]);
  const failed = { type: "error", error: "CORRUPT_MESSAGE", failure: failureOf("CORRUPT_MESSAGE", "") } as const;
  respond(failed);
  expect([partition.retryAtMs, state.hasNewFailure]).toEqual([2_000, true]);
  state.hasNewFailure = false;
  respond(failed);
  expect(state.hasNewFailure).toBe(false);
  respond(fetched([20]));
  expect(partition.status).toMatchObject({ failure: null, lastError: null });
});

test("CO13 discarded records and resets are fetched again from the position", () => {
  const { state, request, respond, take } = start();
  respond(fetched([20, 21]));
  respond({ type: "diverged", offset: 21, log: LOG });
  take({ maxRecords: 1, maxBatches: 1 });
  state.get(A)!.discardBuffer();
  expect([take(), request().step]).toEqual([[], { kind: "fetch", from: { offset: 21, epoch: 2, topic: "first" } }]);
});
