import { LoginLimiter } from "@vitrine/security";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { memoryAccounts } from "../../test/memory-accounts.ts";
import { PasswordChecks } from "./password-checks.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp() {
  const memory = memoryAccounts();
  const log: string[] = [];
  const checks = new PasswordChecks(memory.accounts, new LoginLimiter(), (reason) => log.push(reason));
  const status = async (user: string, password: string, connection = {}, address = "10.0.0.1") => {
    const result = await checks.check({ user, password, address, connection });
    return "problem" in result ? result.problem.status : 200;
  };
  return { ...memory, log, status };
}

test("HA4: identical attempts share one check, which is cached for a minute or until the password changes", async () => {
  const { status, state, passwords } = setUp();
  const statuses = await Promise.all(Array.from({ length: 500 }, () => status("alice", "alice-password")));
  expect([new Set(statuses), await status("alice", "alice-password"), state.checks]).toEqual([new Set([200]), 200, 1]);
  expect(await status("alicea", "lice-password")).toBe(401);
  vi.advanceTimersByTime(60_000);
  expect([await status("alice", "alice-password"), state.checks]).toEqual([200, 3]);
  passwords.set("alice", "another");
  expect(await status("alice", "alice-password")).toBe(401);
});

test("HA4: two checks run at a time, and the queue is bounded", async () => {
  const { status, accounts } = setUp();
  const gate = Promise.withResolvers<null>();
  const verify = vi.spyOn(accounts, "verifyPassword").mockReturnValue(gate.promise);
  const waiting = Array.from({ length: 200 }, (_, index) => status(`user${index}`, "x", {}, `10.0.1.${index}`));
  expect([await status("alice", "alice-password"), verify.mock.calls.length]).toEqual([503, 2]);
  gate.resolve(null);
  expect(new Set(await Promise.all(waiting))).toEqual(new Set([401]));
  verify.mockRestore();
  expect(await status("alice", "alice-password")).toBe(200);
});

test("HA4: a password that changes during its check is rejected, and a failed check gives 503", async () => {
  const { status, accounts, passwords } = setUp();
  const pending = status("alice", "alice-password");
  passwords.delete("alice");
  expect(await pending).toBe(401);
  vi.spyOn(accounts, "verifyPassword").mockRejectedValueOnce(new Error("unreachable"));
  expect([await status("bob", "bob-password"), await status("bob", "bob-password")]).toEqual([503, 200]);
});

test("HA5: a blocked caller cannot test guesses against the cache, even over a shared connection", async () => {
  const { status } = setUp();
  const [own, shared] = [{}, {}];
  for (const connection of [own, shared]) expect(await status("alice", "alice-password", connection)).toBe(200);
  for (let guess = 0; guess < 10; guess++) expect(await status("alice", `guess${guess}`)).toBe(401);
  expect(await status("alice", "alice-password")).toBe(429);
  expect([await status("alice", "guess", shared), await status("alice", "alice-password", shared)]).toEqual([429, 429]);
  expect([await status("alice", "alice-password", own), await status("bob", "bob-password")]).toEqual([200, 200]);
  vi.advanceTimersByTime(2_000);
  expect(await status("alice", "alice-password")).toBe(200);
});

test("HA3: the log names neither a password nor an unknown user", async () => {
  const { status, log } = setUp();
  await status("alice", "guess");
  await status("alice-password", "");
  expect(log).toEqual(["wrong password for alice", "wrong user name or password"]);
});

test("AC22: retries of the new password before a change, and of the old one after it, block no login", async () => {
  const { status, passwords } = setUp();
  for (let retry = 0; retry < 50; retry++) expect(await status("alice", "new")).not.toBe(200);
  expect(await status("alice", "alice-password")).toBe(200);
  passwords.set("alice", "new");
  for (let retry = 0; retry < 50; retry++) {
    expect(await status("alice", "alice-password")).not.toBe(200);
    expect(await status("alice", "new")).toBe(200);
  }
});
