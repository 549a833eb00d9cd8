import { placementOfRow, replicationState } from "@vitrine/api";
import { useMemo } from "react";
import { useStore } from "zustand";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { liveStore } from "../../../live/store.ts";
import { useOfflineNodes } from "../../../nodes/offline-nodes.ts";
import { Status } from "../../../ui/status.tsx";
import { useViewState } from "../../../url/use-search.ts";

const namedMax = 12;

/** The partitions without a leader, in order. Without a controller quorum, the metadata still names a dead leader. */
export function useLeaderless(topic: string): readonly number[] {
  const offline = useOfflineNodes();
  const text = useStore(liveStore, ({ views }) =>
    [...(views.get(`topic:${topic}`)?.rows ?? [])]
      .filter(([, { row }]) => replicationState(placementOfRow(row), offline).isOffline)
      .map(([partition]) => partition)
      .toSorted((a, b) => Number(a) - Number(b))
      .join(),
  );
  return useMemo(() => (text === "" ? [] : text.split(",").map(Number)), [text]);
}

/** Lists the offline partitions, which could otherwise be far down the table. */
export function Leaderless({ topic }: { topic: string }) {
  const [, change] = useViewState();
  const partitions = useLeaderless(topic);
  if (partitions.length === 0) return null;
  return (
    <section
      aria-label="Partitions without a leader"
      className="panel flex flex-wrap items-center gap-x-3 gap-y-1 px-4 py-2 text-sm"
      data-testid="leaderless"
    >
      <Status tone="bad">{plural(partitions.length, "partition")} without a leader:</Status>
      {partitions.slice(0, namedMax).map((partition) => (
        <button
          key={partition}
          type="button"
          className="link min-h-6 min-w-6 font-medium num"
          aria-label={partitions.length === 1 ? undefined : `Partition #${partition}`}
          onClick={() => change({ partition: String(partition) }, { push: true })}
        >
          {partitions.length === 1 ? `partition ${partition}` : `#${partition}`}
        </button>
      ))}
      {partitions.length > namedMax && (
        <span className="text-ink-2">and {formatInteger(partitions.length - namedMax)} more</span>
      )}
    </section>
  );
}
