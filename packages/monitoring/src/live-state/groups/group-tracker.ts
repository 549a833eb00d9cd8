import {
  commitColumns,
  coordinatedColumns,
  type CoordinatedFields,
  coordinatorColumns,
  type GroupMemberInfo,
  type LiveTables,
  type Row,
} from "@vitrine/api";
import { type NodeId, SmallMap } from "@vitrine/core";

/** A group's committed offset in one partition. */
export interface TrackedCommit {
  readonly offset: number;
  /** 0 if unknown. */
  readonly commitMs: number;
  readonly metadata: string;
}

/** A group as last reported by its coordinator. */
export interface TrackedGroup {
  readonly id: string;
  fields: CoordinatedFields;
  members: readonly GroupMemberInfo[];
  /** The reporting broker. */
  node: NodeId;
  /** When it was last polled. Absent if its coordinator pushes changes. */
  polledMs?: number;
  /** Commits by topic and partition. */
  readonly commits: SmallMap<string, ReadonlyMap<number, TrackedCommit>>;
}

interface Coordinator {
  readonly node: NodeId;
  readonly epoch: number;
}

/** Groups beyond this limit are not shown. */
const GROUPS_MAX = 20_000;
/** Most groups of an old cluster are empty, and share this list. */
const NONE: readonly never[] = [];

/**
 * The cluster's groups as reported by their coordinators. If two coordinators report the same `__consumer_offsets`
 * partition, the later leader epoch wins, regardless of arrival order. Once a coordinator has loaded, groups it does
 * not report do not exist. A failed coordinator's last report remains until its successor reports.
 */
export class GroupTracker {
  readonly #groups = new Map<string, TrackedGroup>();
  readonly #coordinators = new Map<number, Coordinator>();
  readonly #changed = new Set<string>();
  readonly #deleted = new Set<string>();
  readonly #listeners: ((group: TrackedGroup) => void)[] = [];
  readonly #assignedMs = new WeakMap<GroupMemberInfo, number | null>();
  #isPaused = false;

  get size(): number {
    return this.#groups.size;
  }

  /** Reports each group after its coordinator has added, changed or removed it. */
  onChange(listener: (group: TrackedGroup) => void): void {
    this.#listeners.push(listener);
  }

  groups(): Iterable<TrackedGroup> {
    return this.#groups.values();
  }

  get(id: string): TrackedGroup | undefined {
    return this.#groups.get(id);
  }

  /** When a member was first part of a stable group, according to its coordinator. */
  assignedMs(member: GroupMemberInfo): number | null {
    return this.#assignedMs.get(member) ?? null;
  }

