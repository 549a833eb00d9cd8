/** Consumer lag gauges for /metrics. Lag is collected only when a scrape arrives, and concurrent scrapes share the work. */
import type { Engine } from "@vitrine/engine";
import { CommittedTimes, LAG_SURVEY_LIMITS, type LagSurvey, surveyLag } from "@vitrine/operations";
import { Gauge } from "prom-client";
import { isCatchingUp } from "../access/catching-up.ts";
import type { HttpContext } from "../options.ts";

/** A finished collection is reused for this long, which bounds the load that scrapers can put on the brokers. */
const REUSE_MS = 5_000;

export function lagGauges(context: HttpContext, engine: Engine): void {
  const { registry, errors, role } = context;
  const times = new CommittedTimes(engine);
  let current: Promise<LagSurvey | null> | null = null;
  const collect = async () => {
    try {
      if (isCatchingUp(engine) || (engine.outage?.() ?? null) !== null) return null;
      // Each broker reports the groups it coordinates, so that all brokers together report each group once.
      return await surveyLag(engine, times, {
        ...LAG_SURVEY_LIMITS,
        coordinator: role === "broker" ? engine.selfId : null,
      });
    } catch (error) {
      errors.take("metric", "consumer lag", error);
      return null;
    } finally {
      setTimeout(() => (current = null), REUSE_MS).unref();
    }
  };
  const gauge = (
    name: string,
    help: string,
    labelNames: string[],
    fill: (gauge: Gauge, lag: LagSurvey | null) => void,
  ) =>
    new Gauge({
      name,
      help,
      labelNames,
      registers: [registry],
      async collect() {
        const lag = await (current ??= collect());
        this.reset();
        fill(this, lag);
      },
    });
  const perPartition = (name: string, help: string, field: "lag" | "lag_seconds") =>
    gauge(name, help, ["group", "topic", "partition"], (series, lag) => {
      for (const { group, topic, partition, [field]: value } of lag?.partitions ?? [])
        if (value !== null) series.set({ group, topic, partition }, value);
    });
  perPartition("vitrine_consumer_lag_records", "High watermark minus the group's committed offset", "lag");
  perPartition(
    "vitrine_consumer_lag_seconds",
    "Age of the oldest record that the group has not committed",
    "lag_seconds",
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
