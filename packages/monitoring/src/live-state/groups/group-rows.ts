/**
 * Rows of `groups`, `group:ID` and a topic's groups, combining coordinator reports with partition end offsets. The list
 * is rebuilt once per second and when a group changes; a group's partitions only while its view is open.
 */
import { setTimeout as delay } from "node:timers/promises";
import {
  isLeftOver,
  isRebalancing,
  groupColumns,
  groupPartitionColumns,
  groupPartitionKey,
  LAG_SAMPLE_MS,
  LAG_SAMPLES,
  type LiveTables,
  partitionOfGroup,
  type ViewSpec,
  type GroupLagSample,
} from "@vitrine/api";
import {
  isInFuture,
  awaitedTopics,
  type ContainedErrors,
  nextUnreadOffset,
  type NodeId,
  partitionKey,
} from "@vitrine/core";
import { secondsSince } from "@vitrine/operations";
import type { AppendTimes } from "./append-times.ts";
import { ConsistentOffsets } from "./consistent-offsets.ts";
import type { GroupTracker, TrackedCommit, TrackedGroup } from "./group-tracker.ts";
import {
  type GroupRead,
  groupReads,
  groupsByTopic,
  hasMoved,
  type TopicGroups,
  type TopicProgress,
} from "./group-reads.ts";
import type { GroupSchedule } from "./group-schedule.ts";
import { type GroupSummary, type GroupSummaryParts, infoOf, noGroup, summarize } from "./group-summary.ts";
import { LagSamples } from "./lag-samples.ts";
import { type Assignment, type LagSample, type LagTrend, measureTrend, noTrend } from "./lag-trend.ts";
import type { MemberFetches } from "./member-fetches.ts";
import { mayBeMarkers, partitionFields, type PartitionProgress } from "./partition-progress.ts";
import { type RowQuery, WaitingTimes } from "./waiting-times.ts";

export interface GroupRowsParts extends GroupSummaryParts {
  readonly tables: LiveTables;
  readonly tracker: GroupTracker;
  readonly schedule: GroupSchedule;
  readonly fetches: MemberFetches;
  readonly appendTimes: AppendTimes;
  /** The time since each broker's last report. */
  readonly ages: () => ReadonlyMap<NodeId, number>;
  readonly errors: ContainedErrors;
  readonly leaderOf: (topic: string, partition: number) => NodeId;
  readonly isBehindGateway: boolean;
}

interface GroupPartition {
  readonly group: TrackedGroup;
  readonly topic: string;
  readonly partition: number;
  readonly commit: TrackedCommit | null;
  readonly owner: PartitionProgress["owner"];
  readonly isUnsubscribed: boolean;
  readonly nowMs: number;
}

/**
 * The update interval without viewers, as needed for lag samples. A round over 40,000 partitions costs 0.13 CPU
 * seconds.
 */
const UNWATCHED_MS = 5_000;
/** A snapshot waits this long for the leaders, then shows the offsets as they are. */
const GATHER_MS = 1_000;
/** A group is sampled for as long as its chart shows any activity. */
const DORMANT_AFTER_MS = LAG_SAMPLES * LAG_SAMPLE_MS;
/** Dormant groups per round while a list is open. */
const VIEWED_DORMANT_PER_ROUND = 1_000;
const NO_TOPICS: ReadonlySet<string> = new Set();

export class GroupRows {
  readonly #parts: GroupRowsParts;
  readonly #consistentOffsets = new ConsistentOffsets();
  readonly #samples = new LagSamples();
  readonly #times: WaitingTimes;
  readonly #history = new Map<string, GroupLagSample[]>();
  readonly #shown = new Set<string>();
  /** The number of viewers of each `group:ID` view. */
  readonly #watched = new Map<string, number>();
  readonly #reads = new Map<string, readonly TopicProgress[]>();
  /** When each group that is not dormant last had members or moved an offset. */
  readonly #activeMs = new Map<string, number>();
  #hasNewReads = false;
  #readsUsedMs = -Infinity;
  #listWatchers = 0;
  #topics = new Map<string, TopicGroups>();
  #ages: { readonly atMs: number; readonly byNode: ReadonlyMap<NodeId, number> } | undefined;
  #sampledMs = 0;
  #roundMs = 0;

