/** Brokers reuse the memory of batches (L100). No reader may ever see bytes that belong to a later batch. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { ZERO_UUID } from "@vitrine/core";
import { ClientConnection, FrameDecoder } from "@vitrine/kafka-connections";
import * as protocol from "@vitrine/protocol";
import { expect, onTestFinished, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";

const { ApiKey } = protocol;
const TOPIC = "large";
const FETCH_VERSION = 12;
const RESPONSE_BYTES = 24 * 1024 * 1024;
/** About 130 MB: twice the tail's budget, so the first slabs are evicted and reused. */
const BATCHES = 330;

/** One record per batch. The sizes cover slabs of their own and shared ones. */
function valueAt(offset: number): Buffer {
  return Buffer.alloc([900_000, 300_000, 20_000][offset % 3]!, `record ${offset};`);
}

async function produce(connection: ClientConnection, from: number, upTo: number): Promise<void> {
  for (let offset = from; offset < upTo; offset += 5) {
    const requests = Array.from({ length: Math.min(5, upTo - offset) }, (_, i) => {
      // Compressed batches are validated in another thread, while the later ones wait.
      const compression = (offset + i) % 20 === 0 ? "gzip" : "none";
      const record = { key: null, value: valueAt(offset + i), timestampMs: Date.now() };
      const partitionData = [{ index: 0, records: protocol.buildBatch([record], { compression }) }];
      const topicData = [{ name: TOPIC, topicId: ZERO_UUID, partitionData }];
      return connection.request(
        ApiKey.Produce,
        9,
        protocol.newProduceRequest({ acks: -1, timeoutMs: 60_000, topicData }),
      );
    });
    for (const { responses } of await Promise.all(requests))
      expect(responses[0]!.partitionResponses[0]!.errorCode).toBe(0);
  }
}

function fetchFrom(fetchOffset: number): protocol.FetchRequest {
  const partitions = [protocol.newFetchRequestFetchPartition({ fetchOffset, partitionMaxBytes: RESPONSE_BYTES })];
  const topics = [{ topic: TOPIC, topicId: ZERO_UUID, partitions }];
  return protocol.newFetchRequest({ maxBytes: RESPONSE_BYTES, maxWaitMs: 500, minBytes: 1, topics });
}

/** Checks every record of a response, and returns the next offset. */
function verify({ responses }: protocol.FetchResponse, from: number): number {
  let offset = from;
  for (const { bytes } of protocol.splitBatches(responses[0]?.partitions[0]?.records ?? new Uint8Array()).batches) {
    expect(protocol.verifyBatchCrc(bytes), `checksum at offset ${offset}`).toBe(true);
    const [record] = protocol.readRecords(bytes);
    expect(valueAt(offset).equals(record!.value!), `value at offset ${offset}`).toBe(true);
    offset++;
  }
  return offset;
}

/** Sends a fetch and stops reading once the response has begun. */
async function stalledFetch(address: { host: string; port: number }): Promise<Socket> {
  const socket = connect(address);
  onTestFinished(() => void socket.destroy());
  const header = { apiKey: ApiKey.Fetch, apiVersion: FETCH_VERSION, correlationId: 1, clientId: "stalled" };
  // A fetch that reaches its deadline during a slow disk read gets an empty response, which would hold no memory.
  socket.write(protocol.encodeRequest(header, { ...fetchFrom(0), maxWaitMs: 120_000 }));
  await once(socket, "readable");
  return socket;
}

async function resume(socket: Socket): Promise<protocol.FetchResponse> {
  const cutter = new FrameDecoder();
  for await (const chunk of socket) {
    cutter.push(chunk as Buffer);
    const frame = cutter.next(2 * RESPONSE_BYTES);
    if (frame) return protocol.decodeResponse(ApiKey.Fetch, FETCH_VERSION, frame).body;
  }
  throw new Error("the broker closed the connection");
}

test("L100 slow readers, closed connections, followers and HTTP reads see intact records while memory is reused", async () => {
  const cluster = await startCluster({ args: ["--brokers", "2"] });
  onTestFinished(() => cluster.stop());
  await createTopic(cluster, TOPIC, { assignments: { 0: [1, 2] } });
  const addresses = cluster.bootstrapServers.split(",").map((address) => {
    const [host, port] = address.split(":");
    return { host: host!, port: Number(port) };
  });
  const connections = await Promise.all(addresses.map((address) => ClientConnection.open({ ...address, auth: null })));
  onTestFinished(() => connections.forEach((connection) => connection.close()));
  const [leader] = connections;
  await waitFor(
    async () =>
      (await leader!.request(ApiKey.Fetch, FETCH_VERSION, fetchFrom(0))).responses[0]?.partitions[0]?.errorCode === 0,
    { what: "broker 1 to lead the partition" },
  );
  const verifyOverHttp = async (offset: number) => {
    const path = `/topics/${TOPIC}/partitions/0/records?offset=${offset}&limit=1`;
    const { records } = await cluster.json<{ records: { value: string }[] }>(path);
    expect(records[0]!.value === valueAt(offset).toString(), `value at offset ${offset} over HTTP`).toBe(true);
  };

  await produce(leader!, 0, 70);
  const [fromTail, closed] = [await stalledFetch(addresses[0]!), await stalledFetch(addresses[0]!)];
  closed.destroy();
  for (let from = 70; from < BATCHES; from += 20)
    await Promise.all([produce(leader!, from, from + 20), verifyOverHttp(from - 1)]);
  const fromDisk = await stalledFetch(addresses[0]!);
  await verifyOverHttp(0);
  for (const connection of connections)
    for (let offset = 0; offset < BATCHES;)
      offset = verify(await connection.request(ApiKey.Fetch, FETCH_VERSION, fetchFrom(offset)), offset);
  for (const [name, socket] of Object.entries({ fromTail, fromDisk })) {
    const response = await resume(socket);
    expect(response.responses[0]?.partitions[0]?.errorCode, name).toBe(0);
    expect(verify(response, 0), name).toBeGreaterThan(50);
  }
});
