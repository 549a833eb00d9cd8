/** The types of request that a fault rule can select, with the selectors and the errors that each allows. */
import type { ErrorName, FaultTransport } from "@vitrine/core";

export type FaultSelectorName = "topic" | "partition" | "group" | "transactional_id";

export interface FaultRequestType {
  /** The attributes that the Kafka request has. `client_id` and `broker` apply to every type. */
  readonly selectors: readonly FaultSelectorName[];
  readonly transports: readonly FaultTransport[];
  /** The selectors that are also known before an HTTP request or a WebSocket frame is served. */
  readonly httpSelectors: readonly FaultSelectorName[];
  /** The errors that Apache Kafka returns for it, the most common first. */
  readonly errors: readonly ErrorName[];
  /** Those that Kafka can return although the request has taken effect. */
  readonly appliedErrors: readonly ErrorName[];
}

const LEADER = ["NOT_LEADER_OR_FOLLOWER", "UNKNOWN_TOPIC_OR_PARTITION", "KAFKA_STORAGE_ERROR"] as const;
const LEADER_EPOCH = ["FENCED_LEADER_EPOCH", "UNKNOWN_LEADER_EPOCH", "OFFSET_NOT_AVAILABLE"] as const;
const COORDINATOR = ["COORDINATOR_NOT_AVAILABLE", "NOT_COORDINATOR", "COORDINATOR_LOAD_IN_PROGRESS"] as const;
const GROUP = [...COORDINATOR, "GROUP_AUTHORIZATION_FAILED", "UNKNOWN_MEMBER_ID"] as const;
const MEMBER = ["REBALANCE_IN_PROGRESS", ...GROUP, "ILLEGAL_GENERATION", "FENCED_INSTANCE_ID"] as const;
const TOPIC = ["UNKNOWN_TOPIC_OR_PARTITION", "TOPIC_AUTHORIZATION_FAILED"] as const;
const COMMIT = [...MEMBER, ...TOPIC, "OFFSET_METADATA_TOO_LARGE", "INVALID_COMMIT_OFFSET_SIZE"] as const;
const PRODUCER = [
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "INVALID_TXN_STATE",
  "TRANSACTION_ABORTABLE",
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
] as const;
const TRANSACTION = [...COORDINATOR, "CONCURRENT_TRANSACTIONS", "PRODUCER_FENCED", ...PRODUCER] as const;
const SHARE_SESSION = ["SHARE_SESSION_NOT_FOUND", "INVALID_SHARE_SESSION_EPOCH", "GROUP_AUTHORIZATION_FAILED"] as const;
/** A coordinator that loses its partition, or times out, has already appended the change. */
const UNCONFIRMED = ["COORDINATOR_NOT_AVAILABLE", "NOT_COORDINATOR", "UNKNOWN_SERVER_ERROR"] as const;

const EVERY_TRANSPORT = ["kafka", "http", "websocket"] as const;
const ON_PARTITIONS = ["topic", "partition"] as const;

function requestType(
  selectors: readonly FaultSelectorName[],
  errors: readonly ErrorName[],
  rest: Partial<FaultRequestType> = {},
): FaultRequestType {
  const all: ErrorName[] = [...new Set(errors), "UNKNOWN_SERVER_ERROR"];
  return { selectors, transports: ["kafka"], httpSelectors: [], errors: all, appliedErrors: [], ...rest };
}

const overHttp = (...httpSelectors: FaultSelectorName[]) => ({ transports: EVERY_TRANSPORT, httpSelectors });

