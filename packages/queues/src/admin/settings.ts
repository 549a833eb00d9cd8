/** Queue settings are group configs. This file converts, reads and writes them. */
import { type ChangeQueueBody, problemOf, type QueueSettings, throwProblem } from "@vitrine/api";
import { type Admin, type Config, type ConfigChanges, KafkaError, pollUntil, waitAtMost } from "@vitrine/kafka-client";

export const CONFIG_OF = {
  lock_ms: "share.record.lock.duration.ms",
  max_deliveries: "share.delivery.count.limit",
  max_in_flight: "share.partition.max.record.locks",
  backoff_ms: "vitrine.share.backoff.ms",
  backoff_max_ms: "vitrine.share.backoff.max.ms",
  dead_letter_topic: "errors.deadletterqueue.topic.name",
  paused: "vitrine.share.paused",
} as const satisfies Record<keyof QueueSettings, string>;
const FIELDS = Object.keys(CONFIG_OF) as (keyof QueueSettings)[];
/** The broker configs `group.share.min.*` and `group.share.max.*` bound these. */
const BOUNDED_FIELDS = ["lock_ms", "max_deliveries", "max_in_flight"] as const;
/** On Vitrine's brokers, this config takes precedence and has wider bounds. */
const overrideOf = (name: string) => `vitrine.${name}`;
const OVERRIDES = BOUNDED_FIELDS.map((field) => overrideOf(CONFIG_OF[field]));
export const COPY_RECORD = "errors.deadletterqueue.copy.record.enable";
/** Unlike Kafka's defaults, these deliver every committed record and no other. */
const CREATION_DEFAULTS: ConfigChanges = [
  ["share.auto.offset.reset", "earliest"],
  ["share.isolation.level", "read_committed"],
];
/** Nine retries, after 1 s to 256 s: a job outlasts an outage of eight minutes. */
const RETRY_DEFAULTS: ConfigChanges = [
  [CONFIG_OF.backoff_ms, "1000"],
  [CONFIG_OF.max_deliveries, "10"],
];
export const QUEUE_CONFIGS = [
  ...OVERRIDES,
  ...Object.values(CONFIG_OF),
  COPY_RECORD,
  ...CREATION_DEFAULTS.map(([name]) => name),
];

/** The brokers describe Vitrine's own group configs only if they are set. */
const BACKOFF_MAX_DEFAULT_MS = 900_000;
const PROPAGATION_MS = 3_000;

export function readConfigs(admin: Admin, queue: string): Promise<Config[]> {
  return admin.describeConfigs({ type: "group", name: queue }, { names: QUEUE_CONFIGS });
}

export function settingsOf(configs: readonly Config[]): QueueSettings {
  const values = new Map(configs.map(({ name, value }) => [name, value]));
  const valueOf = (field: keyof QueueSettings) =>
    values.get(overrideOf(CONFIG_OF[field])) ?? values.get(CONFIG_OF[field]);
  return {
    lock_ms: Number(valueOf("lock_ms") ?? 30_000),
    max_deliveries: Number(valueOf("max_deliveries") ?? 5),
    max_in_flight: Number(valueOf("max_in_flight") ?? 2_000),
    backoff_ms: Number(valueOf("backoff_ms") ?? 0),
    backoff_max_ms: Number(valueOf("backoff_max_ms") ?? BACKOFF_MAX_DEFAULT_MS),
    dead_letter_topic: valueOf("dead_letter_topic") || null,
    paused: valueOf("paused")?.trim().toLowerCase() === "true",
  };
}

export function changesOf(settings: ChangeQueueBody): ConfigChanges {
  const changes = new Map<string, string | null>();
  for (const field of FIELDS) {
    const value = settings[field];
    if (value !== undefined) changes.set(CONFIG_OF[field], value === null ? null : String(value));
  }
  // A dead letter without its record could not be redriven.
  if (settings.dead_letter_topic !== undefined)
    changes.set(COPY_RECORD, settings.dead_letter_topic === null ? null : "true");
  return [...changes];
}

