/** PB17 with several transactions, topics and partitions at once. */
import { expect, test } from "vitest";
import type { Finding } from "./finding.ts";
import { blockedBy, TransactionRules } from "./transaction-rules.ts";

const textsOf = ({ evidence }: Pick<Finding, "evidence">) =>
  evidence.map((line) => (typeof line === "string" ? line : line.text));

test("a hold belongs to its transaction and to its topic, and is dated by its own start", () => {
  const holds = [
    { topic: "orders", p: 1, lso: 10, hw: 13, sinceS: 2, id: "a" },
    { topic: "audit", p: 0, lso: 20, hw: 25, sinceS: 1, id: "a" },
    { topic: "orders", p: 2, lso: 30, hw: 37, sinceS: 3, id: "b" },
    { topic: "audit", p: 4, lso: 40, hw: 49, sinceS: 4, id: null },
    { topic: "orders", p: 0, lso: 50, hw: 51, sinceS: 5, id: "too young" },
  ];
  const rules = new TransactionRules();
  let findings: Finding[] = [];
  for (let second = 1; second <= 14; second++) {
    findings = [
      ...rules.findings(
        holds.filter(({ sinceS }) => sinceS <= second),
        1_000 * second,
      ),
    ];
    for (const hold of rules.unidentified()) hold.transactionalId = holds.find(({ lso }) => lso === hold.at.lso)!.id;
  }
  const lines = (...indexes: number[]) =>
    indexes
      .map((at) => holds[at]!)
      .map(({ topic, p, lso, hw }) => `${topic}-${p} is held at offset ${lso}, ${hw - lso} offsets before its end`);
  expect(findings.map((one) => [one.title, one.sinceMs, textsOf(one)])).toEqual([
    ["Transaction a is blocking read_committed consumers", 1_000, lines(0, 1)],
    ["Transaction b is blocking read_committed consumers", 3_000, lines(2)],
    ["Topic orders is blocked by an open transaction", 2_000, lines(0, 2)],
    ["Topic audit is blocked by a hanging transaction", 1_000, lines(1, 3)],
  ]);
  expect(findings[3]).toMatchObject({ nextStep: expect.stringContaining("audit-4"), causes: [] });
  const waitedFor = blockedBy([rules.holdOf("orders", 2)!, rules.holdOf("audit", 4)!]);
  expect([textsOf(waitedFor), waitedFor.nextStep]).toEqual([
    [expect.stringContaining("transaction b ")],
    expect.stringContaining("audit-4"),
  ]);
  expect([...rules.findings(holds.slice(2, 3), 15_000)].map(({ resource }) => resource.name)).toEqual(["b", "orders"]);
  expect(rules.holdOf("orders", 1)).toBeUndefined();
});

test.each([
  [[40], 10],
  [[40, 20], 30],
  [[20, 40], 30],
  [[2, 40, 60], 60],
])("after transactions of %j s, the next is reported after %d s", (earlier, reportedAfterS) => {
  const rules = new TransactionRules();
  let nowMs = 0;
  const isReported = (lso: number, afterS: number) =>
    [...rules.findings([{ topic: "orders", p: 0, lso, hw: 99 }], (nowMs += 1_000 * afterS))].length > 0;
  for (const [lso, seconds] of earlier.entries()) for (const afterS of [0, seconds]) isReported(lso, afterS);
  expect([0, reportedAfterS - 1, 1].map((afterS) => isReported(50, afterS))).toEqual([false, false, true]);
});
