/** What the CDC source sends with `snapshot.mode=replica`, and the JDBC sink applies with `insert.mode=replica`. */

/** Values are PostgreSQL's text. A value that PostgreSQL did not log is absent. */
export type ReplicaRow = { readonly [column: string]: string | null };

export type ReplicaEvent = {
  /** A read of a table is one `t`, and then an `r` for each row. */
  readonly op: "r" | "c" | "u" | "d" | "t";
  /** What identifies the row of an update or delete. */
  readonly before: ReplicaRow | null;
  readonly after: ReplicaRow | null;
  /** The columns of `before` that have an index. */
  readonly key: readonly string[];
  readonly source: {
    readonly schema: string;
    readonly table: string;
    readonly slot: string;
    /** The position of the stream, as text that sorts in commit order. */
    readonly position: string;
    /** Identifies a read, and counts its events from 0. Null for a change. */
    readonly read: { readonly id: string; readonly index: number } | null;
  };
};
