import { ANONYMOUS, errorFromCode } from "@vitrine/core";
import { BATCH_AT, buildBatch, patchBatch, readBatchMetadata, sealBatch } from "@vitrine/protocol";
import { isBatchError } from "@vitrine/protocol/batch";
import {
  ApiKey,
  keyQueryTag,
  keyResultOf,
  type ListOffsetsResponse,
  newListOffsetsRequest,
} from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { REQUEST_MS, SEARCHES_IN_FLIGHT_MAX } from "../src/handlers/key-ranges.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const T0 = 1_700_000_000_000;
const at = (timestampMs: number, value = new Uint8Array(1)) => [{ key: null, value, timestampMs }];
const LATEST = -1;
const EARLIEST = -2;
const MAX_TIMESTAMP = -3;

/** The offset, or the error's name. */
function send(client: TestClient, timestamp: number, { apiVersion = 7, replicaId = -1 } = {}): number | string {
  const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp }];
  const request = newListOffsetsRequest({ replicaId, topics: [{ name: "t", partitions }] });
  const response = client.call(client.leaderOf("t"), ApiKey.ListOffsets, apiVersion, request).topics[0]!.partitions[0]!;
  return response.errorCode === 0 ? response.offset : errorFromCode(response.errorCode).name;
}

test("B74 while the high watermark lags after an election, a timestamp search returns a match below it", () => {
  const cluster = new SmallCluster();
  const client = new TestClient(cluster);
  // With only one of the two required replicas alive, the high watermark does not advance.
  client.createTopic("t", { replicas: [1, 2] });
  client.produce("t", at(T0));
  cluster.pass(1_000);
  client.produce("t", at(T0 + 10), { acks: 1 });
  cluster.until(() => client.logOf("t", 2).logEndOffset === 2, "the follower to have it");
  cluster.kill(1);
  cluster.until(() => client.leaderOf("t") === 2, "the follower to lead");
  expect(client.logOf("t").highWatermark).toBe(1);
  expect([send(client, EARLIEST), send(client, 0), send(client, T0)]).toEqual([0, 0, 0]);
  for (const timestamp of [LATEST, MAX_TIMESTAMP, T0 + 1, T0 + 11]) {
    expect(send(client, timestamp)).toBe("OFFSET_NOT_AVAILABLE");
    if (timestamp !== MAX_TIMESTAMP) expect(send(client, timestamp, { apiVersion: 4 })).toBe("LEADER_NOT_AVAILABLE");
  }
  expect([LATEST, T0 + 1, T0 + 11].map((timestamp) => send(client, timestamp, { replicaId: 3 }))).toEqual([2, 1, -1]);
});

test("B114 a partition that is listed twice is rejected in each place, and the others are served", () => {
  const client = new TestClient(new SmallCluster());
  for (const name of ["t", "u"]) client.createTopic(name, { replicas: [1] });
  client.produce("u", at(T0));
  const entry = (name: string, ...timestamps: number[]) => ({
    name,
    partitions: timestamps.map((timestamp) => ({ partitionIndex: 0, currentLeaderEpoch: -1, timestamp })),
  });
  const list = (...topics: ReturnType<typeof entry>[]) =>
    client
      .call(1, ApiKey.ListOffsets, 7, newListOffsetsRequest({ replicaId: -1, topics }))
      .topics.flatMap(({ partitions }) => partitions)
      .map(({ errorCode, offset }) => (errorCode === 0 ? offset : errorFromCode(errorCode).name));
  expect(list(entry("t", LATEST, EARLIEST), entry("u", LATEST))).toEqual(["INVALID_REQUEST", "INVALID_REQUEST", 1]);
  expect(list(entry("t", LATEST), entry("u", LATEST), entry("t", LATEST))).toEqual([
    "INVALID_REQUEST",
    1,
    "INVALID_REQUEST",
  ]);
});

