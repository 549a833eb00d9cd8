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
])(
  "$rule $clients clients, 9 on each host, that retry an old password never delay the new one",
  ({ clients, isRotated }) => {
    const limiter = new LoginLimiter();
    if (isRotated) limiter.passwordChanged("alice", 0);
    let retriesMs = Array.from({ length: clients }, () => 0);
    for (let nowMs = 0; nowMs < 120_000; nowMs += 100) {
      retriesMs = retriesMs.map((retryMs, client) => {
        if (retryMs > nowMs) return retryMs;
        const decision = limiter.proof("alice", `host ${Math.floor(client / 9)}`, false, nowMs);
        return nowMs + ("holdMs" in decision ? decision.holdMs : 0);
      });
      for (const address of ["host 0", `new host ${nowMs}`])
        expect(limiter.proof("alice", address, true, nowMs)).toEqual({ holdMs: 0 });
    }
  },
);

test.each([false, true])("AC23 AC24 one address guesses at the same rate (password changed: %s)", (isRotated) => {
  const limiter = new LoginLimiter();
  const guess = (user: string, address: string, nowMs: number) =>
    Number("waitMs" in limiter.proof(user, address, false, nowMs));
  const users = Array.from({ length: 1_000 }, (_, index) => `user ${index}`);
  if (isRotated) for (const user of ["alice", ...users]) limiter.passwordChanged(user, 0);
  expect([0, 2_000].map((nowMs) => admitted(1_000, () => guess("alice", "a", nowMs)))).toEqual([20, 1]);
  expect(limiter.proof("alice", "a", true, 2_000)).toEqual({ waitMs: 2_000 });
  expect(limiter.begin("alice", "a", 2_000)).toBe(0);
  expect(admitted(1_000, (attempt) => guess(users[attempt]!, "b", 0))).toBe(200);
});

test("AC24 a rotation's allowance for many addresses ends", () => {
  const limiter = new LoginLimiter();
  const guess = (user: string, attempt: number, nowMs: number) =>
    Number("waitMs" in limiter.proof(user, `host ${attempt % 1_000}`, false, nowMs));
  const guesses = (user: string, nowMs: number) => admitted(1_000, (attempt) => guess(user, attempt, nowMs));
  for (const user of ["bob", "carol"]) limiter.passwordChanged(user, 0);
  expect([guesses("alice", 0), guesses("bob", 0), guesses("bob", 1_000)]).toEqual([120, 620, 21]);
  expect(admitted(100_000, (attempt) => guess("carol", attempt, attempt * 50))).toBe(100_000);
  expect([guesses("carol", 6_000_000), guesses("bob", 86_400_000)]).toEqual([120, 120]);
});

test("repeats have their own limit per address, and one that succeeds refunds no guess (AC22)", () => {
  const limiter = new LoginLimiter();
  const repeat = (address: string, password: string) => {
    limiter.failed(address, password);
    return limiter.begin("alice", address, 0, password);
  };
  expect(["a", "b"].map((address) => admitted(500, (attempt) => repeat(address, `old${attempt}`)))).toEqual([100, 100]);
  expect(admitted(50, () => limiter.begin("alice", "a", 0))).toBe(10);
  limiter.succeeded("alice", "a", "old0");
  expect(limiter.begin("alice", "a", 0)).toBe(2_000);
});

test("a correct proof makes its client known, and each address has its own limit (AC20, AC21)", () => {
  const limiter = new LoginLimiter();
  limiter.proof("alice", "home", true, 0);
  admitted(500, (attempt) => limiter.begin(`user${attempt}`, "home", 0));
  expect([limiter.begin("alice", "home", 0), limiter.begin("bob", "home", 0), limiter.begin("bob", "b", 0)]).toEqual([
    0, 200, 0,
  ]);
  expect(admitted(50, (attempt) => limiter.begin("x".repeat(256) + attempt, "c", 0))).toBe(10);
});
