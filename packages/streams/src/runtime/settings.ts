/** Validates a `StreamsConfig` and applies its defaults. */
import { resolve } from "node:path";
import { inspect } from "node:util";
import { closest } from "@vitrine/core";
import { clientPropertiesOf, type KafkaEngineOptions, parseServers } from "@vitrine/kafka-client/network-engine";
import type { StreamsConfig } from "../api/config.ts";
import { TopologyError } from "../api/errors.ts";
import { defaultStateDir } from "../state/state-directory.ts";

interface Rule {
  readonly expected: string;
  readonly accepts: (value: unknown) => boolean;
}

const INT32_MAX = 2 ** 31 - 1;

const integer = (min: number, max = INT32_MAX): Rule => ({
  expected: `an integer from ${min} to ${max}`,
  accepts: (value) => Number.isInteger(value) && (value as number) >= min && (value as number) <= max,
});
const oneOf = (...values: string[]): Rule => ({
  expected: `one of ${values.map((value) => `"${value}"`).join(", ")}`,
  accepts: (value) => values.includes(value as string),
});
const either = (a: Rule, b: Rule): Rule => ({
  expected: `${a.expected}, or ${b.expected}`,
  accepts: (value) => a.accepts(value) || b.accepts(value),
});
const TEXT: Rule = { expected: "a non-empty string", accepts: (value) => typeof value === "string" && value !== "" };
const NAME: Rule = {
  expected: "1 to 249 of the characters a-z A-Z 0-9 . _ -, other than . and ..",
  accepts: (value) => typeof value === "string" && /^(?!\.\.?$)[\w.-]{1,249}$/.test(value),
};
const FUNCTION: Rule = { expected: "a function", accepts: (value) => typeof value === "function" };
const HANDLER = either(oneOf("fail", "skip", "dead-letter"), FUNCTION);

const RULES = new Map(
  Object.entries({
    applicationId: NAME,
    bootstrapServers: either(TEXT, { expected: "an array of them", accepts: Array.isArray }),
    clientId: NAME,
    clientProperties: {
      expected: "a plain object of strings",
      accepts: (value) =>
        Object.prototype.toString.call(value) === "[object Object]" &&
        Object.values(value as object).every((item) => typeof item === "string"),
    },
    stateDir: TEXT,
    processingGuarantee: oneOf("at_least_once", "exactly_once_v2"),
    commitIntervalMs: integer(0),
    numStandbyReplicas: integer(0),
    acceptableRecoveryLag: integer(0, Number.MAX_SAFE_INTEGER),
    maxWarmupReplicas: integer(1),
    replicationFactor: either(integer(1, 32_767), { expected: "-1", accepts: (value) => value === -1 }),
    autoOffsetReset: oneOf("earliest", "latest", "none"),
    checkKeyPartitions: { expected: "a boolean", accepts: (value) => typeof value === "boolean" },
    sessionTimeoutMs: integer(100),
    transactionTimeoutMs: integer(100),
    compressionType: oneOf("none", "gzip", "snappy", "lz4", "zstd"),
    groupInstanceId: NAME,
    applicationServer: TEXT,
    applicationServerListenHost: TEXT,
    applicationServerSecret: TEXT,
    applicationServerTls: { expected: "an object", accepts: (value) => typeof value === "object" && value !== null },
    stateCleanupDelayMs: integer(0, Number.MAX_SAFE_INTEGER),
    repartitionPurgeIntervalMs: integer(1),
    statusIntervalMs: integer(0),
    logger: FUNCTION,
    deserializationExceptionHandler: HANDLER,
    processingExceptionHandler: HANDLER,
    productionExceptionHandler: HANDLER,
    deadLetterQueueTopic: NAME,
    statestoreCacheMaxBytes: integer(0, Number.MAX_SAFE_INTEGER),
    maxTaskIdleMs: integer(-1, Number.MAX_SAFE_INTEGER),
    idleTimeoutMs: integer(1, Number.MAX_SAFE_INTEGER),
    maxTimestampAheadMs: integer(0, Number.MAX_SAFE_INTEGER),
    timeFollows: oneOf("sources", "records"),
    lateRecordTopic: NAME,
    lateRecordMapper: FUNCTION,
  } satisfies Record<keyof StreamsConfig, Rule>),
);

const TRANSACTION_TIMEOUT_MS = 10_000;
const BACKLOG_COMMIT_INTERVAL_MS = 1_000;
const DEFAULTS = {
  processingGuarantee: "exactly_once_v2",
  replicationFactor: -1,
  autoOffsetReset: "earliest",
  sessionTimeoutMs: 15_000,
  compressionType: "none",
  stateCleanupDelayMs: 600_000,
  repartitionPurgeIntervalMs: 30_000,
  statusIntervalMs: 2_000,
  statestoreCacheMaxBytes: 10 << 20,
  maxTimestampAheadMs: 0,
} satisfies Partial<StreamsConfig>;

