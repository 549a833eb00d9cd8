import { expect, test } from "vitest";
import { Harness, RELEASE } from "./harness.ts";

test("each open record is in one list, with its holder and deadline (SP60)", () => {
  const h = new Harness([4]);
  const { wallMs } = h.now;
  const jobs = h.receive(3);
  for (const [at, delayMs] of [0, 500].entries()) h.settle(jobs[at], { type: "release", delayMs, reason: "busy" });
  h.pass(100);
  expect((["waiting", "delayed", "in_flight", null] as const).flatMap((list) => h.status(list).records)).toEqual([
    { offset: 0, state: "waiting", deliveryCount: 1, holder: null, untilMs: null },
    { offset: 3, state: "waiting", deliveryCount: 0, holder: null, untilMs: null },
    { offset: 1, state: "delayed", deliveryCount: 1, holder: null, untilMs: wallMs + 500 },
    { offset: 2, state: "in_flight", deliveryCount: 1, holder: "worker", untilMs: wallMs + 30_000 },
  ]);
  expect(h.status().lastError).toEqual({ offset: 1, time_ms: wallMs, reason: "busy" });
});

test.each<[string, (h: Harness) => unknown]>([
  ["released", (h) => h.ack("a", [0, 0, RELEASE])],
  ["expired", (h) => h.pass(30_000)],
  ["session", (h) => h.partition.releaseMember("a", h.now)],
])("the last error and the dead letter name the cause: %s", (cause, fail) => {
  const h = new Harness([1], { deliveryCountLimit: 1, hasDeadLetterTopic: true });
  h.fetch("a");
  fail(h);
  h.write();
  for (const failure of [h.status().lastError, h.partition.deadLetters(1)[0]]) expect(failure?.reason).toContain(cause);
  expect([h.partition.retainedOffset(1), h.partition.deadLetters(0)]).toEqual([0, []]);
  h.partition.advanceLogStart(1);
  expect(h.partition.retainedOffset(1)).toBe(1);
});

test.each([
  [0, "waiting", Infinity],
  [5, "delayed", 5],
])("a producer's delay of %i ms counts the record as %s (SP70)", (delayMs, count, deadlineMs) => {
  const h = new Harness([1]);
  h.partition.delayUnread({ firstOffset: 0, lastOffset: 0, availableAtMs: h.now.wallMs + delayMs }, h.now);
  expect([h.status(), h.partition.nextDeadlineMs()]).toMatchObject([{ [count]: 1 }, deadlineMs]);
});
