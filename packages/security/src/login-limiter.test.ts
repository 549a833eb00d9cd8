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
