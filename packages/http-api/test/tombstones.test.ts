/** Tombstones and values for keys that another partitioner placed. */
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { connect } from "@vitrine/live-client/browser";
import { partitionOfKey, readRecords } from "@vitrine/protocol";
import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../connect/test/one-broker.ts";
import { createHttpServer } from "../src/index.ts";
import { type Harness, serve } from "./harness.ts";
import { liveServer, until } from "./live-server.ts";
import { MemoryEngine } from "./memory-engine.ts";
import { Users } from "./users.ts";
import { ATTACHED } from "../../kafka-client/test/fake-engine.ts";

const PARTITIONS = 6;
const PATH = "/topics/t/records";
const STREAMED = { "content-type": "application/x-ndjson" };
const hashed = (key: string, count = PARTITIONS) => partitionOfKey(Buffer.from(key), count);
const HOME = hashed("ann");
const [LOW, HIGH] = [0, 1, 2, 3, 4, 5].filter((partition) => partition !== HOME) as [number, number];
const tombstone = (key: string) => ({ key, tombstone: true });
const lines = (...records: object[]) => records.map((record) => `${JSON.stringify(record)}\n`).join("");
const receiptsOf = (text: string) => Array.from(text.matchAll(/.+/g), ([line]) => JSON.parse(line) as object);

/** A topic with the key ann in these partitions. */
async function setUp(holding: readonly number[], options: Parameters<typeof serve>[0] = {}, policy = "compact") {
  const h = await serve(options);
  await h.send("PUT", "/topics/t", { partitions: PARTITIONS, config: { "cleanup.policy": policy } });
  for (const partition of holding) await h.send("POST", PATH, { key: "ann", value: 1, partition });
  return h;
}

/** The partitions whose latest record of the key is a tombstone, and those where it is a value. */
function stateOf({ engine }: Pick<Harness, "engine">, key = "ann") {
  const latest = engine.byName
    .get("t")!
    .logs.map(({ batches }) =>
      batches.flatMap(({ bytes }) => readRecords(bytes)).findLast((record) => Buffer.from(key).equals(record.key!)),
    );
  return {
    deleted: latest.flatMap((record, partition) => (record?.value === null ? partition : [])),
    live: latest.flatMap((record, partition) => (record?.value ? partition : [])),
  };
}

test("TB1 a tombstone goes to each partition that holds its key, and otherwise to its hash", async () => {
  const h = await setUp([LOW, HIGH]);
  const { status, json } = await h.send("POST", PATH, tombstone("ann"));
  expect(status).toBe(201);
  expect(json["offsets"]).toMatchObject([{ partition: LOW }, { partition: HIGH }]);
  expect(stateOf(h)).toEqual({ deleted: [LOW, HIGH], live: [] });
  await h.send("POST", PATH, tombstone("bob"));
  expect(stateOf(h, "bob").deleted).toEqual([hashed("bob")]);
});

test("TB1 many keys that were written before partitions were added are all deleted", async () => {
  const h = await setUp([]);
  const keys = Array.from({ length: 100 }, (_, n) => `k${n}`);
  await h.send(
    "POST",
    PATH,
    keys.map((key) => ({ key, value: 1, partition: hashed(key, 4) })),
  );
  expect((await h.send("POST", PATH, keys.map(tombstone))).status).toBe(200);
  expect(keys.map((key) => stateOf(h, key))).toEqual(keys.map((key) => ({ deleted: [hashed(key, 4)], live: [] })));
});

test("TB1 keys are compared as bytes", async () => {
  const h = await setUp([]);
  await h.send("POST", PATH, [
    { key: '"ann"', value: 1, partition: LOW },
    { key_b64: "/wA=", value: 1, partition: HIGH },
  ]);
  expect((await h.send("POST", PATH, tombstone("ann"))).json["offsets"]).toMatchObject([{ partition: HOME }]);
  const binary = await h.send("POST", PATH, { key_b64: "/wA=", tombstone: true });
  expect(binary.json["offsets"]).toMatchObject([{ partition: HIGH }]);
});

