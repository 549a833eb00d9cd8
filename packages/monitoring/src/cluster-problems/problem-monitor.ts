/** Evaluates the rules about once per second, and publishes their result as a live view and as events. */
import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { PipelineSnapshot, ProblemList } from "@vitrine/api";
import { isInFuture } from "@vitrine/core";
import {
  type GroupHealth,
  GroupSchedule,
  type LiveCluster,
  type MeasuredGroup,
  type ProblemSource,
  type PublishedProblems,
} from "@vitrine/monitoring/live-state";
import type { Visibility } from "@vitrine/kafka-client/engine";
import { type Releases, waitAtMost } from "@vitrine/kafka-client";
import { EMPTY_PIPELINE } from "../pipeline/pipeline-source.ts";
import { ExpiredMembers } from "./expired-members.ts";
import {
  brokerFacts,
  groupFacts,
  healthOutline,
  heldPartitions,
  currentErrors,
  copies,
  unexpectedExits,
} from "./live-facts.ts";
import { Lookups } from "./lookups.ts";
import { brokerFindings, unreachableCluster, releaseFindings } from "./rules/broker-rules.ts";
import { isDemoLeftover } from "./rules/demo-leftovers.ts";
import { CLUSTER, everyViewer, type Finding, type GroupAlarm, type LostRecords, NO_QUORUM } from "./rules/finding.ts";
import { discardFindings } from "./rules/discard-rules.ts";
import { drainFindings } from "./rules/drain-rules.ts";
import { ExitRules } from "./rules/exit-rules.ts";
import { faultFindings } from "./rules/fault-findings.ts";
import { alarmsByGroup } from "./rules/group-alarms.ts";
import { groupHealth } from "./rules/group-health.ts";
import { GroupRules } from "./rules/group-rules.ts";
import { lossFindings } from "./rules/loss-rules.ts";
import { PipelineRules } from "./rules/pipeline-rules.ts";
import { ProblemTracker } from "./rules/problem-tracker.ts";
import { ErrorRules } from "./rules/error-rules.ts";
import { type GroupOwner, withStallCauses } from "./rules/group-finding.ts";
import { MoveRules } from "./rules/move-rules.ts";
import { Obstacles } from "./rules/obstacles.ts";
import { type SavedState, withoutFutureTimes } from "./rules/saved-state.ts";
import { TimestampRules } from "./rules/timestamp-rules.ts";
import { TransactionRules } from "./rules/transaction-rules.ts";
import type { StateFile } from "./state-file.ts";

interface MonitorOptions {
  readonly readPipeline: () => Promise<PipelineSnapshot>;
  readonly pipelineIntervalMs: number;
  /** Otherwise it runs only while the list is in use. */
  readonly isAlwaysOn: boolean;
  readonly certificateExpiryMs?: (() => number | null) | undefined;
  readonly hasRejectedCertificate?: (() => boolean) | undefined;
  /** Without it, a restart forgets dismissals, losses and which groups have run. */
  readonly stateFile?: StateFile | undefined;
}

/** The pause after an evaluation, as a multiple of its duration. */
const PAUSE_FACTOR = 100;
const PAUSE_MAX_MS = 2_500;
const IN_USE_MS = 300_000;
/** By then, the groups that existed before this monitor have been reported. */
const LISTING_MS = 10_000;
const FIRST_READ_MS = 2_000;
const PIPELINE_AGE_MAX_MS = 15_000;
/** Applies to changes without an event, such as a group that was seen running. */
const SAVE_INTERVAL_MS = 3_000;
/** A shorter pause of this process is within what the rules tolerate. */
const LONG_PAUSE_MS = 10_000;

