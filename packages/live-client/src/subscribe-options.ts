/**
 * Validates the options of callers, who may use plain JavaScript. A filter that is dropped would deliver everything.
 */
import { parseCursor } from "@vitrine/api";
import type { DecodeOptions, From, RecordFilter, SubscribeOptions } from "./browser-types.ts";
import { definedFields } from "./defined-fields.ts";
import { isDate } from "./platform.ts";
import { invalidOption } from "./problem-error.ts";

/** The year 1973. A smaller number is more likely meant as an offset than as a time. */
const TIME_MS_MIN = 1e11;

/** Throws a ProblemError. */
export function wireFilter(options: { readonly filter?: RecordFilter | undefined }) {
  const misplaced = Object.keys(options).find((name) => /^(key|filter.)/i.test(name));
  if (misplaced) reject(`${misplaced} is not an option; use filter: { key } or filter: { keyPrefix }`);
  const { filter } = options;
  if (filter === undefined || filter === null) return undefined;
  if (typeof filter !== "object") reject(`filter must be { key } or { keyPrefix }, but got a ${typeof filter}`);
  const entries = Object.entries(filter) as [string, unknown][];
  const isMissing = entries.every(([, value]) => value === undefined);
  for (const [name, value] of entries)
    if (name !== "key" && name !== "keyPrefix") reject(`filter.${name} is unknown; use key or keyPrefix`);
    else if (typeof value !== "string" && (isMissing || value !== undefined))
      reject(`filter.${name} must be a string, but got ${String(value)}; subscribe once it is known`);
  return definedFields({ key: filter.key, key_prefix: filter.keyPrefix });
}

/** Throws a ProblemError. */
export function wireFormat({ valueFormat }: DecodeOptions): "schema" | undefined {
  if (valueFormat === "schema") return valueFormat;
  if (valueFormat && valueFormat !== "auto")
    reject(`valueFormat ${String(valueFormat)} is unknown; use "auto" or "schema"`);
  return undefined;
}

/** Returns each topic's start. Throws a ProblemError. The server validates strings. */
export function wireFrom(topics: readonly string[], { from }: SubscribeOptions): Map<string, string> {
  const byTopic = typeof from === "object" && from !== null && !isDate(from) && new Map(Object.entries(from));
  const isOfOneTopic = typeof from === "string" && parseCursor(from) !== null && from.includes("~");
  if (isOfOneTopic && new Set(topics).size > 1)
    reject(`the cursor ${from} is of one topic; pass from: { topic: cursor } with an entry for each topic`);
  const startOf = (topic: string) =>
    byTopic ? (byTopic.get(topic) ?? reject(`from has no entry for the topic ${topic}; add one`)) : (from as From);
  return new Map(topics.map((topic) => [topic, positionOf(startOf(topic))]));
}

function positionOf(from: From | undefined): string {
  if (typeof from === "string" && /^[1-9]\d{0,10}$/.test(from))
    console.warn(`from ${from} is in milliseconds since 1970; for an age, use "${from}s"`);
  if (typeof from !== "number" && !isDate(from)) return from ?? "latest";
  if (!Number.isInteger(+from) || (typeof from === "number" && from > 0 && from < TIME_MS_MIN))
    reject(`from ${+from} is not a position; use -20 for the last 20 records, a time, or a cursor such as "0:42"`);
  return Object.is(from, -0) ? "latest" : String(+from);
}

export function reject(detail: string): never {
  throw invalidOption(detail);
}
