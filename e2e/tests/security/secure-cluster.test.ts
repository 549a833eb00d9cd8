/** `vitrine up --secure` on one cluster: its files, its administrator, and that no secret reaches any output. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { Kafka, logLevel, type SASLOptions } from "kafkajs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type ReadyFile, type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";

const { run } = await commandLine(() => ({}));
const DECLARED = { name: "billing", password: "declared-secret-4711" };
const INIT = {
  topics: [{ name: "orders", records: [{ value: "one" }] }],
  users: [DECLARED],
  acls: [{ principal: "User:billing", resource_type: "TOPIC", resource_name: "orders", operation: "READ" }],
};

let cluster: RunningCluster;
beforeAll(async () => {
  const env = { VITRINE_INIT: JSON.stringify(INIT), VITRINE_SET_VITRINE_LOG_LEVEL: "debug" };
  cluster = await startCluster({ secure: true, args: ["--brokers", "1"], env });
});
afterAll(() => cluster?.stop());

const read = (...path: string[]) => readFileSync(join(cluster.dataDir, ...path), "utf8");
const lockedReady = () => (JSON.parse(read("cluster.lock")) as { ready: ReadyFile }).ready;
const withJson = (method: string, body: unknown): RequestInit => ({
  method,
  headers: { "content-type": "application/json" },
  body: typeof body === "string" ? body : JSON.stringify(body),
});

/** Resolves with the visible topics, or with the client's error message. */
async function kafkaLogin(sasl: SASLOptions): Promise<string> {
  const brokers = [cluster.bootstrapServers];
  const options = { connectionTimeout: 30_000, authenticationTimeout: 30_000, retry: { retries: 0 } };
  const admin = new Kafka({ brokers, ssl: true, sasl, ...options, logLevel: logLevel.NOTHING }).admin();
  try {
    await admin.connect();
    return (await admin.listTopics()).join();
  } catch (error) {
    return (error as Error).message;
  } finally {
    await admin.disconnect();
  }
}

test("only the owner can read the files with secrets", () => {
  const modeOf = (...path: string[]) => statSync(join(cluster.dataDir, ...path)).mode & 0o777;
  for (const directory of ["security", "logs", "broker-1"]) expect(modeOf(directory), directory).toBe(0o700);
  const files = readdirSync(join(cluster.dataDir, "security")).map((name) => join("security", name));
  for (const file of [...files, "cluster.lock", "cluster.json"]) expect(modeOf(file), file).toBe(0o600);
});

// It precedes the first accepted request to a service.
test("rejected requests create no topic, and a health check without credentials starts Connect", async () => {
  const { gateway, schema_registry: registry, connect, ksql } = cluster.ready;
  const topics = () => kafkaLogin({ mechanism: "scram-sha-256", ...cluster.security });
  const before = await topics();
  expect(before).not.toContain("connect-configs");
  const connectors = [`${connect}/connectors`, `${gateway}/services/connect/connectors`];
  for (const url of [...connectors, `${registry}/subjects`, `${ksql}/info`]) {
    expect((await waitFor(() => fetch(url), { what: url })).status, url).toBe(401);
    const foreign = { method: "POST", headers: { origin: "https://other.example" } };
    expect((await cluster.fetch(url, foreign)).status, url).toBe(403);
  }
  for (const url of connectors)
    expect((await cluster.as(DECLARED.name, DECLARED.password).fetch(url)).status, url).toBe(403);
  expect(await topics()).toBe(before);

  for (const url of [`${connect}/health`, `${ksql}/healthcheck`])
    await waitFor(async () => (await fetch(url)).status === 200, { what: url });
  expect(await topics()).toContain("connect-configs");
  expect(await cluster.json("/services/connect/connectors")).toEqual([]);
});

