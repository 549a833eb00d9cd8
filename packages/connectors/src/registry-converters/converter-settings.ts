/** The settings under `value.converter.`, named as in Confluent's converters. */
import { unescape } from "node:querystring";
import { checkUrl } from "../http/http-call.ts";

export interface RegistryAddress {
  /** Tried in order. */
  readonly urls: readonly string[];
  readonly headers: Readonly<Record<string, string>>;
  /** The `schema.registry.ssl.*` settings, under the names of a Kafka client. */
  readonly ssl: ReadonlyMap<string, string>;
  readonly timeoutMs: number;
}

export interface ConverterSettings {
  readonly registry: RegistryAddress;
  readonly registers: boolean;
  readonly usesLatest: boolean;
  /** How long the latest version is used before it is looked up again. */
  readonly latestTtlMs: number;
  /** `use.schema.id`; null: not set. */
  readonly schemaId: number | null;
  /** Whether a record header may name the schema. */
  readonly readsHeader: boolean;
  readonly normalizes: boolean;
  /** `name` is the schema's record name, if it has one. */
  readonly subjectOf: (topic: string, name: string | null) => string;
}

const TIMEOUT_MS = 60_000;
const SSL_SETTINGS = [
  ...["type", "location", "certificates"].map((name) => `ssl.truststore.${name}`),
  ...["type", "location", "password", "key", "certificate.chain"].map((name) => `ssl.keystore.${name}`),
  "ssl.key.password",
  "ssl.endpoint.identification.algorithm",
];
const ID_READERS = ["DualSchemaIdDeserializer", "PrefixSchemaIdDeserializer"];

/** Settings that select a schema or change the data, with what to do instead. */
const UNSUPPORTED: ReadonlyMap<string, string> = new Map([
  ["use.schema.guid", "set use.schema.id"],
  ["use.latest.with.metadata", "set use.schema.id or use.latest.version"],
  ["rule.executors", "schema rules are not executed, so remove it"],
  ["rule.actions", "schema rules are not executed, so remove it"],
]);

/** Throws if a setting is invalid or not supported. */
export function readConverterSettings(settings: ReadonlyMap<string, string>, of: "key" | "value"): ConverterSettings {
  const isOn = (name: string, otherwise: boolean) => flagOf(settings, name, otherwise);
  for (const [name, fix] of UNSUPPORTED)
    if ((settings.get(name)?.trim() ?? "") !== "") throw new Error(`${name} is not supported; ${fix}`);
  classOf(settings, "context.name.strategy", ["NullContextNameStrategy"], "end schema.registry.url in /contexts/.NAME");
  classOf(settings, `${of}.schema.id.serializer`, ["PrefixSchemaIdSerializer"], "the id is written as a prefix");
  const idReader = classOf(settings, `${of}.schema.id.deserializer`, ID_READERS, `use ${ID_READERS.join(" or ")}`);
  return {
    registry: addressOf(settings),
    registers: isOn("auto.register.schemas", true),
    usesLatest: isOn("use.latest.version", false),
    latestTtlMs: (naturalOf(settings, "latest.cache.ttl.sec") ?? Infinity) * 1_000,
    schemaId: naturalOf(settings, "use.schema.id"),
    readsHeader: idReader === ID_READERS[0],
    normalizes: isOn("normalize.schemas", false),
    subjectOf: strategyOf(settings, of),
  };
}

export function flagOf(settings: ReadonlyMap<string, string>, name: string, otherwise: boolean): boolean {
  const text = settings.get(name)?.trim().toLowerCase() ?? String(otherwise);
  if (text !== "true" && text !== "false") throw new Error(`${name} must be true or false, not ${text}`);
  return text === "true";
}

/** null: absent, or Confluent's default of -1. */
function naturalOf(settings: ReadonlyMap<string, string>, name: string): number | null {
  const text = settings.get(name)?.trim() ?? "-1";
  if (!/^(?:-1|\d{1,10})$/.test(text)) throw new Error(`${name} must be a non-negative integer or -1, not ${text}`);
  return text === "-1" ? null : Number(text);
}

