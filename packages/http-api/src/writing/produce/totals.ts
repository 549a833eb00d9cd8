/** The single summary for a streamed body whose client requested no receipts (`Prefer: return=minimal`). */
import type { ProducedRange } from "@vitrine/api";
import type { RecordMetadata, ReceiptSink } from "./receipts.ts";

/** Ranges per partition, which other producers split. Beyond this, the last range is extended. */
const RANGES_MAX = 1_000;

type Range = { -readonly [Member in keyof ProducedRange]: ProducedRange[Member] };

export class Totals implements ReceiptSink {
  readonly #ranges = new Map<number, Range[]>();

  written(_n: number, metadata: RecordMetadata): void {
    this.#addToRanges(metadata);
    if (metadata.copies !== undefined) for (const copy of metadata.copies) this.#addToRanges(copy);
  }

  #addToRanges({ partition, offset, timestamp }: RecordMetadata): void {
    let ranges = this.#ranges.get(partition);
    if (ranges === undefined) this.#ranges.set(partition, (ranges = []));
    const last = ranges.at(-1);
    if (last !== undefined && (last.last_offset + 1 === offset || ranges.length >= RANGES_MAX)) {
      last.last_offset = offset;
      last.timestamp = timestamp;
    } else ranges.push({ partition, first_offset: offset, last_offset: offset, timestamp });
  }

  /** An upload with a failure gets a problem instead of the totals. */
  rejected(): void {}

  /** By partition, in order. */
  ranges(): ProducedRange[] {
    return [...this.#ranges].toSorted(([a], [b]) => a - b).flatMap(([, ranges]) => ranges);
  }
}
