/**
 * Event time within one task (SM13 to SM16). Time starts at *origins* and follows the edges of the topology, whether
 * records do or not. An operator that holds records back keeps the time of its descendants at the oldest of them.
 */
import type { NodePlan, SourcePlan, Subtopology } from "../core/plan.ts";
import { expiresByTime } from "../core/state.ts";
import { EventClock } from "./event-clock.ts";
import { clockKey } from "./marks.ts";

/** A source, or a processor that may replace timestamps. All its times are -1 at the start of a task. */
export class TimeOrigin {
  maxMs = -1;
  /** The timestamps of its last two records. */
  lastMs = -1;
  previousMs = -1;
  /** The earliest timestamp since its last record that was not ahead of the wall clock; Infinity if there is none. */
  aheadFromMs = Infinity;
  readonly node: NodePlan;
  readonly #clock: EventClock;

  constructor(node: NodePlan, clock: EventClock) {
    this.node = node;
    this.#clock = clock;
  }

  /** The time to which its next record advances it, or -1 for none (SM10, SM19). It can be repeated for a record. */
  admit(timestampMs: number): number {
    const clock = this.#clock;
    if (!clock.isAhead(timestampMs)) {
      this.aheadFromMs = Infinity;
      return timestampMs;
    }
    if (clock.isFuture(timestampMs)) return -1;
    this.aheadFromMs = Math.min(this.aheadFromMs, timestampMs);
    const timeMs = clock.isFarAhead(this.aheadFromMs) ? -1 : Math.min(timestampMs, clock.nowMs());
    clock.substituteMs = Math.max(timeMs, this.maxMs);
    return timeMs;
  }

  note(timestampMs: number): void {
    const timeMs = this.admit(timestampMs);
    if (timeMs < 0) return;
    this.previousMs = this.lastMs;
    this.lastMs = timeMs;
    if (timeMs > this.maxMs) this.maxMs = timeMs;
  }
}

/** An operator that emits records later than it received them. */
export interface Holder {
  /** No record that it still holds will be emitted with an earlier timestamp. Infinity if it holds none. */
  oldestMs: () => number;
}

export interface TimeListener {
  readonly operator: { readonly forwarded: number };
  /** `reachedMs` is the time of the operator's origins, or -1 if it follows only its own records. */
  readonly follow: (reachedMs: number) => void;
}

/** The time of a node, or of the nodes of one operator, such as both sides of a join. */
export interface NodeTime {
  readonly name: string;
  readonly origins: Set<TimeOrigin>;
  /** Those among its ancestors. */
  readonly holders: Set<Holder>;
  /** The topics between it and its origins, in a task that runs a whole topology. */
  readonly internalTopics: Set<string>;
  readonly listeners: TimeListener[];
  /** Its own if it has holders and uses time; otherwise the task's. */
  clock: EventClock;
  /** It or a descendant emits results when time passes. Any other operator would only drop more records as late. */
  hasTimers: boolean;
}

interface TimeOptions {
  /** Time also passes through the topics that the task writes and then reads. */
  readonly isWholeTopology: boolean;
  /** If false, each operator follows only its own records, and none waits for a holder. */
  readonly passesTime: boolean;
}

export class TimeGraph {
  /** Parents first. */
  readonly times: NodeTime[] = [];
  readonly holders = new Map<string, Holder>();
  readonly origins = new Map<string, TimeOrigin>();
  /** The time that the idle timeout has reached, which counts for every origin (ST8). */
  idleMs = -1;
  readonly #byNode = new Map<string, NodeTime>();
  readonly #byStore = new Map<string, NodeTime>();
  readonly #passesTime: boolean;
  readonly #clock: EventClock;

