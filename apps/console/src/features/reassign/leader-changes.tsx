import type { ElectionReply } from "@vitrine/api";
import { ArrowRight } from "lucide-react";
import { type Column } from "../../ui/table/data-table.tsx";
import { partitionColumn, PartitionTable } from "../../ui/table/partition-table.tsx";

type Change = ElectionReply["elected"][number];

/** Current and new leaders of an election. */
export function LeaderChanges({ changes }: { changes: readonly Change[] }) {
  return (
    <PartitionTable
      label="Leader changes"
      testId="elect-table"
      columns={columns}
      partitions={changes}
      rowPrefix="elect"
      height="15rem"
    />
  );
}

const columns: readonly Column<Change>[] = [
  partitionColumn(120),
  {
    id: "leader",
    header: "Leader",
    min: 90,
    grow: 0.6,
    cell: ({ from, to }) => (
      <span className="inline-flex items-center gap-1.5 num">
        {from < 0 ? "none" : from}
        <ArrowRight aria-label="to" size={12} className="text-ink-3" />
        <span className="font-medium">{to}</span>
      </span>
    ),
  },
];