  /** Ids of the groups added, changed or removed since the last call. */
  takeChanged(): ReadonlySet<string> {
    const changed = new Set(this.#changed);
    this.#changed.clear();
    return changed;
  }

  /** Ids of the groups deleted since the last call, even if they exist again. A coordinator change deletes none. */
  takeDeleted(): ReadonlySet<string> {
    const deleted = new Set(this.#deleted);
    this.#deleted.clear();
    return deleted;
  }

  /** For a change that is not in the coordinator's report. */
  markChanged(id: string): void {
    this.#changed.add(id);
  }

  /** Ignores all rows until `resume`. Call it before the first one. */
  pause(): void {
    this.#isPaused = true;
  }

  /** Catches up with the tables of the only broker that reports. */
  resume(node: NodeId, tables: LiveTables): void {
    this.#isPaused = false;
    for (const table of ["coordinators", "coordinated", "commits"] as const)
      for (const row of tables.rows(table)) this.take(node, table, row);
  }

  /** Applies a row of a broker's `coordinators`, `coordinated` or `commits` table. */
  take(node: NodeId, table: string, row: Row): void {
    if (this.#isPaused) return;
    if (table === "coordinators") this.#takeCoordinator(node, row);
    else if (table === "coordinated") this.#takeGroup(node, row);
    else if (table === "commits") this.#takeCommits(row);
  }

  /** Applies a row removal, but only if the broker is still the coordinator. Otherwise the group has just moved. */
  gone(node: NodeId, table: string, key: string): void {
    if (table === "coordinators") {
      const partition = Number(key);
      if (this.#coordinators.get(partition)?.node === node) this.#coordinators.delete(partition);
    } else if (table === "coordinated") {
      const group = this.#groups.get(key);
      if (group !== undefined && this.#isCoordinatedBy(group, node)) this.#delete(group);
    } else if (table === "commits") {
      const slash = key.indexOf("/");
      const group = this.#groups.get(key.slice(slash + 1));
      if (group === undefined || !this.#isCoordinatedBy(group, node)) return;
      group.commits.delete(key.slice(0, slash));
      this.#noteChange(group);
    }
  }

  /**
   * Call before the rows of a broker's snapshot. A broker that has restarted reports no groups until it has loaded
   * their partitions, which must not read as if it had deleted them.
   */
  retainCoordinators(node: NodeId, loaded: ReadonlySet<number>): void {
    for (const [partition, coordinator] of this.#coordinators)
      if (coordinator.node === node && !loaded.has(partition)) this.#coordinators.delete(partition);
  }

  /** After a broker's snapshot, removes the groups of its partitions that the snapshot did not include. */
  applySnapshot(node: NodeId, named: ReadonlySet<string>): void {
    for (const group of this.#groups.values()) {
      if (!named.has(group.id) && this.#isCoordinatedBy(group, node)) this.#delete(group);
    }
  }

  #isCoordinatedBy(group: TrackedGroup, node: NodeId): boolean {
    return this.#coordinators.get(group.fields.coordinator_partition)?.node === node;
  }

  #takeCoordinator(node: NodeId, row: Row): void {
    const { partition, epoch } = coordinatorColumns.fields(row);
    const known = this.#coordinators.get(partition);
    if (known !== undefined && known.epoch > epoch) return;
    this.#coordinators.set(partition, { node, epoch });
    if (known !== undefined && known.epoch === epoch && known.node === node) return;
    for (const group of this.#groups.values()) {
      const { coordinator_partition, coordinator_epoch } = group.fields;
      if (coordinator_partition === partition && coordinator_epoch < epoch) this.#drop(group);
    }
  }

  #takeGroup(node: NodeId, row: Row): void {
    const fields = { ...coordinatedColumns.fields(row) };
    const known = this.#groups.get(fields.group);
    if (known !== undefined && known.fields.coordinator_epoch > fields.coordinator_epoch) return;
    if (fields.last_topics.length === 0) fields.last_topics = NONE;
    const members = fields.members === "[]" ? NONE : (JSON.parse(fields.members) as GroupMemberInfo[]);
    const before = new Map(known?.members.map((member) => [member.member_id, this.assignedMs(member)]));
    for (const member of members) {
      const sinceMs = fields.state === "Stable" ? fields.state_since : null;
      this.#assignedMs.set(member, before.get(member.member_id) ?? sinceMs);
    }
    if (known === undefined) {
      if (this.#groups.size >= GROUPS_MAX) return;
      this.#groups.set(fields.group, { id: fields.group, fields, members, node, commits: new SmallMap() });
    } else Object.assign(known, { fields, members, node });
    this.#noteChange(this.#groups.get(fields.group)!);
  }

  #takeCommits(row: Row): void {
    const fields = commitColumns.fields(row);
    const group = this.#groups.get(fields.group);
    if (group === undefined || group.fields.coordinator_epoch > fields.coordinator_epoch) return;
    const commits = new SmallMap<number, TrackedCommit>();
    fields.partitions.forEach((partition, index) =>
      commits.set(partition, {
        offset: fields.offsets[index]!,
        commitMs: fields.commit_ts[index]!,
        metadata: fields.metadata[index]!,
      }),
    );
    group.commits.set(fields.topic, commits);
    this.#noteChange(group);
  }

  #delete(group: TrackedGroup): void {
    this.#deleted.add(group.id);
    this.#drop(group);
  }

  #drop(group: TrackedGroup): void {
    this.#groups.delete(group.id);
    this.#noteChange(group);
  }

  #noteChange(group: TrackedGroup): void {
    this.#changed.add(group.id);
    for (const listener of this.#listeners) listener(group);
  }
}
