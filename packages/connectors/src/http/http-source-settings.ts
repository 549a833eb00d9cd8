/** Settings of the HTTP source, named as in castorm's HTTP source connector. */
import type { ConfigOf, SettingDefs, SettingFault } from "@vitrine/connect/plugin";
import { unsupportedSetting } from "@vitrine/connect/plugin";
import { checkHeaders, checkUrl } from "./http-call.ts";
import { checkPointer } from "./json-pointer.ts";

/** `${offset}`, or `${offset.NAME}` for one of several named offset fields. */
export const PLACEHOLDER = /\$\{offset(?:\.(\w+))?\}/g;

const CASTORM = "com.github.castorm.kafka.connect.http";

function checkPlaceholders(value: string): string | null {
  const odd = /\$\{[^}]*\}?/.exec(value.replaceAll(PLACEHOLDER, ""))?.[0];
  return odd === undefined ? null : `${odd} is unknown; use \${offset} or \${offset.NAME}`;
}

/** Parses `key=/id, timestamp=/updated`. Text without names is one value with the empty name. */
export function namedValues(text: string): ReadonlyMap<string, string> {
  if (!/^\w+\s*=/.test(text)) return new Map([["", text]]);
  const pairs = text.split(/,(?=\s*\w+\s*=)/).map((pair) => pair.split(/=(.*)/s).map((part) => part.trim()));
  return new Map(pairs.map(([name = "", value = ""]) => [name, value]));
}

