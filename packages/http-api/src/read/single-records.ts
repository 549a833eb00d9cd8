/** Splits a tail's events into one per record, each with its own positions, so that a reader can resume after any. */
import type { TailEvent } from "@vitrine/kafka-client";
import type { RecordsEvent } from "../shared-tail/state/partition-buffer.ts";
import type { Positions } from "../shared-tail/state/tail-state.ts";
import type { TailReader } from "../shared-tail/tail-reader.ts";

export class SingleRecords {
  readonly #tail: TailReader;
  #batch: RecordsEvent | null = null;
  #index = 0;
  /** Null if the last event was not split. */
  #positions: Positions | null = null;

  constructor(tail: TailReader) {
    this.#tail = tail;
  }

  positions(): Positions {
    return this.#positions ?? this.#tail.positions();
  }

  poll(): TailEvent | null {
    if (this.#batch === null || this.#tail.isClosed) {
      const event = this.#tail.poll();
      this.#positions = null;
      if (event?.type !== "records" || event.records.length <= 1) return event;
      this.#batch = event;
      this.#index = 0;
    }
    const batch = this.#batch;
    const record = batch.records[this.#index++]!;
    if (this.#index === batch.records.length) this.#batch = null;
    const next = this.#batch === null ? batch.next : { ...batch.next, offset: record.offset + 1 };
    this.#positions = new Map(this.positions()).set(batch.partition, next);
    return { ...batch, records: [record], next };
  }
}
