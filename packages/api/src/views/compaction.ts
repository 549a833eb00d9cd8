/** Compaction progress: the figures a broker reports for the partitions it leads, and their totals per topic. */
import { columns, type Row } from "./columns.ts";
import type { Compaction } from "../rest/topics.ts";

/** A row of the table `compactions`; see B97 of the broker. */
export interface CompactionFields {
  /** `broker/topic` */
  readonly id: string;
  readonly topic: string;
  readonly partitions: number;
  readonly clean: number;
  readonly dirty: number;
  readonly due_ratio: number;
  readonly won: number;
  readonly last_run: number | null;
  readonly uncleanable: number;
  /** The brokers for which expired tombstones or markers are kept. */
  readonly held_for: readonly number[];
}

export const compactionColumns = columns<CompactionFields>()([
  "id",
  "topic",
  "partitions",
  "clean",
  "dirty",
  "due_ratio",
  "won",
  "last_run",
  "uncleanable",
  "held_for",
]);

/** Key of a row of `compactions`. */
export function compactionKey(broker: number, topic: string): string {
  return `${broker}/${topic}`;
}

/** Extracts the topic from a `compactionKey`. */
export function topicOfCompaction(key: string): string {
  return key.slice(key.indexOf("/") + 1);
}

/** Sums the rows of one topic. Returns null if no broker has reported it. */
export function compactionOf(rows: readonly Row[]): Compaction | null {
  if (rows.length === 0) return null;
  const reports = rows.map((row) => compactionColumns.fields(row));
  const sum = (of: (fields: CompactionFields) => number) => reports.reduce((total, fields) => total + of(fields), 0);
  const [clean, dirty] = [sum((fields) => fields.clean), sum((fields) => fields.dirty)];
  const runs = reports.flatMap(({ last_run }) => last_run ?? []);
  return {
    partitions: sum((fields) => fields.partitions),
    clean_bytes: clean,
    dirty_bytes: dirty,
    dirty_ratio: dirty === 0 ? 0 : dirty / (clean + dirty),
    due_ratio: reports[0]!.due_ratio,
    last_run_ms: runs.length === 0 ? null : Math.max(...runs),
    won_bytes: sum((fields) => fields.won),
    uncleanable: sum((fields) => fields.uncleanable),
  };
}
