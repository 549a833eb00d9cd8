/**
 * The requests that Alice sends, for every API key. Most name existing and missing resources together. They leave the
 * resources as they are, or change both servers in the same way.
 */
import { type Uuid, ZERO_UUID } from "@vitrine/core";
import * as wire from "@vitrine/protocol/types";
import { ANY_ACL } from "./acls.ts";
import type { Probe, ProbeContext } from "./probe.ts";
import {
  batch,
  CLASSIC_GROUP,
  CONSUMER_GROUPS,
  DOOMED_TOPICS,
  EMPTY_GROUPS,
  MISSING_GROUP,
  MISSING_TOPIC_ID,
  MISSING_TOPICS,
  MISSING_TRANSACTIONAL_ID,
  newTopic,
  TOPICS,
  TRANSACTIONAL_IDS,
} from "./resources.ts";
import type { Request } from "./servers.ts";
import { SHARE_PROBES } from "./share-probes.ts";

const ALL_TOPICS = [...TOPICS, ...MISSING_TOPICS];
const GROUPS_WITH_MEMBERS = [CLASSIC_GROUP, ...CONSUMER_GROUPS.keys()];
const ALL_GROUPS = [...EMPTY_GROUPS, ...GROUPS_WITH_MEMBERS, MISSING_GROUP];
const ALL_TRANSACTIONS = [...TRANSACTIONAL_IDS, MISSING_TRANSACTIONAL_ID];
/** No transaction has this producer, so a permitted request changes nothing. */
const STRANGER = { producerId: 999_999, producerEpoch: 0 };
const CONFIG_RESOURCES = [
  ...ALL_TOPICS.map((resourceName) => ({ resourceType: 2, resourceName })),
  ...EMPTY_GROUPS.map((resourceName) => ({ resourceType: 32, resourceName })),
  { resourceType: 4, resourceName: "1" },
  { resourceType: 16, resourceName: "metrics" },
];

const each = <Body>(names: readonly string[], bodyOf: (name: string) => Body): Record<string, Body> =>
  Object.fromEntries(names.map((name) => [name, bodyOf(name)]));

function topicsOf({ ids }: ProbeContext, byId: boolean): { name: string; topicId: Uuid }[] {
  if (!byId) return ALL_TOPICS.map((name) => ({ name, topicId: ZERO_UUID }));
  return [...TOPICS.map((name) => ids.get(name)!), MISSING_TOPIC_ID].map((topicId) => ({ name: "", topicId }));
}

const RECORD_PROBES: { [Name in wire.ApiName]?: Probe<Name> } = {
  Produce(version, context) {
    const topics = topicsOf(context, version >= 13);
    const request = (acks: number, named = topics, transactionalId: string | null = null) => {
      const options = transactionalId === null ? {} : { ...STRANGER, baseSequence: 0, isTransactional: true };
      const topicData = named.map((topic) => ({ ...topic, partitionData: [{ index: 0, records: batch(options) }] }));
      return wire.newProduceRequest({ acks, timeoutMs: 30_000, transactionalId, topicData });
    };
    return {
      mixed: request(1),
      "acks=0": request(0, topics.slice(0, 2)),
      transactional: request(-1, topics, "orders"),
    };
  },
  Fetch(version, context) {
    const partitions = [wire.newFetchRequestFetchPartition({ partition: 1, partitionMaxBytes: 1_000 })];
    const topics = topicsOf(context, version >= 13).map(({ name, topicId }) => ({ topic: name, topicId, partitions }));
    const replica = version >= 15 ? { replicaState: { replicaId: 7, replicaEpoch: 1 } } : { replicaId: 7 };
    return { mixed: wire.newFetchRequest({ topics }), follower: wire.newFetchRequest({ topics, ...replica }) };
  },
  ListOffsets() {
    const partitions = [0, 9].map((partitionIndex) => ({ partitionIndex, currentLeaderEpoch: -1, timestamp: -2 }));
    return {
      mixed: wire.newListOffsetsRequest({ replicaId: -1, topics: ALL_TOPICS.map((name) => ({ name, partitions })) }),
    };
  },
  OffsetForLeaderEpoch() {
    const partitions = [{ partition: 0, currentLeaderEpoch: -1, leaderEpoch: 0 }];
    return {
      mixed: wire.newOffsetForLeaderEpochRequest({ topics: ALL_TOPICS.map((topic) => ({ topic, partitions })) }),
    };
  },
  DeleteRecords() {
    const topics = ALL_TOPICS.map((name) => ({ name, partitions: [{ partitionIndex: 0, offset: 0 }] }));
    return { mixed: wire.newDeleteRecordsRequest({ topics, timeoutMs: 30_000 }) };
  },
  DescribeProducers() {
    const topics = [...ALL_TOPICS, "not valid"].map((name) => ({ name, partitionIndexes: [0] }));
    return { mixed: wire.newDescribeProducersRequest({ topics }) };
  },
};

