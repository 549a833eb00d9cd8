/** Decodes the messages of PostgreSQL's `pgoutput` plugin, protocol version 1. Values stay text. */

/** Stands for a large value that an update did not change, which PostgreSQL does not send. */
export const UNCHANGED = Symbol("unchanged");

/** Values in column order. null: NULL. undefined: an old value outside the replica identity, which is not logged. */
export type Tuple = readonly (string | null | undefined | typeof UNCHANGED)[];

export interface TableName {
  readonly oid: number;
  readonly schema: string;
  readonly name: string;
}

export interface RelationColumn {
  readonly name: string;
  readonly typeOid: number;
  /** -1: none. */
  readonly typeModifier: number;
  readonly isIdentity: boolean;
}

/** A table as it was when a change was made. */
export interface Relation extends TableName {
  /** The replica identity: default (the primary key), full, index or nothing. */
  readonly identity: "d" | "f" | "i" | "n";
  readonly columns: readonly RelationColumn[];
}

export interface Transaction {
  readonly commitLsn: bigint;
  readonly commitTimeUs: number;
  readonly id: number;
  /** Where the previous transaction of this connection ended. */
  readonly previousLsn: bigint | null;
  /** Set if the transaction was itself replicated from another server. */
  readonly origin: { readonly name: string; readonly lsn: bigint } | null;
}

export interface RowChange {
  readonly op: "c" | "u" | "d" | "t";
  readonly relation: Relation;
  /** Set for a partition's first change through its partitioned table, and the first after it was altered. */
  readonly partition?: Relation;
  readonly transaction: Transaction;
  /** Counts the changes of the transaction from 1. */
  readonly change: number;
  readonly lsn: bigint;
  readonly before: Tuple | null;
  readonly after: Tuple | null;
  /** Once unchanged large values were looked up: the positions of those that are missing, or may be later ones. */
  readonly uncertain?: readonly number[];
}

/** Every transaction that committed before `lsn` has been received. */
export interface Progress {
  readonly op: "progress";
  readonly lsn: bigint;
}

const POSTGRES_EPOCH_US = 946_684_800_000_000;

export class PgoutputDecoder {
  readonly #relations = new Map<number, Relation>();
  #transaction: Transaction | null = null;
  #previousLsn: bigint | null = null;
  /** The table that was described since the last change. */
  #described: Relation | null = null;
  #changes = 0;
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;

  get isInTransaction(): boolean {
    return this.#transaction !== null;
  }

  /** Decodes the message that starts at `offset`. Nothing refers to `bytes` afterwards. */
  decode(bytes: Buffer, offset: number, lsn: bigint): (RowChange | Progress)[] {
    this.#bytes = bytes;
    this.#at = offset;
    const tag = this.#letter();
    switch (tag) {
      case "B": {
        const commitLsn = this.#uint64();
        const commitTimeUs = Number(this.#uint64()) + POSTGRES_EPOCH_US;
        const id = this.#uint32();
        this.#transaction = { commitLsn, commitTimeUs, id, previousLsn: this.#previousLsn, origin: null };
        this.#changes = 0;
        return [];
      }
      case "O":
        this.#transaction = { ...this.#transaction!, origin: { lsn: this.#uint64(), name: this.#name() } };
        return [];
      case "C":
        this.#skip(9);
        this.#transaction = null;
        this.#previousLsn = this.#uint64();
        return [{ op: "progress", lsn: this.#previousLsn }];
      case "R":
        this.#readRelation();
        return [];
      case "I":
        return [this.#rowChange("c", lsn)];
      case "U":
        return [this.#rowChange("u", lsn)];
      case "D":
        return [this.#rowChange("d", lsn)];
      case "T": {
        const length = this.#uint32();
        this.#skip(1);
        return Array.from({ length }, () => this.#change("t", this.#relation(), lsn, null, null));
      }
      // Types are read from the catalog.
      case "Y":
        return [];
      default:
        throw new Error(`pgoutput sent a message of the unknown type ${JSON.stringify(tag)}`);
    }
  }

  #readRelation(): void {
    const [oid, schema, name] = [this.#uint32(), this.#name(), this.#name()];
    const identity = this.#letter() as Relation["identity"];
    const columns = Array.from({ length: this.#uint16() }, () => ({
      isIdentity: (this.#bytes.readUInt8(this.#skip(1)) & 1) === 1,
      name: this.#name(),
      typeOid: this.#uint32(),
      typeModifier: this.#uint32() | 0,
    }));
    this.#relations.set(oid, (this.#described = { oid, schema, name, identity, columns }));
  }

  #rowChange(op: "c" | "u" | "d", lsn: bigint): RowChange {
    const relation = this.#relation();
    const part = this.#letter();
    if (part === "N") return this.#change(op, relation, lsn, null, this.#tuple());
    const old = this.#tuple();
    const before = part === "K" ? old.map((value, at) => (relation.columns[at]!.isIdentity ? value : undefined)) : old;
    if (op === "d") return this.#change(op, relation, lsn, before, null);
    this.#skip(1);
    const after = this.#tuple().map((value, at) => (value === UNCHANGED ? (before[at] ?? value) : value));
    return this.#change(op, relation, lsn, before, after);
  }

  #change(op: RowChange["op"], relation: Relation, lsn: bigint, before: Tuple | null, after: Tuple | null): RowChange {
    const change = { op, relation, transaction: this.#transaction!, change: (this.#changes += 1), lsn, before, after };
    const partition = this.#described;
    this.#described = null;
    // A truncate is preceded by the descriptions of all its tables.
    return partition === null || partition === relation || op === "t" ? change : { ...change, partition };
  }

  #relation(): Relation {
    const oid = this.#uint32();
    const relation = this.#relations.get(oid);
    if (relation === undefined) throw new Error(`pgoutput sent a change of the undescribed table ${oid}`);
    return relation;
  }

  #tuple(): Tuple {
    const values: Tuple[number][] = [];
    for (let left = this.#uint16(); left > 0; left -= 1) {
      const kind = this.#letter();
      if (kind === "t") values.push(this.#bytes.toString("utf8", this.#skip(this.#uint32()), this.#at));
      else values.push(kind === "u" ? UNCHANGED : null);
    }
    return values;
  }

  /** Returns where the skipped bytes start. */
  #skip(length: number): number {
    return (this.#at += length) - length;
  }

  #letter(): string {
    return String.fromCharCode(this.#bytes.readUInt8(this.#skip(1)));
  }

  #uint16(): number {
    return this.#bytes.readUInt16BE(this.#skip(2));
  }

  #uint32(): number {
    return this.#bytes.readUInt32BE(this.#skip(4));
  }

  #uint64(): bigint {
    return this.#bytes.readBigUInt64BE(this.#skip(8));
  }

  #name(): string {
    const end = this.#bytes.indexOf(0, this.#at);
    return this.#bytes.toString("utf8", this.#skip(end + 1 - this.#at), end);
  }
}
