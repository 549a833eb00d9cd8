/** Metrics that need requests to the brokers. They are collected when a scrape arrives, and scrapes share the work. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { LAG_SURVEY_LIMITS, type SurveyOptions } from "@vitrine/operations";
import { Counter, Gauge } from "prom-client";
import { isCatchingUp } from "../access/catching-up.ts";
import type { HttpContext } from "../options.ts";

/** A finished collection is reused for this long, which bounds the load that scrapers can put on the brokers. */
const REUSE_MS = 5_000;

/** Returns functions that register a metric of the survey. `fill` gets null if the survey could not run. */
export function surveyMetrics<Result>(
  { registry, errors, role }: HttpContext,
  engine: Engine,
  subject: string,
  survey: (options: SurveyOptions) => Promise<Result>,
) {
  let current: Promise<Result | null> | null = null;
  const run = async () => {
    try {
      if (isCatchingUp(engine) || engine.outage() !== null) return null;
      // Each broker reports the groups it coordinates, so that all brokers together report each group once.
      return await survey({ ...LAG_SURVEY_LIMITS, coordinator: role === "broker" ? engine.selfId : null });
    } catch (error) {
      errors.take("metric", subject, error);
      return null;
    } finally {
      setTimeout(() => (current = null), REUSE_MS).unref();
    }
  };
  type Definition<Metric> = [
    name: string,
    help: string,
    labelNames: string[],
    fill: (metric: Metric, result: Result | null) => void,
  ];
  const configOf = <Metric extends Gauge | Counter>(...[name, help, labelNames, fill]: Definition<Metric>) => ({
    name,
    help,
    labelNames,
    registers: [registry],
    async collect(this: Metric) {
      const result = await (current ??= run());
      this.reset();
      fill(this, result);
    },
  });
  return {
    gauge: (...definition: Definition<Gauge>) => new Gauge(configOf(...definition)),
    counter: (...definition: Definition<Counter>) => new Counter(configOf(...definition)),
  };
}
