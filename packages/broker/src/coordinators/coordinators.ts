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
import type { CoordinatorKind, CoordinatorMachine, BaseDecision } from "./coordinator-machine.ts";

export interface CoordinatorEvents<Coordinator, Decision> {
  onDecided(coordinator: Coordinator, decision: Decision): void;
  /** The coordinator has finished loading and accepts commands. */
  onActive(coordinator: Coordinator, recordCount: number): void;
  /** The high watermark has advanced. */
  onCommitted?(coordinator: Coordinator): void;
  /**
   * The coordinator is being unloaded. The listener must call `stop`, which fails the pending requests and removes the
   * coordinator from the host. Until then its state can be read.
   */
  onStop(coordinator: Coordinator, stop: () => void): void;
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
  Decision extends BaseDecision<Entry>,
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
  #isDeadlineStale = true;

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
    const coordinator = this.#byIndex.get(partition.index);
    if (
      coordinator &&
      coordinator.partition === partition &&
      partition.isLeader &&
      coordinator.leaderEpoch === partition.leaderEpoch
    )
      return;
    if (coordinator) this.#stop(coordinator);
    if (partition.isLeader) this.#begin(partition);
  }

  onHighWatermark(partition: Partition): void {
    const coordinator = partition.topicName === this.#kind.topicName ? this.#byIndex.get(partition.index) : undefined;
    if (coordinator?.partition === partition) coordinator.onHighWatermark();
  }

  applyDelta(): void {
    // A removed replica goes offline without a role change event.
    for (const coordinator of this.#byIndex.values()) if (!coordinator.partition.isLeader) this.#stop(coordinator);
  }

  tick(): void {
    const { nowMs } = this.#runtime;
    if (nowMs < this.nextDeadlineMs()) return;
    this.#isDeadlineStale = true;
    for (const coordinator of this.#byIndex.values()) coordinator.tick(nowMs);
  }

  nextDeadlineMs(): number {
    return Math.min(this.#earliestOfOthersMs(), this.#latest?.nextDeadlineMs() ?? Infinity);
  }

  #earliestOfOthersMs(): number {
    if (!this.#isDeadlineStale) return this.#earliestMs;
    this.#isDeadlineStale = false;
    this.#earliestMs = Infinity;
    for (const coordinator of this.#byIndex.values()) {
      if (coordinator !== this.#latest) this.#earliestMs = Math.min(this.#earliestMs, coordinator.nextDeadlineMs());
      // A loading coordinator can set a retry deadline without calling `onChanged`.
      if (!coordinator.isActive) this.#isDeadlineStale = true;
    }
    return this.#earliestMs;
  }

  flush(): void {
    for (const coordinator of this.#queued) {
      this.#queued.delete(coordinator);
      coordinator.flush();
    }
  }

  get hasQueued(): boolean {
    return this.#queued.size > 0;
  }

  #begin(partition: Partition): void {
    const coordinator: CoordinatedPartition<Entry, Decision, Machine> = new CoordinatedPartition({
      runtime: this.#runtime,
      partition,
      kind: this.#kind,
      onChanged: () => {
        this.#isDeadlineStale ||= this.#latest !== coordinator;
        this.#latest = coordinator;
        if (coordinator.hasQueued) this.#queued.add(coordinator);
      },
      onDecided: (decision) => this.#events.onDecided(coordinator, decision),
      onActive: (recordCount) => this.#onActive(coordinator, recordCount),
      onCommitted: () => this.#events.onCommitted?.(coordinator),
      onFailed: () => this.#onFailed(coordinator),
    });
    this.#byIndex.set(partition.index, coordinator);
    this.#isDeadlineStale = true;
    coordinator.begin();
  }

  #stop(coordinator: CoordinatedPartition<Entry, Decision, Machine>): void {
    const { index } = coordinator.partition;
    this.#events.onStop(coordinator, () => {
      coordinator.stop("NOT_COORDINATOR");
      if (this.#byIndex.get(index) === coordinator) this.#byIndex.delete(index);
      this.#queued.delete(coordinator);
      this.#latest = null;
      this.#isDeadlineStale = true;
    });
  }

  #onActive(coordinator: CoordinatedPartition<Entry, Decision, Machine>, recordCount: number): void {
    if (recordCount > 0)
      this.#runtime.logger(
        "info",
        `loaded the ${this.#kind.label} of ${coordinator.partition.label}: replayed ${recordCount} records`,
      );
    this.#events.onActive(coordinator, recordCount);
  }

  /** The state in memory is ahead of the log, so it is reloaded. */
  #onFailed(coordinator: CoordinatedPartition<Entry, Decision, Machine>): void {
    this.#runtime.logger(
      "warn",
      `reloading the ${this.#kind.label} of ${coordinator.partition.label}: their records could not be appended`,
    );
    this.#stop(coordinator);
    if (coordinator.partition.isLeader) this.#begin(coordinator.partition);
  }
}
