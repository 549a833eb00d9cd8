import type { LeaderEpochs, LeaderEvent } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { useMemo } from "react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { formatTime } from "../../format/time.ts";
import { useEvents } from "../../live/selectors.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { http } from "../../rest/http.ts";
import { isHidden } from "../topics/hidden-topics.ts";
import { describeOutage, lastOutage } from "./leader-moves.ts";
import { lostRecords } from "./lost-records.ts";

/** Lost records are not counted if more topics are affected. */
const topicsMax = 40;
/** A new leader may not respond immediately. */
const retriesMax = 8;
const retryDelayMs = 500;

/** Summarizes the leader changes and lost records after the latest broker failure or shutdown. */
export function OutageSummary({
  showsInternal,
  highWatermarkBefore,
}: {
  showsInternal: boolean;
  highWatermarkBefore: (move: LeaderEvent) => number | null;
}) {
  const events = useEvents();
  const zone = usePreference("zone");
  const outage = useMemo(() => lastOutage(events, (name) => showsInternal || !isHidden(name)), [events, showsInternal]);
  const moves = outage?.moves ?? [];
  const topics = [...new Set(moves.map((move) => move.topic))];
  const isAdministrator = useDenial(ADMINISTRATOR) === null;
  const lost = useQuery({
    queryKey: ["lost-records", outage?.node, outage?.sinceMs, moves.length],
    enabled:
      moves.length > 0 && topics.length <= topicsMax && moves.every((move) => highWatermarkBefore(move) !== null),
    queryFn: async () => {
      const epochsByTopic = await epochsOf(moves, topics);
      const count = lostRecords(moves, {
        highWatermarkBefore,
        epochsOf: (move) => epochsByTopic.get(move.topic)?.find(({ partition }) => partition === move.p),
      });
      if (count === null) throw new Error("a new leader is not responding yet");
      return count;
    },
    retry: retriesMax,
    retryDelay: retryDelayMs,
    staleTime: Infinity,
  });
  return (
    <p role="status" className="flex min-h-6 flex-wrap items-baseline gap-x-2 text-sm" data-testid="live-map-departure">
      {outage === null ? (
        <span className="text-ink-3">
          {isAdministrator
            ? "Use the buttons above a column to kill, freeze or restart a broker, and watch partition leadership move."
            : "When a broker stops, the partition leaders that moved are summarized here."}
        </span>
      ) : (
        <>
          <span className="font-medium" data-lost={lost.data ?? ""}>
            {describeOutage(outage, lost.data ?? null)}
          </span>
          <span className="text-xs text-ink-3 num">{formatTime(outage.sinceMs, zone)}</span>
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
  const epochsByTopic = await Promise.all(
    topics.map(async (name) => {
      const partitions = moves.filter((move) => move.topic === name).map(({ p }) => p);
      return [name, (await http.leaderEpochs(name, { partitions, last: 3 })).data] as const;
    }),
  );
  return new Map(epochsByTopic);
}
