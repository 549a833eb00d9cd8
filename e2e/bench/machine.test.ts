import { expect, test } from "vitest";
import { describeOtherWork, thisMachine } from "./machine.ts";

test("a machine counts as quiet once the previous benchmark's work has ended", async () => {
  const samples = [1.9, 0.7, 0.05, 2];
  const machine = await thisMachine(async () => samples.shift()!);
  expect(machine.busyCores).toBe(0.05);
  expect(describeOtherWork(machine)).toBeNull();
});

test("a machine that stays busy is reported with its load and the limit", async () => {
  expect(describeOtherWork(await thisMachine(async () => 0.5))).toBe("other work uses 0.5 cores, and the limit is 0.2");
});
