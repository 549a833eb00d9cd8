/** The problem list as gauges. Each scraper gets its own, because its permissions determine the grouping. */
import type { ProblemList } from "@vitrine/api";
import type { TopicLosses } from "@vitrine/kafka-client/engine";
import type { LostRecords } from "@vitrine/monitoring";
import { Gauge } from "prom-client";
import { openMetrics } from "../metrics/caller-metrics.ts";

export function problemMetrics({ problems, omitted }: ProblemList, lost: readonly LostRecords[]): Promise<string> {
  const registry = openMetrics();
  const gauge = (name: string, help: string, labelNames: string[]) =>
    new Gauge({ name, help, labelNames, registers: [registry] });
  const totals = gauge("vitrine_problems", "Listed problems, without their symptoms", ["severity"]);
  const each = gauge("vitrine_problem", "Problems by kind and resource, without their symptoms", [
    "kind",
    "severity",
    "resource_type",
    "resource",
  ]);
  gauge("vitrine_problems_omitted", "Problems beyond the limit of the list", []).set(omitted);
  const missed = gauge("vitrine_consumer_lost_records", "Records deleted before the group read them, until dismissed", [
    "group",
    "topic",
  ]);
  for (const { group, topic, records } of lost) missed.set({ group, topic }, records);
  for (const severity of ["critical", "warning", "unknown"]) totals.set({ severity }, 0);
  for (const { kind, severity, resource } of problems) {
    totals.inc({ severity });
    each.inc({ kind, severity, resource_type: resource.type, resource: resource.name });
  }
  return registry.metrics();
}

/** Unlike `vitrine_problem`, it has every topic, including symptoms and those beyond the limit of the list. */
export function lossMetrics(topics: readonly TopicLosses[]): Promise<string> {
  const registry = openMetrics();
  const gauge = new Gauge({
    name: "vitrine_data_loss_partitions",
    help: "Partitions with a loss of records that has not been dismissed: certain, possible or offline",
    labelNames: ["topic", "state"],
    registers: [registry],
  });
  for (const { topic, losses } of topics)
    for (const [state, ofState] of Map.groupBy(losses, (loss) => loss.state))
      gauge.set({ topic, state }, new Set(ofState.map(({ partition }) => partition)).size);
  return registry.metrics();
}
