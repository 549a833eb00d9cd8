import { ANONYMOUS } from "@vitrine/core";
import { KeyStates, Admin, failureOf, KafkaError, Producer } from "@vitrine/kafka-client";
import { expect, onTestFinished, test, vi } from "vitest";
import { TOPIC, TransactionalEngine } from "../../../test/transactional-engine.ts";
import { after, failed, IDENTITY, problemFrom, textsOf, useFakeClock, written } from "../../../test/write-fixtures.ts";
import { TopicAutoCreator } from "../produce/auto-create.ts";
import { CleanupPolicy } from "../placement/cleanup-policy.ts";
import { ProducerPool } from "./producer-pool.ts";
import { rejectIdempotencyKey, runTransaction } from "./run-transaction.ts";
import { parseTransactionBody } from "./transaction-body.ts";
import { untilReadable } from "./until-readable.ts";

const MEMBER = { member: "m", memberId: "m-1", generation: 7, instanceId: null };
const to = (partition: number, value: unknown = 1) => ({ topic: TOPIC, partition, key: "k", value });
const at = (partition: number, first: number, last = first) => ({
  topic: TOPIC,
  partition,
  first_offset: first,
  last_offset: last,
});

/** The memory engine has no coordinator, so a script stands in for the transactional producer. */
function setUp() {
  useFakeClock();
  const engine = new TransactionalEngine();
  engine.create(TOPIC, 2, { "cleanup.policy": "compact", "max.message.bytes": "1000" });
  const ends: string[] = [];
  const script = {
    initTransactions() {},
    beginTransaction() {},
    send: vi.fn<Producer["send"]>(async ({ partition }, records) => {
      engine.write(partition, textsOf(records), true);
      return written(engine.log(partition).end - records.length);
    }),
    sendOffsets: vi.fn<Producer["sendOffsets"]>(),
    commitTransaction: () => ends.push("commit"),
    abortTransaction() {
      ends.push("abort");
      return Promise.reject(new Error("the abort failed too"));
    },
  };
  const services = {
    engine,
    producer: new Producer(engine),
    topics: new TopicAutoCreator(engine),
    producers: new ProducerPool(() => script as unknown as Producer, ANONYMOUS),
    caller: {
      identity: IDENTITY,
      services: { engine, cleanupPolicy: new CleanupPolicy(engine), keyStates: new KeyStates(engine) },
    },
  };
  const run = (body: object, isWanted = true) => {
    const terms = { members: new Map([["g", MEMBER]]), timeoutMs: 700, writerName: "w", isWanted: () => isWanted };
    return runTransaction(services, parseTransactionBody(Buffer.from(JSON.stringify(body)), Date.now()), terms);
  };
  return { engine, script, ends, run };
}

test("a transaction writes batches that fit, and responds once all its records are readable", async () => {
  const { engine, script, ends, run } = setUp();
  const large = "x".repeat(500);
  const result = run({ records: [to(1, large), to(0, null), to(1), to(1, large)] });
  expect([await after(10, result), ends]).toEqual(["pending", ["commit"]]);
  expect(script.send.mock.calls[0]![0]).toMatchObject({ acks: "all", timeoutMs: 700, writerName: "w" });
  for (const transaction of engine.open) {
    expect(await after(10, result)).toBe("pending");
    engine.end(transaction, "COMMIT");
    engine.changed();
  }
  expect(await after(1_000, result)).toEqual([at(1, 0, 1), at(1, 2), at(0, 0)]);
});

test("the wait for readable records ends after 2 s, or when the topic is gone", async () => {
  const { engine } = setUp();
  engine.write(0, ["a"], true);
  engine.write(1, ["a"]);
  engine.learning.set(`${TOPIC}-1`, 0);
  for (const partition of [0, 1]) {
    const wait = untilReadable(engine, [at(partition, 0)]);
    expect([await after(1_500, wait), await after(2_000, wait)]).toEqual(["pending", undefined]);
  }
  expect(await after(0, untilReadable(engine, [{ ...at(0, 0), topic: "deleted" }]))).toBeUndefined();
});