test("every HTTP port uses TLS and requires credentials", async () => {
  const { gateway, brokers, schema_registry: registry, connect } = cluster.ready;
  const urls = [`${gateway}/topics`, `${brokers[0]!.http}/topics`, `${registry}/subjects`, `${connect}/connectors`];
  await Promise.all(
    urls.map(async (url) => {
      expect(url).toMatch(/^https:/);
      // A service starts on its first connection, which on a busy machine outlasts the connect timeout of fetch.
      expect((await waitFor(() => fetch(url), { what: url })).status, url).toBe(401);
      expect((await cluster.fetch(url)).status, url).toBe(200);
    }),
  );
});

test.each([
  [{ request: "SaslAuthenticate", error: "SASL_AUTHENTICATION_FAILED", skip: 1 }, /injected by fault rule/],
  [{ request: "SaslHandshake", error: "UNSUPPORTED_SASL_MECHANISM" }, /does not support the requested SASL mechanism/],
  [{ request: "SaslHandshake", disconnect: "before" }, /Closed connection/],
  [{ request: "SaslAuthenticate", delay_ms: 1 }, /orders/],
  [{ request: "ApiVersions", error: "UNSUPPORTED_VERSION" }, /orders/],
])("FI16 the fault rule %o acts on a login", async (rule, outcome) => {
  await cluster.fetch("/faults", withJson("POST", { ...rule, times: 1 }));
  expect(await kafkaLogin({ mechanism: "scram-sha-256", ...cluster.security })).toMatch(outcome);
  expect(await (await cluster.fetch("/faults", { method: "DELETE" })).json()).toMatchObject({ faults: [{ hits: 1 }] });
});

test("the administrator logs in with both SCRAM mechanisms", async () => {
  for (const mechanism of ["scram-sha-256", "scram-sha-512"] as const)
    expect(await kafkaLogin({ mechanism, ...cluster.security })).toContain("orders");
});

test("IN9: a declared user has the declared ACLs and no others", async () => {
  const billing = cluster.as(DECLARED.name, DECLARED.password);
  expect(await billing.json("/topics/orders/records?offset=earliest")).toMatchObject({ records: [{ value: "one" }] });
  expect((await billing.fetch("/topics/orders/values", { method: "POST", body: "two" })).status).toBe(403);
});

