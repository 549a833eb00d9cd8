/** A view's row: the table's columns, ROWTIME, ROWOFFSET, and then WINDOWSTART and WINDOWEND if it is windowed. */
import type { SourceDefinition } from "../catalog/definitions.ts";
import { BIGINT, type SqlType } from "../language/types.ts";
import type { PseudoColumn } from "../planner/plan.ts";

export interface RowLayout {
  readonly pseudoColumns: readonly PseudoColumn[];
  readonly types: readonly SqlType[];
  readonly keyCount: number;
  /** The key columns and window bounds, which together identify a row. */
  readonly identity: readonly number[];
  readonly rowtime: number;
  readonly offset: number;
  /** WINDOWEND follows it. Null if the table is not windowed. */
  readonly windowStart: number | null;
  /** The window bound that retention applies to. As in Kafka Streams, that is the end only for a session. */
  readonly expiresBy: number | null;
}

export function rowLayoutOf({ columns, window }: SourceDefinition): RowLayout {
  const pseudoColumns: PseudoColumn[] = ["ROWTIME", "ROWOFFSET"];
  const keys = columns.flatMap(({ role }, index) => (role === "key" ? index : []));
  const windowStart = window && columns.length + pseudoColumns.length;
  if (window !== null) pseudoColumns.push("WINDOWSTART", "WINDOWEND");
  return {
    pseudoColumns,
    types: [...columns.map(({ type }) => type), ...pseudoColumns.map(() => BIGINT)],
    keyCount: keys.length,
    identity: windowStart === null ? keys : [...keys, windowStart, windowStart + 1],
    rowtime: columns.length,
    offset: columns.length + 1,
    windowStart,
    expiresBy: windowStart && windowStart + Number(window?.type === "SESSION"),
  };
}
