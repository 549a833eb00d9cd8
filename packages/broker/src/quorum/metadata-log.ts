/**
 * Turns committed batches of the metadata log into images. It reads up to raft's high watermark, in order, and
 * publishes everything from one read as a single delta (B15). A long history therefore costs a starting broker no more
 * than its end result.
 *
 * A large batch is replayed in slices, one per turn, and becomes visible as a whole after the last one (T16).
 *
 * Invariants: the position only increases, and each batch is applied once. After a start, one disk read runs at a time.
 */
import { Offset } from "@vitrine/core";
import { METADATA_LOG, type Batch, type SnapshotFile } from "@vitrine/storage/log";
import {
  diffImages,
  emptyImage,
  MetadataLoader,
  snapshotRecords,
  type MetadataDelta,
  type MetadataImage,
} from "@vitrine/metadata";
import { iterateMetadataBatch } from "@vitrine/protocol";
import { type Lineage, lineageOfBatch, lineageOfSnapshot, lineageRecords } from "./lineage.ts";
import { buildSnapshot, readSnapshot, snapshotTimeMs } from "./metadata-batches.ts";
import { MetadataHistory } from "./metadata-history.ts";
import type { Runtime } from "../runtime/runtime.ts";

/** The read size while catching up: a few thousand records, which take tens of milliseconds to apply. */
const READ_BYTES = 128 << 10;

/** A snapshot is due when the log has grown by this minimum, and by `IMAGES_MAX` times the estimated image size. */
const SNAPSHOT_BYTES_MIN = 2 << 20;
const IMAGES_MAX = 4;
const PARTITION_BYTES = 100;

/** The backoff after a failed read. */
const RETRY_MS = 100;

/** Records of one batch that a turn replays: a few milliseconds of work. */
const RECORDS_PER_TURN = 500;

/** Only a read that hangs lets this many callbacks accumulate. Further ones run without waiting. */
const AWAITING_READ_MAX = 1_000;

/** A batch whose replay has begun. */
interface Replay {
  readonly batch: Batch;
  readonly records: ReturnType<typeof iterateMetadataBatch>;
}

export interface MetadataLogOptions {
  readonly onDelta: (delta: MetadataDelta) => void;
  /** The position moved, even if nothing became visible. Cold reads and sliced batches move it in a later turn. */
  readonly onAdvanced: () => void;
  /** The batch at this offset is corrupt. The listener may truncate the log there. */
  readonly onUnreadable: (offset: Offset) => void;
  readonly recordsPerTurn?: number | undefined;
}

export class MetadataLog {
  readonly history = new MetadataHistory();
  readonly #runtime: Runtime;
  readonly #onDelta: (delta: MetadataDelta) => void;
  readonly #onAdvanced: () => void;
  readonly #onUnreadable: (offset: Offset) => void;
  readonly #loader: MetadataLoader;
  /** The last published image. The loader may be ahead of it. */
  #image: MetadataImage;
  #position: Offset;
  /** The offset below which the loader has applied all records. */
  #loadedOffset: Offset;
  /** The delta that is applied but not yet published; "several" if there is more than one. */
  #unpublished: MetadataDelta | "several" | null = null;
  #epoch = 0;
  #highWatermark: Offset;
  readonly #recordsPerTurn: number;
  /** The batch that continues in the next turn. */
  #replay: Replay | null = null;
  /** Callbacks of `afterReplay`. They wait for one batch, and the requests in flight bound their number. */
  readonly #waiting: (() => void)[] = [];
  readonly #awaitingRead: (() => void)[] = [];
  #lineage: Lineage | null = null;
  readonly #hadCommitted: boolean;
  #reading = false;
  /** The offset of the last failed read, which is logged only once. */
  #failedAt = -1;
  #retryAtMs = Infinity;
  #bytesSinceSnapshot = 0;
  /** The value of `#bytesSinceSnapshot` at the last failed snapshot check, which is not repeated until it changes. */
  #tooFewBytes = -1;

