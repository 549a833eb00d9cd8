/**
 * The coordinators of one kind on this broker, one for each partition of their topic that it leads. A coordinator is
 * created when leadership begins and discarded when it ends. Both are keyed by leader epoch, so that rapid leader
 * changes cannot mix up two instances (KAFKA-10614).
 */
import type { ErrorName, PartitionIndex } from "@vitrine/core";
import type { Partition } from "@vitrine/replication";
import type { BrokerPart } from "../runtime/broker-part.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { CoordinatedPartition } from "./coordinated-partition.ts";
import type { CoordinatorKind, CoordinatorMachine, Decided } from "./coordinator-machine.ts";

export interface CoordinatorEvents<At, Decision> {
  onDecided(at: At, decision: Decision): void;
  /** The coordinator has finished loading and accepts commands. */
  onActive(at: At, recordCount: number): void;
  /** The high watermark has advanced. */
  onCommitted?(at: At): void;
  /**
   * The coordinator is being unloaded. The listener must call `stop`, which fails the pending requests and removes the
   * coordinator from the host. Until then its state can be read.
   */
  onStop(at: At, stop: () => void): void;
}

/** The interface through which the broker drives each kind of coordinator. */
export interface CoordinatorHost extends BrokerPart {
  readonly hasQueued: boolean;
  /** Appends the records of this turn's decisions to the logs. */
  flush(): void;
  onRoleChanged(partition: Partition): void;
  onHighWatermark(partition: Partition): void;
}

export class Coordinators<
  Entry,
  Decision extends Decided<Entry>,
  Machine extends CoordinatorMachine<Entry, Decision>,
> implements CoordinatorHost {
  readonly #runtime: Runtime;
  readonly #kind: CoordinatorKind<Entry, Decision, Machine>;
  readonly #events: CoordinatorEvents<CoordinatedPartition<Entry, Decision, Machine>, Decision>;
  readonly #byIndex = new Map<PartitionIndex, CoordinatedPartition<Entry, Decision, Machine>>();
  /** The coordinators with records to flush. */
  readonly #queued = new Set<CoordinatedPartition<Entry, Decision, Machine>>();
  /**
   * The coordinator that changed last. It is tracked separately, so that a busy group does not cause a scan of all
   * coordinators in every turn.
   */
  #latest: CoordinatedPartition<Entry, Decision, Machine> | null = null;
  /** The earliest deadline of all coordinators except `#latest`. */
  #earliestMs = Infinity;
  #mustLook = true;

  constructor(
    runtime: Runtime,
    kind: CoordinatorKind<Entry, Decision, Machine>,
    events: CoordinatorEvents<CoordinatedPartition<Entry, Decision, Machine>, Decision>,
  ) {
    this.#runtime = runtime;
    this.#kind = kind;
    this.#events = events;
  }

  /** Includes the coordinators that are still loading. */
  get all(): readonly CoordinatedPartition<Entry, Decision, Machine>[] {
    return [...this.#byIndex.values()];
  }

  get active(): readonly CoordinatedPartition<Entry, Decision, Machine>[] {
    return this.all.filter(({ isActive }) => isActive);
  }

  /**
   * Returns a partition's active coordinator, or the error for the client. `index` is null if the topic does not exist.
   */
  locate(index: PartitionIndex | null): CoordinatedPartition<Entry, Decision, Machine> | ErrorName {
    const found = index === null ? undefined : this.#byIndex.get(index);
    if (!found) return "NOT_COORDINATOR";
    return found.isActive ? found : "COORDINATOR_LOAD_IN_PROGRESS";
  }

  /** Whether each of these partitions has a coordinator here that has finished loading. */
  hasLoaded(indexes: readonly PartitionIndex[]): boolean {
    return indexes.every((index) => this.#byIndex.get(index)?.isActive === true);
  }

  onRoleChanged(partition: Partition): void {
    if (partition.topicName !== this.#kind.topicName) return;
    const known = this.#byIndex.get(partition.index);
    if (known && known.partition === partition && partition.isLeader && known.leaderEpoch === partition.leaderEpoch)
      return;
    if (known) this.#stop(known);
    if (partition.isLeader) this.#begin(partition);
  }

  onHighWatermark(partition: Partition): void {
    const known = partition.topicName === this.#kind.topicName ? this.#byIndex.get(partition.index) : undefined;
    if (known?.partition === partition) known.onHighWatermark();
  }

  applyDelta(): void {
    // A removed replica goes offline without a role change event.
    for (const known of this.#byIndex.values()) if (!known.partition.isLeader) this.#stop(known);
  }

  tick(): void {
    const { nowMs } = this.#runtime;
    if (nowMs < this.nextDeadlineMs()) return;
    this.#mustLook = true;
    for (const known of this.#byIndex.values()) known.tick(nowMs);
  }

  nextDeadlineMs(): number {
    return Math.min(this.#earliestOfOthersMs(), this.#latest?.nextDeadlineMs() ?? Infinity);
  }

  #earliestOfOthersMs(): number {
    if (!this.#mustLook) return this.#earliestMs;
    this.#mustLook = false;
    this.#earliestMs = Infinity;
    for (const known of this.#byIndex.values()) {
      if (known !== this.#latest) this.#earliestMs = Math.min(this.#earliestMs, known.nextDeadlineMs());
      // A loading coordinator can set a retry deadline without calling `onChanged`.
      if (!known.isActive) this.#mustLook = true;
    }
    return this.#earliestMs;
  }

  flush(): void {
    for (const known of this.#queued) {
      this.#queued.delete(known);
      known.flush();
    }
  }

  get hasQueued(): boolean {
    return this.#queued.size > 0;
  }

  #begin(partition: Partition): void {
    const begun: CoordinatedPartition<Entry, Decision, Machine> = new CoordinatedPartition({
      runtime: this.#runtime,
      partition,
      kind: this.#kind,
      onChanged: () => {
        this.#mustLook ||= this.#latest !== begun;
        this.#latest = begun;
        if (begun.hasQueued) this.#queued.add(begun);
      },
      onDecided: (decision) => this.#events.onDecided(begun, decision),
      onActive: (recordCount) => this.#onActive(begun, recordCount),
      onCommitted: () => this.#events.onCommitted?.(begun),
      onFailed: () => this.#onFailed(begun),
    });
    this.#byIndex.set(partition.index, begun);
    this.#mustLook = true;
    begun.begin();
  }

  #stop(known: CoordinatedPartition<Entry, Decision, Machine>): void {
    const { index } = known.partition;
    this.#events.onStop(known, () => {
      known.stop("NOT_COORDINATOR");
      if (this.#byIndex.get(index) === known) this.#byIndex.delete(index);
      this.#queued.delete(known);
      this.#latest = null;
      this.#mustLook = true;
    });
  }

  #onActive(at: CoordinatedPartition<Entry, Decision, Machine>, recordCount: number): void {
    if (recordCount > 0)
      this.#runtime.logger(
        "info",
        `loaded the ${this.#kind.tenants} of ${at.partition.label}: replayed ${recordCount} records`,
      );
    this.#events.onActive(at, recordCount);
  }

  /** The state in memory is ahead of the log, so it is reloaded. */
  #onFailed(at: CoordinatedPartition<Entry, Decision, Machine>): void {
    this.#runtime.logger(
      "warn",
      `reloading the ${this.#kind.tenants} of ${at.partition.label}: their records could not be appended`,
    );
    this.#stop(at);
    if (at.partition.isLeader) this.#begin(at.partition);
  }
}
