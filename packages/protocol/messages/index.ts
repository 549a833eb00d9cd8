/** Every table, in the order of the generated files. */
import type { ApiTable, MessageTable, SchemaFile } from "./notation.ts";
import { produceApi } from "./00-produce.ts";
import { fetchApi } from "./01-fetch.ts";
import { listOffsetsApi } from "./02-list-offsets.ts";
import { metadataApi } from "./03-metadata.ts";
import { offsetCommitApi } from "./08-offset-commit.ts";
import { offsetFetchApi } from "./09-offset-fetch.ts";
import { findCoordinatorApi } from "./10-find-coordinator.ts";
import { joinGroupApi } from "./11-join-group.ts";
import { heartbeatApi } from "./12-heartbeat.ts";
import { leaveGroupApi } from "./13-leave-group.ts";
import { syncGroupApi } from "./14-sync-group.ts";
import { describeGroupsApi } from "./15-describe-groups.ts";
import { listGroupsApi } from "./16-list-groups.ts";
import { saslHandshakeApi } from "./17-sasl-handshake.ts";
import { apiVersionsApi } from "./18-api-versions.ts";
import { createTopicsApi } from "./19-create-topics.ts";
import { deleteTopicsApi } from "./20-delete-topics.ts";
import { deleteRecordsApi } from "./21-delete-records.ts";
import { initProducerIdApi } from "./22-init-producer-id.ts";
import { offsetForLeaderEpochApi } from "./23-offset-for-leader-epoch.ts";
import { addPartitionsToTxnApi } from "./24-add-partitions-to-txn.ts";
import { addOffsetsToTxnApi } from "./25-add-offsets-to-txn.ts";
import { endTxnApi } from "./26-end-txn.ts";
import { writeTxnMarkersApi } from "./27-write-txn-markers.ts";
import { txnOffsetCommitApi } from "./28-txn-offset-commit.ts";
import { describeAclsApi } from "./29-describe-acls.ts";
import { createAclsApi } from "./30-create-acls.ts";
import { deleteAclsApi } from "./31-delete-acls.ts";
import { describeConfigsApi } from "./32-describe-configs.ts";
import { alterConfigsApi } from "./33-alter-configs.ts";
import { describeLogDirsApi } from "./35-describe-log-dirs.ts";
import { saslAuthenticateApi } from "./36-sasl-authenticate.ts";
import { createPartitionsApi } from "./37-create-partitions.ts";
import { deleteGroupsApi } from "./42-delete-groups.ts";
import { electLeadersApi } from "./43-elect-leaders.ts";
import { incrementalAlterConfigsApi } from "./44-incremental-alter-configs.ts";
import { alterPartitionReassignmentsApi } from "./45-alter-partition-reassignments.ts";
import { listPartitionReassignmentsApi } from "./46-list-partition-reassignments.ts";
import { offsetDeleteApi } from "./47-offset-delete.ts";
import { describeClientQuotasApi } from "./48-describe-client-quotas.ts";
import { alterClientQuotasApi } from "./49-alter-client-quotas.ts";
import { describeUserScramCredentialsApi } from "./50-describe-user-scram-credentials.ts";
import { alterUserScramCredentialsApi } from "./51-alter-user-scram-credentials.ts";
import { voteApi } from "./52-vote.ts";
import { beginQuorumEpochApi } from "./53-begin-quorum-epoch.ts";
import { endQuorumEpochApi } from "./54-end-quorum-epoch.ts";
import { describeQuorumApi } from "./55-describe-quorum.ts";
import { alterPartitionApi } from "./56-alter-partition.ts";
import { updateFeaturesApi } from "./57-update-features.ts";
import { fetchSnapshotApi } from "./59-fetch-snapshot.ts";
import { describeClusterApi } from "./60-describe-cluster.ts";
import { describeProducersApi } from "./61-describe-producers.ts";
import { brokerRegistrationApi } from "./62-broker-registration.ts";
import { brokerHeartbeatApi } from "./63-broker-heartbeat.ts";
import { unregisterBrokerApi } from "./64-unregister-broker.ts";
import { describeTransactionsApi } from "./65-describe-transactions.ts";
import { listTransactionsApi } from "./66-list-transactions.ts";
import { allocateProducerIdsApi } from "./67-allocate-producer-ids.ts";
import { consumerGroupHeartbeatApi } from "./68-consumer-group-heartbeat.ts";
import { consumerGroupDescribeApi } from "./69-consumer-group-describe.ts";
import { getTelemetrySubscriptionsApi } from "./71-get-telemetry-subscriptions.ts";
import { pushTelemetryApi } from "./72-push-telemetry.ts";
import { listConfigResourcesApi } from "./74-list-config-resources.ts";
import { describeTopicPartitionsApi } from "./75-describe-topic-partitions.ts";
import { shareGroupHeartbeatApi } from "./76-share-group-heartbeat.ts";
import { shareGroupDescribeApi } from "./77-share-group-describe.ts";
import { shareFetchApi } from "./78-share-fetch.ts";
import { shareAcknowledgeApi } from "./79-share-acknowledge.ts";
import { readShareGroupStateApi } from "./84-read-share-group-state.ts";
import { writeShareGroupStateApi } from "./85-write-share-group-state.ts";
import { deleteShareGroupStateApi } from "./86-delete-share-group-state.ts";
import { describeShareGroupOffsetsApi } from "./90-describe-share-group-offsets.ts";
import { alterShareGroupOffsetsApi } from "./91-alter-share-group-offsets.ts";
import { deleteShareGroupOffsetsApi } from "./92-delete-share-group-offsets.ts";
import * as data from "./data.ts";
import * as headers from "./headers.ts";
import * as groupClassic from "./records/group-classic.ts";
import * as groupConsumer from "./records/group-consumer.ts";
import * as groupShare from "./records/group-share.ts";
import * as metadataBrokers from "./records/metadata-brokers.ts";
import * as metadataTopics from "./records/metadata-topics.ts";
import * as metadataSecurity from "./records/metadata-security.ts";
import * as metadataOther from "./records/metadata-other.ts";
import * as transactionCoordinator from "./records/transaction-coordinator.ts";