test.each([
  ["compact", "", { key: "ann", value: 2 }, { deleted: [], live: [LOW] }],
  ["compact", "", { key: "ann", value: null }, { deleted: [LOW], live: [] }],
  ["compact", "", { key: "ann", value_text: "null" }, { deleted: [], live: [LOW] }],
  ["compact", "", { ...tombstone("ann"), partition: HOME }, { deleted: [HOME], live: [LOW] }],
  ["compact", "?follow_keys=0", tombstone("ann"), { deleted: [HOME], live: [LOW] }],
  ["delete", "", tombstone("ann"), { deleted: [LOW], live: [] }],
  ["delete", "", { key: "ann", value: 2 }, { deleted: [], live: [LOW, HOME].toSorted((a, b) => a - b) }],
  ["delete", "?follow_keys=1", { key: "ann", value: 2 }, { deleted: [], live: [LOW] }],
])("TB1 with policy %s, %j %j leaves the key as %j", async (policy, query, record, state) => {
  for (const [body, headers] of [[record], [lines(record), STREAMED]] as const) {
    const h = await setUp([LOW], {}, policy);
    expect((await h.send("POST", PATH + query, body, headers)).status).toBeLessThan(300);
    expect(stateOf(h)).toEqual(state);
  }
});

test("TB1 a transaction's tombstone finds its key in a topic that the broker's default compacts", async () => {
  const node = await startBroker({ "log.cleanup.policy": "compact" });
  const guard = { clusterId: node.engine.clusterId, token: null };
  const app = await createHttpServer({ cluster: sharedCluster(node.engine), role: "gateway", guard });
  onTestFinished(() => app.close().then(() => node.stop()));
  const send = (method: "PUT" | "POST", url: string, payload: object) =>
    app.inject({ method, url, payload, headers: { host: "localhost" } });
  await send("PUT", "/topics/t", { partitions: PARTITIONS });
  await send("POST", PATH, { key: "ann", value: 1, partition: LOW });
  const response = await send("POST", "/transactions:run", { records: [{ topic: "t", ...tombstone("ann") }] });
  expect(response.json()).toMatchObject({ records: [{ partition: LOW }] });
});

test("TB2 a body keeps its order, and its repetition has the same batches", async () => {
  const h = await setUp([LOW]);
  const body = [tombstone("ann"), { key: "ann", value: 2 }];
  const counts = async () =>
    ((await h.send("POST", PATH, body)).json["offsets"] as unknown as Record<string, number>[]).map((range) => [
      range["partition"],
      range["last_offset"]! - range["first_offset"]!,
    ]);
  expect(await counts()).toEqual(await counts());
  expect(stateOf(h)).toEqual({ deleted: [], live: [LOW] });
  await h.send("POST", PATH, [{ key: "ann", value: 3, partition: HIGH }, tombstone("ann")]);
  expect(stateOf(h).live).toEqual([]);
});

test("TB3 a tombstone on a WebSocket follows a value that is still in flight", async () => {
  const engine = new MemoryEngine();
  const { send } = await setUp([LOW], { engine });
  await send("PUT", "/topics/other", { partitions: PARTITIONS, config: { "cleanup.policy": "compact" } });
  const server = await liveServer(engine);
  const cluster = connect(server.url);
  onTestFinished(async () => {
    cluster.close();
    await server.close();
  });
  await Promise.all([1, 2].map((value) => cluster.produce("t", { key: "bob", value })));
  const held = Promise.withResolvers<void>();
  engine.holds.set(`t-${HOME}`, held.promise);
  const produceCount = () => engine.calls.filter(({ apiKey }) => apiKey === 0).length;
  const before = produceCount();
  const value = cluster.produce("t", { key: "ann", value: 2, partition: HOME });
  await until(() => produceCount() > before);
  const deletion = cluster.produce("t", { key: "ann", value: null });
  // If the first lookup did not wait, it would have ended before this later one.
  await cluster.produce("other", { key: "ann", value: null });
  held.resolve();
  await Promise.all([value, deletion]);
  expect(stateOf({ engine })).toEqual({ deleted: [LOW, HOME].toSorted((a, b) => a - b), live: [] });
});

