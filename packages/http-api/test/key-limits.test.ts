/** Page tokens that are limited to keys, on a broker that denies nothing itself. */
import type { AddressInfo } from "node:net";
import { CLIENT_FRAMES, CLOSE, type SessionReply } from "@vitrine/api";
import { verifyClaims } from "@vitrine/security/authentication";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { pageTokenLiveDenial, UNSECURED } from "@vitrine/http-server";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../connect/test/one-broker.ts";
import { createHttpServer, liveEndpoints } from "../src/index.ts";
import { PAGE_TOKEN_PREFIX } from "../src/accounts/tokens.ts";
import { TestSocket } from "./live-server.ts";
import { memoryAccounts, memorySecurity, SECRET } from "./memory-accounts.ts";

const ADMIN = { authorization: `Basic ${btoa("admin:admin-password")}` };
const ANN = { keys: ["ann"], key_prefixes: ["ann/", "ann/é"] };
/** Includes keys that a search or a decoder would show as "ann". */
const OTHER_KEYS = ["bob", "an", "anna", "Ann", '"ann"', "", "bob/ann/", "\0\0\0\0\x01\x06ann"];
const OTHERS = [...OTHER_KEYS.map((key) => ({ key, value: "secret" })), { value: "secret" }];
const RECORDS = [...OTHERS, { key: "ann", value: "own-1" }, ...OTHERS, { key: "ann/é", value: "own-2" }];
const OWN = ["own-1", "own-2"];

const node = await startBroker();
const { engine } = node;
await node.write("inbox", RECORDS);
const live = new LiveCluster({ engine, version: "1", run: "r" });
live.start({ ticks: false });
const { accounts, local } = memoryAccounts();
const app = await createHttpServer({
  cluster: sharedCluster(engine),
  security: memorySecurity(accounts, { local }),
  role: "gateway",
  guard: { clusterId: engine.clusterId, token: null },
  live: liveEndpoints(live),
});
const base = await app.listen({ port: 0, host: "127.0.0.1" });
const { port } = app.server.address() as AddressInfo;
afterAll(async () => {
  live.stop();
  app.server.closeAllConnections();
  await app.close();
  await node.stop();
});

function send(headers: Record<string, string>, path: string, body?: object | string): Promise<Response> {
  if (body === undefined) return fetch(base + path, { headers });
  const text = typeof body === "string" ? body : JSON.stringify(body);
  return fetch(base + path, {
    method: "POST",
    headers: { "content-type": "application/json", ...headers },
    body: text,
  });
}

const requestToken = (limit: object) =>
  send(ADMIN, "/page-tokens", { topics: ["*"], operations: ["READ", "WRITE"], ...limit });
const tokenFor = async (limit: object) => ((await (await requestToken(limit)).json()) as { token: string }).token;
const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
const valuesIn = (text: string) => [...(text.match(/secret|own-\d/g) ?? [])];
const ann = bearer(await tokenFor(ANN));

let topics = 0;
async function newTopic(): Promise<string> {
  const topic = `topic-${++topics}`;
  await node.write(topic, [{ value: "first" }]);
  return topic;
}

const storedIn = async (topic: string) => valuesIn(await (await send(ADMIN, `/topics/${topic}/values`)).text());

/** Reads a response to its end, or a stream up to the last of `RECORDS`. */
async function valuesOf(response: Response): Promise<string[]> {
  let text = "";
  for await (const chunk of response.body!) if ((text += Buffer.from(chunk).toString()).includes("own-2")) break;
  expect(response.status, text).toBe(200);
  return valuesIn(text);
}

async function connect(headers: Record<string, string>): Promise<TestSocket> {
  const line = await TestSocket.ready(port, headers);
  onTestFinished(() => line.close());
  return line;
}

const pathOf = (route: string, topic: string) =>
  route.split(" ")[1]!.replace(":topic", topic).replace(":partition", "0");