test("logs, output, errors, events, the audit log and metrics contain no secret", async () => {
  const secrets = new Map([
    ["the administrator's password", cluster.security.password],
    ["the declared password", DECLARED.password],
    ["the start-up token", cluster.ready.token],
    ["the start-up ticket", cluster.security.ticket],
    ["the cluster secret", (JSON.parse(read("cluster.json")) as { securedSecret: string }).securedSecret],
    ["the CA's key", read("security", "cluster-ca.key").split("\n")[2]!],
    ["the node's key", read("security", "node-1.pem").split("\n")[2]!],
  ]);
  const secret = (name: string, value = `secret-${name.replaceAll(" ", "-")}-0815`) =>
    secrets.set(name, value).get(name)!;
  const texts = new Map<string, string>();
  const keep = async (name: string, status: number, sent: Promise<Response>) => {
    const response = await sent;
    const text = await response.text();
    expect(response.status, `${name}: ${text}`).toBe(status);
    texts.set(name, JSON.stringify([...response.headers]) + text);
  };
  const bearer = (token: string) => ({ headers: { authorization: `Bearer ${token}` } });

  const alice = await cluster.createUser("alice", { password: secret("user password"), role: "viewer" });
  const wrong = cluster.as("alice", secret("wrong password"));
  for (const user of [alice, wrong]) secret(`Basic header of ${user.password}`, user.authorization.slice(6));
  const created = async (path: string, body: object) =>
    secret(path, (await alice.json<{ token: string }>(path, withJson("POST", body))).token);
  const tokens = [await created("/tokens", { name: "ci" }), await created("/page-tokens", { topics: ["orders"] })];
  const signIn = (password: string) =>
    fetch(`${cluster.url}/session`, withJson("POST", { username: "alice", password }));
  secret("the session cookie", /=([^;]+)/.exec((await signIn(alice.password)).headers.getSetCookie()[0]!)![1]!);

  for (const [index, token] of tokens.entries()) {
    await keep(`read with token ${index}`, 200, cluster.fetch("/topics/orders/records", bearer(token)));
    await keep(`denied token ${index}`, 403, cluster.fetch("/topics/orders", { ...bearer(token), method: "DELETE" }));
  }
  await keep("invalid token", 401, cluster.fetch("/topics", bearer(secret("invalid token"))));
  await keep("wrong password", 401, wrong.fetch("/topics"));
  await keep("wrong password at the registry", 401, wrong.fetch(`${cluster.ready.schema_registry}/subjects`));
  await keep("failed sign-in", 401, signIn(wrong.password));
  await keep(
    "short password",
    422,
    cluster.fetch("/users/bob", withJson("PUT", { password: secret("short", "sh0rt#") })),
  );
  await keep("invalid JSON", 400, cluster.fetch("/users/bob", withJson("PUT", `{"password": ${secret("unquoted")}}`)));
  const failed = await kafkaLogin({ mechanism: "scram-sha-512", username: "alice", password: wrong.password });
  expect(failed).toMatch(/authentication failed/i);
  texts.set("failed Kafka login", failed);
  const config = { "connector.class": "JdbcSink", topics: "orders", "connection.password": secret("connector") };
  await keep(
    "invalid connector",
    400,
    cluster.fetch(`${cluster.ready.connect}/connectors/c/config`, withJson("PUT", config)),
  );

  const brokerMetrics = `${cluster.ready.brokers[0]!.http}/metrics`;
  const reports = [
    "/actions",
    "/cluster/events?from=earliest",
    "/cluster/history",
    "/denials",
    "/tokens",
    "/users",
    "/brokers/1/config",
  ];
  for (const path of [...reports, "/metrics", brokerMetrics]) await keep(path, 200, cluster.fetch(path));
  expect(texts.get("/actions")).toContain("alice");
  await waitFor(() => read("logs", "broker-1.log").includes("alice"), { what: "the failed login to be logged" });
  for (const name of readdirSync(join(cluster.dataDir, "logs"))) texts.set(name, read("logs", name));
  texts.set("the output of up", cluster.output).set("broker.json", read("broker-1", "broker.json"));
  texts.set("status", (await run(["status", "--json", "--data-dir", cluster.dataDir])).stdout);
  expect(texts.get("status")).toContain(cluster.url);
  expect(texts.get("status")).toMatch(/"subject":"CN=node-1","expires":"\d{4}-/);

  // JSON errors quote only the first characters of their input.
  secret("the start of the unquoted password", secrets.get("unquoted")!.slice(0, 10));
  const leaks = [...texts].flatMap(([source, text]) =>
    [...secrets].filter(([, value]) => text.includes(value)).map(([name]) => `${name} in ${source}`),
  );
  expect(leaks).toEqual([]);
});

test("a changed password is no longer reported, and reset-password replaces it while the cluster runs", async () => {
  const [stolen, other] = await Promise.all(
    [cluster, cluster.as(DECLARED.name, DECLARED.password)].map(async (user) => {
      const { token } = await user.json<{ token: string }>("/tokens", withJson("POST", { name: "before-reset" }));
      return { headers: { authorization: `Bearer ${token}` } };
    }),
  );
  await cluster.fetch("/users/admin", withJson("PUT", { password: "changed-password" }));
  await waitFor(() => lockedReady().security?.password === undefined, { what: "the old password to be withdrawn" });

  expect((await cluster.fetch("/topics", stolen)).status).toBe(200);

  const reset = await run(["reset-password", "--data-dir", cluster.dataDir]);
  expect(reset).toMatchObject({ code: 0, stdout: expect.stringContaining("The running cluster has applied it") });
  const { password } = lockedReady().security!;
  expect(reset.stdout).not.toContain(password);
  expect((await cluster.as("admin", password).fetch("/users")).status).toBe(200);
  expect((await cluster.as("admin", "changed-password").fetch("/users")).status).toBe(401);
  expect((await cluster.fetch("/topics", stolen)).status).toBe(401);
  expect((await cluster.fetch("/topics", other)).status).toBe(200);
  for (const file of ["client.properties", "librdkafka.properties", "curl.conf"])
    expect(read("security", file)).toContain(password);
});