test.each([
  ["fast", 0, 3 * SEARCHES_IN_FLIGHT_MAX],
  ["slow", REQUEST_MS, SEARCHES_IN_FLIGHT_MAX],
])("L113 a key lookup on a %s disk responds with the searches that it could start in time", (_disk, delayMs, count) => {
  const cluster = new SmallCluster();
  const client = new TestClient(cluster);
  client.createTopic("t");
  client.produce("t", at(T0));
  const log = client.logOf("t");
  const held = vi.spyOn(log, "findKey").mockImplementation(() => {});
  const unknownTags = [keyQueryTag({ hash: 1, from: 0, upTo: 1, order: "newest" })];
  const query = { partitionIndex: 0, currentLeaderEpoch: -1, timestamp: LATEST, unknownTags };
  const partitions = Array.from({ length: 3 * SEARCHES_IN_FLIGHT_MAX }, () => query);
  const body = newListOffsetsRequest({ replicaId: -1, topics: [{ name: "t", partitions }] });
  const responses: ListOffsetsResponse[] = [];
  cluster
    .broker(client.leaderOf("t"))
    .submit(
      { apiKey: ApiKey.ListOffsets, apiVersion: 7, clientId: null, body },
      { listener: "local", connectionId: "local", remote: "local", principal: ANONYMOUS },
      (reply) => responses.push(reply as ListOffsetsResponse),
    );
  cluster.until(() => held.mock.calls.length > 0, "the first searches");
  cluster.pass(delayMs);
  const searches = [...held.mock.calls];
  expect(searches).toHaveLength(SEARCHES_IN_FLIGHT_MAX);
  held.mockRestore();
  for (const search of searches) log.findKey(...search);
  cluster.until(() => responses.length > 0, "the response");
  expect(responses[0]!.topics[0]!.partitions.map((row) => [row.errorCode, keyResultOf(row)?.reached])).toEqual(
    partitions.map((_, index) => [0, index < count ? 0 : 1]),
  );
});

test("the earliest offset has the leader epoch that wrote it", () => {
  const cluster = new SmallCluster();
  const client = new TestClient(cluster);
  client.createTopic("t", { replicas: [1, 2, 3] });
  const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp: EARLIEST }];
  const request = newListOffsetsRequest({ replicaId: -1, topics: [{ name: "t", partitions }] });
  const earliest = () => client.call(client.leaderOf("t"), ApiKey.ListOffsets, 7, request).topics[0]!.partitions[0]!;
  expect(earliest()).toMatchObject({ offset: 0, leaderEpoch: 0 });
  client.produce("t", at(T0));
  cluster.kill(1);
  cluster.until(() => client.leaderOf("t") === 2, "the follower to lead");
  client.produce("t", at(T0));
  expect(earliest()).toMatchObject({ offset: 0, leaderEpoch: 0 });
});

test("each special timestamp is supported from the version that introduced it", () => {
  const client = new TestClient(new SmallCluster());
  client.createTopic("t");
  client.produce("t", at(T0));
  const versions = [1, 6, 7, 8, 9, 10, 11];
  const table = [-1, -2, -3, -4, -5, -6, -7].map((timestamp) =>
    versions
      .map((apiVersion) => send(client, timestamp, { apiVersion }))
      .map((it) => (typeof it === "string" ? "" : it)),
  );
  expect(table).toEqual([
    [1, 1, 1, 1, 1, 1, 1],
    [0, 0, 0, 0, 0, 0, 0],
    ["", "", 0, 0, 0, 0, 0],
    ["", "", "", 0, 0, 0, 0],
    ["", "", "", "", -1, -1, -1],
    ["", "", "", "", "", "", -1],
    ["", "", "", "", "", "", ""],
  ]);
});

test("B53 every accepted batch can be searched: a 40 MB record in a 40 KB batch", () => {
  const client = new TestClient(new SmallCluster());
  client.createTopic("t");
  expect(client.produce("t", at(T0, new Uint8Array(40 << 20)), { compression: "gzip" }).error).toBe("NONE");
  expect([send(client, T0), send(client, T0 + 1), send(client, MAX_TIMESTAMP)]).toEqual([0, -1, 0]);
});

test.each([
  [
    "more than the decompression limit",
    "MESSAGE_TOO_LARGE",
    buildBatch(at(T0, new Uint8Array(129 << 20)), { compression: "gzip" }),
  ],
  ["no records, though its checksum is right", "INVALID_RECORD", mislabelledGzip(buildBatch(at(T0)))],
])("B53 a batch from an earlier release that holds %s returns %s, not a corruption error", (_what, error, bytes) => {
  const client = new TestClient(new SmallCluster());
  client.createTopic("t", { replicas: [1] });
  const { leaderEpoch } = client.cluster.broker(1).image.topicsByName.get("t")!.partitions.get(0)!;
  patchBatch(bytes, 0, leaderEpoch);
  const meta = readBatchMetadata(bytes);
  if (isBatchError(meta)) throw new Error(meta.message);
  client.logOf("t").append({ bytes, meta });
  client.produce("t", at(T0 + 5));
  expect([send(client, T0), send(client, T0 + 5)]).toEqual([error, 1]);
});

function mislabelledGzip(batch: Uint8Array): Uint8Array {
  new DataView(batch.buffer, batch.byteOffset).setInt16(BATCH_AT.attributes, 1);
  sealBatch(batch);
  return batch;
}
