import { problemOf } from "@vitrine/api";
import { failureOf, groupFailure } from "@vitrine/kafka-client";
import { expect, test } from "vitest";

test("failure details become snake_case fields of the problem", () => {
  const failure = failureOf("NOT_ENOUGH_REPLICAS", "orders-0 has ISR [1]", {
    topic: "orders",
    leaderEpoch: 3,
    minInsyncReplicas: 2,
  });
  expect(problemOf(failure)).toEqual({
    type: "/problems/not-enough-replicas",
    title: "Not enough in-sync replicas",
    status: 503,
    detail: "orders-0 has ISR [1]",
    kafka_code: 19,
    kafka_error: "NOT_ENOUGH_REPLICAS",
    retriable: true,
    side_effects: "none",
    topic: "orders",
    leader_epoch: 3,
    min_insync_replicas: 2,
  });
});

test.each([
  [
    failureOf("UNKNOWN_TOPIC_OR_PARTITION", "", { topic: "x", reason: { kind: "unknown-topic", near: "y" } }),
    404,
    "y?",
  ],
  [
    failureOf("UNKNOWN_TOPIC_OR_PARTITION", "", { topic: "x", reason: { kind: "unknown-topic", near: null } }),
    404,
    "x",
  ],
  [failureOf("KAFKA_STORAGE_ERROR", "", { reason: { kind: "disk-full" } }), 507, undefined],
  [
    failureOf("CORRUPT_MESSAGE", "", { leader: 1, isr: [1, 2], reason: { kind: "damaged-batch" } }),
    503,
    "stop broker 1",
  ],
  [failureOf("CORRUPT_MESSAGE", "", { leader: 1, isr: [1], reason: { kind: "damaged-batch" } }), 500, "broker 1"],
  [failureOf("INVALID_PRODUCER_EPOCH", "", { reason: { kind: "newer-run" } }), 409, "Producer-Epoch"],
  [groupFailure("NON_EMPTY_GROUP", "a b"), 409, "GET /groups/a%20b "],
  [
    groupFailure("UNKNOWN_MEMBER_ID", "g", "it left", { member: "m", reason: { kind: "member-gone" } }),
    404,
    "/groups/g/members",
  ],
])("%o has status %d and the expected hint", (failure, status, hint) => {
  const problem = problemOf(failure);
  expect(problem.status).toBe(status);
  if (hint === undefined) expect(problem.hint).toBeUndefined();
  else expect(problem.hint).toContain(hint);
});

test("an offset below the log start is 410, and one beyond the log end is 416", () => {
  const at = { topic: "t", partition: 0, logStart: 5, end: 9, reason: { kind: "outside-log" } } as const;
  expect(problemOf(failureOf("OFFSET_OUT_OF_RANGE", "", { ...at, offset: 4 }))).toMatchObject({ status: 410 });
  expect(problemOf(failureOf("OFFSET_OUT_OF_RANGE", "", { ...at, offset: 10 }))).toMatchObject({ status: 416 });
});
