/**
 * Chooses the groups that a periodic evaluation visits, so that its cost follows the groups in use. Offsets outlive
 * their consumers by a week, so most groups of an old cluster are dormant (PB37).
 */
import { isUnavailable, type LiveTables, nodeColumns, partitionColumns } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { GroupTracker, TrackedGroup } from "./group-tracker.ts";

/** Dormant groups per round. In a cluster with no more groups than this, none is dormant. */
export const DORMANT_PER_ROUND = 100;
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
  #version = 0;
  #clusterState = "";
  #rotatedMs: number | undefined;

  constructor(sources: ScheduleSources) {
    this.#sources = sources;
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

  /** The dormant groups for this round: those whose topics or cluster have changed, and a few others in rotation. */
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
    (isDormant ? this.#dormant : this.#active).add(group);
  }

  #noteChanges(): void {
    const { tables, engine } = this.#sources;
    const [version, stateBefore] = [this.#version, this.#clusterState];
    const unavailable = tables.snapshot("nodes", (row) => isUnavailable(nodeColumns.get(row, "state")));
    const unavailableIds = unavailable.map((row) => nodeColumns.get(row, "id")).toSorted((a, b) => a - b);
    this.#version = tables.version;
    this.#clusterState = [engine.metadataPosition().offset, this.allowsDormant, ...unavailableIds].join();
    if (this.#dormant.size === 0) return;
    const changes = tables.changesSince("partitions", version);
    if (changes === "lost" || this.#clusterState !== stateBefore) return this.rotate(Infinity);
    const topics = new Set(changes.rows.map((row) => partitionColumns.get(row, "topic")));
    if (topics.size === 0) return;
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
