import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { firstOf } from "./pause.ts";

test("IO7 a wait ends with the first result or an abort, and removes its listener", async () => {
  const ending = new AbortController();
  const never = new Promise<string>(() => undefined);
  expect(await firstOf([never, Promise.resolve("came")], ending.signal)).toBe("came");
  await expect(firstOf([never, Promise.reject(new Error("broke"))], ending.signal)).rejects.toThrow("broke");
  const waiting = firstOf([never], ending.signal);
  expect(getEventListeners(ending.signal, "abort")).toHaveLength(1);
  ending.abort();
  expect(await waiting).toBeNull();
  expect(getEventListeners(ending.signal, "abort")).toHaveLength(0);
  expect(await firstOf([Promise.resolve("late")], ending.signal)).toBeNull();
});
