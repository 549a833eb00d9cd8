import { once } from "node:events";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import {
  ApiKey,
  CLIENT_ADVERTISED,
  decodeResponse,
  encodeRequest,
  newApiVersionsRequest,
  newApiVersionsResponse,
  newFetchRequest,
  newFetchResponse,
  newProduceResponse,
  newSaslHandshakeRequest,
  newSaslHandshakeResponse,
  newVoteRequest,
} from "@vitrine/protocol";
import { CLIENT_IN_FLIGHT_BYTES_MAX } from "../../src/listener/types.ts";
import { clusterRequest, requestFrame, cluster, Inbox, Opened, produce } from "./support.ts";

let opened = new Opened();
afterEach(async () => {
  await opened.close();
  opened = new Opened();
});

describe("requests and responses", () => {
  test("responses are sent in request order, whatever order they complete in", async () => {
    const handler = new Inbox();
    const { port } = await opened.listen({ handler });
    const client = await opened.client(port);
    const order: string[] = [];
    const responses = ["a", "b", "c", "d"].map(() =>
      client.request(ApiKey.DescribeCluster, 2, clusterRequest).then((body) => order.push(body.clusterId)),
    );
    const seen = await handler.count(4);
    for (const index of [3, 1, 0, 2]) seen[index]!.reply(cluster("abcd"[index]!));
    await Promise.all(responses);
    expect(order).toEqual(["a", "b", "c", "d"]);
  });

  test("a thousand pipelined requests all get responses", async () => {
    const handler = new Inbox();
    handler.auto = ({ reply, request }) => setImmediate(() => reply(cluster(String(request.clientId))));
    const { port } = await opened.listen({ handler });
    const client = await opened.client(port);
    const bodies = await Promise.all(
      Array.from({ length: 1000 }, () => client.request(ApiKey.DescribeCluster, 1, clusterRequest)),
    );
    expect(bodies.every((body) => body.clusterId === "vitrine")).toBe(true);
  });

  test("Q7 a muted connection gets its response immediately and is then not read, unlike other connections", async () => {
    const handler = new Inbox();
    const { port } = await opened.listen({ handler });
    const [throttled, other] = [await opened.client(port), await opened.client(port)];
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const muteMs = 150;
    const first = throttled.request(ApiKey.DescribeCluster, 2, clusterRequest);
    (await handler.count(1))[0]!.reply(cluster("first"), muteMs);
    expect((await first).clusterId).toBe("first");
    handler.auto = ({ request, reply }) => reply(cluster(request.apiVersion === 2 ? "second" : "other"));
    const second = throttled.request(ApiKey.DescribeCluster, 2, clusterRequest);
    vi.advanceTimersByTime(muteMs - 1);
    for (let i = 0; i < 2; i++)
      expect((await other.request(ApiKey.DescribeCluster, 1, clusterRequest)).clusterId).toBe("other");
    expect(handler.seen.map(({ request }) => request.apiVersion)).toEqual([2, 1, 1]);
    vi.advanceTimersByTime(1);
    expect((await second).clusterId).toBe("second");
  });

  test("B67 a request above the in-flight byte limit is handled, and pauses only its connection", async () => {
    const handler = new Inbox();
    const { port } = await opened.listen({ handler });
    const [bulk, other] = [await opened.raw(port), await opened.client(port)];
    const header = { apiKey: ApiKey.Produce, apiVersion: 3, correlationId: 1, clientId: "" };
    bulk.write(Buffer.concat([encodeRequest(header, produce(1, CLIENT_IN_FLIGHT_BYTES_MAX + 1)), requestFrame(2)]));
    const [large] = await handler.count(1);
    handler.auto = ({ reply }) => reply(cluster("x"));
    await other.request(ApiKey.DescribeCluster, 1, clusterRequest);
    expect(handler.seen.map(({ request }) => request.apiVersion)).toEqual([3, 1]);
    large!.reply(newProduceResponse({}));
    await handler.count(3);
  });

  test("a request can arrive byte by byte", async () => {
    const handler = new Inbox();
    handler.auto = ({ reply }) => reply(cluster("x"));
    const { port } = await opened.listen({ handler });
    const socket = await opened.raw(port);
    socket.setNoDelay(true);
    for (const byte of requestFrame(77)) {
      socket.write(Buffer.of(byte));
      await new Promise(setImmediate);
    }
    const [chunk] = (await once(socket, "data")) as [Buffer];
    expect(decodeResponse(ApiKey.DescribeCluster, 0, chunk.subarray(4))).toMatchObject({
      correlationId: 77,
      body: { clusterId: "x" },
    });
  });

  test("acks=0 has no response, and the next request has one", async () => {
    const handler = new Inbox();
    handler.auto = ({ request, reply }) => reply(request.apiKey === ApiKey.Produce ? null : cluster("after"));
    const { port } = await opened.listen({ handler });
    const client = await opened.client(port);
    void client.request(ApiKey.Produce, 9, produce(0));
    expect(await client.request(ApiKey.DescribeCluster, 0, clusterRequest)).toMatchObject({ clusterId: "after" });
    expect(handler.seen[0]!.request).toMatchObject({ apiKey: 0, apiVersion: 9, body: { acks: 0 } });
  });

  test("a handler's close takes effect after the earlier responses are sent, and drops the later ones", async () => {
    const handler = new Inbox();
    const { port } = await opened.listen({ handler });
    const client = await opened.client(port);
    const replies = [cluster("a"), cluster("b"), "close", cluster("d")] as const;
    const outcomes = replies.map(() =>
      client.request(ApiKey.DescribeCluster, 0, clusterRequest).then(
        ({ clusterId }) => clusterId,
        (error: Error) => error.message,
      ),
    );
    const seen = await handler.count(replies.length);
    for (const index of [2, 3, 1, 0]) seen[index]!.reply(replies[index]!);
    const closed: unknown = expect.stringContaining("closed");
    expect(await Promise.all(outcomes)).toEqual(["a", "b", closed, closed]);
  });

  test("the handler learns where a request comes from", async () => {
    const handler = new Inbox();
    handler.auto = ({ reply }) => reply(cluster("x"));
    const { port } = await opened.listen({ handler });
    await (await opened.client(port)).request(ApiKey.DescribeCluster, 0, clusterRequest);
    expect(handler.seen[0]!.from).toMatchObject({
      listener: "client",
      remote: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
    });
  });
});

