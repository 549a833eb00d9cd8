/** The types exchanged between the active controller and its driver. */
import type {
  ActionChange,
  ActionType,
  Actor,
  NodeId,
  Offset,
  PartitionIndex,
  Principal,
  Uuid,
  DiskFault,
} from "@vitrine/core";
import type { ApiTokenChange } from "./api-tokens.ts";
import type { MetadataRecord } from "./image/records.ts";
import type * as wire from "@vitrine/protocol/types";
import type { UserChange } from "./user-states.ts";

/** Settings of a controller; names of Kafka's settings in the comments, defaults in `controller-settings.ts`. */
export interface ControllerSettings {
  /** `broker.session.timeout.ms`: time without a heartbeat after which a broker is fenced. */
  readonly sessionTimeoutMs: number;
  /** `default.replication.factor`. */
  readonly defaultReplicationFactor: number;
  /** `num.partitions`. */
  readonly numPartitions: number;
  /**
   * The cluster-wide `min.insync.replicas`. It is written to the metadata log when the cluster is created, and the log
   * is authoritative afterwards.
   */
  readonly minInsyncReplicas: number;
  /** `auto.leader.rebalance.enable`. */
  readonly autoLeaderRebalance: boolean;
  /** `leader.imbalance.check.interval.seconds`, in milliseconds. */
  readonly leaderImbalanceCheckIntervalMs: number;
  /** `leader.imbalance.per.broker.percentage`. */
  readonly leaderImbalancePerBrokerPercentage: number;
  /** `delete.topic.enable`. */
  readonly deleteTopicEnable: boolean;
  /** Broker settings given at start, by Kafka's name: defaults of topic settings. */
  readonly staticConfigs: ReadonlyMap<string, string>;
}

/** The time and log position of a decision. */
export interface At {
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  /** The offset the first record of this decision will get: the log end of the metadata log. Becomes the epoch of a broker that registers. */
  readonly nextOffset: Offset;
}

/** Events whose cause only the active controller knows, for logs and the event timeline. */
export type ControllerEvent =
  | {
      readonly type: "broker-registered";
      readonly brokerId: NodeId;
      readonly brokerEpoch: number;
      readonly cleanShutdown: boolean;
    }
  | { readonly type: "broker-fenced"; readonly brokerId: NodeId; readonly reason: string }
  | { readonly type: "broker-unfenced"; readonly brokerId: NodeId }
  | { readonly type: "broker-disk"; readonly brokerId: NodeId; readonly fault: DiskFault | null }
  | { readonly type: "broker-shutting-down"; readonly brokerId: NodeId }
  | {
      readonly type: "unclean-election";
      readonly topicName: string;
      readonly topicId: Uuid;
      readonly partition: PartitionIndex;
      readonly leader: NodeId;
    }
  | { readonly type: "leaders-rebalanced"; readonly partitions: number };

/**
 * The controller's decision. Its records are already applied to the working image. The driver appends them to the
 * metadata log as one batch at `At.nextOffset`, and sends the reply once the high watermark reaches `endOffset`. It
 * waits even if there are no records, because the reply may reflect uncommitted state.
 */
export interface Decision<Reply> {
  readonly records: readonly MetadataRecord[];
  readonly reply: Reply;
  /** The high watermark must reach this offset before the reply is sent. */
  readonly endOffset: Offset;
  readonly events: readonly ControllerEvent[];
}

/**
 * Derives StoredKey and ServerKey from a salted password (RFC 5802); `mechanism` is Kafka's number. It is injected
 * because state machines have no hash functions. A node without it (null) accepts no new credentials.
 */
export type ScramKeys = (
  mechanism: number,
  saltedPassword: Uint8Array,
) => { readonly storedKey: Uint8Array; readonly serverKey: Uint8Array };

/**
 * A mutation quota (KIP-599), asked with the number of partitions that would be made or deleted, after everything else was found to be in
 * order: false refuses with THROTTLING_QUOTA_EXCEEDED. Absent: no quota.
 */
interface Spending {
  readonly spend?: (partitions: number) => boolean;
}

