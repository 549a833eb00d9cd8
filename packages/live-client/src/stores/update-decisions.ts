/** Applies the functions of updates to a value, and chooses the updates that share one record. It has no I/O. */
import type { Json } from "./write-checks.ts";
import { type Decision, isTryUpdate, type UpdateCall, type Write } from "./write-model.ts";

/** The value that a page shows for a key with pending writes. Undefined while an update waits for the key's value. */
export type Shown = { readonly json: Json } | undefined;

/** The value after one more write. */
export function shownAfter(write: Write, before: Shown): Shown {
  if (write.call.kind !== "update") return { json: write.call.json };
  return before && { json: decide(write, before.json).after };
}

/** How many writes at the head of a queue are updates that one read can serve. */
export function countUpdates(queue: readonly Write[]): number {
  const { origin, sharersMax } = queue[0]!;
  const end = queue.findIndex((write) => write.call.kind !== "update" || write.origin.hasSchema !== origin.hasSchema);
  return Math.min(end < 0 ? queue.length : end, sharersMax);
}

/**
 * Decides the updates in turn, each on the result of the one before. Returns how many of them share the record, and
 * the record's value. Ten clicks on a counter at 5 thus become one record with 15.
 */
export function decideRecord(updates: readonly Write[], before: Json): { count: number; json: Json; writes: boolean } {
  const record = { count: 0, json: before, writes: false };
  for (const write of updates) {
    const { after, writes } = decide(write, record.json);
    record.count++;
    record.json = after;
    record.writes ||= writes;
    // `tryUpdate` returns the version of its value, so no later update may replace that value within the record.
    if (record.writes && isTryUpdate(write.call)) break;
  }
  return record;
}

function decide(write: Write, before: Json): Decision {
  const { decision } = write;
  const { change } = write.call as UpdateCall;
  if (decision && decision.before === before) return decision;
  try {
    const result = change(before);
    write.decision = { before, after: result === null ? before : result, writes: result !== null };
  } catch (error) {
    write.decision = { before, after: before, writes: false, thrown: [error] };
  }
  return write.decision;
}
