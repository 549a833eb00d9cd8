import { ApiKey } from "@vitrine/protocol/types";
import { withOperationGate } from "../authorization/operation-gate.ts";
import { CONTROLLER_APIS } from "../controller/controller-channel.ts";
import type { Handler } from "../requests/request.ts";
import { produce } from "./00-produce.ts";
import { fetch } from "./01-fetch.ts";
import { listOffsets } from "./02-list-offsets.ts";
import { metadata } from "./03-metadata.ts";
import { offsetCommit } from "./08-offset-commit.ts";
import { offsetFetch } from "./09-offset-fetch.ts";
import { findCoordinator } from "./10-find-coordinator.ts";
import { joinGroup } from "./11-join-group.ts";
import { heartbeat } from "./12-heartbeat.ts";
import { leaveGroup } from "./13-leave-group.ts";
import { syncGroup } from "./14-sync-group.ts";
import { describeGroups } from "./15-describe-groups.ts";
import { listGroups } from "./16-list-groups.ts";
import { apiVersions } from "./18-api-versions.ts";
import { deleteRecords } from "./21-delete-records.ts";
import { initProducerId } from "./22-init-producer-id.ts";
import { offsetForLeaderEpoch } from "./23-offset-for-leader-epoch.ts";
import { addPartitionsToTxn } from "./24-add-partitions-to-txn.ts";
import { addOffsetsToTxn } from "./25-add-offsets-to-txn.ts";
import { endTxn } from "./26-end-txn.ts";
import { writeTxnMarkers } from "./27-write-txn-markers.ts";
import { txnOffsetCommit } from "./28-txn-offset-commit.ts";
import { describeConfigs } from "./32-describe-configs.ts";
import { describeLogDirs } from "./35-describe-log-dirs.ts";
import { deleteGroups } from "./42-delete-groups.ts";
import { offsetDelete } from "./47-offset-delete.ts";
import { describeQuotas } from "./48-describe-client-quotas.ts";
import { describeScram } from "./50-describe-user-scram-credentials.ts";
import { describeQuorum } from "./55-describe-quorum.ts";
import { describeCluster } from "./60-describe-cluster.ts";
import { describeProducers } from "./61-describe-producers.ts";
import { describeTransactions } from "./65-describe-transactions.ts";
import { listTransactions } from "./66-list-transactions.ts";
import { consumerGroupHeartbeat } from "./68-consumer-group-heartbeat.ts";
import { consumerGroupDescribe } from "./69-consumer-group-describe.ts";
import { getTelemetrySubscriptions } from "./71-get-telemetry-subscriptions.ts";
import { pushTelemetry } from "./72-push-telemetry.ts";
import { listConfigResources } from "./74-list-config-resources.ts";
import { describeTopicPartitions } from "./75-describe-topic-partitions.ts";
import { shareGroupHeartbeat } from "./76-share-group-heartbeat.ts";
import { shareGroupDescribe } from "./77-share-group-describe.ts";
import { shareFetch } from "./78-share-fetch.ts";
import { shareAcknowledge } from "./79-share-acknowledge.ts";
import { readShareGroupState } from "./84-read-share-group-state.ts";
import { writeShareGroupState } from "./85-write-share-group-state.ts";
import { deleteShareGroupState } from "./86-delete-share-group-state.ts";
import { describeShareGroupOffsets } from "./90-describe-share-group-offsets.ts";
import { alterShareGroupOffsets } from "./91-alter-share-group-offsets.ts";
import { deleteShareGroupOffsets } from "./92-delete-share-group-offsets.ts";
import { alterAcls, describeAcls } from "./acl-requests.ts";
import { controllerRequest } from "./controller-requests.ts";
import { raftRequest } from "./raft-requests.ts";
import { saslAuthenticate, saslHandshake } from "./sasl-requests.ts";

