/** The broker settings of a secured cluster, and how they combine with the user's own settings. No I/O. */
import {
  DEFAULT_CLIENT_LISTENER,
  HTTP_LISTENER,
  INTERNAL_LISTENER,
  objectOf,
  ownValue,
  PEER_LISTENER,
  SERVICE_RESOURCES,
} from "@vitrine/core";
import { ListenerSettingError, listenerSettings } from "../node/security/protocols.ts";
import { readJwtSettings } from "../node/security/provider-settings.ts";
import { variableOf } from "../node/setting-variables.ts";
import { type Outcome, failure } from "../outcome.ts";
import { ADMIN_USERNAME, type SecurityFiles } from "./security-files.ts";

type Properties = ReadonlyMap<string, string>;
export type Settings = Readonly<Record<string, string>>;

const PROTOCOL_MAP = "listener.security.protocol.map";
const SUPER_USERS = "super.users";
const RESERVED = "vitrine.admin.resources";
const AUTHORIZER = "authorizer.class.name";
const HTTP_AUTHENTICATION = "vitrine.http.authentication.enable";
const ALLOW_EVERYONE = "allow.everyone.if.no.acl.found";
const OWN_LISTENERS = [PEER_LISTENER, INTERNAL_LISTENER, HTTP_LISTENER];

/** The user's values are merged into the nodes' files, so nodes must not also read them from the environment. */
export const MERGED_VARIABLES = /^VITRINE_SET_(?:LISTENER_SECURITY_PROTOCOL_MAP|SUPER_USERS|VITRINE_ADMIN_RESOURCES)$/i;

const ENFORCED: Settings = {
  [AUTHORIZER]: "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  [HTTP_AUTHENTICATION]: "true",
};
/** Kafka Connect's state: the worker setting that names each resource, and its type. */
const CONNECT_RESOURCES = [
  ["config.storage.topic", "TOPIC"],
  ["offset.storage.topic", "TOPIC"],
  ["status.storage.topic", "TOPIC"],
  ["group.id", "GROUP"],
] as const;
export const CONNECT_RESOURCE_SETTINGS: readonly string[] = CONNECT_RESOURCES.map(([setting]) => setting);
/** Overriding one of these would replace the certificates with which nodes authenticate each other. */
const NODE_STORES = /^(?:listener\.name\.(?:peer|vitrine.internal)\.)?ssl\.(?:keystore|truststore|key)\./;
const SECURITY_SETTING =
  /^(?:ssl|sasl|listener|authorizer|super|allow\.everyone|connection\.failed|connections\.max\.reauth|vitrine\.(?:admin|http|oidc|login))\./;

export function isSecuritySetting(name: string): boolean {
  return SECURITY_SETTING.test(name);
}

/** The settings that the gateway and the services need. */
export function securitySettingsIn(properties: Properties): Settings {
  return objectOf([...properties].filter(([name]) => isSecuritySetting(name)));
}

/** Whether the settings turn on TLS, authentication or ACLs anywhere. */
export function securesAnything(properties: Properties): boolean {
  return (
    [...listenerNames(properties), ...OWN_LISTENERS].some((name) => !isPlaintext(properties, name)) ||
    Boolean(properties.get(AUTHORIZER)?.trim()) ||
    properties.get(HTTP_AUTHENTICATION)?.trim().toLowerCase() === "true"
  );
}

export function hasSecuredListener(properties: Properties): boolean {
  return listenerNames(properties).some((name) => !isPlaintext(properties, name));
}

/**
 * The reason to reject a start whose HTTP API would serve any caller the topics that Kafka clients must authenticate
 * for; null if there is none. A separate gateway knows the brokers' listeners only from the protocol map.
 */
export function authenticationBypass(properties: Properties, command: "up" | "gateway"): string | null {
  if (properties.get(HTTP_AUTHENTICATION)?.trim() === "true") return null;
  const protocols = protocolsOf(properties);
  const listener = (command === "up" ? listenerNames(properties) : [...protocols.keys()]).find((name) => {
    const protocol = protocols.get(name) ?? name;
    const clientAuth = listenerSettings(properties, name)("ssl.client.auth")?.trim().toLowerCase();
    const needsCertificate = protocol === "SSL" && clientAuth === "required" && !OWN_LISTENERS.includes(name);
    return needsCertificate || protocol === "SASL_SSL" || protocol === "SASL_PLAINTEXT";
  });
  if (listener === undefined) return null;
  return (
    `Clients of listener ${listener} must authenticate, but the HTTP API would serve the same topics without ` +
    `credentials; ${command === "up" ? "add --secure, " : ""}set ${variableOf(HTTP_AUTHENTICATION)}=true, or add ` +
    "--insecure to allow this."
  );
}

export function isPlaintext(properties: Properties, listener: string): boolean {
  return !["SSL", "SASL_SSL", "SASL_PLAINTEXT"].includes(protocolsOf(properties).get(listener) ?? listener);
}

export function httpSchemeOf(settings: Settings | undefined): "http" | "https" {
  return protocolsOf(new Map(Object.entries(settings ?? {}))).get(HTTP_LISTENER) === "SSL" ? "https" : "http";
}

/** Whether HTTP ports are encrypted and require credentials. */
export function protectsHttp(settings: Settings | undefined): boolean {
  return httpSchemeOf(settings) === "https" && settings?.[HTTP_AUTHENTICATION] === "true";
}

