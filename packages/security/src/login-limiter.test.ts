import { expect, test } from "vitest";
import { LoginLimiter } from "./login-limiter.ts";

const admitted = (count: number, begin: (attempt: number) => number) =>
  Array.from({ length: count }, (_, attempt) => begin(attempt)).filter((waitMs) => waitMs === 0).length;

test("AC20 failures are limited per user and address, per address, and per user", () => {
  const limiter = new LoginLimiter();
  expect(admitted(50, () => limiter.begin("alice", "a", 0))).toBe(10);
  expect([limiter.begin("alice", "a", 500), limiter.begin("alice", "a", 2_000)]).toEqual([1_500, 0]);
  expect(admitted(500, (attempt) => limiter.begin(`user${attempt}`, "b", 0))).toBe(100);
  expect(admitted(500, (attempt) => limiter.begin("bob", `address${attempt}`, 0))).toBe(100);
});

test("AC21 successful logins are free, and others' failures do not lock out a known client", () => {
  const limiter = new LoginLimiter();
  const logIn = () => {
    const waitMs = limiter.begin("alice", "home", 0);
    limiter.succeeded("alice", "home");
    return waitMs;
  };
  expect(admitted(500, logIn)).toBe(500);
  admitted(500, (attempt) => limiter.begin("alice", `address${attempt}`, 0));
  admitted(500, (attempt) => limiter.begin(`user${attempt}`, "home", 0));
  expect(logIn()).toBe(0);
  expect(limiter.begin("alice", "elsewhere", 0)).toBeGreaterThan(0);
});

test("AC22 a repeated wrong password counts once, and works as soon as it is correct", () => {
  const limiter = new LoginLimiter();
  const fail = (password: string) => {
    const waitMs = limiter.begin("alice", "a", 0, password);
    if (waitMs === 0) limiter.failed("a", password);
    return waitMs;
  };
  expect(admitted(500, () => fail("old"))).toBe(11);
  expect(admitted(500, (attempt) => fail(`guess${attempt}`))).toBe(9);
  const logIn = () => {
    const waitMs = limiter.begin("alice", "a", 2_000, "old");
    limiter.succeeded("alice", "a", "old");
    return waitMs;
  };
  expect(admitted(50, logIn)).toBe(50);
});

test.each([
  { rule: "AC23", clients: 9, isRotated: false },
  { rule: "AC24", clients: 400, isRotated: true },
])("$rule $clients clients that retry an old password never delay the new one", ({ clients, isRotated }) => {
  const limiter = new LoginLimiter();
  if (isRotated) limiter.passwordChanged("alice", 0);
  let retriesMs = Array.from({ length: clients }, () => 0);
  for (let nowMs = 0; nowMs < 120_000; nowMs += 100) {
    retriesMs = retriesMs.map((retryMs) => {
      if (retryMs > nowMs) return retryMs;
      const decision = limiter.proof("alice", "a", false, nowMs);
      return nowMs + ("holdMs" in decision ? decision.holdMs : 0);
    });
    expect(limiter.proof("alice", "a", true, nowMs)).toEqual({ holdMs: 0 });
  }
});

test("AC23 AC24 a guesser that does not wait is limited, and a rotation's allowance ends", () => {
  const limiter = new LoginLimiter();
  const guess = (user: string, nowMs: number) => Number("waitMs" in limiter.proof(user, "a", false, nowMs));
  const guesses = (user: string, nowMs: number) => admitted(1_000, () => guess(user, nowMs));
  for (const user of ["bob", "carol"]) limiter.passwordChanged(user, 0);
  expect([guesses("alice", 0), guesses("alice", 2_000)]).toEqual([20, 1]);
  expect(limiter.proof("alice", "a", true, 2_000)).toEqual({ waitMs: 2_000 });
  expect(limiter.begin("alice", "a", 2_000)).toBe(0);
  expect([guesses("bob", 2_000), guesses("bob", 3_000)]).toEqual([520, 20]);
  expect(admitted(100_000, (attempt) => guess("carol", attempt * 50))).toBe(100_000);
  expect([guesses("carol", 6_000_000), guesses("bob", 86_400_000)]).toEqual([20, 20]);
});
