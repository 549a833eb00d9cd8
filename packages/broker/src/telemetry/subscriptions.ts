/**
 * Merges the `client-metrics` resources that match a client into its requested metrics and push interval (KIP-714).
 * Pure.
 */
import {
  type ClientMatch,
  type ClientPattern,
  configOf,
  type MetadataImage,
  readClientPattern,
  resourceOf,
} from "@vitrine/metadata";

/** An attribute is null if the client did not send it. */
export type ClientAttributes = Readonly<Record<ClientMatch, string | null>>;

/** The merged subscription of one client. */
export interface ClientSubscription {
  /** Metric name prefixes, or `*` for all. They are sorted, so that every broker computes the same subscription id. */
  readonly metrics: readonly string[];
  readonly intervalMs: number;
}

interface Subscription {
  readonly metrics: readonly string[];
  readonly intervalMs: number;
  readonly patterns: readonly ClientPattern[];
}

/** Kafka's default push interval. A client without a subscription checks for one at this interval. */
const INTERVAL_MS = 300_000;
const ALL = "*";

export class Subscriptions {
  readonly #all: readonly Subscription[];

  constructor(image: MetadataImage) {
    const resources = [...image.configs.keys()].map(resourceOf);
    this.#all = resources
      .filter(({ resourceType }) => resourceType === "client-metrics")
      .map(({ resourceName }) => {
        const values = configOf(image, "client-metrics", resourceName);
        return {
          metrics: itemsOf(values.get("metrics")),
          intervalMs: Number(values.get("interval.ms") ?? INTERVAL_MS),
          patterns: itemsOf(values.get("match")).flatMap((item) => readClientPattern(item) ?? []),
        };
      });
  }

  of(client: ClientAttributes): ClientSubscription {
    const matching = this.#all.filter(({ patterns }) =>
      patterns.every(({ match, pattern }) => pattern.test(client[match] ?? "")),
    );
    const metrics = new Set(matching.flatMap((one) => one.metrics));
    return {
      metrics: metrics.has(ALL) ? [ALL] : [...metrics].toSorted(),
      intervalMs: Math.min(INTERVAL_MS, ...matching.map((one) => one.intervalMs)),
    };
  }
}

function itemsOf(list: string | undefined): readonly string[] {
  return list === undefined || list === "" ? [] : list.split(",");
}