export class ProblemMonitor implements ProblemSource {
  readonly #live: LiveCluster;
  readonly #options: MonitorOptions;
  readonly #lookups: Lookups;
  /** Ids are hashes, because the audit log shows them to viewers who may not see the resource. */
  readonly #tracker = new ProblemTracker((key) => hash("sha256", key).slice(0, 16));
  #groups = new GroupRules();
  readonly #schedule: GroupSchedule;
  readonly #expired = new ExpiredMembers();
  #obstacles = new Obstacles();
  #errors = new ErrorRules();
  readonly #exits = new ExitRules((timeMs) => new Date(timeMs).toISOString());
  #transactions = new TransactionRules();
  readonly #timestamps = new TimestampRules();
  #moves = new MoveRules();
  #pipelineRules = new PipelineRules();
  /** By viewer, or by this monitor for those who see everything. */
  readonly #lists = new WeakMap<object, { list: ProblemList; text: string; round: number; version: number }>();
  readonly #stateFile: StateFile | undefined;
  /** Null until the file has been read, which needs the cluster's id. */
  #savedMs: number | null = null;
  #groupAlarms = new Map<string, GroupAlarm[]>();
  #owners: ReadonlyMap<string, GroupOwner> = new Map();
  #pipeline = EMPTY_PIPELINE;
  #pipelineRead: Promise<void> = Promise.resolve();
  #pipelineDueMs = 0;
  /** The health that the listed problems describe. Null before the first evaluation, and during one. */
  #evaluatedHealth: string | null = null;
  #evaluatedMs = -Infinity;
  /** The total of the pauses of this process at the last evaluation. */
  #pausedMs = 0;
  #round = 0;
  #dueMs = 0;
  #watchers = 0;
  #usedMs = -Infinity;

