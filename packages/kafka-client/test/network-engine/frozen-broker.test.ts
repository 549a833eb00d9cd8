import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { decodeRequest, encodeResponse } from "@vitrine/protocol";
import {
  ApiKey,
  GATEWAY_VERSIONS,
  newApiVersionsResponse,
  newDescribeClusterResponse,
  newDescribeQuorumResponse,
  newDescribeQuorumResponsePartitionData,
  newHeartbeatRequest,
  newHeartbeatResponse,
  newJoinGroupRequest,
  newMetadataResponse,
  newTxnOffsetCommitRequest,
} from "@vitrine/protocol/types";
import { expect, onTestFinished, test } from "vitest";
import { openKafkaEngine } from "../../src/network-engine/index.ts";

const NEVER_MS = 600_000;
const apiKeys = Array.from(GATEWAY_VERSIONS, ([apiKey, { min, max }]) => ({
  apiKey,
  minVersion: min,
  maxVersion: max,
}));

/** Like Apache Kafka, it serves one request of a connection at a time. One without a response blocks the rest. */
async function listen(respond: (apiKey: number, die: () => void) => unknown) {
  const sockets: Socket[] = [];
  const die = () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  const server = createServer((socket) => {
    sockets.push(socket);
    let input = Buffer.alloc(0);
    let isBlocked = false;
    socket.on("error", () => {});
    socket.on("data", (chunk: Buffer) => {
      input = Buffer.concat([input, chunk]);
      while (!isBlocked && input.length >= 4 && input.length >= 4 + input.readInt32BE(0)) {
        const end = 4 + input.readInt32BE(0);
        const { apiKey, apiVersion, correlationId } = decodeRequest(input.subarray(4, end)).header;
        input = input.subarray(end);
        const body = respond(apiKey, die);
        if (body === undefined) isBlocked = true;
        else socket.write(encodeResponse(apiKey, apiVersion, correlationId, body));
      }
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { host: "127.0.0.1", port: (server.address() as AddressInfo).port, rack: null };
}

test("requests that wait for a frozen controller delay neither heartbeats nor its removal (MD13 MD14 MD15)", async () => {
  const partitions = [newDescribeQuorumResponsePartitionData({ leaderId: 2 })];
  const responses = new Map<number, unknown>([
    [ApiKey.ApiVersions, newApiVersionsResponse({ apiKeys })],
    [ApiKey.DescribeCluster, newDescribeClusterResponse()],
    [ApiKey.DescribeQuorum, newDescribeQuorumResponse({ topics: [{ topicName: "__cluster_metadata", partitions }] })],
    [ApiKey.Heartbeat, newHeartbeatResponse()],
  ]);
  const blocked: number[] = [];
  const live = await listen((apiKey) => {
    if (!responses.has(apiKey)) blocked.push(apiKey);
    return responses.get(apiKey);
  });
  const frozen = await listen(() => undefined);
  const list = (...addresses: (typeof live)[]) => {
    const brokers = addresses.map((address, at) => ({ nodeId: at + 1, ...address }));
    responses.set(ApiKey.Metadata, newMetadataResponse({ brokers, clusterId: "cluster", controllerId: 1 }));
  };
  list(live, frozen);
  const engine = await openKafkaEngine({ bootstrap: [live], tracksCluster: true });
  onTestFinished(() => engine.close());

  responses.delete(ApiKey.DescribeQuorum);
  const toLive = { to: { node: 1 }, timeoutMs: NEVER_MS };
  const join = engine.call(ApiKey.JoinGroup, newJoinGroupRequest(), { ...toLive, to: { node: 2 }, longPoll: true });
  void engine.call(ApiKey.TxnOffsetCommit, newTxnOffsetCommitRequest(), toLive);
  engine.refreshMetadata(null, "first");
  await expect.poll(() => blocked, { timeout: 30_000 }).toContain(ApiKey.DescribeQuorum);
  expect(await engine.call(ApiKey.Heartbeat, newHeartbeatRequest(), toLive)).toMatchObject({ ok: true });

  list(live);
  engine.refreshMetadata(null, "first");
  expect(await join).toMatchObject({ ok: false });
  await expect.poll(() => engine.brokers().map(({ id }) => id), { timeout: 30_000 }).toEqual([1]);
}, 60_000);

test("a refresh whose metadata predates the last broker's death does not end the outage", async () => {
  let isDying = false;
  const partitions = [newDescribeQuorumResponsePartitionData({ leaderId: 1 })];
  const quorum = newDescribeQuorumResponse({ topics: [{ topicName: "__cluster_metadata", partitions }] });
  const broker = await listen((apiKey, die): unknown => {
    if (apiKey === ApiKey.ApiVersions) return newApiVersionsResponse({ apiKeys });
    if (apiKey === ApiKey.DescribeCluster) return newDescribeClusterResponse();
    if (apiKey === ApiKey.DescribeQuorum) return isDying ? die() : quorum;
    return newMetadataResponse({ brokers: [{ nodeId: 1, ...broker }], clusterId: "cluster", controllerId: 1 });
  });
  // The refresh then waits for this server, and so ends after the refused reconnect.
  const frozen = await listen(() => undefined);
  const engine = await openKafkaEngine({ bootstrap: [broker, frozen], tracksCluster: true });
  onTestFinished(() => engine.close());

  isDying = true;
  while (!engine.brokers()[0]!.fenced) await engine.reloadMetadata(null);
  expect(engine.outage()).toMatchObject({ reason: expect.stringContaining("no broker is reachable") });
}, 60_000);
