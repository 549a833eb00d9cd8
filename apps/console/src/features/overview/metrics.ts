import { metricsColumns } from "@vitrine/api";
import type { MetricsFields, Row } from "@vitrine/api";

/** The metric samples sorted by time. After a reconnect they may have arrived out of order. */
export function samplesOf(rows: readonly Row[]): MetricsFields[] {
  return rows.map((row) => metricsColumns.fields(row)).toSorted((a, b) => a.ts - b.ts);
}

export function seriesOf(samples: readonly MetricsFields[], name: keyof MetricsFields): number[] {
  return samples.map((sample) => sample[name]);
}
