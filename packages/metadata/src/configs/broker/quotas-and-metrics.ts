/** Quota window, metrics and telemetry settings. */
import type { ConfigDef } from "@vitrine/core";
import { className, int, list, long, text } from "./notation.ts";

export const QUOTAS_AND_METRICS: readonly ConfigDef[] = [
  int("quota.window.num", 11, "Number of sample windows for client quotas.", { min: 1 }),
  int("quota.window.size.seconds", 1, "Length of a client quota window, in seconds.", { min: 1 }),
  int(
    "controller.quota.window.num",
    11,
    "Number of sample windows for the controller mutation quota, which determines the burst size.",
    { min: 1 },
  ),
  int("controller.quota.window.size.seconds", 1, "Length of a controller mutation quota window, in seconds.", {
    min: 1,
  }),
  int("replication.quota.window.num", 11, "Number of sample windows for replication throttles.", { min: 1 }),
  int("replication.quota.window.size.seconds", 1, "Length of a replication throttle window, in seconds.", {
    min: 1,
  }),
  int(
    "alter.log.dirs.replication.quota.window.num",
    11,
    "Number of sample windows for throttling moves between log directories.",
    { min: 1, ignored: true },
  ),
  int(
    "alter.log.dirs.replication.quota.window.size.seconds",
    1,
    "Length of a window for throttling moves between log directories, in seconds.",
    { min: 1, ignored: true },
  ),
  className(
    "client.quota.callback.class",
    null,
    "Class that determines client quotas instead of the configured ones.",
    {
      ignored: true,
    },
  ),
  list(
    "metric.reporters",
    "org.apache.kafka.common.metrics.JmxReporter",
    "Metrics reporter classes. Vitrine serves its metrics at /metrics.",
    { dynamic: true, ignored: true },
  ),
  int("metrics.num.samples", 2, "Number of samples from which a metric is computed.", { min: 1, ignored: true }),
  long("metrics.sample.window.ms", 30_000, "Length of a metrics sample window, in milliseconds.", {
    min: 1,
    ignored: true,
  }),
  text("metrics.recording.level", "INFO", "Metrics recording level: INFO, DEBUG or TRACE.", { ignored: true }),
  list("kafka.metrics.reporters", "", "Reporter classes for the legacy metrics.", { ignored: true }),
  int("kafka.metrics.polling.interval.secs", 10, "Reporting interval of the legacy metrics, in seconds.", {
    min: 1,
    ignored: true,
  }),
  int("telemetry.max.bytes", 1_048_576, "Maximum size of a client's metrics push, in bytes.", { min: 1 }),
];