const keyLimitedRoutes = (await app.allRoutes()).flatMap(({ method, url, config }) =>
  method !== "HEAD" && config.openTo?.includes("key-limited-token") ? `${method} ${url}` : [],
);
const routesLike = (pattern: RegExp) => keyLimitedRoutes.filter((route) => pattern.test(route));
const READS = routesLike(/^GET .*\/(records|values)$|\/read$/);
const SEARCHES = routesLike(/\/search$/);
const SINGLE_READS = routesLike(/:offset/);
const WRITES = routesLike(/^POST .*\/(records|values)$/);

test("HS9 every route and frame that accepts the token is tested here, or has no records", () => {
  const tested = new Set([...READS, ...SEARCHES, ...SINGLE_READS, ...WRITES, "GET /topics/:topic/latest"]);
  // keys.test.ts covers these.
  for (const route of routesLike(/\/keys\//)) tested.add(route);
  expect(routesLike(/./).filter((route) => !tested.has(route))).toEqual([
    "GET /topics",
    "GET /topics/:topic",
    "GET /live",
    // It runs the same frames, and page-sessions.test.ts checks them on both transports.
    "POST /frames",
    "GET /ws",
  ]);
  const identity = { ...UNSECURED, method: "page-token", recordLimit: { grants: [] } } as const;
  const frames = Object.keys(CLIENT_FRAMES) as (keyof typeof CLIENT_FRAMES)[];
  const accepted = frames.filter((name) => pageTokenLiveDenial(identity, `frame ${name}`) === null);
  expect(accepted.toSorted().join(" ")).toBe(
    "auth credit heartbeat hello pause pong produce resume seek sub_records sub_view unsub",
  );
});

test.each([
  ["no keys", { keys: [] }],
  ["null keys", { keys: null }],
  ["a null key", { keys: [null] }],
  ["an empty prefix", { key_prefixes: [""] }],
  ["an unpaired surrogate", { keys: ["\ud800"] }],
  ["groups", { ...ANN, groups: ["g"] }],
  ["more than fits in a header", { keys: Array.from({ length: 9 }, (_, at) => String(at).repeat(900)) }],
])("HA18 a limit with %s is rejected", async (_name, limit) => {
  expect((await requestToken(limit)).status).toBe(422);
});

test.each(READS)("HA19 %s returns only the token's keys, stored or new", async (route) => {
  const read = (topic: string, offset: number, query: string) =>
    route.startsWith("POST")
      ? send(ann, `${pathOf(route, topic)}?${query}`, { cursor: `0:${offset}` })
      : send(ann, `${pathOf(route, topic)}?offset=${offset}&${query}`);
  const tails = ["follow=1", ...(route.includes("records") ? ["accept=text/event-stream"] : [])];
  for (const query of ["", "accept=application/x-ndjson", "value_format=schema", "wait=60s", ...tails])
    expect(await valuesOf(await read("inbox", 0, query)), query).toEqual(OWN);
  const topic = await newTopic();
  const poll = read(topic, 1, "wait=60s");
  const streams = await Promise.all(tails.map((query) => read(topic, 1, query)));
  await node.write(topic, OTHERS);
  await node.write(topic, RECORDS);
  for (const response of [await poll, ...streams]) expect(await valuesOf(response)).toEqual(OWN);
});

test.each(SEARCHES)("HA19 %s finds only the token's keys", async (route) => {
  const search = (query: string) =>
    send(ann, `${pathOf(route, "inbox")}?${query}`, route.startsWith("POST") ? {} : undefined);
  for (const query of ["", "download=csv", "download=ndjson", "latest_by_key=1"])
    expect(valuesIn(await (await search(query)).text()), query).toEqual(OWN.toReversed());
});

test("HA19 the latest records are only those of the token's keys", async () => {
  expect(valuesIn(await (await send(ann, "/topics/inbox/latest")).text())).toEqual(OWN);
});

test("HA19 a lookup compares the stored key, and one for another key is rejected", async () => {
  for (const query of ["records?key=", "latest?key=", "search?key=", "search?filter=key%20%3D%20"]) {
    expect(await valuesOf(await send(ann, `/topics/inbox/${query}ann`)), query).toEqual(["own-1"]);
    expect(await (await send(ann, `/topics/inbox/${query}bob`)).json()).toMatchObject({
      status: 403,
      detail: 'this page token cannot read the key "bob"',
    });
  }
  expect(await valuesOf(await send(ann, "/topics/inbox/search?records=0:0-3"))).toEqual([]);
  expect((await send(ann, "/topics/inbox/records?follow=1&key_prefix=bob")).status).toBe(403);
});

test.each(SINGLE_READS)("HA19 %s rejects another key's record, even if it is cached", async (route) => {
  for (const [offset, { value }] of RECORDS.entries()) {
    const path = pathOf(route, "inbox").replace(":offset", String(offset));
    const response = await send({ ...ann, "if-none-match": "*" }, path);
    expect(response.status).toBe(value === "secret" ? 403 : 304);
    expect(await response.text()).not.toMatch(/secret|bob/);
  }
});

test("HA19 a range that a browser cached for another token is not revalidated", async () => {
  const path = `/topics/inbox/partitions/0/records?offset=0&until=${RECORDS.length}`;
  const etag = (await send(ADMIN, path)).headers.get("etag")!;
  const response = await send({ ...ann, "if-none-match": etag }, path);
  expect(response.headers.get("cache-control")).toBe("no-store");
  expect(await valuesOf(response)).toEqual(OWN);
});

test.each([{}, { filter: { key_prefix: "a" } }, { value_format: "schema" }, { preview: 50 }])(
  "HA19 a subscription with %j receives only the token's keys, beside one that receives all",
  async (options) => {
    const topic = await newTopic();
    const lines = [await connect(ADMIN), await connect(ann)];
    for (const line of lines) {
      line.send({ t: "sub", id: 1, topics: [topic], ...options });
      await line.next("caught_up");
    }
    await node.write(topic, RECORDS);
    const received = (at: number) => valuesIn(JSON.stringify(lines[at]!.all));
    await expect.poll(() => received(0)).toContain("secret");
    await expect.poll(() => received(1)).toEqual(OWN);
    lines[1]!.send({ t: "seek", id: 1, from: "earliest", gen: 1 });
    await expect.poll(() => received(1)).toEqual([...OWN, ...OWN]);
  },
);

test.each([
  [{ topics: ["inbox"], filter: { key: "bob" } }, 'the key "bob"'],
  [{ topics: ["inbox"], filter: { key_prefix: "anna" } }, 'keys that start with "anna"'],
  [{ topics: ["inbox"], group: "g" }, "limited to keys"],
  [{ view: "partition:inbox/0" }, "limited to keys"],
])("HS9 HA19 a subscription to %j is rejected", async (frame, detail) => {
  const line = await connect(ann);
  line.send({ t: "sub", id: 1, ...frame });
  expect(await line.next("error")).toMatchObject({ problem: { status: 403, detail: expect.stringContaining(detail) } });
});

test.each(WRITES)("HA20 %s writes only the token's keys", async (route) => {
  const topic = await newTopic();
  const write = async (type: string, query: string, body: object | string) =>
    (await send({ ...ann, "content-type": type }, `${pathOf(route, topic)}?${query}`, body)).text();
  for (const type of ["application/json", "application/x-ndjson"]) {
    for (const query of ["", "key=bob", "key=anna&acks=0"])
      expect(await write(type, query, { value: "secret" })).toContain("key-not-allowed");
    await write(type, "key=ann", { value: "own-1" });
  }
  await write(
    "text/csv",
    `key=id${route.endsWith("values") ? "&split=rows" : ""}`,
    "id,text\nann/1,own-2\nbob,secret\n",
  );
  expect(await storedIn(topic)).toEqual(["own-1", ...OWN]);
});

test.each([
  { key: "bob", value: null },
  { key_b64: btoa("bob"), value: "secret" },
  { key: "ann", value: "secret", headers: { __key_schema_id: "1" } },
])("HA20 the record %j fails its whole body", async (record) => {
  const topic = await newTopic();
  expect((await send(ann, `/topics/${topic}/records?key=ann`, [{ value: "own-1" }, record])).status).toBe(403);
  expect(await storedIn(topic)).toEqual([]);
});

test("HA20 HA22 a produce frame writes only the token's keys, under the visitor's own producer", async () => {
  const topic = await newTopic();
  for (const [at, key] of ["ann", "bob"].entries()) {
    const line = await connect(bearer(await tokenFor({ keys: [key] })));
    const bodies = [
      { value: "secret" },
      [key, "eve"].map((one) => ({ key: one, value: "secret" })),
      { key, value: OWN[at] },
    ];
    const writes = bodies.map((body) => ({ body: JSON.stringify(body) }));
    line.send({ t: "produce", id: 1, topic, writes, producer: { id: "same", seq: 0 } });
    expect(JSON.stringify(await line.next("produced")).match(/key-not-allowed/g)).toHaveLength(2);
  }
  expect(await storedIn(topic)).toEqual(OWN);
});

test("WP4 a frame with a random producer id is recognized after the token's keys have changed", async () => {
  const topic = await newTopic();
  const writes = [{ body: JSON.stringify({ key: "ann", value: OWN[0] }) }];
  const frame = { t: "produce", id: 1, topic, writes, producer: { id: crypto.randomUUID(), seq: 0 } };
  for (const keys of [["ann"], ["ann", "team"]]) {
    const line = await connect(bearer(await tokenFor({ keys })));
    line.send(frame);
    expect(await line.next("produced")).toMatchObject({ results: [{ offsets: [{ first_offset: 1 }] }] });
  }
});

test("HA19 visitors that share a tail receive different records of one batch", async () => {
  const topic = await newTopic();
  const lines = [];
  for (const limit of [{ keys: ["ann"] }, { key_prefixes: ["ann/"] }, ANN]) {
    const line = await connect(bearer(await tokenFor(limit)));
    line.send({ t: "sub", id: 1, topics: [topic] });
    await line.next("caught_up");
    lines.push(line);
  }
  // The first reader may join the shared tail only after a batch.
  for (let batch = 0; batch < 3; batch++) {
    await node.write(topic, RECORDS);
    const frames = await Promise.all(lines.map((line) => line.next("records", ({ r }) => (r as unknown[]).length > 0)));
    expect(frames.map((frame) => valuesIn(JSON.stringify(frame)))).toEqual([["own-1"], ["own-2"], OWN]);
  }
});

test("HA21 a node or service that does not know key limits grants nothing", async () => {
  const verifyAsBefore = (token: string) => verifyClaims(SECRET, "page-token", token.slice(PAGE_TOKEN_PREFIX.length));
  expect(verifyAsBefore(await tokenFor({}))).not.toBeNull();
  expect(verifyAsBefore(await tokenFor(ANN))).toBeNull();
  const { security } = (await (await send(ann, "/session")).json()) as SessionReply;
  expect(security?.user).toMatchObject({ scope: [], key_limit: ANN });
});

test.each([
  [ANN, { keys: ["bob"] }],
  [ANN, {}],
  [{}, ANN],
])("HA21 a connection with the limit %j is closed by a token with %j", async (first, second) => {
  const line = await connect(bearer(await tokenFor(first)));
  line.send({ t: "auth", token: await tokenFor(first) });
  await line.next("authed");
  line.send({ t: "auth", token: await tokenFor(second) });
  expect((await line.closed()).code).toBe(CLOSE.identityChange);
});

const GRANTS = {
  subject: "ann",
  grants: [
    { topics: ["inbox"], keys: ["ann"] },
    { topics: ["inbox"], key_prefixes: ["ann/"] },
    { topics: ["topic-*"], operations: ["READ", "WRITE"], keys: ["room"] },
    { topics: ["topic-*"], keys: ["news"] },
    { topics: ["public"] },
  ],
};
const withGrants = async (body: object = GRANTS) =>
  bearer(((await (await send(ADMIN, "/page-tokens", body)).json()) as { token: string }).token);

test("HA24 each grant's keys apply only to its own topics and operations", async () => {
  const [headers, topic] = [await withGrants(), await newTopic()];
  await node.write("public", [{ key: "bob", value: "own-2" }]);
  await node.write(topic, [...RECORDS.slice(0, -1), { key: "news", value: "own-2" }]);
  expect(await valuesOf(await send(headers, "/topics/inbox/records"))).toEqual(OWN);
  expect(await valuesOf(await send(headers, "/topics/public/records"))).toEqual(["own-2"]);
  expect(await valuesOf(await send(headers, `/topics/${topic}/records`))).toEqual(["own-2"]);
  const statuses = [];
  for (const [to, key] of [
    [topic, "room"],
    [topic, "news"],
    [topic, "ann"],
    ["inbox", "ann"],
    ["public", "room"],
  ])
    statuses.push((await send(headers, `/topics/${to}/records`, { key, value: 1 })).status);
  expect(statuses).toEqual([201, 403, 403, 403, 403]);
});

test.each([
  ["neither topics nor grants", {}],
  ["outer keys beside grants", { ...GRANTS, keys: ["ann"] }],
  ["a subject and groups", { topics: ["inbox"], subject: "ann", groups: ["g"] }],
  ["an empty subject", { topics: ["inbox"], subject: "" }],
])("HA24 a token with %s is rejected", async (_name, body) => {
  expect((await send(ADMIN, "/page-tokens", body)).status).toBe(422);
});

test.each(WRITES)("HA25 %s adds the token's subject to every record", async (route) => {
  const [headers, topic] = [await withGrants(), await newTopic()];
  for (const type of ["application/json", "application/x-ndjson"])
    await (await send({ ...headers, "content-type": type }, `${pathOf(route, topic)}?key=room`, { value: 1 })).text();
  const sender = { headers: [["vitrine-sender", "ann"]] };
  expect(await (await send(ADMIN, `/topics/${topic}/records?offset=1`)).json()).toMatchObject({
    records: [sender, sender],
  });
});

test.each(["vitrine-sender", "Vitrine-Sender"])("HA25 no page token can set the header %s", async (name) => {
  const topic = await newTopic();
  const record = { key: "room", value: "secret", headers: { [name]: "bob" } };
  for (const headers of [await withGrants(), bearer(await tokenFor({}))]) {
    for (const type of ["application/json", "application/x-ndjson"])
      expect(
        await (await send({ ...headers, "content-type": type }, `/topics/${topic}/records`, record)).text(),
      ).toContain("reserved-header");
    const frames = [{ t: "produce", id: 1, topic, writes: [{ body: JSON.stringify(record) }] }];
    expect(await (await send(headers, "/frames", { frames })).text()).toContain("reserved-header");
  }
  expect(await storedIn(topic)).toEqual([]);
  expect((await send(ADMIN, `/topics/${topic}/records`, record)).status).toBe(201);
});

test("HA21 HS9 a token with a subject has a signature of its own, and reaches no service", async () => {
  const headers = await withGrants({ topics: ["inbox"], operations: ["WRITE"], subject: "ann" });
  const signed = headers.authorization.slice(`Bearer ${PAGE_TOKEN_PREFIX}`.length);
  for (const purpose of ["page-token", "key-limited-page-token"])
    expect(verifyClaims(SECRET, purpose, signed)).toBeNull();
  expect(((await (await send(headers, "/session")).json()) as SessionReply).security?.user?.scope).toEqual([]);
  expect((await send(headers, "/sql", {})).status).toBe(403);
});

test("HA22 each visitor has its own idempotency keys, which outlive a token", async () => {
  const topic = await newTopic();
  for (const [key, value] of [
    ["ann", "own-1"],
    ["bob", "own-2"],
    ["ann", "own-1"],
  ]) {
    const headers = { ...bearer(await tokenFor({ keys: [key] })), "idempotency-key": "1" };
    expect((await send(headers, `/topics/${topic}/records`, { key, value })).ok).toBe(true);
  }
  expect(await storedIn(topic)).toEqual(OWN);
});
