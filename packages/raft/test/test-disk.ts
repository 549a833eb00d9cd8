/**
 * A disk that survives crashes. It commits write batches one at a time, on command. A crash preserves all reported
 * write batches and a specified number of the others.
 */
import { Offset, type NodeId, type Uuid } from "@vitrine/core";
import {
  type Batch,
  type DurableState,
  emptyDisk,
  type LogEvent,
  MemoryLogStore,
  METADATA_LOG,
  type ReadSpec,
} from "@vitrine/storage/log";

/** The id for the test's own reads. Raft's read ids start at 1. */
const OWN_READ = -1;

export class TestDisk {
  #state: DurableState;
  #store: MemoryLogStore | null = null;
  #ownRead: readonly Batch[] = [];

  constructor(nodeId: NodeId) {
    this.#state = emptyDisk(`AAAAAAAAAAAAAAAAAAAA${String(nodeId).padStart(2, "0").slice(-2)}` as Uuid);
  }

  get pending(): number {
    return this.#store?.disk.pendingTickets.length ?? 0;
  }

  open(listener: (event: LogEvent) => void): MemoryLogStore {
    const store = new MemoryLogStore(this.#state);
    store.onEvent((event) => {
      if (event.type === "read" && event.id === OWN_READ) this.#ownRead = event.batches;
      else if (event.type !== "committed") listener(event);
    });
    this.#store = store;
    return store;
  }

  commitNext(): boolean {
    return this.#store?.disk.commitNext() ?? false;
  }

  /** Completes all pending cold reads. */
  completeReads(): void {
    while (this.#store?.disk.completeRead());
  }

  crash(surviving: number): void {
    if (this.#store) this.#state = this.#store.disk.crash(surviving);
    this.#store = null;
  }

  /** Replaces the disk with an empty one. */
  lose(): void {
    this.#state = emptyDisk(this.#state.directoryId);
  }

  /** The next start reports that records or the vote may be lost. */
  reportLoss(): void {
    this.#state = { ...this.#state, lostMetadata: true };
  }

  /** The log end offset that would survive a crash now. */
  durableEnd(): number {
    if (this.#store) return this.#store.logs.get(METADATA_LOG)?.durableEndOffset ?? 0;
    return this.#state.logs.get(METADATA_LOG)?.logEndOffset ?? 0;
  }

  /** All batches from this offset on, in memory or on disk. */
  batchesFrom(from: number): readonly Batch[] {
    const log = this.#store?.logs.get(METADATA_LOG);
    if (!log) return [];
    const found: Batch[] = [];
    for (let at = Math.max(from, log.logStartOffset); at < log.logEndOffset; at = found.at(-1)!.meta.lastOffset + 1) {
      const spec: ReadSpec = { from: Offset(at), upTo: log.logEndOffset, maxBytes: 1 << 30 };
      const read = log.readTail(spec);
      if (read.kind === "cold") {
        log.readCold(OWN_READ, spec);
        this.completeReads();
      }
      const batches = read.kind === "batches" ? read.batches : this.#ownRead;
      if (batches.length === 0) break;
      found.push(...batches);
    }
    return found;
  }
}
