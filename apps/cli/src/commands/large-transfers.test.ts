/** `produce` and `consume` with more records than one request holds, and with events between their requests. */
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ClusterApi } from "@vitrine/app-server/cluster-api";
import { type Send, sendRequest } from "@vitrine/app-server/send-request";
import { Admin } from "@vitrine/kafka-client";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { afterAll, expect, test } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../../packages/connect/test/one-broker.ts";
import { seededDraws } from "../../../../packages/connect/test/uneven-logs.ts";
import { SchemaValues } from "../../../../packages/schema-registry/src/schema-values.ts";
import { MemoryRegistry } from "../../../../packages/schema-registry/test/memory-registry.ts";
import { captured, commandRunner } from "../../test/command-runner.ts";
import { consume } from "./consume/consume.ts";
import { produce } from "./produce/produce.ts";
import { runAction } from "./run-command.ts";

const node = await startBroker(FEW_COORDINATORS);
const registry = new MemoryRegistry();
const schemas = new SchemaValues(registry);
const guard = { clusterId: node.engine.clusterId, token: null };
const { url, close } = await commandRunner(
  () => {},
  { cluster: sharedCluster(node.engine), role: "gateway", guard, schemas: () => Promise.resolve(schemas) },
  [],
);
const api = new ClusterApi({ url, token: null });
const file = join(mkdtempSync(join(tmpdir(), "vitrine-transfers-")), "input");
afterAll(async () => {
  await close().then(() => node.stop());
  rmSync(join(file, ".."), { recursive: true });
});

const create = (topic: string, json: object = {}) => api.text("PUT", `/topics/${topic}`, { json });
const fill = (topic: string, json: readonly object[]) => api.text("POST", `/topics/${topic}/records`, { json });
const numbered = (count: number, width = 0) => Array.from({ length: count }, (_, n) => String(n).padEnd(width));
const textOf = (lines: readonly string[]) => lines.map((line) => `${line}\n`).join("");

function consumed(topic: string, options: Parameters<typeof consume>[2] = {}, send: Send = sendRequest) {
  const through = new ClusterApi(api.location, send);
  return captured(() => runAction(() => consume(through, topic, { exitAtEnd: true, ...options })));
}

async function produced(topic: string, lines: readonly string[], options = {}, send: Send = sendRequest) {
  writeFileSync(file, textOf(lines));
  const through = new ClusterApi(api.location, send);
  const { stdout, exitCode } = await captured(() => produce(through, topic, { file, json: true, ...options }));
  return { ...(JSON.parse(stdout) as object), exitCode };
}

/** Runs `event` once, before the first request for bare values. */
function beforeValues(event: () => Promise<unknown>): Send {
  let done: Promise<unknown> | undefined;
  return async (address, request) => {
    if (address.includes("/values")) await (done ??= event());
    return sendRequest(address, request);
  };
}

test("lines of any size and script keep their bytes and their order", async () => {
  const { pick, between } = seededDraws(1);
  const lines = numbered(12_000).map((n) => pick(["", n, `\ufeff${n}`, `\0 ${n} `, "顧ë".repeat(between(1, 200))]));
  lines.splice(0, 1, "first");
  lines.splice(between(1, 6_000), 0, "x".repeat(1_000_000), "y".repeat(1_100_000));
  await create("mixed", { config: { "max.message.bytes": 2_000_000 } });
  const totals = { exitCode: 0, written: lines.length, last_offsets: { 0: lines.length - 1 } };
  expect(await produced("mixed", lines)).toMatchObject(totals);
  expect((await consumed("mixed")).stdout === textOf(lines)).toBe(true);
});

test.each([{}, { key: "k" }])("with %j, no line after a rejected one is written", async (options) => {
  const topic = `rejecting-${Object.keys(options).length}`;
  await create(topic, { config: { "max.message.bytes": 20_000 } });
  const lines = numbered(3_000, 500).with(1_000, "x".repeat(30_000));
  const totals = { exitCode: 1, written: 1_000, rejected: 1, unconfirmed: 0, last_line: 1_001 };
  expect(await produced(topic, lines, options)).toMatchObject({ ...totals, errors: [{ line: 1_001 }] });
  expect((await consumed(topic)).stdout === textOf(lines.slice(0, 1_000))).toBe(true);
});

test("after a lost response, its records are unconfirmed, and those that were read ahead are not sent", async () => {
  await create("lossy");
  const sizes: number[] = [];
  const totals = await produced("lossy", numbered(6_000, 999), {}, async (address, request) => {
    const response = await sendRequest(address, request);
    if (request.body === undefined || sizes.push(request.body.length / 1_000) === 1) return response;
    throw new Error(`lost: ${await response.text()}`);
  });
  const [written = 0, unconfirmed = 0, ...later] = sizes;
  expect(totals).toMatchObject({ exitCode: 3, written, unconfirmed, rejected: 0, last_line: written + unconfirmed });
  expect(later).toEqual([]);
});

test("while the cluster restarts, a batch of which nothing was written is sent again", async () => {
  const problem = { type: "/problems/stopping", title: "Stopping", status: 503, detail: "stopping", retriable: true };
  await using stopping = createServer((socket) => socket.resetAndDestroy());
  await once(stopping.listen(0, "127.0.0.1"), "listening");
  const outages: Send[] = [
    () => Promise.resolve(Response.json({ ...problem, side_effects: "none" }, { status: 503 })),
    (_, request) => sendRequest(`http://127.0.0.1:${(stopping.address() as AddressInfo).port}`, request),
  ];
  const lines = numbered(3);
  const totals = await produced("restarting", lines, {}, (address, request) => {
    const outage = request.body === undefined ? undefined : outages.shift();
    return (outage ?? sendRequest)(address, request);
  });
  expect(totals).toMatchObject({ exitCode: 0, written: 3, rejected: 0, unconfirmed: 0 });
  expect((await consumed("restarting")).stdout).toBe(textOf(lines));
});