describe("versions", () => {
  test("an unknown ApiVersions version gets the listener's supported versions", async () => {
    const { port } = await opened.listen({ handler: new Inbox() });
    const socket = await opened.raw(port);
    const frame = Buffer.from(
      encodeRequest({ apiKey: 18, apiVersion: 3, correlationId: 5, clientId: null }, newApiVersionsRequest()),
    );
    frame.writeInt16BE(99, 6);
    socket.write(frame);
    const [chunk] = (await once(socket, "data")) as [Buffer];
    const { body } = decodeResponse(ApiKey.ApiVersions, 0, chunk.subarray(4));
    expect(body).toMatchObject({ errorCode: 35, apiKeys: [{ apiKey: 18, minVersion: 0, maxVersion: 4 }] });
  });

  test.each([
    ["a version that is not served", ApiKey.Fetch, 19, null],
    ["an advertised but unsupported version", ApiKey.Produce, 2, null],
    ["an inter-node request", ApiKey.Vote, 0, newVoteRequest()],
    ["a key that does not exist", 99, 0, null],
  ])("%s closes the connection and is logged", async (_what, apiKey, apiVersion, body) => {
    const handler = new Inbox();
    const { port } = await opened.listen({ handler });
    const socket = await opened.raw(port);
    const frame = Buffer.from(
      body === null ? requestFrame(1) : encodeRequest({ apiKey, apiVersion, correlationId: 1, clientId: null }, body),
    );
    frame.writeInt16BE(apiKey, 4);
    frame.writeInt16BE(apiVersion, 6);
    socket.write(frame);
    await once(socket, "close");
    expect(await opened.expectLogged(/does not support/)).toContain(`version ${apiVersion}`);
    expect(handler.seen).toHaveLength(0);
  });

  test("supported ApiVersions versions reach the handler", async () => {
    const handler = new Inbox();
    handler.auto = ({ reply }) => reply(newApiVersionsResponse());
    const { port } = await opened.listen({ handler });
    const client = await opened.client(port);
    const { max } = CLIENT_ADVERTISED.get(ApiKey.ApiVersions)!;
    expect(await client.request(ApiKey.ApiVersions, max, newApiVersionsRequest())).toMatchObject({ errorCode: 0 });
  });
});