  constructor(parts: GroupRowsParts) {
    this.#parts = parts;
    this.#times = new WaitingTimes(parts.ends);
  }

  /** Registers a viewer, and returns a function that removes it. */
  watch(view: ViewSpec, nowMs: number): () => void {
    if (view.kind === "groups" || view.kind === "topics") {
      this.#listWatchers++;
      return () => {
        this.#listWatchers--;
      };
    }
    if (view.kind !== "group") return () => {};
    const { group } = view;
    this.#watched.set(group, (this.#watched.get(group) ?? 0) + 1);
    this.#showOne(group, nowMs);
    return () => {
      const left = (this.#watched.get(group) ?? 1) - 1;
      if (left > 0) this.#watched.set(group, left);
      else this.#hide(group);
    };
  }

  /** Computed with the group's row, so a request adds no round. A caller that polls counts as a viewer. */
  readsOf(id: string, nowMs: number): readonly GroupRead[] {
    this.#readsUsedMs = nowMs;
    return this.#reads.get(id) ?? [];
  }

  topicGroups(topic: string): TopicGroups {
    return this.#topics.get(topic) ?? { groups: 0, lag: null };
  }

  /** Updates the groups that have changed. */
  refresh(nowMs: number): void {
    // A new group with a deleted group's id would otherwise seem to have been rewound.
    const deleted = this.#parts.tracker.takeDeleted();
    if (deleted.size > 0) this.#samples.forgetGroups(deleted);
    for (const id of deleted) this.#forget(id);
    for (const id of this.#parts.tracker.takeChanged()) this.#contained(id, () => this.#showOne(id, nowMs));
  }

  /**
   * Updates and samples the groups, and fetches missing data, every second or less often without viewers. Returns the
   * topics whose group columns changed.
   */
  second(nowMs: number): ReadonlySet<string> {
    if (isInFuture(this.#roundMs, nowMs)) this.#forgetTimes();
    this.refresh(nowMs);
    const isWatched = this.#listWatchers > 0 || this.#watched.size > 0 || nowMs - this.#readsUsedMs < UNWATCHED_MS;
    const { schedule } = this.#parts;
    const isListViewed = this.#listWatchers > 0;
    if (isListViewed) schedule.rotate(VIEWED_DORMANT_PER_ROUND);
    const dormant = schedule.due(nowMs, isListViewed ? VIEWED_DORMANT_PER_ROUND : undefined);
    const isRound = isWatched || nowMs - this.#roundMs >= UNWATCHED_MS;
    if (isRound) this.#roundMs = nowMs;
    const sample = isRound && nowMs - this.#sampledMs >= LAG_SAMPLE_MS;
    if (sample) this.#sampledMs = nowMs;
    const keys = new Set<string>();
    const queries: RowQuery[] = [];
    const unknown = new Map<string, Set<number>>();
    const show = (group: TrackedGroup) => {
      const progress = this.#groupProgress(group, nowMs);
      const summary = this.#showGroup(group, progress, nowMs);
      const { fields } = summary;
      const isViewed = isListViewed || this.#watched.has(group.id);
      for (const at of progress) {
        const key = groupPartitionKey(at.topic, at.partition, group.id);
        keys.add(key);
        if (isViewed && at.end === null) unknown.set(at.topic, (unknown.get(at.topic) ?? new Set()).add(at.partition));
        if ((isViewed || mayBeMarkers(at)) && (at.backlog ?? 0) > 0 && at.waitingFrom !== null)
          queries.push({ key, topic: at.topic, partition: at.partition, offset: at.waitingFrom });
      }
      if (sample && !this.#isDormant(group))
        this.#remember(group.id, [nowMs, fields.lag, fields.lag_s, fields.behind_s]);
      if (this.#watched.has(group.id)) this.#showPartitions(group, progress, summary);
    };
    for (const group of isRound ? [...schedule.active(), ...dormant] : dormant)
      this.#contained(group.id, () => show(group));
    if (unknown.size > 0 || queries.length > 0) void this.#times.fetchMissing(unknown, queries, nowMs);
    if (!isRound) return NO_TOPICS;
    this.#consistentOffsets.retainOnly(keys);
    this.#samples.retainOnly(keys);
    this.#times.retainOnly(keys);
    this.#parts.appendTimes.sweep(nowMs);
    if (sample) this.#forgetMissing(nowMs);
    return this.#hasNewReads ? this.#updateTopics() : NO_TOPICS;
  }

  /** Checks the small lags of one group, or of all, before a one-time snapshot: it cannot wait for the next round. */
  async gathered(id: string | null, nowMs: () => number): Promise<void> {
    const { tracker, schedule, ends } = this.#parts;
    for (const group of id === null ? schedule.due(nowMs(), Infinity) : [])
      this.#contained(group.id, () => this.#showOne(group.id, nowMs()));
    const groups = [...tracker.groups()].filter((group) => id === null || group.id === id);
    const queries = groups
      .flatMap((group) => this.#groupProgress(group, nowMs()).filter(mayBeMarkers))
      .map(({ topic, partition, waitingFrom }) => ({ topic, partition, offset: waitingFrom ?? 0 }));
    if (queries.length === 0) return;
    await Promise.race([ends.readTimes(queries), delay(GATHER_MS, undefined, { ref: false })]);
    for (const group of groups) this.#contained(group.id, () => this.#showOne(group.id, nowMs()));
  }

  /** An error in one group must not affect the others. */
  #contained(id: string, show: () => void): void {
    this.#parts.errors.run("view", `group ${id}`, show);
  }

  #updateTopics(): ReadonlySet<string> {
    this.#hasNewReads = false;
    const now = groupsByTopic(this.#reads.values());
    const changed = new Set<string>();
    for (const name of new Set([...now.keys(), ...this.#topics.keys()])) {
      const [before, after] = [this.#topics.get(name), now.get(name)];
      if (before?.groups !== after?.groups || before?.lag !== after?.lag) changed.add(name);
    }
    this.#topics = now;
    return changed;
  }

  #remember(id: string, sample: GroupLagSample): void {
    const samples = this.#history.get(id) ?? [];
    samples.push(sample);
    if (samples.length > LAG_SAMPLES) samples.shift();
    this.#history.set(id, samples);
  }

  #showOne(id: string, nowMs: number): void {
    const group = this.#parts.tracker.get(id);
    if (group === undefined) {
      this.#parts.tables.remove("groups", id);
      // Unless it was deleted, it is moving to another coordinator, and its chart continues when that reports it.
      this.#reads.delete(id);
      this.#hasNewReads = true;
      this.#clearPartitions(id, new Set());
      if (this.#watched.has(id)) this.#parts.tables.setInfo(`group:${id}`, noGroup(id));
      return;
    }
    const progress = this.#groupProgress(group, nowMs);
    const summary = this.#showGroup(group, progress, nowMs);
    if (this.#watched.has(id)) this.#showPartitions(group, progress, summary);
  }

  /** The clock has been set back, so no earlier sample can be compared with a new one (PB112). */
  #forgetTimes(): void {
    this.#roundMs = this.#sampledMs = this.#readsUsedMs = 0;
    for (const dated of [this.#history, this.#activeMs, this.#parts.appendTimes]) dated.clear();
    for (const dated of [this.#consistentOffsets, this.#samples, this.#times]) dated.retainOnly(new Set());
  }

  #forget(id: string): void {
    for (const byGroup of [this.#history, this.#activeMs, this.#reads]) byGroup.delete(id);
  }

  /** A group that no coordinator reports is forgotten once its chart would be empty. */
  #forgetMissing(nowMs: number): void {
    for (const id of new Set([...this.#history.keys(), ...this.#activeMs.keys()])) {
      const lastMs = this.#history.get(id)?.at(-1)?.[0] ?? this.#activeMs.get(id)!;
      if (nowMs - lastMs >= DORMANT_AFTER_MS && this.#parts.tracker.get(id) === undefined) this.#forget(id);
    }
  }

  #hide(id: string): void {
    this.#watched.delete(id);
    this.#clearPartitions(id, new Set());
    this.#parts.tables.removeInfo(`group:${id}`);
  }

  /** A dormant group has no samples, because its status follows from its current offsets. */
  #isDormant({ id }: TrackedGroup): boolean {
    return this.#parts.schedule.allowsDormant && !this.#activeMs.has(id) && !this.#watched.has(id);
  }

  #noteActivity(group: TrackedGroup, nowMs: number): void {
    const { id, members, fields } = group;
    if (members.length > 0 || isRebalancing(fields.state) || hasMoved(group, this.#reads.get(id) ?? []))
      this.#activeMs.set(id, nowMs);
    else if (nowMs - (this.#activeMs.get(id) ?? nowMs) >= DORMANT_AFTER_MS) this.#activeMs.delete(id);
  }

  #groupProgress(group: TrackedGroup, nowMs: number): PartitionProgress[] {
    this.#noteActivity(group, nowMs);
    const owners = new Map<string, { member_id: string; client_id: string }>();
    const progress: PartitionProgress[] = [];
    for (const member of group.members) {
      for (const [topic, partitions] of Object.entries(member.assigned))
        for (const partition of partitions) owners.set(partitionKey(topic, partition), member);
    }
    const add = (topic: string, partition: number, commit: TrackedCommit | null, isUnsubscribed = false) => {
      const owner = owners.get(partitionKey(topic, partition)) ?? null;
      owners.delete(partitionKey(topic, partition));
      progress.push(this.#partitionProgress({ group, topic, partition, commit, owner, isUnsubscribed, nowMs }));
    };
    for (const [topic, commits] of group.commits) {
      const isUnsubscribed = isLeftOver(group.members, topic);
      for (const [partition, commit] of commits) add(topic, partition, commit, isUnsubscribed);
    }
    const { protocol_type: protocolType, state } = group.fields;
    for (const topic of awaitedTopics({ protocolType, state }, group.members, new Set(progress.map((at) => at.topic))))
      for (const partition of this.#parts.ends.unreadPartitions(topic, group.commits.get(topic)))
        add(topic, partition, null);
    for (const key of owners.keys()) {
      const slash = key.lastIndexOf("/");
      add(key.slice(0, slash), Number(key.slice(slash + 1)), null);
    }
    return progress;
  }

  /** A leader whose reports do not arrive still accepts writes, so its end offset holds only for its last report. */
  #endSeenMs({ topic, partition, nowMs }: { topic: string; partition: number; nowMs: number }): number {
    if (this.#ages?.atMs !== nowMs) this.#ages = { atMs: nowMs, byNode: this.#parts.ages() };
    return nowMs - this.#parts.ends.ageMsOf(topic, partition, this.#ages.byNode);
  }

  #partitionProgress(at: GroupPartition): PartitionProgress {
    const { group, topic, partition, owner, isUnsubscribed, nowMs } = at;
    const key = groupPartitionKey(topic, partition, group.id);
    const isDormant = this.#isDormant(group);
    const ends = this.#parts.ends.endsOf(topic, partition);
    const { commit, bounds } = isDormant
      ? { commit: at.commit, bounds: ends }
      : this.#consistentOffsets.take(key, at.commit, ends, nowMs);
    const committed = commit?.offset ?? null;
    const member = owner?.member_id ?? "";
    const position = committed ?? this.#parts.fetches.of(group.id, { topic, partition, member })?.start ?? null;
    const lag = this.#parts.ends.lagOf(at, position, bounds);
    const waitingFrom = nextUnreadOffset(position, bounds);
    const query = { key, topic, partition, offset: waitingFrom ?? 0 };
    const backlog = lag && this.#parts.ends.hasOnlyAborted(query, bounds) ? 0 : lag;
    // After an offset out of range, KafkaJS commits -2. Like -1, that is no position, so neither is behind the other.
    const sample = { atMs: nowMs, committed: Math.max(-1, committed ?? -1), lag: backlog ?? 0 };
    const pastEnd = this.#pastEnd(at, committed, bounds.end);
    // Such an offset is no position in this log, so neither the jump to it nor the return from it is progress.
    if (pastEnd) this.#samples.restart(key);
    const trend = lag === null || pastEnd ? noTrend(assignmentOf(at)) : this.#sampledTrend(at, key, sample);
    if (backlog === 0 && !isDormant) this.#times.markCaughtUp(key, nowMs);
    const time = backlog ? this.#times.timeOf(query, nowMs) : undefined;
    const lagS = backlog === 0 ? 0 : time === undefined || time === null ? null : secondsSince(time, nowMs);
    const { appendTimes } = this.#parts;
    if (!isDormant && ends.end !== null) appendTimes.note(topic, partition, ends.end, this.#endSeenMs(at));
    const behindS = lagS && appendTimes.timeLagS(query, lagS, owner !== null, nowMs);
    const lags = { lag, backlog, lagS, behindS };
    return {
      topic,
      partition,
      commit,
      owner,
      ...bounds,
      ...lags,
      waitingFrom,
      trend,
      pastEnd,
      isLeftOver: isUnsubscribed,
    };
  }

  /** The end offset of a partition without a leader may be outdated, so no commit is past it. */
  #pastEnd({ topic, partition }: GroupPartition, committed: number | null, end: number | null) {
    if (committed === null || end === null || committed <= end) return null;
    return this.#parts.leaderOf(topic, partition) >= 0 ? { committed, end } : null;
  }

  #sampledTrend(at: GroupPartition, key: string, sample: LagSample): LagTrend {
    const { group, topic, partition } = at;
    if (this.#isDormant(group)) return measureTrend([sample], "unassigned");
    const topicId = this.#parts.ends.topicIdOf(topic);
    const reads = group.members.length === 0 ? this.#reads.get(group.id) : undefined;
    const before = reads?.find((read) => read.topic === topic)?.commits?.get(partition);
    if (before && before.offset > sample.committed)
      this.#samples.startAt(key, { ...sample, committed: before.offset }, topicId);
    return this.#samples.measure(key, sample, assignmentOf(at), topicId);
  }

  #showGroup(group: TrackedGroup, progress: readonly PartitionProgress[], nowMs: number): GroupSummary {
    const summary = summarize(this.#parts, group, progress, nowMs);
    const { fields } = summary;
    this.#parts.tables.set("groups", group.id, groupColumns.row(fields));
    this.#reads.set(group.id, groupReads(group, progress));
    this.#hasNewReads = true;
    const isDormant = this.#isDormant(group);
    if (isDormant) this.#history.delete(group.id);
    // After a start or a failover, the row is completed at once and not in its turn.
    const awaitsReport =
      fields.coordinator < 0 || (!this.#parts.isBehindGateway && progress.some(({ end }) => end === null));
    this.#parts.schedule.visited(group, isDormant && !awaitsReport);
    return summary;
  }

  #showPartitions(group: TrackedGroup, progress: readonly PartitionProgress[], summary: GroupSummary): void {
    const { tables, leaderOf } = this.#parts;
    const retained = new Set<string>();
    for (const [index, at] of progress.entries()) {
      const key = groupPartitionKey(at.topic, at.partition, group.id);
      retained.add(key);
      this.#shown.add(key);
      const fields = partitionFields(at, summary.statuses[index]!, leaderOf(at.topic, at.partition));
      tables.set("group_partitions", key, groupPartitionColumns.row(fields));
    }
    this.#clearPartitions(group.id, retained);
    tables.setInfo(`group:${group.id}`, infoOf(group, summary.fields, this.#history.get(group.id) ?? []));
  }

  #clearPartitions(id: string, retained: ReadonlySet<string>): void {
    for (const key of this.#shown) {
      if (retained.has(key) || partitionOfGroup(key, id) === null) continue;
      this.#shown.delete(key);
      this.#parts.tables.remove("group_partitions", key);
    }
  }
}

function assignmentOf({ group, owner }: GroupPartition): Assignment {
  if (owner !== null) return "member";
  return isRebalancing(group.fields.state) ? "changing" : "unassigned";
}
