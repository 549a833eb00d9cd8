/** Log retention, segment and compaction settings. */
import type { ConfigDef } from "@vitrine/core";
import { LONG_MAX, double, flag, int, list, long, text } from "./notation.ts";

export const LOG: readonly ConfigDef[] = [
  list("log.cleanup.policy", "delete", "Default of cleanup.policy.", { oneOf: ["compact", "delete"], dynamic: true }),
  long("log.retention.bytes", -1, "Default of retention.bytes.", { dynamic: true }),
  long("log.retention.ms", null, "Default of retention.ms. Overrides log.retention.minutes and log.retention.hours.", {
    min: -1,
    check: (value) => (value === "0" ? "must be at least 1, or -1 for no limit" : null),
    dynamic: true,
  }),
  int("log.retention.minutes", null, "Default of retention.ms, in minutes. Overrides log.retention.hours.", {
    min: -1,
  }),
  int("log.retention.hours", 168, "Default of retention.ms, in hours.", { min: -1 }),
  long("log.retention.check.interval.ms", 300_000, "Interval between retention checks, in milliseconds.", {
    min: 1,
  }),
  int("log.segment.bytes", 1_073_741_824, "Default of segment.bytes.", { min: 1_048_576, dynamic: true }),
  long("log.segment.delete.delay.ms", 60_000, "Default of file.delete.delay.ms.", {
    min: 0,
    dynamic: true,
    ignored: true,
  }),
  long("log.roll.ms", null, "Default of segment.ms. Overrides log.roll.hours.", { min: 1, dynamic: true }),
  int("log.roll.hours", 168, "Default of segment.ms, in hours.", { min: 1 }),
  long("log.roll.jitter.ms", null, "Default of segment.jitter.ms. Overrides log.roll.jitter.hours.", {
    min: 0,
    dynamic: true,
    ignored: true,
  }),
  int("log.roll.jitter.hours", 0, "Default of segment.jitter.ms, in hours.", { min: 0, ignored: true }),
  long("log.flush.interval.messages", LONG_MAX, "Default of flush.messages.", { min: 1, dynamic: true, ignored: true }),
  long("log.flush.interval.ms", null, "Default of flush.ms.", { dynamic: true, ignored: true }),
  long(
    "log.flush.scheduler.interval.ms",
    LONG_MAX,
    "Interval between checks for logs to flush, in milliseconds. Vitrine flushes every write before " +
      "acknowledging it.",
    { ignored: true },
  ),
  int(
    "log.flush.offset.checkpoint.interval.ms",
    60_000,
    "Interval between recovery point checkpoints, in milliseconds.",
    { min: 0, ignored: true },
  ),
  int(
    "log.flush.start.offset.checkpoint.interval.ms",
    60_000,
    "Interval between log start offset checkpoints, in milliseconds.",
    { min: 0, ignored: true },
  ),
  int("log.index.interval.bytes", 4_096, "Default of index.interval.bytes.", { min: 0, dynamic: true, ignored: true }),
  int("log.index.size.max.bytes", 10_485_760, "Default of segment.index.bytes.", {
    min: 4,
    dynamic: true,
    ignored: true,
  }),
  flag("log.preallocate", false, "Default of preallocate.", { dynamic: true, ignored: true }),
  text("log.message.timestamp.type", "CreateTime", "Default of message.timestamp.type.", {
    oneOf: ["CreateTime", "LogAppendTime"],
    dynamic: true,
  }),
  long("log.message.timestamp.before.max.ms", LONG_MAX, "Default of message.timestamp.before.max.ms.", {
    min: 0,
    dynamic: true,
  }),
  long("log.message.timestamp.after.max.ms", 3_600_000, "Default of message.timestamp.after.max.ms.", {
    min: 0,
    dynamic: true,
  }),
  long("log.local.retention.ms", -2, "Default of local.retention.ms.", { min: -2, dynamic: true, ignored: true }),
  long("log.local.retention.bytes", -2, "Default of local.retention.bytes.", { min: -2, dynamic: true, ignored: true }),
  long(
    "log.dir.failure.timeout.ms",
    30_000,
    "Time after which a broker stops if it cannot report a failed log directory, in milliseconds. Vitrine " +
      "stops immediately.",
    { min: 1, ignored: true },
  ),
  flag("log.cleaner.enable", true, "Whether log compaction is enabled."),
  int("log.cleaner.threads", 1, "Number of log cleaner threads; 0 disables compaction. Vitrine uses at most one.", {
    min: 0,
    dynamic: true,
  }),
  long(
    "log.cleaner.backoff.ms",
    15_000,
    "Time that the log cleaner sleeps when there is nothing to compact, in milliseconds.",
    {
      min: 0,
      dynamic: true,
    },
  ),
  long(
    "log.cleaner.dedupe.buffer.size",
    134_217_728,
    "Memory for the log cleaner's key map, in bytes (24 per key). Keys that do not fit are left for the " +
      "next compaction.",
    { dynamic: true },
  ),
  int(
    "log.cleaner.io.buffer.size",
    524_288,
    "Size of the log cleaner's I/O buffer, in bytes. Vitrine always uses 1 MiB.",
    {
      min: 0,
      dynamic: true,
      ignored: true,
    },
  ),
  double("log.cleaner.io.buffer.load.factor", "0.9", "Maximum load factor of the log cleaner's key map.", {
    dynamic: true,
  }),
  double(
    "log.cleaner.io.max.bytes.per.second",
    "1.7976931348623157E308",
    "Maximum bytes per second that the log cleaner reads and writes.",
    { dynamic: true },
  ),
  long("log.cleaner.delete.retention.ms", 86_400_000, "Default of delete.retention.ms.", { min: 0, dynamic: true }),
  long("log.cleaner.min.compaction.lag.ms", 0, "Default of min.compaction.lag.ms.", { min: 0, dynamic: true }),
  long("log.cleaner.max.compaction.lag.ms", LONG_MAX, "Default of max.compaction.lag.ms.", { min: 1, dynamic: true }),
  double("log.cleaner.min.cleanable.ratio", "0.5", "Default of min.cleanable.dirty.ratio.", {
    min: 0,
    max: 1,
    dynamic: true,
  }),
  int(
    "num.recovery.threads.per.data.dir",
    2,
    "Number of log recovery and flush threads per directory. Vitrine needs no log recovery.",
    { min: 1, dynamic: true, ignored: true },
  ),
  flag(
    "vitrine.key.index.enable",
    true,
    "Default of the topic setting of the same name. Apache Kafka has no such setting.",
    {
      dynamic: true,
    },
  ),
  int("background.threads", 10, "Number of background threads.", { min: 1, dynamic: true, ignored: true }),
];
