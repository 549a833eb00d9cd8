/**
 * The permanent record of everything committed to one log. Each replica is compared with it below its high watermark.
 */
import { invariant, Offset } from "@vitrine/core";
import type { Batch, LogKey, LogStore, PartitionLog } from "@vitrine/storage/log";
import { readRecords, type StoredRecord } from "@vitrine/protocol";
import type { SimDisk } from "../cluster/sim-disk.ts";

interface Entry {
  readonly baseOffset: number;
  readonly end: number;
  readonly epoch: number;
  readonly crc: number;
  readonly producerId: number;
  readonly bytes: Uint8Array;
  /** Decoded on first use. */
  records?: readonly StoredRecord[];
}

export class Ledger {
  readonly name: string;
  readonly entries: Entry[] = [];
  readonly #atBase = new Map<number, Entry>();
  readonly #compacts: boolean;
  readonly #unseen: { readonly from: number; readonly upTo: number }[] = [];

  /** If `compacts` is set, a replica's batch may lack records, but no record may differ. */
  constructor(name: string, compacts = false) {
    this.name = name;
    this.#compacts = compacts;
  }

  /** The true high watermark: the highest that any replica ever showed. Exclusive. */
  get end(): number {
    return this.entries.at(-1)?.end ?? 0;
  }

  /** A replica can commit and delete batches in one turn. Another replica then shows them after later ones. */
  noteLogStart(offset: number): void {
    if (offset > this.end) this.#unseen.push({ from: this.end, upTo: offset });
  }

  /** Records or verifies a batch that is below some replica's high watermark. Returns whether it is new. */
  committed(batch: Batch, where: string): boolean {
    const { baseOffset, lastOffset, leaderEpoch, crc, producerId } = batch.meta;
    const known = this.#atBase.get(baseOffset);
    if (known) {
      const same = this.isSame(known, batch);
      invariant(
        same,
        `S23 ${where} has a batch of epoch ${leaderEpoch} at ${this.name}:${baseOffset}, ` +
          `but the committed batch has epoch ${known.epoch}`,
      );
      return false;
    }
    const at = this.entries.findLastIndex((other) => other.baseOffset <= lastOffset) + 1;
    const before = this.entries[at - 1];
    const wasUnseen = this.#unseen.some(({ from, upTo }) => baseOffset >= from && lastOffset < upTo);
    invariant(
      baseOffset >= (wasUnseen ? (before?.end ?? 0) : this.end),
      `S25 ${where} shows ${this.name}:${baseOffset} as committed, but a different batch was committed there`,
    );
    invariant(
      !before || leaderEpoch >= before.epoch,
      `S33 ${where}: the epoch decreases from ${before?.epoch} to ${leaderEpoch} at ${this.name}:${baseOffset}`,
    );
    const entry: Entry = { baseOffset, end: lastOffset + 1, epoch: leaderEpoch, crc, producerId, bytes: batch.bytes };
    this.entries.splice(at, 0, entry);
    this.#atBase.set(baseOffset, entry);
    return true;
  }

  /** Whether a batch is the committed one, or what compaction left of it. */
  isSame(entry: Entry, { meta, bytes }: Batch): boolean {
    const { baseOffset, lastOffset, leaderEpoch, crc } = meta;
    if (entry.baseOffset !== baseOffset || entry.epoch !== leaderEpoch || entry.end !== lastOffset + 1) return false;
    return entry.crc === crc || (this.#compacts && isPartOf(entry.bytes, bytes));
  }

  at(baseOffset: number): Entry | undefined {
    return this.#atBase.get(baseOffset);
  }
}

function isPartOf(whole: Uint8Array, part: Uint8Array): boolean {
  const show = (bytes: Uint8Array | null) => (bytes === null ? "" : decoder.decode(bytes));
  const name = ({ offset, timestampMs, key, value }: StoredRecord) =>
    `${offset} ${timestampMs} ${show(key)} ${show(value)}`;
  const all = new Set(readRecords(whole).map(name));
  return readRecords(part).every((record) => all.has(name(record)));
}

const decoder = new TextDecoder();

/** Batches of a node's log in [from, upTo), from its memory or, below the tail, from its disk. */
export function batchesOf(
  node: { readonly store: LogStore; readonly disk: SimDisk },
  key: LogKey,
  from: number,
  upTo: number,
): Batch[] {
  const log = node.store.logs.get(key);
  if (!log) return [];
  const first = log.logStartOffset > from ? log.logStartOffset : Offset(from);
  const spec = { from: first, upTo: Offset(upTo), maxBytes: 1 << 30 };
  const memoryFrom = memoryStart(log, first, upTo);
  // The disk still has the batches of a pending truncation, so it is consulted only below the in-memory tail.
  const stored = memoryFrom > first ? node.disk.logs.get(key)?.batches : undefined;
  const onDisk = (stored ?? []).filter(
    ({ meta }) => meta.lastOffset >= first && meta.lastOffset < Math.min(memoryFrom, upTo),
  );
  const read = memoryFrom < upTo ? log.readTail({ ...spec, from: Offset(memoryFrom) }) : null;
  return read?.kind === "batches" ? [...onDisk, ...read.batches] : onDisk;
}

/** The first offset in [from, upTo) that is in memory, or `upTo` if there is none. */
function memoryStart(log: PartitionLog, from: number, upTo: number): number {
  let [low, high] = [from, Math.max(from, upTo)];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (log.readTail({ from: Offset(middle), upTo: Offset(upTo), maxBytes: 1 }).kind === "cold") low = middle + 1;
    else high = middle;
  }
  return low;
}
