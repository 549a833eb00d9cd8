/**
 * Turns committed batches into images. Records between BeginTransaction and EndTransaction become visible together,
 * even if they span several batches (KIP-868). Until then the image does not change.
 */
import { invariant, type Offset, Offset as toOffset } from "@vitrine/core";
import { type AppliedTo, applyRecord, finishDraft } from "./apply.ts";
import type { MetadataDelta } from "./delta.ts";
import { diffImages } from "./diff.ts";
import { ImageDraft } from "./image-draft.ts";
import type { MetadataImage } from "./image.ts";
import type { MetadataRecord } from "./records.ts";
import { imageFromSnapshot } from "./snapshot.ts";

/** Maximum records buffered for an open metadata transaction. More than this indicates corruption. */
const TRANSACTION_RECORDS_MAX = 1_000_000;

export interface MetadataBatch {
  readonly baseOffset: Offset;
  readonly epoch: number;
  readonly records: readonly MetadataRecord[];
}

export class MetadataLoader {
  #image: MetadataImage;
  /** The image with the records added since the last `endBatch`; null if there are none. */
  #draft: ImageDraft | null = null;
  /** Records of the open transaction, or null. */
  #held: MetadataRecord[] | null = null;
  /** Offset of the BeginTransaction record of the open transaction. */
  #heldFrom: Offset | null = null;

  constructor(image: MetadataImage) {
    this.#image = image;
  }

  /** The image of all committed records outside open metadata transactions. */
  get image(): MetadataImage {
    return this.#image;
  }

  /** Applies a batch that is below the high watermark. null: nothing became visible, because a transaction is open. */
  apply(batch: MetadataBatch, position: AppliedTo): { image: MetadataImage; delta: MetadataDelta } | null {
    batch.records.forEach((record, index) => this.add(record, toOffset(batch.baseOffset + index)));
    return this.endBatch(position);
  }

  /** Adds one record of a batch. The image does not change until `endBatch`, so a caller may pause between records. */
  add(record: MetadataRecord, offset: Offset): void {
    switch (record.type) {
      case "BeginTransactionRecord":
        invariant(this.#held === null, "a metadata transaction begins inside another");
        this.#held = [];
        this.#heldFrom = offset;
        return;
      case "EndTransactionRecord":
        invariant(this.#held !== null, "a metadata transaction was ended but never begun");
        for (const held of this.#held) this.#applyToDraft(held);
        this.#held = null;
        return;
      case "AbortTransactionRecord":
        invariant(this.#held !== null, "a metadata transaction was aborted but never begun");
        this.#held = null;
        return;
      default:
        if (this.#held === null) return this.#applyToDraft(record);
        invariant(this.#held.length < TRANSACTION_RECORDS_MAX, "a metadata transaction has too many records");
        this.#held.push(record);
    }
  }

  /** Makes the added records visible, with the same result as `apply`. */
  endBatch(position: AppliedTo): { image: MetadataImage; delta: MetadataDelta } | null {
    if (this.#held !== null && this.#draft === null) return null;
    const reached = this.#held !== null && this.#heldFrom !== null ? { ...position, offset: this.#heldFrom } : position;
    const applied = finishDraft(this.#image, this.#draft ?? new ImageDraft(this.#image), reached);
    this.#draft = null;
    this.#image = applied.image;
    return applied;
  }

  /** Moves the position over control records (leader change, snapshot header), which hold no metadata. */
  skipTo(position: AppliedTo): void {
    if (this.#held === null && position.offset > this.#image.offset)
      this.#image = { ...this.#image, offset: position.offset, epoch: position.epoch };
  }

  /** Replaces the image with a snapshot and returns the delta. */
  loadSnapshot(
    records: readonly MetadataRecord[],
    position: AppliedTo,
  ): { image: MetadataImage; delta: MetadataDelta } {
    const before = this.#image;
    this.#held = null;
    this.#draft = null;
    this.#image = imageFromSnapshot(before.clusterId, records, position);
    return { image: this.#image, delta: diffImages(before, this.#image) };
  }

  #applyToDraft(record: MetadataRecord): void {
    applyRecord((this.#draft ??= new ImageDraft(this.#image)), record);
  }
}
