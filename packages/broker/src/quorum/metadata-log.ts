/**
 * Turns committed batches of the metadata log into images. It reads up to raft's high watermark, in order, and
 * publishes everything from one read as a single delta (B15). A long history therefore costs a starting broker no more
 * than its end result.
 *
 * Invariants: the position only increases, and each batch is applied once. After a start, one disk read runs at a time.
 */
import { invariant, type Offset } from "@vitrine/core";
import { METADATA_LOG, type Batch, type SnapshotFile } from "@vitrine/log";
import {
  diffImages,
  emptyImage,
  MetadataLoader,
  snapshotRecords,
  type MetadataDelta,
  type MetadataImage,
} from "@vitrine/metadata";
import { buildSnapshot, readMetadataBatch, readSnapshot, snapshotTimeMs } from "./metadata-batches.ts";
import { MetadataHistory } from "./metadata-history.ts";
import type { Runtime } from "../runtime/runtime.ts";

/** Bytes read from the log at once while catching up: some thousand records, which take tens of milliseconds. */
const READ_BYTES = 128 << 10;

/** A snapshot is written when as much was logged as this, and as a few images of all partitions take. */
const SNAPSHOT_BYTES_MIN = 2 << 20;
const IMAGES_MAX = 4;
const PARTITION_BYTES = 100;

/** Pause before a failed read is tried again. */
const RETRY_MS = 100;

export class MetadataLog {
  readonly history = new MetadataHistory();
  readonly #runtime: Runtime;
  readonly #onDelta: (delta: MetadataDelta) => void;
  readonly #onAdvanced: () => void;
  readonly #loader: MetadataLoader;
  /** What was told last; the loader may be ahead of it. */
  #image: MetadataImage;
  #position: Offset;
  /** Everything below is in the loader. */
  #reached: Offset;
  /** What was applied and not told: a change, or more than one. */
  #untold: MetadataDelta | "several" | null = null;
  #epoch = 0;
  #highWatermark: Offset;
  #reading = false;
  #retryAtMs = Infinity;
  #bytesSinceSnapshot = 0;
  /** So many bytes were too few for a snapshot: looked at again when there are more. */
  #tooFewBytes = -1;

