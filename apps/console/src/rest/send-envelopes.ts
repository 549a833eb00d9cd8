import type { Problem } from "@vitrine/api";
import { type HttpClient, ProblemError, receiptsOfFailure, recordsUpToFailure } from "@vitrine/live-client";

/** The limits of one request. */
const batchRecords = 1_000;
const batchCharacters = 1_000_000;
const REASONS_MAX = 5;

export interface Sent {
  readonly written: number;
  readonly rejected: number;
  /** The first few different errors of the rejected records. */
  readonly reasons: readonly string[];
}

export const NONE_SENT: Sent = { written: 0, rejected: 0, reasons: [] };

/** An envelope with its topic, or the reason why it cannot be sent. */
export type Route = { readonly topic: string; readonly line: string } | { readonly error: string };

interface Receipt {
  readonly records?: number;
  readonly error?: Problem;
}

/**
 * Produces envelopes to their topics in order, and reports the totals to `progress`. If it rejects, the records
 * written so far remain.
 */
export async function sendEnvelopes(
  http: HttpClient,
  envelopes: AsyncIterable<readonly string[]> | Iterable<readonly string[]>,
  routeOf: (line: string) => Route,
  progress: (sent: Sent) => void,
  signal: AbortSignal,
): Promise<void> {
  let sent = NONE_SENT;
  let batch: string[] = [];
  let characters = 0;
  const flush = async () => {
    if (batch.length === 0) return;
    const routes = batch.map(routeOf);
    const errors = routes.filter((route) => "error" in route);
    progress((sent = sum(sent, { ...NONE_SENT, rejected: errors.length, reasons: errors.map(({ error }) => error) })));
    const routed = routes.filter((route) => "topic" in route);
    for (const [topic, own] of Map.groupBy(routed, (route) => route.topic)) {
      const lines = own.map(({ line }) => line);
      progress((sent = sum(sent, await write(http, topic, lines, signal))));
    }
    batch = [];
    characters = 0;
  };
  for await (const lines of envelopes)
    for (const line of lines) {
      batch.push(line);
      characters += line.length;
      if (batch.length >= batchRecords || characters >= batchCharacters) await flush();
    }
  await flush();
}

/** An upload ends at an invalid record, so the records after that are sent again. */
async function write(http: HttpClient, topic: string, lines: readonly string[], signal: AbortSignal): Promise<Sent> {
  let read = lines.length;
  const text = await http
    .text("POST", `/topics/${encodeURIComponent(topic)}/records`, {
      body: `${lines.join("\n")}\n`,
      query: { follow_keys: 1, raw: 1 },
      contentType: "application/x-ndjson",
      signal,
    })
    .catch((error: unknown) => {
      if (error instanceof ProblemError && error.problem.status < 500) read = recordsUpToFailure(error, read);
      return receiptsOfFailure(error, read);
    });
  const receipts = text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as Receipt);
  const count = (of: readonly Receipt[]) => of.reduce((all, { records }) => all + (records ?? 1), 0);
  const rejections = receipts.filter(({ error }) => error !== undefined);
  const reasons = receipts.flatMap(({ error }) => (error === undefined ? [] : (error.detail ?? error.title)));
  const rejected = count(rejections);
  const sent = { written: count(receipts) - rejected, rejected, reasons };
  return read < lines.length ? sum(sent, await write(http, topic, lines.slice(read), signal)) : sent;
}

function sum(a: Sent, b: Sent): Sent {
  return {
    written: a.written + b.written,
    rejected: a.rejected + b.rejected,
    reasons: [...new Set([...a.reasons, ...b.reasons])].slice(0, REASONS_MAX),
  };
}
