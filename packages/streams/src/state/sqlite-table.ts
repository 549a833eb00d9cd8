import type { StreamsError } from "../api/errors.ts";
import type { ByteTable, Row } from "../core/state.ts";
import type { BinaryString } from "../serdes/binary-string.ts";
import { AFTER_ALL_KEYS, BULK_ROWS, type RowParameters, type RowWriter, type Statements } from "./database-format.ts";

/** What a table needs from its connection. */
export interface Session {
  /** Begins a transaction if the connection writes and has none. */
  statements(): Statements;
  /** Accounts for a new entry in a write buffer, and may drain all of them. */
  buffered(bytes: number): void;
  failed(cause: unknown): StreamsError;
}

const ENTRY_OVERHEAD_BYTES = 100;

/** Writes wait in a buffer until a scan, a commit or the buffer's limit, so that a hot key costs one statement. */
export class SqliteTable implements ByteTable {
  readonly id: number;
  /** Without the buffered writes. */
  rowCount: number;
  /** Null until the table is in the file. */
  committedRowCount: number | null = null;
  readonly #session: Session;
  #buffer = new Map<BinaryString, BinaryString | null>();
  /** The buffered keys that may have no row in the file. */
  readonly #unknownKeys = new Set<BinaryString>();

  constructor(session: Session, id: number, rowCount: number) {
    this.#session = session;
    this.id = id;
    this.rowCount = rowCount;
  }

  get(key: BinaryString): BinaryString | null {
    const buffered = this.#buffer.get(key);
    if (buffered !== undefined) return buffered;
    try {
      return this.#session.statements().get.get(this.id, key) ?? null;
    } catch (error) {
      throw this.#session.failed(error);
    }
  }

  put(key: BinaryString, value: BinaryString | null, isUpdate = false): void {
    if (!isUpdate) this.#unknownKeys.add(key);
    const previous = this.#buffer.get(key);
    this.#buffer.set(key, value);
    const addedBytes = previous === undefined ? ENTRY_OVERHEAD_BYTES + key.length : -(previous?.length ?? 0);
    this.#session.buffered(addedBytes + (value?.length ?? 0));
  }

  scan(from: BinaryString, to: BinaryString | null, limit: number, isReverse = false): Row[] {
    this.drain();
    try {
      const { scan, reverseScan } = this.#session.statements();
      return (isReverse ? reverseScan : scan).all(this.id, from, to ?? AFTER_ALL_KEYS, limit);
    } catch (error) {
      throw this.#session.failed(error);
    }
  }

  deleteRange(from: BinaryString, to: BinaryString): void {
    this.drain();
    try {
      this.rowCount -= this.#session.statements().deleteRange.run(this.id, from, to).changes;
    } catch (error) {
      throw this.#session.failed(error);
    }
  }

  approximateCount(): number {
    this.drain();
    return this.rowCount;
  }

  /** Writes the buffer to the open transaction. */
  drain(): void {
    if (this.#buffer.size === 0) return;
    try {
      const statements = this.#session.statements();
      const rows: RowParameters = [];
      const updates: RowParameters = [];
      // In key order, consecutive writes use the same pages.
      for (const key of [...this.#buffer.keys()].toSorted()) {
        const value = this.#buffer.get(key) ?? null;
        if (value === null) this.rowCount -= statements.delete.run(this.id, key).changes;
        else if (this.#unknownKeys.has(key)) {
          if (rows.push(this.id, key, value) === BULK_ROWS * 3) this.#write(statements.writeBulk, rows.splice(0));
        } else if (updates.push(this.id, key, value) === BULK_ROWS * 3)
          statements.writeBulk.replace.run(...updates.splice(0));
      }
      for (let at = 0; at < rows.length; at += 3) this.#write(statements.writeOne, rows.slice(at, at + 3));
      for (let at = 0; at < updates.length; at += 3) statements.writeOne.replace.run(...updates.slice(at, at + 3));
    } catch (error) {
      throw this.#session.failed(error);
    } finally {
      this.#buffer = new Map();
      this.#unknownKeys.clear();
    }
  }

  rollback(): void {
    this.#buffer.clear();
    this.#unknownKeys.clear();
    this.rowCount = this.committedRowCount ?? 0;
  }

  /** `replace` alone would not report how many rows are new. */
  #write({ insert, replace }: RowWriter, rows: RowParameters): void {
    const added = insert.run(...rows).changes;
    this.rowCount += added;
    if (added * 3 < rows.length) replace.run(...rows);
  }
}
