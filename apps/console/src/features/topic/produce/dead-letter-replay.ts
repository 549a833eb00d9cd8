/** Reads the origin of a dead letter from its headers, and turns its envelope back into the original record. */
import { memberSlices } from "@vitrine/live-client";
import { storedBytes } from "../../../format/stored-part.ts";
import type { Route } from "../../../rest/send-envelopes.ts";
import type { Header } from "../record/stored-headers.ts";

/** Of Connect, queues, Streams, and Spring Kafka's dead-letter and retry topics. */
const TOPIC_HEADER = /^(?:__(?:connect|dlq|streams)\.errors\.|kafka_(?:dlt-)?original-)topic$/;
const ERROR_HEADER = /^(?:__(?:connect|streams)\.errors\.|__dlq\.|kafka_(?:dlt|original|exception)-|retry_topic-)/;

/** The last failure counts, because a record keeps the headers of earlier ones. Null if it names no topic. */
export function originOf(all: readonly Header[]) {
  const at = all.findLastIndex(([name]) => TOPIC_HEADER.test(name));
  const [name = "", topic = null] = all[at] ?? [];
  if (topic === null) return null;
  const field = (suffix: string, from = 0) =>
    all.slice(from).findLast(([key]) => key === name.replace(/topic$/, suffix));
  const [, text, encoding] = field("partition") ?? [];
  // Spring writes a 4-byte integer.
  const bytes = storedBytes(text ?? "", encoding === "base64");
  const binary = bytes.length === 4 && bytes[0] === 0 ? bytes.reduce((sum, byte) => sum * 256 + byte) : null;
  const partition = /^\d{1,9}$/.test(text ?? "") ? Number(text) : binary;
  return { topic, partition, isOmitted: field("omitted", at) !== undefined };
}

interface Replay {
  /** Null: the topic that the headers name. */
  readonly target: string | null;
  readonly keepsErrorHeaders: boolean;
  /** Null for a topic that headers may not name. Any producer can write them. */
  readonly partitionCountOf: (topic: string) => number | null;
}

/** Other members are copied verbatim, so numbers keep their precision. */
export function replayRoute(line: string, { target, keepsErrorHeaders, partitionCountOf }: Replay): Route {
  const members = new Map(memberSlices(line, 0));
  const listed: unknown = JSON.parse(members.get("headers") ?? "[]");
  // An edited envelope may have its headers in another form.
  const headers = Array.isArray(listed) && listed.every(Array.isArray) ? (listed as unknown as Header[]) : [];
  const origin = originOf(headers);
  if (origin === null)
    return target === null ? { error: "no header names the original topic" } : { topic: target, line };
  const topic = target ?? origin.topic;
  const count = partitionCountOf(topic);
  if (target === null && count === null) return { error: `the original topic ${topic} is unknown or internal` };
  if (topic === origin.topic) {
    // Apache Kafka's queues do not mark a letter that has only the error headers.
    const isEmpty = members.has("tombstone") && !members.has("key_b64") && (members.get("key") ?? "null") === "null";
    if (origin.isOmitted || isEmpty) return { error: "the dead letter does not contain the original record" };
    if (!members.has("partition") && (origin.partition ?? Infinity) < (count ?? 0))
      members.set("partition", String(origin.partition));
  }
  if (!keepsErrorHeaders) members.set("headers", JSON.stringify(headers.filter(([key]) => !ERROR_HEADER.test(key))));
  return { topic, line: `{${Array.from(members, ([key, json]) => `${JSON.stringify(key)}:${json}`).join()}}` };
}
