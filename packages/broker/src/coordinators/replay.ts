/** Reads a partition of a coordinator's topic in pieces, from the log start to the offset at which leadership began. */
import { Offset } from "@vitrine/core";
import type { Batch, PartitionLog } from "@vitrine/storage/log";
import { iterateRecords, readControlBatch } from "@vitrine/protocol";
import type { Runtime } from "../runtime/runtime.ts";
import type { TransactionMarker, TransactionProducer } from "./coordinator-machine.ts";

/** The bytes that one turn replays, which limits the delay for other requests. */
const PIECE_BYTES = 1 << 20;
/** The backoff after a failed read. It doubles each time, because a damaged batch may stay unreadable. */
const RETRY_MS = 1_000;
const RETRY_MS_MAX = 30_000;

export interface ReplayOptions {
  readonly runtime: Pick<Runtime, "nowMs" | "logger" | "enqueue" | "readCold">;
  readonly log: PartitionLog;
  /** Exclusive. */
  readonly endOffset: Offset;
  /** A plural noun for log messages, such as "groups". */
  readonly label: string;
  readonly onRecord: (key: Uint8Array, value: Uint8Array | null, producer: TransactionProducer | null) => void;
  readonly onMarker: (marker: Omit<TransactionMarker, "transactionVersion">) => void;
  readonly onDone: (recordCount: number) => void;
}

export class Replay {
  readonly #options: ReplayOptions;
  #position: Offset;
  #recordCount = 0;
  #isEnded = false;
  /** The monotonic time at which a failed read is retried. */
  #retryAtMs: number | null = null;
  #backoffMs = RETRY_MS;

  constructor(options: ReplayOptions) {
    this.#options = options;
    this.#position = options.log.logStartOffset;
  }

  begin(): void {
    this.#next();
  }

  /** Cancels the replay. The result of a read in progress is ignored. */
  end(): void {
    this.#isEnded = true;
  }

  get nextDeadlineMs(): number {
    return this.#retryAtMs ?? Infinity;
  }

  tick(nowMs: number): void {
    if (this.#retryAtMs === null || nowMs < this.#retryAtMs) return;
    this.#retryAtMs = null;
    this.#next();
  }

  #next(): void {
    if (this.#isEnded) return;
    const { runtime, log, endOffset, onDone } = this.#options;
    // The log start offset may have advanced since the last read.
    if (this.#position < log.logStartOffset) this.#position = log.logStartOffset;
    if (this.#position >= endOffset) {
      this.#isEnded = true;
      onDone(this.#recordCount);
      return;
    }
    const spec = { from: this.#position, upTo: endOffset, maxBytes: PIECE_BYTES };
    const read = log.readTail(spec);
    if (read.kind === "batches") this.#replayBatches(read.batches);
    else if (read.kind === "out-of-range") this.#retry(`offset ${this.#position} is outside the log`);
    else
      runtime.readCold(log, spec, (cold) => {
        if (this.#isEnded) return;
        if (cold.ok) this.#replayBatches(cold.batches);
        else this.#retry(cold.reason);
      });
  }

  #replayBatches(batches: readonly Batch[]): void {
    this.#backoffMs = RETRY_MS;
    for (const batch of batches) {
      if (batch.meta.isControl) this.#replayMarkers(batch);
      else this.#replay(batch);
      this.#position = Offset(batch.meta.lastOffset + 1);
    }
    if (batches.length === 0) this.#position = this.#options.endOffset;
    this.#options.runtime.enqueue(() => this.#next());
  }

  #replay({ meta, bytes }: Batch): void {
    const { producerId, producerEpoch } = meta;
    const producer = meta.isTransactional ? { producerId, producerEpoch } : null;
    // The batch is copied, because its memory is reused and the state machine retains parts of the records.
    for (const { key, value } of iterateRecords(bytes.slice())) {
      if (key) this.#options.onRecord(key, value, producer);
      this.#recordCount += 1;
    }
  }

  #replayMarkers({ meta: { producerId, producerEpoch }, bytes }: Batch): void {
    for (const control of readControlBatch(bytes)) {
      if (control.type !== "COMMIT" && control.type !== "ABORT") continue;
      const { coordinatorEpoch } = control;
      this.#options.onMarker({ producerId, producerEpoch, coordinatorEpoch, commits: control.type === "COMMIT" });
    }
  }

  #retry(reason: string): void {
    const { runtime, log, label } = this.#options;
    const { topicName, partition } = log.descriptor;
    runtime.logger(
      "warn",
      `cannot read ${topicName}-${partition} to load its ${label}, which are unavailable; retrying in ` +
        `${this.#backoffMs / 1_000} s. Cause: ${reason}`,
    );
    this.#retryAtMs = runtime.nowMs + this.#backoffMs;
    this.#backoffMs = Math.min(2 * this.#backoffMs, RETRY_MS_MAX);
  }
}
