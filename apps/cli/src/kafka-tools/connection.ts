/** Reads a tool's client properties, and connects to a cluster that may still be starting. */
import { readFileSync } from "node:fs";
import { errorMessageOf } from "@vitrine/core";
import { Admin, Backoff } from "@vitrine/kafka-client";
import {
  clientPropertiesOf,
  type KafkaEngine,
  openKafkaEngine,
  parseServers,
} from "@vitrine/kafka-client/network-engine";
import { CommandError } from "@vitrine/app-server/command-error";
import { readPropertiesFile } from "@vitrine/app-server/properties-file";
import { type Arguments, parseInteger } from "./arguments.ts";

export const CONNECTION_OPTIONS = ["bootstrap-server HOST:PORT,...", "command-config FILE"];

export type Properties = ReadonlyMap<string, string>;

export interface ConnectOptions {
  /** For a tool that has read them already, because the file may be a pipe. */
  readonly properties?: Properties;
  readonly clientId?: string;
  /** Default: `default.api.timeout.ms`. With 0, there is one attempt. */
  readonly timeoutMs?: number | undefined;
  /** The number of live brokers to wait for. Default: 1. With 0, the bootstrap server's response is enough. */
  readonly brokers?: number;
  /** Also retries failed logins, because the user may not have been created yet. */
  readonly retriesLogin?: boolean;
}

/** Kafka's default for `default.api.timeout.ms` and `max.block.ms`. */
export const API_TIMEOUT_MS = 60_000;
/** Each server gets this long to respond, even if less time remains. */
const ATTEMPT_MS = 5_000;
const LOGIN_FAILURE = /: (?:authentication failed at|the certificate of) /;

/** The entries of the file that one option names, overridden by the `key=value` pairs of another. */
export function readProperties(args: Arguments, fileOption = "command-config", pairOption = "command-property") {
  const file = readPropertiesFile(args.get(fileOption) ?? null, "the properties");
  if (!file.ok) throw new CommandError(file.message);
  return new Map([...file.value, ...args.pairs(pairOption)]);
}

export function integerProperty(properties: Properties, name: string): number | undefined {
  const value = properties.get(name);
  return value === undefined ? undefined : parseInteger(name, value, 0);
}

export async function openEngine(
  args: Arguments,
  options: ConnectOptions,
  warn: (message: string) => void,
): Promise<KafkaEngine> {
  const { properties = readProperties(args), clientId = "adminclient-1", brokers = 1, retriesLogin = false } = options;
  const { timeoutMs = integerProperty(properties, "default.api.timeout.ms") ?? API_TIMEOUT_MS } = options;
  const bootstrap = parseBootstrap(
    args.get("bootstrap-server") ?? properties.get("bootstrap.servers") ?? args.required("bootstrap-server"),
  );
  const security = clientPropertiesOf(await withJaasFile(properties));
  if (!security.ok) throw new CommandError(security.message);
  const backoff = new Backoff({ timeoutMs, backoffMs: 100, backoffMaxMs: 500 });
  for (let isFirst = true; ; isFirst = false) {
    let engine: KafkaEngine | undefined;
    try {
      const signal = AbortSignal.timeout(ATTEMPT_MS * (bootstrap.length + 1));
      engine = await openKafkaEngine({ bootstrap, clientId, ...security.value }, signal);
      if (brokers > 0) await checkBrokers(engine, brokers);
      return engine;
    } catch (error) {
      engine?.close();
      const reason = errorMessageOf(error);
      if ((LOGIN_FAILURE.test(reason) && !retriesLogin) || !(await backoff.wait()))
        throw new CommandError(`The cluster is not available: ${reason}.`);
      if (isFirst) warn(`Waiting for the cluster: ${reason}.`);
    }
  }
}

/** A health check inherits the broker's `KAFKA_OPTS`, whose JAAS file may have the tool's credentials. */
async function withJaasFile(properties: Properties): Promise<Properties> {
  const usesSasl = /^SASL_/i.test(properties.get("security.protocol") ?? "");
  if (!usesSasl || properties.has("sasl.jaas.config") || properties.has("sasl.username")) return properties;
  const { clientJaasEntry } = await import("@vitrine/app-server/jaas-file");
  try {
    const entry = clientJaasEntry(process.env["KAFKA_OPTS"] ?? "", (path) => readFileSync(path, "utf8"));
    return entry === undefined ? properties : new Map(properties).set("sasl.jaas.config", entry);
  } catch (error) {
    throw new CommandError(`Cannot read the JAAS file in KAFKA_OPTS: ${errorMessageOf(error)}.`);
  }
}

/** Java also accepts any listener name as a prefix, empty entries, and `:9092` for the local host. */
function parseBootstrap(text: string) {
  const entries = text.split(",").map((entry) =>
    entry
      .trim()
      .replace(/^[\w.-]*:\/\//, "")
      .replace(/^:/, "localhost:"),
  );
  const servers = parseServers(entries.filter(Boolean).join());
  if (servers === null) throw new CommandError(`--bootstrap-server must be host:9092,host:9093, not '${text}'.`);
  return servers;
}

/** Clients cannot use a cluster whose bootstrap server responds while no advertised address does. */
async function checkBrokers(engine: KafkaEngine, expected: number): Promise<void> {
  const admin = new Admin(engine);
  const known = engine.brokers();
  await Promise.any(known.map(({ id }) => admin.apiVersions(id, ATTEMPT_MS))).catch(() => {
    const addresses = known.map(({ host, kafkaPort }) => `${host}:${kafkaPort}`).join(", ");
    throw new Error(`no broker responds at its advertised address (${addresses}); check advertised.listeners`);
  });
  const count = engine.brokers().filter(({ fenced }) => !fenced).length;
  if (count < expected) throw new Error(`expected ${expected} brokers, but found only ${count}`);
}
