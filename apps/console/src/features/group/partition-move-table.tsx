import { partitionText } from "@vitrine/core";
import { plural } from "../../format/numbers.ts";
import type { PartitionMove } from "./partition-moves.ts";

const rowsMax = 600;

/** The partitions that a rebalance moved, with their old and new owners. */
export function PartitionMoveTable({ moves }: { moves: readonly PartitionMove[] }) {
  if (moves.length === 0)
    return (
      <p className="text-sm text-ink-3" data-testid="hand-over-none">
        No partitions have been reassigned since this page was opened.
      </p>
    );
  return (
    <div className="max-h-80 overflow-y-auto" tabIndex={0} role="region" aria-label="Reassigned partitions">
      <table className="w-full text-sm num" data-testid="hand-over-table">
        <caption className="pb-1 text-left text-xs text-ink-3">
          {plural(moves.length, "partition")} reassigned in the last rebalance
        </caption>
        <thead>
          <tr className="text-left text-xs text-ink-3">
            <th className="py-1 font-medium">Partition</th>
            <th className="py-1 font-medium">From</th>
            <th className="py-1 font-medium">To</th>
          </tr>
        </thead>
        <tbody>
          {moves.slice(0, rowsMax).map(({ key, from, to }) => (
            <tr key={key} className="border-t border-line" data-testid={`hand-over-${partitionText(key)}`}>
              <td className="py-1">{partitionText(key)}</td>
              <td className="py-1">{from ?? <span className="text-ink-3">unassigned</span>}</td>
              <td className="py-1">{to ?? <span className="text-warn">not assigned yet</span>}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
