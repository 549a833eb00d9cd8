import type { ElectionReply } from "@vitrine/api";
import { ArrowRight } from "lucide-react";
import { useMemo } from "react";
import { DataTable, type Column } from "../../ui/table/data-table.tsx";

type Change = ElectionReply["elected"][number];

/** Current and new leaders of an election. */
export function LeaderChanges({ changes }: { changes: readonly Change[] }) {
  const byKey = useMemo(() => new Map(changes.map((row) => [`${row.topic}/${row.partition}`, row])), [changes]);
  const keys = useMemo(() => [...byKey.keys()], [byKey]);
  const useChange = useMemo(() => (key: string) => byKey.get(key), [byKey]);
  return (
    <div className="overflow-hidden rounded-md border border-line">
      <DataTable
        label="Leader changes"
        testId="elect-table"
        columns={columns}
        keys={keys}
        useRow={useChange}
        rowTestId={(key) => `elect-${key.replace("/", "-")}`}
        height="15rem"
      />
    </div>
  );
}

const columns: readonly Column<Change>[] = [
  {
    id: "name",
    header: "Partition",
    min: 120,
    grow: 1,
    cell: ({ topic, partition }) => <span className="font-medium">{`${topic}-${partition}`}</span>,
  },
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
