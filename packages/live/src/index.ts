/** A cluster's live state as tables that are updated in place, and the sources that fill them. Independent of HTTP. */
export { KeptMinutes, MINUTES_KEPT } from "./charts/kept-minutes.ts";
export { CLUSTER_SERIES, type Figures, GROUP_SERIES, MINUTE_MS, type Minute, TOPIC_SERIES } from "./charts/minute.ts";
export { BrokerRows } from "./broker-rows.ts";
export { ClientMetricRows } from "./client-metric-rows.ts";
export { ClientRows } from "./client-rows.ts";
export { CompactionRows, topicCompaction } from "./compaction-rows.ts";
export { EventRing, type RingEntry } from "./event-ring.ts";
export { GroupBoard } from "./group-board.ts";
export { LagSamples } from "./lag-samples.ts";
export { LiveCluster, type LiveClusterOptions, type PositionFeed } from "./live-cluster.ts";
export { GatewayMerge, type NodeLineHandlers, type OpenNodeLine } from "./merge.ts";
export { brokerEvent, configEvent, partitionEvent, topicDeletedEvent, topicEvent } from "./metadata-events.ts";
export { type KnownNode, NodeBoard } from "./node-board.ts";
export { PartitionSums } from "./partition-sums.ts";
export { PolledFeed } from "./polled-feed.ts";
export { BrokerPositionFeed } from "./position-feed.ts";
export { ProducerMerge } from "./producer-merge.ts";
export { ProducerRows } from "./producer-rows.ts";
export type {
  ClientReport,
  CompactionReport,
  LiveSource,
  NodeMetrics,
  NodePositions,
  PartitionPositions,
  ProducerReport,
  PushingClientReport,
  QuorumPeer,
  QuorumReport,
  ReplicaPositions,
} from "./source.ts";
export { RecentWrites } from "./recent-writes.ts";
export { TransactionRows } from "./transaction-rows.ts";
export { ViewHub, type ViewMessage, type ViewSink, type ViewSubscription, snapBody } from "./view-hub.ts";
export { viewQuery } from "./view-query.ts";
export { WaitingTimes } from "./waiting-times.ts";
