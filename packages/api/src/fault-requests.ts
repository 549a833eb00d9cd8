/** The types of request that a fault rule can select, with the selectors that each allows. */
import { ERRORS, type FaultTransport, objectOf, ownValue } from "@vitrine/core";

export type FaultSelectorName = "topic" | "partition" | "group" | "transactional_id";

export interface FaultRequestType {
  /** The attributes that the Kafka request has. `client_id` and `broker` apply to every type. */
  readonly selectors: readonly FaultSelectorName[];
  readonly transports: readonly FaultTransport[];
  /** The selectors that are also known before an HTTP request or a WebSocket frame is served. */
  readonly httpSelectors: readonly FaultSelectorName[];
}

/** For a rule without a type, which selects every type that has its selectors. */
export const ANY_FAULT_REQUEST: FaultRequestType = {
  selectors: ["topic", "partition", "group", "transactional_id"],
  transports: ["kafka", "http", "websocket"],
  httpSelectors: ["topic", "group"],
};

/** The errors that Kafka can return although the request has taken effect. */
export const APPLIED_FAULT_ERRORS: readonly string[] = [
  "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  "REQUEST_TIMED_OUT",
  "NOT_LEADER_OR_FOLLOWER",
  "KAFKA_STORAGE_ERROR",
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_COORDINATOR",
  "NOT_CONTROLLER",
  "UNKNOWN_SERVER_ERROR",
];

export function faultErrors(): string[] {
  return ERRORS.flatMap(({ code, name }) => (code === 0 ? [] : name)).sort();
}

/** The types that HTTP routes also stand for, and their selectors there. */
const HTTP_SELECTORS: Readonly<Record<string, readonly FaultSelectorName[]>> = {
  Produce: ["topic"],
  Fetch: ["topic", "partition"],
  OffsetCommit: ["group"],
  JoinGroup: ["group"],
  LeaveGroup: ["group"],
  ShareFetch: ["group"],
  ShareAcknowledge: ["group"],
};

function selectedBy<const Name extends string>(selectors: readonly FaultSelectorName[], names: readonly Name[]) {
  const typeOf = (name: string): FaultRequestType => {
    const httpSelectors = ownValue(HTTP_SELECTORS, name);
    if (httpSelectors === undefined) return { selectors, httpSelectors: [], transports: ["kafka"] };
    const hasFrames = name !== "JoinGroup" && name !== "LeaveGroup";
    return { selectors, httpSelectors, transports: hasFrames ? ANY_FAULT_REQUEST.transports : ["kafka", "http"] };
  };
  return objectOf(names.map((name) => [name, typeOf(name)] as const)) as Record<Name, FaultRequestType>;
}

/**
 * A function, so that a bundle without fault rules can leave the table out. The console cannot load the message tables,
 * so `broker/test/faults.test.ts` compares it with them.
 */
export function faultRequestTypes() {
  return {
    ...selectedBy(["topic", "partition", "transactional_id"], ["Produce", "AddPartitionsToTxn"]),
    ...selectedBy(["topic", "partition"], ["Fetch", "ListOffsets", "OffsetForLeaderEpoch", "DeleteRecords"]),
    ...selectedBy(["topic", "partition"], ["DescribeProducers", "DescribeQuorum", "ElectLeaders"]),
    ...selectedBy(["topic", "partition"], ["AlterPartitionReassignments", "WriteTxnMarkers"]),
    ...selectedBy(["topic"], ["Metadata", "CreateTopics", "DeleteTopics", "CreatePartitions"]),
    ...selectedBy(["topic"], ["DescribeTopicPartitions"]),
    ...selectedBy(["group", "topic", "partition"], ["OffsetCommit", "OffsetFetch", "OffsetDelete", "ShareAcknowledge"]),
    ...selectedBy(["group", "topic", "partition"], ["DescribeShareGroupOffsets", "AlterShareGroupOffsets"]),
    ...selectedBy(["group", "topic"], ["DescribeConfigs", "AlterConfigs", "IncrementalAlterConfigs"]),
    ...selectedBy(["group", "topic"], ["DeleteShareGroupOffsets"]),
    ...selectedBy(["group"], ["JoinGroup", "SyncGroup", "Heartbeat", "LeaveGroup", "ConsumerGroupHeartbeat"]),
    ...selectedBy(["group"], ["ShareGroupHeartbeat", "ShareFetch", "DescribeGroups", "ConsumerGroupDescribe"]),
    ...selectedBy(["group"], ["ShareGroupDescribe", "DeleteGroups"]),
    ...selectedBy(["group", "transactional_id"], ["FindCoordinator", "AddOffsetsToTxn"]),
    ...selectedBy(["transactional_id"], ["InitProducerId", "EndTxn", "DescribeTransactions"]),
    ...selectedBy(["transactional_id", "group", "topic", "partition"], ["TxnOffsetCommit"]),
    ...selectedBy([], ["ApiVersions", "SaslHandshake", "SaslAuthenticate", "DescribeCluster", "DescribeLogDirs"]),
    ...selectedBy([], ["UnregisterBroker", "UpdateFeatures", "ListGroups", "ListTransactions", "ListConfigResources"]),
    ...selectedBy([], ["ListPartitionReassignments", "DescribeAcls", "CreateAcls", "DeleteAcls"]),
    ...selectedBy([], ["DescribeClientQuotas", "AlterClientQuotas", "DescribeUserScramCredentials"]),
    ...selectedBy([], ["AlterUserScramCredentials", "GetTelemetrySubscriptions", "PushTelemetry"]),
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