  /** `onAdvanced`: the position moved, also where nothing became visible; cold reads move it in a later turn than they were asked in. */
  constructor(runtime: Runtime, onDelta: (delta: MetadataDelta) => void, onAdvanced: () => void) {
    this.#runtime = runtime;
    this.#onDelta = onDelta;
    this.#onAdvanced = onAdvanced;
    this.#loader = new MetadataLoader(emptyImage(runtime.config.clusterId));
    this.#image = this.#loader.image;
    this.#position = this.#image.offset;
    this.#reached = this.#position;
    this.#highWatermark = this.#position;
    this.history.begin(this.#image, 0);
  }

  get image(): MetadataImage {
    return this.#image;
  }

  /** When `advance` must be called again after a read that failed; Infinity = not. */
  nextDeadlineMs(): number {
    return this.#retryAtMs;
  }

  tick(): void {
    if (this.#runtime.nowMs < this.#retryAtMs) return;
    this.#retryAtMs = Infinity;
    this.advance(this.#highWatermark);
  }

  /** Everything below is applied, control records included; exclusive. */
  get position(): Offset {
    return this.#position;
  }

  /** Loads the newest snapshot of this node's disk, if there is one. */
  loadSnapshot(): void {
    const snapshot = this.#runtime.store.latestSnapshot();
    if (!snapshot || snapshot.endOffset <= this.#reached) return;
    this.#install(snapshot);
  }

  /** Raft's high watermark moved (or may have): applies what it uncovered. */
  advance(highWatermark: Offset): void {
    if (highWatermark > this.#highWatermark) this.#highWatermark = highWatermark;
    const log = this.#runtime.store.logs.get(METADATA_LOG);
    if (!log) return;
    while (!this.#reading && this.#reached < this.#highWatermark) {
      const spec = { from: this.#reached, upTo: this.#highWatermark, maxBytes: READ_BYTES };
      const read = log.readTail(spec);
      if (read.kind === "batches") {
        if (read.batches.length === 0) break;
        for (const batch of read.batches) this.#apply(batch);
      } else if (read.kind === "cold") {
        this.#reading = true;
        this.#runtime.readCold(log, spec, (answer) => {
          this.#reading = false;
          if (!answer.ok) {
            this.#runtime.logger(
              "error",
              `the metadata log cannot be read at offset ${this.#reached}: ${answer.reason}`,
            );
            // Damage does not heal: the node must not go on with a past that it cannot read. Anything else is asked for again.
            invariant(
              answer.error !== "CORRUPT_MESSAGE",
              "the metadata log is corrupt: delete this node's metadata.db so that the node fetches the log again",
            );
            this.#retryAtMs = this.#runtime.nowMs + RETRY_MS;
            this.#tell();
            return;
          }
          for (const batch of answer.batches) this.#apply(batch);
          this.advance(this.#highWatermark);
        });
        // The answer goes on from here. A refusal comes at once, and is tried again later.
        return;
      } else {
        // The position fell below the log start: a snapshot was installed beneath us.
        this.loadSnapshot();
        if (this.#reached < read.logStartOffset) break;
      }
    }
    if (!this.#reading) this.#tell();
  }

  /** A snapshot of what is applied, once enough was written since the last one; null if it is not time yet. */
  takeSnapshot(): SnapshotFile | null {
    const bytes = this.#bytesSinceSnapshot;
    const leastBytes = Math.min(this.#runtime.settings.metadataSnapshotBytes, SNAPSHOT_BYTES_MIN);
    if (bytes < leastBytes || bytes === this.#tooFewBytes || this.#reached !== this.#position) return null;
    if (bytes < this.#snapshotBytes() || this.image.offset !== this.#position) {
      this.#tooFewBytes = bytes;
      return null;
    }
    this.#bytesSinceSnapshot = 0;
    return buildSnapshot(
      snapshotRecords(this.image),
      { endOffset: this.#position, epoch: this.#epoch },
      this.#runtime.clock.wallMs(),
    );
  }

  /** Whoever starts reads at most a few times as much as there is to know, and no more than the setting says. */
  #snapshotBytes(): number {
    let partitions = 0;
    for (const topic of this.image.topicsById.values()) partitions += topic.partitions.size;
    const worthIt = Math.max(SNAPSHOT_BYTES_MIN, IMAGES_MAX * PARTITION_BYTES * partitions);
    return Math.min(this.#runtime.settings.metadataSnapshotBytes, worthIt);
  }

  #apply(batch: Batch): void {
    if (batch.facts.lastOffset < this.#reached) return;
    const position = { offset: (batch.facts.lastOffset + 1) as Offset, epoch: batch.facts.leaderEpoch };
    this.#reached = position.offset;
    this.#epoch = position.epoch;
    if (batch.facts.isControl) {
      this.#loader.skipTo(position);
      this.history.add(batch, this.#loader.image);
      return;
    }
    const records = readMetadataBatch(batch.bytes);
    const applied = this.#loader.apply(
      { baseOffset: batch.facts.baseOffset, epoch: position.epoch, records },
      position,
    );
    this.history.add(batch, this.#loader.image);
    // A broker's registration is one record, and changes all that it leads: who starts has to do so again for each.
    const changedBytes = (applied?.delta.partitions.length ?? 0) * PARTITION_BYTES;
    this.#bytesSinceSnapshot += Math.max(batch.facts.sizeBytes, changedBytes);
    if (applied) this.#untold = this.#untold === null ? applied.delta : "several";
  }

  #tell(): void {
    const { image } = this.#loader;
    const before = this.#image;
    const untold = this.#untold;
    if (this.#position === this.#reached && untold === null) return;
    this.#image = image;
    this.#position = this.#reached;
    this.#untold = null;
    if (untold !== null) this.#onDelta(untold === "several" ? diffImages(before, image) : untold);
    this.#onAdvanced();
  }

  #install(snapshot: SnapshotFile): void {
    const records = readSnapshot(snapshot.bytes);
    const position = { offset: snapshot.endOffset, epoch: snapshot.epoch };
    this.#reached = snapshot.endOffset;
    this.#epoch = snapshot.epoch;
    this.#bytesSinceSnapshot = 0;
    if (snapshot.endOffset > this.#highWatermark) this.#highWatermark = snapshot.endOffset;
    const { image, delta } = this.#loader.loadSnapshot(records, position);
    this.history.begin(image, snapshotTimeMs(snapshot.bytes));
    this.#untold = this.#untold === null ? delta : "several";
    this.#tell();
  }
}
