import { expect, test } from "vitest";
import { LateTurns } from "./late-turns.ts";

test("B10 a session expires if the turn runs on time", () => {
  const turns = new LateTurns(250);
  expect([turns.isOver(3_000, 2_999), turns.isOver(3_000, 3_001), turns.isOver(null, 3_001)]).toEqual([
    false,
    true,
    false,
  ]);
});

test("B10 a controller that was paused grants a grace period before sessions expire", () => {
  const turns = new LateTurns(250);
  expect([turns.isOver(3_000, 5_000), turns.nextMs(3_000)]).toEqual([false, 5_500]);
  // An unread heartbeat extended the session, and the new deadline has no grace period.
  expect([turns.isOver(8_000, 5_001), turns.nextMs(8_000), turns.isOver(8_000, 8_000)]).toEqual([false, 8_000, true]);
  expect([turns.isOver(9_000, 11_000), turns.isOver(9_000, 11_499), turns.isOver(9_000, 13_000)]).toEqual([
    false,
    false,
    true,
  ]);
});
