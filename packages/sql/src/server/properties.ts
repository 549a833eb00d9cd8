/** The properties of queries and of the server, by ksqlDB's names. */
import { closest } from "@vitrine/core";
import type { StreamsConfig } from "@vitrine/streams";
import type { PropertyList } from "../catalog/command.ts";
import type { FormatName } from "../catalog/definitions.ts";
import { type Position, SqlError } from "../language/errors.ts";
import type { PlanSettings } from "../planner/layout.ts";
import type { PropertySummary } from "./results.ts";

interface Rule {
  readonly expected: string;
  /** The value in its normal form; undefined if it is invalid. */
  readonly parse: (text: string) => string | undefined;
}

const oneOf = (...values: string[]): Rule => ({
  expected: `one of ${values.join(", ")}`,
  parse: (text) => values.find((value) => value.toLowerCase() === text.toLowerCase()),
});
const integer = (min: number, max = 2 ** 31 - 1): Rule => ({
  expected: `an integer from ${min} to ${max}`,
  parse: (text) => (/^-?\d+$/.test(text) && +text >= min && +text <= max ? String(+text) : undefined),
});
const matching = (pattern: RegExp, expected: string): Rule => ({
  expected,
  parse: (text) => (pattern.test(text) ? text : undefined),
});
const BOOLEAN = oneOf("true", "false");
const FORMAT = oneOf("JSON", "JSON_SR", "AVRO", "PROTOBUF", "PROTOBUF_NOSR", "DELIMITED", "KAFKA", "NONE");
const CACHE_BYTES_MAX = 1 << 30;

/** The rule and the default. An empty default means that the property is not set. */
const QUERY_PROPERTIES = {
  "auto.offset.reset": [oneOf("earliest", "latest"), "latest"],
  "accept.incomplete.results": [BOOLEAN, "false"],
  "statestore.cache.max.bytes": [integer(0, CACHE_BYTES_MAX), "10000000"],
  "commit.interval.ms": [integer(0), ""],
  "processing.guarantee": [oneOf("at_least_once", "exactly_once_v2", "exactly_once"), ""],
  "max.task.idle.ms": [integer(-1), "0"],
  "num.standby.replicas": [integer(0, 100), "0"],
  "replication.factor": [matching(/^(?:-1|[1-9]\d{0,3})$/, "a positive integer, or -1 for the broker's default"), "-1"],
  "compression.type": [oneOf("none", "gzip", "snappy", "lz4", "zstd"), "none"],
  "session.timeout.ms": [integer(100), "15000"],
  "transaction.timeout.ms": [integer(100), "10000"],
  "idle.timeout.ms": [integer(1), ""],
  "max.timestamp.ahead.ms": [integer(0, Number.MAX_SAFE_INTEGER), "0"],
  "late.record.topic": [matching(/^[\w.-]{0,249}$/, "a topic name"), ""],
  "ksql.persistence.default.format.key": [FORMAT, "KAFKA"],
  "ksql.persistence.default.format.value": [FORMAT, ""],
  "ksql.persistence.wrap.single.values": [BOOLEAN, "true"],
  "ksql.output.topic.name.prefix": [matching(/^[\w.-]{0,200}$/, "valid in a topic name"), ""],
  "ksql.functions.collect_list.limit": [integer(0), ""],
  "ksql.functions.collect_set.limit": [integer(0), ""],
  "ksql.fail.on.deserialization.error": [BOOLEAN, "false"],
  "ksql.fail.on.production.error": [BOOLEAN, "false"],
  "ksql.create.or.replace.enabled": [BOOLEAN, "true"],
  "ksql.variable.substitution.enable": [BOOLEAN, "true"],
} as const;

/** A session cannot override these. */
const SERVER_PROPERTIES = {
  "ksql.query.persistent.active.limit": [integer(0), "100"],
  "ksql.max.push.queries": [integer(0), "100"],
  "ksql.query.pull.max.concurrent.requests": [integer(0), "1000"],
  "ksql.properties.overrides.denylist": [matching(/^[\w.,\s-]*$/, "a list of property names"), ""],
} as const;

type PropertyName = keyof typeof QUERY_PROPERTIES | keyof typeof SERVER_PROPERTIES;

