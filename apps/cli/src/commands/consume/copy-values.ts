/**
 * Prints a backlog as the server formats it, if the output consists only of values. No record is parsed.
 *
 * A page of bare values cannot say which offsets were deleted, or which record could not be decoded. So the copy stops
 * before any page that is not ordinary, and the caller reads on from there with envelopes, which can.
 */
import { type Cursor, formatCursor, parseCursor } from "@vitrine/api";
import type { Position } from "@vitrine/core";
import { ApiError, type ClusterApi, topicPath } from "@vitrine/app-server/cluster-api";
import { write } from "../run-command.ts";
import type { RecordPrinter } from "./record-printer.ts";

/** A request reads one partition. With fewer records each, a page of envelopes from all partitions is faster. */
export const BACKLOG_RECORDS_MIN = 100;
/** Several of the largest usual batches, because the batch at a page's edge is fetched for the next page too. */
export const PAGE_BYTES = 4 * 1024 * 1024;
const PAGE = { limit: 10_000, max_bytes: PAGE_BYTES };
/** While the server formats one page, its storage thread reads another. */
const PAGES_IN_FLIGHT = 3;

interface Source {
  readonly api: ClusterApi;
  readonly topic: string;
  readonly printer: RecordPrinter;
  readonly signal: AbortSignal;
}

interface Range {
  readonly partition: number;
  readonly from: Position;
  readonly end: number;
}

interface Page {
  readonly chunks: readonly Uint8Array[];
  readonly rest: Range;
}

/** Returns the positions after what it has printed. The caller must abort the signal if it rejects. */
export async function copyValues(source: Source, ranges: readonly Range[]): Promise<Cursor> {
  const waiting = ranges.filter(({ from, end }) => end - from.offset >= BACKLOG_RECORDS_MIN);
  const reached = new Map<number, Position>();
  const pages: Promise<Page | null>[] = [];
  const requestPages = () => {
    for (const range of waiting.splice(0, PAGES_IN_FLIGHT - pages.length)) {
      pages.push(readPage(source, range));
      // It is awaited in its turn, if that comes.
      pages.at(-1)!.catch(() => {});
    }
  };
  for (requestPages(); pages.length > 0; requestPages()) {
    const page = await pages.shift()!;
    if (page === null) continue;
    const { chunks, rest } = page;
    if (rest.from.offset < rest.end) waiting.unshift(rest);
    requestPages();
    for (const chunk of chunks) await write(chunk, source.signal);
    reached.set(rest.partition, rest.from);
  }
  return reached;
}

/** null if the page is not ordinary. Without `clamp`, a position that is no longer in the log is an error. */
async function readPage({ api, topic, printer, signal }: Source, range: Range): Promise<Page | null> {
  const { partition, from, end } = range;
  const cursor = formatCursor(new Map([[partition, from]]));
  const query = { ...printer.valuesQuery, ...PAGE, partitions: partition, cursor, until: end };
  try {
    const request = { query, headers: { accept: "text/plain" }, signal };
    const { headers, chunks } = await api.request("GET", `${topicPath(topic)}/values`, request);
    const next = parseCursor(headers.get("next-cursor") ?? "")?.get(partition);
    const isOrdinary = (headers.get("vitrine-gap") ?? headers.get("vitrine-warning")) === null;
    return isOrdinary && next !== undefined && next.offset > from.offset
      ? { chunks, rest: { ...range, from: next } }
      : null;
  } catch (error) {
    if (error instanceof ApiError) return null;
    throw error;
  }
}
