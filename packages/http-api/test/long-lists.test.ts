/** Every route and frame that takes a list is charged for what it expands to (src/body/SPEC.md). */
import { gzipSync } from "node:zlib";
import { expect, onTestFinished, test, vi } from "vitest";
import { bodyMemory } from "@vitrine/http-server";
import { serve } from "./harness.ts";
import { liveServer, TestSocket } from "./live-server.ts";
import { MemoryEngine } from "./memory-engine.ts";
import { Users } from "./users.ts";

const HEAP_BYTES = 8 * 2 ** 20;
const JSON_TYPE = "application/json";
const listOf = (item: string, count: number) => `[${Array<string>(count).fill(item).join()}]`;
const recordsOf = (count: number) => listOf('{"value":1}', count);
const frameOf = (writes: string) => `{"frames":[{"t":"produce","id":1,"topic":"t","writes":${writes}}]}`;

async function setUp() {
  const { heapBytes, usedBytes: usedBefore } = bodyMemory;
  bodyMemory.heapBytes = HEAP_BYTES;
  onTestFinished(() => void (bodyMemory.heapBytes = heapBytes));
  const engine = new MemoryEngine();
  engine.create("t");
  const server = await liveServer(engine);
  onTestFinished(() => server.close());
  const post = async (path: string, text: string, type = JSON_TYPE) => {
    const headers = { "content-type": type, "content-encoding": "gzip" };
    const response = await fetch(server.url + path, { method: "POST", headers, body: new Uint8Array(gzipSync(text)) });
    return { status: response.status, text: await response.text() };
  };
  const holdWrites = () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    engine.holds.set("t-0", promise);
    return resolve;
  };
  return { engine, server, post, holdWrites, usedBytes: () => bodyMemory.usedBytes - usedBefore };
}

test("a list that cannot fit is rejected in every form, and leaves no charge (BM1)", async () => {
  const { engine, post, usedBytes } = await setUp();
  const cells = { items: [{ schema: "1", cell_types: "text", text: listOf("{}", 100_000) }] };
  for (const [path, text, type] of [
    ["/topics/t/records", recordsOf(24_000)],
    ["/topics/t/records?delay_ms=5", recordsOf(16_000)],
    ["/topics/t/records", `{"value":1,"headers":${listOf('["a",""]', 40_000)}}`],
    ["/topics/t/values", listOf("{}", 16_000), "application/cloudevents-batch+json"],
    ["/transactions:run", `{"records":${listOf('{"topic":"t","value":1}', 16_000)}}`],
    ["/transactions:run", `{"offsets":${listOf("{}", 100_000)}}`],
    ["/frames", frameOf(JSON.stringify([{ body: recordsOf(24_000) }]))],
    ["/frames", `{"frames":${listOf("{}", 100_000)}}`],
    ["/topics/t/decode", `{"items":${listOf("{}", 100_000)}}`],
    ["/topics/t/encode", JSON.stringify(cells)],
  ] as const)
    expect((await post(path, text, type)).text, path).toMatch(/"status":413.*the limit is 6 MiB/);
  expect(engine.byName.get("t")!.logs[0]!.batches).toEqual([]);
  await vi.waitFor(() => expect(usedBytes()).toBe(0));
});

test("lists that fit are written, as are one large value and a stream of any length (BM1, BM5)", async () => {
  const { post, usedBytes } = await setUp();
  expect((await post("/topics/t/records", recordsOf(9_000))).status).toBe(200);
  expect((await post("/topics/t/records", `{"value":${listOf("{}", 100_000)}}`)).status).toBe(201);
  expect((await post("/frames", frameOf(JSON.stringify([{ body: recordsOf(4_000) }])))).text).toContain("last_offset");
  const stream = await post("/topics/t/records", '{"value":1}\n'.repeat(12_000), "application/x-ndjson");
  expect(stream.text).toContain('{"n":11999,"partition":0,"offset":25000}');
  await vi.waitFor(() => expect(usedBytes()).toBe(0));
});

