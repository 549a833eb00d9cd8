import { expect, it } from "vitest";
import { OVERDUE_MS_MAX } from "../../src/share-partition/index.ts";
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

it("SP72 SP73 a delayed record is retained across deliveries and leaders, until it is overdue", () => {
  const h = new Harness([3], { hasDeadLetterTopic: true });
  const retained = () => h.partition.retainedOffset(3, h.now);
  h.settle(h.receive(1)[0], release(500));
  expect(retained()).toBe(0);
  h.pass(500);
  const [receipt] = h.receive(1);
  expect(retained()).toBe(0);
  h.settle(receipt, { type: "return" });
  h.write();
  h.changeLeader();
  h.pass(OVERDUE_MS_MAX - 1);
  expect([retained(), h.partition.archivingOffset]).toEqual([0, Infinity]);
  h.pass(1);
  expect([retained(), h.partition.archivingOffset, retained()]).toEqual([0, 0, 3]);
});

it("SP6 a delayed record that is deleted becomes a dead letter", () => {
  const h = new Harness([2], { hasDeadLetterTopic: true });
  h.settle(h.receive(1)[0], release(500));
  h.partition.advanceLogStart(2);
  expect(h.status()).toMatchObject({ archiving: 1, totals: { failed: 1, lost: 1 } });
});
