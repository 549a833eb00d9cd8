/**
 * Multi-megabyte requests on real sockets: they arrive intact, share bounded memory, and do not delay other requests.
 */
import { ApiKey, encodeRequest, newProduceResponse, type ProduceRequest } from "@vitrine/protocol";
import { afterEach, expect, test } from "vitest";
import { Inbox, Opened, produce } from "./support.ts";

const MIB = 1024 * 1024;
const opened = new Opened();
afterEach(() => opened.close());

function produceFrame(bytes: number): Uint8Array {
  return encodeRequest({ apiKey: ApiKey.Produce, apiVersion: 9, correlationId: 1, clientId: "raw" }, produce(1, bytes));
}

const recordBytes = (body: unknown) => (body as ProduceRequest).topicData[0]!.partitionData[0]!.records!.length;

/** A listener with room for one request of 3 MiB at a time. */
async function listening() {
  const handler = new Inbox();
  handler.auto = ({ reply }) => reply(newProduceResponse());
  const { port } = await opened.listen({ handler, limits: { receivingLargeBytesMax: 4 * MIB } });
  return { handler, port };
}

test("B70 a request of 90 MiB arrives intact, with one allocation", async () => {
  const handler = new Inbox();
  handler.auto = ({ reply }) => reply(newProduceResponse());
  const requested: number[] = [];
  const allocate = (sizeBytes: number) => {
    requested.push(sizeBytes);
    return new Uint8Array(new SharedArrayBuffer(sizeBytes));
  };
  const { port } = await opened.listen({ handler, allocate });
  const client = await opened.client(port);
  await client.request(ApiKey.Produce, 9, produce(1, 90 * MIB));
  expect(handler.seen.map(({ request }) => recordBytes(request.body))).toEqual([90 * MIB]);
  expect(requested).toEqual([expect.any(Number)]);
});

test("B70 a request beyond the memory limit waits unread until the previous one is handled", async () => {
  const { handler, port } = await listening();
  const [first, second] = [await opened.raw(port), await opened.raw(port)];
  const small = await opened.client(port);
  const sendSmall = () => small.request(ApiKey.Produce, 9, produce(1, 512 * 1024));
  const frame = produceFrame(3 * MIB);
  first.write(frame.subarray(0, 2 * MIB));
  // Once this has its response, the listener has read from both connections.
  await sendSmall();
  second.write(frame);
  await sendSmall();
  expect(handler.seen).toHaveLength(2);
  first.write(frame.subarray(2 * MIB));
  const seen = await handler.count(4);
  expect(seen.map(({ request }) => recordBytes(request.body) / MIB)).toEqual([0.5, 0.5, 3, 3]);
  expect(seen[2]!.from.remote).toBe(`127.0.0.1:${first.localPort}`);
});

test("B71 a large request that is announced but never sent blocks no other", async () => {
  const { handler, port } = await listening();
  const frame = produceFrame(3 * MIB);
  for (let i = 0; i < 20; i++) (await opened.raw(port)).write(frame.subarray(0, 1000));
  const client = await opened.client(port);
  await client.request(ApiKey.Produce, 9, produce(1, 3 * MIB));
  expect(handler.seen).toHaveLength(1);
});

test("B72 an oversized request is logged with its size and the setting, and an unknown API key is not read in full", async () => {
  const { port } = await opened.listen({ handler: new Inbox() });
  (await opened.raw(port)).write(Buffer.from("0640000100000009", "hex"));
  await opened.expectLogged(
    /^the client at 127\.0\.0\.1:\d+ was disconnected: it sent a frame of 104857601 bytes, .*socket\.request\.max\.bytes/,
  );
  const junk = Buffer.alloc(100_000, "x");
  junk.writeInt32BE(90 * MIB);
  (await opened.raw(port)).write(junk);
  await opened.expectLogged(/sent an invalid request: .* an unknown API key/);
});
