import { ANONYMOUS } from "@vitrine/core";
import type { Producer } from "@vitrine/kafka-client";
import { expect, test } from "vitest";
import { after, pass, problemFrom, range, useFakeClock } from "../../../test/write-fixtures.ts";
import { ProducerPool } from "./producer-pool.ts";

function setUp(principal = ANONYMOUS) {
  useFakeClock();
  const [ids, calls]: [string[], string[]] = [[], []];
  const pool = new ProducerPool((id) => {
    ids.push(id);
    const producer = {
      transactionPhase: "uninitialized",
      beginTransaction: () => calls.push("begin"),
      initTransactions() {
        calls.push("init");
        producer.transactionPhase = "ready";
      },
    };
    return producer as unknown as Producer;
  }, principal);
  return { pool, ids, calls };
}

test("no user's id prefix begins with another user's", () => {
  const prefixes = [ANONYMOUS.name, "a", "a:b"].map((name) => setUp({ type: "User", name }).pool.idPrefix);
  expect(prefixes).toEqual(["vitrine-http-", "vitrine-http-a:", "vitrine-http-a%3Ab:"]);
});

test("a producer is reused after a failure, and initialized again after a minute without use", async () => {
  const { pool, ids, calls } = setUp();
  for (const idleMs of [0, 60_000, 60_000, 60_001]) {
    await pass(idleMs);
    await expect(pool.lend(() => Promise.reject(new RangeError("work")))).rejects.toThrow(RangeError);
  }
  expect(calls).toEqual(["init", "begin", "begin", "begin", "init", "begin"]);
  expect(ids).toEqual([expect.stringMatching(/^vitrine-http-.+-0$/)]);
});

test("64 transactions run at a time, 10,000 wait in order, and further ones fail", async () => {
  const { pool, ids } = setUp();
  const gate = Promise.withResolvers<void>();
  const started: number[] = [];
  const run = (n: number) =>
    pool.lend(() => {
      started.push(n);
      return gate.promise;
    });
  const all = range(10_064).map(run);
  expect(
    await after(
      0,
      problemFrom(() => run(-1)),
    ),
  ).toMatchObject({ status: 503, retriable: true });
  expect(started).toHaveLength(64);
  gate.resolve();
  await Promise.all(all);
  expect([started, new Set(ids).size]).toEqual([range(10_064), 64]);
});
