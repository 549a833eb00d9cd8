import type { Problem } from "@vitrine/api";
import { parseRecordsFrame, ProblemError } from "@vitrine/live-client";
import { sessionFetch } from "../access/session.ts";
import type { TailRecord } from "../live/tail-record.ts";
import { root } from "../url/root.ts";
import { textLines } from "./text-lines.ts";

/** How far a search is, as the server says it between the records. */
export interface SearchProgress {
  readonly state: "looking" | "done" | "limit" | "failed";
  /** Offsets looked at, of all there are. */
  readonly looked: number;
  readonly total: number;
  /** Of those that cannot be read, because a batch there is damaged. */
  readonly skipped: number;
  /** Of those for which an index knew where the key is. */
  readonly indexed: number;
  /** Records whose fields the filter did not see, because decoding ran out of time. */
  readonly undecoded?: number;
  /** Cursor to go on with. */
  readonly next: string;
  /** Where the searched range ends in each partition. */
  readonly end: string;
  readonly problem?: Problem;
}

/** The part of a topic that is read. */
export interface SearchRange {
  /** null: all. */
  readonly partition: number | null;
  /** Lowest offset; needs a partition. */
  readonly fromOffset?: number;
  readonly fromMs?: number;
  /** Exclusive. */
  readonly untilMs?: number;
}

/** Which records match. The list, the downloads and a replay all build their requests from one of these. */
export interface Search extends SearchRange {
  readonly topic: string;
  readonly filter: string;
  /** Only these, as `formatRecordPlaces` writes them. */
  readonly places?: string;
  /** `end` of the first response: records written since then do not match. */
  readonly end?: string;
  /** Envelopes name the partition that they were read from. */
  readonly keepsPartition?: boolean;
}

export interface SearchPage {
  readonly order: "newest" | "oldest";
  /** `next` of the page before; null: the first. */
  readonly cursor: string | null;
  /** Longer values are cut. */
  readonly previewBytes: number;
}

export interface SearchListener {
  found(records: readonly TailRecord[]): void;
  progress(progress: SearchProgress): void;
}

/** What every proxy on the way accepts. */
export const addressCharacters = 6_000;

/** Parameters that are always short. */
function queryOf({ partition, fromOffset, fromMs, untilMs, keepsPartition }: Search): string[] {
  return [
    ...(partition === null ? [] : [`partitions=${partition}`]),
    ...(fromOffset === undefined ? [] : [`start=${partition ?? 0}:${fromOffset}`]),
    ...(fromMs === undefined ? [] : [`timestamp=${new Date(fromMs).toISOString()}`]),
    ...(untilMs === undefined ? [] : [`until=${new Date(untilMs).toISOString()}`]),
    ...(keepsPartition === true ? ["keep_partition=1"] : []),
  ];
}

function pathOf({ topic }: Search, terms: readonly string[]): string {
  return `/topics/${encodeURIComponent(topic)}/search?${terms.join("&")}`;
}

/** Address of a search from its beginning, for curl and links. The `end` of hundreds of partitions does not fit. */
export function searchPath(search: Search): string {
  const { filter, places, end } = search;
  return pathOf(search, [
    // As they are: a percent sign for each comma would make them twice as long.
    ...(places === undefined ? [] : [`records=${places}`]),
    ...(filter === "" && places !== undefined ? [] : [String(new URLSearchParams({ filter }))]),
    ...queryOf(search),
    ...(end === undefined || end.length > addressCharacters ? [] : [`end=${end}`]),
  ]);
}

/** Address of all that a search finds, as a file: the oldest first. Rows are decoded; envelopes keep their bytes. */
export function foundPath(search: Search, kind: "ndjson" | "csv"): string {
  return `${searchPath(search)}&order=oldest&download=${kind}${kind === "csv" ? "&value_format=schema" : ""}`;
}

/** The lines of a search's response. A POST, because cursors of thousands of partitions are too long for an address. */
export async function* searchLines(
  search: Search,
  { terms, cursor }: { readonly terms: string; readonly cursor: string | null },
  signal: AbortSignal,
): AsyncGenerator<readonly string[]> {
  const { filter, places: records, end } = search;
  const response = await sessionFetch(`${root}/v1${pathOf(search, [...queryOf(search), terms])}`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ filter: filter || undefined, records, end, cursor: cursor ?? undefined }),
    signal,
  });
  if (!response.ok || response.body === null) throw new ProblemError((await response.json()) as Problem);
  yield* textLines(response.body);
}

/** Searches a topic on the server. Resolves when it has ended; rejects with the problem when it was refused. */
export async function searchRecords(
  search: Search,
  { order, cursor, previewBytes }: SearchPage,
  listener: SearchListener,
  signal: AbortSignal,
): Promise<void> {
  const terms = `value_format=schema&order=${order}&preview=${previewBytes}`;
  for await (const lines of searchLines(search, { terms, cursor }, signal)) {
    const records = lines.filter((line) => line.startsWith('{"p":'));
    if (records.length > 0) listener.found(records.map(recordOf));
    for (const line of lines)
      if (line.startsWith('{"search":')) listener.progress((JSON.parse(line) as { search: SearchProgress }).search);
  }
}

/** Values stay text: a line is read as a batch of one. */
function recordOf(line: string): TailRecord {
  const partition = Number(/^\{"p":(\d+)/.exec(line)?.[1]);
  const [record] = parseRecordsFrame(`{"p":${partition},"r":[${line}],"next":"","hw":0,"lag":0}`).records;
  return { ...record!, partition };
}
