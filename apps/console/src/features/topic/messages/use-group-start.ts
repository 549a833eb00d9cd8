import { useQuery } from "@tanstack/react-query";
import { type GroupOffsetsReply, parseCursor, partitionColumns } from "@vitrine/api";
import { useMemo } from "react";
import { serverNow } from "../../../live/clock.ts";
import { useLiveView } from "../../../live/selectors.ts";
import { liveStore } from "../../../live/store.ts";
import { http } from "../../../rest/http.ts";
import type { GroupStart } from "../../../rest/search-records.ts";
import { commitsPastEnd, type PastEnd, startOffsets } from "./group-offsets.ts";
import { useTopicId } from "../use-log-starts.ts";

export interface GroupStartState {
  /** Null while it loads, after an error, and without a group. It has a stable identity. */
  readonly start: GroupStart | null;
  /** The server's time when the offsets were read. */
  readonly readMs: number;
  /** The partitions in which the group has no committed offset. */
  readonly uncommitted: readonly number[];
  readonly pastEnd: readonly PastEnd[];
  readonly error: unknown;
  readonly refresh: () => void;
}

/** A group's committed offsets as a start position. They are read once, so that commits do not restart the list. */
export function useGroupStart(topic: string, partitions: number, group: string | null): GroupStartState {
  const hasEnds = useLiveView(`topic:${topic}`);
  const { data, error, refetch } = useQuery({
    queryKey: ["group-start", topic, useTopicId(topic), group],
    enabled: group !== null && hasEnds,
    queryFn: async ({ signal }) => {
      const reply = await http.json<GroupOffsetsReply>("GET", `/groups/${encodeURIComponent(group!)}/offsets`, {
        signal,
      });
      const rows = reply.data.filter((row) => row.topic === topic && row.offset >= 0);
      const commits = new Map(rows.map(({ partition, offset }) => [partition, offset]));
      return { readMs: serverNow(), rows: [...commits], pastEnd: await readPastEnd(topic, commits, signal) };
    },
    retry: false,
    staleTime: Infinity,
    gcTime: 0,
  });
  const rows = error === null ? data?.rows : undefined;
  const pastEnd = data?.pastEnd;
  const position = useMemo(() => {
    if (group === null || rows === undefined || pastEnd === undefined)
      return { start: null, uncommitted: [], pastEnd: [] };
    const commits = new Map(rows);
    const offsets = startOffsets(partitions, commits, pastEnd);
    return {
      start: { group, offsets },
      uncommitted: [...offsets.keys()].filter((partition) => !commits.has(partition)),
      pastEnd,
    };
  }, [group, rows, pastEnd, partitions]);
  return { ...position, readMs: data?.readMs ?? 0, error, refresh: () => void refetch() };
}

/** The live view may trail a commit, so the leaders confirm the ends of the partitions that seem to be exceeded. */
async function readPastEnd(
  topic: string,
  commits: ReadonlyMap<number, number>,
  signal: AbortSignal,
): Promise<PastEnd[]> {
  const rows = liveStore.getState().views.get(`topic:${topic}`)?.rows ?? [];
  const liveEnds = new Map(Array.from(rows, ([key, { row }]) => [Number(key), partitionColumns.get(row, "hw")]));
  const partitions = commitsPastEnd(commits, liveEnds)
    .map(({ partition }) => partition)
    .join();
  if (partitions === "") return [];
  const query = { partitions, offset: "latest", isolation: "uncommitted", limit: 1 };
  // If this fails, the list starts at the commits and reports its own error.
  const reply = await http
    .json<{ next: string }>("GET", `/topics/${encodeURIComponent(topic)}/records`, { query, signal })
    .catch(() => null);
  const ends = parseCursor(reply?.next ?? "") ?? [];
  return commitsPastEnd(commits, new Map(Array.from(ends, ([partition, { offset }]) => [partition, offset])));
}
