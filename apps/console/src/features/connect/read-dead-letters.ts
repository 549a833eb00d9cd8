import type { ResendReply } from "@vitrine/api";
import { http } from "../../rest/http.ts";
import type { Header } from "../topic/record/stored-headers.ts";

/** A record that a connector skipped. */
export interface DeadLetter {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** The source record's position; null without context headers. */
  readonly from: { readonly topic: string; readonly partition: string; readonly offset: string } | null;
  readonly reason: string | null;
  /** In base64, which preserves digits; null for a tombstone. */
  readonly value: string | null;
}

const shownMax = 50;
const errorHeaderPrefix = "__connect.errors.";

export function positionOf({ partition, offset }: Pick<DeadLetter, "partition" | "offset">): string {
  return `${partition}:${offset}`;
}

export function resendPath(topic: string): string {
  return `/topics/${encodeURIComponent(topic)}/resend`;
}

/** Reads the latest dead letters, newest first, and the positions of those that anyone has resent. */
export async function readDeadLetters(topic: string, signal: AbortSignal) {
  const text = await http.text("GET", `/topics/${encodeURIComponent(topic)}/records`, {
    query: { offset: `-${shownMax}`, limit: shownMax, value_format: "base64" },
    accept: "application/x-ndjson",
    signal,
  });
  const lines = text.split("\n").filter((line) => line.trim() !== "");
  const letters = lines.map((line) => deadLetter(topic, line)).toReversed();
  if (letters.length === 0) return { letters, resent: [] };
  const positions = letters.map(positionOf).join();
  const { skipped } = await http.json<ResendReply>("POST", resendPath(topic), {
    query: { dry_run: 1, positions },
    signal,
  });
  return { letters, resent: skipped.map(positionOf) };
}

export function deadLetter(topic: string, line: string): DeadLetter {
  const record = JSON.parse(line) as {
    readonly p: number;
    readonly o: number;
    readonly h?: readonly Header[];
    readonly v?: string | null;
  };
  const errorHeaders = new Map((record.h ?? []).map(([name, value]) => [name, value ?? ""]));
  const errorHeader = (name: string) => errorHeaders.get(errorHeaderPrefix + name);
  const [from, partition, offset] = [errorHeader("topic"), errorHeader("partition"), errorHeader("offset")];
  return {
    topic,
    partition: record.p,
    offset: record.o,
    from:
      from === undefined || partition === undefined || offset === undefined ? null : { topic: from, partition, offset },
    reason: errorHeader("exception.message") ?? null,
    value: record.v ?? null,
  };
}
