/** Third-party HTTP clients and proxies against one cluster. */
import { Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Description, type OpenApi } from "../../../packages/http-api/test/description.ts";
import { startCluster, waitFor, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { injectFault } from "../../fixtures/cluster/fault-rules.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { runSql } from "../../fixtures/http/sql-client.ts";
import { checkConsistentReads } from "../../fixtures/workloads/consistent-reads.ts";

let cluster: RunningCluster;

beforeAll(async () => {
  cluster = await startCluster();
});
afterAll(() => cluster?.stop());

test("every server reads a key's acknowledged writes behind KafkaJS's open transaction", () =>
  checkConsistentReads(cluster.bootstrapServers, [cluster.url, ...cluster.ready.brokers.map(({ http }) => http)]));

test("an open transaction shows its first offset and the records it blocks, and another client can abort it", async () => {
  await createTopic(cluster, "left-open");
  const kafka = new Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: "described", maxInFlightRequests: 1, retry: { retries: 0 } });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: "left-open", messages: [{ value: "a" }, { value: "b" }] });
  const position = { topic: "left-open", partition: 0, first_offset: 0, high_watermark: 2, held_back: 2 };
  expect(await cluster.json("/transactions?open=1&positions=1")).toMatchObject({
    data: [{ transactional_id: "described", state: "Ongoing", positions: [position] }],
  });
  for (const route of ["records/0", "records?offset=1"])
    expect(await callJson(cluster, "GET", `/topics/left-open/partitions/0/${route}`)).toMatchObject({
      status: 416,
      body: { detail: expect.stringContaining("is blocked by an open transaction") as string },
    });
  const live = await cluster.json<{ rows: unknown[][] }>("/v1/live?view=transactions");
  expect(live.rows.map(([id]) => id)).toEqual(["described"]);
  const [writer] = (await cluster.json<{ data: { producer_id: number }[] }>("/topics/left-open/partitions/0/producers"))
    .data;
  expect(writer).toMatchObject({ first_offset: 0, transactional_id: "described", hanging: false });
  const abort = (path: string) => callJson(cluster, "POST", `${path}/abort`);
  expect(await abort(`/topics/left-open/partitions/0/producers/${writer!.producer_id}`)).toMatchObject({ status: 409 });
  expect(await abort("/transactions/described")).toMatchObject({ status: 200, body: { state: "Ongoing" } });
  await expect(transaction.commit()).rejects.toThrow(/old epoch/);
  await producer.disconnect();
  expect(await cluster.json("/transactions?open=1")).toMatchObject({ data: [] });
  expect(await cluster.json("/topics/left-open/records")).toMatchObject({ records: [], up_to_date: true });
});

test("the response of every GET route matches /openapi.json", async () => {
  const document = await cluster.json<OpenApi>("/openapi.json");
  const description = new Description(document);
  await createTopic(cluster, "described", { partitions: 2 });
  await createTopic(cluster, "described-streams-status");
  const headers = { "content-type": "application/json" };
  const record = { key: "k", headers: { trace: "ab" }, value: { id: 7 }, partition: 0 };
  await cluster.fetch("/topics/described/records", { method: "POST", headers, body: JSON.stringify(record) });
  const offsets = JSON.stringify({ described: { 0: 1 } });
  await cluster.fetch("/groups/described/offsets", { method: "PUT", headers, body: offsets });
  await cluster.fetch("/queues/jobs", { method: "PUT", headers, body: JSON.stringify({ topic: "described" }) });
  await injectFault(cluster, { request: "OffsetCommit", group: "nobody", delay_ms: 1 });
  await runSql(
    cluster,
    "CREATE TABLE described (k STRING PRIMARY KEY, id INT) WITH (KAFKA_TOPIC = 'described', VALUE_FORMAT = 'JSON')",
  );
  const queries = new Map([
    ["/v1/live", "?view=cluster&view=topics"],
    ["/v1/topics/{topic}/search", "?filter=k"],
    ["/v1/topics/{topic}/partitions/{partition}/trace", "?wait=0"],
    ["/v1/groups/{group}/ready", "?wait=0"],
    ["/v1/groups/{group}/caught-up", "?wait=10s"],
  ]);
  const names = new Map(
    Object.entries({ partition: "0", offset: "0", id: "1", member: "nobody", queue: "jobs", key: "k" }),
  );
  const violations: string[] = [];
  const paths = Object.keys(document.paths).filter((path) => document.paths[path]!["get"] !== undefined);
  for (const path of paths) {
    const filledPath = path.replaceAll(/\{(\w+)\}/g, (_, name: string) => names.get(name) ?? "described");
    const url = filledPath + (queries.get(path) ?? "");
    const response = await cluster.fetch(url);
    const contentType = response.headers.get("content-type") ?? "";
    const text = contentType.startsWith("text/event-stream") ? await firstEventOf(response) : await response.text();
    const violation = description.fault({ method: "GET", url, status: response.status, contentType, text });
    // access-commands.test.ts checks the successful responses of the routes that need a secured cluster.
    const mayFail = /\{member\}|\{group\}\/ready/.test(path) || /^\/v1\/(?:tokens|users\/|acls|denials)/.test(path);
    if (violation !== null || (!response.ok && !mayFail)) violations.push(`${url} ${response.status}: ${violation}`);
  }
  expect(violations).toEqual([]);
  expect(paths.length).toBeGreaterThan(25);
});

