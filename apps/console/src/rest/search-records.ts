import { DEFAULT_SERDES, type Problem, type TopicSerdes, serdeParameters } from "@vitrine/api";
import { parseRecordsFrame, ProblemError } from "@vitrine/live-client";
import { sessionFetch } from "../access/session.ts";
import type { TailRecord } from "../live/tail-record.ts";
import { root } from "../url/root.ts";
import { textLines } from "./text-lines.ts";

/** The progress report that the server sends between records. */
export interface SearchProgress {
  readonly state: "looking" | "done" | "limit" | "failed";
  /** Offsets scanned so far, out of `total`. */
  readonly looked: number;
  readonly total: number;
  /** Offsets skipped because of corrupt batches. */
  readonly skipped: number;
  /** Offsets covered by the key index. */
  readonly indexed: number;
  /** Records whose fields the filter did not see, because decoding ran out of time. */
  readonly undecoded?: number;
  /** Offsets that were deleted before they were scanned. */
  readonly deleted?: number;
  /** The cursor at which the search resumes. */
  readonly next: string;
  /** Where the searched range ends in each partition. */
  readonly end: string;
  readonly problem?: Problem;
}

export type Isolation = "committed" | "uncommitted";

export interface GroupStart {
  readonly group: string;
  /** The group's committed offset in each partition, or 0. */
  readonly offsets: readonly number[];
}

/** The part of a topic that is read. */
export interface SearchRange {
  /** null: all. */
  readonly partition: number | null;
  /** Lowest offset; needs a partition. */
  readonly fromOffset?: number;
  readonly fromGroup?: GroupStart;
  readonly fromMs?: number;
  /** Exclusive. */
  readonly untilMs?: number;
  /** Each partition ends at its first record at or after `untilMs`. */
  readonly skipsLate?: boolean;
  /** Default: committed. */
  readonly isolation?: Isolation;
}

/** Which records match. The list, the downloads and a replay all build their requests from one of these. */
export interface Search extends SearchRange {
  readonly topic: string;
  readonly filter: string;
  /** Takes precedence over `partition`. */
  readonly partitions?: readonly number[];
  /** The filter sees only the latest record per key and partition. Such a search is newest first, and has no cursor. */
  readonly isLatestPerKey?: boolean;
  /** From `useSerdes`. */
  readonly serdes?: TopicSerdes;
  /** Restricts the search to these offsets, in the format of the `records` parameter. */
  readonly positions?: string;
  /** `end` of the first response: records written since then do not match. */
  readonly end?: string;
  /** Envelopes name the partition that they were read from. */
  readonly keepsPartition?: boolean;
}

export interface SearchPage {
  readonly order: "newest" | "oldest";
  /** `next` of the page before; null: the first. */
  readonly cursor: string | null;
  /** Longer values are truncated. */
  readonly previewBytes: number;
  /** Default: 500. */
  readonly limit?: number;
}

export interface SearchListener {
  found(records: readonly TailRecord[]): void;
  progress(progress: SearchProgress): void;
}

/** A URL length that common proxies accept. */
export const urlCharactersMax = 6_000;

/** Parameters that are always short. */
function queryOf({
  partition,
  partitions = partition === null ? undefined : [partition],
  fromMs,
  untilMs,
  skipsLate,
  isolation,
  isLatestPerKey,
  keepsPartition,
  serdes = DEFAULT_SERDES,
}: Search): string[] {
  return [
    ...(partitions === undefined ? [] : [`partitions=${partitions.join()}`]),
    ...(fromMs === undefined ? [] : [`timestamp=${new Date(fromMs).toISOString()}`]),
    ...(untilMs === undefined ? [] : [`until=${new Date(untilMs).toISOString()}`]),
    ...(skipsLate === true ? ["skip_late=1"] : []),
    ...(isolation === "uncommitted" ? ["isolation=uncommitted"] : []),
    ...(isLatestPerKey === true ? ["latest_by_key=1"] : []),
    ...(keepsPartition === true ? ["keep_partition=1"] : []),
    ...(serdes === DEFAULT_SERDES ? [] : [String(new URLSearchParams(serdeParameters(serdes)))]),
  ];
}

/** The cursor at a group's offsets; undefined if the range has another start. */
export function groupCursor({ fromGroup, partition }: SearchRange): string | undefined {
  if (fromGroup === undefined) return undefined;
  if (partition !== null) return `${partition}:${fromGroup.offsets[partition] ?? 0}`;
  return fromGroup.offsets.map((offset, at) => `${at}:${offset}`).join();
}

