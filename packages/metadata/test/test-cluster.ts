/**
 * A controller with a log and a follower, for tests: every decision is also replayed record by record, and both images
 * must be equal.
 */
import type { NodeId, Uuid } from "@vitrine/core";
import { Offset, invariant, randomUuid, seededRandom } from "@vitrine/core";
import {
  newAlterPartitionRequest,
  newAlterPartitionRequestPartitionData,
  newBrokerHeartbeatRequest,
  newBrokerRegistrationRequest,
  newCreateTopicsRequest,
  newCreateTopicsRequestCreatableTopic,
  newIncrementalAlterConfigsRequest,
  jsonTag,
  type LogEndReport,
  REPLICA_REPORTS_TAG,
  type ReplicaReport,
  START_REPORT_TAG,
  type StartReport,
} from "@vitrine/protocol/types";
import { applyRecords } from "../src/image/apply.ts";
import type {
  Command,
  CommandType,
  ControllerEvent,
  ControllerSettings,
  Decision,
  ReplyOf,
} from "../src/controller-types.ts";
import { defaultControllerSettings } from "../src/controller-settings.ts";
import { Controller } from "../src/controller.ts";
import { sameCluster } from "../src/image/diff.ts";
import { supportedFeatures } from "../src/features.ts";
import { type MetadataImage, emptyImage } from "../src/image/image.ts";
import type { PartitionImage } from "../src/image/partition-map.ts";
import type { MetadataRecord } from "../src/image/records.ts";

export const CLUSTER_ID = "Vd5cXyTtQ7W8DqTzA0Ib3g";

interface RegisterOptions {
  readonly rack?: string;
  readonly previousBrokerEpoch?: number;
  readonly logDirs?: Uuid[];
  readonly incarnationId?: Uuid;
  readonly report?: StartReport;
}

export class TestCluster {
  readonly settings: ControllerSettings;
  readonly random = seededRandom(7);
  readonly log: MetadataRecord[] = [];
  readonly events: ControllerEvent[] = [];
  nowMs = 1_000;
  wallMs = 1_700_000_000_000;
  /** It differs from every broker id, and from the leader epochs that a test reaches. */
  epoch = 41;
  controller: Controller;
  /** The image of a node that replays the log. */
  follower: MetadataImage = emptyImage(CLUSTER_ID);

  constructor(settings: Partial<ControllerSettings> = {}) {
    this.settings = { ...defaultControllerSettings(), ...settings };
    this.controller = this.#newController();
    this.run({ type: "becameActive" });
  }

  /** A cluster with unfenced brokers 1 to n. */
  static of(brokers: number, settings: Partial<ControllerSettings> = {}): TestCluster {
    const cluster = new TestCluster(settings);
    for (let id = 1; id <= brokers; id++) cluster.join(id);
    return cluster;
  }

  run<T extends CommandType>(command: { readonly type: T } & Command<T>): Decision<ReplyOf<T>> {
    const decision = this.controller.decide(command, {
      nowMs: this.nowMs,
      wallMs: this.wallMs,
      nextOffset: Offset(this.log.length),
    });
    this.events.push(...decision.events);
    for (const record of decision.records) {
      this.log.push(record);
      this.follower = applyRecords(this.follower, [record], {
        offset: Offset(this.log.length),
        epoch: this.epoch,
      }).image;
    }
    invariant(decision.endOffset === this.log.length, "a decision's end offset must be the end of its records");
    invariant(sameCluster(this.follower, this.controller.image), "the follower's image must equal the controller's");
    return decision;
  }

  /** Replaces the controller with one that starts from the replayed log. */
  failOver(gracePeriodMs = 0): readonly NodeId[] {
    this.epoch++;
    this.controller = this.#newController();
    return this.run({ type: "becameActive", gracePeriodMs }).reply.probe;
  }

  get image(): MetadataImage {
    return this.controller.image;
  }

  partition(topic: string, index = 0): PartitionImage {
    const partition = this.image.topicsByName.get(topic)?.partitions.get(index);
    invariant(partition, `no partition ${topic}-${index}`);
    return partition;
  }

  /** Leader, leader epoch, ISR, ELR and last known leader in one line: `1@2 isr 1,2 elr 3 last -`. */
  line(topic: string, index = 0): string {
    const { leader, leaderEpoch, isr, elr, lastKnownElr } = this.partition(topic, index);
    const list = (ids: readonly NodeId[]) => (ids.length === 0 ? "-" : ids.join(","));
    return `${leader}@${leaderEpoch} isr ${list(isr)} elr ${list(elr)} last ${list(lastKnownElr)}`;
  }

  register(id: NodeId, options: RegisterOptions = {}) {
    return this.run({
      type: "registerBroker",
      request: newBrokerRegistrationRequest({
        brokerId: id,
        clusterId: CLUSTER_ID,
        incarnationId: options.incarnationId ?? randomUuid(this.random),
        listeners: [{ name: "CLIENT", host: "127.0.0.1", port: 9_091 + id, securityProtocol: 0 }],
        features: supportedFeatures(),
        rack: options.rack ?? null,
        previousBrokerEpoch: options.previousBrokerEpoch ?? -1,
        logDirs: options.logDirs ?? [],
        ...(options.report && { unknownTags: [jsonTag(START_REPORT_TAG, options.report)] }),
      }),
    });
  }