test("TB4 a streamed tombstone has one receipt, which names its copies", async () => {
  const h = await setUp([LOW, HIGH]);
  const body = lines({ key: "bob", value: 1, partition: LOW }, tombstone("ann"), {
    key: "cy",
    value: 1,
    partition: LOW,
  });
  expect(receiptsOf((await h.send("POST", PATH, body, STREAMED)).text)).toEqual([
    { n: 0, partition: LOW, offset: 1 },
    { n: 1, partition: LOW, offset: 2, copies: [{ partition: HIGH, offset: 1 }] },
    { n: 2, partition: LOW, offset: 3 },
  ]);
  const { json } = await h.send("POST", PATH, lines(tombstone("ann")), { ...STREAMED, prefer: "return=minimal" });
  expect(json).toMatchObject({ records: 1, taken: 1, offsets: [{ partition: LOW }, { partition: HIGH }] });
});

test("TB4 a streamed tombstone fails if one of its copies does", async () => {
  const h = await setUp([LOW, HIGH]);
  h.engine.faults.set(`t-${HIGH}`, { error: "INVALID_RECORD" });
  expect(receiptsOf((await h.send("POST", PATH, lines(tombstone("ann")), STREAMED)).text)).toMatchObject([
    { status: 422, side_effects: "possible", receipts: [{ n: 0, error: { side_effects: "possible" } }] },
  ]);
});

test("TB5 TB7 a writer without READ is rejected, and learns nothing about the key", async () => {
  const users = new Users();
  users.set("bob", "WRITE TOPIC t");
  const h = await setUp([LOW], { security: users.security });
  const { json } = await h.send("POST", PATH, tombstone("ann"), { authorization: "User bob" });
  expect(json).toMatchObject({ status: 403, detail: expect.stringContaining("requires READ") as string });
  expect(stateOf(h)).toEqual({ deleted: [], live: [LOW] });
});

test("TB5 TB10 a writer without READ does not learn a key's partition, but its value is the newest", async () => {
  const users = new Users();
  users.set("bob", "WRITE TOPIC t");
  users.set("eve", "WRITE TOPIC t", "READ TOPIC t");
  const h = await setUp([], { security: users.security });
  const timestamp = Date.now() + 600_000;
  const write = async (user: string) =>
    (await h.send("POST", PATH, { key: "ann", value: 2 }, { authorization: `User ${user}` })).json;
  await h.send("POST", PATH, { key: "ann", value: 1, partition: LOW });
  expect(await write("eve")).toMatchObject({ offsets: [{ partition: LOW }] });
  await h.send("POST", PATH, { key: "ann", value: 1, partition: LOW, timestamp });
  expect(await write("bob")).toMatchObject({ offsets: [{ partition: HOME, timestamp: timestamp + 1 }] });
});

test("TB7 a partition that cannot be searched fails the tombstone, and all of a buffered body", async () => {
  const h = await setUp([LOW]);
  h.engine.setLeader("t", HIGH, -1);
  const detail = expect.stringContaining(`t-${HIGH}`) as string;
  const error = { status: 503, retriable: true, side_effects: "none", detail };
  const [path, other] = [`${PATH}?timeout=200ms`, { key: "bob", value: 1, partition: LOW }];
  expect((await h.send("POST", path, [other, tombstone("ann")])).json).toMatchObject(error);
  expect(stateOf(h, "bob").live).toEqual([]);
  const { json } = await h.send("POST", path, lines(other, tombstone("ann")), STREAMED);
  expect(json).toMatchObject({
    status: 503,
    taken: 1,
    receipts: [
      { n: 0, partition: LOW },
      { n: 1, error },
    ],
  });
  expect(stateOf(h)).toEqual({ deleted: [], live: [LOW] });
});

test("TB6 TB7 a scan that gets no response ends at its time limit", async () => {
  const h = await setUp([LOW], { engine: Object.assign(new MemoryEngine(), ATTACHED) });
  const call = h.engine.call.bind(h.engine);
  const released = Promise.withResolvers<void>();
  onTestFinished(() => released.resolve());
  h.engine.call = async (apiKey, ...rest) => {
    if (apiKey === 2) await released.promise;
    return call(apiKey, ...rest);
  };
  const { json } = await h.send("POST", `${PATH}?timeout=200ms`, tombstone("ann"));
  expect(json).toMatchObject({ status: 503, detail: expect.stringContaining("200 ms") as string });
});

test("a null value cannot be declared not to be a tombstone", async () => {
  const { json } = await (await setUp([])).send("POST", PATH, { key: "ann", value: null, tombstone: false });
  expect(json).toMatchObject({ status: 422, hint: expect.stringContaining("value_text") as string });
});
