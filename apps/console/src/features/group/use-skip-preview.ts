import { useQuery } from "@tanstack/react-query";
import type { SkipRecordBody, SkipRecordReply } from "@vitrine/api";
import { useEffect, useState } from "react";
import { http } from "../../rest/http.ts";
import { readDecoded } from "../../rest/schemas.ts";
import { parseInteger } from "../../url/search.ts";

/** Avoids a request for each keystroke. */
const TYPING_DELAY_MS = 250;
/** The user confirms what was read, so it must not change in the background. */
const READ_ONCE = { staleTime: Infinity, gcTime: 0, retry: false } as const;

export interface GroupPartition {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
}

/** What a skip would do, according to a dry run. */
export interface SkipPreview {
  /** The request that does it. The server rejects it if the group has moved since. */
  readonly body: SkipRecordBody & { readonly offset: number };
  /** The records from `body.from` up to the named one; null if there are too many to count. */
  readonly others: number | null;
  readonly hasCommit: boolean;
  readonly value: string;
}

export function skipPath(group: string): string {
  return `/groups/${encodeURIComponent(group)}/offsets/skip`;
}

/** Previews skipping the record at the `typed` offset, or the group's next record if that is null. */
export function useSkipPreview(place: GroupPartition | null, typed: string | null) {
  const next = useQuery({
    queryKey: ["next-record", place],
    enabled: place !== null,
    queryFn: async ({ signal }) => (await dryRun(place!, {}, signal)).offset,
    ...READ_ONCE,
  });
  const from = next.data;
  const text = typed ?? String(from ?? "");
  const { offset, offsetError } = parseOffset(text, from);
  const isReady = useSettled(typed) === typed && offset !== null && from !== undefined;
  const preview = useQuery({
    queryKey: ["skip-preview", place, from, offset, next.dataUpdatedAt],
    enabled: isReady,
    queryFn: ({ signal }) => readPreview(place!, from!, offset!, signal),
    ...READ_ONCE,
  });
  return {
    /** The offset of the group's next record. */
    from,
    text,
    offsetError,
    preview: preview.data,
    error: next.error ?? preview.error,
    /** Reads the group's offset again. */
    refresh: () => void next.refetch(),
  };
}

function parseOffset(text: string, from: number | undefined) {
  if (from === undefined) return { offset: null, offsetError: null };
  const offset = parseInteger(text.trim(), { min: 0, max: Number.MAX_SAFE_INTEGER });
  if (offset === null) return { offset, offsetError: "The offset must be an integer." };
  if (offset >= from) return { offset, offsetError: null };
  return { offset: null, offsetError: `The group is already past this offset. It reads offset ${from} next.` };
}

async function readPreview(
  place: GroupPartition,
  from: number,
  offset: number,
  signal: AbortSignal,
): Promise<SkipPreview> {
  const { topic, partition } = place;
  const range = { offset, ...(offset > from && { from }) };
  const { others = 0, before } = await dryRun(place, range, signal);
  const { value } = await readDecoded({ topic, partition, offset }, signal);
  const body = { topic, partition, ...range, remove_members: true };
  return { body, others, hasCommit: before !== null, value: value.text };
}

function dryRun({ group, ...partition }: GroupPartition, range: Partial<SkipRecordBody>, signal: AbortSignal) {
  const json = { ...partition, ...range };
  return http.json<SkipRecordReply>("POST", skipPath(group), { json, query: { dry_run: 1 }, signal });
}

/** The text, once the user has stopped typing. */
function useSettled(text: string | null): string | null {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), TYPING_DELAY_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}
