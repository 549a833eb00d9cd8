import type { LeaderEpochs, LeaderEvent } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { useMemo } from "react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { formatTime } from "../../format/time.ts";
import { useEvents } from "../../live/selectors.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { http } from "../../rest/http.ts";
import { describeDeparture, lastDeparture } from "./leader-moves.ts";
import { lostRecords } from "./lost-records.ts";

/** Lost records are not counted if more topics are affected. */
const topicsMax = 40;
/** A new leader may not respond immediately. */
const tries = 8;
const againMs = 500;

/** Summarizes the leader changes and lost records after the latest broker failure or shutdown. */
export function DepartureLine({
  topic,
  readableBefore,
}: {
  /** Null for all topics. */
  topic: string | null;
  readableBefore: (move: LeaderEvent) => number | null;
}) {
  const events = useEvents();
  const zone = usePreference("zone");
  const departure = useMemo(() => {
    const last = lastDeparture(events);
    if (last === null || topic === null) return last;
    return { ...last, moves: last.moves.filter((move) => move.topic === topic) };
  }, [events, topic]);
  const moves = departure?.moves ?? [];
  const topics = [...new Set(moves.map((move) => move.topic))];
  const isAdministrator = useDenial(ADMINISTRATOR) === null;
  const lost = useQuery({
    queryKey: ["lost-records", departure?.node, departure?.sinceMs, topic, moves.length],
    enabled: moves.length > 0 && topics.length <= topicsMax && moves.every((move) => readableBefore(move) !== null),
    queryFn: async () => {
      const told = await epochsOf(moves, topics);
      const count = lostRecords(moves, {
        readableBefore,
        epochsOf: (move) => told.get(move.topic)?.find(({ partition }) => partition === move.p),
      });
      if (count === null) throw new Error("a new leader is not responding yet");
      return count;
    },
    retry: tries,
    retryDelay: againMs,
    staleTime: Infinity,
  });
  return (
    <p role="status" className="flex min-h-6 flex-wrap items-baseline gap-x-2 text-sm" data-testid="live-map-departure">
      {departure === null ? (
        <span className="text-ink-3">
          {isAdministrator
            ? "Use the buttons above a column to kill, freeze or restart a broker, and watch partition leadership move."
            : "When a broker stops, the partition leaders that moved are summarized here."}
        </span>
      ) : (
        <>
          <span className="font-medium" data-lost={lost.data ?? ""}>
            {describeDeparture(departure, lost.data ?? null)}
          </span>
          <span className="text-xs text-ink-3 num">{formatTime(departure.sinceMs, zone)}</span>
          {lost.data !== undefined && (
            <span className="text-xs text-ink-3">
              Based on each new leader&rsquo;s first offset and the last observed high watermark.
            </span>
          )}
        </>
      )}
    </p>
  );
}

async function epochsOf(
  moves: readonly LeaderEvent[],
  topics: readonly string[],
): Promise<ReadonlyMap<string, readonly LeaderEpochs[]>> {
  const told = await Promise.all(
    topics.map(async (name) => {
      const partitions = moves.filter((move) => move.topic === name).map(({ p }) => p);
      return [name, (await http.leaderEpochs(name, { partitions, last: 3 })).data] as const;
    }),
  );
  return new Map(told);
}
