import type { KafkaEngine } from "@vitrine/engine-kafka";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { KafkaLogin, LoginFailure } from "./kafka-login.ts";
import { KafkaLogins, LOGINS_MAX, LOGINS_PER_USER_MAX } from "./kafka-logins.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp() {
  const kafka = { failure: null as LoginFailure | null, openEngines: 0 };
  const body = { topics: [], groups: [], transactionStates: [], clusterAuthorizedOperations: 0 };
  const engine = {
    brokers: () => [{ id: 1, fenced: false }],
    call: async () => ({ ok: true, body }),
    onMetadata: () => () => {},
    close: () => kafka.openEngines--,
  };
  const logins = new KafkaLogins({
    check: async () => kafka.failure,
    async connect() {
      kafka.openEngines++;
      return engine as unknown as KafkaEngine;
    },
  });
  const admit = async (user: string, secret = "s", expiresMs: number | null = null) =>
    (await logins.admit({ user, fingerprint: `${user} ${secret}`, sasl: { user, secret }, expiresMs })) as KafkaLogin;
  return { kafka, logins, admit };
}

test("only equal credentials share a login, and a name alone finds none", async () => {
  const { logins, admit } = setUp();
  const [first, same, other] = await Promise.all([admit("alice"), admit("alice"), admit("alice", "other")]);
  expect(same).toBe(first);
  expect(other).not.toBe(first);
  expect(logins.of(first.principal)).toBe(first);
  expect(logins.of({ type: "User", name: "alice" })).toBeUndefined();
});

test("a stream that checks every second notices a revocation within 5 s, and its connections close", async () => {
  const { kafka, admit } = setUp();
  const login = await admit("alice");
  kafka.failure = { failure: "rejected", reason: "" };
  let seconds = 0;
  for (; login.isValid(); seconds++) await vi.advanceTimersByTimeAsync(1_000);
  expect(seconds).toBeLessThan(5);
  expect(kafka.openEngines).toBe(0);
});

test("in an outage, requests fail as unavailable, and streams last for a limited time", async () => {
  const { kafka, admit } = setUp();
  const login = await admit("alice");
  kafka.failure = { failure: "unavailable", reason: "" };
  await vi.advanceTimersByTimeAsync(5_000);
  expect(await admit("alice")).toBe(kafka.failure);
  expect(login.isValid()).toBe(true);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(login.isValid()).toBe(false);
  kafka.failure = null;
  await vi.advanceTimersByTimeAsync(1);
  expect(await admit("alice")).toBe(login);
});

test("a token's login ends when the token expires", async () => {
  const login = await setUp().admit("robot", "token", Date.now() + 500);
  await vi.advanceTimersByTimeAsync(500);
  expect(login.isValid()).toBe(false);
});

test("logins are limited for each user and in total, and idle ones are closed", async () => {
  const { kafka, admit } = setUp();
  for (let token = 0; token <= LOGINS_PER_USER_MAX; token++) await admit("robot", `token ${token}`);
  expect(kafka.openEngines).toBe(LOGINS_PER_USER_MAX);
  for (let user = LOGINS_PER_USER_MAX; user < LOGINS_MAX; user++) await admit(`user ${user}`);
  expect(await admit("late")).toMatchObject({ failure: "unavailable" });
  await vi.advanceTimersByTimeAsync(5_000);
  expect((await admit("late")).isValid()).toBe(true);
  expect(kafka.openEngines).toBe(LOGINS_MAX);
  await vi.advanceTimersByTimeAsync(70_000);
  expect(kafka.openEngines).toBe(0);
});
