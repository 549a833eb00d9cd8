/**
 * Principals on a real broker. Alice sees everything, and Bob everything whose name does not begin with "secret". Carol
 * may only describe one topic and one group.
 */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { inspect } from "node:util";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { BrokerPositionFeed, MetricHistory, LiveCluster } from "@vitrine/monitoring/live-state";
import { ApiKey, type ProduceRequest } from "@vitrine/protocol/types";
import { afterAll, expect, test, vi } from "vitest";
import { startBroker } from "../../connect/test/one-broker.ts";
import { nodeReport } from "@vitrine/monitoring/testing";
import { createHttpServer, liveEndpoints, type NodeCalls } from "../src/index.ts";
import { serve, TOKEN } from "./harness.ts";
import { TestSocket } from "./live-server.ts";
import { Users } from "./users.ts";

const USERS = ["alice", "bob"] as const;
type User = (typeof USERS)[number] | "carol";

const VIEWS = [
  ..."clusters cluster metrics events topics topic:* quorum groups clients transactions node".split(" "),
  ..."topic:orders partition:orders/0 group:billing client-metrics:vitrine-http".split(" "),
];
const users = new Users();
const { security } = users;
const ALL_BUT_SECRETS = ["TOPIC", "GROUP", "TRANSACTIONAL_ID"].flatMap((type) => [
  `ALL ${type} *`,
  `DENY ALL ${type} secret*`,
]);
users.set("bob", ...ALL_BUT_SECRETS, "DESCRIBE CLUSTER");
users.set("carol", "DESCRIBE TOPIC orders", "DESCRIBE GROUP billing");

const node = await startBroker();
const { broker, engine } = node;
/** Every request that reached the broker or its controller. */
const requests: { user: string; apiKey: number; body: unknown }[] = [];
const submit = broker.submit.bind(broker);
broker.submit = (request, from, reply) => {
  requests.push({ user: from.principal.name, apiKey: request.apiKey, body: request.body });
  submit(request, from, (body) => reply(from.principal.name === "bob" ? authorized(body) : body));
};
const callController = broker.callController.bind(broker);
broker.callController = (apiKey, body, timeoutMs, onResult, caller) => {
  requests.push({ user: caller?.principal?.name ?? "ANONYMOUS", apiKey, body });
  callController(apiKey, body, timeoutMs, onResult, caller);
};

/** Emulates the broker's authorizer, which filters responses: drops list entries that name a hidden resource. */
function authorized<Body>(body: Body): Body {
  const isHidden = (entry: unknown) =>
    [entry, ...Object.values(entry ?? {})].some((value) => typeof value === "string" && value.startsWith("secret"));
  if (Array.isArray(body)) return body.filter((entry) => !isHidden(entry)).map(authorized) as Body;
  if (typeof body !== "object" || body === null || body instanceof Uint8Array) return body;
  return Object.fromEntries(Object.entries(body).map(([name, value]) => [name, authorized(value)])) as Body;
}

const minutes = new MetricHistory({ file: null });
const live = new LiveCluster({ engine, version: "1", run: "r", minutes });
live.setFeed(
  new BrokerPositionFeed(live, broker.config.nodeId, {
    partitions: () => broker.observer.partitions(),
    drainDirty: () => broker.observer.drainDirty(),
    producers: (topic, partition, limit) => broker.observer.producers(topic, partition, limit),
    node: () => nodeReport,
    quorum: () => null,
    clients: () => [],
    groups: broker.groups,
  }),
);
live.start({ ticks: false });

const app = await createHttpServer({
  cluster: sharedCluster(engine),
  security,
  role: "gateway",
  guard: { clusterId: engine.clusterId, token: null },
  live: liveEndpoints(live),
  followRecords: broker.observer,
});
const getRoutes = (await app.allRoutes()).flatMap(({ method, url }) =>
  method === "GET" && url !== "/v1" ? [url] : [],
);
const base = await app.listen({ port: 0, host: "127.0.0.1" });
const { port } = app.server.address() as AddressInfo;
afterAll(async () => {
  live.stop();
  app.server.closeAllConnections();
  await app.close();
  await node.stop();
});

function send(user: User, method: string, path: string, body?: unknown): Promise<Response> {
  const headers = { authorization: `User ${user}`, ...(body !== undefined && { "content-type": "application/json" }) };
  return fetch(base + path, { method, headers, body: body === undefined ? null : JSON.stringify(body) });
}

