/** Reads the log batches that contain failed records, and finds dead letters in their topic. */
import { MemoryHolds, type Offset } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";
import { type DeadLetterOmission, deadLetterGroups } from "@vitrine/protocol";
import type { Partition } from "@vitrine/replication";
import type { DeadLetter } from "@vitrine/coordinators/share-partition";
import type { Runtime } from "../runtime/runtime.ts";

export interface FailedRecords {
  /** The first of the requested letters; at least one. */
  readonly letters: readonly DeadLetter[];
  /** A copy of the batches that contain their records. */
  readonly source: Uint8Array;
  /** Why a letter's record is not in `source`. */
  readonly omission: DeadLetterOmission;
}

const READ_BYTES_MAX = 1024 * 1024;
/** Bounds the work of one turn. */
const SEARCH_BYTES = 64 * 1024;

export function withoutRecords(letters: readonly DeadLetter[], omission: DeadLetterOmission): FailedRecords {
  return { letters, source: new Uint8Array(0), omission };
}

/** `onRead` may be called at once. A string is the reason for a failure that can be retried. */
export function readFailedRecords(
  runtime: Runtime,
  partition: Partition,
  requested: readonly DeadLetter[],
  onRead: (result: FailedRecords | string) => void,
): void {
  const { log } = partition;
  const removed = requested.filter(({ offset }) => offset < log.logStartOffset);
  if (removed.length > 0) return onRead(withoutRecords(removed, "removed"));
  // A new leader's high watermark can be behind the records that its predecessor delivered.
  const letters = requested.filter(({ offset }) => offset < log.highWatermark);
  const first = letters[0];
  if (first === undefined) return onRead("the high watermark has not reached the failed records");
  const holds = new MemoryHolds();
  const finish = (result: FailedRecords | string) => {
    holds.release();
    onRead(result);
  };
  const maxBytes = letters.length === 1 ? 1 : READ_BYTES_MAX;
  const spec = { from: first.offset as Offset, upTo: log.highWatermark, maxBytes, holds };
  const tail = log.readTail(spec);
  if (tail.kind === "batches") return finish(select(letters, tail.batches));
  if (tail.kind === "out-of-range") return finish(`offset ${first.offset} is out of range`);
  runtime.readCold(log, spec, (read) => {
    if (read.ok) finish(select(letters, read.batches));
    else if (read.error !== "CORRUPT_MESSAGE" || partition.isRepairing)
      finish(`the failed records could not be read: ${read.reason}`);
    // The corrupt batch may be a later one.
    else if (letters.length > 1) {
      holds.release();
      readFailedRecords(runtime, partition, [first], onRead);
    } else finish(withoutRecords(letters, "unreadable"));
  });
}

function select(requested: readonly DeadLetter[], batches: readonly Batch[]): FailedRecords {
  // A read returns a batch if there is one, so without any, compaction has removed all the records.
  const lastOffset = batches.at(-1)?.meta.lastOffset ?? Infinity;
  const letters = requested.filter(({ offset }) => offset <= lastOffset);
  let next = 0;
  const needed = batches.filter(({ meta }) => {
    while (next < letters.length && letters[next]!.offset < meta.baseOffset) next++;
    return next < letters.length && letters[next]!.offset <= meta.lastOffset;
  });
  const source = new Uint8Array(needed.reduce((sum, { bytes }) => sum + bytes.length, 0));
  let at = 0;
  for (const { bytes } of needed) {
    source.set(bytes, at);
    at += bytes.length;
  }
  return { letters, source, omission: "removed" };
}

/**
 * Finds the first dead letter below `upTo` that is not handled. `handledTo` has each queue's progress. The records are
 * read because a topic can have others too, and a queue that has never failed must not retain all of them. A part that
 * cannot be read counts as a dead letter. `onFound` may be called at once.
 */
export function findDeadLetter(
  runtime: Runtime,
  { log }: Partition,
  handledTo: ReadonlyMap<string, number>,
  upTo: number,
  onFound: (letter: { readonly queue: string; readonly offset: number } | null) => void,
): void {
  const [oldest] = [...handledTo].sort(([, a], [, b]) => a - b);
  if (oldest === undefined) return onFound(null);
  const searchFrom = (offset: number) => {
    const from = Math.max(offset, log.logStartOffset) as Offset;
    if (from >= Math.min(upTo, log.highWatermark)) return onFound(null);
    const holds = new MemoryHolds();
    const search = (batches: readonly Batch[] | null) => {
      const letter = (batches ?? [])
        .values()
        .flatMap(({ bytes }) => deadLetterGroups(bytes))
        .find(({ groupId, offset: at }) => at >= Math.max(from, handledTo.get(groupId) ?? Infinity));
      const next = (batches?.at(-1)?.meta.lastOffset ?? Infinity) + 1;
      holds.release();
      if (batches === null) onFound({ queue: oldest[0], offset: from });
      else if (letter) onFound({ queue: letter.groupId, offset: letter.offset });
      else runtime.enqueue(() => searchFrom(next));
    };
    const spec = { from, upTo: log.highWatermark, maxBytes: SEARCH_BYTES, holds };
    const tail = log.readTail(spec);
    if (tail.kind === "batches") search(tail.batches);
    else if (tail.kind === "out-of-range") search(null);
    else runtime.readCold(log, spec, (read) => search(read.ok ? read.batches : null));
  };
  searchFrom(oldest[1]);
}
