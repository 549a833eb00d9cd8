import type { TopicPartition } from "@vitrine/core";
import { useMemo } from "react";
import { hiddenLast } from "../../features/topics/hidden-topics.ts";
import type { Column, DataTableProps } from "./data-table.tsx";
import { MapTable } from "./map-table.tsx";

interface PartitionTableProps<T> extends Omit<DataTableProps<T>, "keys" | "useRow" | "rowTestId"> {
  partitions: readonly T[];
  /** Test ids of the rows are `PREFIX-orders-3`. */
  rowPrefix: string;
}

/** A framed table of the partitions that an operation affects, those of internal topics last. */
export function PartitionTable<T extends TopicPartition>({ partitions, rowPrefix, ...table }: PartitionTableProps<T>) {
  const rows = useMemo(
    () => new Map(hiddenLast(partitions, ({ topic }) => topic).map((row) => [`${row.topic}/${row.partition}`, row])),
    [partitions],
  );
  return (
    <div className="overflow-hidden rounded-md border border-line">
      <MapTable {...table} rows={rows} rowTestId={(key) => `${rowPrefix}-${key.replace("/", "-")}`} />
    </div>
  );
}

export function partitionColumn(min: number): Column<TopicPartition> {
  const cell = ({ topic, partition }: TopicPartition) => <span className="font-medium">{`${topic}-${partition}`}</span>;
  return { id: "name", header: "Partition", min, grow: 1, cell };
}
