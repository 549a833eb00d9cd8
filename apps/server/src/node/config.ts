/** Parses a node's configuration: a JSON file of Kafka properties, overridden by environment variables. No I/O. */
import { hostname } from "node:os";
import { dirname, resolve } from "node:path";
import { readOriginRule, readPathPrefix } from "@vitrine/api";
import { hasNoEffect, parseStaticProperties } from "@vitrine/broker";
import type { HostPort, PeerEndpoint, Roles } from "@vitrine/broker";
import { closest } from "@vitrine/core";
import { brokerConfigNames } from "@vitrine/metadata";
import { type Outcome, failure } from "../outcome.ts";
import { ListenerSettingError } from "./listener-settings.ts";
import { type NodeListeners, nodeListeners } from "./node-listeners.ts";
import { NODE_SETTINGS } from "./node-settings.ts";
import { itemsOf } from "./security/protocols.ts";
import { PROVIDER_SETTINGS } from "./security/provider-settings.ts";
import { isSettingVariable, settingOf, variableOf } from "./setting-variables.ts";

export interface NodeConfig extends NodeListeners {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly roles: Roles;
  readonly voters: readonly PeerEndpoint[];
  readonly rack: string | null;
  readonly dataDir: string;
  /** `vitrine.durability`: `fsync` before each acknowledgement, or `os` to rely on the page cache as Kafka does. */
  readonly durability: "fsync" | "os";
  /** `vitrine.ephemeral`: the data is deleted on exit, so it is never synced. */
  readonly ephemeral: boolean;
  /** `vitrine.scrub.bytes.per.second`; absent for the store's default. */
  readonly scrubBytesPerSecond?: number;
  /** null: standard output. */
  readonly logFile: string | null;
  readonly logLevel: string;
  /** Text file with the secret, or a cluster.json. */
  readonly secretFile: string;
  /** Host names, besides loopback, that the HTTP API accepts. */
  readonly allowedHosts: readonly string[];
  /** Other origins whose pages may call the HTTP API: `http://localhost:5173`. */
  readonly allowedOrigins: readonly string[];
  /** The path at which a proxy serves the HTTP API: `/kafka`; empty without one. */
  readonly pathPrefix: string;
  /** All settings by name, in Kafka's spelling. */
  readonly properties: ReadonlyMap<string, string>;
}

/** Settings that Kafka does not define. DescribeConfigs never returns them. */
function isOwnName(name: string): boolean {
  return Object.hasOwn(NODE_SETTINGS, name) || PROVIDER_SETTINGS.has(name);
}

/** Settings that Kafka or Vitrine no longer has, and those of common plugins, which existing configurations contain. */
const FOREIGN = new RegExp(
  String.raw`^(?:(?:zookeeper|confluent|config\.providers|kafka\.metrics|metrics\.jmx|password\.encoder)\.|` +
    String.raw`(?:rsm|rlmm)\.config\.|` +
    String.raw`log\.message\.(?:format\.version|downconversion\.enable|timestamp\.difference\.max\.ms)$|` +
    String.raw`(?:(?:advertised\.)?(?:host\.name|port)|inter\.broker\.protocol\.version|reserved\.broker\.max\.id|` +
    String.raw`broker\.id\.generation\.enable|control\.plane\.listener\.name|offsets\.commit\.required\.acks|` +
    String.raw`leader\.imbalance\.per\.broker\.percentage|auto\.include\.jmx\.reporter|vitrine\.quorum\.established|` +
    String.raw`controlled\.shutdown\.(?:max\.retries|retry\.backoff\.ms))$)`,
);

export type ConfigResult =
  | { readonly ok: true; readonly config: NodeConfig }
  | { readonly ok: false; readonly message: string };

/** In a value, stands for the directory of the configuration file, so that the directory can be moved. */
export const CONFIG_DIR = "{config.dir}";

/** Values may be JSON strings, numbers or booleans. */
export function parseConfigFile(
  json: string,
  path: string,
): { readonly ok: true; readonly properties: Map<string, string> } | Extract<ConfigResult, { ok: false }> {
  let parsed: unknown;
  try {
    parsed = JSON.parse(json);
  } catch (error) {
    // Some of V8's messages quote the text, which may contain a password.
    const position = /at position .*/.exec(String(error))?.[0] ?? "check its quotes and commas";
    return { ok: false, message: `${path} is not valid JSON (${position}).` };
  }
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed))
    return { ok: false, message: `${path} must contain one JSON object of settings.` };
  const properties = new Map<string, string>();
  for (const [name, value] of Object.entries(parsed)) {
    if (typeof value === "object")
      return { ok: false, message: `${path}: ${name} must be a string, a number or a boolean.` };
    properties.set(
      name,
      String(value).replaceAll(CONFIG_DIR, () => dirname(resolve(path))),
    );
  }
  return { ok: true, properties };
}

