import type { LiveEvent } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { BrokerInfo, Engine, PartitionInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  brokerEvent,
  configEvent,
  partitionChanged,
  partitionEvent,
  topicDeletedEvent,
  topicEvent,
} from "./events/metadata-events.ts";
import type { NodeTracker } from "./nodes/node-tracker.ts";
import type { PartitionTracker } from "./topics/partition-tracker.ts";

/** The result of one metadata diff. */
export interface MetadataChanges {
  /** In order: brokers, topics, partitions, controller. */
  readonly events: readonly LiveEvent[];
  /** Topics whose rows must be rebuilt, including deleted ones. */
  readonly topics: ReadonlySet<string>;
}

/** A queued change to a partition's row. */
interface RowChange {
  readonly topic: string;
  readonly info: PartitionInfo;
  /** null: the partition was deleted. */
  readonly minIsr: number | null;
}

/**
 * Diffs the engine's current metadata against the previous state, applies the difference to the trackers and emits it
 * as events. An engine replaces objects instead of mutating them, so an unchanged topic costs one reference comparison
 * if the engine retains its objects. Changes of partition rows are queued in order, and `showPending` applies them.
 */
export class MetadataRows {
  readonly #engine: Engine;
  readonly #partitions: PartitionTracker;
  readonly #nodes: NodeTracker;
  readonly #checkQuorum: (nowMs: number) => boolean;
  #onlyLedBy: NodeId | null;
  #topics = new Map<string, TopicInfo>();
  #brokers = new Map<number, BrokerInfo>();
  readonly #pending: RowChange[] = [];
  /** Deleted topics whose rows may still be waiting for removal. */
  readonly #deleted = new Set<string>();
  #controller = -1;
  #hasQuorum = true;

  constructor(parts: {
    readonly engine: Engine;
    readonly partitions: PartitionTracker;
    readonly nodes: NodeTracker;
    readonly hasQuorum: (nowMs: number) => boolean;
    /** Partitions that others lead get no row until `showAll`. */
    readonly onlyLedBy: NodeId | null;
  }) {
    this.#engine = parts.engine;
    this.#partitions = parts.partitions;
    this.#nodes = parts.nodes;
    this.#checkQuorum = parts.hasQuorum;
    this.#onlyLedBy = parts.onlyLedBy;
  }

  get topics(): ReadonlyMap<string, TopicInfo> {
    return this.#topics;
  }

