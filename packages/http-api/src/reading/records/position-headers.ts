/**
 * Response headers that report where a read ended. They grow with the partition count, and header limits are small (4
 * KiB in nginx, 16 KiB in Node's `fetch`). They therefore share one size limit, and headers that do not fit are
 * omitted. JSON bodies always contain the full position.
 */
import { formatCursor } from "@vitrine/api";
import { objectOf } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { encodeCompactCursor } from "./compact-cursor.ts";
import type { ReadResult } from "./read-records.ts";

/** Characters of these headers together. */
export const POSITION_HEADERS_MAX = 2_000;

/** `url` is the request's path and query. Positions use the text form if it fits, and the compact form otherwise. */
export function positionHeaders(url: string, topic: TopicInfo, result: ReadResult): Record<string, string> {
  const positions = new Map(result.parts.map((part) => [part.partition, part.next]));
  const cursors = [formatCursor(positions, topic.topicId), encodeCompactCursor(positions, topic.topicId)];
  const known = result.parts.filter((part) => part.end !== -1);
  // Most important first.
  const forms: readonly (readonly [string, readonly string[]])[] = [
    ["vitrine-unavailable", [result.unavailable.map((row) => row.partition).join(",")]],
    ["next-cursor", cursors],
    ["link", cursors.map((cursor) => `<${nextUrl(url, cursor)}>; rel="next"`)],
    ["high-watermark", [known.map((part) => `${part.partition}:${part.highWatermark}`).join(",")]],
  ];
  const headers: [name: string, value: string][] = [];
  let left = POSITION_HEADERS_MAX;
  for (const [name, values] of forms) {
    const value = values.find((form) => name.length + form.length <= left);
    if (value === undefined || value === "") continue;
    headers.push([name, value]);
    left -= name.length + value.length;
  }
  return objectOf(headers);
}

function nextUrl(requested: string, cursor: string): string {
  const url = new URL(requested, "http://x");
  for (const name of ["offset", "since", "timestamp", "cursor", "clamp"]) url.searchParams.delete(name);
  url.searchParams.set("cursor", cursor);
  url.searchParams.sort();
  // The link is a GET with the cursor in its query, even if this request was a POST to /read.
  return `${url.pathname.replace(/\/read$/, "")}${url.search}`;
}