/** The lowest offsets of a search. A POST accepts them only in its body. */
function startCursor(range: SearchRange): string | undefined {
  return range.fromOffset === undefined ? groupCursor(range) : `${range.partition ?? 0}:${range.fromOffset}`;
}

/** The order of downloads and replays. */
export function exportOrder({ isLatestPerKey }: Search): "newest" | "oldest" {
  return isLatestPerKey === true ? "newest" : "oldest";
}

function pathOf({ topic }: Search, terms: readonly string[]): string {
  return `/topics/${encodeURIComponent(topic)}/search?${terms.join("&")}`;
}

/** The URL of a search, for curl and links. It omits an `end` that is too long, as with hundreds of partitions. */
export function searchPath(search: Search): string {
  const { filter, positions, end } = search;
  const start = startCursor(search);
  return pathOf(search, [
    // Not percent-encoded, which would double the length.
    ...(positions === undefined ? [] : [`records=${positions}`]),
    ...(filter === "" && (positions !== undefined || search.isLatestPerKey === true)
      ? []
      : [String(new URLSearchParams({ filter }))]),
    ...queryOf(search),
    ...(start === undefined ? [] : [`start=${start}`]),
    ...(end === undefined || end.length > urlCharactersMax ? [] : [`end=${end}`]),
  ]);
}

/** The URL that downloads all matches. CSV rows are decoded; NDJSON envelopes keep their bytes. */
export function downloadPath(search: Search, kind: "ndjson" | "csv"): string {
  const format = kind === "csv" ? "&value_format=schema" : "";
  return `${searchPath(search)}&order=${exportOrder(search)}&download=${kind}${format}`;
}

/** The lines of a search response. It uses POST, because a cursor for thousands of partitions is too long for a URL. */
export async function* searchLines(
  search: Search,
  { terms, cursor }: { readonly terms: string; readonly cursor: string | null },
  signal: AbortSignal,
): AsyncGenerator<readonly string[]> {
  const { filter, positions: records, end } = search;
  const response = await sessionFetch(`${root}/v1${pathOf(search, [...queryOf(search), terms])}`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({
      filter: filter || undefined,
      records,
      start: startCursor(search),
      end,
      cursor: cursor ?? undefined,
    }),
    signal,
  });
  if (!response.ok || response.body === null) throw new ProblemError((await response.json()) as Problem);
  yield* textLines(response.body);
}

/** Resolves when the search ends. Throws a `ProblemError` if the server rejects it. */
export async function searchRecords(
  search: Search,
  { order, cursor, previewBytes, limit }: SearchPage,
  listener: SearchListener,
  signal: AbortSignal,
): Promise<void> {
  const limitTerm = limit === undefined ? "" : `&limit=${limit}`;
  const terms = `value_format=schema&order=${order}&preview=${previewBytes}${limitTerm}`;
  for await (const lines of searchLines(search, { terms, cursor }, signal)) {
    const records = lines.filter((line) => line.startsWith('{"p":'));
    if (records.length > 0) listener.found(records.map(recordOf));
    for (const line of lines)
      if (line.startsWith('{"search":')) listener.progress((JSON.parse(line) as { search: SearchProgress }).search);
  }
}

/** One page of matches. Throws if the page may lack some. */
export async function findRecords(search: Search, page: SearchPage, signal: AbortSignal): Promise<TailRecord[]> {
  const records: TailRecord[] = [];
  let last: SearchProgress | undefined;
  await searchRecords(
    search,
    page,
    { found: (more) => records.push(...more), progress: (now) => (last = now) },
    signal,
  );
  if (last?.undecoded !== undefined) throw new Error("Some records could not be decoded in time.");
  if (last?.state === "done" || last?.state === "limit") return records;
  throw last?.problem === undefined ? new Error("The response ended early.") : new ProblemError(last.problem);
}

/** The position and decoded key of the first match, without its full value; null if there is none. */
export async function firstMatch(
  search: Search,
  page: Omit<SearchPage, "previewBytes">,
  signal: AbortSignal,
): Promise<TailRecord | null> {
  return (await findRecords(search, { ...page, previewBytes: 1, limit: 1 }, signal))[0] ?? null;
}

/** Values stay text: a line is read as a batch of one. */
function recordOf(line: string): TailRecord {
  const partition = Number(/^\{"p":(\d+)/.exec(line)?.[1]);
  const [record] = parseRecordsFrame(`{"p":${partition},"r":[${line}],"next":"","hw":0,"lag":0}`).records;
  return { ...record!, partition };
}
