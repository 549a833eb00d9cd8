import { setTimeout as sleep } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { afterFile, beginFile } from "./file-cleanup.ts";

test("a file leaves no fake timers, spies, global stubs or environment changes", async () => {
  const state = () => ({ setTimeout, fetch, random: Math.random, env: { ...process.env } });
  const before = state();
  const endFile = beginFile();
  vi.useFakeTimers().stubGlobal("fetch", null);
  vi.spyOn(globalThis, "setTimeout");
  vi.spyOn(Math, "random");
  process.env["VITRINE_LEFTOVER"] = "1";
  delete process.env["VITEST"];
  await endFile();
  expect(state()).toEqual(before);
});

test("a file's timers do not fire after it", async () => {
  const fired: string[] = [];
  const endFile = beginFile();
  setTimeout(() => fired.push("timeout"), 1);
  setInterval(() => fired.push("interval"), 1);
  void sleep(1).then(() => fired.push("sleep"));
  await endFile();
  // Timers of one duration fire in order.
  await sleep(1);
  expect(fired).toEqual([]);
});

test("a harness's cleanup runs once, after the file that registered it", async () => {
  const closed: string[] = [];
  for (const file of ["first", "second"]) {
    const endFile = beginFile();
    afterFile(() => closed.push(file));
    await endFile();
  }
  expect(closed).toEqual(["first", "second"]);
});
