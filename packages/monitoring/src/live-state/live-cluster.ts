import {
  type Compaction,
  LiveTables,
  type LiveEvent,
  type ProcessRow,
  type ReplicaDamage,
  type ViewSpec,
} from "@vitrine/api";
import { ContainedErrors, type FaultPoint, type NodeId } from "@vitrine/core";
import type { Engine, PastCluster } from "@vitrine/kafka-client/engine";
import { GroupTimes } from "@vitrine/operations";
import type { MetricHistory } from "./charts/metric-history.ts";
import { ClusterSummary } from "./cluster-summary.ts";
import { topicCompaction } from "./topics/compaction-rows.ts";
import { topicDamage } from "./topics/damage-rows.ts";
import { lastWriteOf } from "./topics/last-writes.ts";
import { DiscardEvents } from "./events/discard-events.ts";
import { EventRing, type RingEntry } from "./events/event-ring.ts";
import { FailoverTracker } from "./events/failover-tracker.ts";
import { AppendTimes } from "./groups/append-times.ts";
import { reachableCoordinator } from "./groups/group-summary.ts";
import { GroupTracker } from "./groups/group-tracker.ts";
import { GroupEnds } from "./groups/group-ends.ts";
import type { GroupRead } from "./groups/group-reads.ts";
import { GroupRows } from "./groups/group-rows.ts";
import { GroupSchedule } from "./groups/group-schedule.ts";
import { MemberFetches } from "./groups/member-fetches.ts";
import type { LiveClusterOptions, PositionFeed } from "./live-cluster-options.ts";
import { MetadataPacer } from "./metadata-pacer.ts";
import { MetadataRows } from "./metadata-rows.ts";
import { NodeTracker } from "./nodes/node-tracker.ts";
import { PartitionTracker } from "./topics/partition-tracker.ts";
import { PartitionSums } from "./topics/partition-sums.ts";
import { ProcessStates } from "./nodes/process-states.ts";
import { QuorumTracker } from "./nodes/quorum-tracker.ts";
import { QuorumWatch } from "./nodes/quorum-watch.ts";
import type { LiveSource, ProblemSource } from "./source.ts";
import { topicRates, TopicRows } from "./topics/topic-rows.ts";
import { TransactionRows } from "./producers/transaction-rows.ts";
import { everySecond } from "./every-second.ts";
import { WakeUps } from "./wake-ups.ts";
import { Disruptions } from "./nodes/disruptions.ts";
import { ClientErrorRows } from "./nodes/client-error-rows.ts";

/** Readers of the tables get one to two times this long to learn of a removed row, or else take a snapshot. */
const TOMBSTONE_SECONDS = 60;
/** The gateway samples between the brokers' reports, so that each sample includes exactly one from each. */
const GATEWAY_OFFSET_MS = 500;

/**
 * The cluster's live state in this process: the trackers that assemble rows, the event ring and the aggregates.
 * Metadata and events come directly from this process's engine, positions from a feed, and process states from the
 * supervisor.
 */
export class LiveCluster implements LiveSource {
  readonly #changeListeners = new Set<(isSecond: boolean) => void>();
  readonly tables = new LiveTables({ onChange: () => this.markChanged() });
  readonly events: EventRing;
  readonly partitions = new PartitionTracker(this.tables);
  readonly nodes: NodeTracker;
  readonly quorum = new QuorumTracker(this.tables, () => this.engine.membership?.removedBrokers() ?? []);
  readonly groups = new GroupTracker();
  readonly groupTimes: GroupTimes;
  readonly fetches: MemberFetches = new MemberFetches(this);
  readonly appendTimes = new AppendTimes();
  readonly clientErrors = new ClientErrorRows();
  readonly disruptions = new Disruptions();
  readonly ownExits = () => this.#options.exits?.() ?? [];
  readonly errors: ContainedErrors;
  readonly selfId: NodeId | null;
  readonly minutes: MetricHistory | null;
  readonly engine: Engine;
  problems: ProblemSource | null = null;
  readonly #options: LiveClusterOptions;
  readonly #metadata: MetadataRows;
  readonly #pacer: MetadataPacer;
  readonly #sums = new PartitionSums(this.tables);
  readonly #topicRows: TopicRows;
  readonly #groupRows: GroupRows;
  readonly #transactionRows: TransactionRows;
  readonly #summary: ClusterSummary;
  readonly #failovers: FailoverTracker;
  readonly #discards: DiscardEvents;
  readonly #processes = new ProcessStates();
  readonly wakeUps = new WakeUps();
  readonly #quorumWatch = new QuorumWatch();
  readonly #nowMs: () => number;
  readonly #listeners = new Set<() => void>();
  #feed: PositionFeed | null = null;
  #seconds = 0;
  #summaryDirty = true;
  #caughtUp = false;
  #isResting: boolean;
  #stop: (() => void) | null = null;