test.each([
  ["an array", "/topics/t/records", recordsOf(9_000), JSON_TYPE],
  ["an array with acks=0", "/topics/t/records?acks=0", recordsOf(9_000), JSON_TYPE],
  ["a frame", "/frames", frameOf(JSON.stringify([{ body: recordsOf(4_000) }])), JSON_TYPE],
  ["a stream", "/topics/t/values?split=lines", "a\n".repeat(7_000), "text/plain"],
  ["a split array", "/topics/t/values?split=array", listOf("1", 7_000), JSON_TYPE],
])("%s stays charged until it is written, and a second one waits (BM2, BM3, BM5)", async (_name, path, text, type) => {
  const { post, holdWrites, usedBytes } = await setUp();
  const resume = holdWrites();
  const first = post(path, text, type);
  await vi.waitFor(() => expect(usedBytes()).toBeGreaterThan(HEAP_BYTES / 4));
  const charges = [vi.spyOn(bodyMemory, "admit"), vi.spyOn(bodyMemory, "reserve")];
  onTestFinished(() => charges.forEach((spy) => spy.mockRestore()));
  const isWaiting = () => charges.some(({ mock }) => mock.results.some(({ value }) => value instanceof Promise));
  const second = post(path, text, type);
  await vi.waitFor(() => expect(isWaiting()).toBe(true));
  expect((await post("/topics/other/values", "1")).status).toBe(201);
  expect(usedBytes()).toBeGreaterThan(HEAP_BYTES / 4);
  expect(usedBytes()).toBeLessThanOrEqual(HEAP_BYTES / 2);
  resume();
  for (const { status } of await Promise.all([first, second])) expect([200, 202]).toContain(status);
  await vi.waitFor(() => expect(usedBytes()).toBe(0));
});

test("a large transaction of a caller who may run none is not parsed (BM1)", async () => {
  const users = new Users();
  users.set("bob", "WRITE TOPIC t");
  const { send } = await serve({ security: users.security });
  const headers = { "content-type": JSON_TYPE, authorization: "User bob" };
  expect((await send("POST", "/transactions:run", listOf("no JSON", 10_000), headers)).status).toBe(403);
});

test("the errors of an invalid list are bounded (BM6)", async () => {
  const { post } = await setUp();
  expect((await post("/frames", `{"frames":${listOf("1", 3)}}`)).text).toContain("/frames/0 ");
  const unknown = Array.from({ length: 100 }, (_, index) => `"field${index}":1`).join();
  for (const text of [`{"frames":[],${unknown}}`, frameOf(`[{"body":"1"}],${unknown}`)])
    expect((await post("/frames", text)).text).not.toContain("/field20");
  for (const text of [`{"frames":${listOf("1", 5_000)}}`, frameOf(listOf("1", 5_000))])
    expect((await post("/frames", text)).text).toContain("cannot locate the error");
});

const listFrameOf = (count: number) => ({ t: "nothing", id: 1, list: Array.from({ length: count }, () => ({})) });

test("a WebSocket message that cannot fit closes the connection (BM7)", async () => {
  const { server } = await setUp();
  const socket = await TestSocket.ready(server.port);
  socket.send(listFrameOf(100_000));
  expect(await socket.closed()).toMatchObject({ code: 4413, reason: expect.stringContaining("memory") });
});

test("a WebSocket message waits for memory, with those behind it, and the gauge shows the charge (BM7)", async () => {
  const { server, usedBytes } = await setUp();
  const socket = await TestSocket.ready(server.port);
  const admit = vi.spyOn(bodyMemory, "admit");
  onTestFinished(() => admit.mockRestore());
  const held = bodyMemory.charge(HEAP_BYTES / 2);
  socket.send(listFrameOf(20_000));
  socket.send({ t: "nothing", id: 2 });
  await expect.poll(() => admit.mock.results[0]?.value instanceof Promise).toBe(true);
  const metrics = await (await fetch(`${server.url}/metrics`)).text();
  expect(metrics).toContain(`vitrine_http_body_memory_bytes ${held}\n`);
  bodyMemory.release(held);
  expect([await socket.next("error"), await socket.next("error")]).toMatchObject([{ id: 1 }, { id: 2 }]);
  socket.send({ t: "nothing", id: 3 });
  expect([await socket.next("error"), usedBytes()]).toMatchObject([{ id: 3 }, 0]);
});
