import { memberSlices } from "@vitrine/live-client";
import { searchEnvelopes } from "../../rest/search-envelopes.ts";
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

/** Reads the latest dead letters, newest first. */
export async function readDeadLetters(topic: string, signal: AbortSignal): Promise<readonly DeadLetter[]> {
  const text = await http.text("GET", `/topics/${encodeURIComponent(topic)}/records`, {
    query: { offset: `-${shownMax}`, limit: shownMax, value_format: "base64" },
    accept: "application/x-ndjson",
    signal,
  });
  const lines = text.split("\n").filter((line) => line.trim() !== "");
  return lines.map((line) => deadLetter(topic, line)).toReversed();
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

/** The original records of the dead letters, as envelopes for resending. */
export async function* envelopesOf(
  letters: readonly DeadLetter[],
  signal: AbortSignal,
): AsyncGenerator<readonly string[]> {
  const [first] = letters;
  if (first === undefined) return;
  const positions = letters.map(({ partition, offset }) => `${partition}:${offset}`).join(",");
  for await (const lines of searchEnvelopes({ topic: first.topic, filter: "", partition: null, positions }, signal))
    yield lines.map((line) => withoutErrorHeaders(inSourcePartition(line)));
}

/** Sends a dead letter back to the partition that the connector read it from, which its key may not choose. */
export function inSourcePartition(line: string): string {
  const headers = JSON.parse(memberSlices(line, 0).get("headers") ?? "[]") as readonly Header[];
  const partition = headers.findLast(([name]) => name === `${errorHeaderPrefix}partition`)?.[1] ?? "";
  return /^\d{1,9}$/.test(partition) ? `{"partition":${Number(partition)},${line.slice(1)}` : line;
}

/** Removes Connect's error headers. The rest of the line is copied verbatim, so numbers keep their precision. */
export function withoutErrorHeaders(line: string): string {
  const name = '"headers":';
  // The first match is the member itself: quotes in the key are escaped, and the value follows the headers.
  const at = line.indexOf(name);
  if (at === -1 || !line.includes(`"${errorHeaderPrefix}`)) return line;
  const from = at + name.length;
  const until = endOfList(line, from);
  const remaining = (JSON.parse(line.slice(from, until)) as readonly Header[]).filter(
    ([key]) => !key.startsWith(errorHeaderPrefix),
  );
  if (remaining.length > 0) return line.slice(0, from) + JSON.stringify(remaining) + line.slice(until);
  return line.slice(0, at) + line.slice(until).replace(/^,/, "");
}

/** The index after the bracket that closes the one at `from`. */
function endOfList(text: string, from: number): number {
  let depth = 0;
  for (let at = from; at < text.length; at++) {
    if (text[at] === '"') for (at++; text[at] !== '"'; at++) if (text[at] === "\\") at++;
    if (text[at] === "[") depth++;
    if (text[at] === "]" && --depth === 0) return at + 1;
  }
  return text.length;
}
