/**
 * Enumerates every route and WebSocket frame of a secured cluster. The routes come from the running servers, so a new
 * one is covered without a change here.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ActionList, CLIENT_FRAMES, WS_BEARER_PREFIX, WS_SUBPROTOCOL } from "@vitrine/api";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type RunningCluster, startCluster, type UserClient } from "../../fixtures/cluster/cluster.ts";
import { LiveClient, upgradeStatus } from "../../fixtures/http/live-client.ts";
import {
  CHANGES,
  FOR_KEY_LIMITS,
  FOR_PAGES,
  NOT_ADMINISTRATIVE,
  NOT_EXERCISED,
  SECRET,
} from "../../fixtures/cluster/route-expectations.ts";
import {
  mapRoutes,
  nameOf,
  pathOf,
  PLANTED,
  PROXIES,
  type Route,
  type ServerName,
  SERVERS,
  VIEWS,
  withoutEchoes,
} from "./served-routes.ts";

const SCHEMA = {
  schema: JSON.stringify({ type: "record", name: "Secret", fields: [{ name: "planted", type: "int" }] }),
};

const routesDir = mkdtempSync(join(tmpdir(), "vitrine-routes-"));
let cluster: RunningCluster;
let admin: UserClient;
let stranger: UserClient;
let planter: UserClient;

async function send(user: UserClient, method: string, url: string, body?: object): Promise<string> {
  const response = await user.fetch(url, {
    method,
    headers: { "content-type": "application/json" },
    body: JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${url} failed with ${response.status}: ${text}`);
  return text;
}

beforeAll(async () => {
  const preload = new URL("../../fixtures/cluster/report-routes.ts", import.meta.url).href;
  const env = { NODE_OPTIONS: `--import=${preload}`, ROUTES_DIR: routesDir };
  cluster = await startCluster({ secure: true, args: ["--brokers", "2"], env });
  admin = cluster.as(cluster.security.username, cluster.security.password);
  [stranger, planter] = await Promise.all([
    cluster.createUser("stranger"),
    cluster.createUser("planted-user", { role: "operator" }),
  ]);
  const { schema_registry: registry, connect, ksql } = cluster.ready;
  await send(planter, "PUT", "/topics/planted-topic", { partitions: 1 });
  // The first transaction has a deadline and creates its coordinator's topic, so it precedes the start of the services.
  await send(planter, "POST", "/transactions:run", {
    records: [{ topic: "planted-topic", value_b64: btoa('"planted-value"') }],
  });
  await Promise.all([
    send(planter, "POST", "/groups/planted-group/members", { topics: ["planted-topic"], member: "planted-client" }),
    send(planter, "PUT", "/topics/planted-application-streams-status", { partitions: 1 }),
    send(planter, "PUT", "/queues/planted-queue", { topic: "planted-topic" }),
    send(planter, "POST", "/tokens", { name: "planted-token" }),
    send(planter, "POST", `${registry}/subjects/planted-topic-value/versions`, SCHEMA),
    admin.fetch(`${connect}/connectors`),
    send(planter, "POST", `${ksql}/sql`, {
      sql: "CREATE STREAM `planted-stream` (n INT) WITH (KAFKA_TOPIC = 'planted-topic', VALUE_FORMAT = 'JSON')",
    }),
  ]);
});
afterAll(async () => {
  await cluster?.stop();
  rmSync(routesDir, { recursive: true });
});

function urlOf(server: ServerName): string {
  const { gateway, brokers, schema_registry: registry, connect, ksql } = cluster.ready;
  const urls = { gateway, broker: brokers[0]!.http, "Schema Registry": registry, Connect: connect, SQL: ksql };
  return urls[server];
}

function routesOf(server: ServerName): Route[] {
  const lists = readdirSync(routesDir).map(
    (file) => JSON.parse(readFileSync(join(routesDir, file), "utf8")) as Route[],
  );
  const serverOf = (routes: Route[]) => SERVERS.find(({ has }) => routes.some(({ url }) => url === has))?.name;
  expect(lists.map(serverOf)).not.toContain(undefined);
  return lists.find((routes) => serverOf(routes) === server)!;
}

/** The list is checked before the scope, so a token for an unused topic tests it without side effects. */
async function pageToken(limit = {}): Promise<{ authorization: string }> {
  const created = await send(admin, "POST", "/page-tokens", {
    topics: ["unused"],
    operations: ["READ", "WRITE"],
    ...limit,
  });
  return { authorization: `Bearer ${(JSON.parse(created) as { token: string }).token}` };
}