/** A subscription never ends. */
async function firstEventOf({ body }: Response): Promise<string> {
  let text = "";
  for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (/^data:.*\n\n/m.test(text)) break;
  }
  return text;
}

interface Produced {
  readonly offsets: readonly { readonly partition: number; readonly first_offset: number }[];
  readonly duplicate?: boolean;
}

describe("a retried request", () => {
  const write = (path: string, body: unknown, headers: Record<string, string>) =>
    callJson<Produced & Record<string, unknown>>(cluster, "POST", path, body, headers);

  test("writes nothing with an Idempotency-Key, and gets the original result", async () => {
    await createTopic(cluster, "once", { partitions: 3 });
    const records = [{ value: 1 }, { key: "a", value: 2 }, { key: "b", value: 3 }];
    const first = await write("/topics/once/records", records, { "idempotency-key": '"k1"' });
    const again = await write("/topics/once/records", records, { "idempotency-key": "k1" });
    expect([first.status, again.status]).toEqual([200, 200]);
    const offsets = first.body.offsets.map((range) => ({ ...range, timestamp: null }));
    expect(again.body).toEqual({ ...first.body, offsets, duplicate: true });
    const other = await write("/topics/once/records", [{ value: "another" }], { "idempotency-key": "k1" });
    expect([other.status, other.body.type]).toEqual([422, "/problems/idempotency-key-reused"]);
    const read = await callJson<{ records: unknown[] }>(cluster, "GET", "/topics/once/records");
    expect(read.body.records).toHaveLength(3);
  });

  test("writes nothing with a producer sequence; a gap and a stale epoch are rejected with the reason", async () => {
    await createTopic(cluster, "counted");
    const send = (epoch: number, sequence: number) =>
      write("/topics/counted/records", [{ value: epoch }, { value: sequence }], {
        "producer-id": "p",
        "producer-epoch": String(epoch),
        "producer-seq": String(sequence),
      });
    expect((await send(0, 0)).body.offsets).toMatchObject([{ first_offset: 0 }]);
    expect((await send(0, 2)).body.offsets).toMatchObject([{ first_offset: 2 }]);
    expect((await send(0, 2)).body).toMatchObject({ duplicate: true, offsets: [{ first_offset: 2 }] });
    expect(await send(0, 6)).toMatchObject({ status: 409, body: { expected_producer_seq: 4 } });
    expect((await send(1, 0)).body.offsets).toMatchObject([{ first_offset: 4 }]);
    expect(await send(0, 4)).toMatchObject({ status: 409, body: { producer_epoch: 1 } });
  });
});

