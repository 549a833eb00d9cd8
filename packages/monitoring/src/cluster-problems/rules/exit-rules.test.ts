import { EXIT_LISTED_MS, type UnexpectedExits } from "@vitrine/core";
import { expect, test } from "vitest";
import { ExitRules } from "./exit-rules.ts";

const FIRST: UnexpectedExits = {
  process: { type: "gateway", id: "", name: "the gateway" },
  host: "kafka-a",
  hostNode: 1,
  count: 1,
  firstMs: 1_000,
  lastMs: 1_000,
  cause: "heap",
  detail: "FATAL ERROR",
  outputFile: null,
};
const SECOND: UnexpectedExits = { ...FIRST, count: 2, lastMs: 5_000, cause: "descriptors" };

test("a process is one warning until an hour after its last exit (PB110)", () => {
  const findingsAt = (nowMs: number) => [...new ExitRules().findings([SECOND, FIRST, SECOND], nowMs)];
  expect(findingsAt(SECOND.lastMs + EXIT_LISTED_MS - 1)).toMatchObject([
    {
      severity: "warning",
      title: "The gateway of node 1 on kafka-a ran out of file descriptors",
      evidence: [expect.stringContaining("2 times"), "FATAL ERROR"],
      nextStep: expect.stringContaining("ulimit -n"),
    },
  ]);
  expect(findingsAt(SECOND.lastMs + EXIT_LISTED_MS)).toEqual([]);
});

test("hosts that share a name are distinct, and a later release's cause is listed (PB110)", () => {
  const other = { ...FIRST, hostNode: 2, cause: "new" } as unknown as UnexpectedExits;
  expect(Array.from(new ExitRules().findings([FIRST, other], 2_000), ({ title }) => title)).toEqual([
    "The gateway of node 1 on kafka-a ran out of heap",
    "The gateway of node 2 on kafka-a exited after an error",
  ]);
});

test("a dismissal survives a restart, and ends with the next exit (PB110)", () => {
  const [rules, restarted] = [new ExitRules(), new ExitRules()];
  for (const finding of rules.findings([FIRST], 2_000)) finding.dismiss!();
  restarted.restore(rules.saved(2_000));
  expect([FIRST, SECOND].map((exits) => [...restarted.findings([exits], 6_000)].length)).toEqual([0, 1]);
  expect(restarted.saved(FIRST.lastMs + EXIT_LISTED_MS)).toEqual([]);
});

test("an exit that is dated in the future clears an hour after it was first seen (PB112)", () => {
  const [rules, exits] = [new ExitRules(), { ...FIRST, lastMs: 9e9 }];
  const counts = [0, EXIT_LISTED_MS - 1, EXIT_LISTED_MS].map((nowMs) => [...rules.findings([exits], nowMs)].length);
  expect(counts).toEqual([1, 1, 0]);
});
