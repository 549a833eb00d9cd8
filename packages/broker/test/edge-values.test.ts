/**
 * Valid requests with one value at the limit of its range. Values derived from it must still fit their record, or the
 * broker that writes the record would stop (B58).
 */
import { ZERO_UUID, type NodeId } from "@vitrine/core";
import { decodeRequest, encodeRequest } from "@vitrine/protocol";
import {
  ApiKey,
  newAlterPartitionReassignmentsRequest,
  newConsumerGroupHeartbeatRequest,
  newDeleteRecordsRequest,
  newInitProducerIdRequest,
  newOffsetCommitRequest,
  newOffsetCommitRequestOffsetCommitRequestPartition as newCommit,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { structOf } from "../../protocol/generate/shape.ts";
import { APIS } from "../../protocol/messages/index.ts";
import { isPrimitive, type FieldTable, type MessageTable } from "../../protocol/messages/notation.ts";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";
import { TransactionalClient } from "./transactional-client.ts";

const EDGES: ReadonlyMap<string, readonly (number | string)[]> = new Map<string, readonly (number | string)[]>([
  ["int8", [-0x80, 0x7f]],
  ["int16", [-0x8000, 0x7fff]],
  ["int32", [-0x8000_0000, 0x7fff_ffff]],
  ["int64", [Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER]],
  ["string", ["", "x".repeat(0x7fff)]],
]);

/** Yields named copies of a message that each differ in one value. Only the first element of an array is varied. */
function* variants(
  message: MessageTable,
  fields: readonly FieldTable[],
  version: number,
  of: object,
): Generator<readonly [name: string, changed: object]> {
  const values = new Map<string, unknown>(Object.entries(of));
  for (const field of fields) {
    const value = values.get(field.name);
    if (version < field.versions.min || version > field.versions.max || value === null) continue;
    const first: unknown = Array.isArray(value) ? value[0] : value;
    if (first === undefined) continue;
    const inner = isPrimitive(field.type)
      ? (EDGES.get(field.type) ?? []).map((edge) => [`=${String(edge).slice(0, 20)}`, edge] as const)
      : variants(message, structOf(message, field.type).fields, version, first as object);
    for (const [name, changed] of inner)
      yield [
        `.${field.name}${name}`,
        { ...of, [field.name]: Array.isArray(value) ? [changed, ...value.slice(1)] : changed },
      ];
  }
}

/** Sends each variant of a client request once, before the request itself. */
class EdgeCluster extends SmallCluster {
  readonly sent = new Set<string>();

  override send<Body>(...args: Parameters<SmallCluster["send"]>) {
    const [to, apiKey, body, apiVersion, listener = "client"] = args;
    const { name, request } = APIS.find((api) => api.key === apiKey)!;
    if (listener === "client")
      for (const [what, changed] of variants(request, request.fields, apiVersion, body as object)) {
        const variant = `${name} v${apiVersion}${what}`;
        if (this.sent.has(variant)) continue;
        this.sent.add(variant);
        const header = { apiKey, apiVersion, correlationId: 1, clientId: "test" };
        const decoded = decodeRequest(encodeRequest(header, changed).subarray(4));
        super.send(to, apiKey, decoded.body, apiVersion);
        this.pass(4);
      }
    return super.send<Body>(...args);
  }
}

const commit = (groupId: string, retentionTimeMs: number) =>
  newOffsetCommitRequest({
    groupId,
    retentionTimeMs,
    topics: [{ name: "t", topicId: ZERO_UUID, partitions: [newCommit({ committedOffset: 1, committedMetadata: "" })] }],
  });

test("B58 no value in a client's request stops a broker", { timeout: 120_000 }, () => {
  const cluster = new EdgeCluster();
  const client = new TestClient(cluster);
  // Sent in-process, because a variant would otherwise create the topic first.
  const topics = [{ name: "t", numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] }];
  cluster.call(1, ApiKey.CreateTopics, { topics, timeoutMs: 5_000, validateOnly: false }, -1, "local");
  cluster.until(() => [1, 2, 3].every((id) => cluster.broker(id).image.topicsByName.has("t")), "the topic");
  const leader = (): NodeId => client.leaderOf("t");
  client.produce("t", [{ key: null, value: new Uint8Array(3), timestampMs: 1 }]);
  const group = new GroupClient(cluster, "g");
  const { memberId, generation } = group.alone();
  group.heartbeat(memberId, generation);
  for (const [version, retentionMs] of [
    [2, 1_000],
    [9, -1],
  ] as const)
    client.call(new GroupClient(cluster, "h").coordinator(), ApiKey.OffsetCommit, version, commit("h", retentionMs));
  const joins = newConsumerGroupHeartbeatRequest({
    groupId: "k",
    memberId: "AAAAAAAAAAAAAAAAAAAAAQ",
    rebalanceTimeoutMs: 5_000,
    subscribedTopicNames: ["t"],
    topicPartitions: [],
  });
  client.call(new GroupClient(cluster, "k").coordinator(), ApiKey.ConsumerGroupHeartbeat, 1, joins);
  for (const version of [1, 2] as const) {
    const writer = new TransactionalClient(cluster, `x${version}`, version);
    writer.init();
    writer.write("t", "a");
    writer.commitOffset("h", "t", 3);
    writer.end(true);
    const { transactionalId, producerId, producerEpoch } = writer;
    const again = newInitProducerIdRequest({ transactionalId, transactionTimeoutMs: 5_000, producerId, producerEpoch });
    client.call(writer.coordinator(), ApiKey.InitProducerId, 4, again);
  }
  const partitions = [{ partitionIndex: 0, offset: 1 }];
  const deletes = newDeleteRecordsRequest({ topics: [{ name: "t", partitions }], timeoutMs: 1_000 });
  client.call(leader(), ApiKey.DeleteRecords, 2, deletes);
  const moves = [{ name: "t", partitions: [{ partitionIndex: 0, replicas: [1, 2] }] }];
  const reassigns = newAlterPartitionReassignmentsRequest({ timeoutMs: 2_000, topics: moves });
  client.call(1, ApiKey.AlterPartitionReassignments, 1, reassigns);
  // Let delayed writes happen. SmallCluster throws if a broker stops.
  cluster.pass(10_000);
  expect(cluster.sent.size).toBeGreaterThan(200);
});
