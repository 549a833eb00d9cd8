/** The small rules behind a subscription: when it is current, in which order it works, and what its start covers. */
import { parseCursor } from "@vitrine/api";
import { expect, test } from "vitest";
import { hasGainedKeys } from "./client-activity.ts";
import { scopeOf, withMatchingInitial } from "./snapshot-scope.ts";
import { furtherThan, isBeyond, sumOfOffsets } from "./stores/cursor-offsets.ts";
import { TopicFreshness } from "./topic-freshness.ts";
import { WorkQueue } from "./work-queue.ts";

test.for([
  [false, 4_500, "loading"],
  [true, 1_500, null],
] as const)(
  "after catching up (%s), a backlog counts once it has lasted for %i ms",
  ([hasCaughtUp, limitMs, before]) => {
    const freshness = Object.assign(new TopicFreshness(), { hasCaughtUp });
    const report = (nowMs: number) => {
      freshness.onBehind("lagging", nowMs);
      return freshness.obstacle(false);
    };
    report(0);
    freshness.onResume();
    expect([report(9_000), report(9_000 + limitMs - 1), report(9_000 + limitMs)]).toEqual([before, before, "lagging"]);
    // Only the records after the latest report end it.
    const outdated = freshness.onSent();
    freshness.onBehind("transaction", 20_000);
    outdated();
    expect(freshness.obstacle(true)).toBe("transaction");
    freshness.onSent()();
    expect([freshness.obstacle(false), freshness.obstacle(true)]).toEqual([before, "lagging"]);
    freshness.isUnavailable = true;
    expect(freshness.obstacle(true)).toBe("unavailable");
  },
);

test("tasks run in order despite a failure, and a restart drops or outdates the earlier ones", async () => {
  const log: unknown[] = [];
  const queue = new WorkQueue((error) => log.push(error));
  const [gate, failure] = [Promise.withResolvers<void>(), new Error("failed")];
  queue.add(() => Promise.reject(failure));
  queue.add((isCurrent) => gate.promise.then(() => void log.push(`running ${isCurrent()}`)));
  queue.add(() => void log.push("waiting"));
  await new Promise(setImmediate);
  queue.restart();
  queue.add((isCurrent) => {
    log.push(`later ${isCurrent()}`);
    queue.close();
  });
  queue.add(() => void log.push("closed"));
  gate.resolve();
  await new Promise(setImmediate);
  expect(log).toEqual([failure, "running false", "later true"]);
});

test("CS10 a snapshot applies only to its own kind, topic, keys, partitions and format", () => {
  const selections = [
    {},
    { filter: { key: "a" } },
    { filter: { keyPrefix: "a" } },
    { partitions: [2, 10] },
    { partitions: [2] },
    { valueFormat: "schema" as const },
  ];
  const scopes = selections.map((options) => scopeOf("latest", "orders", options));
  expect(new Set([...scopes, scopeOf("history", "orders", {}), scopeOf("latest", "users", {})]).size).toBe(8);
  expect(scopeOf("latest", "orders", { partitions: [10, 2] })).toBe(scopes[3]);
  const applied = (options: object, cursor: string) =>
    withMatchingInitial("latest", "orders", {
      ...options,
      initial: { scope: scopes[1]!, cursor, records: [] } as never,
    });
  expect(selections.map((options) => applied(options, "1:5").initial !== undefined)).toEqual(
    selections.map((_, at) => at === 1),
  );
});

test("cursors are compared in each partition, and a token gains keys if any is new", () => {
  const [ahead, behind] = [parseCursor("0:5,1:9,2:3,3:1"), parseCursor("0:5,1:4,2:8")];
  expect(furtherThan(ahead, behind).map(([partition]) => partition)).toEqual([1, 3]);
  expect([7, 8, 9].map((offset) => isBeyond(ahead, { partition: 1, offset }))).toEqual([true, true, false]);
  expect([isBeyond(behind, { partition: 3, offset: 0 }), sumOfOffsets("0:5,1:9")]).toEqual([false, 14]);
  expect([["a"], ["a", "c"], undefined].map((now) => hasGainedKeys(["a", "b"], now))).toEqual([false, true, true]);
  expect(hasGainedKeys(undefined, ["a"])).toBe(false);
});
