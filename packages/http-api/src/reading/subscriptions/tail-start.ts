import { parseCursor, rejectRequest, type SubRecordsFrame } from "@vitrine/api";
import { ownValue } from "@vitrine/core";
import type { TailStart } from "@vitrine/kafka-client";
import { parseDateMs, timeAgoMs } from "../../http/parse-date.ts";

/** Parses each topic's start position. Throws a `ProblemError` if one is invalid. */
export function startsOf(topics: readonly string[], from: SubRecordsFrame["from"]): Map<string, TailStart> {
  return new Map(topics.map((topic) => [topic, parseFrom(typeof from === "object" ? ownValue(from, topic) : from)]));
}

/** A cursor, earliest, latest, -N, a time or a duration. */
function parseFrom(text = "latest"): TailStart {
  if (text === "earliest" || text === "latest") return { from: text };
  const last = /^-(\d{1,9})$/.exec(text);
  if (last) return { from: "last", count: Number(last[1]) };
  const positions = parseCursor(text);
  if (positions !== null) return { from: "cursor", positions, otherwise: "earliest" };
  const dateMs = /^\d{4}-\d\d-\d\d/.test(text) ? parseDateMs(text) : NaN;
  const timestampMs = /^\d{1,15}$/.test(text) ? Number(text) : (timeAgoMs(text) ?? dateMs);
  if (!Number.isNaN(timestampMs)) return { from: "timestamp", timestampMs };
  return rejectRequest(
    "invalid-cursor",
    `from ${JSON.stringify(text.slice(0, 100))} is not a valid position; use a cursor such as ` +
      "0:1042@7,1:998@7~dW5kX2, earliest, latest, -10, a duration such as 1h, or a time such as 2026-11-20T09:30:00Z",
  );
}