async function ok(user: User, method: string, path: string, body?: unknown): Promise<string> {
  const response = await send(user, method, path, body);
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${text}`);
  return text;
}

async function read(user: User, path: string): Promise<string> {
  const response = await send(user, "GET", path);
  expect(response.status, path).not.toBe(500);
  return response.text();
}

async function readUntil(stream: Response, end: RegExp): Promise<string> {
  let text = "";
  for await (const chunk of stream.body!.pipeThrough(new TextDecoderStream())) if (end.test((text += chunk))) break;
  return text;
}

for (const topic of ["orders", "secret-topic"]) await ok("alice", "POST", `/topics/${topic}/values`, "first");
await ok("alice", "POST", "/topics/secret-topic/values", "second");
// The hidden topic is the visible group's worst.
for (const group of ["billing", "secret-group"])
  await ok("alice", "POST", `/groups/${group}/offsets/reset`, { to: "earliest", topics: ["orders", "secret-topic"] });
const { member } = JSON.parse(
  await ok("alice", "POST", "/groups/billing/members", { topics: ["orders", "secret-topic"] }),
) as { member: string };

test("the broker sees the caller's principal on every request", async () => {
  const from = requests.length;
  await ok("bob", "PUT", "/topics/bobs");
  await ok("bob", "PATCH", "/topics/bobs/config", { "retention.ms": "100000" });
  await ok("bob", "POST", "/topics/bobs-auto/values", "x");
  await ok("bob", "POST", "/transactions:run", { records: [{ topic: "bobs", value: 1 }] });
  await ok("bob", "GET", "/topics/bobs/records");
  const joined = JSON.parse(await ok("bob", "POST", "/groups/bobs/members", { topics: ["bobs"] })) as {
    member: string;
  };
  await ok("bob", "GET", `/groups/bobs/members/${joined.member}/records`);
  await ok("bob", "POST", `/groups/bobs/members/${joined.member}/commit`, {});
  await ok("bob", "DELETE", `/groups/bobs/members/${joined.member}`);
  await ok("bob", "DELETE", "/groups/bobs");
  const his = requests.slice(from).filter(({ body }) => inspect(body, { depth: null }).includes("bobs"));
  const keys = [ApiKey.CreateTopics, ApiKey.Produce, ApiKey.Fetch, ApiKey.OffsetCommit, ApiKey.DeleteGroups];
  expect(requests.slice(from).flatMap(({ user, apiKey }) => (user === "bob" ? [apiKey] : []))).toEqual(
    expect.arrayContaining([...keys, ApiKey.InitProducerId, ApiKey.EndTxn]),
  );
  expect(new Set(his.map(({ user }) => user))).toEqual(new Set(["bob"]));
  const actions = engine
    .auditLog!.entries()
    .filter(({ changes }) => changes.some(({ name }) => name.startsWith("bobs")));
  expect(new Set(actions.map(({ by }) => by.principal))).toEqual(new Set(["User:bob"]));
});

test("a batch never contains records of two principals", async () => {
  const from = requests.length;
  const senders = Array.from({ length: 20 }, (_, index): User => (index % 2 === 0 ? "alice" : "bob"));
  await Promise.all(senders.map((user) => ok(user, "POST", "/topics/orders/partitions/0/values", `from-${user}`)));
  const written = requests.slice(from).flatMap(({ user, apiKey, body }) => {
    if (apiKey !== ApiKey.Produce) return [];
    const batches = (body as ProduceRequest).topicData.flatMap(({ partitionData }) => partitionData);
    const text = batches.map(({ records }) => Buffer.from(records as Uint8Array).toString("latin1")).join("");
    return (text.match(/from-(?:alice|bob)/g) ?? []).map((value) => `${user} ${value}`);
  });
  expect(written.toSorted()).toEqual(senders.map((user) => `${user} from-${user}`).toSorted());
});

test("a principal cannot use another principal's group member", async () => {
  const path = `/groups/billing/members/${member}`;
  const responses = await Promise.all([
    send("bob", "GET", `${path}/records`),
    send("bob", "POST", `${path}/commit`, {}),
    send("bob", "DELETE", path),
  ]);
  expect(responses.map(({ status }) => status)).toEqual([404, 404, 404]);
  expect((await send("bob", "PUT", "/groups/billing/offsets", { orders: { 0: 1 } })).status).toBe(409);
  await ok("alice", "GET", `${path}/records`);
});

test("a WebSocket member's name does not give another principal that membership", async () => {
  const lines: TestSocket[] = [];
  for (const user of USERS) {
    const line = await TestSocket.ready(port, { authorization: `User ${user}` });
    lines.push(line);
    line.send({ t: "sub", id: 1, group: "sockets", member: "m1", topics: ["orders"] });
    const isJoin = (request: (typeof requests)[number]) =>
      request.user === user && request.apiKey === ApiKey.JoinGroup && inspect(request.body).includes("sockets");
    await expect.poll(() => requests.some(isJoin)).toBe(true);
  }
  for (const line of lines) line.close();
});

test("no GET route or view shows a hidden name", async () => {
  await expect.poll(() => read("alice", "/actions?name=secret-group")).toContain("secret-group");
  live.second();
  const values: Record<string, string> = { topic: "orders", group: "billing", id: "1", member };
  const paths = [
    ...getRoutes.map((url) =>
      url
        .replaceAll(/:(\w+)/g, (_, name: string) => values[name] ?? "0")
        .replace(/\/(?:trace|(?<=billing.)ready|caught-up)$/, "$&?wait=1ms"),
    ),
    ...VIEWS.map((view) => `/live?view=${view}`),
    ...["/topics?", "/live?view=topics&", "/live?view=topic:*&"].map(
      (path) => `${path}at=${engine.metadataPosition().offset}`,
    ),
    // Suggests the nearest name.
    "/topics/sekret-topic",
  ];
  const showing = async (user: User) => {
    const texts = await Promise.all(paths.map((path) => read(user, path)));
    return paths
      .filter((_, index) => /secret-(?:topic|group)/.test(texts[index]!))
      .map((path) => path.replace(/.at=\d+/, " past"));
  };
  // Alice comes first, so that whatever is cached has the hidden names.
  expect(await showing("alice")).toEqual(
    expect.arrayContaining([
      ..."/topics /metadata /actions /metrics /groups /groups/billing/lag /cluster/events /cluster/history".split(" "),
      ...["topics", "topic:*", "groups", "group:billing", "node"].map((view) => `/live?view=${view}`),
      "/topics past",
      "/live?view=topics past",
      "/topics/sekret-topic",
    ]),
  );
  expect(await showing("bob")).toEqual([]);
});

test("a denied topic or group gives the same 403 whether or not it exists", async () => {
  const paths = [
    ...["", "/config", "/records", "/metrics"].map((rest) => `/topics/secret-topic${rest}`),
    ...["topic:secret-topic", "partition:secret-topic/0", "group:secret-group"].map((view) => `/live?view=${view}`),
    "/groups/secret-group/metrics",
  ];
  for (const path of paths) {
    const [hidden, missing] = await Promise.all(
      ["secret", "secret-absent"].map(async (name) =>
        (await read("bob", path.replace("secret", name)))
          .replaceAll(name, "secret")
          .replace(/"instance":"[^"]*"/, '"instance":""'),
      ),
    );
    expect(JSON.parse(hidden!), path).toMatchObject({ status: 403, required: { operation: expect.any(String) } });
    expect(hidden).toBe(missing);
  }
  const named = { topics: ["secret-topic"] };
  const inBodies = await Promise.all([
    send("bob", "POST", "/groups/g/members", named),
    send("bob", "POST", "/groups/g/offsets/reset", { ...named, to: "earliest" }),
    send("bob", "PUT", "/groups/g/offsets", { "secret-topic": { 0: 1 } }),
    send("bob", "POST", "/transactions:run", { records: [{ topic: "secret-topic", value: 1 }] }),
  ]);
  expect(inBodies.map(({ status }) => status)).toEqual([403, 403, 403, 403]);
});

test("a caller who may only describe a topic and a group learns no configs, totals, record times or users", async () => {
  await ok("alice", "PATCH", "/topics/orders/config", { "retention.ms": "987654321" });
  await ok("alice", "PATCH", "/cluster", { name: "Named" });
  live.second();
  const paths = ["/topics/orders", "/actions", "/cluster/events", "/cluster/history", "/live?view=topics"];
  const showing = async (user: User, pattern: RegExp) => {
    const texts = await Promise.all(paths.map((path) => ok(user, "GET", path)));
    return paths.filter((_, index) => pattern.test(texts[index]!));
  };
  expect(await showing("alice", /987654321/)).toEqual(paths);
  expect(await showing("carol", /987654321|Named|User:|127\.0\.0\.1/)).toEqual([]);

  const view = async (user: User, name: string) => {
    const snap = JSON.parse(await ok(user, "GET", `/live?view=${name}`)) as {
      cols: string[];
      rows: unknown[][];
      info: object;
    };
    return {
      info: snap.info,
      rows: snap.rows.map((row) => Object.fromEntries(snap.cols.map((col, at) => [col, row[at]]))),
    };
  };
  const partitions = engine.topic("orders")!.partitions.length;
  expect(await view("carol", "cluster")).toMatchObject({
    info: { counts: { topics: 1, partitions } },
    rows: [{ leaders: partitions, pid: null, disk_used: null }],
  });
  expect((await view("carol", "clusters")).rows).toMatchObject([{ topics: 1, partitions }]);
  expect((await view("carol", "groups")).rows).toMatchObject([{ id: "billing", topics_count: 1, lag: null }]);
  expect((await view("bob", "groups")).rows[0]).toMatchObject({ lag: expect.any(Number) });
  const { rows } = await view("carol", "group:billing");
  expect(new Set(rows.map((row) => `${String(row["topic"])} ${String(row["lag_s"])}`))).toEqual(
    new Set(["orders null"]),
  );
  expect((await view("alice", "partition:orders/0")).info).not.toMatchObject({ producers: [] });
  expect((await view("carol", "partition:orders/0")).info).toMatchObject({ producers: [] });
});

test("shared caches may not store a caller's responses", async () => {
  const paths = ["/topics/orders", "/groups/billing/offsets", "/topics/orders/records"];
  const headers = await Promise.all(paths.map(async (path) => (await send("alice", "GET", path)).headers));
  expect(headers.map((one) => one.get("cache-control"))).toEqual(["no-store", "private, no-cache", "no-store"]);
});

test("WebSocket and SSE streams show no hidden name in snapshots, deltas or events", async () => {
  const [alice, bob] = await Promise.all(
    USERS.map((user) => TestSocket.ready(port, { authorization: `User ${user}` })),
  );
  for (const line of [alice!, bob!]) line.send(VIEWS.map((view) => ({ t: "sub", id: view, view, from: "earliest" })));
  await Promise.all([alice!, bob!].map((line) => line.next("snap", ({ id }) => id === VIEWS.at(-1))));
  const stream = await send("bob", "GET", "/live?view=events&view=topic:*&from=earliest&accept=text/event-stream");
  await ok("alice", "PUT", "/topics/secret-new");
  await ok("alice", "DELETE", "/topics/secret-new");
  await ok("alice", "PUT", "/topics/last");
  const isLast = (frame: object) => JSON.stringify(frame).includes('"last"');
  await Promise.all([alice!, bob!].map((line) => line.next("delta", isLast)));
  const sse = await readUntil(stream, /event: delta\n.*"last"/);
  for (const line of [alice!, bob!]) line.close();
  expect(JSON.stringify(alice!.all)).toContain("secret-new");
  expect(JSON.stringify(bob!.all) + sse).not.toContain("secret");
});

test("a trace omits the commits of hidden groups", async () => {
  const { high_watermark: ends } = JSON.parse(await ok("alice", "GET", "/topics/orders/records")) as {
    high_watermark: Record<string, number>;
  };
  const traces = await Promise.all(
    USERS.map((user) => send(user, "GET", "/topics/orders/partitions/0/trace?behind=0")),
  );
  for (const group of ["secret-group", "audit"])
    await ok("alice", "PUT", `/groups/${group}/offsets`, { orders: { 0: ends["0"] } });
  const texts = await Promise.all(traces.map((trace) => readUntil(trace, /audit/)));
  expect(texts.map((text) => text.includes("secret"))).toEqual([true, false]);
});

test("a forwarded request carries an assertion of the principal, and never the caller's credentials", async () => {
  const holder = createServer(({ headers }, response) => response.end(headers.authorization ?? "none"));
  await new Promise<void>((resolve) => holder.listen(0, "127.0.0.1", resolve));
  const nodeCalls: NodeCalls = {
    isHttps: false,
    authorization: (principal) => `asserts ${principal?.name}`,
    tlsOptions: () => ({ ca: undefined }),
  };
  const gateway = await serve({ security: { ...security, nodeCalls } });
  const address = { host: "127.0.0.1", httpPort: (holder.address() as AddressInfo).port };
  vi.spyOn(gateway.engine, "broker").mockReturnValue({ ...gateway.engine.brokers()[1]!, ...address });
  const forwarded = async (authorization: string) => {
    const url = "/groups/g/members/broker2-0123456789/records";
    return (await gateway.app.inject({ url, headers: { host: "localhost", authorization } })).payload;
  };
  expect([await forwarded("User bob"), await forwarded(`Bearer ${TOKEN}`)]).toEqual([
    "asserts bob",
    "asserts ANONYMOUS",
  ]);
  holder.close();
});