describe.each(SERVERS)("$name", ({ name: server, open }) => {
  test("every route declares a permission, and only the listed ones are public", () => {
    const routes = routesOf(server);
    expect(routes.filter(({ config }) => config.permission === undefined)).toEqual([]);
    const publicRoutes = routes.filter(({ config }) => config.permission === "public");
    expect(new Set(publicRoutes.map(nameOf))).toEqual(new Set(open));
  });

  test("every other route rejects an anonymous caller with 401", async () => {
    const routes = routesOf(server).filter((route) => !(open as readonly string[]).includes(nameOf(route)));
    expect(routes.length).toBeGreaterThan(20);
    const served = await mapRoutes(routes, async (route) => {
      const response = await fetch(urlOf(server) + pathOf(route), { method: route.method });
      await response.arrayBuffer();
      return response.status === 401 ? [] : [`${route.method} ${route.url}: ${response.status}`];
    });
    expect(served.flat()).toEqual([]);
  });

  test.each([
    ["page token", {}, FOR_PAGES],
    ["key-limited token", { keys: ["ann"] }, FOR_KEY_LIMITS],
  ])("exactly the listed routes accept a %s, also through the gateway (HS1 HS3 HS9)", async (_kind, limit, listed) => {
    const headers = await pageToken(limit);
    const proxy = PROXIES.get(server);
    // A response to HEAD has no body with the reason for its 403.
    const routes = routesOf(server).filter(({ method, config }) => method !== "HEAD" && config.permission !== "public");
    const wrong = await mapRoutes(routes, async (route) => {
      const bases = proxy === undefined || route.url.startsWith("/sql") ? [] : [cluster.url + proxy];
      for (const base of [urlOf(server), ...bases]) {
        const path = pathOf(route).replace("connect/connectors", "schema_registry/schemas/ids/1");
        const response = await fetch(base + path, { method: route.method, headers });
        const isRejected = (await response.text()).includes("a page token cannot use") && response.status === 403;
        if (isRejected === listed.includes(nameOf(route))) return `${nameOf(route)} at ${base}: ${response.status}`;
      }
      return [];
    });
    expect(wrong.flat()).toEqual([]);
  });

  test("HS4 every administrative route has the default audit entry, or a request in the audit test", () => {
    const requests = [...CHANGES.values()].flat().flatMap(([request, actions]) => (actions === "" ? [] : request));
    const isExercised = (name: string) => {
      const pattern = new RegExp(`^${name.replaceAll(/:\w+/g, "[^/?]+")}(?:\\?|$)`);
      return requests.some((request) => pattern.test(request));
    };
    const names = routesOf(server).flatMap((route) => (route.config.hasDefaultAudit ? [] : nameOf(route)));
    const known = [...NOT_ADMINISTRATIVE, ...NOT_EXERCISED];
    expect(names.filter((name) => !name.startsWith("GET ") && !known.includes(name) && !isExercised(name))).toEqual([]);
  });

  test("no GET route or view shows a planted name to a user without ACLs", async () => {
    const routes = routesOf(server).filter(({ method }) => method === "GET");
    const hasViews = routes.some(({ url }) => url === "/live");
    const views = hasViews ? VIEWS.map((view) => `/live?view=${view}`) : [];
    const leaks = await mapRoutes([...routes.map(pathOf), ...views], async (path) => {
      const response = await stranger.fetch(urlOf(server) + path);
      const text = await response.text();
      const isRejected = response.status === 403;
      // Only the guard can reject a request for a planted resource without showing whether it exists.
      const isLeak = PLANTED.test(isRejected ? withoutEchoes(text, path) : path + text);
      return isLeak || response.status === 500 ? [`${path}: ${response.status} ${text.slice(0, 300)}`] : [];
    });
    expect(leaks.flat()).toEqual([]);
  });
});

