import { expect, test } from "vitest";
import { failureOf } from "../../failure.ts";
import type { ProduceOutcome } from "../delivery.ts";
import { SequencerPool } from "./sequencers.ts";

let producerId = 0;
const newPool = () => new SequencerPool(() => producerId++);
const WRITTEN: ProduceOutcome = { ok: true, firstOffset: 7, logAppendTimeMs: null, leader: 1, leaderEpoch: 0 };
const rejected = (
  error: Parameters<typeof failureOf>[0],
  sideEffects: "none" | "possible" = "none",
): ProduceOutcome => ({
  ok: false,
  failure: failureOf(error, error, { sideEffects }),
});

test("PR10 the sequence advances with written records, and not after a rejection", () => {
  const sequencer = newPool().acquire("orders/0");
  const first = sequencer.identity!;
  expect(first.baseSequence).toBe(0);
  expect(sequencer.settle(WRITTEN, 5)).toBe("done");
  expect(sequencer.settle(rejected("INVALID_RECORD"), 3)).toBe("done");
  expect(sequencer.identity).toEqual({ ...first, baseSequence: 5 });
});

test("PR10 an unknown outcome or lost producer state leads to a new producer id", () => {
  const sequencer = newPool().acquire("orders/0");
  const ids = [sequencer.identity!.producerId];
  sequencer.settle(WRITTEN, 5);
  expect(sequencer.settle(rejected("REQUEST_TIMED_OUT", "possible"), 1)).toBe("done");
  ids.push(sequencer.identity!.producerId);
  expect(sequencer.identity!.baseSequence).toBe(0);
  sequencer.settle(WRITTEN, 5);
  expect(sequencer.settle(rejected("OUT_OF_ORDER_SEQUENCE_NUMBER"), 1)).toBe("resend");
  ids.push(sequencer.identity!.producerId);
  expect(sequencer.identity!.baseSequence).toBe(0);
  expect(new Set(ids).size).toBe(3);
});

test.each(["UNKNOWN_PRODUCER_ID", "INVALID_PRODUCER_EPOCH", "CLUSTER_AUTHORIZATION_FAILED"] as const)(
  "PR10 a batch that may be in the log is not sent again under another producer id: %s",
  (error) => expect(newPool().acquire("orders/0").settle(rejected(error, "possible"), 1)).toBe("done"),
);

test("a partition's sequencer is reused, by one queue at a time", () => {
  const pool = newPool();
  const [one, two] = [pool.acquire("orders/0"), pool.acquire("orders/0")];
  expect(two.identity!.producerId).not.toBe(one.identity!.producerId);
  pool.release("orders/0", one);
  expect(pool.acquire("orders/1")).not.toBe(one);
  expect(pool.acquire("orders/0")).toBe(one);
  expect(pool.acquire("orders/0")).not.toBe(one);
});

test("PR10 a cluster that forbids idempotence gets batches without a producer id", () => {
  const pool = newPool();
  const sequencer = pool.acquire("orders/0");
  expect(sequencer.settle(rejected("CLUSTER_AUTHORIZATION_FAILED"), 1)).toBe("resend");
  expect(sequencer.identity).toBeNull();
  expect(pool.acquire("orders/1").identity).toBeNull();
  expect(sequencer.settle(rejected("CLUSTER_AUTHORIZATION_FAILED"), 1)).toBe("done");
});

test("PR10 every batch that was in flight is resent when the cluster forbids idempotence", () => {
  const pool = newPool();
  for (const sequencer of [pool.acquire("orders/0"), pool.acquire("orders/1")]) {
    expect(sequencer.settle(rejected("CLUSTER_AUTHORIZATION_FAILED"), 1)).toBe("resend");
    expect(sequencer.identity).toBeNull();
  }
});