test("a transaction over HTTP: records of two topics and the offset of a group, all or nothing", async () => {
  for (const name of ["paid", "shipped"]) await createTopic(cluster, name);
  const run = (body: unknown) => callJson<Record<string, unknown>>(cluster, "POST", "/transactions:run", body);
  const records = ["paid", "shipped"].map((name) => ({ topic: name, key: "7", value: { id: 7 } }));
  const offsets = { billing: { paid: { 0: 1 } } };
  const committed = await run({ records, offsets });
  expect(committed).toMatchObject({
    status: 200,
    body: {
      committed: true,
      records: [
        { topic: "paid", partition: 0, first_offset: 0, last_offset: 0 },
        { topic: "shipped", partition: 0, first_offset: 0, last_offset: 0 },
      ],
      offsets,
    },
  });
  // The first transaction's marker is at offset 1. The second fails on a record that the leader rejects.
  const future = Date.now() + 7_200_000;
  const rejected = await run({ records: [records[0], { topic: "shipped", value: 1, timestamp: future }], offsets });
  expect(rejected).toMatchObject({ status: 422, body: { side_effects: "none", kafka_error: "INVALID_TIMESTAMP" } });
  expect(await run({ offsets: { billing: { paid: { 9: 1 } } } })).toMatchObject({
    status: 404,
    body: { retriable: false, side_effects: "none", detail: expect.stringContaining("paid-9") as string },
  });
  const count = async (isolation: string) =>
    (await callJson<{ records: unknown[] }>(cluster, "GET", `/topics/paid/records?isolation=${isolation}`)).body.records
      .length;
  await waitFor(async () => (await count("committed")) === 1, { what: "the aborted record to be left out" });
  expect(await count("uncommitted")).toBe(2);
  expect((await callJson(cluster, "GET", "/groups/billing/offsets")).body).toMatchObject({ offsets: offsets.billing });
});

test("a transaction's offsets are readable through every process as soon as its response arrives", async () => {
  await createTopic(cluster, "read-on", { partitions: 3 });
  const urls = [cluster.url, ...cluster.ready.brokers.map((broker) => broker.http)];
  for (let next = 1; next <= 12; next++) {
    const offsets = { reader: { "read-on": { 0: next, 2: next } } };
    const url = urls[next % urls.length]!;
    const run = await fetch(`${url}/transactions:run`, {
      method: "POST",
      body: JSON.stringify({ records: [{ topic: "read-on", value: next }], offsets }),
    });
    expect(run.status, await run.text()).toBe(200);
    expect((await callJson(cluster, "GET", "/groups/reader/offsets")).body).toMatchObject({ offsets: offsets.reader });
  }
});

test("a transaction that its caller abandoned is not committed when an unresponsive leader returns", async () => {
  await createTopic(cluster, "given-up");
  const { partitions } = await cluster.json<{ partitions: { leader: number }[] }>("/topics/given-up");
  const control = (action: string) => cluster.control(`/brokers/${partitions[0]!.leader}/${action}`);
  expect((await control("freeze")).status).toBe(200);
  const body = JSON.stringify({ records: [{ topic: "given-up", value: 1 }] });
  const signal = AbortSignal.timeout(500);
  await expect(cluster.fetch("/transactions:run", { method: "POST", body, signal })).rejects.toMatchObject({
    name: "TimeoutError",
  });
  expect((await control("unfreeze")).status).toBe(200);
  const count = async (isolation: string) =>
    (await cluster.json<{ records: unknown[] }>(`/topics/given-up/records?isolation=${isolation}`)).records.length;
  await waitFor(async () => (await count("uncommitted")) === 1, { what: "the record to be written late" });
  const open = async () => (await cluster.json<{ data: unknown[] }>("/transactions?open=1")).data.length;
  await waitFor(async () => (await open()) === 0, { what: "the transaction to end" });
  expect(await count("committed")).toBe(0);
});

test("the gateway and brokers run repeated transactions alike, although they use different request versions", async () => {
  await createTopic(cluster, "alike", { partitions: 3 });
  const records = [0, 1, 2].map((partition) => ({ topic: "alike", partition, value: partition }));
  const bases = [cluster.url, ...cluster.ready.brokers.map((broker) => broker.http)];
  for (const base of [...bases, ...bases]) {
    const init = { method: "POST", body: JSON.stringify({ records }) };
    const response = await fetch(new URL("/transactions:run", base), init);
    expect(await response.json(), base).toMatchObject({ committed: true });
  }
  await waitFor(
    async () => (await cluster.json<{ records: unknown[] }>("/topics/alike/records")).records.length === 24,
    { what: "the records of eight transactions" },
  );
});