export interface SecurePlan {
  /** The settings that are the same on every node and name no file. */
  readonly settings: Settings;
  readonly clientListeners: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * `given`: the user's settings; `worker`: those of Kafka Connect. A client listener keeps a protocol that authenticates
 * or encrypts; none stays open.
 */
export function planSecureSettings(given: Properties, worker: Properties = new Map()): Outcome<SecurePlan> {
  for (const [name, value] of given) {
    if (NODE_STORES.test(name))
      return failure(`${name} cannot be set on a secured cluster; use --tls-cert and --tls-key for your certificate.`);
    if (name === "vitrine.admin.file")
      return failure(`${name} cannot be set on a secured cluster; use --admin-password-file.`);
    const enforced = ownValue(ENFORCED, name);
    if (enforced !== undefined && value.trim() !== enforced)
      return failure(`${name} must be ${enforced} on a secured cluster, not "${value}"; remove the setting.`);
  }
  const protocols = protocolsOf(given);
  const own = new Set([...OWN_LISTENERS, ...listOf(given.get("controller.listener.names")?.toUpperCase(), ",")]);
  const clientListeners = listenerNames(given).filter((name) => !own.has(name));
  const warnings: string[] = [];
  const entries = clientListeners.map((name) => {
    const protocol = protocols.get(name) ?? name;
    if (protocol === "PLAINTEXT") warnings.push(`Listener ${name} uses SASL_SSL, because the cluster is secured.`);
    if (protocol === "SASL_PLAINTEXT") warnings.push(`Listener ${name} uses SASL_PLAINTEXT, which is not encrypted.`);
    const clientAuth = listenerSettings(given, name)("ssl.client.auth");
    if (protocol === "SSL" && clientAuth?.trim().toLowerCase() !== "required")
      warnings.push(`Listener ${name} accepts clients as User:ANONYMOUS; set ssl.client.auth=required to prevent it.`);
    return `${name}:${protocol === "SSL" || protocol === "SASL_PLAINTEXT" ? protocol : "SASL_SSL"}`;
  });
  const superUsers = listOf(given.get(SUPER_USERS), ";");
  if (given.get(ALLOW_EVERYONE)?.trim().toLowerCase() === "true")
    warnings.push(`${ALLOW_EVERYONE} is true, so every user has full access to resources that have no ACL.`);
  if (superUsers.includes("User:ANONYMOUS"))
    warnings.push(`${SUPER_USERS} includes User:ANONYMOUS, so clients that do not authenticate may do everything.`);
  const mechanisms = ["SCRAM-SHA-256", "SCRAM-SHA-512"];
  try {
    if (readJwtSettings(given) !== null) mechanisms.push("OAUTHBEARER");
  } catch (error) {
    if (!(error instanceof ListenerSettingError)) throw error;
    return failure(`${error.message}.`);
  }
  const settings = {
    [PROTOCOL_MAP]: [...entries, ...[...own].map((name) => `${name}:SSL`)].join(","),
    "sasl.enabled.mechanisms": given.get("sasl.enabled.mechanisms") ?? mechanisms.join(","),
    [SUPER_USERS]: [...new Set([`User:${ADMIN_USERNAME}`, ...superUsers])].join(";"),
    [RESERVED]: [...new Set([...serviceResources(worker), ...listOf(given.get(RESERVED), ",")])].join(","),
    ...ENFORCED,
  };
  return { ok: true, value: { settings, clientListeners, warnings } };
}

/** With the default names, which the nodes of 0.6.0 do not reserve by themselves. */
function serviceResources(worker: Properties): string[] {
  const ofConnect = CONNECT_RESOURCES.flatMap(([setting, type]) => {
    const name = worker.get(setting)?.trim();
    return name ? `${type}:${name}` : [];
  });
  return [...SERVICE_RESOURCES, ...ofConnect];
}

/** The settings that name files. `ownListeners` present the user's own certificate. */
export function fileSettings(files: SecurityFiles, commonName: string, ownListeners: readonly string[]): Settings {
  return {
    "ssl.keystore.type": "PEM",
    "ssl.keystore.location": files.keyStoreOf(commonName),
    "ssl.truststore.type": "PEM",
    "ssl.truststore.location": files.authority,
    ...objectOf(
      ownListeners.map((name) => [`listener.name.${name.toLowerCase()}.ssl.keystore.location`, files.ownKeyStore]),
    ),
    "vitrine.admin.file": files.admin,
  };
}

/** Includes the default client listener, unless the settings name another. Syntax errors are reported elsewhere. */
function listenerNames(properties: Properties): string[] {
  const endpoints = ["listeners", "advertised.listeners"].flatMap((setting) => listOf(properties.get(setting), ","));
  const names = [...new Set(endpoints.map((endpoint) => endpoint.split(":")[0]!.toUpperCase()))];
  return names.every((name) => OWN_LISTENERS.includes(name)) ? [DEFAULT_CLIENT_LISTENER, ...names] : names;
}

function protocolsOf(properties: Properties): Map<string, string> {
  const pairs = listOf(properties.get(PROTOCOL_MAP)?.toUpperCase(), ",").map((entry) => listOf(entry, ":"));
  return new Map(pairs.map(([name = "", protocol = ""]) => [name, protocol]));
}

function listOf(text: string | undefined, separator: string): string[] {
  return (text ?? "").split(separator).flatMap((item) => item.trim() || []);
}