  constructor(runtime: Runtime, options: MetadataLogOptions) {
    const { onDelta, onAdvanced, onUnreadable, recordsPerTurn = RECORDS_PER_TURN } = options;
    this.#onUnreadable = onUnreadable;
    this.#recordsPerTurn = recordsPerTurn;
    this.#runtime = runtime;
    this.#hadCommitted = (runtime.store.logs.get(METADATA_LOG)?.highWatermark ?? 0) > 0;
    this.#onDelta = onDelta;
    this.#onAdvanced = onAdvanced;
    this.#loader = new MetadataLoader(emptyImage(runtime.config.clusterId));
    this.#image = this.#loader.image;
    this.#position = this.#image.offset;
    this.#loadedOffset = this.#position;
    this.#highWatermark = this.#position;
    this.history.begin(this.#image, 0);
  }

  get image(): MetadataImage {
    return this.#image;
  }

  /** null until a committed batch or a snapshot is applied. */
  get lineage(): Lineage | null {
    return this.#lineage;
  }

  /** Runs `run` once the read that yields the lineage has ended; immediately if none is needed, or one has failed. */
  afterFirstRead(run: () => void): void {
    const isPending = this.#lineage === null && this.#failedAt === -1 && this.#hadCommitted;
    if (isPending && this.#awaitingRead.length < AWAITING_READ_MAX) this.#awaitingRead.push(run);
    else run();
  }

  /** When a failed read is retried; Infinity if none has failed. */
  nextDeadlineMs(): number {
    return this.#retryAtMs;
  }

  tick(): void {
    if (this.#runtime.nowMs < this.#retryAtMs) return;
    this.#retryAtMs = Infinity;
    this.advance(this.#highWatermark);
  }

  /** The offset below which all records, including control records, are applied and published. */
  get position(): Offset {
    return this.#position;
  }

  /** Runs `run` once the batch that is being replayed in slices is visible; immediately if there is none. */
  afterReplay(run: () => void): void {
    if (this.#replay === null) run();
    else this.#waiting.push(run);
  }

  /** Loads the newest snapshot of this node's disk, if there is one. */
  loadSnapshot(): void {
    const snapshot = this.#runtime.store.latestSnapshot();
    if (!snapshot || snapshot.endOffset <= this.#loadedOffset) return;
    this.#install(snapshot);
  }

  /** Applies the records below raft's high watermark. */
  advance(highWatermark: Offset): void {
    if (highWatermark > this.#highWatermark) this.#highWatermark = highWatermark;
    const log = this.#runtime.store.logs.get(METADATA_LOG);
    if (!log) return;
    while (!this.#reading && this.#replay === null && this.#loadedOffset < this.#highWatermark) {
      const spec = { from: this.#loadedOffset, upTo: this.#highWatermark, maxBytes: READ_BYTES };
      const read = log.readTail(spec);
      if (read.kind === "batches") {
        if (read.batches.length === 0) break;
        this.#applyAll(read.batches);
      } else if (read.kind === "cold") {
        this.#reading = true;
        this.#runtime.readCold(log, spec, (result) => {
          this.#reading = false;
          if (!result.ok) {
            if (this.#failedAt !== spec.from)
              this.#runtime.logger("error", `the metadata log cannot be read at offset ${spec.from}: ${result.reason}`);
            this.#failedAt = spec.from;
            this.#endFirstRead(this.#lineage);
            // A snapshot may have replaced the batch during the read.
            if (result.error === "CORRUPT_MESSAGE" && spec.from === this.#loadedOffset) {
              this.#onUnreadable(spec.from);
              this.#highWatermark = log.highWatermark;
            }
            this.#retryAtMs = this.#runtime.nowMs + RETRY_MS;
            this.#publish();
            return;
          }
          this.#applyAll(result.batches);
          this.advance(this.#highWatermark);
        });
        // The callback continues the replay, or schedules a retry.
        return;
      } else {
        // The position is below the log start offset, so raft has installed a snapshot.
        this.loadSnapshot();
        if (this.#loadedOffset < read.logStartOffset) break;
      }
    }
    if (!this.#reading && this.#replay === null) this.#publish();
  }

  /** Returns a snapshot of the applied state if one is due, otherwise null. */
  takeSnapshot(): SnapshotFile | null {
    if (this.#isGateway()) return null;
    const bytes = this.#bytesSinceSnapshot;
    const leastBytes = Math.min(this.#runtime.settings.metadataSnapshotBytes, SNAPSHOT_BYTES_MIN);
    if (bytes < leastBytes || bytes === this.#tooFewBytes || this.#loadedOffset !== this.#position) return null;
    if (bytes < this.#snapshotBytes() || this.image.offset !== this.#position) {
      this.#tooFewBytes = bytes;
      return null;
    }
    this.#bytesSinceSnapshot = 0;
    return this.currentSnapshot();
  }

  /** null if nothing is applied, or during a replay or a metadata transaction. */
  currentSnapshot(): SnapshotFile | null {
    if (this.#position === 0 || this.#loadedOffset !== this.#position || this.image.offset !== this.#position)
      return null;
    return buildSnapshot(
      [...lineageRecords(this.#lineage), ...snapshotRecords(this.image)],
      { endOffset: this.#position, epoch: this.#epoch },
      this.#runtime.clock.wallMs(),
    );
  }

  /** Its log is in memory, and it neither serves that log nor restarts from it (B99). */
  #isGateway(): boolean {
    const { roles } = this.#runtime.config;
    return !roles.broker && !roles.controller;
  }

  /** Limits the replay at start-up to a few times the image size, and to the configured maximum. */
  #snapshotBytes(): number {
    let partitions = 0;
    for (const topic of this.image.topicsById.values()) partitions += topic.partitions.size;
    const thresholdBytes = Math.max(SNAPSHOT_BYTES_MIN, IMAGES_MAX * PARTITION_BYTES * partitions);
    return Math.min(this.#runtime.settings.metadataSnapshotBytes, thresholdBytes);
  }

  /** Stops at a batch that needs more turns. The batches after it are read again later. */
  #applyAll(batches: readonly Batch[]): void {
    for (const batch of batches) {
      if (batch.meta.lastOffset < this.#loadedOffset) continue;
      if (this.#lineage === null) this.#endFirstRead(lineageOfBatch(batch));
      if (batch.meta.isControl) {
        this.#loader.skipTo(this.#pass(batch));
        this.history.add(batch, this.#loader.image);
        continue;
      }
      // A batch that outlives this turn is copied, because its memory may be reused.
      const bytes = batch.meta.recordCount < this.#recordsPerTurn ? batch.bytes : new Uint8Array(batch.bytes);
      this.#replaySlice({ batch: { meta: batch.meta, bytes }, records: iterateMetadataBatch(bytes) });
      if (this.#replay !== null) return;
    }
  }

  #replaySlice(replay: Replay): void {
    this.#replay = null;
    for (let count = 0; count < this.#recordsPerTurn; count++) {
      const next = replay.records.next();
      if (next.done) return this.#endBatch(replay.batch);
      this.#loader.add(next.value.record, Offset(next.value.offset));
    }
    this.#replay = replay;
    this.#runtime.enqueue(() => {
      // A snapshot may have replaced the batch.
      if (this.#replay !== replay) return;
      this.#replaySlice(replay);
      if (this.#replay !== null) return;
      // Otherwise `advance` publishes it together with the following batches (B15).
      if (this.#waiting.length > 0) this.#publish();
      this.advance(this.#highWatermark);
    });
  }

  /** Moves past a batch and returns the new position. */
  #pass({ meta }: Batch): { offset: Offset; epoch: number } {
    this.#loadedOffset = Offset(meta.lastOffset + 1);
    this.#epoch = meta.leaderEpoch;
    return { offset: this.#loadedOffset, epoch: this.#epoch };
  }

  #endBatch(batch: Batch): void {
    const applied = this.#loader.endBatch(this.#pass(batch));
    this.history.add(batch, this.#loader.image);
    // One broker registration changes all partitions that the broker leads, so its replay costs more than its size
    // suggests.
    const changedBytes = (applied?.delta.partitions.length ?? 0) * PARTITION_BYTES;
    this.#bytesSinceSnapshot += Math.max(batch.meta.sizeBytes, changedBytes);
    if (applied) this.#unpublished = this.#unpublished === null ? applied.delta : "several";
  }

  #endFirstRead(lineage: Lineage | null): void {
    this.#lineage = lineage;
    if (lineage?.restoredMs !== undefined) this.#runtime.clockGuard.restoredMs = lineage.restoredMs;
    for (const run of this.#awaitingRead.splice(0)) this.#runtime.enqueue(run);
  }

  #publish(): void {
    const { image } = this.#loader;
    const before = this.#image;
    const unpublished = this.#unpublished;
    if (this.#position === this.#loadedOffset && unpublished === null) return;
    this.#image = image;
    this.#position = this.#loadedOffset;
    this.#unpublished = null;
    // The last record stays, because each fetch names its epoch.
    if (this.#isGateway() && this.#position > 0)
      this.#runtime.store.logs.get(METADATA_LOG)?.setLogStartOffset(Offset(this.#position - 1));
    if (unpublished !== null) this.#onDelta(unpublished === "several" ? diffImages(before, image) : unpublished);
    this.#onAdvanced();
    for (const run of this.#waiting.splice(0)) run();
  }

  #install(snapshot: SnapshotFile): void {
    const records = readSnapshot(snapshot.bytes);
    this.#endFirstRead(lineageOfSnapshot(records));
    const position = { offset: snapshot.endOffset, epoch: snapshot.epoch };
    this.#replay = null;
    this.#loadedOffset = snapshot.endOffset;
    this.#epoch = snapshot.epoch;
    this.#bytesSinceSnapshot = 0;
    if (snapshot.endOffset > this.#highWatermark) this.#highWatermark = snapshot.endOffset;
    const { image, delta } = this.#loader.loadSnapshot(records, position);
    this.history.begin(image, snapshotTimeMs(snapshot.bytes));
    this.#unpublished = this.#unpublished === null ? delta : "several";
    this.#publish();
  }
}
