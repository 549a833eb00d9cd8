/**
 * Chooses the groups that a periodic evaluation visits, so that its cost follows the groups in use. Offsets outlive
 * their consumers by a week, so most groups of an old cluster are dormant (PB37).
 */
import type { LiveTables } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { GroupInputs } from "./group-inputs.ts";
import type { GroupTracker, TrackedGroup } from "./group-tracker.ts";

/** Dormant groups per round. In a cluster with no more groups than this, none is dormant. */
const DORMANT_PER_ROUND = 100;
/** Time alone changes little, such as the age of unread records, so unaffected groups take turns at a slow pace. */
const ROTATION_GROUPS = 50;
const ROTATION_INTERVAL_MS = 60_000;

interface ScheduleSources {
  readonly groups: GroupTracker;
  readonly tables: LiveTables;
  readonly engine: Engine;
}

/** Invariant: each tracked group is in exactly one of the three sets. */
export class GroupSchedule {
  readonly #sources: ScheduleSources;
  readonly #active: Set<TrackedGroup>;
  /** Dormant groups that await a visit, in order. */
  readonly #due = new Set<TrackedGroup>();
  /** The others, least recently visited first. */
  readonly #dormant = new Set<TrackedGroup>();
  /** Includes every topic of a group in `#dormant`, so that writes to other topics cost no search. */
  readonly #dormantTopics = new Set<string>();
  readonly #inputs: GroupInputs;
  #rotatedMs: number | undefined;

  constructor(sources: ScheduleSources) {
    this.#sources = sources;
    this.#inputs = new GroupInputs(sources.tables, sources.engine);
    this.#active = new Set(sources.groups.groups());
    sources.groups.onChange((group) => {
      this.#remove(group);
      if (sources.groups.get(group.id) === group) this.#active.add(group);
    });
  }

  get allowsDormant(): boolean {
    return this.#sources.groups.size > DORMANT_PER_ROUND;
  }

  /** Every round visits these. A group becomes active with each change that its coordinator reports. */
  active(): TrackedGroup[] {
    return [...this.#active];
  }

  /** The dormant groups for this round: those whose topics or coordinators have changed, and a few in rotation. */
  due(nowMs: number, limit = DORMANT_PER_ROUND): TrackedGroup[] {
    this.#noteChanges();
    if (Math.abs(nowMs - (this.#rotatedMs ??= nowMs)) >= ROTATION_INTERVAL_MS) {
      this.#rotatedMs = nowMs;
      this.rotate(ROTATION_GROUPS);
    }
    return this.#due.values().take(limit).toArray();
  }

  /** Makes the least recently visited groups due. */
  rotate(count: number): void {
    for (const group of this.#dormant.values().take(count)) this.#makeDue(group);
  }

  visited(group: TrackedGroup, isDormant: boolean): void {
    if (!isDormant && this.#active.has(group)) return;
    this.#remove(group);
    if (!isDormant) return void this.#active.add(group);
    // The visit has seen these changes, so they must not make this group due again.
    if (this.#inputs.mayHaveChanged) this.#noteChanges();
    this.#dormant.add(group);
    for (const topic of group.commits.keys()) this.#dormantTopics.add(topic);
  }

  #noteChanges(): void {
    const topics = this.allowsDormant ? this.#inputs.takeChanged() : "all";
    if (topics === "all") {
      this.#dormantTopics.clear();
      return this.rotate(Infinity);
    }
    if (topics.isDisjointFrom(this.#dormantTopics)) return;
    for (const topic of topics) this.#dormantTopics.delete(topic);
    for (const group of this.#dormant)
      for (const topic of group.commits.keys()) if (topics.has(topic)) this.#makeDue(group);
  }

  #makeDue(group: TrackedGroup): void {
    this.#dormant.delete(group);
    this.#due.add(group);
  }

  #remove(group: TrackedGroup): void {
    this.#active.delete(group);
    this.#due.delete(group);
    this.#dormant.delete(group);
  }
}