  /** Includes partitions without a row. */
  get partitionCount(): number {
    let count = 0;
    for (const { partitions } of this.#topics.values()) count += partitions.length;
    return count;
  }

  /** Creates rows for all current and future partitions. */
  showAll(): void {
    this.showPending(Infinity);
    this.#onlyLedBy = null;
    for (const { name, partitions, minInsyncReplicas } of this.#topics.values()) {
      for (const info of partitions)
        if (!this.#partitions.has(name, info.partition)) this.#partitions.setMetadata(name, info, minInsyncReplicas);
    }
  }

  get pendingCount(): number {
    return this.#pending.length;
  }

  /** Whether the partition has a row, or may get one from the queued changes. */
  hasPartition(topic: string, partition: number): boolean {
    if (this.#partitions.has(topic, partition)) return true;
    return this.#pending.length > 0 && this.#topics.get(topic)?.partitions[partition] !== undefined;
  }

  /** Applies the oldest queued row changes. */
  showPending(countMax: number): void {
    for (const { topic, info, minIsr } of this.#pending.splice(0, countMax)) {
      if (minIsr === null) this.#partitions.remove(topic, info.partition);
      else if (this.#isShown(topic, info)) this.#partitions.setMetadata(topic, info, minIsr);
    }
    if (this.#pending.length === 0) this.#deleted.clear();
  }

  /** Call after each metadata change. */
  sync(nowMs: number): MetadataChanges {
    const events: LiveEvent[] = [];
    const changed = new Set<string>();
    this.#syncBrokers(events, nowMs);
    this.#syncTopics(events, changed);
    this.#syncController(events, nowMs);
    return { events, topics: changed };
  }

  #syncBrokers(events: LiveEvent[], nowMs: number): void {
    const now = new Map(this.#engine.brokers().map((broker) => [broker.id, broker]));
    for (const broker of now.values()) {
      const before = this.#brokers.get(broker.id);
      if (before === broker) continue;
      this.#nodes.setBroker(broker, nowMs);
      const event = brokerEvent(before, broker, this.#nodes.stateOf(broker.id));
      if (event !== null) events.push(event);
    }
    for (const before of this.#brokers.values()) {
      if (now.has(before.id)) continue;
      this.#nodes.removeBroker(before.id, nowMs);
      const state = this.#nodes.stateOf(before.id);
      events.push({ type: "broker", broker: before.id, change: "unregistered", epoch: before.epoch, state });
    }
    this.#brokers = now;
  }

  #syncTopics(events: LiveEvent[], changed: Set<string>): void {
    const now = new Map<string, TopicInfo>();
    for (const topic of this.#engine.topics()) now.set(topic.name, topic);
    for (const before of this.#topics.values()) {
      const after = now.get(before.name);
      if (after !== undefined && after.topicId === before.topicId) continue;
      for (const info of before.partitions) this.#pending.push({ topic: before.name, info, minIsr: null });
      this.#deleted.add(before.name);
      changed.add(before.name);
      if (after !== undefined || !this.#wasHidden(before)) events.push(topicDeletedEvent(before));
    }
    for (const topic of now.values()) {
      // Positions are reported by topic name, so those of a recreated topic would be removed with the old rows.
      if (this.#deleted.has(topic.name)) this.showPending(Infinity);
      const held = this.#topics.get(topic.name);
      const before = held?.topicId === topic.topicId ? held : undefined;
      if (before !== topic) this.#syncTopic(before, topic, events, changed);
    }
    this.#topics = now;
  }

  #syncTopic(before: TopicInfo | undefined, topic: TopicInfo, events: LiveEvent[], changed: Set<string>): void {
    const minIsr = topic.minInsyncReplicas;
    const sameBound = before?.minInsyncReplicas === minIsr;
    const event = before === undefined && this.#wasHidden(topic) ? null : topicEvent(before, topic);
    const config = before === undefined ? null : configEvent(before, topic);
    if (event !== null) events.push(event);
    if (config !== null) events.push(config);
    let differs = event !== null || config !== null || !sameBound;
    for (const partition of topic.partitions) {
      const old = before?.partitions[partition.partition];
      if (old !== undefined && config === null && sameBound && !partitionChanged(old, partition)) continue;
      differs = true;
      this.#pending.push({ topic: topic.name, info: partition, minIsr });
      const change = old === undefined ? null : partitionEvent(topic.name, old, partition);
      if (change !== null) events.push(change);
    }
    if (differs) changed.add(topic.name);
  }

  /** A former leader continues to update its existing row. */
  #isShown(topic: string, { partition, leader }: PartitionInfo): boolean {
    return this.#onlyLedBy === null || leader === this.#onlyLedBy || this.#partitions.has(topic, partition);
  }

  #wasHidden({ topicId }: TopicInfo): boolean {
    return this.#engine.cache?.wasHidden(topicId) === true;
  }

  #syncController(events: LiveEvent[], nowMs: number): void {
    const controller = this.#engine.controllerId();
    const hasQuorum = this.#checkQuorum(nowMs);
    // No controller is known during an election, and its winner may be known just before it is reachable. Only a new
    // controller with a quorum, or a change in the quorum's availability, is an event.
    const isActive = controller >= 0 && hasQuorum;
    if (hasQuorum !== this.#hasQuorum || (isActive && controller !== this.#controller)) {
      const epoch = controllerEpochOf(this.#engine);
      events.push({ type: "controller", controller, from: this.#controller, epoch, has_quorum: hasQuorum });
    }
    if (isActive) this.#controller = controller;
    this.#hasQuorum = hasQuorum;
  }
}

/** The active controller's epoch; without one, that of the last applied metadata record. */
export function controllerEpochOf(engine: Engine): number {
  return (
    (engine.controllerId() >= 0 ? engine.membership?.controllerEpoch() : undefined) ?? engine.metadataPosition().epoch
  );
}
