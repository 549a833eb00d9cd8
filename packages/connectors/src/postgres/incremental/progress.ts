/** What remains to be read, as it is stored in the source offset (IS5). */
import type { Position } from "@vitrine/connect/plugin";
import type { Signal } from "./signal.ts";

/** Keys are PostgreSQL's text. */
export interface Cursor {
  readonly columns: readonly string[];
  readonly last: readonly string[];
  readonly end: readonly string[];
  /** The settings mask or exclude a key column. Offsets are visible, so after a restart the table starts again. */
  readonly isHidden?: true;
}

export interface TableRequest {
  /** Identifies the table across a rename. */
  readonly oid: number;
  readonly table: string;
  readonly filter: string | null;
  readonly surrogateKey: string | null;
  readonly cursor: Cursor | null;
  readonly rows: number;
  /** The repair that was open for the table when it was requested (CP17). */
  readonly repairId?: number | undefined;
}

export interface TopicProgress {
  readonly topic: string;
  /** By partition, the last signal that was applied. */
  readonly offsets: readonly (Position | null)[];
}

export interface Progress {
  readonly tables: readonly TableRequest[];
  readonly paused: boolean;
  readonly kafka: TopicProgress | null;
}

/** The offset must fit in one record. */
const STORED_BYTES_MAX = 256 * 1024;

export function progressOf(stored: string | undefined): Progress {
  return stored === undefined ? { tables: [], paused: false, kafka: null } : (JSON.parse(stored) as Progress);
}

export function storedProgress(progress: Progress): string | undefined {
  const tables = progress.tables.map((one) => (one.cursor?.isHidden ? { ...one, cursor: null, rows: 0 } : one));
  return tables.length === 0 && progress.kafka === null ? undefined : JSON.stringify({ ...progress, tables });
}

/** Throws if the queue would grow too large. */
export function afterSignal(
  progress: Progress,
  signal: Signal,
  captured: readonly Pick<TableRequest, "oid" | "table" | "repairId">[],
): Progress {
  const { tables } = progress;
  switch (signal.type) {
    case "log":
      return progress;
    case "pause-snapshot":
    case "resume-snapshot":
      return withTables({ ...progress, paused: signal.type === "pause-snapshot" }, tables);
    case "stop-snapshot":
      return withTables(
        progress,
        tables.filter(({ table }) => !signal.matches(table)),
      );
    case "execute-snapshot": {
      const { collections, filterOf, surrogateKey } = signal;
      const added = collections
        .flatMap(({ matches }) => captured.filter(({ table }) => matches(table)))
        .map((one) => ({ ...one, filter: filterOf(one.table), surrogateKey, cursor: null, rows: 0 }));
      // An equal request that has not started covers the new one.
      const all = [...new Map([...tables, ...added].map((one) => [JSON.stringify(one), one])).values()];
      if (Buffer.byteLength(JSON.stringify(all)) > STORED_BYTES_MAX)
        throw new Error(
          `the requests for ${all.length} tables exceed ${STORED_BYTES_MAX} bytes; request fewer at once`,
        );
      return withTables(progress, all);
    }
  }
}

/** `cursor` null: the first table is done. */
export function afterChunk(progress: Progress, cursor: Cursor | null, rows: number): Progress {
  const [first, ...rest] = progress.tables;
  return withTables(progress, cursor === null ? rest : [{ ...first!, cursor, rows: first!.rows + rows }, ...rest]);
}

function withTables(progress: Progress, tables: readonly TableRequest[]): Progress {
  return { ...progress, tables, paused: progress.paused && tables.length > 0 };
}