/** A function, so that a bundle without fault rules can leave the table out. */
export function faultRequestTypes() {
  return {
    Produce: requestType(
      [...ON_PARTITIONS, "transactional_id"],
      [
        "NOT_ENOUGH_REPLICAS",
        "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
        "REQUEST_TIMED_OUT",
        ...LEADER,
        "LEADER_NOT_AVAILABLE",
        "CORRUPT_MESSAGE",
        "MESSAGE_TOO_LARGE",
        "RECORD_LIST_TOO_LARGE",
        "INVALID_RECORD",
        "INVALID_TIMESTAMP",
        "INVALID_TOPIC_EXCEPTION",
        "INVALID_REQUIRED_ACKS",
        "UNSUPPORTED_COMPRESSION_TYPE",
        "TOPIC_AUTHORIZATION_FAILED",
        "CLUSTER_AUTHORIZATION_FAILED",
        "OUT_OF_ORDER_SEQUENCE_NUMBER",
        "UNKNOWN_PRODUCER_ID",
        "CONCURRENT_TRANSACTIONS",
        ...PRODUCER,
      ],
      {
        ...overHttp("topic"),
        appliedErrors: [
          "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
          "REQUEST_TIMED_OUT",
          "NOT_LEADER_OR_FOLLOWER",
          "KAFKA_STORAGE_ERROR",
          "UNKNOWN_SERVER_ERROR",
        ],
      },
    ),
    Fetch: requestType(
      ON_PARTITIONS,
      [
        ...LEADER,
        "OFFSET_OUT_OF_RANGE",
        "TOPIC_AUTHORIZATION_FAILED",
        "CORRUPT_MESSAGE",
        "REPLICA_NOT_AVAILABLE",
        ...LEADER_EPOCH,
        "UNKNOWN_TOPIC_ID",
        "UNSUPPORTED_COMPRESSION_TYPE",
      ],
      overHttp(...ON_PARTITIONS),
    ),
    Metadata: requestType(["topic"], ["LEADER_NOT_AVAILABLE", ...TOPIC, "INVALID_TOPIC_EXCEPTION"]),
    ListOffsets: requestType(ON_PARTITIONS, [
      ...LEADER,
      "LEADER_NOT_AVAILABLE",
      "REPLICA_NOT_AVAILABLE",
      ...LEADER_EPOCH,
      "TOPIC_AUTHORIZATION_FAILED",
      "REQUEST_TIMED_OUT",
    ]),
    OffsetCommit: requestType(["group", ...ON_PARTITIONS], [...COMMIT, "STALE_MEMBER_EPOCH", "GROUP_ID_NOT_FOUND"], {
      ...overHttp("group"),
      appliedErrors: UNCONFIRMED,
    }),
    OffsetFetch: requestType(
      ["group", ...ON_PARTITIONS],
      [...GROUP, ...TOPIC, "UNSTABLE_OFFSET_COMMIT", "STALE_MEMBER_EPOCH"],
    ),
    FindCoordinator: requestType(
      ["group", "transactional_id"],
      ["COORDINATOR_NOT_AVAILABLE", "GROUP_AUTHORIZATION_FAILED", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"],
    ),
    JoinGroup: requestType(
      ["group"],
      [
        ...GROUP,
        "REBALANCE_IN_PROGRESS",
        "FENCED_INSTANCE_ID",
        "GROUP_MAX_SIZE_REACHED",
        "INCONSISTENT_GROUP_PROTOCOL",
        "INVALID_GROUP_ID",
        "INVALID_SESSION_TIMEOUT",
      ],
      { transports: ["kafka", "http"], httpSelectors: ["group"] },
    ),
    SyncGroup: requestType(["group"], [...MEMBER, "INCONSISTENT_GROUP_PROTOCOL"]),
    Heartbeat: requestType(["group"], MEMBER),
    LeaveGroup: requestType(["group"], [...GROUP, "FENCED_INSTANCE_ID"], {
      transports: ["kafka", "http"],
      httpSelectors: ["group"],
    }),
    ConsumerGroupHeartbeat: requestType(
      ["group"],
      [
        ...GROUP,
        "FENCED_MEMBER_EPOCH",
        "UNRELEASED_INSTANCE_ID",
        "UNSUPPORTED_ASSIGNOR",
        "GROUP_MAX_SIZE_REACHED",
        "TOPIC_AUTHORIZATION_FAILED",
      ],
    ),
    InitProducerId: requestType(
      ["transactional_id"],
      [...TRANSACTION, "CLUSTER_AUTHORIZATION_FAILED", "INVALID_TRANSACTION_TIMEOUT"],
    ),
    AddPartitionsToTxn: requestType(["transactional_id", ...ON_PARTITIONS], [...TRANSACTION, ...TOPIC]),
    AddOffsetsToTxn: requestType(["transactional_id", "group"], [...TRANSACTION, "GROUP_AUTHORIZATION_FAILED"]),
    TxnOffsetCommit: requestType(["transactional_id", "group", ...ON_PARTITIONS], [...COMMIT, ...PRODUCER], {
      appliedErrors: UNCONFIRMED,
    }),
    EndTxn: requestType(["transactional_id"], TRANSACTION, { appliedErrors: UNCONFIRMED }),
    ShareGroupHeartbeat: requestType(
      ["group"],
      [...GROUP, "FENCED_MEMBER_EPOCH", "GROUP_MAX_SIZE_REACHED", "TOPIC_AUTHORIZATION_FAILED"],
    ),
    ShareFetch: requestType(["group"], [...SHARE_SESSION, "SHARE_SESSION_LIMIT_REACHED"], overHttp("group")),
    ShareAcknowledge: requestType(["group"], SHARE_SESSION, {
      ...overHttp("group"),
      appliedErrors: ["UNKNOWN_SERVER_ERROR"],
    }),
  };
}

export type FaultRequestName = keyof ReturnType<typeof faultRequestTypes>;

export const FAULT_LIMITS = {
  activeRules: 100,
  /** Ended rules stay listed, so that their hits can be read. Beyond this, the oldest are forgotten. */
  endedRules: 100,
  /** The latest hits of a rule that are listed. All are counted. */
  listedHits: 100,
  delayMs: 300_000,
  expiryMs: 300_000,
  expiryMsMax: 86_400_000,
} as const;

/** With this header set to `off`, no rule selects an HTTP request. `?faults=off` does the same. */
export const FAULTS_HEADER = "vitrine-faults";
