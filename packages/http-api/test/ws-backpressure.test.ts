/** The server's cost for a stalled WebSocket client. A second client that does read marks the progress. */
import { ApiKey, buildBatch, type FetchRequest } from "@vitrine/protocol";
import { afterEach, beforeEach, expect, test } from "vitest";
import { RECORDS_BUFFER, VIEWS_BUFFER } from "../src/reading/subscriptions/session-subscriptions.ts";
import { type Frame, TestSocket, liveServer, type LiveServer, until } from "./live-server.ts";
import { MemoryEngine } from "./memory-engine.ts";

let engine: MemoryEngine;
let server: LiveServer;
let stalled: TestSocket;
let reader: TestSocket;

beforeEach(async () => {
  engine = new MemoryEngine();
  server = await liveServer(engine);
  [stalled, reader] = [await TestSocket.ready(server.port), await TestSocket.ready(server.port)];
});
afterEach(async () => {
  stalled.close();
  reader.close();
  await server.close();
});

const numbers = (count: number) => Array.from({ length: count }, (_, i) => i);

async function readOffsets(client: TestSocket, count: number): Promise<number[]> {
  const offsets: number[] = [];
  while (offsets.length < count)
    offsets.push(...((await client.next("records"))["r"] as { o: number }[]).map(({ o }) => o));
  return offsets;
}

test("a client that does not read costs the socket's limit and one fetch, and gets every record when it resumes", async () => {
  const count = 80;
  const value = "y".repeat(500_000);
  const batch = buildBatch([{ key: null, value: Buffer.from(JSON.stringify(value)), timestampMs: 1 }]);
  for (const topic of ["stalled", "read"]) {
    engine.create(topic);
    for (let i = 0; i < count; i++) engine.store(topic, batch);
  }
  const lastFetchOffset = () =>
    engine.calls
      .filter(({ apiKey }) => apiKey === ApiKey.Fetch)
      .flatMap(({ body }) => (body as FetchRequest).topics)
      .findLast(({ topic, topicId }) => topic === "stalled" || topicId === engine.topic("stalled")!.topicId)!
      .partitions[0]!.fetchOffset;

  stalled.socket.pause();
  stalled.send({ t: "sub", id: 1, topics: ["stalled"], from: "earliest", credit: "auto" });
  await until(() => server.bufferedBytes() > RECORDS_BUFFER);
  // Without backpressure, the server would read the first topic to its end in the time that it reads the second.
  reader.send({ t: "sub", id: 1, topics: ["read"], from: "earliest", credit: "auto" });
  await readOffsets(reader, count);
  // The operating system buffers a few of the 40 MB.
  expect(Number(lastFetchOffset())).toBeLessThan(count / 2);
  expect(server.bufferedBytes()).toBeLessThan(RECORDS_BUFFER + 3 * value.length);

  stalled.socket.resume();
  expect(await readOffsets(stalled, count)).toEqual(numbers(count));
});

test("views of a client that does not read stay within the limit: ticks are skipped, and it resumes at the latest state", async () => {
  const partitions = numbers(2_000);
  // Several subscriptions fill the socket in a few ticks.
  const ids = numbers(10);
  engine.create("wide", partitions.length);
  for (const id of ids) stalled.send({ t: "sub", id, view: "topic:wide", hz: 4 });
  await stalled.next("snap", ({ id }) => id === ids.at(-1));
  stalled.socket.pause();
  reader.send({ t: "sub", id: 0, view: "topic:wide", hz: 4 });
  const column = ((await reader.next("snap"))["cols"] as string[]).indexOf("hw");
  const highWatermarks = (frame: Frame) => (frame["rows"] as unknown[][]).map((row) => row[column]);

  let round = 0;
  const skipped: number[] = [];
  while (skipped.length < 3) {
    const bytesBefore = server.bufferedBytes();
    round++;
    const positions = { leaderEpoch: 0, logStart: 0, replicas: [], sizeBytes: round, inMsgs: 0, inBytes: 0 };
    for (const partition of partitions)
      server.cluster.partitions.setPositions("wide", partition, {
        ...positions,
        highWatermark: round,
        lastStableOffset: round,
      });
    const delta = await reader.next("delta", (frame) => highWatermarks(frame).includes(round));
    const tickBytes = ids.length * JSON.stringify(delta).length;
    expect(server.bufferedBytes()).toBeLessThan(VIEWS_BUFFER + 1.5 * tickBytes);
    // The operating system may accept more at any time, so only a round in which it accepted nothing must be skipped.
    if (bytesBefore > VIEWS_BUFFER && server.bufferedBytes() === bytesBefore) skipped.push(round);
  }

  stalled.socket.resume();
  const latest = await stalled.next("delta", (frame) => frame["id"] === 0 && highWatermarks(frame).includes(round));
  expect(highWatermarks(latest)).toEqual(partitions.map(() => round));
  const deltas = stalled.all.filter(({ t, id }) => t === "delta" && id === 0);
  const received = new Set(deltas.flatMap(highWatermarks));
  expect(skipped.filter((one) => received.has(one))).toEqual([round]);
  expect(deltas.map(({ seq }) => seq)).toEqual(deltas.map((_, at) => at + 2));
});
