/** Admin and produce operations on the test cluster, sent as Kafka requests. */
import { errorFromCode, ZERO_UUID, type NodeId } from "@vitrine/core";
import { buildBatch, readRecords } from "@vitrine/protocol";
import { splitBatches } from "@vitrine/protocol/batch";
import {
  ApiKey,
  newAlterPartitionReassignmentsRequest,
  newAlterPartitionReassignmentsRequestReassignablePartition,
  newCreateTopicsRequest,
  newCreateTopicsRequestCreatableTopic,
  newFetchRequest,
  newFetchRequestFetchPartition,
  newIncrementalAlterConfigsRequest,
  newListPartitionReassignmentsRequest,
  newProduceRequest,
  type RequestMap,
  type RequestOf,
  type ResponseOf,
} from "@vitrine/protocol/types";
import type { SmallCluster } from "./small-cluster.ts";

const SET = 0;
const TOPIC = 2;
const BROKER = 4;

/** Returns the response; throws if the connection closes or there is none. */
export function call<K extends keyof RequestMap>(
  cluster: SmallCluster,
  to: NodeId,
  key: K,
  body: RequestOf<K>,
  version: number,
): ResponseOf<K> {
  const reply = cluster.call<ResponseOf<K>>(to, key, body, version);
  if (reply === null || reply === "close") throw new Error(`request ${key} was answered by ${String(reply)}`);
  return reply;
}

export class AdminClient {
  readonly #cluster: SmallCluster;
  readonly #broker: NodeId;

  /** `broker` is the default target of requests. */
  constructor(cluster: SmallCluster, broker: NodeId = 1) {
    this.#cluster = cluster;
    this.#broker = broker;
  }

  createTopic(
    name: string,
    replicas: readonly (readonly NodeId[])[],
    configs: Readonly<Record<string, string>> = {},
  ): void {
    const topic = newCreateTopicsRequestCreatableTopic({
      name,
      numPartitions: -1,
      replicationFactor: -1,
      assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds: [...brokerIds] })),
      configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
    });
    const reply = call(
      this.#cluster,
      this.#broker,
      ApiKey.CreateTopics,
      newCreateTopicsRequest({ topics: [topic], timeoutMs: 5_000 }),
      7,
    );
    const result = reply.topics[0]!;
    if (result.errorCode !== 0) throw new Error(`${name}: ${result.errorMessage}`);
    this.#cluster.until(
      () =>
        [...this.#cluster.nodes.values()].every(({ alive, broker }) => !alive || broker.image.topicsByName.has(name)),
      `everybody to know ${name}`,
    );
  }

  setOnTopic(name: string, configs: Readonly<Record<string, string>>): string {
    return this.set(TOPIC, name, configs);
  }

  /** An empty name sets the default for all brokers. */
  setOnBroker(name: string, configs: Readonly<Record<string, string>>): string {
    return this.set(BROKER, name, configs);
  }

  set(type: number, name: string, configs: Readonly<Record<string, string>>): string {
    const request = newIncrementalAlterConfigsRequest({
      resources: [
        {
          resourceType: type,
          resourceName: name,
          configs: Object.entries(configs).map(([key, value]) => ({ name: key, configOperation: SET, value })),
        },
      ],
    });
    const reply = call(this.#cluster, this.#broker, ApiKey.IncrementalAlterConfigs, request, 1);
    return errorFromCode(reply.responses[0]!.errorCode).name;
  }

  /** Reassigns partition 0; null cancels its reassignment. */
  reassign(name: string, replicas: readonly NodeId[] | null, to: NodeId = this.#broker): string {
    const partition = newAlterPartitionReassignmentsRequestReassignablePartition({
      partitionIndex: 0,
      replicas: replicas === null ? null : [...replicas],
    });
    const request = newAlterPartitionReassignmentsRequest({ topics: [{ name, partitions: [partition] }] });
    const reply = call(this.#cluster, to, ApiKey.AlterPartitionReassignments, request, 1);
    return errorFromCode(reply.responses[0]!.partitions[0]!.errorCode).name;
  }

  /** The topics with a reassignment in progress. */
  moving(to: NodeId = this.#broker) {
    return call(this.#cluster, to, ApiKey.ListPartitionReassignments, newListPartitionReassignmentsRequest(), 0).topics;
  }

  partition(name: string, index = 0) {
    const alive = [...this.#cluster.nodes.values()].find((node) => node.alive)!;
    return alive.broker.image.topicsByName.get(name)!.partitions.get(index)!;
  }

  /** Writes one record with acks=all to partition 0; the offset, or the error's name. */
  produce(name: string, value: string): number | string {
    const { error, offset } = this.produceResult(name, value);
    return error === "NONE" ? offset : error;
  }

  /** Like `produce`, but also returns the throttle and mute times. */
  produceResult(name: string, value: string, acks = -1) {
    const records = buildBatch([{ key: null, value: new TextEncoder().encode(value), timestampMs: 1_700_000_000_000 }]);
    const request = newProduceRequest({
      acks,
      timeoutMs: 2_000,
      topicData: [{ name, topicId: ZERO_UUID, partitionData: [{ index: 0, records }] }],
    });
    const response = this.#cluster.send<ResponseOf<typeof ApiKey.Produce>>(
      this.partition(name).leader,
      ApiKey.Produce,
      request,
      9,
    );
    this.#cluster.until(() => response.done, "the produce response");
    const { muteMs } = response;
    if (response.body === "close") throw new Error("a write closed the connection");
    if (response.body === null) return { error: "NONE", offset: -1, throttleTimeMs: 0, muteMs };
    const data = response.body.responses[0]!.partitionResponses[0]!;
    const { throttleTimeMs } = response.body;
    return { error: errorFromCode(data.errorCode).name, offset: Number(data.baseOffset), throttleTimeMs, muteMs };
  }

  /** The values of partition 0, from its leader. */
  read(name: string): string[] {
    const partition = newFetchRequestFetchPartition({ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 24 });
    const request = newFetchRequest({
      maxWaitMs: 0,
      maxBytes: 1 << 24,
      topics: [{ topic: name, topicId: ZERO_UUID, partitions: [partition] }],
    });
    const reply = call(this.#cluster, this.partition(name).leader, ApiKey.Fetch, request, 12);
    return splitBatches(reply.responses[0]!.partitions[0]!.records!)
      .batches.flatMap((batch) => readRecords(batch.bytes))
      .map((record) => new TextDecoder().decode(record.value!));
  }

  /** Brokers whose disks hold a log of the topic. */
  holders(name: string): NodeId[] {
    return [...this.#cluster.nodes].flatMap(([id, { store }]) =>
      [...store.logs.values()].some((log) => log.descriptor.topicName === name) ? [id] : [],
    );
  }
}
