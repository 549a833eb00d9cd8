/** The preview and the condition of the requests that delete records: a topic, its records, or a retention change. */
import type { PatchConfigBody, WouldChangeConfig, WouldDeleteRecords } from "@vitrine/api";
import type { CallOptions } from "@vitrine/live-client";
import { http } from "./http.ts";

/** How many previews ahead a steady growth is included in the limit. */
const HEADROOM_PREVIEWS = 5;

export interface Deletion {
  readonly etag: string;
  readonly records: number;
  /** Since the previous preview. */
  readonly growth: number;
  /** The most records that the user confirms to delete. Null if a partition could not be counted. */
  readonly limit: number | null;
}

/**
 * While producers write, an exact count would be out of date by each confirmation. A count that has grown twice in a
 * row therefore gets headroom: after 100, 110 and 120 records, the user confirms up to 170. A single burst adds none.
 */
export function deletionOf(
  etag: string,
  { records, unavailable }: { readonly records: number; readonly unavailable: readonly number[] },
  previous: Deletion | undefined,
): Deletion {
  const growth = Math.max(0, records - (previous?.records ?? records));
  const headroom = HEADROOM_PREVIEWS * Math.min(growth, previous?.growth ?? 0);
  return { etag, records, growth, limit: unavailable.length > 0 ? null : records + headroom };
}

/** The options that make the server reject a request which would delete more. */
export function noMoreThan({ etag, limit }: Deletion): CallOptions {
  return { ifMatch: etag, query: { max_records: limit ?? undefined } };
}

export function topicPath(topic: string): string {
  return `/topics/${encodeURIComponent(topic)}`;
}

export type RecordsDeletion = Deletion & WouldDeleteRecords;

/** Previews a DELETE of a topic, or of its `/records`. */
export async function previewDelete(path: string, signal: AbortSignal, previous?: Deletion): Promise<RecordsDeletion> {
  const found = await http.json<WouldDeleteRecords>("DELETE", path, { query: { dry_run: 1 }, signal });
  return { ...found, ...deletionOf(found.etag, found, previous) };
}

export type ConfigDeletion = Deletion & WouldChangeConfig;

export async function previewConfig(
  topic: string,
  json: PatchConfigBody,
  signal: AbortSignal,
  previous?: Deletion,
): Promise<ConfigDeletion> {
  const path = `${topicPath(topic)}/config`;
  const found = await http.json<WouldChangeConfig>("PATCH", path, { json, query: { dry_run: 1 }, signal });
  return { ...found, ...deletionOf(found.etag, found.would_delete ?? { records: 0, unavailable: [] }, previous) };
}
