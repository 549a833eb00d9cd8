import { expect, test } from "vitest";
import { ContainedErrors } from "./index.ts";

function contained() {
  const at = { nowMs: 0 };
  const lines: string[] = [];
  const untold: unknown[] = [];
  const errors = new ContainedErrors({
    nowMs: () => at.nowMs,
    logger: (_level, message, fields) => {
      lines.push(message);
      untold.push(fields["untold"]);
    },
  });
  return { at, errors, lines, untold };
}

const fail = (text: string) => () => {
  throw new TypeError(text);
};

test("an error is contained, logged with its context and stack, and counted by kind", () => {
  const { errors, lines } = contained();
  expect(errors.run("view", "the view groups", () => 7)).toBe(7);
  expect(errors.run("view", "the view groups", fail("push is no function"))).toBeUndefined();
  errors.take("metric", "vitrine_topics", Object.create(null));
  expect(lines).toEqual([
    "unexpected error in the view groups: TypeError: push is no function",
    "unexpected error in vitrine_topics: a value that cannot be converted to a string was thrown",
  ]);
  expect([...errors.counts]).toEqual([
    ["view", 1],
    ["metric", 1],
  ]);
});

test("each error is logged once a minute with a suppressed count, up to twenty distinct errors", () => {
  const { at, errors, lines, untold } = contained();
  for (let round = 0; round < 1_000; round++) errors.run("view", "a view", fail("again"));
  expect(lines).toHaveLength(1);
  at.nowMs = 60_000;
  errors.run("view", "a view", fail("again"));
  expect(untold).toEqual([0, 999]);
  for (let round = 0; round < 1_000; round++) errors.run("view", `the view group:${round}`, fail("x".repeat(10_000)));
  expect(lines).toHaveLength(21);
  expect(Math.max(...lines.map((line) => line.length))).toBeLessThan(1_100);
  expect(errors.counts.get("view")).toBe(2_001);
});
