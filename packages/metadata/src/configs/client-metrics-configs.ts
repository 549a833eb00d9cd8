/** The settings of client metrics subscriptions (KIP-714), which are resources of type `client-metrics`. */
import type { ConfigDef } from "@vitrine/core";
import { int, list } from "./broker/notation.ts";

/** The client attributes that a subscription can match on. */
export const CLIENT_MATCHES = [
  "client_instance_id",
  "client_id",
  "client_software_name",
  "client_software_version",
  "client_source_address",
  "client_source_port",
] as const;
export type ClientMatch = (typeof CLIENT_MATCHES)[number];

/** A pattern that a client attribute must match in full: `client_id=billing-.*`. */
export interface ClientPattern {
  readonly match: ClientMatch;
  readonly pattern: RegExp;
}

/** Returns null for an invalid pattern. */
export function readClientPattern(text: string): ClientPattern | null {
  const parts = text.split("=").map((part) => part.trim());
  const match = CLIENT_MATCHES.find((known) => known === parts[0]);
  if (parts.length !== 2 || match === undefined) return null;
  try {
    return { match, pattern: new RegExp(`^(?:${parts[1]!})$`) };
  } catch {
    return null;
  }
}

export const CLIENT_METRICS_CONFIGS: readonly ConfigDef[] = [
  int("interval.ms", 300_000, "Interval at which a client pushes its metrics, in milliseconds.", {
    min: 100,
    max: 3_600_000,
  }),
  list(
    "match",
    "",
    "Client selectors, such as client_id=PATTERN. A client must match all of them. If empty, all clients match.",
    {
      check(value) {
        const problem = value.split(",").find((item) => value !== "" && readClientPattern(item) === null);
        return problem === undefined
          ? null
          : `${problem} must have the form NAME=PATTERN, where NAME is one of ${CLIENT_MATCHES.join(", ")}`;
      },
    },
  ),
  list("metrics", "", "Name prefixes of the requested metrics; * requests all. If empty, none are requested."),
];

const byName = new Map(CLIENT_METRICS_CONFIGS.map((def) => [def.name, def]));

/** The definition of a subscription setting, or undefined for an unknown name. */
export function clientMetricsConfigDef(name: string): ConfigDef | undefined {
  return byName.get(name);
}
