/**
 * The `produce` frame, and the clients that use it. `e2e/fixtures/workloads/resent-frame.ts` resends to real brokers.
 */
import { PRODUCE_LIMITS } from "@vitrine/api";
import { connect } from "@vitrine/live-client/browser";
import { openQueue } from "@vitrine/live-client/queues";
import { readRecords } from "@vitrine/protocol";
import { expect, onTestFinished, test, vi } from "vitest";
import { TestSocket, liveServer, until } from "./live-server.ts";
import { MemoryEngine } from "./memory-engine.ts";

async function setUp(partitions = 1) {
  const engine = new MemoryEngine();
  engine.create("t", partitions);
  const topic = engine.byName.get("t")!;
  const server = await liveServer(engine);
  const sockets: WebSocket[] = [];
  const sent: string[] = [];
  class Watched extends WebSocket {
    /** Like a half-open connection, it then receives nothing. */
    isDeaf = false;
    constructor(url: string, protocols: string[]) {
      super(url, protocols);
      this.addEventListener("message", (event) => this.isDeaf && event.stopImmediatePropagation());
      sockets.push(this);
    }
    override send(text: string) {
      if (text.includes('"body"')) sent.push(text);
      super.send(text);
    }
  }
  vi.stubGlobal("WebSocket", Watched);
  // This engine has no share groups, so it cannot look up a queue's topic.
  const { fetch } = globalThis;
  vi.stubGlobal("fetch", (url: string, init?: RequestInit) =>
    url.endsWith("/queues/t/topic") ? Promise.resolve(Response.json({ topic: "t" })) : fetch(url, init),
  );
  onTestFinished(async () => {
    vi.unstubAllGlobals();
    await server.close();
  });
  const batches = (partition = 0) =>
    topic.logs[partition]!.batches.map(({ bytes }) =>
      readRecords(bytes).map(({ value }) => JSON.parse(Buffer.from(value!).toString()) as unknown),
    );
  const page = () => {
    const cluster = connect(server.url);
    onTestFinished(() => cluster.close());
    return cluster;
  };
  const hold = () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    engine.holds.set("t-0", promise);
    return resolve;
  };
  return { engine, topic, server, sockets, sent, batches, page, hold };
}

const range = (count: number) => Array.from({ length: count }, (_, index) => index);
const at = (offset: number) => [{ partition: 0, firstOffset: offset, lastOffset: offset }];
const FRAME = { t: "produce", id: 1, topic: "t", writes: [{ body: '{"value":1}' }] };

test("WB1 WP1 concurrent calls share a batch, and an invalid one fails alone with the problem of HTTP", async () => {
  const { page, batches, server } = await setUp();
  const cluster = page();
  const invalid = [[{ value: 0, partition: 9 }], [{ value: 0, kye: "a" }], []];
  const calls = [{ value: 1 }, ...invalid, { value: 2 }].map((records) => cluster.produce("t", records));
  const results = await Promise.all(calls.map((call) => call.catch(({ problem }: { problem: object }) => problem)));
  expect([results.shift(), results.pop(), batches()]).toEqual([at(0), at(1), [[1, 2]]]);
  for (const [index, records] of invalid.entries()) {
    const init = { method: "POST", body: JSON.stringify(records), headers: { "content-type": "application/json" } };
    expect(await (await fetch(`${server.url}/topics/t/records`, init)).json()).toMatchObject(results[index]!);
  }
});

test("WP2 a batch above max.message.bytes is split, and only a call that is too large fails", async () => {
  const { page, topic, batches } = await setUp();
  topic.config.set("max.message.bytes", "200");
  const cluster = page();
  const values = range(40).map((value) => (value === 7 ? "x".repeat(190) : value));
  const results = await Promise.allSettled(values.map((value) => cluster.produce("t", { value })));
  expect(results.splice(7, 1)).toMatchObject([{ reason: { problem: { status: 413 } } }]);
  expect(results).toMatchObject(range(39).map((offset) => ({ value: at(offset) })));
  expect(batches().flat()).toEqual(values.toSpliced(7, 1));
});

