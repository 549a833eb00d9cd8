/** Groups and their offsets. */
import type { ConfigDef } from "@vitrine/core";
import { INT_MAX, int, list, long, short, text } from "./notation.ts";

export const COORDINATORS: readonly ConfigDef[] = [
  int("offsets.topic.num.partitions", 50, "Number of partitions of __consumer_offsets.", { min: 1 }),
  short("offsets.topic.replication.factor", 3, "Replication factor of __consumer_offsets.", { min: 1 }),
  int("offsets.topic.segment.bytes", 104_857_600, "segment.bytes of __consumer_offsets.", { min: 1 }),
  int(
    "offsets.topic.compression.codec",
    0,
    "Compression codec of __consumer_offsets: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.",
    {
      ignored: true,
    },
  ),
  int("offsets.retention.minutes", 10_080, "Retention time of an empty group's offsets, in minutes.", { min: 1 }),
  long(
    "offsets.retention.check.interval.ms",
    600_000,
    "Interval between checks for expired offsets, in milliseconds.",
    {
      min: 1,
    },
  ),
  int(
    "offsets.commit.timeout.ms",
    5_000,
    "Maximum time that an offset commit waits for the replicas of __consumer_offsets, in milliseconds.",
    { min: 1 },
  ),
  int("offsets.load.buffer.size", 5_242_880, "Read buffer size for loading a group coordinator, in bytes.", {
    min: 1,
    ignored: true,
  }),
  int("offset.metadata.max.bytes", 4_096, "Maximum size of the metadata committed with an offset, in bytes.", {
    min: 0,
  }),
  int(
    "group.min.session.timeout.ms",
    6_000,
    "Minimum session timeout that a group member may request, in milliseconds.",
    {
      min: 0,
    },
  ),
  int(
    "group.max.session.timeout.ms",
    1_800_000,
    "Maximum session timeout that a group member may request, in milliseconds.",
    {
      min: 0,
    },
  ),
  int(
    "group.initial.rebalance.delay.ms",
    3_000,
    "Time to wait for more members before a group's first rebalance, in milliseconds.",
    { min: 0 },
  ),
  int("group.max.size", INT_MAX, "Maximum number of members in a classic group.", { min: 1 }),
  list("group.coordinator.rebalance.protocols", "classic,consumer,streams", "Enabled rebalance protocols.", {
    oneOf: ["consumer", "classic", "share", "streams"],
    ignored: true,
  }),
  int("group.coordinator.threads", 4, "Number of group coordinator threads. Vitrine uses one event loop.", {
    min: 1,
    ignored: true,
  }),
  int("group.coordinator.background.threads", 2, "Number of group coordinator background threads.", {
    min: 1,
    ignored: true,
  }),
  int(
    "group.coordinator.append.linger.ms",
    -1,
    "Time that the group coordinator accumulates records before writing them, in milliseconds; -1 means adaptive.",
    { min: -1, ignored: true },
  ),
  int(
    "group.coordinator.cached.buffer.max.bytes",
    1_048_588,
    "Maximum size of the write buffer that the group coordinator reuses, in bytes.",
    { min: 524_288, dynamic: true, ignored: true },
  ),
  int("group.consumer.session.timeout.ms", 45_000, "Session timeout in consumer groups (KIP-848), in milliseconds.", {
    min: 1,
  }),
  int("group.consumer.min.session.timeout.ms", 45_000, "Minimum session timeout in consumer groups, in milliseconds.", {
    min: 1,
  }),
  int("group.consumer.max.session.timeout.ms", 60_000, "Maximum session timeout in consumer groups, in milliseconds.", {
    min: 1,
  }),
  int("group.consumer.heartbeat.interval.ms", 5_000, "Heartbeat interval in consumer groups, in milliseconds.", {
    min: 1,
  }),
  int(
    "group.consumer.min.heartbeat.interval.ms",
    5_000,
    "Minimum heartbeat interval in consumer groups, in milliseconds.",
    { min: 1 },
  ),
  int(
    "group.consumer.max.heartbeat.interval.ms",
    15_000,
    "Maximum heartbeat interval in consumer groups, in milliseconds.",
    { min: 1 },
  ),
  int(
    "group.consumer.assignment.interval.ms",
    1_000,
    "Minimum interval between assignments of a consumer group, in milliseconds.",
    { min: 0, dynamic: true },
  ),
  int(
    "group.consumer.min.assignment.interval.ms",
    0,
    "Minimum value of the group setting consumer.assignment.interval.ms, in milliseconds.",
    { min: 0 },
  ),
  int(
    "group.consumer.max.assignment.interval.ms",
    15_000,
    "Maximum value of the group setting consumer.assignment.interval.ms, in milliseconds.",
    { min: 0 },
  ),
  int("group.consumer.max.size", INT_MAX, "Maximum number of members in a consumer group.", { min: 1 }),
  list("group.consumer.assignors", "uniform,range", "Server-side assignors. The first is the default.", {}),
  text(
    "group.consumer.migration.policy",
    "bidirectional",
    "Directions in which groups may migrate between the classic and consumer protocols.",
    { oneOf: ["disabled", "downgrade", "upgrade", "bidirectional"] },
  ),
];
