/** IO9, through the file and HTTP sinks. The tests of S3, Redis and MQTT cover what is particular to them. */
import { once } from "node:events";
import { existsSync, mkdtempDisposableSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startSink } from "@vitrine/connect/testing";
import { describe, expect, onTestFinished, test } from "vitest";
import { DELETE_EVENT, TOMBSTONE, TRUNCATE_EVENT, UNWRAPPED_TRUNCATE } from "../test/deletion-records.ts";
import { type Settings, stopClock } from "../test/jdbc.ts";
import { fileSink } from "./files/index.ts";
import { httpSink } from "./http/http-sink.ts";

async function file(settings: Settings = {}) {
  const directory = mkdtempDisposableSync(join(tmpdir(), "vitrine-deletions-"));
  const path = join(directory.path, "out");
  const sink = await startSink(fileSink, { file: path, ...settings });
  onTestFinished(() => sink.stop().then(() => directory.remove()));
  return { sink, delivered: () => (existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : []) };
}

async function http(settings: Settings = {}, path = "") {
  const bodies: string[] = [];
  const server = createServer(async (request, response) => {
    bodies.push(Buffer.concat(await request.toArray()).toString() || request.method!);
    response.end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`;
  const sink = await startSink(httpSink, { "http.url": url, ...settings });
  onTestFinished(() => sink.stop().then(() => void server.close()));
  return { sink, delivered: () => bodies };
}

const reasons = ({ reported }: { readonly reported: readonly { readonly error: Error }[] }) =>
  reported.map(({ error }) => error.message);
const [DELETED, TRUNCATED] = [DELETE_EVENT, TRUNCATE_EVENT].map(({ value }) => JSON.stringify(value.value)) as [
  string,
  string,
];

describe.each([
  { name: "file", start: file, passing: "write", earlier: ["null"] },
  { name: "HTTP", start: http, passing: "delete", earlier: [] },
])("the $name sink", ({ start, passing, earlier }) => {
  test("delivers delete and truncate events, and leaves out the tombstone after a delete", async () => {
    const { sink, delivered } = await start();
    const text = { ...DELETE_EVENT, value: { value: `{"schema":null,"payload":${DELETED}}` } };
    await sink.put([DELETE_EVENT, { ...TRUNCATE_EVENT, partition: 1 }]);
    await sink.put([TOMBSTONE, text, TOMBSTONE]);
    expect([delivered().toSorted(), reasons(sink)]).toEqual([[DELETED, TRUNCATED, text.value.value].toSorted(), []]);
  });

  test("rejects any other tombstone", async () => {
    const { sink } = await start();
    const row = { ...DELETE_EVENT, value: { value: { op: "d" } } };
    await sink.put([TOMBSTONE, row, TOMBSTONE, DELETE_EVENT, { ...TOMBSTONE, key: { value: { id: 2 } } }]);
    expect(sink.reported.map(({ record }) => record.original.offset)).toEqual([0, 2, 4]);
    expect(reasons(sink)[0]).toContain("set behavior.on.null.values");
  });

  test("commits a delete event only with its tombstone, or once none is expected", async () => {
    const { sink } = await start();
    const advance = stopClock();
    const offsetAfter = async (record: typeof DELETE_EVENT) =>
      (await sink.put([record]).then(() => sink.commit()))[0]!.offset;
    expect([await offsetAfter(DELETE_EVENT), await offsetAfter(TOMBSTONE)]).toEqual([0, 2]);
    expect(await offsetAfter(DELETE_EVENT)).toBe(2);
    advance(30_000);
    expect(await sink.commit()).toMatchObject([{ offset: 3 }]);
  });

  test.each([{}, { "behavior.on.null.values": passing }])("rejects an unwrapped truncate with %j", async (settings) => {
    const { sink, delivered } = await start(settings);
    await sink.put([UNWRAPPED_TRUNCATE]);
    expect([delivered(), reasons(sink)]).toEqual([[], [expect.stringContaining("all rows of public.orders")]]);
  });

  test("keeps its treatment of tombstones if 0.6 stored it", async () => {
    const { sink, delivered } = await start({ "vitrine.defaults": "0.6" });
    await sink.put([TOMBSTONE]);
    expect([delivered(), reasons(sink)]).toEqual([earlier, []]);
  });
});

test("a URL with the key takes a tombstone as DELETE, but no truncate", async () => {
  const { sink, delivered } = await http({ "behavior.on.null.values": "delete" }, "/?id=${key}");
  await sink.put([TOMBSTONE, TRUNCATE_EVENT]);
  expect([delivered(), reasons(sink)]).toEqual([["DELETE"], [expect.stringContaining("all rows")]]);
});

test("a batch continues past an omitted tombstone, and ends at a rejected one", async () => {
  const { sink, delivered } = await http({ "batching.enabled": "true" });
  await sink.put([DELETE_EVENT, TOMBSTONE, { value: { value: 1 } }, TOMBSTONE, { value: { value: 2 } }]);
  expect([delivered(), sink.reported.length]).toEqual([[`${DELETED}\n1\n`, "2\n"], 1]);
});