/** Settings of other Kafka libraries that are named or nested differently here. */
const HINTS = new Map([
  ["brokers", "did you mean bootstrapServers?"],
  ["groupId", "did you mean applicationId?"],
  ["compression", "did you mean compressionType?"],
  ["numStreamThreads", "an instance has one thread; start more processes instead"],
  ["defaultKeySerde", "pass it to new StreamsBuilder()"],
  ["defaultValueSerde", "pass it to new StreamsBuilder()"],
]);
const SECRET_SETTINGS = new Set(["clientProperties", "applicationServerSecret", "applicationServerTls"]);
const SECURITY_PROPERTY = /^(security\.protocol$|(ssl|sasl|https)\b)/;

export type Settings = StreamsConfig &
  Required<Pick<StreamsConfig, keyof typeof DEFAULTS | "stateDir" | "commitIntervalMs" | "transactionTimeoutMs">> & {
    readonly isExactlyOnce: boolean;
    /** The longest interval while the instance is behind (SU25). */
    readonly commitIntervalMaxMs: number;
  };

export function settingsOf(config: StreamsConfig): Settings {
  const given = new Map<string, unknown>(Object.entries(config ?? {}).filter(([, value]) => value !== undefined));
  for (const [name, value] of given) {
    const rule = RULES.get(name);
    if (rule === undefined) throw new TopologyError(`unknown setting ${name}; ${hintFor(name)}`);
    const shown = SECRET_SETTINGS.has(name) ? "" : `; got ${inspect(value)}`;
    if (!rule.accepts(value)) throw new TopologyError(`setting ${name} must be ${rule.expected}${shown}`);
  }
  for (const name of ["applicationId", "bootstrapServers"])
    if (!given.has(name)) throw new TopologyError(`setting ${name} is required`);
  const valid = { ...DEFAULTS, ...Object.fromEntries(given) } as Settings;
  const isExactlyOnce = valid.processingGuarantee === "exactly_once_v2";
  const { commitIntervalMs = isExactlyOnce ? 100 : 1_000, stateDir = defaultStateDir() } = config;
  // A transaction lasts for one commit interval, and then needs time to commit.
  const { transactionTimeoutMs = Math.min(Math.max(TRANSACTION_TIMEOUT_MS, 2 * commitIntervalMs), INT32_MAX) } = config;
  if (isExactlyOnce && commitIntervalMs >= transactionTimeoutMs)
    throw new TopologyError(
      `commitIntervalMs (${commitIntervalMs}) must be less than transactionTimeoutMs (${transactionTimeoutMs})`,
    );
  const commitIntervalMaxMs =
    config.commitIntervalMs ?? Math.min(BACKLOG_COMMIT_INTERVAL_MS, transactionTimeoutMs / 10);
  const timing = { commitIntervalMs, commitIntervalMaxMs, transactionTimeoutMs };
  return { ...valid, isExactlyOnce, ...timing, stateDir: resolve(stateDir) };
}

/** Reads the certificate files that the client properties name. */
export function connectionOf(config: StreamsConfig): KafkaEngineOptions {
  const { bootstrapServers, clientProperties = {}, clientId = config.applicationId } = config;
  const servers = [bootstrapServers].flat().join(",");
  const bootstrap = parseServers(servers);
  if (bootstrap === null)
    throw new TopologyError(`setting bootstrapServers must list HOST:PORT addresses; got ${inspect(servers)}`);
  const unknown = Object.keys(clientProperties).find((name) => !SECURITY_PROPERTY.test(name));
  if (unknown !== undefined) {
    const near = closest(unknown, ["security.protocol", ...RULES.keys()]);
    throw new TopologyError(
      `clientProperties accepts only security.protocol, ssl.* and sasl.*; got ${unknown}` +
        (near === undefined ? "" : `; did you mean the setting ${near}?`),
    );
  }
  const read = clientPropertiesOf(new Map(Object.entries(clientProperties)));
  if (!read.ok) throw new TopologyError(`invalid clientProperties: ${read.message}`);
  return { bootstrap, clientId, ...read.value };
}

function hintFor(name: string): string {
  if (SECURITY_PROPERTY.test(name)) return "TLS and SASL are set in clientProperties, with Java's property names";
  const near = closest(name, RULES.keys());
  if (near !== undefined) return `did you mean ${near}?`;
  return HINTS.get(name) ?? `the settings are ${[...RULES.keys()].join(", ")}`;
}
