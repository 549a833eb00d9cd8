/** Replication and leader balancing settings. */
import type { ConfigDef } from "@vitrine/core";
import { LONG_MAX, flag, int, long, text } from "./notation.ts";

export const REPLICATION: readonly ConfigDef[] = [
  long(
    "replica.lag.time.max.ms",
    30_000,
    "Time after which a follower that has not caught up with the leader is removed from the ISR, in milliseconds.",
    { min: 1 },
  ),
  int("replica.fetch.wait.max.ms", 500, "Maximum wait time of a follower's fetch, in milliseconds.", { min: 0 }),
  int("replica.fetch.min.bytes", 1, "Minimum bytes that a follower's fetch waits for. Vitrine always uses 1.", {
    min: 0,
    ignored: true,
  }),
  int(
    "replica.fetch.max.bytes",
    1_048_576,
    "Maximum bytes per partition in a follower's fetch. The first batch is always returned.",
    {
      min: 0,
    },
  ),
  int(
    "replica.fetch.response.max.bytes",
    10_485_760,
    "Maximum total bytes in a follower's fetch. The first batch is always returned.",
    { min: 0 },
  ),
  int("replica.fetch.backoff.ms", 1_000, "Maximum backoff of a follower after a fetch error, in milliseconds.", {
    min: 0,
  }),
  int("replica.socket.timeout.ms", 30_000, "Socket timeout of followers, in milliseconds.", { ignored: true }),
  int("replica.socket.receive.buffer.bytes", 65_536, "Socket receive buffer size of followers, in bytes.", {
    ignored: true,
  }),
  long(
    "replica.high.watermark.checkpoint.interval.ms",
    5_000,
    "Interval between high watermark checkpoints, in milliseconds. Vitrine stores high watermarks with the " +
      "batches.",
    { ignored: true },
  ),
  text("replica.selector.class", null, "Class that selects the replica that a consumer reads from (KIP-392)."),
  int("num.replica.fetchers", 1, "Number of fetcher threads per leader broker.", {
    min: 1,
    dynamic: true,
    ignored: true,
  }),
  int("num.replica.alter.log.dirs.threads", null, "Number of threads that move replicas between log directories.", {
    ignored: true,
  }),
  flag(
    "follower.fetch.last.tiered.offset.enable",
    false,
    "Whether a new follower starts fetching after the last tiered offset.",
    { dynamic: true, ignored: true },
  ),
  long(
    "leader.replication.throttled.rate",
    LONG_MAX,
    "Maximum bytes per second that this broker sends to throttled replicas outside the ISR.",
    { min: 0, dynamic: true },
  ),
  long(
    "follower.replication.throttled.rate",
    LONG_MAX,
    "Maximum bytes per second that this broker fetches for its throttled replicas outside the ISR.",
    { min: 0, dynamic: true },
  ),
  long(
    "replica.alter.log.dirs.io.max.bytes.per.second",
    LONG_MAX,
    "Maximum bytes per second for moving replicas between log directories.",
    { min: 0, dynamic: true, ignored: true },
  ),
  flag("auto.leader.rebalance.enable", true, "Whether leadership automatically returns to the preferred leaders."),
  long("leader.imbalance.check.interval.seconds", 300, "Interval between leader imbalance checks, in seconds.", {
    min: 1,
  }),
  int(
    "leader.imbalance.per.broker.percentage",
    10,
    "Percentage of a broker's preferred partitions that other brokers may lead before leaders are rebalanced.",
    { min: 0, max: 100 },
  ),
];
