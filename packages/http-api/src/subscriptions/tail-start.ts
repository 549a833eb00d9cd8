import { httpProblem, parseCursor, type Problem } from "@vitrine/api";
import type { TailStart } from "@vitrine/kafka-client";
import { parseDateMs, timeAgoMs } from "../http/parse-date.ts";

/** Parses a subscription's `from`: a cursor, earliest, latest, -N, a time or a duration. Null if it is invalid. */
export function parseFrom(text: string | undefined): TailStart | null {
  if (text === undefined || text === "latest") return { from: "latest" };
  if (text === "earliest") return { from: "earliest" };
  const last = /^-(\d{1,9})$/.exec(text);
  if (last) return { from: "last", count: Number(last[1]) };
  const positions = parseCursor(text);
  if (positions !== null) return { from: "cursor", positions, otherwise: "earliest" };
  const timestampMs = /^\d{1,15}$/.test(text) ? Number(text) : (timeAgoMs(text) ?? isoTime(text));
  return timestampMs === null ? null : { from: "timestamp", timestampMs };
}

function isoTime(text: string): number | null {
  if (!/^\d{4}-\d\d-\d\d/.test(text)) return null;
  const ms = parseDateMs(text);
  return Number.isNaN(ms) ? null : ms;
}

/** The problem for a `from` that `parseFrom` cannot read. */
export function badFromProblem(text: string): Problem {
  return httpProblem({
    status: 422,
    slug: "invalid-cursor",
    title: "Invalid position",
    detail:
      `from ${JSON.stringify(text.slice(0, 100))} is not a valid position; use a cursor such as ` +
      "0:1042@7,1:998@7~dW5kX2, earliest, latest, -10, a duration such as 1h, or a time such as 2026-11-20T09:30:00Z",
  });
}