export const HTTP_SOURCE_SETTINGS = {
  "kafka.topic": { type: "string", doc: "The topic to write to.", importance: "high" },
  "http.request.url": {
    type: "string",
    doc: "The URL to poll; ${offset} is replaced by the current position in the list.",
    importance: "high",
    check: (value) => checkPlaceholders(value) ?? checkUrl(value),
  },
  "http.request.method": { type: "string", doc: "The HTTP method.", default: "GET", oneOf: ["GET", "POST"] },
  "http.request.params": {
    type: "string",
    doc: "Query parameters to add, not encoded: name=value & name=value.",
    default: null,
    check: checkPlaceholders,
  },
  "http.request.headers": {
    type: "list",
    doc: "Headers to send, each as Name: value.",
    default: [],
    check: checkHeaders,
  },
  "http.request.body": {
    type: "string",
    doc: "The body of a POST; it may contain ${offset}.",
    default: null,
    check: (value) => (/\$\{offset/.test(value) ? checkPlaceholders(value) : null),
  },
  "http.headers.authorization": {
    type: "password",
    doc: "The Authorization header, for example Bearer and a token.",
    default: null,
  },
  "http.auth.type": {
    type: "string",
    doc: "Basic sends http.auth.user and http.auth.password.",
    default: "None",
    oneOf: ["None", "Basic"],
    importance: "low",
  },
  "http.auth.user": { type: "string", doc: "The user for Basic authentication.", default: "", importance: "low" },
  "http.auth.password": { type: "password", doc: "The password of that user.", default: null, importance: "low" },
  "http.response.list.pointer": {
    type: "string",
    doc: "JSON pointer to the list in the response; each item becomes a record.",
    default: "/",
    check: checkPointer,
    importance: "high",
  },
  "http.response.record.pointer": {
    type: "string",
    doc: "JSON pointer to the record value in an item.",
    default: "/",
    check: checkPointer,
    importance: "low",
  },
  "http.response.record.key.pointer": {
    type: "string",
    doc: "JSON pointer to the record key in an item.",
    default: null,
    check: checkPointer,
  },
  "http.response.record.offset.pointer": {
    type: "string",
    doc: "JSON pointer to an id or a time that increases; without it, all items are written whenever the list changes.",
    default: null,
    check: (value) => [...namedValues(value).values()].map(checkPointer).find((error) => error !== null) ?? null,
    importance: "high",
  },
  "http.response.record.timestamp.pointer": {
    type: "string",
    doc: "JSON pointer to the record timestamp in an item: ISO 8601, RFC 1123 or milliseconds.",
    default: null,
    check: checkPointer,
    importance: "low",
  },
  "http.offset.initial": { type: "string", doc: "The value of ${offset} in the first request.", default: "" },
  "http.offset.overlap.ms": {
    type: "int",
    doc: "How late an item may appear below the position: the items of this period are requested again.",
    default: 300_000,
    min: 0,
    importance: "low",
  },
  "http.response.next.page.pointer": {
    type: "string",
    doc: "JSON pointer to the URL or cursor of the next page, or none. By default Link headers and common URL members are followed.",
    default: null,
    check: (value) => (value === "none" ? null : checkPointer(value)),
  },
  "http.request.cursor.parameter": {
    type: "string",
    doc: "The query parameter that takes the cursor found at http.response.next.page.pointer.",
    default: null,
  },
  "http.response.list.order.direction": {
    type: "string",
    doc: "DESC states that the list is sorted by the offset field, newest first, so pages of old items are not requested.",
    default: "IMPLICIT",
    oneOf: ["ASC", "DESC", "IMPLICIT"],
  },
  "http.timer.interval.millis": {
    type: "long",
    doc: "Time between two polls.",
    default: 60_000,
    min: 1,
    max: 86_400_000,
  },
  "http.timer.catchup.interval.millis": {
    type: "long",
    doc: "Time until the next poll after one that found new items. By default http.timer.interval.millis.",
    default: null,
    min: 0,
    max: 86_400_000,
    importance: "low",
  },
  "http.client.read.timeout.millis": {
    type: "int",
    doc: "The timeout of a request.",
    default: 30_000,
    min: 1,
    max: 600_000,
    importance: "low",
  },
  "http.response.max.bytes": {
    type: "int",
    doc: "The maximum response size; new items of up to four times this size are held in memory for sorting.",
    default: 16_777_216,
    min: 1,
    max: 268_435_456,
    importance: "low",
  },
  "http.response.parser": unsupportedSetting(
    "responses are parsed as JSON",
    `${CASTORM}.response.PolicyHttpResponseParser`,
    `${CASTORM}.response.KvHttpResponseParser`,
  ),
  "http.response.record.mapper": unsupportedSetting(
    "the record value is the item itself",
    `${CASTORM}.record.StringKvSourceRecordMapper`,
  ),
  "http.record.filter.factory": unsupportedSetting(
    "items are filtered by http.response.record.offset.pointer",
    `${CASTORM}.record.OffsetRecordFilterFactory`,
    `${CASTORM}.record.OffsetTimestampRecordFilterFactory`,
  ),
  "http.response.record.timestamp.parser.pattern": unsupportedSetting("times must be ISO 8601, RFC 1123 or numbers"),
  "http.response.record.timestamp.parser.regex": unsupportedSetting("times must be ISO 8601, RFC 1123 or numbers"),
  "http.response.record.timestamp.parser.zone": unsupportedSetting("times without a zone are UTC", "UTC"),
  "http.response.policy.codes.process": unsupportedSetting("responses with status 2xx are processed", "200..299"),
  "http.response.policy.codes.skip": unsupportedSetting("only 304 is skipped", "300..399"),
  "http.client.proxy.host": unsupportedSetting("requests go directly to the server"),
  "http.client.keystore": unsupportedSetting("client certificates are not sent"),
} as const satisfies SettingDefs;

export type HttpSourceConfig = ConfigOf<typeof HTTP_SOURCE_SETTINGS>;

export interface OffsetFields {
  /** Name to JSON pointer. */
  readonly pointers: ReadonlyMap<string, string>;
  /** The name of the field that orders the list; null if there is none. */
  readonly markName: string | null;
  readonly initial: ReadonlyMap<string, string>;
}

export function offsetFieldsOf(config: HttpSourceConfig): OffsetFields {
  const { "http.response.record.offset.pointer": given, "http.offset.initial": initial } = config;
  const pointers = new Map(given === null ? [] : namedValues(given));
  const timestamp = config["http.response.record.timestamp.pointer"];
  if (timestamp !== null && templatesOf(config).includes("${offset.timestamp}") && !pointers.has("timestamp"))
    pointers.set("timestamp", timestamp);
  const [first = null] = pointers.keys();
  const markName = pointers.has("timestamp") ? "timestamp" : first;
  const named = markName === null || markName === "" ? null : namedValues(initial);
  return { pointers, markName, initial: named && !named.has("") ? named : new Map([[markName ?? "", initial]]) };
}

function templatesOf(config: HttpSourceConfig): string {
  return [config["http.request.url"], config["http.request.params"], config["http.request.body"]].join(" ");
}

export function validateHttpSource(config: HttpSourceConfig): SettingFault[] {
  const { pointers, initial } = offsetFieldsOf(config);
  const errors = [...templatesOf(config).matchAll(PLACEHOLDER)].flatMap(([placeholder, name]) => {
    if (name === undefined || pointers.has(name) || initial.has(name)) return [];
    const message = `${placeholder} has no value; name its field, as in ${name}=/updated_at`;
    return [{ setting: "http.response.record.offset.pointer", message }];
  });
  if (config["http.request.cursor.parameter"] !== null && !config["http.response.next.page.pointer"]?.startsWith("/"))
    errors.push({
      setting: "http.response.next.page.pointer",
      message: "http.request.cursor.parameter requires a JSON pointer to the cursor",
    });
  return errors;
}
