/** A cluster whose partitions all differ in their replicas and lengths, so that no response fits another partition. */
import { errorCode, type NodeId, ZERO_UUID } from "@vitrine/core";
import { type BatchOptions, buildBatch } from "@vitrine/protocol";
import { ApiKey, newFindCoordinatorRequest, newProduceRequest } from "@vitrine/protocol/types";
import { expect } from "vitest";
import { AdminClient } from "./admin-client.ts";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

export const PARTITIONS = [
  { topic: "orders", index: 0, replicas: [2, 1], length: 3 },
  { topic: "orders", index: 1, replicas: [1, 3], length: 5 },
  { topic: "orders", index: 2, replicas: [2, 3], length: 8 },
  { topic: "users", index: 0, replicas: [3, 2, 1], length: 4 },
  { topic: "users", index: 1, replicas: [2, 3, 1], length: 6 },
];
export type TestPartition = (typeof PARTITIONS)[number];
export const TOPICS = Map.groupBy(PARTITIONS, ({ topic }) => topic);
export const UNKNOWN = errorCode("UNKNOWN_TOPIC_OR_PARTITION");

/** The timestamp of the record at offset 0. Each further record is 10 ms younger. */
export const FIRST_TIMESTAMP_MS = 1_700_000_000_000;

export class UnevenCluster extends SmallCluster {
  readonly admin = new AdminClient(this);
  readonly client = new TestClient(this);

  constructor(properties: Readonly<Record<string, string>> = {}) {
    super(
      {
        "min.insync.replicas": "1",
        "group.initial.rebalance.delay.ms": "0",
        "offsets.topic.num.partitions": "6",
        "transaction.state.log.num.partitions": "6",
        ...properties,
      },
      {
        racks: { 1: "north", 2: "south", 3: "west" },
        compileTopicRegex: (regex) => ({ ok: true, matches: (name) => new RegExp(`^(?:${regex})$`).test(name) }),
      },
    );
    for (const [name, partitions] of TOPICS)
      this.admin.createTopic(
        name,
        partitions.map(({ replicas }) => replicas),
      );
    for (const at of PARTITIONS) this.write(at, at.length);
  }

  topicId(name: string) {
    return this.broker(this.controllerId).image.topicsByName.get(name)!.id;
  }

  /** Appends one batch, and returns its size. */
  write({ topic, index }: TestPartition, length: number, options: BatchOptions & { transactionalId?: string } = {}) {
    const records = buildBatch(
      Array.from({ length }, (_, at) => ({ key: null, value: null, timestampMs: FIRST_TIMESTAMP_MS + 10 * at })),
      options,
    );
    const topicData = [{ name: topic, topicId: ZERO_UUID, partitionData: [{ index, records }] }];
    const { transactionalId = null } = options;
    const request = newProduceRequest({ transactionalId, acks: -1, timeoutMs: 2_000, topicData });
    const { responses } = this.client.call(this.admin.partition(topic, index).leader, ApiKey.Produce, 12, request);
    expect(responses[0]!.partitionResponses[0]!.errorCode).toBe(0);
    return records.length;
  }

  /** Three groups or transactional IDs of one coordinator, and one of another. */
  keys(keyType: 0 | 1): { coordinator: NodeId; own: [string, string, string]; foreign: string } {
    if (keyType === 0) new GroupClient(this, "first").coordinator();
    const coordinatorKeys = Array.from({ length: 12 }, (_, index) => `key-${index}`);
    const request = newFindCoordinatorRequest({ keyType, coordinatorKeys });
    const { coordinators } = this.client.call(1, ApiKey.FindCoordinator, 4, request);
    // The coordinators load their partitions.
    this.pass(100);
    const [first, second] = [...Map.groupBy(coordinators, ({ nodeId }) => nodeId).values()].toSorted(
      (a, b) => b.length - a.length,
    );
    const [a, b, c] = first!.map(({ key }) => key);
    return { coordinator: first![0]!.nodeId, own: [a!, b!, c!], foreign: second![0]!.key };
  }

  /** The changes of one type in the audit log. */
  audited(type: string): string[] {
    this.pass(1_500);
    return this.broker(1)
      .image.actions.filter((action) => action.type === type)
      .flatMap(({ changes }) =>
        changes.map(({ name, field, before, after }) => `${name}, ${field}: ${before} > ${after}`),
      );
  }
}