test("each group's offsets are sent as its member, and the commit stands if they do not become stable", async () => {
  const { script, ends, run } = setUp();
  const stable = Promise.withResolvers<never>();
  const fetch = vi.spyOn(Admin.prototype, "fetchStableOffsets").mockReturnValue(stable.promise);
  const find = vi.spyOn(Admin.prototype, "findGroup").mockResolvedValue(null);
  onTestFinished(() => [fetch, find].forEach((spy) => spy.mockRestore()));
  const result = run({ offsets: { g: { a: { 0: 5, 1: 6 } }, h: { a: { 0: 7 } } } });
  expect([await after(0, result), ends]).toEqual(["pending", ["commit"]]);
  expect(script.sendOffsets.mock.calls).toMatchObject([
    [[{ offset: 5 }, { offset: 6 }], { groupId: "g", ...MEMBER }],
    [[{ offset: 7 }], { groupId: "h" }],
  ]);
  // Only a group without a member is checked, and only once a joining member would wait for its offsets.
  expect(find.mock.calls).toEqual([["h"]]);
  expect(find.mock.invocationCallOrder[0]).toBeGreaterThan(script.sendOffsets.mock.invocationCallOrder[1]!);
  expect(fetch.mock.calls).toMatchObject(["g", "h"].map((group) => [group, { timeoutMs: 10_000 }]));
  stable.reject(new Error("no coordinator"));
  expect(await result).toEqual([]);
});

test("an invalid record fails the request before anything is sent", async () => {
  const { script, run } = setUp();
  const problem = await problemFrom(() => run({ records: [to(0), { ...to(0), key: null }] }));
  expect(problem?.detail).toContain("/records/1");
  expect(script.send).not.toHaveBeenCalled();
});

test("a failed write aborts the transaction, but only after the other writes have ended", async () => {
  const { script, ends, run } = setUp();
  const slow = Promise.withResolvers<ReturnType<typeof written>>();
  script.send.mockResolvedValueOnce(failed("REQUEST_TIMED_OUT", "possible")).mockReturnValueOnce(slow.promise);
  const problem = problemFrom(() => run({ records: [to(0), to(1)] }));
  expect([await after(0, problem), ends]).toEqual(["pending", []]);
  slow.resolve(written(0));
  expect([await problem, ends]).toMatchObject([{ kafka_error: "REQUEST_TIMED_OUT", side_effects: "none" }, ["abort"]]);
});

test("a transaction is aborted if its caller has gone, or after an internal error", async () => {
  const { script, ends, run } = setUp();
  const gone = { status: 408, type: "/problems/caller-gone", retriable: true };
  expect(await problemFrom(() => run({ records: [to(0)] }, false))).toMatchObject(gone);
  script.sendOffsets.mockRejectedValue(new RangeError("a bug"));
  await expect(run({ offsets: { g: { a: { 0: 5 } } } })).rejects.toThrow(RangeError);
  expect(ends).toEqual(["abort", "abort"]);
});

const A0 = { topic: "a", partition: 0 };

test.each([
  ["UNKNOWN_TOPIC_OR_PARTITION", "g", A0, { retriable: false, group: "g" }, "a-0"],
  ["UNKNOWN_TOPIC_OR_PARTITION", "g", { topic: "a" }, { retriable: true }, "the cause"],
  ["UNKNOWN_TOPIC_OR_PARTITION", "g", { partition: 0 }, { retriable: true }, "the cause"],
  ["ILLEGAL_GENERATION", "g", A0, { group: "g" }, /a-0 .* member m /],
  ["TOPIC_AUTHORIZATION_FAILED", "h", A0, { status: 403, group: "h" }, "the cause"],
] as const)("%s for the offsets of %s at %j aborts the transaction", async (error, group, about, fields, detail) => {
  const { script, ends, run } = setUp();
  script.sendOffsets.mockRejectedValue(new KafkaError(failureOf(error, "the cause", about)));
  const problem = await problemFrom(() => run({ offsets: { [group]: { a: { 0: 5 } } } }));
  expect([problem, ends]).toMatchObject([{ kafka_error: error, ...fields }, ["abort"]]);
  expect(problem?.detail).toMatch(detail);
});

test("an idempotency key is rejected", async () => {
  expect(await problemFrom(rejectIdempotencyKey)).toMatchObject({ status: 422, type: "/problems/invalid-parameter" });
});
