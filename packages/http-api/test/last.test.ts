/** "The last N" returns N records from a log with gaps and markers, on every read path. */
import { buildBatch, buildControlBatch, patchBatch } from "@vitrine/protocol";
import { afterAll, beforeAll, expect, test } from "vitest";
import { serve } from "./harness.ts";
import type { Harness } from "./harness.ts";
import { TestSocket, liveServer, type LiveServer, produce } from "./live-server.ts";
import { MemoryEngine } from "./memory-engine.ts";

const engine = new MemoryEngine();
let server: LiveServer;
let h: Harness;
/** Offsets of the records that compaction left: 23 in a thousand. */
const left = Array.from({ length: 23 }, (_, i) => i * 43);
const lastTen = left.slice(-10);

beforeAll(async () => {
  server = await liveServer(engine);
  h = await serve({ engine });
  engine.create("state", 1, { "cleanup.policy": "compact" });
  const log = engine.byName.get("state")!.logs[0]!;
  const append = (bytes: Uint8Array, base: number) => {
    patchBatch(bytes, base, 0);
    log.batches.push({ bytes, base, last: base, timestampMs: 1 });
    log.end = base + 1;
  };
  for (const offset of left) append(buildBatch([{ key: null, value: Buffer.from("x"), timestampMs: 1 }]), offset);
  // A transaction marker has an offset but is not a record.
  append(buildControlBatch([{ type: "COMMIT", coordinatorEpoch: 0 }], 1), 1_000);
});
afterAll(() => server.close());

test("over HTTP", async () => {
  const offsets = async (n: number) => {
    const { json } = await h.send("GET", `/topics/state/records?offset=-${n}`);
    return (json["records"] as unknown as { offset: number }[]).map(({ offset }) => offset);
  };
  expect(await offsets(10)).toEqual(lastTen);
  expect(await offsets(1)).toEqual(left.slice(-1));
  expect(await offsets(500)).toEqual(left);
  expect(await offsets(0)).toEqual([]);
});

test("over a WebSocket and over SSE", async () => {
  const line = await TestSocket.ready(server.port);
  line.send({ t: "sub", id: 1, topics: ["state"], from: "-10" });
  await line.next("caught_up");
  const frames = line.all.filter((frame) => frame.t === "records");
  expect(frames.flatMap((frame) => (frame["r"] as { o: number }[]).map(({ o }) => o))).toEqual(lastTen);
  line.close();
  const stop = new AbortController();
  const headers = { accept: "text/event-stream" };
  const response = await fetch(`${server.url}/topics/state/records?offset=-10`, { headers, signal: stop.signal });
  let text = "";
  for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (text.includes("caught_up")) break;
  }
  stop.abort();
  expect(Array.from(text.matchAll(/"o":(\d+)/g), ([, offset]) => Number(offset))).toEqual(lastTen);
});

test("the count applies separately to partitions that share a leader", async () => {
  engine.create("many", 12);
  for (let p = 0; p < 12; p++)
    await produce(
      server,
      "many",
      Array.from({ length: p }, () => "x".repeat(30_000)),
      p,
    );
  const { json } = await h.send("GET", "/topics/many/records?offset=-3&max_bytes=16777216");
  const counts = Map.groupBy(json["records"] as unknown as { partition: number }[], (row) => row.partition);
  expect(Array.from({ length: 12 }, (_, p) => counts.get(p)?.length ?? 0)).toEqual([
    0, 1, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3,
  ]);
});
