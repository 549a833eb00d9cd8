/**
 * What the catalog says about a publication and its tables. A `version` is the transaction that last wrote a catalog
 * row: it also reveals a change that was undone.
 */
import type { TableName } from "./pgoutput.ts";

export interface ColumnFacts {
  readonly number: number;
  /** null: it was dropped. */
  readonly name: string | null;
  readonly type: number;
  readonly modifier: number;
  readonly version: string;
  readonly isReadable: boolean;
}

/** A table, or one of its partitions at any level. */
export interface MemberFacts extends TableName {
  /** Ordinary, partitioned or foreign. */
  readonly kind: "r" | "p" | "f";
  readonly isLogged: boolean;
  /** Changes whenever the rows are written to new storage. */
  readonly file: number;
  readonly isEmpty: boolean;
  /** The version of its link to the parent; null: it is not a partition. */
  readonly attachment: string | null;
  /** It has been a partition since it was created. */
  readonly isBornAttached: boolean;
  /** It was never renamed, moved, rewritten or given other columns. */
  readonly isPristine: boolean;
  /** The columns of the replica identity. */
  readonly identity: "full" | readonly string[];
  /** Empty if there is none, or it is deferrable and so cannot be a replica identity. */
  readonly primaryKey: readonly string[];
  /** Columns that gave the existing rows a value when they were added. */
  readonly filled: readonly string[];
  readonly generated: readonly string[];
}

export interface PublicationEntry {
  readonly columns: readonly string[];
  readonly hasColumnList: boolean;
  readonly filter: string | null;
  readonly filterColumns: readonly string[];
  /** Identifies each reason for which the table is published. One that is dropped and added has a new identity. */
  readonly reasons: readonly string[];
  /** The publication names the table itself, so it cannot be made unlogged. */
  readonly isListed: boolean;
}

export interface TableFacts extends TableName {
  readonly key: readonly string[];
  /** Two rows may have the same key within a statement or a transaction. */
  readonly isKeyDeferrable: boolean;
  readonly columns: readonly ColumnFacts[];
  /** The table itself, then its partitions. */
  readonly members: readonly MemberFacts[];
  /** null: it is not published. */
  readonly entry: PublicationEntry | null;
  readonly isOwned: boolean;
  readonly hasSchemaUsage: boolean;
  /** Policies apply to the connector's user. */
  readonly hasRowSecurity: boolean;
}

export interface PublicationFacts {
  readonly name: string;
  readonly version: string;
  readonly hasAllTables: boolean;
  readonly viaRoot: boolean;
  /** Of `c`, `u`, `d` and `t`. */
  readonly operations: readonly string[];
  readonly sendsGenerated: boolean;
}

/** By a column's type: the enum labels and the attributes of composite types that its text depends on. */
export type TypeParts = readonly (readonly [type: number, parts: readonly string[]])[];

export interface CatalogFacts {
  readonly serverVersion: number;
  readonly user: string;
  /** Every transaction that these facts do not reflect has this id or a later one. */
  readonly horizon: string;
  readonly publication: PublicationFacts;
  /** The published tables, and the unpublished ones that are wanted. */
  readonly tables: readonly TableFacts[];
  /** Wanted partitioned tables whose changes are published only under partitions that are not wanted. */
  readonly bypassed: readonly TableName[];
  /** By oid, `schema.table` of every table and partition. */
  readonly names: ReadonlyMap<number, string>;
  readonly types: TypeParts;
  /**
   * A table lacks the entry that the rest of the facts gives it. PostgreSQL lists the published tables as of now, so
   * the table was dropped, made unlogged or removed from the publication since the transaction's snapshot.
   */
  readonly isTorn: boolean;
}
