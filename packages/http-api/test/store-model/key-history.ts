/** The oracle: the states that a key went through, according to the log and the books. */
import { type Books, describeValue, type Period, type Tick, type Value } from "./books.ts";
import type { CopiedRecord } from "./log-copy.ts";

/**
 * The test cannot know the exact moment of a change, so the period has bounds: the key did not have this state before
 * `from`, and no longer had it after `until`. If `until` is below `from`, it never was the key's state, although a
 * subscriber may pass through it. An example is a record whose transaction commits after a later write of the key.
 */
export interface KeyState extends Period {
  readonly value: Value;
  /** Missing in the first state, and in one that a clear or a deletion of records has caused. */
  readonly record?: CopiedRecord;
  /** By when it had certainly begun. */
  readonly certainAt: Tick;
}

export type KeyHistory = readonly KeyState[];

/** In the order of the log. Records of open and aborted transactions are left out. */
export function historyOf(key: string, records: readonly CopiedRecord[], books: Books): KeyHistory {
  const states: KeyState[] = [{ value: undefined, from: 0, certainAt: 0, until: Infinity }];
  for (const record of records.filter((one) => one.key === key)) {
    const { partition, offset, value } = record;
    const { from, until: certainAt } = storingOf(record, books);
    if (from === Infinity) continue;
    states.push({ value, record, from, certainAt, until: Infinity });
    const deletions = books.deletions.filter((one) => one.partition === partition && one.offset > offset);
    if (deletions.length === 0) continue;
    const deletedAt = Math.min(...deletions.map(({ until }) => until));
    states.push({ value: undefined, from: deletions[0]!.from, certainAt: deletedAt, until: Infinity });
  }
  let until = Infinity;
  for (const state of states.toReversed()) {
    state.until = until;
    until = Math.min(until, state.certainAt);
  }
  return states;
}

/** The period within which a record came to count. It begins at Infinity if the record does not count. */
function storingOf({ partition, offset, value, missedAt, copiedAt }: CopiedRecord, books: Books): Period {
  const transaction = books.transactions.find(({ records }) =>
    records.some((one) => one.partition === partition && one.offset === offset),
  );
  if (transaction) return { from: transaction.committingAt, until: transaction.until };
  // A tombstone has no id.
  const { from = 0, until = Infinity } = books.writes.get(value?.at(-1) ?? "") ?? {};
  return { from: Math.max(from, missedAt), until: Math.min(until, copiedAt) };
}

/** Whether the key can have had this state at some moment of the period. */
export function wasPossible(state: KeyState, from: Tick, until: Tick): boolean {
  return Math.max(state.from, from) <= Math.min(state.until, until);
}

/** A key without a value has no version. */
export const versionOf = ({ value, record }: KeyState) => value && record!.version;

export function describeHistory(history: KeyHistory, first = 0, count = 12): string {
  const lines = history.map(({ value, record, from, until }, index) => {
    const source = record ? `${record.version} by ${record.sender ?? "a Kafka producer"}` : "no record";
    return `    state ${index}: ${describeValue(value)}, ${source}, within ${from}-${until}`;
  });
  return lines.slice(Math.max(0, first - 2), first + count).join("\n");
}
