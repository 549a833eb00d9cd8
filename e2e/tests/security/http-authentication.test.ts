/** Authentication on the gateway's and the brokers' HTTP ports of a secured cluster, with a real OIDC provider. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { type CreatedApiToken, type SessionReply, WS_SUBPROTOCOL } from "@vitrine/api";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import kafkajs from "kafkajs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { WebSocket } from "ws";
import {
  type RunningCluster,
  startCluster,
  trustCertificates,
  type UserClient,
  waitFor,
} from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { type OidcProvider, startOidcProvider } from "../../fixtures/http/oidc-provider.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

type Headers = Record<string, string>;

const directory = mkdtempSync(join(tmpdir(), "vitrine-oidc-"));
let provider: OidcProvider;
let cluster: RunningCluster;
let alice: UserClient;
let ports: string[];
/** None of these may appear in a log. */
const secrets: string[] = [];

beforeAll(async () => {
  const authority = await createAuthority("Company root");
  const { key, certificate: cert } = await issueCertificate(authority, { commonName: "sso", hosts: ["localhost"] });
  const caFile = join(directory, "ca.pem");
  writeFileSync(caFile, authority.certificate);
  trustCertificates(caFile);
  const groups = new Map(["deploy", "erin"].map((name) => [name, ["platform"]]));
  provider = await startOidcProvider(["billing", "admin", "deploy"], {
    groups,
    tls: { key, cert },
    requiresBasic: true,
  });
  const env = {
    ...provider.env,
    VITRINE_SET_VITRINE_OIDC_SSL_TRUSTSTORE_LOCATION: caFile,
    VITRINE_SET_VITRINE_OIDC_OPERATOR_GROUPS: "platform",
  };
  cluster = await startCluster({ secure: true, env });
  ports = [cluster.url, ...cluster.ready.brokers.map(({ http }) => http)];
  for (const topic of ["orders", "payroll"])
    await cluster.fetch(`/topics/${topic}/values`, { method: "POST", body: "a" });
  alice = await cluster.createUser("alice", { role: "operator" });
  secrets.push(alice.password, cluster.security.password, provider.clientSecret);
  await everywhere("/topics/orders", { authorization: alice.authorization }, 200);
});
afterAll(async () => {
  await cluster?.stop();
  await provider?.stop();
  rmSync(directory, { recursive: true });
});

async function send(method: string, path: string, headers: Headers, body?: object) {
  const init = { method, headers, redirect: "manual", ...(body && { body: JSON.stringify(body) }) } as const;
  const response = await fetch(new URL(path, cluster.url), init);
  const cookies = response.headers.getSetCookie().map((cookie) => cookie.split(";")[0]!);
  const session = { cookie: cookies.filter((cookie) => !cookie.endsWith("=")).join("; "), origin: cluster.url };
  return { status: response.status, headers: response.headers, text: await response.text(), session };
}

/** Brokers apply a change shortly after the gateway. */
async function everywhere(path: string, headers: Headers, status: number): Promise<void> {
  for (const port of ports)
    await waitFor(async () => (await send("GET", port + path, headers)).status === status, {
      what: `${status} from ${port}${path}`,
    });
}

async function userOf(headers: Headers) {
  return (JSON.parse((await send("GET", "/session", headers)).text) as SessionReply).security?.user;
}

async function issue(path: string, authorization: string, body: object) {
  const { status, text } = await send("POST", path, { authorization }, body);
  expect(status, text).toBe(201);
  const created = JSON.parse(text) as CreatedApiToken;
  secrets.push(created.token);
  return { ...created, authorization: `Bearer ${created.token}` };
}

describeWith(installed("curl"), "curl", () => {
  test("is challenged on every port, and is accepted with a password", async () => {
    const curl = async (...args: string[]) =>
      (await promisify(execFile)("curl", ["-si", "--noproxy", "*", "--cacert", cluster.security.ca_file, ...args]))
        .stdout;
    const urls = ports.map((port) => `${port}/topics/orders`);
    const responses = await curl("--anyauth", "-u", `alice:${alice.password}`, ...urls);
    expect(responses.match(/^HTTP\/1.1 \d+/gm)).toEqual(ports.flatMap(() => ["HTTP/1.1 401", "HTTP/1.1 200"]));
  });
});

test("the gateway reads the brokers' feeds, and lists their https addresses", async () => {
  const brokers = async () =>
    (await alice.json<{ data: { http: string; heard_ms_ago: number | null }[] }>("/brokers")).data;
  expect((await brokers()).map(({ http }) => http)).toEqual(ports.slice(1));
  const hasContact = async () => (await brokers()).every((broker) => broker.heard_ms_ago !== null);
  await waitFor(hasContact, { what: "every broker's feed" });
});

test("the start-up ticket signs in the administrator", async () => {
  const { session, headers } = await send("GET", `/?ticket=${cluster.security.ticket}`, {});
  expect(headers.get("set-cookie")).toMatch(/^__Host-.*; Secure/);
  expect(JSON.parse((await send("GET", "/session", session)).text)).toMatchObject({
    control: true,
    security: { sign_in: ["password", "oidc"], user: { principal: "User:admin", method: "session", super_user: true } },
  });
});