test("a SASL request on a listener without SASL reaches the handler, and the connection stays open", async () => {
  const handler = new Inbox();
  handler.auto = ({ request, reply }) =>
    reply(request.apiKey === ApiKey.SaslHandshake ? newSaslHandshakeResponse({ errorCode: 34 }) : cluster("x"));
  const { port } = await opened.listen({ handler });
  const client = await opened.client(port);
  const handshake = newSaslHandshakeRequest({ mechanism: "PLAIN" });
  expect(await client.request(ApiKey.SaslHandshake, 1, handshake)).toMatchObject({ errorCode: 34 });
  expect(await client.request(ApiKey.DescribeCluster, 0, clusterRequest)).toMatchObject({ clusterId: "x" });
});

describe("malformed input and slow clients", () => {
  test.each([
    ["an oversized frame", Buffer.from("7fffffff", "hex"), /exceeds the limit/],
    ["a negative length", Buffer.from("ffffffff00", "hex"), /length of -1/],
    ["a frame without a header", Buffer.from("0000000200ff", "hex"), /must have at least 8 bytes/],
    ["a malformed body", Buffer.from("0000000a" + "00030009" + "00000001" + "ffff", "hex"), /Metadata request v9/],
  ])("%s closes only its own connection and is logged", async (_what, bytes, message) => {
    const handler = new Inbox();
    handler.auto = ({ reply }) => reply(cluster("alive"));
    const { port } = await opened.listen({ handler });
    const socket = await opened.raw(port);
    socket.write(bytes);
    await once(socket, "close");
    await opened.expectLogged(message);
    const client = await opened.client(port);
    expect(await client.request(ApiKey.DescribeCluster, 0, clusterRequest)).toMatchObject({ clusterId: "alive" });
  });

  test("half a frame and a closed socket leave nothing behind", async () => {
    const handler = new Inbox();
    const listener = await opened.listen({ handler });
    const socket = await opened.raw(listener.port);
    socket.end(Buffer.from(requestFrame(1)).subarray(0, 9));
    await once(socket, "close");
    expect(listener.connectionCount).toBe(0);
    expect(handler.seen).toHaveLength(0);
  });

  test("a client that does not read has bounded buffered responses, and gets all of them when it reads", async () => {
    const handler = new Inbox();
    const records = new Uint8Array(100_000);
    const body = newFetchResponse({
      responses: [{ topic: "t", topicId: cluster("").clusterId as never, partitions: [] }],
    });
    const partition = { partitionIndex: 0, errorCode: 0, highWatermark: 0, lastStableOffset: 0, logStartOffset: 0 };
    const rest = {
      divergingEpoch: { epoch: -1, endOffset: -1 },
      currentLeader: { leaderId: -1, leaderEpoch: -1 },
      snapshotId: { endOffset: -1, epoch: -1 },
      abortedTransactions: null,
      preferredReadReplica: -1,
    };
    body.responses = [{ ...body.responses[0]!, partitions: [{ ...partition, ...rest, records }] }];
    handler.auto = ({ reply }) => reply(body);
    const outputBytesMax = 1_000_000;
    const listener = await opened.listen({ handler, limits: { outputBytesMax } });
    const socket = await opened.raw(listener.port);
    socket.pause();
    const total = 400;
    const frame = encodeRequest(
      { apiKey: ApiKey.Fetch, apiVersion: 4, correlationId: 0, clientId: null },
      newFetchRequest(),
    );
    for (let i = 0; i < total; i++) socket.write(frame);
    // The listener stops handling requests once the limit is reached.
    let before = -1;
    while (handler.seen.length !== before) {
      before = handler.seen.length;
      for (let i = 0; i < 50; i++) await new Promise(setImmediate);
    }
    expect(handler.seen.length).toBeLessThan(total);
    expect(listener.outputBytes()).toBeLessThan(outputBytesMax + 5 * 101_000);
    let received = 0;
    socket.on("data", (chunk: Buffer) => (received += chunk.length));
    socket.resume();
    await handler.count(total);
    while (received < total * 100_000) await once(socket, "data");
  });

  test("fetches are capped while the unread responses of all connections exceed their limit", async () => {
    const handler = new Inbox();
    const topic = { topic: "t", topicId: cluster("").clusterId as never };
    const partition = {
      partitionIndex: 0,
      errorCode: 0,
      highWatermark: 0,
      lastStableOffset: 0,
      logStartOffset: 0,
      divergingEpoch: { epoch: -1, endOffset: -1 },
      currentLeader: { leaderId: -1, leaderEpoch: -1 },
      snapshotId: { endOffset: -1, epoch: -1 },
      abortedTransactions: null,
      preferredReadReplica: -1,
    };
    const requested: number[] = [];
    handler.auto = ({ request, reply }) => {
      const { maxBytes } = request.body as ReturnType<typeof newFetchRequest>;
      requested.push(maxBytes);
      const partitions = [{ ...partition, records: new Uint8Array(maxBytes) }];
      reply(newFetchResponse({ responses: [{ ...topic, partitions }] }));
    };
    // More than the operating system buffers for a client that does not read.
    const much = 16 << 20;
    const little = 1 << 20;
    const listener = await opened.listen({ handler, limits: { outputTotalBytesMax: 24 << 20 } });
    const frame = encodeRequest(
      { apiKey: ApiKey.Fetch, apiVersion: 4, correlationId: 0, clientId: null },
      newFetchRequest({ maxBytes: much }),
    );
    const send = async () => {
      const socket = await opened.raw(listener.port);
      socket.pause();
      socket.write(frame);
      await handler.count(requested.length + 1);
      return socket;
    };
    const stalled = [await send()];
    expect(requested).toEqual([much]);
    // The total is cached for a few milliseconds, so a few more fetches may be uncapped.
    while (requested.at(-1) === much) stalled.push(await send());
    expect(requested.at(-1)).toBe(little);
    expect(listener.outputBytes()).toBeGreaterThan(24 << 20);
    for (const socket of stalled) socket.destroy();
    while (requested.at(-1) === little) (await send()).destroy();
    expect(requested.at(-1)).toBe(much);
  });

  test("produce requests wait while the disk is behind, and other connections continue", async () => {
    const handler = new Inbox();
    handler.auto = ({ request, reply }) =>
      reply(request.apiKey === ApiKey.Produce ? newProduceResponse() : cluster("x"));
    let behind = true;
    let requested = 0;
    const shouldPauseProduce = () => {
      requested += 1;
      return behind;
    };
    const { port } = await opened.listen({ handler, shouldPauseProduce });
    const producer = await opened.client(port);
    const produced = producer.request(ApiKey.Produce, 9, produce(-1));
    const behindIt = producer.request(ApiKey.DescribeCluster, 0, clusterRequest);
    const other = await opened.client(port);
    while (requested < 3) await other.request(ApiKey.DescribeCluster, 0, clusterRequest);
    expect(handler.seen.some(({ request }) => request.apiKey === ApiKey.Produce)).toBe(false);
    behind = false;
    await produced;
    await behindIt;
  });

  test("concurrent fetches per connection are limited", async () => {
    const handler = new Inbox();
    const { port } = await opened.listen({ handler, limits: { inFlightFetchesMax: 2 } });
    const client = await opened.client(port);
    const responses = Array.from({ length: 5 }, () => client.request(ApiKey.Fetch, 4, newFetchRequest()));
    await handler.count(2);
    const other = await opened.client(port);
    const probe = other.request(ApiKey.DescribeCluster, 0, clusterRequest);
    (await handler.count(3)).at(-1)!.reply(cluster("x"));
    await probe;
    expect(handler.seen.filter(({ request }) => request.apiKey === ApiKey.Fetch)).toHaveLength(2);
    handler.auto = ({ reply }) => reply(newFetchResponse());
    for (const { request, reply } of handler.seen.slice())
      if (request.apiKey === ApiKey.Fetch) reply(newFetchResponse());
    await Promise.all(responses);
  });

  test("connections beyond the limit are dropped until one closes", async () => {
    const handler = new Inbox();
    handler.auto = ({ reply }) => reply(cluster("x"));
    const { port } = await opened.listen({ handler, limits: { connectionsMax: 1 } });
    const first = await opened.client(port);
    await first.request(ApiKey.DescribeCluster, 0, clusterRequest);
    const socket = await opened.raw(port);
    await once(socket, "close");
    await opened.expectLogged(/refused/);
    first.close();
    for (;;) {
      const again = await opened.client(port);
      const response = await again.request(ApiKey.DescribeCluster, 0, clusterRequest).catch(() => null);
      if (response !== null) break;
    }
  });

  test("a silent connection is closed after the idle time", async () => {
    const { port } = await opened.listen({ handler: new Inbox(), limits: { idleTimeoutMs: 20 } });
    const socket = await opened.raw(port);
    await once(socket, "close");
    await opened.expectLogged(/was idle for 20 ms/);
  });
});