const PROPERTIES = new Map<string, readonly [Rule, string]>(
  Object.entries({ ...QUERY_PROPERTIES, ...SERVER_PROPERTIES }),
);

const ALIASES = new Map<string, PropertyName>([
  ["cache.max.bytes.buffering", "statestore.cache.max.bytes"],
  ["ksql.internal.topic.replicas", "replication.factor"],
]);

/** Tuning and feature switches of ksqlDB and the Java clients, and `sql.semantics`, which scripts and plans have. */
const IGNORED = new Set(
  `num.stream.threads buffered.records.per.partition task.timeout.ms topology.optimization poll.ms client.id acks
  linger.ms batch.size buffer.memory retries retry.backoff.ms max.block.ms max.request.size delivery.timeout.ms
  request.timeout.ms enable.idempotence max.poll.records max.poll.interval.ms heartbeat.interval.ms fetch.min.bytes
  fetch.max.bytes fetch.max.wait.ms max.partition.fetch.bytes metadata.max.age.ms metrics.recording.level
  ksql.query.pull.table.scan.enabled ksql.query.pull.interpreter.enabled ksql.query.pull.enable.standby.reads
  ksql.query.pull.max.allowed.offset.lag ksql.query.pull.stream.enabled ksql.query.pull.range.scan.enabled
  ksql.query.pull.limit.clause.enabled ksql.query.push.v2.enabled ksql.suppress.enabled ksql.headers.columns.enabled
  ksql.runtime.feature.shared.enabled ksql.source.table.materialization.enabled sql.semantics`.split(/\s+/),
);

/** They are options of the server process. */
const FIXED = /^(?:bootstrap\.servers|state\.dir|listeners|ksql\.(?:service\.id|schema\.registry\.url|connect\.url))$/;

function normalName(name: string): string {
  const bare = name.replace(/^(?:ksql\.streams\.)?(?:(?:main\.)?consumer\.|producer\.)?/, "");
  return ALIASES.get(bare) ?? bare;
}

/** Returns a warning if the property has no effect. A null value checks only the name. */
export function checkProperty(written: string, value: string | null, at?: Position): string | null {
  const name = normalName(written);
  if (IGNORED.has(name)) return `property ${written} has no effect in Vitrine`;
  const reject = (reason: string) => new SqlError(reason, at, at === undefined ? "badRequest" : "badStatement");
  if (FIXED.test(name)) throw reject(`property ${written} cannot be set here; it is an option of the server`);
  const [rule] = PROPERTIES.get(name) ?? [];
  if (rule === undefined) {
    const near = closest(name, [...PROPERTIES.keys(), ...ALIASES.keys()]);
    throw reject(`unknown property ${written}; ${near ? `did you mean ${near}?` : "SHOW PROPERTIES lists them"}`);
  }
  if (value !== null && rule.parse(value.trim()) === undefined)
    throw reject(`property ${written} must be ${rule.expected}; got '${value}'`);
  return null;
}

/** Removes the property in every spelling. */
export function unsetProperty(properties: Map<string, string>, name: string): void {
  for (const written of properties.keys()) if (normalName(written) === normalName(name)) properties.delete(written);
}

type Origin = PropertySummary["origin"];

/** The values in effect: a session's, then those of ALTER SYSTEM, then the server's, then the defaults. */
export class Properties {
  readonly #values: ReadonlyMap<string, { readonly value: string; readonly origin: Origin }>;

  constructor(values: ReadonlyMap<string, { readonly value: string; readonly origin: Origin }> = new Map()) {
    this.#values = values;
  }

