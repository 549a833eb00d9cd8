/** A row's position in the order of a poll, and the offset that stores it (IO141). */
import { crc32 } from "node:zlib";
import type { ConnectValue, Position } from "@vitrine/connect/plugin";
import type { SqlRow } from "../database.ts";
import { floorDivide } from "../value-text.ts";
import { compact } from "./column-reader.ts";

/** null: the mode does not use this part, or nothing was read yet. */
export interface RowPosition {
  /** For a PostgreSQL column without a time zone, its local time as if it were UTC. */
  readonly timestampUs: bigint | null;
  readonly incrementing: bigint | null;
}

export const isSamePosition = (one: RowPosition, other: RowPosition) =>
  one.timestampUs === other.timestampUs && one.incrementing === other.incrementing;

export function checksumOf(row: SqlRow): number {
  return row.reduce<number>((sum, value) => crc32(value instanceof Uint8Array ? value : `${value},`, sum), 0);
}

/** Confluent's fields, and two that identify the table and the row. */
export function offsetOf({ timestampUs, incrementing }: RowPosition, tableId: string, checksum: number): Position {
  const withinSecondUs = (microseconds: bigint) => microseconds - floorDivide(microseconds, 1_000_000n) * 1_000_000n;
  return {
    ...(incrementing === null ? {} : { incrementing: compact(incrementing) }),
    ...(timestampUs === null
      ? {}
      : {
          timestamp: compact(floorDivide(timestampUs, 1000n)),
          timestamp_nanos: Number(withinSecondUs(timestampUs)) * 1000,
        }),
    table_id: tableId,
    row_checksum: checksum,
  };
}

export function positionOf(offset: Position): RowPosition {
  const [timestampMs, nanos] = [integerIn(offset["timestamp"]), integerIn(offset["timestamp_nanos"])];
  const incrementing = integerIn(offset["incrementing"]);
  if (timestampMs === null) return { timestampUs: null, incrementing };
  return { timestampUs: timestampMs * 1000n + (((nanos ?? 0n) / 1000n) % 1000n), incrementing };
}

function integerIn(value: ConnectValue | undefined): bigint | null {
  if (value === undefined || value === null) return null;
  if (typeof value === "bigint" || Number.isInteger(value)) return BigInt(value as number);
  throw new Error(`the stored offset has ${JSON.stringify(value)} where an integer belongs; reset the offsets`);
}