const TOPIC_PROBES: { [Name in wire.ApiName]?: Probe<Name> } = {
  Metadata(version, context) {
    const request = (topics: Request<"Metadata">["topics"], allowAutoTopicCreation = version < 4) =>
      wire.newMetadataRequest({
        topics,
        allowAutoTopicCreation,
        includeTopicAuthorizedOperations: version >= 8,
        includeClusterAuthorizedOperations: version >= 8 && version <= 10,
      });
    const named = (names: readonly string[]) => names.map((name) => ({ name, topicId: ZERO_UUID }));
    return {
      all: request(version === 0 ? [] : null),
      one: request(named(["billing"])),
      "auto-creation": request(named([...TOPICS, ...context.autoTopics]), true),
      ...(version >= 4 && { mixed: request(named([...ALL_TOPICS, "not valid"])) }),
      ...(version >= 12 && { ids: request(topicsOf(context, true).map(({ topicId }) => ({ name: null, topicId }))) }),
    };
  },
  DescribeTopicPartitions: () => ({
    all: wire.newDescribeTopicPartitionsRequest(),
    mixed: wire.newDescribeTopicPartitionsRequest({ topics: ALL_TOPICS.map((name) => ({ name })) }),
  }),
  CreateTopics() {
    const topics = [...ALL_TOPICS, "twice", "twice", "__cluster_metadata", "not valid"].map((name) => newTopic(name));
    return { mixed: wire.newCreateTopicsRequest({ topics, validateOnly: true }) };
  },
  CreatePartitions() {
    const topics = [...ALL_TOPICS, "twice", "twice"].map((name) => ({ name, count: 2, assignments: null }));
    return { mixed: wire.newCreatePartitionsRequest({ topics, validateOnly: true, timeoutMs: 30_000 }) };
  },
  DeleteTopics(version, { ids }) {
    const request = (fields: Partial<Request<"DeleteTopics">>) =>
      wire.newDeleteTopicsRequest({ ...fields, timeoutMs: 30_000 });
    if (version < 6)
      return { names: request({ topicNames: [...(version === 1 ? DOOMED_TOPICS : []), ...MISSING_TOPICS] }) };
    const byId = [ids.get(DOOMED_TOPICS[0]!)!, MISSING_TOPIC_ID].map((topicId) => ({ name: null, topicId }));
    const byName = [DOOMED_TOPICS[1]!, ...MISSING_TOPICS].map((name) => ({ name, topicId: ZERO_UUID }));
    return { mixed: request({ topics: [...byId, ...byName] }) };
  },
  DescribeConfigs() {
    const resources = [...CONFIG_RESOURCES, { resourceType: 8, resourceName: "1" }];
    return {
      mixed: wire.newDescribeConfigsRequest({
        resources: resources.map((one) => ({ ...one, configurationKeys: null })),
      }),
    };
  },
  AlterConfigs: () => ({
    mixed: wire.newAlterConfigsRequest({
      resources: CONFIG_RESOURCES.map((one) => ({ ...one, configs: [] })),
      validateOnly: true,
    }),
  }),
  IncrementalAlterConfigs: () => ({
    mixed: wire.newIncrementalAlterConfigsRequest({
      resources: CONFIG_RESOURCES.map((one) => ({ ...one, configs: [] })),
      validateOnly: true,
    }),
  }),
};

const MEMBER_GROUPS = [CLASSIC_GROUP, "billing", MISSING_GROUP];

