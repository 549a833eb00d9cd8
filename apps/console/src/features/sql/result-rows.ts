/** The rows of a result. Values stay JSON text, so numbers keep their digits and unseen rows are never parsed. */
import { itemSlices, memberSlices } from "@vitrine/live-client";

export const ROWS_MAX = 10_000;
const CHARS_MAX = 32_000_000;

export type ResultKind = "pull" | "stream" | "table";

export class ResultRow {
  readonly json: string;
  #cells: readonly string[] | null = null;

  constructor(json: string) {
    this.json = json;
  }

  /** The JSON text of a column's value. */
  cell(column: number): string {
    return (this.#cells ??= itemSlices(this.json, 0))[column] ?? "null";
  }
}

export interface RowsSnapshot {
  readonly rows: ReadonlyMap<string, ResultRow>;
  /** Including a table's updates and tombstones. */
  readonly received: number;
  /** Whether rows were discarded at a limit. */
  readonly isTruncated: boolean;
}

/** At a limit, a pull query keeps its first rows, whose order may matter, and a push query its newest. */
export class ResultRows {
  readonly #kind: ResultKind;
  readonly #rows = new Map<string, ResultRow>();
  #chars = 0;
  #received = 0;
  #isTruncated = false;

  constructor(kind: ResultKind) {
    this.#kind = kind;
  }

  get received(): number {
    return this.#received;
  }

  /** Whether further rows would be discarded. */
  get isFull(): boolean {
    return this.#kind === "pull" && this.#isTruncated;
  }

  /** `json` is the data of a `rows` event. */
  add(json: string): void {
    const members = memberSlices(json, 0);
    const keys = JSON.parse(members.get("keys") ?? "null") as string[] | null;
    const deleted = new Set(JSON.parse(members.get("deleted") ?? "[]") as number[]);
    for (const [index, row] of itemSlices(members.get("rows") ?? "[]", 0).entries()) {
      if (this.#kind === "pull" && (this.#rows.size >= ROWS_MAX || this.#chars >= CHARS_MAX)) {
        this.#isTruncated = true;
        return;
      }
      const key = keys?.[index] ?? String(this.#received);
      this.#received++;
      this.#chars -= this.#rows.get(key)?.json.length ?? 0;
      if (deleted.has(index)) this.#rows.delete(key);
      else {
        // A slice keeps its whole event in memory, and a table's rows outlive their neighbors. This makes a copy.
        this.#rows.set(key, new ResultRow(keys === null ? row : ` ${row}`.slice(1)));
        this.#chars += row.length;
      }
    }
    if (this.#kind !== "pull") this.#evict();
  }

  snapshot(): RowsSnapshot {
    return { rows: new Map(this.#rows), received: this.#received, isTruncated: this.#isTruncated };
  }

  #evict(): void {
    for (const [key, row] of this.#rows) {
      if (this.#rows.size === 1 || (this.#rows.size <= ROWS_MAX && this.#chars <= CHARS_MAX)) return;
      this.#rows.delete(key);
      this.#chars -= row.json.length;
      this.#isTruncated = true;
    }
  }
}