test.each(["reconnect", "silence", "close()"])(
  "pipelined calls are written once after a %s (WB2 WB7 WP3 WP4)",
  async (event) => {
    const { page, batches, hold, sockets, sent } = await setUp();
    const [cluster, release] = [page(), hold()];
    const calls = [];
    for (const value of range(6)) {
      calls.push(cluster.produce("t", { value }));
      await until(() => sent.length > Math.min(value, 3));
    }
    if (event === "reconnect") sockets[0]!.close();
    else if (event === "close()") cluster.close();
    else {
      Object.assign(sockets[0]!, { isDeaf: true });
      const laterMs = performance.now() + 13_001;
      const clock = vi.spyOn(performance, "now").mockReturnValue(laterMs);
      await until(() => sockets[0]!.readyState !== WebSocket.OPEN).finally(() => clock.mockRestore());
    }
    await until(() => sent.length === 8);
    release();
    expect(await Promise.all(calls)).toEqual(range(6).map(at));
    expect(batches()).toEqual([[0], [1], [2], [3], [4, 5]]);
  },
);

test("a call that is only partly written rejects, in a frame and over HTTP", async () => {
  const { page, engine, server } = await setUp(2);
  engine.faults.set("t-1", { error: "INVALID_RECORD" });
  const records = range(2).map((partition) => ({ partition, value: 1 }));
  const error = { problem: { side_effects: "possible" } };
  await expect(page().produce("t", records)).rejects.toMatchObject(error);
  await expect(openQueue("t", { url: server.url }).add(records)).rejects.toMatchObject(error);
});

test("WB3 a call that is too large for a frame stays in order", async () => {
  const { page, sent } = await setUp();
  const cluster = page();
  const results = await Promise.all([0, "x".repeat(300_000), 2].map((value) => cluster.produce("t", { value })));
  expect([results, sent.length]).toEqual([range(3).map(at), 2]);
});

test("WB5 without a WebSocket, calls use HTTP", async () => {
  const { server, batches } = await setUp();
  vi.stubGlobal("WebSocket", undefined);
  const queue = openQueue("t", { url: server.url });
  await Promise.all(range(3).map((value) => queue.add({ value })));
  expect(batches().flat()).toHaveLength(3);
});

test("WB6 add opens a connection for concurrent calls, and closes it when idle", async () => {
  const { server, sockets, batches } = await setUp();
  const queue = openQueue("t", { url: server.url });
  expect([await queue.add({ value: 0 }), sockets]).toEqual([at(0), []]);
  await Promise.all(range(1_001).map((value) => queue.add({ value })));
  expect(batches().map(({ length }) => length)).toEqual([1, 1_000, 1]);
  await until(() => sockets[0]!.readyState === WebSocket.CLOSED);
});

test("WP5 a resent frame is not written if the partition count has changed", async () => {
  const client = await TestSocket.ready((await setUp(2)).server.port);
  client.send({ ...FRAME, producer: { id: "a", seq: 0, resent_partitions: 1 } });
  expect(await client.next("error")).toMatchObject({ id: 1, problem: { side_effects: "possible", retriable: false } });
});

test("WP6 a write without a key is redirected from a partition without a leader", async () => {
  const { server, topic } = await setUp(2);
  Object.assign(topic.partitions[0]!, { leader: -1 });
  const client = await TestSocket.ready(server.port);
  client.send({ ...FRAME, keyless_partition: 0 });
  expect(await client.next("produced")).toMatchObject({ results: [{ redirected: true }], keyless_partition: 1 });
});

test("WP7 the frames in progress are limited, and their ids are in use", async () => {
  const { server, hold } = await setUp();
  const [client, release] = [await TestSocket.ready(server.port), hold()];
  client.send(range(PRODUCE_LIMITS.frames + 1).map((id) => ({ ...FRAME, id })));
  expect(await client.next("error")).toMatchObject({ id: PRODUCE_LIMITS.frames, problem: { status: 429 } });
  client.send(FRAME);
  expect(await client.closed()).toMatchObject({ code: 4409 });
  release();
});

test.each([
  ["read-only mode", { isReadOnly: true }, 403],
  ["an exceeded quota", { quota: () => ({ bytesPerSecond: 1, waitMs: 5_000 }) }, 429],
])("WP1 %s rejects the call", async (_, state, status) => {
  const { engine, server, batches } = await setUp();
  Object.assign(engine, state);
  const client = await TestSocket.ready(server.port);
  client.send(FRAME);
  expect([await client.next("error"), batches()]).toMatchObject([{ problem: { status } }, []]);
});
