import type { Failover, FailoverLeaders, LeaderEvent, LiveEvent, NodeState } from "@vitrine/api";
import { isHiddenIn, type NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";

/** A large failover's leader changes can be applied before the record that fences the broker. */
const CONFIRMATION_MS = 5_000;

interface Departure {
  readonly broker: NodeId;
  /** Null until an event confirms that the broker has left. */
  state: Failover["state"] | null;
  sinceMs: number;
  /** Only the supervisor knows when a failure began. The metadata shows when it was detected. */
  isTimed: boolean;
  /** The partitions that the broker led. */
  readonly topics: Map<string, { readonly waiting: Set<number>; moved: number; movedAtMs: number }>;
  readonly lossTopics: Set<string>;
}

/**
 * Follows the partitions of a broker that fails or stops, until it is online again. Later leader changes, such as
 * those of an election or a drain, are not part of its failover.
 */
export class FailoverTracker {
  readonly #engine: Engine;
  readonly #stateOf: (broker: NodeId) => NodeState | null;
  readonly #open = new Map<NodeId, Departure>();
  #latest: Departure | null = null;
  #newestLossMs = 0;

  constructor(engine: Engine, stateOf: (broker: NodeId) => NodeState | null) {
    this.#engine = engine;
    this.#stateOf = stateOf;
  }

  /** Call after each change of the metadata or of a process, even without events. */
  take(events: readonly LiveEvent[], nowMs: number): void {
    // An attached cluster is polled, which does not show why or when a leader moved.
    if (this.#engine.losses === null) return;
    for (const event of events) {
      if (event.type === "process") this.#confirm(event.node, event.state, event.since, true);
      else if (event.type === "leader") this.#move(event, nowMs);
      else if (event.type === "broker" && (event.change === "fenced" || event.change === "shutting-down"))
        this.#confirm(event.broker, event.state, nowMs, false);
      else if (event.type === "admin" && event.action === "topic-deleted")
        for (const { topics } of this.#open.values()) topics.get(event.topic)?.waiting.clear();
    }
    for (const { broker, state, sinceMs } of this.#open.values()) {
      const isBack = (this.#stateOf(broker) ?? "online") === "online";
      if (state === null ? nowMs - sinceMs > CONFIRMATION_MS : isBack) this.#open.delete(broker);
    }
    // Losses are copied, because dismissing a report does not bring the records back.
    const knownMs = this.#newestLossMs;
    for (const { topic, losses } of this.#engine.losses.list())
      for (const { timeMs } of losses) {
        if (timeMs > knownMs) this.#latest?.lossTopics.add(topic);
        this.#newestLossMs = Math.max(this.#newestLossMs, timeMs);
      }
  }

  latest(): Failover | null {
    if (!this.#latest?.state) return null;
    const { broker, state, sinceMs, isTimed, topics, lossTopics } = this.#latest;
    const count = (hasInternal: boolean): FailoverLeaders => {
      let [moved, waiting, lastMs] = [0, 0, sinceMs];
      for (const [name, topic] of topics) {
        if (!hasInternal && isHiddenIn(this.#engine, name)) continue;
        moved += topic.moved;
        waiting += topic.waiting.size;
        lastMs = Math.max(lastMs, topic.movedAtMs);
      }
      return { moved, not_moved: waiting, took_ms: isTimed && lastMs > sinceMs ? lastMs - sinceMs : null };
    };
    const ended = this.#open.get(broker) !== this.#latest;
    return { broker, state, since: sinceMs, ended, user: count(false), all: count(true), loss_topics: lossTopics.size };
  }

  #confirm(broker: NodeId, state: NodeState | null, sinceMs: number, isProcess: boolean): void {
    if (state === null || state === "online" || state === "starting" || this.#engine.broker(broker) === undefined)
      return;
    // A process that has just started is fenced until it has caught up.
    if (isProcess && state === "fenced") return;
    const departure = this.#open.get(broker) ?? this.#begin(broker, sinceMs);
    if (departure.state === null) this.#latest = departure;
    if (departure.state === null || departure.state === "stopping" || departure.state === "fenced")
      departure.state = state;
    departure.isTimed ||= isProcess && sinceMs <= departure.sinceMs;
    departure.sinceMs = Math.min(departure.sinceMs, sinceMs);
  }

  #begin(broker: NodeId, sinceMs: number): Departure {
    const departure: Departure = {
      broker,
      state: null,
      sinceMs,
      isTimed: false,
      topics: new Map(),
      lossTopics: new Set(),
    };
    for (const { name, partitions } of this.#engine.topics())
      for (const { partition, leader } of partitions)
        if (leader === broker) ledIn(departure, name).waiting.add(partition);
    this.#open.set(broker, departure);
    return departure;
  }

  #move({ topic, p, from, leader, isr, replicas }: LeaderEvent, nowMs: number): void {
    // An election leaves the old leader in the ISR, and a reassignment removes its replica.
    const hasFailed = replicas.includes(from) && (leader < 0 || !isr.includes(from));
    if (hasFailed && !this.#open.has(from)) this.#begin(from, nowMs);
    for (const departure of this.#open.values()) {
      if (departure.broker === from) ledIn(departure, topic).waiting.add(p);
      const led = departure.topics.get(topic);
      if (leader < 0 || leader === departure.broker || !led?.waiting.delete(p)) continue;
      led.moved++;
      led.movedAtMs = nowMs;
    }
  }
}

function ledIn({ topics }: Departure, name: string) {
  return topics.getOrInsertComputed(name, () => ({ waiting: new Set<number>(), moved: 0, movedAtMs: 0 }));
}
