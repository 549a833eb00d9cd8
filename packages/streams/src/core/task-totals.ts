/** Counts in a task's commit metadata, which are committed and rolled back with its input offsets (ST9). */
import { LruMap } from "@vitrine/core";

export type Totals = readonly (readonly [name: string, count: number])[];

const PREFIX = "~#";
/**
 * Every input of a task has the same metadata, and a reader must count it once. A task that reads all partitions, whose
 * numbers then do not identify it, stores the bitwise complement of the id (SG1).
 */
export const SUBTOPOLOGY_KEY = "~subtopology";

/** The metadata of the task that ran last. Tasks are synchronous, so an operator always finds its own. */
let current: Map<string, number> | null = null;

export function enterTask(metadata: Map<string, number>): void {
  current = metadata;
}

/** Only operators and their callbacks may call the result. It has no effect unless the host sets `commitsTotals`. */
export function taskCounter(name: string): () => void {
  const key = PREFIX + name;
  return () => {
    if (current?.has(SUBTOPOLOGY_KEY)) current.set(key, (current.get(key) ?? 0) + 1);
  };
}

/** A string that is joined for each record would also be hashed for each. */
const keys = new LruMap<string, string>(10_000);
const keyOf = (name: string) => keys.get(name) ?? keys.put(name, PREFIX + name);

export interface Counts {
  get(name: string): number | undefined;
  set(name: string, count: number): unknown;
}

/** The counts of the running task, with the same conditions as `taskCounter`. A count must never decrease. */
export const TASK_COUNTS: Counts = {
  get: (name) => current?.get(keyOf(name)),
  set: (name, count) => current?.has(SUBTOPOLOGY_KEY) && current.set(keyOf(name), count),
};

/**
 * Counts a record that was dropped for a null key, but is not missing from the result: its foreign key is null, which
 * an inner join never matches, or the table's row has been changed or deleted since.
 */
export const SETTLED_NULL_KEYS = "settled:null_key";
export const countSettledNullKey = taskCounter(SETTLED_NULL_KEYS);

/** As `taskCounter`, for a total that the operator keeps itself. It never decreases. */
export function raiseTotal(name: string, total: number): void {
  if (current?.has(SUBTOPOLOGY_KEY) && total > (current.get(PREFIX + name) ?? 0)) current.set(PREFIX + name, total);
}

/** Followed by a task's id, the time at which that task last skipped input that was deleted (SU17). */
export const LOST_INPUT_TOTAL = "lost_ms:";

export const isTotal = (key: string): boolean => key.startsWith(PREFIX);

export function totalsIn(metadata: ReadonlyMap<string, number>): Totals {
  return [...metadata].flatMap(([key, count]) => (isTotal(key) ? [[key.slice(PREFIX.length), count]] : []));
}
