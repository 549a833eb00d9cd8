/**
 * A task's progress in the metadata of its committed offsets (ST9). Version 1 is the JSON array
 * `[1, partitionTimeMs, streamTimeMs, [[name, value], ...]]`.
 */
import type { TaskProgress } from "../core/task.ts";

const VERSION = 1;

export interface InputProgress extends TaskProgress {
  readonly partitionTimeMs: number;
}

export function encodeProgress(partitionTimeMs: number, { streamTimeMs, metadata }: TaskProgress): string {
  // JSON has no infinite numbers.
  const entries = Array.from(metadata, ([name, value]) => [name, Number.isFinite(value) ? value : String(value)]);
  return JSON.stringify([VERSION, partitionTimeMs, streamTimeMs, entries]);
}

/** Null for metadata that another program wrote, as when the offsets were reset. */
export function decodeProgress(text: string): InputProgress | null {
  try {
    const [version, partitionTimeMs, streamTimeMs, entries] = JSON.parse(text) as [
      number,
      number,
      number,
      [string, number | string][],
    ];
    if (version !== VERSION || !Number.isInteger(partitionTimeMs) || !Number.isInteger(streamTimeMs)) return null;
    return { partitionTimeMs, streamTimeMs, metadata: new Map(entries.map(([name, value]) => [name, Number(value)])) };
  } catch {
    return null;
  }
}