test("a server of 0.6.0, which continues after a rejected record, gets no further batch", async () => {
  const problem = { detail: "too large", side_effects: "none" };
  const summary = { taken: 2, failed: 1, offsets: [{ partition: 0, last_offset: 1 }], errors: [{ n: 1, problem }] };
  const totals = await produced("old", numbered(3), {}, async () => Response.json(summary, { status: 207 }));
  expect(totals).toMatchObject({ exitCode: 1, written: 2, rejected: 1, errors: [{ line: 2, message: "too large" }] });
});

test("the values of a backlog are printed exactly, up to the end at the start of the command", async () => {
  const { pick } = seededDraws(2);
  const samples = ["", "null", ' {"value":\n1.10} ', ',"value":"', "a\r\nb", "顧"].map((text) => Buffer.from(text));
  const values = numbered(700).map(() => pick([...samples, Buffer.of(0xff, 0), null]));
  await create("exact");
  await fill(
    "exact",
    values.map((value) => (value === null ? { tombstone: true } : { value_b64: value.toString("base64") })),
  );
  const expected = (end: string) => Buffer.concat(values.flatMap((value) => [value ?? Buffer.of(), Buffer.from(end)]));
  // A key separator needs envelopes.
  expect((await consumed("exact", { keySeparator: "" })).bytes).toEqual(expected("\n"));
  expect((await consumed("exact", { raw: true })).bytes).toEqual(expected(""));
  const late = beforeValues(() => fill("exact", [{ value: "late" }]));
  expect((await consumed("exact", {}, late)).bytes).toEqual(expected("\n"));
  expect((await consumed("exact")).stdout).toContain("late");
});

test.each([{}, { keySeparator: "" }])("with %j, each partition is printed once and in order", async (options) => {
  const topic = `uneven-${Object.keys(options).length}`;
  const partitions = [10_500, 0, 30, 200, 400, 300].map((count, at) => numbered(count).map((n) => `${at}:${n}`));
  await create(topic, { partitions: partitions.length });
  for (const [partition, lines] of partitions.entries()) await produced(topic, lines, { partition });
  const lines = (await consumed(topic, options)).stdout.trimEnd().split("\n");
  expect(partitions.map((_, at) => lines.filter((line) => line.startsWith(`${at}:`)))).toEqual(partitions);
  const limited = await consumed(topic, { ...options, maxMessages: 5_001 });
  expect(limited.stdout.match(/\n/g)).toHaveLength(5_001);
});

test("records that are deleted during a backlog are reported, and so is a recreated topic", async () => {
  const lines = numbered(500);
  await produced("shrinking", lines, { partition: 0 });
  const deleting = beforeValues(() => new Admin(node.engine).deleteRecords({ topic: "shrinking", partition: 0 }, 150));
  expect(await consumed("shrinking", {}, deleting)).toMatchObject({
    stdout: textOf(lines.toSpliced(100, 50)),
    stderr: expect.stringContaining("Offsets 100 to 149 of partition 0 were deleted"),
  });
  const recreating = beforeValues(async () => {
    await api.text("DELETE", "/topics/shrinking");
    await fill(
      "shrinking",
      lines.map((value) => ({ value, partition: 0 })),
    );
  });
  expect(await consumed("shrinking", {}, recreating)).toMatchObject({
    exitCode: 1,
    stdout: textOf(lines.slice(150, 250)),
    stderr: expect.stringContaining("recreated"),
  });
});

test("a backlog is decoded, and a record in it that cannot be decoded fails the command", async () => {
  await create("_schemas");
  await create("bills");
  await registry.call("POST", "/subjects/bills-value/versions", { schema: '"long"' });
  const lines = numbered(300);
  await produced("bills", lines, { schema: "latest" });
  expect(await consumed("bills", { decode: true })).toMatchObject({ exitCode: 0, stdout: textOf(lines) });
  await fill("bills", [{ value_b64: Buffer.of(0, 0, 0, 0, 99, 2).toString("base64") }]);
  expect(await consumed("bills", { decode: true })).toMatchObject({
    exitCode: 1,
    stdout: textOf([...lines, "\0\0\0\0c\x02"]),
    stderr: expect.stringContaining("Cannot decode partition 0, offset 300"),
  });
});

test("CSV cells get the types of the topic's schema", async () => {
  await create("_schemas");
  await create("prices");
  const fields = Object.entries({ zip: "string", count: "long", price: ["null", "double"] });
  const schema = { type: "record", name: "Price", fields: fields.map(([name, type]) => ({ name, type })) };
  await registry.call("POST", "/subjects/prices-value/versions", { schema: JSON.stringify(schema) });
  const rows = ["price;zip;count", '1.249,5;"0""7";9007199254740993', ";12;+07"];
  await produced("prices", rows, { format: "csv", schema: "latest", types: "price:decimal-comma" });
  expect((await consumed("prices", { decode: true })).stdout).toBe(
    textOf(['{"zip":"0\\"7","count":9007199254740993,"price":1249.5}', '{"zip":"12","count":7,"price":null}']),
  );
});