  /** Skips what `checkProperty` would ignore or reject. */
  with(origin: Origin, overrides: Iterable<readonly [string, string]>): Properties {
    const values = new Map(this.#values);
    for (const [written, text] of overrides) {
      const name = normalName(written);
      const value = PROPERTIES.get(name)?.[0].parse(text.trim());
      if (value !== undefined) values.set(name, { value, origin });
    }
    return new Properties(values);
  }

  /** Replaces the defaults of the properties that are not set. */
  withDefaults(defaults: PropertyList): Properties {
    return this.with(
      "default",
      defaults.filter(([name]) => !this.isSet(name)),
    );
  }

  /** Whether a session, ALTER SYSTEM or the server's file has set it. */
  isSet(name: string): boolean {
    return (this.#values.get(name)?.origin ?? "default") !== "default";
  }

  /** Like `checkProperty`, for a session. */
  checkOverride(written: string, value: string | null, at?: Position): string | null {
    const warning = checkProperty(written, value, at);
    if (this.#isEditable(normalName(written))) return warning;
    throw new SqlError(
      `a session cannot set property ${written}; an administrator can use ALTER SYSTEM`,
      at,
      "badRequest",
    );
  }

  text(name: PropertyName): string {
    return this.#values.get(name)?.value ?? PROPERTIES.get(name)![1];
  }

  /** Undefined if it is not set. */
  number(name: PropertyName): number | undefined {
    const text = this.text(name);
    return text === "" ? undefined : Number(text);
  }

  isOn(name: PropertyName): boolean {
    return this.text(name) === "true";
  }

  list(): PropertySummary[] {
    return Array.from(PROPERTIES, ([name, [, value]]) => ({
      name: name.startsWith("ksql.") ? name : `ksql.streams.${name}`,
      ...(this.#values.get(name) ?? { value, origin: "default" as const }),
      isEditable: this.#isEditable(name),
    }));
  }

  #isEditable(name: string): boolean {
    const denied = this.text("ksql.properties.overrides.denylist").split(",");
    return !Object.hasOwn(SERVER_PROPERTIES, name) && !denied.some((entry) => normalName(entry.trim()) === name);
  }
}

/** Cached results are written at a commit. With this default, those of two chained queries take about a second. */
const COMMIT_INTERVAL_MS = 500;
export const EXACTLY_ONCE_COMMIT_INTERVAL_MS = 100;

export function usesTransactions(properties: Properties): boolean {
  return properties.text("processing.guarantee").startsWith("exactly_once");
}

export function streamsSettingsOf(properties: Properties) {
  const isExactlyOnce = usesTransactions(properties);
  const idleTimeoutMs = properties.number("idle.timeout.ms");
  return {
    processingGuarantee: isExactlyOnce ? "exactly_once_v2" : "at_least_once",
    commitIntervalMs:
      properties.number("commit.interval.ms") ?? (isExactlyOnce ? EXACTLY_ONCE_COMMIT_INTERVAL_MS : COMMIT_INTERVAL_MS),
    statestoreCacheMaxBytes: properties.number("statestore.cache.max.bytes")!,
    maxTaskIdleMs: properties.number("max.task.idle.ms")!,
    maxTimestampAheadMs: properties.number("max.timestamp.ahead.ms")!,
    numStandbyReplicas: properties.number("num.standby.replicas")!,
    replicationFactor: properties.number("replication.factor")!,
    compressionType: properties.text("compression.type") as NonNullable<StreamsConfig["compressionType"]>,
    sessionTimeoutMs: properties.number("session.timeout.ms")!,
    transactionTimeoutMs: properties.number("transaction.timeout.ms")!,
    ...(idleTimeoutMs === undefined ? {} : { idleTimeoutMs }),
  } satisfies Partial<StreamsConfig>;
}

/** Omits a commit interval that is Streams' own default, because only then does Streams lengthen it for a backlog. */
export function applicationSettingsOf(properties: Properties): Partial<StreamsConfig> {
  const { commitIntervalMs, ...settings } = streamsSettingsOf(properties);
  const isDefault =
    usesTransactions(properties) &&
    commitIntervalMs === EXACTLY_ONCE_COMMIT_INTERVAL_MS &&
    !properties.isSet("commit.interval.ms");
  return isDefault ? settings : { ...settings, commitIntervalMs };
}

export function planSettingsOf(properties: Properties): PlanSettings {
  return {
    defaultKeyFormat: properties.text("ksql.persistence.default.format.key") as FormatName,
    defaultValueFormat: (properties.text("ksql.persistence.default.format.value") as FormatName | "") || undefined,
    wrapSingleValues: properties.isOn("ksql.persistence.wrap.single.values"),
    topicPrefix: properties.text("ksql.output.topic.name.prefix"),
  };
}
