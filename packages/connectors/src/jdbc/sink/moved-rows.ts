/** Rows that the first half of a key change deleted, for the second half to take its unavailable values from. */
import type { SqlValue } from "../database.ts";

export type Row = ReadonlyMap<string, SqlValue>;

const SIZE_MAX_BYTES = 64 * 1024 * 1024;
const VALUE_OVERHEAD_BYTES = 64;

function sizeOf(row: Row): number {
  let bytes = 0;
  for (const value of row.values())
    bytes += VALUE_OVERHEAD_BYTES + (typeof value === "string" || value instanceof Uint8Array ? value.length : 0);
  return bytes;
}

export class MovedRows {
  readonly #rows = new Map<string, Row>();
  #sizeBytes = 0;

  get(id: string): Row | undefined {
    return this.#rows.get(id);
  }

  /** Evicts the oldest rows, but never the new one. */
  set(id: string, row: Row): void {
    this.delete(id);
    this.#sizeBytes += sizeOf(row);
    for (const oldest of this.#rows.keys()) {
      if (this.#sizeBytes <= SIZE_MAX_BYTES) break;
      this.delete(oldest);
    }
    this.#rows.set(id, row);
  }

  delete(id: string): void {
    const row = this.#rows.get(id);
    if (row !== undefined) this.#sizeBytes -= sizeOf(row);
    this.#rows.delete(id);
  }
}
