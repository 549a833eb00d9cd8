/** The state and services that a partition shares with its current role (leader or follower). */
import type { NodeId, Offset, PartitionIndex, Uuid } from "@vitrine/core";
import type { PartitionLog } from "@vitrine/storage/log";
import type { EffectSink, PartitionEffect } from "./effects.ts";
import { LeaderWrites } from "./leader-writes.ts";
import type { PartitionTimers, TimedPartition } from "./partition-timers.ts";
import type { ReplicationSettings } from "./settings.ts";
import type { Liveness, TransactionMarkerSpec } from "./types.ts";

/** The partition that a context belongs to. */
interface ContextOwner extends TimedPartition {
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
  readonly localId: NodeId;
  readonly label: string;
}

export interface ContextOptions<Owner> {
  readonly log: PartitionLog;
  readonly settings: ReplicationSettings;
  /**
   * Builds the control batch that ends a transaction, with the wall-clock time. It is injected because this package
   * does not know the record format.
   */
  readonly markerBatch: (marker: TransactionMarkerSpec) => Uint8Array;
  /** Shared by all partitions of a broker. */
  readonly effects: EffectSink<Owner>;
  /** Also shared. Omit it if the caller polls `nextDeadlineMs` itself. */
  readonly timers?: PartitionTimers;
}

const NO_LIVENESS: Liveness = new Map();

/** Holds no closures, because a broker has tens of thousands of instances. */
export class PartitionContext<Owner extends ContextOwner = ContextOwner> {
  liveness: Liveness = NO_LIVENESS;
  /** min.insync.replicas as configured; roles bound it by the number of replicas. */
  minIsr = 1;
  /**
   * Set during a copy from empty (F23). Each leader so far was compacted up to `cleanedTo` when it was read, and
   * `settledTo` is the last log end at which no transaction was open.
   */
  copy: { cleanedTo: number; settledTo: Offset } | null = null;
  readonly writes: LeaderWrites;
  readonly log: PartitionLog;
  readonly settings: ReplicationSettings;
  readonly markerBatch: (marker: TransactionMarkerSpec) => Uint8Array;
  readonly #partition: Owner;
  readonly #effects: EffectSink<Owner>;
  readonly #timers: PartitionTimers | undefined;
  #requestIds = 0;

  constructor(partition: Owner, { log, settings, markerBatch, effects, timers }: ContextOptions<Owner>) {
    this.#partition = partition;
    this.log = log;
    this.writes = new LeaderWrites(log);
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

  /** The partition's name in messages, such as `topic-3`. */
  get label(): string {
    return this.#partition.label;
  }

  nextRequestId(): number {
    return ++this.#requestIds;
  }

  push(effect: PartitionEffect): void {
    this.#effects.push({ ...effect, partition: this.#partition });
  }

  /** Schedules a call of `tick`. */
  wake(deadlineMs: number): void {
    this.#timers?.wake(this.#partition, deadlineMs);
  }

  highWatermarkMoved(): void {
    const { highWatermark } = this.log;
    this.#effects.push({ type: "highWatermark", partition: this.#partition, highWatermark });
  }
}
