/** A cluster's live state as tables that are updated in place, and the feeds that fill them. Independent of HTTP. */
export { MetricHistory } from "./charts/metric-history.ts";
export { CLUSTER_SERIES, GROUP_SERIES, MINUTE_MS, TOPIC_SERIES } from "./charts/minute.ts";
export type { RingEntry } from "./events/event-ring.ts";
export { brokerEvent, configEvent, partitionEvent, topicDeletedEvent, topicEvent } from "./events/metadata-events.ts";
export { GatewayMerge } from "./feeds/gateway-merge.ts";
export { PolledFeed } from "./feeds/polled-feed.ts";
export { BrokerPositionFeed } from "./feeds/position-feed.ts";
export { LiveCluster } from "./live-cluster.ts";
export { RecentRate } from "./recent-rate.ts";
export type { LiveSource, NodeMetrics, NodePositions, ProblemSource, PublishedProblems } from "./source.ts";
export { type ChartRow, LiveViews } from "./views/live-views.ts";
export type { TopicTraffic } from "./views/topic-traffic.ts";
export {
  snapBody,
  ViewHub,
  type ViewMessage,
  type ViewPeer,
  type ViewSink,
  type ViewSubscription,
} from "./views/view-hub.ts";
export { areAttributesVisible, isEventVisible } from "./views/visible.ts";
export { viewQuery } from "./views/view-query.ts";
export { everySecond } from "./every-second.ts";
export { GroupSchedule } from "./groups/group-schedule.ts";
export type { TrackedGroup } from "./groups/group-tracker.ts";
export type { LagTrend } from "./groups/lag-trend.ts";
export type { GroupHealth, MeasuredGroup, MeasuredPartition } from "./groups/measured-group.ts";
