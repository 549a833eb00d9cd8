/** Stores a log's leader epochs in a bounded number of rows. The older ones share one row, at a few bytes each. */
import { Offset } from "@vitrine/core";
import { type EpochEntry, packColumns, PackedColumns } from "@vitrine/storage/log";
import type { Statements } from "../files/statements.ts";

export const EPOCH_ROWS_MAX = 8;

export function saveEpochs(statements: Statements, partitionId: number, entries: readonly EpochEntry[]): void {
  statements.removeEpochs.run(partitionId);
  const older = entries.length > EPOCH_ROWS_MAX ? entries.slice(0, -2) : [];
  for (const { epoch, startOffset } of entries.slice(older.length))
    statements.insertEpoch.run(partitionId, epoch, startOffset);
  if (older.length === 0) return void statements.removePackedEpochs.run(partitionId);
  const columns = [older.map(({ epoch }) => epoch), older.map(({ startOffset }) => startOffset)];
  statements.savePackedEpochs.run(partitionId, packColumns(columns));
}

export function epochsIn(bytes: Uint8Array): EpochEntry[] {
  const columns = new PackedColumns(bytes);
  return Array.from({ length: columns.length(0) }, (_, row) => ({
    epoch: columns.get(0, row),
    startOffset: Offset(columns.get(1, row)),
  }));
}
