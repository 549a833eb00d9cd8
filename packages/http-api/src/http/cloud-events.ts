/**
 * Maps CloudEvents 1.0.2 between HTTP and Kafka. In binary mode, attributes are headers: percent-encoded `ce-id` in
 * HTTP and UTF-8 `ce_id` in Kafka, with the data's type in `content-type` in both. In structured mode, the event is one
 * JSON document, identified by its content type. The Kafka binding has no batch mode, so each event of a batch becomes
 * one record. See https://github.com/cloudevents/spec: http-protocol-binding 3.1 and 3.3, kafka-protocol-binding 3.2
 * and 3.3.
 */
import { isUtf8 } from "node:buffer";
import { httpProblem, rejectRequest, throwProblem } from "@vitrine/api";
import { ownValue } from "@vitrine/core";
import type { RecordHeader } from "@vitrine/protocol";
import { scanText, walkArray } from "../body/json-scanner.ts";
import { withPosition } from "../body/envelope.ts";

export const EVENT_BATCH = "application/cloudevents-batch+json";
/** Content type of an event in structured mode. */
const EVENT = "application/cloudevents+json; charset=UTF-8";

type HttpHeaders = Readonly<Record<string, string | readonly string[] | undefined>>;

/** Whether the headers of a request are those of an event in binary mode. */
export function isEvent(headers: HttpHeaders): boolean {
  return headers["ce-specversion"] !== undefined;
}

/** Converts `ce-` HTTP headers to record headers. Fails with 400 for a value that is not percent-encoded UTF-8. */
export function attributesIn(headers: HttpHeaders): RecordHeader[] {
  const attributes: RecordHeader[] = [];
  for (const name of Object.keys(headers)) {
    const value = name.startsWith("ce-") ? ownValue(headers, name) : undefined;
    if (typeof value === "string")
      attributes.push({ key: `ce_${name.slice(3)}`, value: Buffer.from(decodeAttribute(name, value)) });
  }
  return attributes;
}

function decodeAttribute(name: string, value: string): string {
  // Node decodes headers as Latin-1, but non-ASCII bytes are usually UTF-8.
  const bytes = Buffer.from(value, "latin1");
  const text = isUtf8(bytes) ? bytes.toString() : value;
  const quoted = /^"(.*)"$/s.exec(text)?.[1]?.replaceAll(/\\(.)/gs, "$1");
  return (quoted ?? text).replaceAll(/(?:%[0-9a-f]{2})+/gi, (encoded) => {
    try {
      return decodeURIComponent(encoded);
    } catch {
      return rejectRequest("invalid-attribute", `${encoded.slice(0, 100)} in ${name} is not percent-encoded UTF-8`);
    }
  });
}

/** Clients accept 16 KiB of headers in total. An event with larger attributes must be read as a record. */
const ATTRIBUTES_BYTES_MAX = 8 * 1024;

/** The response headers of an event in binary mode. Empty if the record is not a CloudEvent. */
export function attributesOut(headers: readonly RecordHeader[]): ReadonlyMap<string, string> {
  const attributes = new Map<string, string>();
  let bytes = 0;
  for (const { key, value } of headers) {
    const name = /^ce_([a-z0-9]+)$/.exec(key)?.[1];
    if (name === undefined || name === "datacontenttype" || value === null || !isUtf8(value)) continue;
    const text = encodeAttribute(value);
    bytes += name.length + text.length;
    if (bytes > ATTRIBUTES_BYTES_MAX) return new Map();
    attributes.set(`ce-${name}`, text);
  }
  return attributes.has("ce-specversion") ? attributes : new Map();
}

function encodeAttribute(value: Uint8Array): string {
  let text = "";
  for (const byte of value) {
    const isPlain = byte > 0x20 && byte < 0x7f && byte !== 0x22 && byte !== 0x25;
    text += isPlain ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return text;
}

/** Splits a JSON batch into structured-mode events, and returns them with their content type. */
export function eventsOfBatch(body: Uint8Array): { readonly events: readonly Uint8Array[]; readonly type: string } {
  const events: Uint8Array[] = [];
  withPosition(body, () => {
    const text = scanText(body);
    const isList = body[text.start] === 0x5b;
    if (isList)
      walkArray(body, text.start, text.end, ({ start, end }) => {
        if (body[start] !== 0x7b)
          throwProblem(invalidBatch(`/${events.length} is not a valid event: it must be an object`));
        events.push(body.subarray(start, end));
      });
    else throwProblem(invalidBatch(`${EVENT_BATCH} must be an array of events`));
  });
  return { events, type: EVENT };
}

function invalidBatch(detail: string) {
  return httpProblem("invalid-batch", detail);
}
