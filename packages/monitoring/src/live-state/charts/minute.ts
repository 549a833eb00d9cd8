/** One minute of cluster metrics, the unit of the 24-hour charts. */
import {
  groupColumns,
  type LiveTables,
  metricsColumns,
  type MetricsFields,
  nodeColumns,
  type Row,
  topicColumns,
} from "@vitrine/api";
import { objectOf } from "@vitrine/core";

export const CLUSTER_SERIES = [
  "in_msgs",
  "out_msgs",
  "in_bytes",
  "out_bytes",
  "worst_lag",
  "urp",
  "offline",
  "below_min_isr",
  "consumer_lag",
] as const satisfies readonly (keyof MetricsFields)[];
export const TOPIC_SERIES = ["in_msgs", "in_bytes"] as const;
export const GROUP_SERIES = ["lag", "lag_s", "behind_s"] as const;

/**
 * Rates are per-minute averages. Other values are maxima, because an average would hide a failover. Null means unknown.
 */
export type MetricValues = readonly (number | null)[];

export interface Minute {
  /** The start of the minute. */
  readonly ts: number;
  readonly cluster: MetricValues;
  /** By `topicKey`. Up to 0.6.0, by name. */
  readonly topics: Readonly<Record<string, MetricValues>>;
  readonly groups: Readonly<Record<string, MetricValues>>;
}

export const MINUTE_MS = 60_000;
/** Only the busiest topics and the groups with the most lag are stored, which limits a minute to a few kilobytes. */
const NAMED_MAX = 100;
/** Topics and groups are sampled less often, because there may be thousands. */
const NAMED_EVERY_MS = 10_000;

const RATES: ReadonlySet<string> = new Set(["in_msgs", "out_msgs", "in_bytes", "out_bytes"]);

/** The start of its id tells a topic from its predecessors. The whole id would shorten the history that fits. */
export const topicKey = (name: string, topicId: string): string => `${name}/${topicId.slice(0, 6)}`;

/** Collects the samples of the current minute. */
export class MinuteSamples {
  #startMs = -1;
  #namedMs = -Infinity;
  #cluster = new Series(CLUSTER_SERIES);
  #topics = new Map<string, Series>();
  #groups = new Map<string, Series>();
  #lagging: { readonly version: number; readonly groups: readonly Named[] } = { version: 0, groups: [] };

  /** Samples the tables. Returns the previous minute if this sample starts a new one. */
  take(tables: LiveTables, nowMs: number): Minute | null {
    const startMs = Math.floor(nowMs / MINUTE_MS) * MINUTE_MS;
    const ended = startMs === this.#startMs ? null : this.end();
    this.#startMs = startMs;
    const sample = tables.get("metrics", String(Math.floor(nowMs / 1_000) * 1_000));
    const hasReports = tables.snapshot("nodes").some((row) => nodeColumns.get(row, "in_msgs") !== null);
    if (sample !== undefined)
      this.#cluster.add(
        CLUSTER_SERIES.map((name) => (hasReports || !RATES.has(name) ? metricsColumns.get(sample, name) : null)),
      );
    // If no broker is reporting, the rows are stale.
    if (hasReports && Math.abs(nowMs - this.#namedMs) >= NAMED_EVERY_MS) {
      this.#namedMs = nowMs;
      addTo(
        this.#topics,
        TOPIC_SERIES,
        largest(tables.rows("topics"), (row) => topicColumns.get(row, "in_msgs")).map(topicValues),
      );
      addTo(this.#groups, GROUP_SERIES, this.#mostLagging(tables));
    }
    return ended;
  }

  /** Ends and returns the current minute, or null if it has no samples. */
  end(): Minute | null {
    if (this.#cluster.isEmpty) return null;
    const minute = {
      ts: this.#startMs,
      cluster: this.#cluster.values(),
      topics: objectOf([...this.#topics].map(([name, series]) => [name, series.values()] as const)),
      groups: objectOf([...this.#groups].map(([name, series]) => [name, series.values()] as const)),
    };
    this.#cluster = new Series(CLUSTER_SERIES);
    this.#topics = new Map();
    this.#groups = new Map();
    this.#namedMs = -Infinity;
    return minute;
  }

  #mostLagging(tables: LiveTables): readonly Named[] {
    const version = tables.tableVersion("groups");
    if (version !== this.#lagging.version) {
      const rows = largest(tables.rows("groups"), (row) => groupColumns.get(row, "lag") ?? -1);
      this.#lagging = { version, groups: rows.map(groupValues) };
    }
    return this.#lagging.groups;
  }
}

type Named = readonly [name: string, values: MetricValues];

function topicValues(row: Row): Named {
  const key = topicKey(topicColumns.get(row, "name"), topicColumns.get(row, "topic_id"));
  return [key, [topicColumns.get(row, "in_msgs"), topicColumns.get(row, "in_bytes")]];
}

function groupValues(row: Row): Named {
  return [groupColumns.get(row, "id"), GROUP_SERIES.map((name) => groupColumns.get(row, name))];
}

/** Most of thousands of rows are below the last cut, and are neither copied nor sorted. */
function largest(rows: Iterable<Row>, valueOf: (row: Row) => number): readonly Row[] {
  const cut = (some: Row[]) => some.toSorted((a, b) => valueOf(b) - valueOf(a)).slice(0, NAMED_MAX);
  let found: Row[] = [];
  let floor = -Infinity;
  for (const row of rows) {
    if (valueOf(row) <= floor || found.push(row) < 2 * NAMED_MAX) continue;
    found = cut(found);
    floor = valueOf(found.at(-1)!);
  }
  return found.length <= NAMED_MAX ? found : cut(found);
}

function addTo(held: Map<string, Series>, names: readonly string[], sample: readonly Named[]): void {
  for (const [name, values] of sample) {
    let series = held.get(name);
    if (series === undefined) {
      // The ranking may change between samples, but the names seen first in a minute stay.
      if (held.size >= NAMED_MAX) continue;
      held.set(name, (series = new Series(names)));
    }
    series.add(values);
  }
}

class Series {
  readonly #names: readonly string[];
  readonly #sums: number[];
  readonly #counts: number[];

  constructor(names: readonly string[]) {
    this.#names = names;
    this.#sums = names.map(() => 0);
    this.#counts = names.map(() => 0);
  }

  get isEmpty(): boolean {
    return this.#counts.every((count) => count === 0);
  }

  add(values: MetricValues): void {
    for (const [at, value] of values.entries()) {
      if (value === null) continue;
      const sum = this.#sums[at] ?? 0;
      this.#sums[at] = RATES.has(this.#names[at] ?? "") ? sum + value : Math.max(sum, value);
      this.#counts[at] = (this.#counts[at] ?? 0) + 1;
    }
  }

  values(): MetricValues {
    return this.#sums.map((sum, at) => {
      const count = this.#counts[at] ?? 0;
      if (count === 0) return null;
      return Math.round((RATES.has(this.#names[at] ?? "") ? sum / count : sum) * 10) / 10;
    });
  }
}
