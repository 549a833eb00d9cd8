import type { LeaderMove, PartitionLoss } from "@vitrine/api";
import { ArrowRight } from "lucide-react";
import { useMemo } from "react";
import { type Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { hiddenLast, isHidden } from "../topics/hidden-topics.ts";

interface Change {
  readonly name: string;
  readonly topic: string;
  readonly move: LeaderMove | null;
  readonly loss: PartitionLoss | null;
}

/** The partitions that a process action affects, with their next leader and whether they would accept acks=all. */
export function MovesTable({ moves, below }: { moves: readonly LeaderMove[]; below: readonly PartitionLoss[] }) {
  const changes = useMemo(() => {
    const byName = new Map<string, Change>();
    for (const move of moves) {
      const name = `${move.topic}-${move.partition}`;
      byName.set(name, { name, topic: move.topic, move, loss: null });
    }
    for (const loss of below) {
      const name = `${loss.topic}-${loss.partition}`;
      byName.set(name, { name, topic: loss.topic, move: byName.get(name)?.move ?? null, loss });
    }
    // An internal partition is worth a row only if its writes would fail.
    const listed = [...byName].filter(([, { topic, move, loss }]) => !isHidden(topic) || loss || move?.to === -1);
    return new Map(hiddenLast(listed, ([, { topic }]) => topic));
  }, [moves, below]);
  if (changes.size === 0) return null;
  return (
    <div className="overflow-hidden rounded-md border border-line">
      <MapTable
        label="Affected partitions"
        testId="preflight-table"
        columns={columns}
        rows={changes}
        rowTestId={(key) => `preflight-${key}`}
        height="15rem"
      />
    </div>
  );
}

/**
 * Why acks=all writes would fail. If the ISR cannot shrink, it still meets min ISR, but the leader waits for the failed
 * replica until the write times out.
 */
function writeFailureReason(loss: PartitionLoss, move: LeaderMove | null): string {
  if (move !== null && move.to < 0) return "fails: no leader";
  const members = loss.isr.length;
  return members < loss.min_insync_replicas
    ? `rejected: ISR ${members}, needs ${loss.min_insync_replicas}`
    : "times out: an in-sync replica is down";
}

const columns: readonly Column<Change>[] = [
  {
    id: "name",
    header: "Partition",
    min: 120,
    grow: 1,
    cell: ({ name }) => <span className="font-medium">{name}</span>,
  },
  {
    id: "leader",
    header: "Leader",
    min: 90,
    grow: 0.6,
    cell: ({ move }) =>
      move === null ? (
        <span className="text-ink-3">unchanged</span>
      ) : (
        <span className="inline-flex items-center gap-1.5 num">
          {move.from}
          <ArrowRight aria-label="to" size={12} className="text-ink-3" />
          {move.to < 0 ? <span className="font-medium text-bad">none</span> : move.to}
        </span>
      ),
  },
  {
    id: "epoch",
    header: "New epoch",
    min: 76,
    align: "end",
    priority: 2,
    cell: ({ move }) => (move === null ? "" : move.epoch),
  },
  {
    id: "writes",
    header: "acks=all writes",
    min: 150,
    grow: 1,
    priority: 1,
    cell: ({ loss, move }) =>
      loss ? (
        <span className="text-bad">{writeFailureReason(loss, move)}</span>
      ) : move !== null && move.to < 0 ? (
        <span className="text-bad">fails: no leader</span>
      ) : (
        <span className="text-ink-2">accepted</span>
      ),
  },
];