test("API tokens and page tokens work on every port, within their scope, until they are revoked", async () => {
  const api = await issue("/tokens", alice.authorization, { name: "shop" });
  const page = await issue("/page-tokens", api.authorization, { topics: ["orders"] });
  await everywhere("/topics/orders/records", { authorization: page.authorization }, 200);
  await everywhere("/topics/payroll/records", { authorization: page.authorization }, 403);
  await everywhere("/topics/payroll/records", { authorization: api.authorization }, 200);
  const socket = new WebSocket(`${ports[1]}/v1/ws`, [`vitrine.bearer.${page.token}`, WS_SUBPROTOCOL]);
  await once(socket, "open");
  expect(socket.protocol).toBe(WS_SUBPROTOCOL);
  socket.terminate();
  expect((await alice.fetch(`/tokens/${api.id}`, { method: "DELETE" })).status).toBe(204);
  for (const { authorization } of [api, page]) await everywhere("/topics/orders", { authorization }, 401);
});

test("a session's requests are forwarded to the broker that hosts its member or leads the partition", async () => {
  const { session } = await send("POST", "/session", {}, { username: "alice", password: alice.password });
  secrets.push(session.cookie.split("=")[1]!);
  const { authorization } = alice;
  const joined = await send("POST", `${ports[1]}/groups/g/members`, { authorization }, { topics: ["orders"] });
  const { member } = JSON.parse(joined.text) as { member: string };
  const left = await send("DELETE", `/groups/g/members/${member}`, session);
  expect([left.status, left.headers.get("vitrine-served-by")]).toEqual([200, "broker 1"]);
  const trace = await send("GET", "/topics/orders/partitions/0/trace?wait=1ms", session);
  expect([trace.status, trace.text]).toEqual([200, expect.stringContaining('"nothing"')]);
});

test("a user without ACLs changes their password, which the audit log attributes to them", async () => {
  const bob = await cluster.createUser("bob");
  const change = { current_password: bob.password, password: "the second password" };
  secrets.push(bob.password, change.password);
  const token = await issue("/tokens", bob.authorization, { name: "kept" });
  expect((await send("PUT", "/session/password", { authorization: bob.authorization }, change)).status).toBe(204);
  expect((await bob.fetch("/topics")).status).toBe(401);
  expect((await cluster.as("bob", change.password).fetch("/topics")).status).toBe(200);
  const { data } = await cluster.json<{ data: unknown[] }>("/actions");
  const byBob = data.map((action) => JSON.stringify(action)).filter((action) => action.includes('"User:bob"'));
  expect(byBob.join()).toMatch(/alter-user-scram-credentials/);
  expect(byBob.join()).toMatch(/alter-api-tokens/);
  await cluster.fetch("/users/bob", { method: "DELETE" });
  await everywhere("/topics", { authorization: token.authorization }, 401);
});

test("failed logins are limited, while a signed-in browser and other users keep working", async () => {
  const { password } = await cluster.createUser("target");
  const signIn = (guess: string) => send("POST", "/session", {}, { username: "target", password: guess });
  const { session } = await signIn(password);
  secrets.push("wrong-guess");
  const guesses = await Promise.all(Array.from({ length: 30 }, (_, index) => signIn(`wrong-guess-${index}`)));
  expect(new Set(guesses.map(({ status }) => status))).toEqual(new Set([401, 429]));
  expect(guesses.find(({ status }) => status === 429)!.headers.get("retry-after")).toMatch(/^[12]$/);
  expect([(await send("GET", "/topics", session)).status, (await alice.fetch("/topics")).status]).toEqual([200, 200]);
});

test("a provider's JWT is accepted on every port, unless it is for another audience or names the administrator", async () => {
  const jwt = async (client: string, audience?: string) => {
    const token = await provider.accessToken(client, audience);
    secrets.push(token);
    return { authorization: `Bearer ${token}` };
  };
  const billing = await jwt("billing");
  await everywhere("/topics", billing, 200);
  expect(await userOf(billing)).toMatchObject({ principal: "User:billing", method: "oidc" });
  for (const headers of [await jwt("billing", "urn:other"), await jwt("admin")])
    expect((await send("GET", "/topics", headers)).status).toBe(401);
});

test("OIDC sign-in succeeds once, in the browser that began it, and not as the administrator", async () => {
  const begin = async (user: string, next = "/c/topics") => {
    const { headers, session } = await send("GET", `/oidc/login?next=${encodeURIComponent(next)}`, {});
    return { callback: await provider.signIn(headers.get("location")!, user), browser: { cookie: session.cookie } };
  };
  const outcome = async (callback: string, browser: Headers) => {
    const { headers, session } = await send("GET", callback, browser);
    return [headers.get("location"), (await userOf(session))?.principal];
  };
  const [carol, dave, admin] = [await begin("carol"), await begin("dave", "//other.test"), await begin("admin")];
  const failed = ["/#oidc-failed", undefined];
  expect(await outcome(carol.callback, {})).toEqual(failed);
  expect(await outcome(carol.callback, dave.browser)).toEqual(failed);
  expect(await outcome(carol.callback, carol.browser)).toEqual(["/c/topics", "User:carol"]);
  expect(await outcome(carol.callback, carol.browser)).toEqual(failed);
  expect(await outcome(dave.callback, dave.browser)).toEqual(["/", "User:dave"]);
  expect(await outcome(admin.callback, admin.browser)).toEqual(failed);
});

