import { expect, test } from "vitest";
import { failureOf } from "../../failure.ts";
import { TransactionState } from "./transaction-state.ts";

const WRITTEN = { ok: true, firstOffset: 0, logAppendTimeMs: null, leader: 1, leaderEpoch: 0 } as const;
/** What EndTxn returns with transaction version 1. */
const NO_EPOCH = { producerId: -1, producerEpoch: -1 };

/** An open transaction that has written three records. */
function opened(): TransactionState {
  const state = new TransactionState();
  state.startInit();
  state.onReady({ producerId: 7, producerEpoch: 0 });
  state.begin();
  state.isStarted = true;
  state.acquire("orders/0").settle(WRITTEN, 3);
  return state;
}

test("PR13 writes are accepted only in an open transaction", () => {
  expect(new TransactionState().writeRejection()?.error).toBe("INVALID_TXN_STATE");
  expect(() => new TransactionState().begin()).toThrow("uninitialized");
  const state = opened();
  expect(state.writeRejection()).toBeNull();
  expect(() => state.begin()).toThrow("open");
  state.startEnd("commit");
  expect(state.writeRejection()?.error).toBe("INVALID_TXN_STATE");
});

test.each([
  { next: NO_EPOCH, identity: { producerEpoch: 0, baseSequence: 3 } },
  { next: { producerId: 7, producerEpoch: 1 }, identity: { producerEpoch: 1, baseSequence: 0 } },
])("PR17 sequences restart only with a new epoch: $identity", ({ next, identity }) => {
  const state = opened();
  state.startEnd("commit");
  expect(state.onEnded(next)).toBe(true);
  expect(state.acquire("orders/0").identity).toMatchObject(identity);
});

test("after a failed write, the rest is cancelled and a new epoch is required (PR15 PR16 PR17)", () => {
  const state = opened();
  state.onFailure(failureOf("REQUEST_TIMED_OUT", "lost"));
  expect(state.writeRejection()).toMatchObject({ error: "REQUEST_TIMED_OUT", sideEffects: "none" });
  expect(state.cancellation).toBeNull();
  state.startEnd("commit");
  expect(state.cancellation?.error).toBe("TRANSACTION_ABORTABLE");
  expect(state.onEnded(NO_EPOCH)).toBe(false);
});

test("PR18 a commit in doubt can be repeated, but not aborted", () => {
  const state = opened();
  state.startEnd("commit");
  expect(state.onCommitFailed(failureOf("COORDINATOR_NOT_AVAILABLE", "down", { sideEffects: "possible" }))).toBe(false);
  expect(() => state.startEnd("abort")).toThrow("in-doubt");
  expect(state.startEnd("commit")).toBe(true);
});

test("PR19 a fenced producer can only initialize again", () => {
  const state = opened();
  state.startEnd("commit");
  state.onCommitFailed(failureOf("PRODUCER_FENCED", "fenced"));
  expect(() => state.begin()).toThrow("fenced");
  expect(() => state.startEnd("abort")).toThrow("fenced");
  state.startInit();
  state.onReady({ producerId: 7, producerEpoch: 2 });
  state.begin();
  expect(state.writeRejection()).toBeNull();
});
