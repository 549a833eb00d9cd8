import { useQuery } from "@tanstack/react-query";
import type { GroupOffsetsReply } from "@vitrine/api";
import { useMemo } from "react";
import { serverNow } from "../../../live/clock.ts";
import { http } from "../../../rest/http.ts";
import type { GroupStart } from "../../../rest/search-records.ts";

export interface GroupStartState {
  /** Null while it loads, after an error, and without a group. It has a stable identity. */
  readonly start: GroupStart | null;
  /** The server's time when the offsets were read. */
  readonly readMs: number;
  /** The partitions in which the group has no committed offset. */
  readonly uncommitted: readonly number[];
  readonly error: unknown;
  readonly refresh: () => void;
}

/** A group's committed offsets as a start position. They are read once, so that commits do not restart the list. */
export function useGroupStart(topic: string, partitions: number, group: string | null): GroupStartState {
  const { data, error, refetch } = useQuery({
    queryKey: ["group-start", topic, group],
    enabled: group !== null,
    queryFn: async ({ signal }) => {
      const reply = await http.json<GroupOffsetsReply>("GET", `/groups/${encodeURIComponent(group!)}/offsets`, {
        signal,
      });
      return { committed: reply.data.filter((row) => row.topic === topic && row.offset >= 0), readMs: serverNow() };
    },
    retry: false,
    staleTime: Infinity,
    gcTime: 0,
  });
  const committed = error === null ? data?.committed : undefined;
  const position = useMemo(() => {
    if (group === null || committed === undefined) return { start: null, uncommitted: [] };
    const offsets = new Map(committed.map(({ partition, offset }) => [partition, offset]));
    const all = Array.from({ length: partitions }, (_, partition) => partition);
    return {
      start: { group, offsets: all.map((partition) => offsets.get(partition) ?? 0) },
      uncommitted: all.filter((partition) => !offsets.has(partition)),
    };
  }, [group, committed, partitions]);
  return { ...position, readMs: data?.readMs ?? 0, error, refresh: () => void refetch() };
}
