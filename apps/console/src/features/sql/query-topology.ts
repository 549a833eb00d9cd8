import type { StreamsOperator } from "@vitrine/api";
import type { QueryMetrics } from "./catalog.ts";

/** The topology for `TopologyGraph`. Rates need an earlier sample of the same run, and are otherwise null. */
export function topologyOf(metrics: QueryMetrics, earlier: QueryMetrics | null) {
  const elapsedMs = earlier?.runId === metrics.runId ? metrics.uptimeMs - earlier.uptimeMs : 0;
  const rateOf = (count = 0, earlierCount = 0) => (elapsedMs > 0 ? ((count - earlierCount) * 1_000) / elapsedMs : null);
  const subtopologies = metrics.subtopologies.map(({ id, isGlobal, nodes }) => ({
    id,
    is_global: isGlobal,
    operators: nodes.map((node): StreamsOperator => {
      const [now, before] = [metrics, earlier].map((sample) =>
        sample?.operators.find(({ name }) => name === node.name),
      );
      return {
        ...node,
        processed: now?.processed ?? 0,
        processed_rate: rateOf(now?.processed, before?.processed),
        forwarded_rate: rateOf(now?.forwarded, before?.forwarded),
        dropped: (now?.dropped ?? []).map((drop) => ({
          ...drop,
          rate: rateOf(drop.count, before?.dropped.find(({ reason }) => reason === drop.reason)?.count),
        })),
      };
    }),
  }));
  const { applicationId, repartitionTopics, lags } = metrics;
  return { application_id: applicationId, subtopologies, repartition_topics: repartitionTopics, inputs: lags };
}

/** Null if any input's lag is unknown. */
export function lagOf(metrics: QueryMetrics | null): number | null {
  if (metrics === null || metrics.lags.length === 0 || metrics.lags.some(({ lag }) => lag === null)) return null;
  return metrics.lags.reduce((sum, { lag }) => sum + lag!, 0);
}
