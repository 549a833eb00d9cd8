/** Brings a chunk of rows up to the stream's position (IS3, IS4). */
import { type Relation, type RowChange, type Tuple, UNCHANGED } from "../database/pgoutput.ts";

export interface Chunk {
  /** The table as the query saw it. Its identity columns tell rows apart. */
  readonly relation: Relation;
  readonly rows: readonly Tuple[];
  /** Whether the query saw this committed transaction. */
  readonly sees: (transactionId: number) => boolean;
}

interface Row {
  readonly relation: Relation;
  readonly tuple: Tuple;
}

const CHANGES_MAX = 10_000;
const CHANGES_MAX_CHARS = 32 * 1024 * 1024;
const TRANSACTIONS_MAX = 100_000;

/** Parses `xmin:xmax:xip,xip`. The stream has only the low 32 bits of transaction ids, which wrap around. */
export function visibilityOf(snapshot: string): Chunk["sees"] {
  const [, end, ...open] = snapshot.match(/\d+/g)!.map((id) => Number(BigInt.asUintN(32, BigInt(id))));
  const running = new Set(open);
  return (id) => ((id - end!) | 0) < 0 && !running.has(id);
}

export class ChunkWindow {
  #oid: number | null = null;
  #sees: Chunk["sees"] = () => false;
  /** The latest streamed transactions, of all tables. */
  #recent: number[] = [];
  /** Transactions whose changes were not retained, so a chunk must have seen them. */
  #required: readonly number[] = [];
  #changes: RowChange[] = [];
  #sizeChars = 0;

  /** Starts to retain the changes of this table; null: of none. */
  watch(oid: number | null): void {
    if (oid === this.#oid) return;
    this.#oid = oid;
    this.#sees = () => false;
    this.#forget();
  }

  observe(change: RowChange): void {
    const { id } = change.transaction;
    if (this.#recent.at(-1) !== id && this.#recent.push(id) > TRANSACTIONS_MAX)
      this.#recent = this.#recent.slice(TRANSACTIONS_MAX / 2);
    if (change.relation.oid !== this.#oid || change.op === "c" || this.#sees(id)) return;
    this.#sizeChars += sizeOf(change);
    if (this.#changes.push(change) > CHANGES_MAX || this.#sizeChars > CHANGES_MAX_CHARS) this.#forget();
  }

  /** A chunk has been read. Every later one will see what it saw. */
  open({ sees }: Chunk): void {
    this.#sees = sees;
    this.#recent = this.#recent.filter((id) => !sees(id));
    this.#required = this.#required.filter((id) => !sees(id));
    this.#changes = this.#changes.filter(({ transaction }) => !sees(transaction.id));
    this.#sizeChars = this.#changes.reduce((sum, change) => sum + sizeOf(change), 0);
  }

  /** The rows of the opened chunk as they are now; null: it must be read again. */
  close(chunk: Chunk): Row[] | null {
    if (!this.#required.every(chunk.sees)) return null;
    const logged = new Set(this.#changes.map(({ relation }) => relation));
    if (![...logged].every((relation) => hasColumnsOf(chunk.relation, relation))) return null;
    const identity = chunk.relation.columns.filter(({ isIdentity }) => isIdentity);
    const idOf = (row: Row) => {
      const values = identity.map(({ name }) => valueOf(row, name));
      return values.every((value) => typeof value === "string") ? JSON.stringify(values) : null;
    };
    const read = chunk.rows.map((tuple) => ({ relation: chunk.relation, tuple }));
    const rows = new Map(read.map((row) => [idOf(row), row]));
    for (const { op, relation, before, after } of this.#changes) {
      if (op === "t") return [];
      const id = idOf({ relation, tuple: (before ?? after)! });
      if (id === null) return null;
      const old = rows.get(id);
      if (old === undefined) continue;
      rows.delete(id);
      if (after === null) continue;
      // The update's own record cannot replace the row: it lacks unchanged large values, and may be skipped.
      const tuple = after.map((value, at) => (value === UNCHANGED ? valueOf(old, relation.columns[at]!.name) : value));
      rows.set(idOf({ relation, tuple }), { relation, tuple });
    }
    return [...rows.values()];
  }

  #forget(): void {
    this.#required = [...this.#recent];
    this.#changes = [];
    this.#sizeChars = 0;
  }
}

function valueOf({ relation, tuple }: Row, column: string): Tuple[number] {
  return tuple[relation.columns.findIndex(({ name }) => name === column)];
}

function hasColumnsOf(read: Relation, logged: Relation): boolean {
  return logged.columns.every(({ name, typeOid, typeModifier }) =>
    read.columns.some((one) => one.name === name && one.typeOid === typeOid && one.typeModifier === typeModifier),
  );
}

export function sizeOf({ before, after }: RowChange): number {
  const values = [...(before ?? []), ...(after ?? [])];
  return values.reduce((sum, value) => sum + (typeof value === "string" ? value.length : 0), 0);
}
