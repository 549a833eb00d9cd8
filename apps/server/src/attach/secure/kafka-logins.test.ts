import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import { LoginLimiter } from "@vitrine/security";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { UNREPORTED } from "./kafka-access.ts";
import { KafkaAccounts } from "./kafka-accounts.ts";
import { kafkaAuthentication } from "./kafka-authentication.ts";
import type { KafkaLogin, LoginFailure } from "./kafka-login.ts";
import { KafkaLogins, LOGINS_MAX, LOGINS_PER_USER_MAX } from "./kafka-logins.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp() {
  const kafka = { failure: null as LoginFailure | null, openEngines: 0 };
  const body = { topics: [], groups: [], transactionStates: [], clusterAuthorizedOperations: UNREPORTED };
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
  const accounts = new KafkaAccounts(logins, "PLAIN");
  const site = { clusterId: "c", pathPrefix: "", secret: "s".repeat(32) };
  const security = kafkaAuthentication({ ...site, accounts, logins, limiter: new LoginLimiter(), logger: () => {} });
  const authenticate = async (authorization: string) => {
    const request = { method: "GET", headers: { authorization }, socket: { remoteAddress: "127.0.0.1" } };
    return security.authenticate(request as Parameters<typeof security.authenticate>[0]);
  };
  const statusOfToken = async (sub: string) => {
    const result = await authenticate(
      `Bearer a.${Buffer.from(JSON.stringify({ sub, exp: 2 ** 33 })).toString("base64url")}.c`,
    );
    return "problem" in result ? result.problem.status : 200;
  };
  return { kafka, logins, accounts, admit, authenticate, statusOfToken };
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

test("parallel requests with a new token count as one attempt", async () => {
  const { statusOfToken } = setUp();
  const statuses = await Promise.all(Array.from({ length: 30 }, () => statusOfToken("robot")));
  expect(new Set(statuses)).toEqual(new Set([200]));
});

test("tokens that could not be checked count against their address, and leave room for passwords", async () => {
  const { kafka, admit, statusOfToken } = setUp();
  const forged = Array.from({ length: LOGINS_MAX }, (_, index) => admit(`forged ${index}`, "token", Infinity));
  const password = admit("alice");
  await Promise.all(forged);
  expect(await password).not.toHaveProperty("failure");
  kafka.failure = { failure: "unavailable", reason: "" };
  for (let index = 0; index < 100; index++) expect(await statusOfToken(`user ${index}`)).toBe(503);
  expect(await statusOfToken("another")).toBe(429);
});

test("a request never gets the login of another password for the same name", async () => {
  const { logins, accounts, authenticate } = setUp();
  const own = `Basic ${btoa("shared:own")}`;
  await authenticate(own);
  const loginOf = accounts.loginOf.bind(accounts);
  // The caller's password is accepted again while the login is being checked.
  vi.spyOn(accounts, "loginOf").mockImplementation(async (user) => {
    const login = await loginOf(user);
    await accounts.verifyPassword("shared", "own");
    return login;
  });
  for (let delay = 0; delay < 10; delay++) {
    for (const password of ["other", "own"]) await accounts.verifyPassword("shared", password);
    const other = accounts.verifyPassword("shared", "other");
    for (let tick = 0; tick < delay; tick++) await Promise.resolve();
    const [result] = await Promise.all([authenticate(own), other]);
    if (!("problem" in result)) expect(logins.of(result.principal)?.credentials.sasl).toMatchObject({ secret: "own" });
  }
});

test("operations on the cluster that Kafka does not report are denied", async () => {
  const { permissions } = await setUp().admit("alice");
  expect(permissions.authorize("DESCRIBE", "CLUSTER", "kafka-cluster").isAllowed).toBe(false);
});
