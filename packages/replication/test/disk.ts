/** A node's disk in the harness: the data that survives a crash, and the current incarnation's store on it. */
import { randomUuid, seededRandom } from "@vitrine/core";
import {
  type Batch,
  type DurableState,
  emptyDisk,
  type LogEvent,
  type LogKey,
  type LogOp,
  MemoryLogStore,
  type PartitionLog,
  type ReadSpec,
} from "@vitrine/storage/log";

export class Disk {
  /** A commit is in progress. */
  isBusy = false;
  #state: DurableState;
  #store: MemoryLogStore | null = null;
  #lastEvent: LogEvent | null = null;

  constructor(id: number) {
    this.#state = emptyDisk(randomUuid(seededRandom(id)));
  }

  /** Opens the store for a new incarnation. */
  open(): MemoryLogStore {
    this.#store = new MemoryLogStore(this.#state);
    const { disk } = this.#store;
    // Copy each write batch, as posting it to a thread would, so that later changes in memory cannot affect it.
    const write = disk.write.bind(disk);
    disk.write = (writeBatch) => write({ ...writeBatch, ops: writeBatch.ops.map(copied) });
    // The harness triggers commits and runs a turn after each, so it needs only read results.
    this.#store.onEvent((event) => (this.#lastEvent = event));
    return this.#store;
  }

  submitWrites(): void {
    this.#store?.submitWrites();
  }

  get hasWork(): boolean {
    return (this.#store?.disk.pendingTickets.length ?? 0) > 0;
  }

  /** The durable end offset. Also available while the node is down. */
  endOf(key: LogKey): number {
    return this.#store?.logs.get(key)?.durableEndOffset ?? this.#state.logs.get(key)?.logEndOffset ?? 0;
  }

  /** A synchronous cold read. The harness does not model read latency. */
  readNow(log: PartitionLog, spec: ReadSpec): readonly Batch[] {
    log.readCold(0, spec);
    this.#store?.disk.completeRead();
    if (this.#lastEvent?.type !== "read")
      throw new Error(`a cold read from ${spec.from} gave ${this.#lastEvent?.type}`);
    return this.#lastEvent.batches;
  }

  /** Commits all pending write batches as one transaction. */
  commit(): void {
    const waiting = this.#store?.disk.pendingTickets.length ?? 0;
    for (let at = 0; at < waiting; at++) this.#store?.disk.commitNext();
  }

  /** Drops uncommitted write batches, except the first `extra`, which reach the disk without being reported. */
  crash(extra: number): void {
    this.#state = this.#store?.disk.crash(extra) ?? this.#state;
    this.#store = null;
    this.isBusy = false;
  }
}

function copied(op: LogOp): LogOp {
  return op.type === "epochs" ? { ...op, entries: [...op.entries] } : op;
}