export const APIS: readonly ApiTable[] = [
  produceApi,
  fetchApi,
  listOffsetsApi,
  metadataApi,
  offsetCommitApi,
  offsetFetchApi,
  findCoordinatorApi,
  joinGroupApi,
  heartbeatApi,
  leaveGroupApi,
  syncGroupApi,
  describeGroupsApi,
  listGroupsApi,
  saslHandshakeApi,
  apiVersionsApi,
  createTopicsApi,
  deleteTopicsApi,
  deleteRecordsApi,
  initProducerIdApi,
  offsetForLeaderEpochApi,
  addPartitionsToTxnApi,
  addOffsetsToTxnApi,
  endTxnApi,
  writeTxnMarkersApi,
  txnOffsetCommitApi,
  describeAclsApi,
  createAclsApi,
  deleteAclsApi,
  describeConfigsApi,
  alterConfigsApi,
  describeLogDirsApi,
  saslAuthenticateApi,
  createPartitionsApi,
  deleteGroupsApi,
  electLeadersApi,
  incrementalAlterConfigsApi,
  alterPartitionReassignmentsApi,
  listPartitionReassignmentsApi,
  offsetDeleteApi,
  describeClientQuotasApi,
  alterClientQuotasApi,
  describeUserScramCredentialsApi,
  alterUserScramCredentialsApi,
  voteApi,
  beginQuorumEpochApi,
  endQuorumEpochApi,
  describeQuorumApi,
  alterPartitionApi,
  updateFeaturesApi,
  fetchSnapshotApi,
  describeClusterApi,
  describeProducersApi,
  brokerRegistrationApi,
  brokerHeartbeatApi,
  unregisterBrokerApi,
  describeTransactionsApi,
  listTransactionsApi,
  allocateProducerIdsApi,
  consumerGroupHeartbeatApi,
  consumerGroupDescribeApi,
  getTelemetrySubscriptionsApi,
  pushTelemetryApi,
  listConfigResourcesApi,
  describeTopicPartitionsApi,
  shareGroupHeartbeatApi,
  shareGroupDescribeApi,
  shareFetchApi,
  shareAcknowledgeApi,
  readShareGroupStateApi,
  writeShareGroupStateApi,
  deleteShareGroupStateApi,
  describeShareGroupOffsetsApi,
  alterShareGroupOffsetsApi,
  deleteShareGroupOffsetsApi,
];

/** Headers, data messages and records of logs: one generated file each. */
export const SCHEMAS: readonly SchemaFile[] = [
  { file: "data", tables: inOrder(data) },
  { file: "headers", tables: inOrder(headers) },
  { file: "records-group-classic", tables: inOrder(groupClassic) },
  { file: "records-group-consumer", tables: inOrder(groupConsumer) },
  { file: "records-group-share", tables: inOrder(groupShare) },
  { file: "records-metadata-brokers", tables: inOrder(metadataBrokers) },
  { file: "records-metadata-topics", tables: inOrder(metadataTopics) },
  { file: "records-metadata-security", tables: inOrder(metadataSecurity) },
  { file: "records-metadata-other", tables: inOrder(metadataOther) },
  { file: "records-transaction-coordinator", tables: inOrder(transactionCoordinator) },
];

/** By record type, then by name: the order of a module's exports is not the same everywhere. */
function inOrder(file: Readonly<Record<string, MessageTable>>): MessageTable[] {
  return Object.values(file).sort((a, b) => (a.key ?? 0) - (b.key ?? 0) || (a.name < b.name ? -1 : 1));
}
