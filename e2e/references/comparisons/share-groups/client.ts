/** One connection to a one-broker cluster, with the requests that prepare a comparison. */
import { errorFromCode, type Uuid } from "@vitrine/core";
import { ClientConnection } from "@vitrine/kafka-connections";
import * as wire from "@vitrine/protocol";
import { coordinatorOf } from "../../clients/kafka-requests.ts";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";

type Key<Name extends wire.ApiName> = (typeof wire.ApiKey)[Name];
export type Configs = Readonly<Record<string, string>>;

const GROUP_RESOURCE = 32;
const TIMEOUT_MS = 60_000;

export const errorName = (code: number): string => errorFromCode(code).name;

function requireSuccess({ errorCode }: { readonly errorCode: number }, what: string): void {
  if (errorCode !== 0) throw new Error(`${what} failed with ${errorName(errorCode)}`);
}

export function batchOf(count: number, options: wire.BatchOptions = {}, timestampMs = Date.now()): Uint8Array {
  const record = (at: number) => ({ key: null, value: Buffer.from(`${at} of ${count}`.repeat(at % 4)), timestampMs });
  return wire.buildBatch(
    Array.from({ length: count }, (_, at) => record(at)),
    options,
  );
}

export class Client {
  readonly address: string;
  readonly topicNames = new Map<string, string>();
  readonly #connection: ClientConnection;
  readonly #others: Client[] = [];

  private constructor(address: string, connection: ClientConnection) {
    this.address = address;
    this.#connection = connection;
  }

  static async open(address: string): Promise<Client> {
    const port = Number(address.split(":").at(-1));
    return new Client(address, await ClientConnection.open({ host: "127.0.0.1", port, connectTimeoutMs: TIMEOUT_MS }));
  }

  /** Another connection, which is closed with this one. */
  async another(): Promise<Client> {
    const other = await Client.open(this.address);
    this.#others.push(other);
    return other;
  }

  [Symbol.dispose](): void {
    this.#connection.close();
    for (const other of this.#others) other[Symbol.dispose]();
  }

  send<Name extends wire.ApiName>(
    name: Name,
    version: number,
    request: wire.RequestOf<Key<Name>>,
  ): Promise<wire.ResponseOf<Key<Name>>> {
    return this.#connection.request<Key<Name>>(wire.ApiKey[name], version, request);
  }

  async waitForCoordinator(): Promise<void> {
    await coordinatorOf(this.address, "any");
    await waitFor(async () => errorName((await this.describeGroup("any")).errorCode) === "GROUP_ID_NOT_FOUND", {
      what: "the group coordinator to load",
    });
  }

  async createTopic(name: string, numPartitions = 1): Promise<Uuid> {
    const topics = [wire.newCreateTopicsRequestCreatableTopic({ name, numPartitions, replicationFactor: 1 })];
    const response = await this.send("CreateTopics", 7, wire.newCreateTopicsRequest({ topics, timeoutMs: TIMEOUT_MS }));
    const created = response.topics[0]!;
    requireSuccess(created, `creating ${name}`);
    for (let partition = 0; partition < numPartitions; partition++) await this.waitForStableOffset(name, 0, partition);
    this.topicNames.set(created.topicId, name);
    return created.topicId;
  }

  async waitForStableOffset(name: string, offset: number, partitionIndex = 0): Promise<void> {
    const partitions = [wire.newListOffsetsRequestListOffsetsPartition({ partitionIndex, timestamp: -1 })];
    const request = wire.newListOffsetsRequest({ replicaId: -1, isolationLevel: 1, topics: [{ name, partitions }] });
    await waitFor(
      async () => (await this.send("ListOffsets", 7, request)).topics[0]!.partitions[0]!.offset === offset,
      {
        what: `the last stable offset of ${name}-${partitionIndex} to be ${offset}`,
      },
    );
  }

  async produce(name: string, records: Uint8Array, index = 0): Promise<void> {
    const topicData = [wire.newProduceRequestTopicProduceData({ name, partitionData: [{ index, records }] })];
    const response = await this.send(
      "Produce",
      11,
      wire.newProduceRequest({ acks: -1, timeoutMs: TIMEOUT_MS, topicData }),
    );
    requireSuccess(response.responses[0]!.partitionResponses[0]!, `producing to ${name}`);
  }

  async deleteRecords(name: string, offset: number): Promise<void> {
    const topics = [{ name, partitions: [{ partitionIndex: 0, offset }] }];
    const response = await this.send("DeleteRecords", 2, { topics, timeoutMs: TIMEOUT_MS });
    requireSuccess(response.topics[0]!.partitions[0]!, `deleting records of ${name}`);
  }

  async alterConfigs(resourceName: string, values: Configs, validateOnly = false) {
    const configs = Object.entries(values).map(([name, value]) => ({ name, configOperation: 0, value }));
    const resources = [{ resourceType: GROUP_RESOURCE, resourceName, configs }];
    return (await this.send("IncrementalAlterConfigs", 1, { resources, validateOnly })).responses[0]!;
  }

  async describeConfigs(resourceName: string) {
    const resources = [{ resourceType: GROUP_RESOURCE, resourceName, configurationKeys: null }];
    return (await this.send("DescribeConfigs", 4, wire.newDescribeConfigsRequest({ resources }))).results[0]!;
  }

  async setConfigs(groupId: string, values: Configs): Promise<void> {
    requireSuccess(await this.alterConfigs(groupId, values), `configuring ${groupId}`);
    const isApplied = async () =>
      (await this.describeConfigs(groupId)).configs.every(({ name, value }) => (values[name] ?? value) === value);
    await waitFor(isApplied, { what: `the configs of ${groupId}` });
  }

  heartbeat(fields: Partial<wire.ShareGroupHeartbeatRequest>): Promise<wire.ShareGroupHeartbeatResponse> {
    return this.send("ShareGroupHeartbeat", 1, wire.newShareGroupHeartbeatRequest(fields));
  }

  /** Kafka assigns a partition only once its state is initialized, which can take several heartbeats. */
  join(groupId: string, memberId: string, subscribedTopicNames: readonly string[], partitionCount: number) {
    const assigned = async () => {
      const response = await this.heartbeat({ groupId, memberId, subscribedTopicNames });
      const partitions = response.assignment?.topicPartitions.flatMap((topic) => topic.partitions);
      return partitions?.length === partitionCount ? response : null;
    };
    return waitFor(assigned, {
      what: `${partitionCount} partitions for ${memberId} of ${groupId}`,
      timeoutMs: 120_000,
    });
  }

  /** Creates a topic and an empty share group of the same name, which starts at the earliest offset by default. */
  async createQueue(name: string, configs: Configs = {}, partitionCount = 1): Promise<Uuid> {
    await this.setConfigs(name, { "share.auto.offset.reset": "earliest", ...configs });
    const topicId = await this.createTopic(name, partitionCount);
    await this.join(name, "first", [name], partitionCount);
    requireSuccess(await this.heartbeat({ groupId: name, memberId: "first", memberEpoch: -1 }), `leaving ${name}`);
    return topicId;
  }

  async describeGroup(groupId: string) {
    return (await this.send("ShareGroupDescribe", 1, { groupIds: [groupId], includeAuthorizedOperations: true }))
      .groups[0]!;
  }

  async describeOffsets(groupId: string, topicName: string | null, partitions = [0], version = 1) {
    const groups = [{ groupId, topics: topicName === null ? null : [{ topicName, partitions }] }];
    return (await this.send("DescribeShareGroupOffsets", version, { groups })).groups[0]!;
  }
}
