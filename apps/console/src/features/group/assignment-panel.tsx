import type { GroupFields, GroupMemberInfo, Row } from "@vitrine/api";
import { Kanban, Table2 } from "lucide-react";
import { useMemo, useState } from "react";
import { Button } from "../../ui/button.tsx";
import { Panel } from "../../ui/panel.tsx";
import { PartitionMoveTable } from "./partition-move-table.tsx";
import { LastRebalance } from "./last-rebalance.tsx";
import { AssignmentChart } from "./assignment-chart.tsx";
import { usePartitionMoves } from "./use-partition-moves.ts";

/** The partition assignment panel, with the reason for the last rebalance. */
export function AssignmentPanel({
  group,
  summary,
  rows,
  members,
  next,
  numbers,
}: {
  group: string;
  summary: GroupFields | null;
  rows: readonly Row[];
  members: readonly GroupMemberInfo[];
  /** The next owner of each moving partition. */
  next: ReadonlyMap<string, string>;
  numbers: ReadonlyMap<string, number>;
}) {
  const [isTable, setTable] = useState(false);
  const moves = usePartitionMoves(group, summary, rows, numbers);
  const moved = useMemo(() => new Set(moves.map(({ key }) => key)), [moves]);
  return (
    <Panel
      title="Partition assignment"
      aside={
        <Button
          tone="ghost"
          size="small"
          aria-pressed={isTable}
          aria-label={isTable ? "Show the assignment as a chart" : "Show reassigned partitions as a table"}
          icon={isTable ? <Kanban aria-hidden size={14} /> : <Table2 aria-hidden size={14} />}
          onClick={() => setTable(!isTable)}
          data-testid="ownership-as-table"
        />
      }
    >
      <LastRebalance group={group} />
      {isTable ? (
        <PartitionMoveTable moves={moves} />
      ) : (
        <AssignmentChart rows={rows} members={members} next={next} numbers={numbers} moved={moved} />
      )}
    </Panel>
  );
}
