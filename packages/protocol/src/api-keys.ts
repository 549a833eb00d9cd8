import { API_ROWS, ApiKey, type RequestMap, type ResponseMap } from "./gen/api-map.ts";

/** An API key that has a codec. */
export type ApiKeyNumber = keyof RequestMap;
export type ApiName = keyof typeof ApiKey;
/** Request type of a key: `RequestOf<typeof ApiKey.Fetch>`. */
export type RequestOf<K extends ApiKeyNumber> = RequestMap[K];
/** Response type of a key. */
export type ResponseOf<K extends ApiKeyNumber> = ResponseMap[K];

interface ApiRow {
  readonly key: ApiKeyNumber;
  readonly name: ApiName;
  /** Versions the codec reads and writes, both inclusive. */
  readonly min: number;
  readonly max: number;
  /** First version with compact encodings and tags; Infinity when none has them. */
  readonly flexibleSince: number;
  /** The newest version may still change in Kafka: decoded, never advertised. */
  readonly unstable: boolean;
  /** On which listeners Kafka serves it. */
  readonly on: readonly ("broker" | "controller")[];
}

/** Vitrine neither sends nor serves these, so they have no codec. Errors and lists of a broker's APIs name them. */
const WITHOUT_CODEC = [
  { key: 34, name: "AlterReplicaLogDirs", min: 1, max: 2 },
  { key: 38, name: "CreateDelegationToken", min: 1, max: 3 },
  { key: 39, name: "RenewDelegationToken", min: 1, max: 2 },
  { key: 40, name: "ExpireDelegationToken", min: 1, max: 2 },
  { key: 41, name: "DescribeDelegationToken", min: 1, max: 3 },
  { key: 58, name: "Envelope", min: 0, max: 0 },
  { key: 70, name: "ControllerRegistration", min: 0, max: 0 },
  { key: 73, name: "AssignReplicasToDirs", min: 0, max: 0 },
  { key: 80, name: "AddRaftVoter", min: 0, max: 1 },
  { key: 81, name: "RemoveRaftVoter", min: 0, max: 0 },
  { key: 82, name: "UpdateRaftVoter", min: 0, max: 0 },
  { key: 83, name: "InitializeShareGroupState", min: 0, max: 0 },
  { key: 87, name: "ReadShareGroupStateSummary", min: 0, max: 1 },
  { key: 88, name: "StreamsGroupHeartbeat", min: 0, max: 0 },
  { key: 89, name: "StreamsGroupDescribe", min: 0, max: 0 },
];

/** Every key of Kafka, those with a codec first. */
export const API_TABLE: readonly (VersionSpan & { readonly key: number; readonly name: string })[] = [
  ...API_ROWS,
  ...WITHOUT_CODEC,
];

const byKey: (ApiRow | undefined)[] = [];
for (const row of API_ROWS) byKey[row.key] = row;

/** Looks up an API key from the wire; undefined if it has no codec. */
export function apiRow(key: number): ApiRow | undefined {
  return byKey[key];
}

/** The name for logs: `Fetch`, or `key 99` for an unassigned key. */
export function apiName(key: number): string {
  return (byKey[key] ?? WITHOUT_CODEC.find((row) => row.key === key))?.name ?? `key ${key}`;
}

export interface VersionSpan {
  readonly min: number;
  readonly max: number;
}

/** The versions that a listener advertises in ApiVersions, by key. */
export type Advertised = ReadonlyMap<number, VersionSpan>;

/**
 * The versions advertised to clients. Only working keys are listed. Produce starts at 0 although versions 0 to 2 are
 * rejected, because librdkafka before 2.11.1 disables compression otherwise (KAFKA-18659). The oldest versions that old
 * librdkafka tests for are included.
 */