/** The Java class without its package; the first supported one is the default. */
function classOf(
  settings: ReadonlyMap<string, string>,
  name: string,
  supported: readonly string[],
  fix: string,
): string {
  const text = settings.get(name)?.trim() ?? supported[0]!;
  const simpleName = text.slice(text.lastIndexOf(".") + 1);
  if (!supported.includes(simpleName)) throw new Error(`${name}=${text} is not supported; ${fix}`);
  return simpleName;
}

function addressOf(settings: ReadonlyMap<string, string>): RegistryAddress {
  const text = settings.get("schema.registry.url") ?? "";
  const isInUrl = settings.get("basic.auth.credentials.source")?.trim().toUpperCase() === "URL";
  const userInfo = isInUrl ? /:\/\/([^/]*)@/.exec(text)?.[1] : undefined;
  const ssl = SSL_SETTINGS.flatMap((name) => {
    const value = settings.get(`schema.registry.${name}`);
    return value === undefined ? [] : [[name, value] as const];
  });
  return {
    urls: urlsOf(isInUrl ? text.replaceAll(/(?<=:\/\/)[^/]*@/g, "") : text),
    headers: userInfo === undefined ? authorizationOf(settings) : basicHeader(unescape(userInfo)),
    ssl: new Map(ssl),
    timeoutMs: timeoutOf(settings),
  };
}

function basicHeader(userInfo: string): Readonly<Record<string, string>> {
  return { Authorization: `Basic ${Buffer.from(userInfo).toString("base64")}` };
}

function urlsOf(text: string): readonly string[] {
  const urls = text.split(",").flatMap((url) => (url.trim() === "" ? [] : [url.trim().replace(/\/+$/, "")]));
  if (urls.length === 0)
    throw new Error(
      "schema.registry.url is required because this worker has no default registry; " +
        "set it, for example to http://127.0.0.1:8081",
    );
  for (const url of urls) {
    const message = checkUrl(url);
    if (message !== null)
      throw new Error(`schema.registry.url ${message.replace("http.headers.authorization", "basic.auth.user.info")}`);
  }
  return urls;
}

function authorizationOf(settings: ReadonlyMap<string, string>): Readonly<Record<string, string>> {
  const user = settings.get("basic.auth.user.info") ?? settings.get("schema.registry.basic.auth.user.info");
  if (user !== undefined) return basicHeader(user);
  const token = settings.get("bearer.auth.token");
  return token === undefined ? {} : { Authorization: `Bearer ${token}` };
}

function timeoutOf(settings: ReadonlyMap<string, string>): number {
  const text = settings.get("http.read.timeout.ms") ?? String(TIMEOUT_MS);
  if (!/^[1-9]\d{0,8}$/.test(text))
    throw new Error(`http.read.timeout.ms must be a number of milliseconds, not ${text}`);
  return Number(text);
}

function strategyOf(settings: ReadonlyMap<string, string>, of: "key" | "value"): ConverterSettings["subjectOf"] {
  const setting = `${of}.subject.name.strategy`;
  const strategy = settings.get(setting) ?? "TopicNameStrategy";
  const named = (name: string | null) => {
    if (name !== null) return name;
    throw new Error(`the schema has no name, but ${setting} derives the subject from the schema name`);
  };
  switch (strategy.slice(strategy.lastIndexOf(".") + 1)) {
    case "TopicNameStrategy":
      return (topic) => `${topic}-${of}`;
    case "RecordNameStrategy":
      return (_topic, name) => named(name);
    case "TopicRecordNameStrategy":
      return (topic, name) => `${topic}-${named(name)}`;
    default:
      throw new Error(
        `${setting} must be TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy, not ${strategy}`,
      );
  }
}