/** The creation defaults for which the group has no config of its own. */
export function missingDefaults({ engine }: Admin, configs: readonly Config[]): ConfigChanges {
  const own = ownConfigs(configs);
  const missing = CREATION_DEFAULTS.filter(([name]) => !own.has(name));
  // A queue whose topic is created again keeps its settings, and Apache Kafka has no backoff.
  if (missing.length === 0 || !engine.extensions.has("queues")) return missing;
  const configured = new Set(configs.filter(({ source }) => source !== "DEFAULT_CONFIG").map(({ name }) => name));
  return [...missing, ...RETRY_DEFAULTS.filter(([name]) => !configured.has(name) && !own.has(overrideOf(name)))];
}

/** Moves the values that Kafka's configs reject to their overrides. The others stay where Kafka's tools find them. */
export async function withOverrides(admin: Admin, queue: string, changes: ConfigChanges): Promise<ConfigChanges> {
  const bounded = changes.filter(([name, value]) => value !== null && OVERRIDES.includes(overrideOf(name)));
  if (bounded.length === 0) return changes;
  const errorPrefix = `the settings of queue ${queue} cannot be changed`;
  const result = new Map(changes);
  const isValid = (change: ConfigChanges[number]) =>
    admin.alterConfigs([{ type: "group", name: queue, changes: [change], errorPrefix }], { validateOnly: true }).then(
      () => true,
      (error: unknown) => {
        if (error instanceof KafkaError && error.failure.error === "INVALID_CONFIG") return false;
        throw error;
      },
    );
  for (const [name, value] of bounded) {
    if (await isValid([name, value])) result.set(overrideOf(name), null);
    else result.set(name, null).set(overrideOf(name), value);
  }
  return [...result];
}

/** The changes that remove every queue config of the group. */
export function removals(configs: readonly Config[]): ConfigChanges {
  return Array.from(ownConfigs(configs).keys(), (name) => [name, null]);
}

function ownConfigs(configs: readonly Config[]): Map<string, string | null> {
  const own = configs.filter(({ source }) => source === "DYNAMIC_GROUP_CONFIG");
  return new Map(own.map(({ name, value }) => [name, value]));
}

/** Returns once the reachable brokers apply the changes, so that a queue delivers nothing after it was paused (QU4). */
export async function writeConfigs(
  admin: Admin,
  queue: string,
  changes: ConfigChanges,
  { validateOnly = false } = {},
): Promise<void> {
  if (changes.length === 0) return;
  const errorPrefix = `the settings of queue ${queue} cannot be changed`;
  await admin
    .alterConfigs([{ type: "group", name: queue, changes, errorPrefix }], { validateOnly })
    .catch(explainBounds);
  if (validateOnly) return;
  const isApplied = async (node: number) => {
    const names = changes.map(([name]) => name);
    const own = ownConfigs(await admin.describeConfigs({ type: "group", name: queue }, { names, node }));
    return changes.every(([name, value]) => (own.get(name) ?? null) === value) || null;
  };
  const brokers = admin.engine.brokers().filter(({ fenced }) => !fenced);
  const polls = brokers.map(({ id }) => pollUntil(() => isApplied(id), { timeoutMs: PROPAGATION_MS }));
  await waitAtMost(PROPAGATION_MS, Promise.allSettled(polls));
}

function explainBounds(error: unknown): never {
  if (!(error instanceof KafkaError) || error.failure.error !== "INVALID_CONFIG") throw error;
  const { message } = error.failure;
  const field = BOUNDED_FIELDS.find((name) => message.includes(CONFIG_OF[name]));
  if (field === undefined) throw error;
  const suffix = CONFIG_OF[field].slice("share.".length);
  const perJob = field === "lock_ms" ? "; a receive can request any lock duration with ?lock_ms=" : "";
  return throwProblem({
    ...problemOf(error.failure),
    status: 422,
    hint: message.includes(overrideOf(CONFIG_OF[field]))
      ? "use a value within the range"
      : `the broker settings group.share.min.${suffix} and group.share.max.${suffix} bound ${field}${perJob}`,
    errors: [{ pointer: `/${field}`, detail: message }],
  });
}
