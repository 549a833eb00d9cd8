/** Finds where the copy of a partition continues, and checks that its records came from the source. Writes nothing. */
import type { LogRecord } from "@vitrine/kafka-client";
import { type Bounds, boundsOf, firstRecords, type Log, nameOf } from "./cluster.ts";
import { type CopyCheckpoint, parseCopyCheckpoint } from "./checkpoint-format.ts";
import { isSameTopicId, type Checkpoints } from "./checkpoints.ts";
import { OffsetMap } from "./offset-map.ts";
import { fingerprintOf, isSameRecord } from "./record-identity.ts";

export const RECOPY_HINT = "to copy the topic again, delete it at the target";

export async function resume(from: Log, to: Log, checkpoints: Checkpoints): Promise<OffsetMap> {
  const [source, copy] = await Promise.all([boundsOf(from), boundsOf(to)]);
  if (copy.heldBack > 0) throw foreignRecords(to);
  if (copy.end === 0) return new OffsetMap([{ source: source.start, copy: 0 }]);
  const stored = checkpoints.get("copy", to);
  const checkpoint = stored === null ? null : parseCopyCheckpoint(stored.text);
  const map = new OffsetMap(checkpoint?.pairs ?? [{ source: source.start, copy: 0 }]);
  const isOtherTopic = stored !== null && !isSameTopicId(stored.sourceTopicId, from.topicId);
  if (isOtherTopic || source.end + source.heldBack < map.end.source || (await lastRecordDiffers(from, to, map)))
    throw new Error(`${nameOf(from)} was recreated or truncated at the source after it was copied; ${RECOPY_HINT}`);
  if (copy.end < map.end.copy)
    throw new Error(
      `${nameOf(to)} ends at offset ${copy.end} at the target, but was copied up to ${map.end.copy}; ${RECOPY_HINT}`,
    );
  if (checkpoint !== null && copy.end > map.end.copy) await adoptPending(checkpoint, map, { from, to, source, copy });
  if (copy.end > map.end.copy && !(await adoptByComparison(map, { from, to, source, copy }))) throw foreignRecords(to);
  return map;
}

/** Detects a source that was recreated and has grown again on brokers without topic IDs (before Kafka 2.8). */
async function lastRecordDiffers(from: Log, to: Log, map: OffsetMap): Promise<boolean> {
  const last = map.lastRecord();
  if (last === null) return false;
  const [[original], [copy]] = await Promise.all([
    firstRecords(from, last.source, last.source + 1, 1),
    firstRecords(to, last.copy, last.copy + 1, 1),
  ]);
  return original !== undefined && copy !== undefined && !isSameRecord(original, copy);
}

interface Sides {
  readonly from: Log;
  readonly to: Log;
  readonly source: Bounds;
  readonly copy: Bounds;
}

/** Accounts for the pending write of an interrupted run. The source may no longer have those records. */
async function adoptPending({ pending, batch }: CopyCheckpoint, map: OffsetMap, sides: Sides): Promise<void> {
  const { from, to, source, copy } = sides;
  if (copy.end > map.end.copy + pending) return;
  const written = await firstRecords(to, map.end.copy, copy.end, pending);
  if (batch !== undefined) {
    const last = written.at(-1);
    // Compaction at the target keeps the last record of a log, but retention may have removed the whole batch.
    const isBatch =
      last === undefined
        ? (await boundsOf(to)).start === copy.end
        : last.offset === copy.end - 1 && fingerprintOf(last) === batch.lastFingerprint;
    if (isBatch && copy.end === map.end.copy + pending) map.advanceTo({ source: batch.sourceEnd, copy: copy.end });
  } else if (source.start > map.end.source) {
    const overlap = overlapOf(written, await firstRecords(from, source.start, source.end, written.length));
    if (overlap > 0) map.advanceTo({ source: source.start, copy: copy.end - overlap });
  }
}

/** The length of the longest suffix of `written` that is a prefix of `source`. */
export function overlapOf(written: readonly LogRecord[], source: readonly LogRecord[]): number {
  for (let count = Math.min(written.length, source.length); count > 0; count--) {
    const from = written.length - count;
    let at = 0;
    while (at < count && isSameRecord(written[from + at]!, source[at]!)) at += 1;
    if (at === count) return count;
  }
  return 0;
}

/** Accounts for records that no checkpoint covers. True if they are the next records of the source, in order. */
async function adoptByComparison(map: OffsetMap, { from, to, source, copy }: Sides): Promise<boolean> {
  let matchedEnd = map.end.copy;
  for await (const chunk of from.cluster.read(from, map.end.source, source.end)) {
    const first = map.end.copy;
    const expected = chunk.records.slice(0, copy.end - first);
    for (const record of await firstRecords(to, first, first + expected.length, expected.length)) {
      if (!isSameRecord(record, expected[record.offset - first]!)) return false;
      matchedEnd = record.offset + 1;
    }
    for (const { offset } of expected) map.add(offset);
    if (map.end.copy === copy.end) break;
  }
  // The target may have deleted earlier records, but only a matching last record shows where the copy ends.
  return matchedEnd === copy.end;
}

export function foreignRecords(to: Log): Error {
  return new Error(
    `${nameOf(to)} has records at the target that do not match the source: another producer wrote to it, or the ` +
      `last move's notes have expired; if producers have switched over, stop moving this topic; ${RECOPY_HINT}`,
  );
}
