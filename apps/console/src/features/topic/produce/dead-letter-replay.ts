/** Reads the origin of a dead letter from its headers, and turns its envelope back into the original record. */
import { memberSlices } from "@vitrine/live-client";
import type { TailRecord } from "../../../live/tail-record.ts";
import type { Route } from "../../../rest/send-envelopes.ts";
import { type Header, headersOfEnvelope, shownHeader } from "../record/stored-headers.ts";
import { lineOf } from "./edited-envelopes.ts";

interface HeaderFormat {
  /** Followed by `topic` or `partition`, it names the header with that part of the origin. */
  readonly prefix: string;
  /** The names of all headers that describe the failure. */
  readonly errorHeaders: RegExp;
  /** A record that fails again keeps its earlier headers. Most formats add the new ones behind them. */
  readonly isNewestFirst?: true;
}

const FORMATS: readonly HeaderFormat[] = [
  { prefix: "__connect.errors.", errorHeaders: /^__connect\.errors\./ },
  { prefix: "__streams.errors.", errorHeaders: /^__streams\.errors\./ },
  // Queues.
  { prefix: "__dlq.errors.", errorHeaders: /^__dlq\./ },
  // Spring Kafka's dead-letter and retry topics, and Spring Cloud Stream. Their numbers are binary.
  { prefix: "kafka_dlt-original-", errorHeaders: /^kafka_dlt-/ },
  { prefix: "kafka_original-", errorHeaders: /^(?:kafka_(?:original|exception)|retry_topic)-/ },
  {
    prefix: "x-original-",
    // Applications use other headers with these prefixes, such as x-original-url.
    errorHeaders:
      /^x-(?:original-(?:topic|partition|offset|timestamp(?:-type)?)|exception-(?:fqcn|message|stacktrace))$/,
  },
  // Quarkus (SmallRye Reactive Messaging).
  { prefix: "dead-letter-", errorHeaders: /^(?:dead-letter|deserialization-failure)-/, isNewestFirst: true },
  // Its retry topics put the newest first too, but that names the previous retry topic. The last names the source.
  { prefix: "delayed-retry-", errorHeaders: /^delayed-retry-/ },
];

interface Origin {
  readonly topic: string;
  readonly partition: number | null;
  /** The letter was written without the record's key and value. */
  readonly isOmitted: boolean;
}

/** Where the record was when it last failed. Null if its headers name no topic. */
export function originOf(headers: readonly Header[]): Origin | null {
  const formatOf = ([name]: Header) => FORMATS.find(({ prefix }) => name === `${prefix}topic`);
  const format = headers.map(formatOf).findLast((found) => found !== undefined);
  if (format === undefined) return null;
  const newestFirst = format.isNewestFirst ? headers : headers.toReversed();
  const indexOf = (field: string) => newestFirst.findIndex(([name]) => name === format.prefix + field);
  const topic = newestFirst[indexOf("topic")]?.[1];
  if (typeof topic !== "string") return null;
  // The mark follows the topic, so one behind it in this order belongs to an earlier failure.
  const isOmitted = indexOf("omitted") >= 0 && indexOf("omitted") < indexOf("topic");
  return { topic, partition: partitionOf(newestFirst[indexOf("partition")]), isOmitted };
}

function partitionOf(header: Header | undefined): number | null {
  const text = typeof header?.[1] === "string" ? shownHeader(header).text : "";
  return /^\d{1,9}$/.test(text) ? Number(text) : null;
}

/** What decides where a record is sent. A listed record and its envelope give the same. */
export interface Letter {
  readonly headers: readonly Header[];
  readonly hasKey: boolean;
  readonly hasValue: boolean;
}

export function letterOfRecord({ headers, key, value }: TailRecord): Letter {
  return { headers, hasKey: key !== null, hasValue: value !== null };
}

export function letterOfEnvelope(line: string): Letter {
  const members = memberSlices(line, 0);
  const hasKey = members.has("key_b64") || members.has("key_text") || (members.get("key") ?? "null") !== "null";
  return { headers: headersOfEnvelope(members), hasKey, hasValue: !members.has("tombstone") };
}

export interface Routing {
  /** Null: the topic that the headers name. */
  readonly target: string | null;
  /** Null for a topic that headers may not name. Any producer can write them. */
  readonly partitionCountOf: (topic: string) => number | null;
}

/** `partition` is the original one, if the letter returns to its topic and that still has the partition. */
export type Destination = { readonly topic: string; readonly partition: number | null } | { readonly error: string };

export function destinationOf(letter: Letter, { target, partitionCountOf }: Routing): Destination {
  const origin = originOf(letter.headers);
  if (target !== null && target !== origin?.topic) return { topic: target, partition: null };
  if (origin === null) return { error: "no header names the original topic" };
  const { topic, partition } = origin;
  const count = partitionCountOf(topic);
  if (target === null && count === null) return { error: `the original topic ${topic} is unknown or internal` };
  if (origin.isOmitted || lacksRecord(letter)) return { error: "the dead letter does not contain the original record" };
  return { topic, partition: (partition ?? Infinity) < (count ?? 0) ? partition : null };
}

/** Whether a letter without a value stands for a record that had one. Sending it would delete its key. */
function lacksRecord({ headers, hasKey, hasValue }: Letter): boolean {
  if (hasValue) return false;
  const has = (wanted: string) => headers.some(([name]) => name === `deserialization-failure-${wanted}`);
  // Quarkus may write null for a value that it could not deserialize, and Apache Kafka's queues do not mark a letter
  // that has only the error headers.
  return !hasKey || has("value-data") || (has("data") && !has("key"));
}

/** Other members are copied verbatim, so numbers keep their precision. */
export function replayRoute(line: string, replay: Routing & { readonly keepsErrorHeaders: boolean }): Route {
  const letter = letterOfEnvelope(line);
  const destination = destinationOf(letter, replay);
  if ("error" in destination) return destination;
  const { topic, partition } = destination;
  if (originOf(letter.headers) === null) return { topic, line };
  const members = memberSlices(line, 0);
  if (partition !== null && !members.has("partition")) members.set("partition", String(partition));
  if (!replay.keepsErrorHeaders) members.set("headers", JSON.stringify(letter.headers.filter(isOwnHeader)));
  return { topic, line: lineOf(members) };
}

function isOwnHeader([name]: Header): boolean {
  return !FORMATS.some(({ errorHeaders }) => errorHeaders.test(name));
}