export function parseNodeConfig(
  json: string,
  env: Readonly<Record<string, string | undefined>>,
  path: string,
): ConfigResult {
  const file = parseConfigFile(json, path);
  if (!file.ok) return file;
  const { properties } = file;
  for (const known of [checkSettingNames(properties.keys(), path), checkVariableNames(env)])
    if (!known.ok) return known;
  const fromEnvironment = environmentSettings(env);
  for (const [name, value] of fromEnvironment) properties.set(name, value);
  // An invalid value may come from the environment rather than the file.
  const source = fromEnvironment.size === 0 ? path : `${path} with the environment's VITRINE_SET_ variables`;
  const normalized = parseStaticProperties(properties);
  const built = build(normalized.ok ? normalized.properties : properties, source);
  const fail = (message: string) => {
    // `vitrine host` sets variables itself, so they are not mentioned if the file alone has the same error.
    const alone = fromEnvironment.size === 0 ? null : parseNodeConfig(json, {}, path);
    return alone?.ok === false && alone.message === message.replace(source, () => path) ? alone : invalid(message);
  };
  if (!built.ok) return fail(built.message);
  if (!normalized.ok) return fail(`${source}: ${normalized.message}.`);
  return built;
}

/** `VITRINE_SET_MIN_INSYNC_REPLICAS=2` is `min.insync.replicas=2`; as with Kafka's container images. */
export function environmentSettings(env: Readonly<Record<string, string | undefined>>): Map<string, string> {
  const settings = new Map<string, string>();
  for (const [variable, value] of Object.entries(env)) {
    if (value !== undefined && isSettingVariable(variable)) settings.set(settingOf(variable), value);
  }
  return settings;
}

/** Fails for a `VITRINE_SET_` variable that matches no setting. */
export function checkVariableNames(env: Readonly<Record<string, string | undefined>>): Outcome<void> {
  const unknown = Object.keys(env).find((name) => isSettingVariable(name) && !isKnownSetting(settingOf(name)));
  if (unknown === undefined) return { ok: true, value: undefined };
  const nearest = nearestSetting(settingOf(unknown));
  return failure(unknownSettingMessage(unknown, nearest && variableOf(nearest)));
}

/** Fails for a name in a configuration file that matches no setting. `others`: further valid names. */
export function checkSettingNames(names: Iterable<string>, path: string, others: string[] = []): Outcome<void> {
  const unknown = [...names].find((name) => !isKnownSetting(name) && !others.includes(name));
  if (unknown === undefined) return { ok: true, value: undefined };
  return failure(`${path}: ${unknownSettingMessage(unknown, closest(unknown, others) ?? nearestSetting(unknown))}`);
}

export const unknownSettingMessage = (name: string, nearest: string | undefined): string =>
  `${name} is not a broker setting; ${nearest ? `did you mean ${nearest}?` : "remove it."}`;

export function nearestSetting(name: string): string | undefined {
  const prefix = /^listener\.name\.[^.]+\./.exec(name)?.[0] ?? "";
  const own = [...Object.keys(NODE_SETTINGS), ...PROVIDER_SETTINGS.keys()];
  const nearest = closest(name.slice(prefix.length), [...brokerConfigNames(), ...own]);
  return nearest && prefix + nearest;
}

export function isKnownSetting(name: string): boolean {
  const check = checkSetting(name, "");
  return !check.ok || check.effect !== "unknown";
}

/** `none`: it is only reported. `foreign`: Vitrine has no definition for it. */
export type SettingCheck =
  | { readonly ok: true; readonly effect: "applied" | "none" | "foreign" | "unknown" }
  | { readonly ok: false; readonly message: string };

/** Validates one setting's value, and reports whether a node acts on the setting. */
export function checkSetting(name: string, value: string): SettingCheck {
  const parsed = parseStaticProperties(new Map([[name, value]]));
  if (!parsed.ok) return parsed;
  if (parsed.unknown.length > 0 && !isOwnName(name)) {
    const overridden = /^listener\.name\..+?\.((?:max|num|principal)\..+)/.exec(name)?.[1];
    const isForeign = FOREIGN.test(name) || (overridden !== undefined && isKnownSetting(overridden));
    return { ok: true, effect: isForeign ? "foreign" : "unknown" };
  }
  return { ok: true, effect: hasNoEffect(name) ? "none" : "applied" };
}