  constructor(live: LiveCluster, options: MonitorOptions) {
    this.#live = live;
    this.#options = options;
    this.#schedule = new GroupSchedule(live);
    live.groups.onChange(({ id }) => this.#groups.wake(id, Date.now()));
    this.#lookups = new Lookups(live.engine, live.errors);
    this.#stateFile = options.stateFile;
  }

  second(): void {
    if (performance.now() >= this.#dueMs) this.refresh();
  }

  refresh(): void {
    if (this.#isActive()) this.#evaluate();
  }

  /**
   * A repair shows in the health status at once. Until the next periodic evaluation, the list would still say "Broker 3
   * is starting" beside "All 3 brokers are online" (PB99).
   */
  followHealth(): void {
    if (this.#evaluatedHealth !== null && this.#evaluatedHealth !== healthOutline(this.#live)) this.refresh();
  }

  watch(): () => void {
    const wasActive = this.#isActive();
    this.#watchers++;
    // Their rows were last built without a health.
    if (!wasActive) for (const { id } of this.#live.groups.groups()) this.#live.groups.markChanged(id);
    if (!wasActive || this.#round === 0) this.#evaluate();
    return () => {
      this.#watchers--;
      this.#usedMs = performance.now();
    };
  }

  async gathered(): Promise<void> {
    if (Math.abs(Date.now() - this.#pipeline.atMs) < PIPELINE_AGE_MAX_MS) return;
    await waitAtMost(FIRST_READ_MS, this.#pipelineRead);
    this.#evaluate();
  }

  list(viewer: Visibility | undefined): ProblemList {
    return this.#shownTo(viewer).list;
  }

  get releases(): Releases | null {
    return this.#lookups.releases;
  }

  lostRecords(viewer: Visibility | undefined): LostRecords[] {
    return this.#tracker.listed(viewer).flatMap(({ lost }) => lost ?? []);
  }

  healthOf(group: MeasuredGroup): GroupHealth | undefined {
    return this.#isActive() ? groupHealth(group, this.#groupAlarms.get(group.id) ?? []) : undefined;
  }

  find(id: string, viewer: Visibility | undefined): Finding | undefined {
    return this.#tracker.find(id, viewer);
  }

  dismiss(finding: Finding): void {
    finding.dismiss?.();
    if (finding.progress) this.#activate(finding.progress.group);
    this.#evaluate();
    this.#save(Date.now());
  }

  #isActive(): boolean {
    return this.#options.isAlwaysOn || this.#watchers > 0 || performance.now() - this.#usedMs < IN_USE_MS;
  }

  #shownTo(viewer: Visibility | undefined) {
    const last = this.#lists.get(viewer ?? this);
    if (last?.round === this.#round) return last;
    const list = this.#tracker.list(viewer);
    const text = JSON.stringify(list);
    const version = last?.text === text ? last.version : this.#live.tables.info("problems").version;
    const shown = { list, text, version, round: this.#round };
    this.#lists.set(viewer ?? this, shown);
    return shown;
  }

  #evaluate(): void {
    const live = this.#live;
    this.#evaluatedHealth = null;
    live.refresh();
    const health = healthOutline(live);
    const [startMs, nowMs] = [performance.now(), Date.now()];
    const pauseMs = live.wakeUps.pausedMs() - this.#pausedMs;
    this.#pausedMs += pauseMs;
    this.#tracker.postpone(pauseMs);
    if (isInFuture(this.#evaluatedMs, nowMs) || (pauseMs >= LONG_PAUSE_MS && this.#round > 0)) this.#restartRules();
    this.#evaluatedMs = nowMs;
    const findings = live.errors.run("view", "the problems", () => [...this.#findings(nowMs)]) ?? [
      unknown("error", "The problems cannot be evaluated", "See the server's log, and report the error."),
    ];
    const reported = findings.flatMap((one) =>
      isDemoLeftover(one, live.groups) ? [] : withStallCauses(one, findings),
    );
    const announcements = this.#tracker.update(reported, nowMs);
    this.#setGroupAlarms(alarmsByGroup(this.#tracker.listed(), findings, this.#owners));
    const published: PublishedProblems = { round: ++this.#round, shownTo: (viewer) => this.#shownTo(viewer) };
    live.tables.setInfo("problems", published);
    for (const { event, audience } of announcements) live.publish([event], audience);
    if (announcements.length > 0 || startMs - (this.#savedMs ?? 0) >= SAVE_INTERVAL_MS) this.#save(nowMs);
    this.#evaluatedHealth = health;
    this.#dueMs = startMs + Math.min(PAUSE_FACTOR * (performance.now() - startMs), PAUSE_MAX_MS);
  }

  /** A group's row changes together with the list, and not at its next round. */
  #setGroupAlarms(alarms: Map<string, GroupAlarm[]>): void {
    const before = this.#groupAlarms;
    this.#groupAlarms = alarms;
    for (const id of new Set([...before.keys(), ...alarms.keys()]))
      if (!isDeepStrictEqual(before.get(id), alarms.get(id))) this.#live.groups.markChanged(id);
    this.#live.refresh();
  }

  #restore(): void {
    if (this.#savedMs !== null) return;
    this.#savedMs = performance.now();
    const saved = this.#stateFile?.read(this.#live.clusterId);
    const mayHaveMissedGroups = !saved && this.#live.engine.topic("__consumer_offsets") !== undefined;
    this.#groups.newGroupsFromMs =
      Date.now() + (mayHaveMissedGroups || this.#live.engine.cache !== null ? LISTING_MS : 0);
    if (saved) this.#continueFrom(saved);
  }

  #continueFrom(saved: SavedState): void {
    const { groups, counters, dismissedExits = [] } = withoutFutureTimes(saved, Date.now());
    this.#groups.restore(groups);
    this.#pipelineRules.restore(counters);
    this.#exits.restore(dismissedExits);
  }

  /**
   * The clock has been set back, or this process has been paused. The rules that measure durations begin again, with
   * what a restart retains (PB112).
   */
  #restartRules(): void {
    const saved = this.#state(this.#evaluatedMs);
    this.#groups = new GroupRules();
    this.#obstacles = new Obstacles();
    this.#errors = new ErrorRules();
    this.#transactions = new TransactionRules();
    this.#moves = new MoveRules();
    this.#pipelineRules = new PipelineRules();
    this.#pipeline = EMPTY_PIPELINE;
    this.#groups.newGroupsFromMs = Date.now() + LISTING_MS;
    this.#continueFrom(saved);
    for (const { id } of this.#live.groups.groups()) this.#activate(id);
  }

  #save(nowMs: number): void {
    if (this.#savedMs === null) return;
    this.#savedMs = performance.now();
    this.#stateFile?.write(this.#state(nowMs));
  }

  #state(nowMs: number): SavedState {
    const dismissedExits = this.#exits.saved(nowMs);
    return {
      formatVersion: 1,
      clusterId: this.#live.clusterId,
      groups: this.#groups.saved(nowMs),
      counters: this.#pipelineRules.saved(nowMs),
      ...(dismissedExits.length > 0 && { dismissedExits }),
    };
  }

  *#findings(nowMs: number): Generator<Finding> {
    const live = this.#live;
    const [lookups, obstacles] = [this.#lookups, this.#obstacles];
    const outage = live.engine.outage();
    if (outage !== null) obstacles.noteUnreachable(nowMs);
    if (outage !== null) return yield unreachableCluster(outage);
    const brokers = brokerFacts(live);
    const gatewayCertificateExpiryMs = this.#options.certificateExpiryMs?.() ?? null;
    const gateway = {
      gatewayCertificateExpiryMs,
      gatewayRejectedCertificate: this.#options.hasRejectedCertificate?.(),
    };
    yield* brokerFindings({ ...brokers, adding: lookups.adding, ...gateway }, nowMs);
    const { own, rules: faultRules } = live.disruptions;
    const faults = live.disruptions.all(live.tables.snapshot("nodes"));
    yield* faultFindings(faults, own);
    const foreignFaults = faults.filter((fault) => !own.includes(fault));
    obstacles.update({ ...brokers, adding: lookups.adding, metadata: live.engine, faultRules, foreignFaults }, nowMs);
    if (brokers.isStarting)
      return yield unknown("starting", "The cluster's metadata has not been loaded yet", "Wait for the controllers.");
    if (live.engine.isQuorumUnknown())
      yield unknown(
        "quorum",
        "The state of the controller quorum is unknown",
        "Check the controllers, and the latency to the brokers.",
      );
    this.#restore();
    yield* this.#exits.findings(unexpectedExits(live), nowMs);
    const { extensions } = live.engine;
    if (extensions.has("releases") && brokers.nodes.some(({ state }) => state === "online")) lookups.pollReleases();
    yield* this.#moves.findings(copies(live), nowMs, extensions.has("drains") ? brokers.nodes : []);
    if (extensions.has("drains")) yield* drainFindings(live.engine.brokers(), [...live.engine.topics()], brokers.nodes);
    yield* releaseFindings(lookups.releases);
    yield* lossFindings(live.engine.losses?.list() ?? [], [...live.groups.groups()], nowMs);
    yield* discardFindings(live.engine.discards?.list() ?? [], nowMs);
    if (live.selfId !== null && live.engine.brokers().length > 1)
      yield unknown(
        "partial",
        `Broker ${live.selfId} checks only its own disk, partitions and groups`,
        "Use a gateway.",
      );
    this.#readPipeline();
    const topicConfigOf = (topic: string, name: string) =>
      live.engine.topic(topic)?.config.get(name) ?? lookups.topicDefaults.get(name);
    const { findings, owners } = this.#pipelineRules.evaluate(this.#pipeline, topicConfigOf, nowMs, obstacles);
    this.#owners = owners;
    yield* findings;
    yield* this.#errors.findings(currentErrors(live), brokers, nowMs);
    yield* this.#timestamps.findings(live.tables.rows("writers"), (name) => live.tables.get("topics", name));
    yield* this.#transactions.findings(heldPartitions(live), nowMs, obstacles);
    this.#expired.update(live);
    const schedule = this.#schedule;
    // The findings of an owner's group also depend on the pipeline.
    for (const id of owners.keys()) this.#activate(id);
    const visited = [...schedule.active(), ...schedule.due(nowMs)];
    const groups = groupFacts(
      live,
      visited,
      lookups.topicDefaults,
      { expiryOf: this.#expired.of, obstacles, owners },
      nowMs,
    );
    yield* this.#groups.findings(groups, owners, nowMs, this.#transactions);
    const unchecked = this.#groups.unchecked(() => live.engine.topics(), nowMs);
    if (unchecked.length > 0)
      yield {
        ...unknown("restoring", "Groups that had problems before the restart are being checked", "Wait a few seconds."),
        audience: (viewer) => unchecked.some((audience) => audience(viewer)),
      };
    const hasLaggingReplicas = brokers.degraded.length > 0 && brokers.hasQuorum;
    if (hasLaggingReplicas) lookups.reassignments();
    lookups.transactions(this.#transactions.unidentified());
    lookups.nextRecords([...this.#groups.unread(nowMs, schedule.allowsDormant)]);
    for (const group of visited)
      schedule.visited(group, schedule.allowsDormant && !owners.has(group.id) && this.#groups.suspend(group.id));
  }

  #activate(id: string): void {
    const group = this.#live.groups.get(id);
    if (group !== undefined) this.#schedule.visited(group, false);
  }

  #readPipeline(): void {
    if (performance.now() < this.#pipelineDueMs) return;
    this.#pipelineDueMs = Infinity;
    this.#pipelineRead = this.#options
      .readPipeline()
      .then((pipeline) => void (this.#pipeline = pipeline))
      .catch((error: unknown) => this.#live.errors.take("view", "the problems: the pipeline", error))
      .finally(() => (this.#pipelineDueMs = performance.now() + this.#options.pipelineIntervalMs));
  }
}

function unknown(part: string, title: string, nextStep: string): Finding {
  return {
    kind: "state-unknown",
    resource: CLUSTER,
    part,
    severity: "unknown",
    title,
    evidence: [],
    nextStep,
    audience: everyViewer,
    causes: [NO_QUORUM],
    isQuiet: true,
  };
}
