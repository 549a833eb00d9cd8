import { once } from "node:events";
import { afterEach, expect, test } from "vitest";
import { ApiKey, encodeRequest, newApiVersionsRequest, newApiVersionsResponse } from "@vitrine/protocol";
import { TcpPeerNetwork } from "@vitrine/kafka-connections";
import { type Listener } from "../../src/listener/index.ts";
import { clusterRequest, requestFrame, callPeer, cluster, Inbox, Opened } from "./support.ts";

let opened = new Opened();
afterEach(async () => {
  await opened.close();
  opened = new Opened();
});

const identify = (name: string, version: string, apiVersion = 4) =>
  encodeRequest(
    { apiKey: ApiKey.ApiVersions, apiVersion, correlationId: 1, clientId: "orders-app" },
    newApiVersionsRequest({ clientSoftwareName: name, clientSoftwareVersion: version }),
  );

/** A DescribeCluster frame that states another key and version. */
function renumbered(apiKey: number, apiVersion: number, clientId?: string): Buffer {
  const frame = Buffer.from(clientId === undefined ? requestFrame(1) : clientFrame(clientId));
  frame.writeInt16BE(apiKey, 4);
  frame.writeInt16BE(apiVersion, 6);
  return frame;
}

const clientFrame = (clientId: string) =>
  encodeRequest({ apiKey: ApiKey.DescribeCluster, apiVersion: 0, correlationId: 1, clientId }, clusterRequest);

async function rejectedBy(listener: Listener, bytes: Uint8Array): Promise<void> {
  const socket = await opened.raw(listener.port);
  socket.write(bytes);
  await once(socket, "close");
}

test("a connected client is listed with its names, last request and byte count", async () => {
  const handler = new Inbox();
  handler.auto = ({ request, reply }) =>
    reply(request.apiKey === ApiKey.ApiVersions ? newApiVersionsResponse() : cluster("x"));
  const listener = await opened.listen({ handler });
  const socket = await opened.raw(listener.port);
  const hello = identify("librdkafka", "2.15.1");
  socket.write(hello);
  await once(socket, "data");
  expect(listener.clients()).toMatchObject([
    {
      remote: `127.0.0.1:${socket.localPort}`,
      clientId: "orders-app",
      softwareName: "librdkafka",
      softwareVersion: "2.15.1",
      principal: "User:ANONYMOUS",
      requests: 1,
      bytesIn: hello.length,
      lastApi: "ApiVersions",
      lastApiVersion: 4,
      refusal: null,
      closedMs: null,
    },
  ]);
  socket.write(requestFrame(2));
  await once(socket, "data");
  const [client] = listener.clients();
  expect(client).toMatchObject({
    requests: 2,
    lastApi: "DescribeCluster",
    softwareName: "librdkafka",
    clientId: "raw",
  });
  expect(client!.lastRequestMs).toBeGreaterThanOrEqual(client!.connectedSinceMs);
  expect(client!.bytesOut).toBeGreaterThan(0);
  socket.end();
  await once(socket, "close");
  expect(listener.clients()).toEqual([]);
});

test("a node that uses a client listener sends its software name first", async () => {
  const handler = new Inbox();
  handler.auto = ({ request, reply }) =>
    reply(request.apiKey === ApiKey.ApiVersions ? newApiVersionsResponse() : cluster("x"));
  const listener = await opened.listen({ handler });
  const software = { name: "vitrine-http", version: "1.2.3" };
  const gateway = opened.network(new TcpPeerNetwork({ clientId: "gateway", auth: null, software }));
  gateway.setEndpoints([{ nodeId: 2, host: "127.0.0.1", port: listener.port }]);
  expect(await callPeer(gateway, 2)).toMatchObject({ ok: true });
  expect(listener.clients()).toMatchObject([
    { softwareName: "vitrine-http", softwareVersion: "1.2.3", lastApi: "DescribeCluster", requests: 2 },
  ]);
});

test("a rejected client stays listed, with the reason", async () => {
  const listener = await opened.listen({ handler: new Inbox() });
  await rejectedBy(listener, renumbered(ApiKey.Produce, 2));
  await rejectedBy(listener, renumbered(999, 0));
  await rejectedBy(listener, Buffer.from("7fffffff", "hex"));
  expect(listener.clients().map(({ refusal: rejection }) => rejection)).toEqual([
    "sent Produce version 2, which this listener does not support: it uses a record format older than Kafka 0.11; upgrade the client to 0.11 or later",
    "sent key 999 version 0, which this listener does not support",
    "sent a frame of 2147483647 bytes, which exceeds the limit of 104857600 (socket.request.max.bytes)",
  ]);
  expect(listener.clients().every(({ closedMs }) => closedMs !== null)).toBe(true);
});

test("B72 TLS and HTTP are reported as such, not as oversized requests", async () => {
  const listener = await opened.listen({ handler: new Inbox() });
  await rejectedBy(listener, Buffer.from("16030100f5010000f10303", "hex"));
  // A TLS record's first bytes include its length, which must not change the reason.
  await rejectedBy(listener, Buffer.from("1603010602010006000303", "hex"));
  await rejectedBy(listener, Buffer.from("GET /topics HTTP/1.1\r\n\r\n"));
  await rejectedBy(listener, Buffer.from("PUT /topics/t HTTP/1.1\r\n\r\n"));
  expect(listener.clients().map(({ refusal: rejection, refusals }) => [rejection, refusals])).toEqual([
    ["sent a TLS handshake to a plaintext listener: set security.protocol=PLAINTEXT", 2],
    [expect.stringMatching(/^sent an HTTP request to a Kafka port/), 2],
  ]);
});

test("repeated rejections of a client share one row with a count, and the rows are bounded", async () => {
  const listener = await opened.listen({ handler: new Inbox() });
  for (let i = 0; i < 3; i++) await rejectedBy(listener, renumbered(ApiKey.Fetch, 99));
  expect(listener.clients()).toMatchObject([{ refusals: 3 }]);
  for (let i = 0; i < 150; i++) await rejectedBy(listener, renumbered(900 + i, 0));
  expect(listener.clients()).toHaveLength(100);
});

test("a handler's rejection is shown with the open connection", async () => {
  const handler = new Inbox();
  handler.auto = ({ from, reply }) => {
    from.recordRejection?.("wrote to t-0: record format 1 is not supported");
    reply(cluster("x"));
  };
  const listener = await opened.listen({ handler });
  const client = await opened.client(listener.port);
  await client.request(ApiKey.DescribeCluster, 0, clusterRequest);
  expect(listener.clients()).toMatchObject([
    { refusal: "wrote to t-0: record format 1 is not supported", refusals: 1, closedMs: null },
  ]);
});

test("client-supplied names are truncated", async () => {
  const handler = new Inbox();
  handler.auto = ({ reply }) => reply(cluster("x"));
  const listener = await opened.listen({ handler });
  const socket = await opened.raw(listener.port);
  socket.write(clientFrame("n".repeat(30_000)));
  await once(socket, "data");
  expect(listener.clients()[0]!.clientId!.length).toBeLessThan(300);
  expect(handler.seen[0]!.request.clientId).toHaveLength(30_000);
});
