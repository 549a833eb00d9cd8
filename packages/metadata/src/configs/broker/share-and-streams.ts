/** Share groups (KIP-932) and streams groups (KIP-1071). */
import type { ConfigDef } from "@vitrine/core";
import { INT_MAX, int, list, short } from "./notation.ts";

export const SHARE_AND_STREAMS: readonly ConfigDef[] = [
  int("group.share.session.timeout.ms", 45_000, "Session timeout in share groups, in milliseconds.", {
    min: 1,
  }),
  int("group.share.min.session.timeout.ms", 45_000, "Minimum session timeout in share groups, in milliseconds.", {
    min: 1,
  }),
  int("group.share.max.session.timeout.ms", 60_000, "Maximum session timeout in share groups, in milliseconds.", {
    min: 1,
  }),
  int("group.share.heartbeat.interval.ms", 5_000, "Heartbeat interval in share groups, in milliseconds.", {
    min: 1,
  }),
  int("group.share.min.heartbeat.interval.ms", 5_000, "Minimum heartbeat interval in share groups, in milliseconds.", {
    min: 1,
  }),
  int("group.share.max.heartbeat.interval.ms", 15_000, "Maximum heartbeat interval in share groups, in milliseconds.", {
    min: 1,
  }),
  int(
    "group.share.assignment.interval.ms",
    1_000,
    "Minimum interval between assignments of a share group, in milliseconds.",
    { min: 0, dynamic: true },
  ),
  int(
    "group.share.min.assignment.interval.ms",
    0,
    "Minimum value of the group setting share.assignment.interval.ms, in milliseconds.",
    { min: 0 },
  ),
  int(
    "group.share.max.assignment.interval.ms",
    15_000,
    "Maximum value of the group setting share.assignment.interval.ms, in milliseconds.",
    { min: 0 },
  ),
  int("group.share.max.size", 200, "Maximum number of members in a share group.", { min: 1, max: 1_000 }),
  list("group.share.assignors", "simple", "Assignors of share groups.", { ignored: true }),
  int("group.share.max.share.sessions", 2_000, "Maximum number of share sessions per broker.", { min: 1 }),
  int("group.share.delivery.count.limit", 5, "Maximum number of delivery attempts for a record.", {
    min: 2,
    max: 10,
  }),
  int("group.share.min.delivery.count.limit", 2, "Minimum value of the group setting share.delivery.count.limit.", {
    min: 2,
    max: 5,
  }),
  int("group.share.max.delivery.count.limit", 10, "Maximum value of the group setting share.delivery.count.limit.", {
    min: 5,
    max: 25,
  }),
  int("group.share.record.lock.duration.ms", 30_000, "Duration of a member's lock on a record, in milliseconds.", {
    min: 1_000,
    max: 3_600_000,
  }),
  int(
    "group.share.min.record.lock.duration.ms",
    15_000,
    "Minimum value of the group setting share.record.lock.duration.ms, in milliseconds.",
    { min: 1_000, max: 30_000 },
  ),
  int(
    "group.share.max.record.lock.duration.ms",
    60_000,
    "Maximum value of the group setting share.record.lock.duration.ms, in milliseconds.",
    { min: 30_000, max: 3_600_000 },
  ),
  int("group.share.partition.max.record.locks", 2_000, "Maximum number of locked records per partition.", {
    min: 100,
    max: 10_000,
  }),
  int(
    "group.share.min.partition.max.record.locks",
    100,
    "Minimum value of the group setting share.partition.max.record.locks.",
    { min: 100, max: 2_000 },
  ),
  int(
    "group.share.max.partition.max.record.locks",
    4_000,
    "Maximum value of the group setting share.partition.max.record.locks.",
    { min: 2_000, max: 10_000 },
  ),
  int("share.coordinator.state.topic.num.partitions", 50, "Number of partitions of __share_group_state.", {
    min: 1,
    ignored: true,
  }),
  short("share.coordinator.state.topic.replication.factor", 3, "Replication factor of __share_group_state.", {
    min: 1,
    ignored: true,
  }),
  short("share.coordinator.state.topic.min.isr", 2, "min.insync.replicas of __share_group_state.", {
    min: 1,
    ignored: true,
  }),
  int("share.coordinator.state.topic.segment.bytes", 104_857_600, "segment.bytes of __share_group_state.", {
    min: 1,
    ignored: true,
  }),
  int(
    "share.coordinator.state.topic.compression.codec",
    0,
    "Compression codec of __share_group_state: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.",
    { ignored: true },
  ),
  int(
    "share.coordinator.snapshot.update.records.per.snapshot",
    500,
    "Number of updates between snapshots of a share partition's state.",
    { min: 0, max: 500, ignored: true },
  ),
  int("share.coordinator.threads", 1, "Number of share coordinator threads.", { min: 1, ignored: true }),
  int("share.coordinator.load.buffer.size", 5_242_880, "Read buffer size for loading a share coordinator, in bytes.", {
    min: 1,
    ignored: true,
  }),
  int(
    "share.coordinator.append.linger.ms",
    -1,
    "Time that the share coordinator accumulates records before writing them, in milliseconds; -1 means adaptive.",
    { min: -1, ignored: true },
  ),
  int(
    "share.coordinator.cached.buffer.max.bytes",
    1_048_588,
    "Maximum size of the write buffer that the share coordinator reuses, in bytes.",
    { min: 524_288, dynamic: true, ignored: true },
  ),
  int(
    "share.coordinator.write.timeout.ms",
    5_000,
    "Maximum time that an acknowledgement waits for its state write, in milliseconds.",
    { min: 1 },
  ),
  int("group.streams.session.timeout.ms", 45_000, "Session timeout in streams groups, in milliseconds.", {
    min: 1,
    ignored: true,
  }),
  int("group.streams.min.session.timeout.ms", 45_000, "Minimum session timeout in streams groups, in milliseconds.", {
    min: 1,
    ignored: true,
  }),
  int("group.streams.max.session.timeout.ms", 60_000, "Maximum session timeout in streams groups, in milliseconds.", {
    min: 1,
    ignored: true,
  }),
  int("group.streams.heartbeat.interval.ms", 5_000, "Heartbeat interval in streams groups, in milliseconds.", {
    min: 1,
    ignored: true,
  }),
  int(
    "group.streams.min.heartbeat.interval.ms",
    5_000,
    "Minimum heartbeat interval in streams groups, in milliseconds.",
    { min: 1, ignored: true },
  ),
  int(
    "group.streams.max.heartbeat.interval.ms",
    15_000,
    "Maximum heartbeat interval in streams groups, in milliseconds.",
    { min: 1, ignored: true },
  ),
  int(
    "group.streams.assignment.interval.ms",
    1_000,
    "Minimum interval between assignments of a streams group, in milliseconds.",
    { min: 0, dynamic: true, ignored: true },
  ),
  int(
    "group.streams.min.assignment.interval.ms",
    0,
    "Minimum value of the group setting streams.assignment.interval.ms, in milliseconds.",
    { min: 0, ignored: true },
  ),
  int(
    "group.streams.max.assignment.interval.ms",
    15_000,
    "Maximum value of the group setting streams.assignment.interval.ms, in milliseconds.",
    { min: 0, ignored: true },
  ),
  int(
    "group.streams.initial.rebalance.delay.ms",
    3_000,
    "Time to wait for more members before a streams group's first rebalance, in milliseconds.",
    { min: 0, ignored: true },
  ),
  int("group.streams.max.size", INT_MAX, "Maximum number of members in a streams group.", { min: 1, ignored: true }),
  int("group.streams.num.standby.replicas", 0, "Number of standby replicas per task in a streams group.", {
    min: 0,
    ignored: true,
  }),
  int("group.streams.max.standby.replicas", 2, "Maximum value of the group setting streams.num.standby.replicas.", {
    min: 0,
    ignored: true,
  }),
];
