/** Each replica's real log, read from its broker's SQLite files, and compared with the books. */
import { isBatchError, readBatchMetadata, readControlBatch, readRecords } from "@vitrine/protocol";
import { readStored } from "../../fixtures/storage/data-files.ts";
import type { BookedRecord, Books, TopicBook } from "./books.ts";

export type StoredEntry =
  | { readonly kind: "record"; readonly key: string; readonly value: string; readonly isTransactional: boolean }
  | { readonly kind: "commit" | "abort" };

export interface StoredLog {
  readonly start: number;
  readonly end: number;
  /** By offset. An offset that compaction has removed has no entry. */
  readonly entries: ReadonlyMap<number, StoredEntry>;
}

/** Null if the broker's files do not have the partition yet. */
export function readLog(dataDir: string, broker: number, topic: string, partition: number): StoredLog | null {
  const stored = readStored(dataDir, broker, topic, partition);
  if (stored === null) return null;
  const entries = new Map(stored.batches.flatMap(({ bytes }) => entriesOf(bytes)));
  return { start: stored.logStart, end: stored.logEnd, entries };
}

function entriesOf(batch: Uint8Array): [number, StoredEntry][] {
  const metadata = readBatchMetadata(batch);
  if (isBatchError(metadata)) throw new Error(`a stored batch is invalid: ${metadata.message}`);
  const { baseOffset, isControl, isTransactional } = metadata;
  if (isControl)
    return readControlBatch(batch).map(({ type }) => [baseOffset, { kind: type === "COMMIT" ? "commit" : "abort" }]);
  const text = (bytes: Uint8Array | null) => Buffer.from(bytes ?? []).toString();
  return readRecords(batch).map(({ offset, key, value }) => [
    offset,
    { kind: "record", key: text(key), value: text(value), isTransactional },
  ]);
}

/** Where a replica's files differ from the books. A record may be missing only if compaction can have replaced it. */
export function storedDiscrepancies(
  books: Books,
  topic: TopicBook,
  booked: readonly (BookedRecord | "marker")[],
  { start, end, entries }: StoredLog,
): string[] {
  if (start !== 0 || end !== booked.length)
    return [`its files have the offsets ${start} to ${end}, and the books say 0 to ${booked.length}`];
  const keys = booked.map((entry) => (entry === "marker" ? null : entry.key));
  const agrees = (entry: BookedRecord | "marker", offset: number) => {
    const stored = entries.get(offset);
    if (entry === "marker") return stored?.kind === "commit";
    if (stored === undefined) return topic === books.profiles && keys.lastIndexOf(entry.key) > offset;
    return stored.kind === "record" && stored.key === entry.key && stored.value === JSON.stringify(entry.value);
  };
  const wrong = booked.findIndex((entry, offset) => !agrees(entry, offset));
  if (wrong === -1) return [];
  const [found, expected] = [entries.get(wrong) ?? null, booked[wrong]].map((one) => JSON.stringify(one).slice(0, 120));
  return [`its files have ${found} at offset ${wrong}, and the books say ${expected}`];
}
