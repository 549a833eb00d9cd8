/** Tombstones for keys that another partitioner placed. */
import { crc32 } from "node:zlib";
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
  expect([status, json["warning"]]).toEqual([201, undefined]);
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
  expect((await h.send("POST", PATH, keys.map(tombstone))).json["warning"]).toBeUndefined();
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

test("TB1 values, explicit partitions and other topics cost no lookup, unless locate_keys is set", async () => {
  const [compacted, plain] = [await setUp([LOW]), await setUp([LOW], {}, "delete")];
  for (const [h, query, record] of [
    [compacted, "", { key: "bob", value: 1 }],
    [compacted, "", { ...tombstone("ann"), partition: HOME }],
    [compacted, "?locate_keys=0", tombstone("ann")],
    [plain, "", tombstone("ann")],
  ] as const) {
    const before = h.engine.calls.length;
    await h.send("POST", PATH + query, record);
    expect(h.engine.calls.slice(before).filter(({ apiKey }) => apiKey === 1 || apiKey === 2)).toEqual([]);
    expect(stateOf(h).live).toEqual([LOW]);
  }
  await plain.send("POST", `${PATH}?locate_keys=1`, tombstone("ann"));
  expect(stateOf(plain).live).toEqual([]);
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
  expect(stateOf(h)).toEqual({ deleted: [LOW], live: [HOME] });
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
  const value = cluster.produce("t", { key: "ann", value: 2 });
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

test("TB5 TB9 follow_keys reveals a key's partition only to a writer with READ", async () => {
  const users = new Users();
  users.set("bob", "WRITE TOPIC t");
  users.set("eve", "WRITE TOPIC t", "READ TOPIC t");
  const h = await setUp([LOW], { security: users.security });
  const write = async (user: string) =>
    (await h.send("POST", `${PATH}?follow_keys=1`, { key: "ann", value: 2 }, { authorization: `User ${user}` })).json;
  expect(await write("eve")).toMatchObject({ offsets: [{ partition: LOW }] });
  expect(await write("bob")).toMatchObject({
    offsets: [{ partition: HOME }],
    warning: expect.stringContaining("requires READ") as string,
  });
});

test("TB7 a partition that cannot be searched fails the tombstone, and all of a buffered body", async () => {
  const h = await setUp([LOW]);
  h.engine.setLeader("t", HIGH, -1);
  const detail = expect.stringContaining(`partition ${HIGH} could not be searched`) as string;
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

test("TB6 TB7 a lookup that gets no response ends at its time limit", async () => {
  const h = await setUp([LOW]);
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

test("TB7 the JSON value null is stored, with a warning on a compacted topic", async () => {
  const [compacted, plain] = [await setUp([]), await setUp([], {}, "delete")];
  const record = { key: "ann", value: null };
  expect((await compacted.send("POST", PATH, record)).json["warning"]).toContain('"tombstone":true');
  expect(stateOf(compacted)).toEqual({ deleted: [], live: [HOME] });
  expect((await plain.send("POST", PATH, record)).json["warning"]).toBeUndefined();
});

test.each([
  ["murmur2", hashed, true],
  ["CRC32", (key: string) => crc32(key) % PARTITIONS, true],
  ["a custom partitioner", (key: string) => Number(key.slice(1)) % PARTITIONS, false],
])("TB9 follow_keys places records as %s does, or warns", async (_name, place, isKnown) => {
  const h = await setUp([]);
  const path = `${PATH}?follow_keys=1`;
  const records = Array.from({ length: 30 }, (_, n) => ({ key: `k${n}`, value: n }));
  const [old, added] = [records.slice(0, 20), records.slice(20)];
  await h.send(
    "POST",
    PATH,
    old.map((record) => ({ ...record, partition: place(record.key) })),
  );
  expect((await h.send("POST", path, lines(...old), STREAMED)).text).not.toMatch(/warning|error/);
  expect("warning" in (await h.send("POST", path, added)).json).toBe(!isKnown);
  for (const { key } of isKnown ? records : old) expect(stateOf(h, key).live).toEqual([place(key)]);
  await h.send("POST", path, [{ key: "k77", value: 1 }, tombstone("k77")]);
  expect(stateOf(h, "k77").live).toEqual([]);
  expect((await h.send("POST", path, old, { "idempotency-key": "once" })).text).toContain("follow_keys");
});