test("the administrator does see the planted names", async () => {
  const paths = [
    ..."/topics /metadata /groups /transactions /actions /users /acls /tokens /metrics /cluster/events".split(" "),
    ..."/cluster/history /topics/planted-topic/records /live?view=topics /live?view=groups /streams".split(" "),
    "/queues",
    "/cluster/flow",
    "/sql/catalog",
    "/sql/status",
    ...["/subjects", "/schemas/ids/1"].map((path) => cluster.ready.schema_registry + path),
  ];
  for (const path of paths)
    await expect.poll(async () => (await admin.fetch(path)).text(), { message: path }).toMatch(PLANTED);
});

test("a limited token sees no other topic of its group, and DESCRIBE on the cluster shows no topic or group", async () => {
  await send(admin, "PUT", "/topics/shown", { partitions: 1 });
  await send(admin, "POST", "/groups/mixed/members", { topics: ["shown", "planted-topic"], member: "both" });
  await send(admin, "PUT", "/groups/mixed/offsets", { shown: { 0: 0 }, "planted-topic": { 0: 0 } });
  await send(admin, "PUT", "/topics/planted-loss", { partitions: 1 });
  for (const value of [1, 2]) await send(admin, "POST", "/topics/planted-loss/values", { value });
  await send(admin, "PUT", "/groups/behind/offsets", { "planted-loss": { 0: 0 } });
  await send(admin, "DELETE", "/topics/planted-loss/records");
  await expect.poll(() => send(admin, "GET", "/cluster/problems"), { timeout: 30_000 }).toContain("of planted-loss");
  const scope = [
    { resource_type: "TOPIC", resource_name: "shown", operation: "READ" },
    { resource_type: "GROUP", resource_name: "mixed", operation: "READ" },
    { resource_type: "GROUP", resource_name: "behind", operation: "READ" },
  ];
  const created = await send(admin, "POST", "/tokens", { name: "limited", scope });
  const limited = `Bearer ${(JSON.parse(created) as { token: string }).token}`;
  const acl = { resource_type: "CLUSTER", resource_name: "kafka-cluster", operation: "DESCRIBE" } as const;
  const monitor = await cluster.createUser("monitor", { acls: [acl] });
  const lists = [
    ..."/topics /metadata /cluster/flow /groups /queues /transactions /cluster/events /cluster/history".split(" "),
    ..."/cluster/problems /live?view=groups /live?view=problems".split(" "),
  ];
  const ofGroup = ["", "/members", "/lag", "/offsets"].map((path) => `/groups/mixed${path}`);
  const requests = [
    ...[...lists, ...ofGroup, "/actions", "/live?view=group:mixed"].map((path) => [limited, path] as const),
    ...[...lists, "/metrics", "/live?view=node"].map((path) => [monitor.authorization, path] as const),
  ];
  await mapRoutes(requests, async ([authorization, path]) => {
    const response = await fetch(cluster.url + path, { headers: { authorization } });
    expect(await response.text(), path).not.toMatch(PLANTED);
    expect(response.status, path).toBe(200);
  });
});

test("anonymous callers get no details from the public routes", async () => {
  expect((await fetch(`${cluster.url}/`)).status).toBe(401);
  expect(await (await fetch(`${cluster.url}/readyz?verbose=1`)).text()).toMatch(/^(\[\+\] \w+\n)+ready\n$/);
});

