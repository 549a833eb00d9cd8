import { expect, test } from "vitest";
import { failureOf } from "../failure.ts";
import type { ProduceOutcome } from "./producer.ts";
import { Writers } from "./writers.ts";

const TAKEN: ProduceOutcome = { ok: true, firstOffset: 7, logAppendTimeMs: null, leader: 1, leaderEpoch: 0 };
const refused = (
  error: Parameters<typeof failureOf>[0],
  sideEffects: "none" | "possible" = "none",
): ProduceOutcome => ({
  ok: false,
  failure: failureOf(error, error, { sideEffects }),
});

test("a writer counts what was taken, and goes on with its number after a refusal", () => {
  const writer = new Writers().take("orders/0");
  const first = writer.identity!;
  expect(first.baseSequence).toBe(0);
  expect(writer.settle(TAKEN, 5)).toBe("told");
  expect(writer.settle(refused("INVALID_RECORD"), 3)).toBe("told");
  expect(writer.identity).toEqual({ ...first, baseSequence: 5 });
});

test("after a write of which nobody knows, and for a leader that has forgotten it, it begins anew as another", () => {
  const writer = new Writers().take("orders/0");
  const ids = [writer.identity!.producerId];
  writer.settle(TAKEN, 5);
  expect(writer.settle(refused("REQUEST_TIMED_OUT", "possible"), 1)).toBe("told");
  ids.push(writer.identity!.producerId);
  expect(writer.identity!.baseSequence).toBe(0);
  writer.settle(TAKEN, 5);
  expect(writer.settle(refused("OUT_OF_ORDER_SEQUENCE_NUMBER"), 1)).toBe("again");
  ids.push(writer.identity!.producerId);
  expect(writer.identity!.baseSequence).toBe(0);
  expect(new Set(ids).size).toBe(3);
});

test.each(["UNKNOWN_PRODUCER_ID", "INVALID_PRODUCER_EPOCH", "CLUSTER_AUTHORIZATION_FAILED"] as const)(
  "a batch that may be in the log is not sent again under another producer id: %s",
  (error) => expect(new Writers().take("orders/0").settle(refused(error, "possible"), 1)).toBe("told"),
);

test("a partition's writer is used again, by one lane at a time", () => {
  const writers = new Writers();
  const [one, two] = [writers.take("orders/0"), writers.take("orders/0")];
  expect(two.identity!.producerId).not.toBe(one.identity!.producerId);
  writers.giveBack("orders/0", one);
  expect(writers.take("orders/1")).not.toBe(one);
  expect(writers.take("orders/0")).toBe(one);
  expect(writers.take("orders/0")).not.toBe(one);
});

test("where a cluster allows no such writers, it writes as nobody", () => {
  const writers = new Writers();
  const writer = writers.take("orders/0");
  expect(writer.settle(refused("CLUSTER_AUTHORIZATION_FAILED"), 1)).toBe("again");
  expect(writer.identity).toBeNull();
  expect(writers.take("orders/1").identity).toBeNull();
  expect(writer.settle(refused("CLUSTER_AUTHORIZATION_FAILED"), 1)).toBe("told");
});