function build(properties: ReadonlyMap<string, string>, path: string): ConfigResult {
  const missing = [
    "cluster.id",
    "node.id",
    "process.roles",
    "controller.quorum.voters",
    "listeners",
    "log.dirs",
    "vitrine.cluster.secret.file",
  ].find((name) => !properties.has(name));
  if (missing !== undefined) return invalid(`${path}: ${missing} is missing.`);
  const text = (name: string) => properties.get(name) ?? "";
  const nodeId = Number(text("node.id"));
  if (!Number.isSafeInteger(nodeId) || nodeId < 0)
    return invalid(`${path}: node.id must be a non-negative integer, not ${text("node.id")}.`);
  const roles = parseRoles(text("process.roles"));
  if (!roles)
    return invalid(`${path}: process.roles must be broker, controller or both, not ${text("process.roles")}.`);
  const voters = parseVoters(text("controller.quorum.voters"));
  if (!voters)
    return invalid(
      `${path}: controller.quorum.voters must look like 1@host:port,2@host:port, not ${text("controller.quorum.voters")}.`,
    );
  if (roles.controller && !voters.some((voter) => voter.nodeId === nodeId)) {
    return invalid(`${path}: node ${nodeId} is a controller but is not listed in controller.quorum.voters.`);
  }
  let listeners: NodeListeners;
  try {
    const voter = voters.find((one) => one.nodeId === nodeId);
    listeners = nodeListeners(properties, { roles, voter, hostname: hostname() });
  } catch (error) {
    if (!(error instanceof ListenerSettingError)) throw error;
    return invalid(`${path}: ${error.message}.`);
  }
  if (text("log.dirs").includes(","))
    return invalid(`${path}: log.dirs lists several directories; Vitrine supports one per node.`);
  const durability = properties.get("vitrine.durability") ?? "fsync";
  if (durability !== "fsync" && durability !== "os")
    return invalid(`${path}: vitrine.durability must be fsync or os, not ${durability}.`);
  const scrubRate = properties.get("vitrine.scrub.bytes.per.second");
  for (const name of ["vitrine.scrub.bytes.per.second", "vitrine.default.replication.factor.max"]) {
    if (properties.has(name) && !/^\d+$/.test(text(name)))
      return invalid(`${path}: ${name} must be a non-negative integer, not ${text(name)}.`);
  }
  const pathPrefix = readPathPrefix(text("vitrine.http.path.prefix"));
  if (pathPrefix === null)
    return invalid(
      `${path}: vitrine.http.path.prefix must be a path such as /kafka, not ${text("vitrine.http.path.prefix")}.`,
    );
  const allowedOrigins: string[] = [];
  for (const item of itemsOf(text("vitrine.http.allowed.origins"))) {
    const origin = readOriginRule(item);
    if (origin === null)
      return invalid(
        `${path}: vitrine.http.allowed.origins must be a comma-separated list of origins such as ` +
          `https://shop.example.org, not ${item}.`,
      );
    allowedOrigins.push(origin);
  }
  return {
    ok: true,
    config: {
      nodeId,
      clusterId: text("cluster.id"),
      roles,
      voters,
      ...listeners,
      rack: properties.get("broker.rack") ?? null,
      dataDir: text("log.dirs"),
      durability,
      ephemeral: properties.get("vitrine.ephemeral") === "true",
      ...(scrubRate !== undefined && { scrubBytesPerSecond: Number(scrubRate) }),
      logFile: properties.get("vitrine.log.file") ?? null,
      logLevel: properties.get("vitrine.log.level") ?? "info",
      secretFile: text("vitrine.cluster.secret.file"),
      allowedHosts: itemsOf(text("vitrine.http.allowed.hosts")),
      allowedOrigins,
      pathPrefix,
      properties,
    },
  };
}

function parseRoles(text: string): Roles | null {
  const roles = text.split(",").map((role) => role.trim());
  if (roles.some((role) => role !== "broker" && role !== "controller")) return null;
  return { broker: roles.includes("broker"), controller: roles.includes("controller") };
}

/** `1@127.0.0.1:9192,2@[::1]:9193` */
export function parseVoters(text: string): PeerEndpoint[] | null {
  const voters: PeerEndpoint[] = [];
  for (const item of text.split(",")) {
    const at = item.indexOf("@");
    const address = parseHostPort(item.slice(at + 1));
    const nodeId = Number(item.slice(0, at));
    if (at < 1 || !address || !Number.isSafeInteger(nodeId) || nodeId < 0) return null;
    if (voters.some((voter) => voter.nodeId === nodeId)) return null;
    voters.push({ nodeId, ...address });
  }
  return voters;
}

function parseHostPort(text: string): HostPort | null {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^:[\]\s]+)):(\d{1,5})$/.exec(text.trim());
  if (!match) return null;
  const port = Number(match[3]);
  return port <= 65_535 ? { host: match[1] ?? match[2]!, port } : null;
}

/**
 * Reads the secret from a file's content: a cluster.json, or the bare secret. A secured cluster's cluster.json has it
 * under another name, which only a secured configuration may use.
 */
export function secretFrom(text: string, field: "secret" | "securedSecret" = "secret"): string | null {
  const trimmed = text.trim();
  if (!trimmed.startsWith("{")) return trimmed === "" ? null : trimmed;
  try {
    const parsed: unknown = JSON.parse(trimmed);
    const secret: unknown = typeof parsed === "object" && parsed !== null ? Reflect.get(parsed, field) : null;
    return typeof secret === "string" && secret !== "" ? secret : null;
  } catch {
    return null;
  }
}

function invalid(message: string): ConfigResult {
  return { ok: false, message };
}
