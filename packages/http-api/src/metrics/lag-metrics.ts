/** Consumer lag gauges for /metrics. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { GroupTimes, surveyLag } from "@vitrine/operations";
import type { HttpContext } from "../options.ts";
import { surveyMetrics } from "./survey-metrics.ts";

export function lagGauges(context: HttpContext, engine: Engine): void {
  const times = new GroupTimes(engine);
  const { gauge } = surveyMetrics(context, engine, "consumer lag", (options) =>
    surveyLag(engine, times, options, context),
  );
  const perPartition = (name: string, help: string, field: "lag" | "lag_seconds" | "behind_seconds") =>
    gauge(name, help, ["group", "topic", "partition"], (series, lag) => {
      for (const { group, topic, partition, [field]: value } of lag?.partitions ?? [])
        if (typeof value === "number") series.set({ group, topic, partition }, value);
    });
  perPartition("vitrine_consumer_lag_records", "Retained offsets from the group's commit to the high watermark", "lag");
  perPartition(
    "vitrine_consumer_lag_seconds",
    "Age of the oldest record that the group has not committed",
    "lag_seconds",
  );
  perPartition(
    "vitrine_consumer_behind_seconds",
    "How long the oldest uncommitted record has waited, even if it was written with an older timestamp",
    "behind_seconds",
  );
  gauge(
    "vitrine_consumer_lag_omitted_groups",
    "Consumer groups whose lag is missing from this scrape, entirely or in part",
    ["reason"],
    (series, lag) => {
      for (const [reason, count] of Object.entries(lag?.omitted ?? {})) series.set({ reason }, count);
    },
  );
  gauge(
    "vitrine_consumer_lag_complete",
    "1 if this scrape has the lag of every consumer group and partition, otherwise 0",
    [],
    (series, lag) => series.set(lag?.isComplete === true ? 1 : 0),
  );
}
