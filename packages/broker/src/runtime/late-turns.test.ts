import { expect, test } from "vitest";
import { LateTurns } from "./late-turns.ts";

test("B10 a session expires if the turn runs on time", () => {
  const turns = new LateTurns(250);
  expect([turns.isExpired(3_000, 2_999), turns.isExpired(3_000, 3_001), turns.isExpired(null, 3_001)]).toEqual([
    false,
    true,
    false,
  ]);
});

test("B10 a controller that was paused grants a grace period before sessions expire", () => {
  const turns = new LateTurns(250);
  expect([turns.isExpired(3_000, 5_000), turns.nextMs(3_000)]).toEqual([false, 5_500]);
  // An unread heartbeat extended the session, and the new deadline has no grace period.
  expect([turns.isExpired(8_000, 5_001), turns.nextMs(8_000), turns.isExpired(8_000, 8_000)]).toEqual([
    false,
    8_000,
    true,
  ]);
  expect([turns.isExpired(9_000, 11_000), turns.isExpired(9_000, 11_499), turns.isExpired(9_000, 13_000)]).toEqual([
    false,
    false,
    true,
  ]);
});