const UNGATED_HANDLERS: ReadonlyMap<number, Handler> = new Map<number, Handler>([
  [ApiKey.Produce, produce],
  [ApiKey.Fetch, fetch],
  [ApiKey.ListOffsets, listOffsets],
  [ApiKey.Metadata, metadata],
  [ApiKey.SaslHandshake, saslHandshake],
  [ApiKey.OffsetCommit, offsetCommit],
  [ApiKey.OffsetFetch, offsetFetch],
  [ApiKey.FindCoordinator, findCoordinator],
  [ApiKey.JoinGroup, joinGroup],
  [ApiKey.Heartbeat, heartbeat],
  [ApiKey.LeaveGroup, leaveGroup],
  [ApiKey.SyncGroup, syncGroup],
  [ApiKey.DescribeGroups, describeGroups],
  [ApiKey.ListGroups, listGroups],
  [ApiKey.ApiVersions, apiVersions],
  [ApiKey.DeleteRecords, deleteRecords],
  [ApiKey.InitProducerId, initProducerId],
  [ApiKey.OffsetForLeaderEpoch, offsetForLeaderEpoch],
  [ApiKey.AddPartitionsToTxn, addPartitionsToTxn],
  [ApiKey.AddOffsetsToTxn, addOffsetsToTxn],
  [ApiKey.EndTxn, endTxn],
  [ApiKey.WriteTxnMarkers, writeTxnMarkers],
  [ApiKey.TxnOffsetCommit, txnOffsetCommit],
  [ApiKey.DescribeAcls, describeAcls],
  [ApiKey.DescribeConfigs, describeConfigs],
  [ApiKey.DescribeLogDirs, describeLogDirs],
  [ApiKey.SaslAuthenticate, saslAuthenticate],
  [ApiKey.DeleteGroups, deleteGroups],
  [ApiKey.OffsetDelete, offsetDelete],
  [ApiKey.Vote, raftRequest],
  [ApiKey.BeginQuorumEpoch, raftRequest],
  [ApiKey.EndQuorumEpoch, raftRequest],
  [ApiKey.FetchSnapshot, raftRequest],
  [ApiKey.DescribeClientQuotas, describeQuotas],
  [ApiKey.DescribeUserScramCredentials, describeScram],
  [ApiKey.DescribeQuorum, describeQuorum],
  [ApiKey.DescribeCluster, describeCluster],
  [ApiKey.DescribeProducers, describeProducers],
  [ApiKey.DescribeTransactions, describeTransactions],
  [ApiKey.ListTransactions, listTransactions],
  [ApiKey.ConsumerGroupHeartbeat, consumerGroupHeartbeat],
  [ApiKey.ConsumerGroupDescribe, consumerGroupDescribe],
  [ApiKey.GetTelemetrySubscriptions, getTelemetrySubscriptions],
  [ApiKey.PushTelemetry, pushTelemetry],
  [ApiKey.ListConfigResources, listConfigResources],
  [ApiKey.DescribeTopicPartitions, describeTopicPartitions],
  [ApiKey.ShareGroupHeartbeat, shareGroupHeartbeat],
  [ApiKey.ShareGroupDescribe, shareGroupDescribe],
  [ApiKey.ShareFetch, shareFetch],
  [ApiKey.ShareAcknowledge, shareAcknowledge],
  [ApiKey.ReadShareGroupState, readShareGroupState],
  [ApiKey.WriteShareGroupState, writeShareGroupState],
  [ApiKey.DeleteShareGroupState, deleteShareGroupState],
  [ApiKey.DescribeShareGroupOffsets, describeShareGroupOffsets],
  [ApiKey.AlterShareGroupOffsets, alterShareGroupOffsets],
  [ApiKey.DeleteShareGroupOffsets, deleteShareGroupOffsets],
  ...[...CONTROLLER_APIS].map((key): [number, Handler] => [key, controllerRequest]),
  [ApiKey.CreateAcls, alterAcls],
  [ApiKey.DeleteAcls, alterAcls],
]);

/** The handler of each API key. A request with any other key closes its connection. */
export const HANDLERS: ReadonlyMap<number, Handler> = new Map(
  Array.from(UNGATED_HANDLERS, ([apiKey, handler]) => [apiKey, withOperationGate(apiKey, handler)]),
);

/**
 * The APIs that change no durable state, apart from automatic topic creation. If their handler throws, only the request
 * fails.
 */
export const READ_ONLY: ReadonlySet<number> = new Set([
  ApiKey.ListOffsets,
  ApiKey.Metadata,
  ApiKey.OffsetFetch,
  ApiKey.FindCoordinator,
  ApiKey.DescribeGroups,
  ApiKey.ListGroups,
  ApiKey.ApiVersions,
  ApiKey.OffsetForLeaderEpoch,
  ApiKey.DescribeAcls,
  ApiKey.DescribeConfigs,
  ApiKey.DescribeLogDirs,
  ApiKey.DescribeClientQuotas,
  ApiKey.DescribeUserScramCredentials,
  ApiKey.DescribeQuorum,
  ApiKey.DescribeCluster,
  ApiKey.DescribeProducers,
  ApiKey.DescribeTransactions,
  ApiKey.ListTransactions,
  ApiKey.ConsumerGroupDescribe,
  ApiKey.GetTelemetrySubscriptions,
  ApiKey.PushTelemetry,
  ApiKey.ListConfigResources,
  ApiKey.DescribeTopicPartitions,
  ApiKey.ShareGroupDescribe,
  ApiKey.DescribeShareGroupOffsets,
]);

/** Requests that typically follow CreateTopics. They wait for a committed batch that is still being replayed (T16). */
export const DESCRIBES_TOPICS: ReadonlySet<number> = new Set([
  ApiKey.Metadata,
  ApiKey.DescribeTopicPartitions,
  ApiKey.DescribeConfigs,
  ApiKey.ListOffsets,
]);