export const CLIENT_ADVERTISED: Advertised = new Map([
  [ApiKey.Produce, { min: 0, max: 13 }],
  [ApiKey.Fetch, { min: 4, max: 18 }],
  [ApiKey.ListOffsets, { min: 1, max: 11 }],
  [ApiKey.Metadata, { min: 0, max: 13 }],
  [ApiKey.SaslHandshake, { min: 0, max: 1 }],
  [ApiKey.OffsetCommit, { min: 2, max: 10 }],
  [ApiKey.OffsetFetch, { min: 1, max: 10 }],
  [ApiKey.FindCoordinator, { min: 0, max: 6 }],
  [ApiKey.JoinGroup, { min: 0, max: 9 }],
  [ApiKey.Heartbeat, { min: 0, max: 4 }],
  [ApiKey.LeaveGroup, { min: 0, max: 5 }],
  [ApiKey.SyncGroup, { min: 0, max: 5 }],
  [ApiKey.DescribeGroups, { min: 0, max: 6 }],
  [ApiKey.ListGroups, { min: 0, max: 5 }],
  [ApiKey.ApiVersions, { min: 0, max: 4 }],
  [ApiKey.CreateTopics, { min: 2, max: 7 }],
  [ApiKey.DeleteTopics, { min: 1, max: 6 }],
  [ApiKey.DeleteRecords, { min: 0, max: 2 }],
  [ApiKey.InitProducerId, { min: 0, max: 5 }],
  [ApiKey.OffsetForLeaderEpoch, { min: 2, max: 4 }],
  [ApiKey.AddPartitionsToTxn, { min: 0, max: 5 }],
  [ApiKey.AddOffsetsToTxn, { min: 0, max: 4 }],
  [ApiKey.EndTxn, { min: 0, max: 5 }],
  [ApiKey.WriteTxnMarkers, { min: 1, max: 2 }],
  [ApiKey.TxnOffsetCommit, { min: 0, max: 5 }],
  [ApiKey.DescribeAcls, { min: 1, max: 3 }],
  [ApiKey.CreateAcls, { min: 1, max: 3 }],
  [ApiKey.DeleteAcls, { min: 1, max: 3 }],
  [ApiKey.DescribeConfigs, { min: 1, max: 4 }],
  [ApiKey.AlterConfigs, { min: 0, max: 2 }],
  [ApiKey.DescribeLogDirs, { min: 1, max: 5 }],
  [ApiKey.SaslAuthenticate, { min: 0, max: 2 }],
  [ApiKey.CreatePartitions, { min: 0, max: 3 }],
  [ApiKey.ElectLeaders, { min: 0, max: 2 }],
  [ApiKey.IncrementalAlterConfigs, { min: 0, max: 1 }],
  [ApiKey.AlterPartitionReassignments, { min: 0, max: 1 }],
  [ApiKey.ListPartitionReassignments, { min: 0, max: 0 }],
  [ApiKey.DescribeClientQuotas, { min: 0, max: 1 }],
  [ApiKey.AlterClientQuotas, { min: 0, max: 1 }],
  [ApiKey.DescribeUserScramCredentials, { min: 0, max: 0 }],
  [ApiKey.AlterUserScramCredentials, { min: 0, max: 0 }],
  [ApiKey.DescribeQuorum, { min: 0, max: 2 }],
  [ApiKey.UpdateFeatures, { min: 0, max: 2 }],
  [ApiKey.DeleteGroups, { min: 0, max: 2 }],
  [ApiKey.OffsetDelete, { min: 0, max: 0 }],
  [ApiKey.DescribeCluster, { min: 0, max: 2 }],
  [ApiKey.DescribeProducers, { min: 0, max: 0 }],
  [ApiKey.DescribeTransactions, { min: 0, max: 0 }],
  [ApiKey.ListTransactions, { min: 0, max: 2 }],
  [ApiKey.UnregisterBroker, { min: 0, max: 0 }],
  [ApiKey.ConsumerGroupHeartbeat, { min: 0, max: 1 }],
  [ApiKey.ConsumerGroupDescribe, { min: 0, max: 1 }],
  [ApiKey.GetTelemetrySubscriptions, { min: 0, max: 0 }],
  [ApiKey.PushTelemetry, { min: 0, max: 0 }],
  [ApiKey.ListConfigResources, { min: 0, max: 1 }],
  [ApiKey.DescribeTopicPartitions, { min: 0, max: 0 }],
  [ApiKey.ShareGroupHeartbeat, { min: 1, max: 1 }],
  [ApiKey.ShareGroupDescribe, { min: 1, max: 1 }],
  [ApiKey.ShareFetch, { min: 1, max: 2 }],
  [ApiKey.ShareAcknowledge, { min: 1, max: 2 }],
  [ApiKey.DescribeShareGroupOffsets, { min: 0, max: 1 }],
  [ApiKey.AlterShareGroupOffsets, { min: 0, max: 0 }],
  [ApiKey.DeleteShareGroupOffsets, { min: 0, max: 0 }],
]);

/**
 * The versions that the gateway uses on the brokers' client listeners. During an upgrade the gateway and the brokers
 * run different releases, and an unsupported version closes the connection. The gateway therefore stays with the first
 * release's versions and addresses topics by name.
 */
export const GATEWAY_VERSIONS: Advertised = new Map([
  ...CLIENT_ADVERTISED,
  [ApiKey.Produce, { min: 3, max: 11 }],
  [ApiKey.Fetch, { min: 4, max: 12 }],
  [ApiKey.ListOffsets, { min: 1, max: 7 }],
  [ApiKey.Metadata, { min: 0, max: 12 }],
  [ApiKey.OffsetCommit, { min: 2, max: 9 }],
  [ApiKey.OffsetFetch, { min: 1, max: 9 }],
  [ApiKey.FindCoordinator, { min: 0, max: 5 }],
  // Apache Kafka accepts versions 4 and later only from brokers.
  [ApiKey.AddPartitionsToTxn, { min: 0, max: 3 }],
]);

/** The versions advertised to peers: every version of every key, because both ends are the same program. */
export const PEER_ADVERTISED: Advertised = new Map<number, VersionSpan>([
  ...API_TABLE.map((row) => [row.key, { min: row.min, max: row.max }] as const),
  // Version 10 identifies topics only by id, but the HTTP API, which also uses this listener, sends topic names.
  [ApiKey.OffsetCommit, { min: 2, max: 9 }],
  [ApiKey.OffsetFetch, { min: 1, max: 9 }],
]);

/** Whether a version may be decoded: advertised to this listener, and known to the codec (Produce 0 to 2 are not). */
export function isServed(advertised: Advertised, key: number, version: number): boolean {
  const span = advertised.get(key);
  const row = byKey[key];
  if (!span || !row) return false;
  return version >= Math.max(span.min, row.min) && version <= Math.min(span.max, row.max);
}

/** The newest version that a server with this table serves and the codec knows; null when there is none. */
export function newestVersion(advertised: Advertised, key: number): number | null {
  const span = advertised.get(key);
  const row = byKey[key];
  if (!span || !row) return null;
  const max = Math.min(span.max, row.max);
  return max >= Math.max(span.min, row.min) ? max : null;
}
