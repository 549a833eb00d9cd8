/** The types exchanged between the active controller and its driver. */
import type { ApiTokenChange, UserChange } from "@vitrine/protocol/types";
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
  HostFault,
} from "@vitrine/core";
import type { MetadataRecord } from "./image/records.ts";
import type * as wire from "@vitrine/protocol/types";
import type { RecordLoss } from "./record-losses.ts";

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
  /** The broker settings given at startup, which supply the defaults of topic settings. */
  readonly staticConfigs: ReadonlyMap<string, string>;
}

/** The time and log position of a decision. */
export interface At {
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  /**
   * The offset the first record of this decision will get: the log end of the metadata log. Becomes the epoch of a
   * broker that registers.
   */
  readonly nextOffset: Offset;
  /** Only dates the losses, discards and added partitions that the decision records. */
  readonly wallMs?: number;
}

/** Events whose cause only the active controller knows, for logs and the event timeline. */
export type ControllerEvent =
  | {
      readonly type: "broker-registered";
      readonly brokerId: NodeId;
      readonly brokerEpoch: number;
      readonly cleanShutdown: boolean;
    }
  /** Its directory has lost data, is an older copy or is another one. */
  | { readonly type: "directory-incomplete"; readonly brokerId: NodeId }
  | {
      readonly type: "replicas-behind";
      readonly brokerId: NodeId;
      readonly partitions: number;
      /** One of these partitions, and the broker that holds more of it. */
      readonly example: string;
      readonly peerId: NodeId;
    }
  | { readonly type: "broker-fenced"; readonly brokerId: NodeId; readonly reason: string }
  | { readonly type: "broker-unfenced"; readonly brokerId: NodeId }
  | { readonly type: "broker-disk"; readonly brokerId: NodeId; readonly fault: DiskFault | null }
  | { readonly type: "broker-fitness"; readonly brokerId: NodeId; readonly faults: readonly HostFault[] }
  | { readonly type: "broker-shutting-down"; readonly brokerId: NodeId }
  | {
      readonly type: "unclean-election";
      readonly topicName: string;
      readonly topicId: Uuid;
      readonly partition: PartitionIndex;
      readonly leader: NodeId;
    }
  | {
      readonly type: "records-lost";
      readonly topicName: string;
      readonly partition: PartitionIndex;
      readonly loss: RecordLoss;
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
 * The controller mutation quota (KIP-599), if any. After validation, `spend` is called with the number of partitions to
 * create or delete. Returning false rejects the change with THROTTLING_QUOTA_EXCEEDED.
 */
interface MutationQuota {
  readonly spend?: (partitions: number) => boolean;
}

/** Every command with its request and reply types, which are Kafka's where they exist. */
export interface CommandTable {
  registerBroker: { input: { request: wire.BrokerRegistrationRequest }; reply: wire.BrokerRegistrationResponse };
  brokerHeartbeat: { input: { request: wire.BrokerHeartbeatRequest }; reply: wire.BrokerHeartbeatResponse };
  unregisterBroker: { input: { request: wire.UnregisterBrokerRequest }; reply: wire.UnregisterBrokerResponse };
  /**
   * A reconnect was refused, so the process is gone. Ignored if the broker has registered again since (`brokerEpoch`
   * differs; -1 = any).
   */
  fenceBroker: { input: { brokerId: NodeId; brokerEpoch: number; reason: string }; reply: { fenced: boolean } };
  alterPartition: { input: { request: wire.AlterPartitionRequest }; reply: wire.AlterPartitionResponse };
  createTopics: { input: { request: wire.CreateTopicsRequest } & MutationQuota; reply: wire.CreateTopicsResponse };
  deleteTopics: { input: { request: wire.DeleteTopicsRequest } & MutationQuota; reply: wire.DeleteTopicsResponse };
  createPartitions: {
    input: { request: wire.CreatePartitionsRequest } & MutationQuota;
    reply: wire.CreatePartitionsResponse;
  };
  alterPartitionReassignments: {
    input: { request: wire.AlterPartitionReassignmentsRequest };
    reply: wire.AlterPartitionReassignmentsResponse;
  };
  listPartitionReassignments: {
    input: { request: wire.ListPartitionReassignmentsRequest };
    reply: wire.ListPartitionReassignmentsResponse;
  };
  alterConfigs: { input: { request: wire.AlterConfigsRequest }; reply: wire.AlterConfigsResponse };
  incrementalAlterConfigs: {
    input: { request: wire.IncrementalAlterConfigsRequest };
    reply: wire.IncrementalAlterConfigsResponse;
  };
  electLeaders: { input: { request: wire.ElectLeadersRequest }; reply: wire.ElectLeadersResponse };
  alterClientQuotas: { input: { request: wire.AlterClientQuotasRequest }; reply: wire.AlterClientQuotasResponse };
  alterUserScramCredentials: {
    input: { request: wire.AlterUserScramCredentialsRequest; scramKeys: ScramKeys | null };
    reply: wire.AlterUserScramCredentialsResponse;
  };
  createAcls: { input: { request: wire.CreateAclsRequest }; reply: wire.CreateAclsResponse };
  deleteAcls: { input: { request: wire.DeleteAclsRequest }; reply: wire.DeleteAclsResponse };
  alterUser: { input: { change: UserChange }; reply: { errorCode: number; errorMessage: string | null } };
  alterApiToken: { input: ApiTokenChange; reply: { errorCode: number; errorMessage: string | null } };
  dismissLosses: { input: { topicId: Uuid }; reply: { errorCode: number; errorMessage: string | null } };
  dismissDiscards: { input: { topicId: Uuid }; reply: { errorCode: number; errorMessage: string | null } };
  updateFeatures: { input: { request: wire.UpdateFeaturesRequest }; reply: wire.UpdateFeaturesResponse };
  allocateProducerIds: { input: { request: wire.AllocateProducerIdsRequest }; reply: wire.AllocateProducerIdsResponse };
  /** An action on records, groups or processes that another node performed, for the audit log. */
  noteAction: { input: { action: ActionType; changes: readonly ActionChange[] }; reply: object };
  /**
   * This node now leads the quorum and has replayed the log. Sessions restart, and a new cluster gets its bootstrap
   * records. `gracePeriodMs` extends the first session for brokers that are still starting.
   */
  becameActive: { input: { readonly gracePeriodMs?: number }; reply: { probe: readonly NodeId[] } };
  /** Runs the time-based checks: session expiry and preferred leaders. */
  tick: { input: object; reply: null };
}

export type CommandType = keyof CommandTable;

/** The actor behind a command, and the wall-clock time. */
export interface AuditContext {
  readonly by: Actor;
  readonly timeMs: number;
}

/** On whose behalf a command runs; empty for the controller's own. Changes are audited only if an actor is given. */
export interface CommandSource {
  readonly principal?: Principal;
  readonly audit?: AuditContext;
}

/** A command, such as `{ type: "createTopics", request }`. */
export type Command<Type extends CommandType = CommandType> = {
  [T in CommandType]: { readonly type: T } & CommandSource & Readonly<CommandTable[T]["input"]>;
}[Type];
export type ReplyOf<Type extends CommandType> = CommandTable[Type]["reply"];
