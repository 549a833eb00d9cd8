/** The interface through which a role (leader or follower) uses its partition. Only Partition implements it. */
import type { NodeId, PartitionIndex, Uuid } from "@vitrine/core";
import type { PartitionLog } from "@vitrine/log";
import type { EffectSink, ReplicationEffect } from "./effects.ts";
import type { Partition, PartitionOptions } from "./partition.ts";
import type { PartitionTimers } from "./partition-timers.ts";
import type { ReplicationSettings } from "./settings.ts";
import type { Liveness, TransactionMarkerSpec } from "./types.ts";

/** An effect before the partition has put itself in. */
export type PartitionEffect = ReplicationEffect extends infer Effect
  ? Effect extends unknown
    ? Omit<Effect, "partition">
    : never
  : never;

const NO_LIVENESS: Liveness = new Map();

/** Holds no closures, because a broker has tens of thousands of instances. */
export class PartitionContext {
  liveness: Liveness = NO_LIVENESS;
  /** min.insync.replicas as configured; roles bound it by the number of replicas. */
  minIsr = 1;
  readonly log: PartitionLog;
  readonly settings: ReplicationSettings;
  readonly markerBatch: (marker: TransactionMarkerSpec) => Uint8Array;
  readonly #partition: Partition;
  readonly #effects: EffectSink;
  readonly #timers: PartitionTimers | undefined;
  #requestIds = 0;

  constructor(partition: Partition, { log, settings, markerBatch, effects, timers }: PartitionOptions) {
    this.#partition = partition;
    this.log = log;
    this.settings = settings;
    this.markerBatch = markerBatch;
    this.#effects = effects;
    this.#timers = timers;
  }

  get topicId(): Uuid {
    return this.#partition.topicId;
  }

  get index(): PartitionIndex {
    return this.#partition.index;
  }

  get localId(): NodeId {
    return this.#partition.localId;
  }

  /** `topic-3`, for messages to people. */
  get label(): string {
    return this.#partition.label;
  }

  nextRequestId(): number {
    return ++this.#requestIds;
  }

  push(effect: PartitionEffect): void {
    this.#effects.push({ ...effect, partition: this.#partition });
  }

  /** Wants `tick` at that time, though nothing happens. */
  wake(deadlineMs: number): void {
    this.#timers?.wake(this.#partition, deadlineMs);
  }

  /** The log's high watermark is new. */
  highWatermarkMoved(): void {
    const { highWatermark } = this.log;
    this.#effects.push({ type: "highWatermark", partition: this.#partition, highWatermark });
  }
}