/** Every command with its request and reply types, which are Kafka's where they exist. */
export interface CommandTable {
  registerBroker: { ask: { request: wire.BrokerRegistrationRequest }; reply: wire.BrokerRegistrationResponse };
  brokerHeartbeat: { ask: { request: wire.BrokerHeartbeatRequest }; reply: wire.BrokerHeartbeatResponse };
  unregisterBroker: { ask: { request: wire.UnregisterBrokerRequest }; reply: wire.UnregisterBrokerResponse };
  /**
   * A reconnect was refused, so the process is gone. Ignored if the broker has registered again since (`brokerEpoch`
   * differs; -1 = any).
   */
  fenceBroker: { ask: { brokerId: NodeId; brokerEpoch: number; reason: string }; reply: { fenced: boolean } };
  alterPartition: { ask: { request: wire.AlterPartitionRequest }; reply: wire.AlterPartitionResponse };
  createTopics: { ask: { request: wire.CreateTopicsRequest } & Spending; reply: wire.CreateTopicsResponse };
  deleteTopics: { ask: { request: wire.DeleteTopicsRequest } & Spending; reply: wire.DeleteTopicsResponse };
  createPartitions: {
    ask: { request: wire.CreatePartitionsRequest } & Spending;
    reply: wire.CreatePartitionsResponse;
  };
  alterPartitionReassignments: {
    ask: { request: wire.AlterPartitionReassignmentsRequest };
    reply: wire.AlterPartitionReassignmentsResponse;
  };
  listPartitionReassignments: {
    ask: { request: wire.ListPartitionReassignmentsRequest };
    reply: wire.ListPartitionReassignmentsResponse;
  };
  alterConfigs: { ask: { request: wire.AlterConfigsRequest }; reply: wire.AlterConfigsResponse };
  incrementalAlterConfigs: {
    ask: { request: wire.IncrementalAlterConfigsRequest };
    reply: wire.IncrementalAlterConfigsResponse;
  };
  electLeaders: { ask: { request: wire.ElectLeadersRequest }; reply: wire.ElectLeadersResponse };
  alterClientQuotas: { ask: { request: wire.AlterClientQuotasRequest }; reply: wire.AlterClientQuotasResponse };
  alterUserScramCredentials: {
    ask: { request: wire.AlterUserScramCredentialsRequest; scramKeys: ScramKeys | null };
    reply: wire.AlterUserScramCredentialsResponse;
  };
  createAcls: { ask: { request: wire.CreateAclsRequest }; reply: wire.CreateAclsResponse };
  deleteAcls: { ask: { request: wire.DeleteAclsRequest }; reply: wire.DeleteAclsResponse };
  alterUser: { ask: { change: UserChange }; reply: { errorCode: number; errorMessage: string | null } };
  alterApiToken: { ask: ApiTokenChange; reply: { errorCode: number; errorMessage: string | null } };
  updateFeatures: { ask: { request: wire.UpdateFeaturesRequest }; reply: wire.UpdateFeaturesResponse };
  allocateProducerIds: { ask: { request: wire.AllocateProducerIdsRequest }; reply: wire.AllocateProducerIdsResponse };
  /** An action on records, groups or processes that another node performed, for the audit log. */
  noteAction: { ask: { action: ActionType; changes: readonly ActionChange[] }; reply: object };
  /**
   * This node now leads the quorum and has replayed the log. Sessions restart, and a new cluster gets its bootstrap
   * records. `gracePeriodMs` extends the first session for brokers that are still starting.
   */
  becameActive: { ask: { readonly gracePeriodMs?: number }; reply: { probe: readonly NodeId[] } };
  /** Runs the time-based checks: session expiry and preferred leaders. */
  tick: { ask: object; reply: null };
}

export type CommandType = keyof CommandTable;

/** The actor behind a command, and the wall-clock time. */
export interface Asked {
  readonly by: Actor;
  readonly timeMs: number;
}

/** For whom a command runs; empty for the controller's own. With `asked`, its changes are written to the audit log. */
export interface CommandSource {
  readonly principal?: Principal;
  readonly asked?: Asked;
}

/** A command, such as `{ type: "createTopics", request }`. */
export type Command<Type extends CommandType = CommandType> = {
  [T in CommandType]: { readonly type: T } & CommandSource & Readonly<CommandTable[T]["ask"]>;
}[Type];
export type ReplyOf<Type extends CommandType> = CommandTable[Type]["reply"];
