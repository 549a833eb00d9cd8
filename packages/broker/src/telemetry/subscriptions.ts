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

/** What is known of a client; null: it did not say. */
export type ClientFacts = Readonly<Record<ClientMatch, string | null>>;

/** What one client is to do. */
export interface Wanted {
  /** Beginnings of names, sorted, so that every broker asks in the same words; `*` alone: all. */
  readonly metrics: readonly string[];
  readonly intervalMs: number;
}

interface Subscription {
  readonly metrics: readonly string[];
  readonly intervalMs: number;
  readonly patterns: readonly ClientPattern[];
}

/** Kafka's default, also of a client that nobody subscribes to: it asks again after that time. */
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

  of(client: ClientFacts): Wanted {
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