  constructor(options: LiveClusterOptions) {
    const { engine } = options;
    this.#options = options;
    this.engine = engine;
    this.#isResting = options.isLazy === true;
    if (this.#isResting) this.groups.pause();
    this.nodes = new NodeTracker(this.tables, { knowsSince: options.isPast !== true });
    this.#nowMs = options.nowMs ?? Date.now;
    this.errors = options.errors ?? new ContainedErrors({ nowMs: () => performance.now() });
    this.selfId = engine.selfId;
    this.minutes = options.minutes ?? null;
    this.events = new EventRing({ run: options.run, position: engine.metadataPosition() });
    const { partitions, nodes, tables } = this;
    const voters = options.voters ?? (() => nodes.controllers());
    const hasQuorum = (nowMs: number) =>
      this.#quorumWatch.evaluate(
        nowMs - this.wakeUps.pausedMs(),
        engine.hasQuorum() || engine.isQuorumUnknown(),
        voters().map((id) => nodes.stateOf(id)),
        this.wakeUps.awakeMs,
      );
    const onlyLedBy = this.#isResting ? engine.selfId : null;
    this.#metadata = new MetadataRows({ engine, partitions, nodes, hasQuorum, onlyLedBy });
    this.#pacer = new MetadataPacer({
      metadata: this.#metadata,
      applyMetadata: () => this.applyMetadata(),
      onSlice: () => this.#onSlice(),
      isStarted: () => this.#stop !== null,
      contained: (update) => this.#part("metadata", update),
    });
    this.groupTimes = new GroupTimes(engine);
    this.#groupRows = new GroupRows({
      tables,
      healthOf: (group) => (options.isLazy ? undefined : this.problems?.healthOf(group)),
      isBehindGateway: options.isLazy === true,
      tracker: this.groups,
      fetches: this.fetches,
      appendTimes: this.appendTimes,
      ages: () => this.ages(),
      schedule: new GroupSchedule(this),
      errors: this.errors,
      ends: new GroupEnds(engine, tables, this.groupTimes),
      coordinatorOf: (partition, reporter) => reachableCoordinator(this, partition, reporter),
      leaderOf: (topic, partition) => engine.topic(topic)?.partitions[partition]?.leader ?? -1,
    });
    this.#transactionRows = new TransactionRows({ engine, tables, errors: this.errors });
    const sums = this.#sums;
    this.#topicRows = new TopicRows(engine, tables, sums, (topic) => this.#groupRows.topicGroups(topic));
    this.#failovers = new FailoverTracker(engine, (id) => nodes.stateOf(id));
    this.#discards = new DiscardEvents(engine);
    this.#summary = new ClusterSummary({
      ...options,
      disruptions: this.disruptions,
      tables,
      sums,
      nodes,
      voters,
      hasQuorum,
      failovers: this.#failovers,
    });
    for (const node of options.nodes ?? []) this.nodes.setKnown(node, this.#nowMs());
    this.applyMetadata();
  }

  get clusterId(): string {
    return this.engine.clusterId;
  }

  past({ engine, timestampMs, hasQuorum }: PastCluster): LiveSource {
    const past = new LiveCluster({
      ...this.#options,
      minutes: null,
      isLazy: false,
      engine,
      isPast: true,
      isQuorumUnknown: hasQuorum === null,
      processControl: false,
      nowMs: () => timestampMs,
    });
    // Without a quorum no broker is fenced, so the metadata shows dead ones as online.
    if (hasQuorum === false) past.applyProcesses(this.#processes.rowsAt(timestampMs));
    return past;
  }

  /** A topic's compaction progress, from the leaders that are reporting. */
  compactionOf(topic: string): Compaction | null {
    return topicCompaction(this.tables, topic);
  }

  lastWriteOf(name: string): number | null {
    const topic = this.engine.topic(name);
    return topic === undefined ? null : lastWriteOf(this.tables, topic);
  }

  groupReads(group: string): readonly GroupRead[] {
    return this.#groupRows.readsOf(group, this.#nowMs());
  }

  trackedGroups(): GroupTracker {
    this.#wake();
    this.#part("positions", () => this.#feed?.refresh?.());
    return this.groups;
  }

  damageOf(topic: string): ReplicaDamage[] {
    return topicDamage(this.tables, topic);
  }

  /** Records per second for each non-internal topic that is being written to. */
  topicRates(): ReadonlyMap<string, number> {
    return topicRates(this.tables);
  }

  /** Includes partitions whose rows are still queued. */
  hasPartition(topic: string, partition: number): boolean {
    return this.#metadata.hasPartition(topic, partition);
  }

  /** The health status and the problems change before the request that changed a rule is answered. */
  followFaults(faults: Pick<FaultPoint, "onDisruptions">): void {
    faults.onDisruptions((disruptions, rules) => {
      this.disruptions.setOwn(disruptions, rules);
      this.markSummary();
      // This runs within the broker's turn.
      queueMicrotask(() => this.#part("problems", () => this.problems?.refresh()));
    });
  }

  setFeed(feed: PositionFeed): void {
    this.#feed = feed;
  }

  /** Follows the engine and the clock until `stop`. With `ticks: false`, the caller runs `second` itself. */
  start({ ticks = true } = {}): void {
    if (this.#stop !== null) return;
    const stopEngine = this.engine.onMetadata(() => this.#pacer.applySoon());
    const offsetMs = this.selfId === null ? GATEWAY_OFFSET_MS : 0;
    if (ticks) this.wakeUps.start();
    const stopTimer = ticks ? everySecond(() => this.second(), offsetMs) : undefined;
    this.#stop = () => {
      stopEngine();
      stopTimer?.();
      this.#pacer.stop();
    };
  }

  stop(): void {
    if (this.#stop !== null) this.#part("the charts", () => this.minutes?.close());
    this.#stop?.();
    this.#stop = null;
  }

  /** Applies the engine's current metadata, and publishes the resulting events immediately. */
  applyMetadata(): void {
    const beganAtMs = this.#pacer.beginRound();
    const nowMs = this.#nowMs();
    const wasCaughtUp = this.#caughtUp;
    const { events, topics } = this.#metadata.sync(nowMs);
    const discards = this.#discards.take();
    this.#pacer.showRows();
    // Metadata replayed at start-up is old, so it produces rows but no events.
    this.#caughtUp ||= this.engine.membership === null ? this.engine.controllerId() >= 0 : this.engine.hasCaughtUp();
    this.nodes.setController(this.engine.controllerId(), nowMs);
    this.#updateTopics(new Set([...topics, ...discards.topics]));
    this.markSummary();
    this.#failovers.take(wasCaughtUp ? events : [], nowMs);
    if (!wasCaughtUp) this.events.restartAt(this.engine.metadataPosition());
    else {
      this.events.advance(this.engine.metadataPosition());
      this.#push([...events, ...discards.events], nowMs);
    }
    this.#pacer.endRound(beganAtMs);
  }

  #onSlice(): void {
    // Updated with each slice, so that the next reader does not add up all rows at once.
    if (!this.#isResting) this.#sums.refresh();
    this.#summaryDirty = true;
  }

  /** Applies the supervisor's process rows, and publishes state changes as events. */
  applyProcesses(rows: readonly ProcessRow[]): void {
    const nowMs = this.#nowMs();
    const events = this.#processes.apply(rows, this.nodes, nowMs);
    this.#failovers.take(events, nowMs);
    this.#summaryDirty = true;
    this.#push(events, nowMs);
    // The change may have cost the quorum.
    if (events.length > 0) this.applyMetadata();
  }

  refresh(): void {
    const nowMs = this.#nowMs();
    this.#part("positions", () => this.#feed?.refresh?.());
    this.#part("groups", () => this.#groupRows.refresh(nowMs));
    if (this.#summaryDirty && !this.#isResting) this.#part("the summary", () => this.#summarize(nowMs));
  }

  watch(view: ViewSpec): () => void {
    if (view.kind !== "node") this.#wake();
    if (view.kind === "problems" && this.problems) return this.problems.watch();
    const needsHealth = (view.kind === "groups" || view.kind === "group") && !this.#options.isLazy;
    const stops = [
      needsHealth ? this.problems?.watch() : undefined,
      this.#groupRows.watch(view, this.#nowMs()),
      this.#transactionRows.watch(view),
    ];
    return () => {
      for (const stop of stops) stop?.();
    };
  }

  async gathered(view: ViewSpec): Promise<void> {
    if (view.kind === "problems") await this.problems?.gathered();
    if (view.kind === "transactions") await this.#transactionRows.gathered();
    if (view.kind !== "group" && view.kind !== "groups") return;
    await this.#groupRows
      .gathered(view.kind === "group" ? view.group : null, this.#nowMs)
      .catch((error: unknown) => this.errors.take("view", "the live views: groups", error));
  }

  /** Publishes events that are not derived from metadata: those of groups, repairs and problems. */
  publish(events: readonly LiveEvent[], audience?: RingEntry["audience"]): void {
    this.#push(events, this.#nowMs(), audience);
  }

  /** Updates rates, totals, chart samples and the health status, whose message includes elapsed times. */
  second(): void {
    this.wakeUps.pausedMs();
    this.partitions.second();
    const nowMs = this.#nowMs();
    // A lost quorum causes no metadata change, so it must be polled for.
    this.#part("metadata", () => this.#pacer.applySoon());
    this.#part("positions", () => this.#feed?.refresh?.());
    this.#part("nodes", () => this.#feed?.second(nowMs));
    if (!this.#isResting) this.#part("topics", () => this.#topicRows.refresh(this.#metadata.topics));
    if (!this.#isResting) this.#part("groups", () => this.#updateTopics(this.#groupRows.second(nowMs)));
    this.#transactionRows.second();
    this.#part("client errors", () => this.clientErrors.second(this.tables, this.selfId));
    if (++this.#seconds % TOMBSTONE_SECONDS === 0) this.tables.expireTombstones();
    if (!this.#isResting) {
      this.#part("the summary", () => {
        this.#summarize(nowMs);
        this.#summary.sample(nowMs);
      });
    }
    this.#part("the charts", () => this.minutes?.take(this.tables, nowMs));
    this.#part("problems", () => this.problems?.second());
    for (const listener of this.#changeListeners) listener(true);
  }

  ages(): ReadonlyMap<NodeId, number> {
    return this.#feed?.ages?.() ?? this.engine.ages();
  }

  onEvents(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  onChange(listener: (isSecond: boolean) => void): () => void {
    this.#changeListeners.add(listener);
    return () => this.#changeListeners.delete(listener);
  }

  /** Call when the feed has something for the next `refresh`. */
  markChanged(): void {
    for (const listener of this.#changeListeners) listener(false);
  }

  /** Reports each event from now on, regardless of visibility. */
  followEvents(listener: (event: LiveEvent) => void): () => void {
    let next = this.events.end;
    return this.onEvents(() => {
      const entries = [...this.events.from(next)];
      next = this.events.end;
      for (const { e } of entries) listener(e);
    });
  }

  /** Marks the cluster summary for recomputation at the next read. */
  markSummary(): void {
    this.#summaryDirty = true;
    this.markChanged();
  }

  /** Contains errors, so that one failing part does not stop the others from updating. */
  #part(name: string, update: () => void): void {
    this.errors.run("view", `the live views: ${name}`, update);
  }

  #wake(): void {
    if (!this.#isResting) return;
    this.#isResting = false;
    this.#metadata.showAll();
    this.groups.resume(this.selfId ?? -1, this.tables);
    this.#groupRows.second(this.#nowMs());
    this.#updateTopics(this.#metadata.topics.keys());
    this.#summaryDirty = true;
  }

  #updateTopics(names: Iterable<string>): void {
    if (!this.#isResting) this.#topicRows.update(names, this.#metadata.topics);
  }

  #summarize(nowMs: number): void {
    this.#summaryDirty = false;
    this.#topicRows.followNodes(this.#metadata.topics);
    this.#summary.update(nowMs, this.#metadata.topics.size);
    this.#part("problems", () => this.problems?.followHealth());
  }

  #push(events: readonly LiveEvent[], nowMs: number, audience?: RingEntry["audience"]): void {
    for (const event of events) this.events.push(event, nowMs, audience);
    if (events.length > 0)
      for (const listener of this.#listeners) this.errors.run("news", "an event listener", listener);
  }
}