test("AC17: a JWT's group gives its role on the Kafka ports", async () => {
  const createTopic = async (client: string) => {
    const admin = new kafkajs.Kafka({
      brokers: cluster.ready.brokers.map(({ kafka }) => kafka),
      ssl: true,
      sasl: {
        mechanism: "oauthbearer",
        oauthBearerProvider: async () => ({ value: await provider.accessToken(client) }),
      },
      connectionTimeout: 30_000,
      logLevel: kafkajs.logLevel.NOTHING,
    }).admin();
    await admin.connect();
    return admin
      .createTopics({ topics: [{ topic: client }], waitForLeaders: false, timeout: 30_000 })
      .finally(() => admin.disconnect());
  };
  expect(await createTopic("deploy")).toBe(true);
  await expect(createTopic("billing")).rejects.toMatchObject({ errors: [{ type: "TOPIC_AUTHORIZATION_FAILED" }] });
});

test("HA12: an SSO user's tokens have its group's role on every port, in a service and in the CLI", async () => {
  const begun = await send("GET", "/oidc/login", {});
  const callback = await provider.signIn(begun.headers.get("location")!, "erin");
  const { session } = await send("GET", callback, { cookie: begun.session.cookie });
  expect((await send("POST", "/tokens", session, { name: "cli", expires_in_days: 31 })).status).toBe(422);
  const created = JSON.parse((await send("POST", "/tokens", session, { name: "cli" })).text) as CreatedApiToken;
  secrets.push(created.token);
  expect(created.expires_ms - created.created_ms).toBe(30 * 86_400_000);
  const api = { authorization: `Bearer ${created.token}` };
  const page = {
    authorization: (await issue("/page-tokens", api.authorization, { topics: ["orders"] })).authorization,
  };
  for (const headers of [api, page]) await everywhere("/topics/orders/records", headers, 200);
  await everywhere("/topics/payroll/records", page, 403);
  expect((await send("POST", "/tokens", api, { name: "renewed" })).status).toBe(403);
  expect((await send("PUT", "/users/erin", api, { role: "admin" })).status).toBe(403);

  const register = (base: string, headers: Headers) =>
    send(
      "POST",
      `${base}/subjects/erin/versions`,
      { ...headers, "content-type": "application/json" },
      { schema: '"int"' },
    );
  expect((await register("/services/schema_registry", session)).status).toBe(200);
  expect((await register(cluster.ready.schema_registry, api)).status).toBe(200);

  const env = { VITRINE_URL: cluster.url, VITRINE_CA_FILE: cluster.security.ca_file, VITRINE_TOKEN: created.token };
  const { run } = await commandLine(() => ({ cwd: directory, env }));
  expect(await run(["tokens", "revoke", created.id])).toMatchObject({ code: 0 });
  for (const headers of [api, page]) await everywhere("/topics/orders", headers, 401);
});

test("a URL token for a missing topic gets a warning, and its writes name the fix", async () => {
  const { run } = await commandLine(() => ({ cwd: directory, env: {} }));
  const { stdout, stderr } = await run(["tokens", "url", "absent", "--data-dir", cluster.dataDir]);
  expect(stderr).toContain("Topic absent does not exist");
  const { text } = await send("POST", `/topics/absent/values?access_token=${stdout.trim()}`, {}, {});
  expect(text).toContain("create topic absent first");
});

test("without a controller quorum, an administrator can sign in and restore it", async () => {
  for (const id of [1, 2]) expect((await cluster.control(`/brokers/${id}/kill`)).status).toBe(200);
  const { username, password } = cluster.security;
  const { session } = await send("POST", `${ports[3]}/session`, {}, { username, password });
  expect(session.cookie).toMatch(/^__Host-/);
  const signedIn = await send("POST", "/session", {}, { username, password });
  expect((await send("POST", "/brokers/1/restart", signedIn.session)).status).toBe(200);
});

test("the logs record failures, and contain none of the secrets", async () => {
  const logs = () =>
    readdirSync(cluster.dataDir, { recursive: true, encoding: "utf8" })
      .filter((name) => name.endsWith(".log"))
      .map((name) => readFileSync(join(cluster.dataDir, name), "utf8"))
      .join("");
  await waitFor(() => logs().includes("admin is reserved for a local user, who"), { what: "the last failure's line" });
  expect(logs()).toContain("wrong password for target");
  expect(secrets.filter((secret) => logs().includes(secret))).toEqual([]);
});