const GROUP_PROBES: { [Name in wire.ApiName]?: Probe<Name> } = {
  FindCoordinator(version) {
    const request = (keyType: number, keys: readonly string[]) =>
      wire.newFindCoordinatorRequest(version < 4 ? { keyType, key: keys[0]! } : { keyType, coordinatorKeys: keys });
    return {
      groups: request(0, ALL_GROUPS),
      ...(version >= 1 && { transactions: request(1, ALL_TRANSACTIONS), share: request(2, ["not a share key"]) }),
    };
  },
  JoinGroup: () =>
    each([CLASSIC_GROUP, MISSING_GROUP], (groupId) => {
      const protocols = [{ name: "any", metadata: new Uint8Array() }];
      return wire.newJoinGroupRequest({
        groupId,
        memberId: "stranger",
        sessionTimeoutMs: 30_000,
        protocolType: "other",
        protocols,
      });
    }),
  SyncGroup: (version) => ({
    ...each(MEMBER_GROUPS, (groupId) =>
      wire.newSyncGroupRequest({
        groupId,
        memberId: "stranger",
        ...(version >= 5 && { protocolType: "other", protocolName: "any" }),
      }),
    ),
    "no protocol": wire.newSyncGroupRequest({ groupId: CLASSIC_GROUP, memberId: "stranger" }),
  }),
  Heartbeat: () => each(MEMBER_GROUPS, (groupId) => wire.newHeartbeatRequest({ groupId, memberId: "stranger" })),
  LeaveGroup(version) {
    const members = [{ memberId: "stranger", groupInstanceId: null, reason: null }];
    const member = version < 3 ? { memberId: "stranger" } : { members };
    return each(MEMBER_GROUPS, (groupId) => wire.newLeaveGroupRequest({ groupId, ...member }));
  },
  ConsumerGroupHeartbeat() {
    const request = (groupId: string, subscribedTopicNames: readonly string[] | null) =>
      wire.newConsumerGroupHeartbeatRequest({ groupId, memberId: "stranger", memberEpoch: 5, subscribedTopicNames });
    return {
      ...each([...CONSUMER_GROUPS.keys(), MISSING_GROUP], (groupId) => request(groupId, null)),
      ...each(["orders", "orders,billing", "missing"], (topics) => request("orders-eu", topics.split(","))),
    };
  },
  DescribeGroups: (version) => ({
    mixed: wire.newDescribeGroupsRequest({ groups: ALL_GROUPS, includeAuthorizedOperations: version >= 3 }),
  }),
  ConsumerGroupDescribe: () => ({
    mixed: wire.newConsumerGroupDescribeRequest({ groupIds: ALL_GROUPS, includeAuthorizedOperations: true }),
  }),
  ListGroups: () => ({ all: wire.newListGroupsRequest() }),
  DeleteGroups: () => ({
    mixed: wire.newDeleteGroupsRequest({ groupsNames: [...GROUPS_WITH_MEMBERS, MISSING_GROUP] }),
  }),
  OffsetCommit(version, context) {
    const partitions = [wire.newOffsetCommitRequestOffsetCommitRequestPartition({ committedOffset: 1 })];
    const topics = topicsOf(context, version >= 10).map((topic) => ({ ...topic, partitions }));
    return each([...EMPTY_GROUPS, CLASSIC_GROUP], (groupId) => wire.newOffsetCommitRequest({ groupId, topics }));
  },
  OffsetFetch(version, context) {
    const named = topicsOf(context, version >= 10).map((topic) => ({ ...topic, partitionIndexes: [0] }));
    const request = (topics: typeof named | null) => {
      const groups = ALL_GROUPS.map((groupId) =>
        wire.newOffsetFetchRequestOffsetFetchRequestGroup({ groupId, topics }),
      );
      return wire.newOffsetFetchRequest(version < 8 ? { groupId: "orders", topics } : { groups });
    };
    return { mixed: request(named), ...(version >= 2 && { all: request(null) }) };
  },
  OffsetDelete() {
    const topics = ALL_TOPICS.map((name) => ({ name, partitions: [{ partitionIndex: 1 }] }));
    return each([...EMPTY_GROUPS, CLASSIC_GROUP, MISSING_GROUP], (groupId) =>
      wire.newOffsetDeleteRequest({ groupId, topics }),
    );
  },
};

const TRANSACTION_PROBES: { [Name in wire.ApiName]?: Probe<Name> } = {
  InitProducerId: () => ({
    idempotent: wire.newInitProducerIdRequest({ transactionalId: null }),
    ...each(ALL_TRANSACTIONS, (transactionalId) =>
      wire.newInitProducerIdRequest({ transactionalId, transactionTimeoutMs: -1 }),
    ),
  }),
  AddPartitionsToTxn(version) {
    const request = (names: readonly string[]) => {
      const topics = names.map((name) => ({ name, partitions: [0] }));
      const transactions = [{ transactionalId: "orders", ...STRANGER, verifyOnly: true, topics }];
      const single = {
        v3AndBelowTransactionalId: "orders",
        v3AndBelowProducerId: STRANGER.producerId,
        v3AndBelowTopics: topics,
      };
      return wire.newAddPartitionsToTxnRequest(version < 4 ? single : { transactions });
    };
    return {
      one: request(["orders"]),
      mixed: request(ALL_TOPICS),
      internal: request(["orders", "__consumer_offsets"]),
    };
  },
  AddOffsetsToTxn: () =>
    each(ALL_TRANSACTIONS, (transactionalId) =>
      wire.newAddOffsetsToTxnRequest({ transactionalId, ...STRANGER, groupId: "orders" }),
    ),
  EndTxn: () => each(ALL_TRANSACTIONS, (transactionalId) => wire.newEndTxnRequest({ transactionalId, ...STRANGER })),
  TxnOffsetCommit() {
    const partitions = [wire.newTxnOffsetCommitRequestTxnOffsetCommitRequestPartition({ committedOffset: 1 })];
    const topics = ALL_TOPICS.map((name) => ({ name, partitions }));
    return each(EMPTY_GROUPS, (groupId) =>
      wire.newTxnOffsetCommitRequest({ transactionalId: "orders", groupId, ...STRANGER, topics }),
    );
  },
  WriteTxnMarkers() {
    const topics = ["orders", "missing"].map((name) => ({ name, partitionIndexes: [0] }));
    const markers = [wire.newWriteTxnMarkersRequestWritableTxnMarker({ producerId: 888_888, topics })];
    return { mixed: wire.newWriteTxnMarkersRequest({ markers }) };
  },
  DescribeTransactions: () => ({ mixed: wire.newDescribeTransactionsRequest({ transactionalIds: ALL_TRANSACTIONS }) }),
  ListTransactions: () => ({ all: wire.newListTransactionsRequest() }),
};

