/** A cluster's live state as tables that are updated in place, and the sources that fill them. Independent of HTTP. */
export { KeptMinutes, MINUTES_KEPT } from "./charts/kept-minutes.ts";
export { CLUSTER_SERIES, type Figures, GROUP_SERIES, MINUTE_MS, type Minute, TOPIC_SERIES } from "./charts/minute.ts";
export { BrokerRows } from "./nodes/broker-rows.ts";
export { ClientMetricRows } from "./nodes/client-metric-rows.ts";
export { ClientRows } from "./nodes/client-rows.ts";
export { CompactionRows, topicCompaction } from "./topics/compaction-rows.ts";
export { EventRing, type RingEntry } from "./events/event-ring.ts";
export { GroupBoard } from "./groups/group-board.ts";
export { LagSamples } from "./groups/lag-samples.ts";
export { LiveCluster, type LiveClusterOptions, type PositionFeed } from "./live-cluster.ts";
export { GatewayMerge, type NodeLineHandlers, type OpenNodeLine } from "./feeds/gateway-merge.ts";
export { brokerEvent, configEvent, partitionEvent, topicDeletedEvent, topicEvent } from "./events/metadata-events.ts";
export { type KnownNode, NodeBoard } from "./nodes/node-board.ts";
export { PartitionSums } from "./topics/partition-sums.ts";
export { PolledFeed } from "./feeds/polled-feed.ts";
export { BrokerPositionFeed } from "./feeds/position-feed.ts";
export { ProducerMerge } from "./producers/producer-merge.ts";
export { ProducerRows } from "./producers/producer-rows.ts";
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
export { RecentWrites } from "./nodes/recent-writes.ts";
export { TransactionRows } from "./producers/transaction-rows.ts";
export { ViewHub, type ViewMessage, type ViewSink, type ViewSubscription, snapBody } from "./views/view-hub.ts";
export { viewQuery } from "./views/view-query.ts";
export { WaitingTimes } from "./groups/waiting-times.ts";