  constructor({ nodes, stores }: Subtopology, clock: EventClock, { isWholeTopology, passesTime }: TimeOptions) {
    this.#clock = clock;
    this.#passesTime = passesTime;
    const parents = parentsOf(nodes, isWholeTopology);
    const timedStores = new Set(
      stores.flatMap(({ definition }) => (expiresByTime(definition.kind) ? definition.name : [])),
    );
    const groups = Map.groupBy(nodes, (node) => (node.kind === "processor" ? node.timeGroup : undefined) ?? node.name);
    for (const [name, members] of groups) {
      const time = this.#addTime(
        name,
        members,
        members.flatMap((member) => parents.get(member.name) ?? []),
      );
      const ownStores = members
        .flatMap(storesOf)
        .filter((store) => timedStores.has(store) && !this.#byStore.has(store));
      for (const store of ownStores) this.#byStore.set(store, time);
      if (time.holders.size > 0 && (ownStores.length > 0 || members.some(holdsRecords))) time.clock = clock.child();
    }
    const withTimers = new Set(nodes.filter((node) => passesTime && holdsRecords(node)).map(({ name }) => name));
    for (const node of nodes.toReversed()) {
      if (!withTimers.has(node.name)) continue;
      this.of(node.name).hasTimers = true;
      for (const parent of parents.get(node.name) ?? []) withTimers.add(parent.name);
    }
  }

  of(node: string): NodeTime {
    return this.#byNode.get(node)!;
  }

  clockOfStore(store: string): EventClock {
    return this.#byStore.get(store)?.clock ?? this.#clock;
  }

  /** The times that have their own clock, with its name in the commit metadata. */
  ownClocks(): (readonly [key: string, clock: EventClock])[] {
    return this.times.flatMap(({ name, clock }) => (clock === this.#clock ? [] : [[clockKey(name), clock] as const]));
  }

  #addTime(name: string, members: readonly NodePlan[], parents: readonly NodePlan[]): NodeTime {
    const time: NodeTime = {
      name,
      origins: new Set(),
      holders: new Set(),
      internalTopics: new Set(),
      listeners: [],
      clock: this.#clock,
      hasTimers: false,
    };
    for (const parent of parents) if (!members.includes(parent)) this.#inherit(time, parent);
    for (const node of members) {
      this.#byNode.set(node.name, time);
      if (node.kind === "source" || setsTimestamps(node))
        this.origins.set(node.name, new TimeOrigin(node, this.#clock));
      if (holdsRecords(node)) this.holders.set(node.name, { oldestMs: () => Infinity });
    }
    this.times.push(time);
    return time;
  }

  #inherit(time: NodeTime, parent: NodePlan): void {
    const [origin, holder] = [this.origins.get(parent.name), this.holders.get(parent.name)];
    if (origin !== undefined) time.origins.add(origin);
    // The times before it say nothing about the timestamps that it sets.
    if (setsTimestamps(parent)) return;
    if (holder !== undefined && this.#passesTime) time.holders.add(holder);
    if (parent.kind === "sink") time.internalTopics.add(parent.topic as string);
    const { origins, holders, internalTopics } = this.of(parent.name);
    for (const one of origins) time.origins.add(one);
    for (const one of holders) time.holders.add(one);
    for (const one of internalTopics) time.internalTopics.add(one);
  }
}

export function oldestHeldMs(holders: Iterable<Holder>): number {
  let oldestMs = Infinity;
  for (const holder of holders) oldestMs = Math.min(oldestMs, holder.oldestMs());
  return oldestMs;
}

export const holdsRecords = (node: NodePlan): boolean => node.kind === "processor" && node.holdsRecords === true;
const setsTimestamps = (node: NodePlan) => node.kind === "processor" && node.timeRole === "sets-timestamps";
const storesOf = (node: NodePlan) => (node.kind === "processor" ? node.stores : []);

/** A sink counts as a parent only of a source that was added after it, so a loop of topics makes no cycle. */
function parentsOf(nodes: readonly NodePlan[], isWholeTopology: boolean): Map<string, NodePlan[]> {
  const parents = new Map<string, NodePlan[]>(nodes.map(({ name }) => [name, []]));
  const sinks = new Map<unknown, NodePlan[]>();
  const sinksTo = ({ topics, timestampExtractor }: SourcePlan) =>
    timestampExtractor === null ? topics.flatMap((topic) => sinks.get(topic) ?? []) : [];
  for (const node of nodes) {
    for (const child of node.children) parents.get(child)!.push(node);
    if (!isWholeTopology) continue;
    if (node.kind === "sink") sinks.set(node.topic, [...(sinks.get(node.topic) ?? []), node]);
    else if (node.kind === "source") parents.get(node.name)!.push(...sinksTo(node));
  }
  return parents;
}