  /** A replica's report on partition 0 of a topic: its log end, or damage. */
  report(id: NodeId, topic: string, state: LogEndReport | "damaged", leaderEpoch = this.partition(topic).leaderEpoch) {
    const at = { topicId: this.image.topicsByName.get(topic)!.id, partition: 0, leaderEpoch };
    const report: ReplicaReport = state === "damaged" ? { ...at, type: state } : { ...at, type: "log-end", ...state };
    return this.send(id, report);
  }

  send(id: NodeId, report: ReplicaReport) {
    const broker = { brokerId: id, brokerEpoch: this.image.brokers.get(id)!.epoch };
    const request = { ...broker, topics: [], unknownTags: [jsonTag(REPLICA_REPORTS_TAG, [report])] };
    return this.run({ type: "alterPartition", request });
  }

  /** By default, the heartbeat of a caught-up broker that requests unfencing. */
  heartbeat(id: NodeId, wants: { fence?: boolean; shutDown?: boolean; metadataOffset?: number } = {}) {
    return this.run({
      type: "brokerHeartbeat",
      request: newBrokerHeartbeatRequest({
        brokerId: id,
        brokerEpoch: this.image.brokers.get(id)?.epoch ?? -1,
        currentMetadataOffset: wants.metadataOffset ?? this.log.length - 1,
        wantFence: wants.fence ?? false,
        wantShutDown: wants.shutDown ?? false,
      }),
    });
  }

  join(id: NodeId, options: RegisterOptions = {}): void {
    invariant(this.register(id, options).reply.errorCode === 0, `the registration of broker ${id} was rejected`);
    this.heartbeat(id);
  }

  /** The process is gone: a reconnect was refused. */
  kill(id: NodeId) {
    return this.run({ type: "fenceBroker", brokerId: id, brokerEpoch: -1, reason: "connection refused" });
  }

  create(
    name: string,
    topic: Partial<ReturnType<typeof newCreateTopicsRequestCreatableTopic>> = {},
    validateOnly = false,
  ) {
    const defaults = { numPartitions: -1, replicationFactor: -1 };
    const full = newCreateTopicsRequestCreatableTopic({ name, ...defaults, ...topic });
    const { reply, records } = this.run({
      type: "createTopics",
      request: newCreateTopicsRequest({ topics: [full], validateOnly }),
    });
    const result = reply.topics[0];
    invariant(result, "expected one result for one topic");
    return { result, records };
  }

  /** A topic with replicas as given. */
  createWith(
    name: string,
    replicas: readonly (readonly NodeId[])[],
    configs: Readonly<Record<string, string>> = {},
  ): void {
    const { result } = this.create(name, {
      assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
      configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
    });
    invariant(result.errorCode === 0, result.errorMessage ?? "");
  }

  /** Proposes an ISR as the leader. Unspecified fields come from the current image. */
  alterPartition(
    topic: string,
    isr: readonly NodeId[],
    overrides: Partial<{
      sender: NodeId;
      leaderEpoch: number;
      partitionEpoch: number;
      recoveryState: number;
      memberEpoch: number;
    }> = {},
  ) {
    const partition = this.partition(topic);
    const sender = overrides.sender ?? partition.leader;
    const decision = this.run({
      type: "alterPartition",
      request: newAlterPartitionRequest({
        brokerId: sender,
        brokerEpoch: this.image.brokers.get(sender)?.epoch ?? -1,
        topics: [
          {
            topicId: this.image.topicsByName.get(topic)!.id,
            partitions: [
              newAlterPartitionRequestPartitionData({
                partitionIndex: 0,
                leaderEpoch: overrides.leaderEpoch ?? partition.leaderEpoch,
                partitionEpoch: overrides.partitionEpoch ?? partition.partitionEpoch,
                leaderRecoveryState: overrides.recoveryState ?? 0,
                newIsrWithEpochs: isr.map((brokerId) => ({
                  brokerId,
                  brokerEpoch: overrides.memberEpoch ?? this.image.brokers.get(brokerId)?.epoch ?? -1,
                })),
              }),
            ],
          },
        ],
      }),
    });
    const result = decision.reply.topics[0]?.partitions[0];
    return { errorCode: result?.errorCode ?? decision.reply.errorCode, result, records: decision.records };
  }

  alterConfig(
    type: number,
    resourceName: string,
    name: string,
    configOperation: number,
    value: string | null,
    validateOnly = false,
  ) {
    const { reply, records } = this.run({
      type: "incrementalAlterConfigs",
      request: newIncrementalAlterConfigsRequest({
        resources: [{ resourceType: type, resourceName, configs: [{ name, configOperation, value }] }],
        validateOnly,
      }),
    });
    const response = reply.responses[0];
    invariant(response, "expected one response for one resource");
    return { errorCode: response.errorCode, errorMessage: response.errorMessage, records };
  }

  #newController(): Controller {
    return new Controller({ settings: this.settings, image: this.follower, epoch: this.epoch, random: this.random });
  }
}