const CLUSTER_PROBES: { [Name in wire.ApiName]?: Probe<Name> } = {
  ApiVersions: () => ({ any: wire.newApiVersionsRequest({ clientSoftwareName: "test", clientSoftwareVersion: "1" }) }),
  SaslHandshake: () => ({ again: wire.newSaslHandshakeRequest({ mechanism: "PLAIN" }) }),
  SaslAuthenticate: () => ({ again: wire.newSaslAuthenticateRequest() }),
  GetTelemetrySubscriptions: () => ({ any: wire.newGetTelemetrySubscriptionsRequest() }),
  PushTelemetry: () => ({ any: wire.newPushTelemetryRequest() }),
  DescribeCluster: () => ({ any: wire.newDescribeClusterRequest({ includeClusterAuthorizedOperations: true }) }),
  DescribeQuorum: () => ({
    any: wire.newDescribeQuorumRequest({
      topics: [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }],
    }),
  }),
  DescribeLogDirs: () => ({ one: wire.newDescribeLogDirsRequest({ topics: [{ topic: "orders", partitions: [0] }] }) }),
  ListConfigResources: (version) => ({
    any: wire.newListConfigResourcesRequest({ resourceTypes: version === 0 ? [] : [2] }),
  }),
  DescribeAcls: () => ({ all: wire.newDescribeAclsRequest(ANY_ACL) }),
  CreateAcls() {
    const fields = { resourcePatternType: 3, principal: "User:bob", host: "*", operation: 3, permissionType: 3 };
    return { invalid: wire.newCreateAclsRequest({ creations: [{ resourceType: 2, resourceName: "", ...fields }] }) };
  },
  DeleteAcls: () => ({ none: wire.newDeleteAclsRequest({ filters: [{ ...ANY_ACL, principalFilter: "User:carol" }] }) }),
  DescribeClientQuotas: () => ({ all: wire.newDescribeClientQuotasRequest() }),
  AlterClientQuotas() {
    const entries = [
      {
        entity: [{ entityType: "user", entityName: "bob" }],
        ops: [{ key: "producer_byte_rate", value: 1, remove: false }],
      },
    ];
    return { one: wire.newAlterClientQuotasRequest({ entries, validateOnly: true }) };
  },
  DescribeUserScramCredentials: () => ({
    missing: wire.newDescribeUserScramCredentialsRequest({ users: [{ name: "carol" }] }),
  }),
  AlterUserScramCredentials: () =>
    each(["carol", "admin"], (name) =>
      wire.newAlterUserScramCredentialsRequest({ deletions: [{ name, mechanism: 9 }] }),
    ),
  ElectLeaders: () => ({
    mixed: wire.newElectLeadersRequest({ topicPartitions: ALL_TOPICS.map((topic) => ({ topic, partitions: [0] })) }),
  }),
  AlterPartitionReassignments() {
    const topics = ALL_TOPICS.map((name) => ({ name, partitions: [{ partitionIndex: 0, replicas: null }] }));
    return { mixed: wire.newAlterPartitionReassignmentsRequest({ topics }) };
  },
  ListPartitionReassignments: () => ({
    all: wire.newListPartitionReassignmentsRequest(),
    mixed: wire.newListPartitionReassignmentsRequest({
      topics: ALL_TOPICS.map((name) => ({ name, partitionIndexes: [0] })),
    }),
  }),
  UpdateFeatures() {
    const featureUpdates = [wire.newUpdateFeaturesRequestFeatureUpdateKey({ feature: "missing", maxVersionLevel: 1 })];
    return { missing: wire.newUpdateFeaturesRequest({ featureUpdates }) };
  },
  UnregisterBroker: () => ({ missing: wire.newUnregisterBrokerRequest({ brokerId: 99 }) }),
};

export const PROBES = Object.entries({
  ...RECORD_PROBES,
  ...TOPIC_PROBES,
  ...GROUP_PROBES,
  ...SHARE_PROBES,
  ...TRANSACTION_PROBES,
  ...CLUSTER_PROBES,
}) as [wire.ApiName, Probe<wire.ApiName>][];
