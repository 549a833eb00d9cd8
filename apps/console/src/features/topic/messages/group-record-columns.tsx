import { visibleText } from "../../../format/stored-part.ts";
import type { TailRecord } from "../../../live/tail-record.ts";
import type { Column } from "../../../ui/table/data-table.tsx";
import { groupRecordKey, subjectOf, valueSummary } from "./group-record-summary.ts";

const keyColumns: readonly Column<TailRecord>[] = [
  {
    id: "type",
    header: "Type",
    min: 110,
    preferred: 300,
    priority: 2,
    cell: (record) => <span className="text-ink-2">{groupRecordKey(record)?.type ?? "Unknown"}</span>,
  },
  {
    id: "group",
    header: "Group",
    min: 70,
    preferred: 240,
    grow: 0.4,
    cell: (record) => <span className="mono">{visibleText(groupRecordKey(record)?.group ?? "")}</span>,
  },
  {
    id: "subject",
    header: "Partition or member",
    min: 130,
    preferred: 300,
    grow: 0.4,
    priority: 1,
    cell: (record) => {
      const key = groupRecordKey(record);
      return key && <span className="mono">{visibleText(subjectOf(key))}</span>;
    },
  },
];

/** The columns of `__consumer_offsets`: the parts of the key, and a summary of the value. */
export function withGroupRecordColumns(standard: readonly Column<TailRecord>[]): readonly Column<TailRecord>[] {
  return standard.flatMap((column): readonly Column<TailRecord>[] => {
    if (column.id === "key") return keyColumns;
    if (column.id !== "value") return [column];
    const cell = (record: TailRecord) => {
      const summary = valueSummary(record);
      return summary === null ? column.cell(record) : <span className="mono">{visibleText(summary)}</span>;
    };
    return [{ ...column, cell }];
  });
}
