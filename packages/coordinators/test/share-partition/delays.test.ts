import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, it } from "vitest";
import { Harness } from "./harness.ts";

const release = (delayMs: number | null) => ({ type: "release", delayMs, reason: null }) as const;

it("SP4 jitter spreads the retries of jobs that fail together, and a delay of 0 stays immediate", () => {
  const h = new Harness([101], { backoffMs: 1_000, backoffJitter: 0.25 });
  for (const receipt of h.receive(101)) h.settle(receipt, release(receipt.offset === 0 ? 0 : null));
  const delays = h.status("delayed").records.map(({ untilMs }) => untilMs! - h.now.wallMs);
  expect(delays.filter((ms) => ms >= 1_000 && ms <= 1_250)).toHaveLength(100);
  expect(new Set(delays).size).toBeGreaterThan(50);
  expect(h.receive(101)).toMatchObject([{ offset: 0 }]);
});

it("SP72 a record is retained while it is delayed, locked or archiving, also by a new leader", () => {
  const h = new Harness([3], { hasDeadLetterTopic: true });
  const retained = () => h.partition.retainedOffset(3);
  h.settle(h.receive(1)[0], release(500));
  h.write();
  h.changeLeader();
  h.pass(30 * 86_400_000);
  expect(retained()).toBe(0);
  const [receipt] = h.receive(1);
  expect(retained()).toBe(0);
  h.settle(receipt, { type: "reject", reason: null });
  expect(retained()).toBe(0);
  h.partition.markDeadLettered([0]);
  expect(retained()).toBe(3);
});

it("SP6 a delayed record that is deleted becomes a dead letter", () => {
  const h = new Harness([2], { hasDeadLetterTopic: true });
  h.settle(h.receive(1)[0], release(500));
  h.partition.advanceLogStart(2);
  expect(h.status()).toMatchObject({ archiving: 1, totals: { failed: 1, lost: 1 } });
});

it("SP72 retention stops at the first delayed record", () => {
  const random = seededRandom(1);
  for (let round = 0; round < 60; round++) {
    const h = new Harness(Array.from({ length: 5 }, () => 2 + randomBelow(random, 4)));
    const delays = h.log
      .filter(() => randomBelow(random, 2) === 0)
      .map((batch) => ({ ...batch, availableAtMs: h.now.wallMs + 1 + randomBelow(random, 1_000) }));
    for (const delay of delays) h.partition.delayUnread(delay, h.now);
    h.pass(randomBelow(random, 1_000));
    const upTo = randomBelow(random, h.endOffset + 1);
    expect(h.partition.retainedOffset(upTo)).toBe(Math.min(upTo, delays[0]?.firstOffset ?? upTo));
  }
});

it.for(["lease", "session"])("SP5 an empty offset is lost only if it was a delayed job: %s", (type) => {
  const h = new Harness([1, 1]);
  h.append(1, "control");
  h.append(1);
  h.partition.delayUnread({ firstOffset: 0, lastOffset: 0, availableAtMs: h.now.wallMs + 500 }, h.now);
  h.log.splice(0, 2);
  h.pass(500);
  if (type === "lease") h.settle(h.receive(5)[0], { type: "accept" });
  else {
    h.fetch("a");
    h.ack("a", [2, 3, 0, 1]);
  }
  h.write();
  expect(h.stored).toMatchObject({ startOffset: 4, totals: { accepted: 1, failed: 0, lost: 1 } });
});

it("SP8 a gap is complete, and not counted", () => {
  const h = new Harness([2]);
  h.settle(h.receive(1)[0], { type: "gap" });
  h.fetch("a");
  h.ack("a", [1, 1, 0]);
  expect(h.status()).toMatchObject({ startOffset: 2, totals: { accepted: 0, failed: 0, lost: 0 } });
});

it("cleared records are neither lost nor dead, whether delayed, locked or unread (SP6)", () => {
  const h = new Harness([6], { hasDeadLetterTopic: true });
  const jobs = h.receive(3);
  h.settle(jobs[0], release(500));
  h.partition.advanceLogStart(5, 4);
  h.settle(jobs[1], release(500));
  h.pass(30_000);
  expect(h.status()).toMatchObject({ startOffset: 5, archiving: 0, totals: { failed: 0, lost: 1 } });
});