test.each(["gateway", "broker"] as const)("every WebSocket frame of the %s has a permission", async (server) => {
  const base = urlOf(server);
  const { components } = await admin.json<{ components: { messages: Record<string, object> } }>(
    `${base}/asyncapi.json`,
  );
  for (const name of Object.keys(CLIENT_FRAMES))
    expect(components.messages[`client_${name}`], name).toHaveProperty("x-permission", expect.any(String));
  expect(await upgradeStatus(base, {})).toBe(401);
  expect(await upgradeStatus(base, { protocols: [WS_SUBPROTOCOL, `${WS_BEARER_PREFIX}guess`] })).toBe(401);

  const client = await LiveClient.open(base, { headers: { authorization: stranger.authorization } });
  const subs = [
    { topics: ["planted-topic"], from: "earliest" },
    { topics: ["planted-topic"], group: "planted-group" },
    ...VIEWS.map((view) => ({ view, from: "earliest" })),
  ];
  client.send(subs.map((sub, id) => ({ t: "sub", id, ...sub })));
  const outcomeOf = (id: number) => client.of(id).find(({ t }) => t === "snap" || t === "error");
  await expect.poll(() => subs.every((_sub, id) => outcomeOf(id))).toBe(true);
  client.terminate();
  for (const [id, sub] of subs.entries()) {
    const request = JSON.stringify(sub);
    if (PLANTED.test(request)) expect(outcomeOf(id), request).toMatchObject({ problem: { status: 403 } });
    expect(withoutEchoes(JSON.stringify(client.of(id)), request)).not.toMatch(PLANTED);
  }
});

test("a schema needs a permission on one of its subjects, even to decode a record in the caller's own topic", async () => {
  const topic = { resource_type: "TOPIC", resource_name: "own", operation: "ALL" } as const;
  const user = await cluster.createUser("owner", { acls: [topic] });
  const value = { planted: 1 };
  const post = (path: string, body: object) =>
    user.fetch(path, { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) });
  await send(user, "PUT", "/topics/own", { partitions: 1 });
  const selectors = ["planted-topic-value:1", "absent:1", "1", "999"];
  const responses = await Promise.all(selectors.map((schema) => post(`/topics/own/values?schema=${schema}`, value)));
  expect(responses.map(({ status }) => status)).toEqual([403, 403, 404, 404]);
  const encode = await post("/topics/own/encode", { items: [{ schema: selectors[0], text: JSON.stringify(value) }] });
  expect(encode.status).toBe(403);
  const framed = Buffer.from([0, 0, 0, 0, 1, 2]).toString("base64");
  expect(await send(user, "POST", "/topics/own/decode", { items: [framed] })).not.toMatch(PLANTED);
  await send(user, "POST", "/topics/own/records", { value_b64: framed });
  const undecoded = await (await user.fetch("/topics/own/records?value_format=schema")).text();
  expect(undecoded).toContain("not authorized to read");
  expect(undecoded).not.toMatch(PLANTED);
  await send(admin, "POST", `${cluster.ready.schema_registry}/subjects/own-value/versions`, SCHEMA);
  await expect.poll(() => user.json("/topics/own/records?value_format=schema")).toMatchObject({ records: [{ value }] });
  await send(admin, "POST", `${cluster.ready.schema_registry}/subjects/own-key/versions`, { schema: '"int"' });
  await send(user, "POST", "/topics/own/values?key=7", value);
  expect(await user.json("/topics/own/records?key=7")).toMatchObject({ records: [{ key_json: 7, value }] });
});

