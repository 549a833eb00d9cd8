/**
 * Broker and controller settings: all that Kafka 4.3 lists in DescribeConfigs, with Kafka's names, types, ranges and
 * defaults. `vitrine broker` uses these defaults, and `vitrine up` overrides a few. `dynamic` settings can be changed
 * at run time, per broker or cluster-wide.
 */
import type { ConfigDef } from "@vitrine/core";
import { CLUSTER } from "./broker/cluster.ts";
import { CONNECTIONS } from "./broker/connections.ts";
import { COORDINATORS } from "./broker/coordinators.ts";
import { IDENTITY } from "./broker/identity.ts";
import { LOG } from "./broker/log.ts";
import { QUOTAS_AND_METRICS } from "./broker/quotas-and-metrics.ts";
import { REMOTE_STORAGE } from "./broker/remote-storage.ts";
import { REPLICATION } from "./broker/replication.ts";
import { SASL } from "./broker/sasl.ts";
import { SHARE_AND_STREAMS } from "./broker/share-and-streams.ts";
import { TLS } from "./broker/tls.ts";
import { TOPICS } from "./broker/topics.ts";
import { TRANSACTIONS } from "./broker/transactions.ts";
import { VITRINE } from "./broker/vitrine.ts";

export const BROKER_CONFIGS: readonly ConfigDef[] = [
  ...IDENTITY,
  ...TOPICS,
  ...LOG,
  ...REPLICATION,
  ...CLUSTER,
  ...CONNECTIONS,
  ...COORDINATORS,
  ...SHARE_AND_STREAMS,
  ...TRANSACTIONS,
  ...QUOTAS_AND_METRICS,
  ...TLS,
  ...SASL,
  ...REMOTE_STORAGE,
].sort((a, b) => (a.name < b.name ? -1 : 1));

const byName = new Map([...BROKER_CONFIGS, ...VITRINE].map((def) => [def.name, def]));

export const brokerConfigNames = (): Iterable<string> => byName.keys();

/** The definition of a broker setting, or undefined for an unknown name. */
export function brokerConfigDef(name: string): ConfigDef | undefined {
  return byName.get(name);
}

/** The definition of the security setting that `listener.name.NAME[.MECHANISM].SETTING` overrides, if it is one. */
export function overriddenConfigDef(name: string): ConfigDef | undefined {
  const setting = /^listener\.name\..+\.((?:ssl|sasl|connections?)\..+)$/.exec(name)?.[1] ?? "";
  return /^(?:ssl|sasl)\.|\.(?:reauth|authentication\.delay)\.ms$/.test(setting) ? byName.get(setting) : undefined;
}

/** Whether a setting applies only to the whole cluster, not to a single broker. */
export function isClusterWide(name: string): boolean {
  return VITRINE.some((def) => def.name === name);
}

/**
 * A fallback for an unset broker setting, such as `log.retention.hours` for `log.retention.ms`, with its unit
 * conversion factor.
 */
export interface Fallback {
  readonly name: string;
  readonly factor: number;
}

const FALLBACKS = new Map<string, readonly Fallback[]>([
  [
    "log.retention.ms",
    [
      { name: "log.retention.minutes", factor: 60_000 },
      { name: "log.retention.hours", factor: 3_600_000 },
    ],
  ],
  ["log.roll.ms", [{ name: "log.roll.hours", factor: 3_600_000 }]],
  ["log.roll.jitter.ms", [{ name: "log.roll.jitter.hours", factor: 3_600_000 }]],
  ["log.dirs", [{ name: "log.dir", factor: 1 }]],
]);

/** In order of precedence. */
export function fallbacksOf(name: string): readonly Fallback[] {
  return FALLBACKS.get(name) ?? [];
}
