/** Cluster, lag and queue metrics for a server without a Kafka user of its own: they are collected as the caller. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { type OpenMetricsContentType, Registry } from "prom-client";
import type { HttpContext } from "../options.ts";
import { lagGauges } from "./lag-metrics.ts";
import { clusterGauges } from "./metrics.ts";
import { queueMetrics } from "./queue-metrics.ts";

const END = "# EOF\n";

/** By the engine that a principal's requests share, so that its scrapes share one lag collection. */
const registries = new WeakMap<Engine, HttpContext["registry"]>();

export function openMetrics(): HttpContext["registry"] {
  const registry = new Registry<OpenMetricsContentType>();
  registry.setContentType(Registry.OPENMETRICS_CONTENT_TYPE);
  return registry;
}

/** The server's metrics, followed by those of the caller's engine. */
export async function metricsWithCaller(context: HttpContext, engine: Engine): Promise<string> {
  let registry = registries.get(engine);
  if (registry === undefined) {
    registry = openMetrics();
    clusterGauges({ ...context, registry }, engine);
    lagGauges({ ...context, registry }, engine);
    queueMetrics({ ...context, registry }, engine);
    registries.set(engine, registry);
  }
  return joinExpositions([context.registry.metrics(), registry.metrics()]);
}

export async function joinExpositions(expositions: readonly Promise<string>[]): Promise<string> {
  return (await Promise.all(expositions)).map((text) => text.slice(0, -END.length)).join("") + END;
}