test("what only a broker denies is a 403 too, and a transaction needs the user's own id prefix", async () => {
  const write = { resource_type: "TOPIC", resource_name: "*", operation: "WRITE" } as const;
  const user = await cluster.createUser("writer", { acls: [write] });
  const missing = await user.json("/topics/missing/values", { method: "POST", body: "x" });
  expect(missing).toMatchObject({ status: 403, retriable: false, required: { operation: "CREATE" } });
  await send(user, "POST", "/topics/planted-topic/values", { planted: 1 });
  const transaction = { records: [{ topic: "planted-topic", value: { planted: 1 } }] };
  await expect(send(user, "POST", "/transactions:run", transaction)).rejects.toThrow(/403.*vitrine-http-writer:/);
  const prefix = { resource_type: "TRANSACTIONAL_ID", resource_name: "vitrine-http-writer:", pattern_type: "PREFIXED" };
  await send(admin, "POST", "/acls", { acls: [{ principal: "User:writer", operation: "WRITE", ...prefix }] });
  await send(user, "POST", "/transactions:run", transaction);
});

test("removing an ACL or a user ends the open streams on the gateway and on a broker", async () => {
  const read = { resource_type: "TOPIC", resource_name: "planted-topic", operation: "READ" } as const;
  const user = await cluster.createUser("reader", { acls: [read] });
  const bases = [urlOf("gateway"), urlOf("broker")];
  const tails = await Promise.all(
    bases.map((base) => user.fetch(`${base}/topics/planted-topic/records?accept=text/event-stream`)),
  );
  const clients = await Promise.all(
    bases.map((base) => LiveClient.open(base, { headers: { authorization: user.authorization } })),
  );
  for (const client of clients) client.send({ t: "sub", id: 1, topics: ["planted-topic"] });
  await Promise.all(clients.map((client) => client.next("caught_up")));
  await admin.fetch("/acls?principal=User:reader", { method: "DELETE" });
  for (const tail of tails) expect(await tail.text()).toMatch(/event: error\ndata: .*"status":403/);
  for (const client of clients)
    expect((await client.next("error")).problem).toMatchObject({ status: 403, required: { operation: "READ" } });
  await admin.fetch("/users/reader", { method: "DELETE" });
  expect(await Promise.all(clients.map((client) => client.closed()))).toEqual([4401, 4401]);
});

test("HS2 a page token opens only the listed views", async () => {
  const client = await LiveClient.open(cluster.url, { headers: await pageToken() });
  client.send(VIEWS.map((view, id) => ({ t: "sub", id, view })));
  await expect.poll(() => VIEWS.every((_view, id) => client.of(id).length > 0)).toBe(true);
  client.terminate();
  const closed = VIEWS.filter((_view, id) => JSON.stringify(client.of(id)).includes("a page token cannot use"));
  expect(closed.join(" ")).toBe("metrics events quorum clients transactions node client-metrics:planted-client");
});

// Last, because it stops a broker.
test.each([...CHANGES])("HS4 HS6 each change of %s is in the audit log with its caller", async (name, steps) => {
  const user = await cluster.createUser(`auditor-${name}`, { role: "admin" });
  const headers = { "content-type": "application/json", "user-agent": "audit-test" };
  const entries = async () => (await admin.json<ActionList>(`/actions?by=User:auditor-${name}`)).data;
  let responses = JSON.stringify({ password: user.password });
  const filled = (text: string) =>
    text.replaceAll(/\$(\w+)/g, (_match, field) => {
      const [, quoted, number] = new RegExp(`"${field}":(?:"(.*?)"|(\\d+))`).exec(responses)!;
      return quoted ?? number!;
    });
  for (const [request, actions, body] of steps) {
    const lastId = (await entries())[0]?.id ?? -1;
    const [method, path] = filled(request).split(" ") as [string, string];
    const response = await user.fetch(path, { method, headers, body: body ? filled(JSON.stringify(body)) : null });
    const text = await response.text();
    expect(response.ok, `${request}: ${text}`).toBe(true);
    responses = text + responses;
    const added = async () =>
      (await entries()).flatMap(({ id, action, software }) => (id > lastId && software === "audit-test" ? action : []));
    if (actions !== "")
      await expect.poll(added, { message: request }).toEqual(expect.arrayContaining(actions.split(" ")));
  }
  expect(await (await admin.fetch("/actions")).text()).not.toContain(SECRET);
});
