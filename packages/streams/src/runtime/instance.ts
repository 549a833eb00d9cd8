/**
 * The main loop of a running instance. Only the loop runs, commits and stops active tasks; the group's callbacks leave
 * a request and wake it. See SPEC.md.
 */
import { setImmediate } from "node:timers/promises";
import { errorMessageOf } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { KafkaError, sleep, waitAtMost } from "@vitrine/kafka-client";
import { RetriableError } from "../api/errors.ts";
import { deadLetterTopic } from "../core/dead-letters.ts";
import type { TaskLayout } from "../group/assignment/task-layout.ts";
import { type GroupListener, StreamsGroup } from "../group/streams-group.ts";
import type { QueryHost } from "../queries/query-router.ts";
import { CommitCycle } from "./commit-cycle.ts";
import { Committer } from "./committer.ts";
import { isRecoverable } from "./failures.ts";
import { watchHashes } from "./hash-watch.ts";
import type { Application, InstanceContext } from "./instance-context.ts";
import { RecordCollector } from "./record-collector.ts";
import { TaskRunner } from "./task-runner.ts";
import { TaskSet } from "./task-set.ts";
import { WakeSignal } from "./wake-signal.ts";
import { WatermarkPoller } from "./watermark-poller.ts";
import { usesEventTime } from "../watermarks/flow-graph.ts";

/** The resolution of `idleTimeoutMs` and `maxTaskIdleMs`. */
const IDLE_WAIT_MS = 100;
const FETCH_LIMITS = {
  /** A resumed partition waits for the fetch in flight, so this must be short. */
  fetchMaxWaitMs: 100,
  /** Small records take ten times their size on the heap, and those that wait long reach the old generation. */
  fetchMaxBytes: 256 << 10,
  prefetchBytes: 2 << 20,
};
const MAINTENANCE_INTERVAL_MS = 1_000;
const SLOW_DRAIN_MS = 10_000;
const ABORT_TIMEOUT_MS = 3_000;
const LEAVE_TIMEOUT_MS = 3_000;

export class Instance {
  readonly group: StreamsGroup;
  readonly tasks: TaskSet;
  readonly #context: InstanceContext;
  readonly #committer: Committer;
  readonly #cycle: CommitCycle;
  readonly #runner: TaskRunner;
  readonly #wake = new WakeSignal();
  readonly #stop = new AbortController();
  readonly #finishing = Promise.withResolvers<void>();
  #revocation: { readonly taskIds: readonly string[]; readonly done: () => void } | null = null;
  #hasAssignment = false;
  #loggedAssignment = "";
  #isInOutage = false;
  #isClosing = false;

  constructor(application: Application, layout: TaskLayout) {
    const { engine, plan, settings, directory, endpoint } = application;
    const stateTopics = new Map<string, TopicInfo>();
    for (const name of layout.partitionCounts.keys()) stateTopics.set(name, engine.topic(name)!);
    const deadLetters = deadLetterTopic({ applicationId: plan.applicationId, config: settings });
    const context: InstanceContext = {
      ...application,
      collector: new RecordCollector(engine, !application.isEngineShared, deadLetters),
      cacheBudget: { maxBytes: settings.statestoreCacheMaxBytes, usedBytes: 0, cacheCount: 0 },
      stopped: this.#stop.signal,
      wake: this.#wake.wake,
      isTurnOver: () => this.#runner.isTurnOver,
      fail: (error) => this.#committer.fail(error),
      stateTopic: (name) => stateTopics.set(name, engine.topic(name) ?? stateTopics.get(name)!).get(name)!,
      globalStore: (name) => this.tasks.globalStore(name),
    };
    const { processId } = directory;
    const { groupInstanceId: instanceId = processId, sessionTimeoutMs } = settings;
    const consumer = { instanceId, sessionTimeoutMs, ...FETCH_LIMITS, dedicatedConnection: true };
    const group = new StreamsGroup(
      engine,
      plan,
      layout,
      { ...settings, processId, endpoint, consumer },
      this.#listener(),
    );
    this.#context = context;
    this.group = group;
    this.tasks = new TaskSet(context);
    this.#committer = new Committer(context, group);
    this.#cycle = new CommitCycle(settings.commitIntervalMs, performance.now(), settings.commitIntervalMaxMs);
    this.#runner = new TaskRunner(context, {
      group,
      tasks: this.tasks,
      committer: this.#committer,
      cycle: this.#cycle,
    });
  }

  /** Resolves after `finish`, with whether all work was committed. Rejects with a fatal error. Call `close` next. */
  async run(): Promise<boolean> {
    // It also keeps the process alive.
    const timer = setInterval(() => this.#maintain(), MAINTENANCE_INTERVAL_MS);
    this.#stop.signal.addEventListener("abort", () => clearInterval(timer));
    this.#context.directory.scan();
    this.tasks.openGlobals();
    // It waits for as long as the transaction coordinator is unavailable.
    await Promise.race([this.#committer.open(), this.#finishing.promise]);
    if (this.#isClosing) return true;
    this.#stop.signal.throwIfAborted();
    this.group.start();
    if (this.#context.plan.subtopologies.some(usesEventTime)) void this.#watermarkPoller().run();
    void watchHashes(this.#context);
    for (;;) {
      try {
        if (await this.#turn()) return true;
      } catch (error) {
        if (this.#stop.signal.aborted) return false;
        if (!isRecoverable(error)) throw error;
        if (this.#isClosing) return false;
        await this.#recover(error);
      }
    }
  }

  /** Null once the instance has released its tasks. */
  queryHost(): QueryHost | null {
    if (this.#stop.signal.aborted) return null;
    const { layout, instances } = this.group;
    const { processId } = this.#context.directory;
    return { processId, layout, instances, localState: (id, partition) => this.tasks.committedState(id, partition) };
  }

  /** Makes `run` commit and return. */
  finish(): void {
    this.#isClosing = true;
    this.#finishing.resolve();
    this.wake();
  }

  wake(): void {
    this.#wake.wake();
  }

  /** Discards whatever is not committed, and releases the tasks. It takes a bounded time and never rejects. */
  async close(leaveGroup: boolean): Promise<void> {
    this.#stop.abort();
    this.wake();
    this.tasks.close();
    await waitAtMost(ABORT_TIMEOUT_MS, this.#committer.abort());
    this.#committer.close();
    await waitAtMost(LEAVE_TIMEOUT_MS, this.group.close({ leaveGroup }));
  }

  /** Returns true after the last commit. */
  async #turn(): Promise<boolean> {
    const { tasks, group } = this;
    const { settings, plan } = this.#context;
    const cycle = this.#cycle;
    const committer = this.#committer;
    this.#wake.reset();
    committer.throwIfFailed();
    const isUrgent =
      this.#isClosing ||
      this.#revocation !== null ||
      committer.isCommitRequested ||
      tasks.running.some((local) => local.isCommitRequested);
    const isRebalancing = !committer.followGroup() && plan.subtopologies.length > 0;
    const usual = tasks.running.some(({ hasBacklog }) => hasBacklog) ? "backlog" : "normal";
    cycle.step(performance.now(), isUrgent ? "now" : isRebalancing && settings.isExactlyOnce ? "deferred" : usual);
    if (cycle.phase !== "aborted" && !this.#isClosing && this.#revocation === null) tasks.reconcile(group.consumer);
    if (tasks.hasUncommittedStart) cycle.step(performance.now(), "now");
    this.#context.onRunning(this.#hasAssignment && tasks.isComplete && !isRebalancing && this.#revocation === null);
    committer.throwIfFailed();

    if (cycle.phase === "draining" && this.#runner.flush()) {
      const isLast = this.#isClosing;
      await this.#commit();
      // With a short interval, the commit itself may not have waited for anything.
      await setImmediate();
      if (isLast) return true;
      committer.throwIfFailed();
    }
    const mayProcess =
      cycle.phase === "processing" && !this.#context.isPaused() && !this.#isClosing && !this.#runner.isResting;
    const hasProcessed = mayProcess && this.#runner.runSlice();
    if (!hasProcessed || !committer.mayLinger)
      await committer.send(tasks.running.some(({ task }) => task.hasSuspendedRecords) ? "burst" : "processing");
    if (hasProcessed || this.#wake.signal.aborted) await setImmediate();
    else if (mayProcess) await this.#runner.poll(this.#waitMs(), this.#wake.signal);
    else await sleep(IDLE_WAIT_MS, this.#wake.signal);
    return false;
  }

  #waitMs(): number {
    if (this.#committer.roomBytes <= 0) return IDLE_WAIT_MS;
    const nowMs = Date.now();
    const commitInMs = this.#cycle.atMs - performance.now();
    let waitMs = IDLE_WAIT_MS;
    for (const local of this.tasks.running) {
      waitMs = Math.min(waitMs, local.task.wallClockDueMs - nowMs);
      if (local.needsCommit) waitMs = Math.min(waitMs, commitInMs > -IDLE_WAIT_MS ? commitInMs : IDLE_WAIT_MS);
    }
    return Math.max(0, waitMs);
  }

  async #commit(): Promise<void> {
    const revocation = this.#revocation;
    const changed = this.tasks.running.filter(({ needsCommit }) => needsCommit);
    const awaitsOffsets = revocation !== null || this.#isClosing || this.tasks.hasUncommittedStart;
    await this.#committer.commit(changed, { awaitsOffsets });
    this.#committer.throwIfFailed();
    this.tasks.hasUncommittedStart = false;
    this.#cycle.onCommitted(performance.now(), changed.length > 0);
    if (revocation === null) return;
    this.tasks.revoke(revocation.taskIds);
    this.#revocation = null;
    revocation.done();
  }

  /** Aborts and restarts all active tasks, so that changelogs and offsets decide what was committed (SU7). */
  async #recover(cause: unknown): Promise<void> {
    const { log, stopped, settings } = this.#context;
    const ageMs = Math.round(this.#committer.transactionAgeMs);
    const timeout =
      `a transaction was open for ${ageMs} ms, longer than transactionTimeoutMs (${settings.transactionTimeoutMs}); ` +
      "if an operator can be this slow, raise that setting";
    const isTimeout = ageMs >= settings.transactionTimeoutMs && cause instanceof KafkaError;
    const error = isTimeout ? new RetriableError(`${timeout} (${cause.failure.error})`) : cause;
    const backoffMs = this.#cycle.onAborted(performance.now());
    log.write("warn", `${errorMessageOf(error)}; the active tasks restart from their last commit in ${backoffMs} ms`);
    this.#context.onRetry(error);
    this.#context.onRunning(false);
    await this.#committer.abort();
    stopped.throwIfAborted();
    this.tasks.rollBack(this.group.consumer);
    await this.#committer.reopen();
  }

  #watermarkPoller(): WatermarkPoller {
    const { plan, log } = this.#context;
    return new WatermarkPoller({
      ...this.#context,
      applicationId: plan.applicationId,
      running: () => this.tasks.running.map(({ task }) => task),
      standby: () => [...this.tasks.all.values()].flatMap(({ role, task }) => (role === "standby" ? task : [])),
      warn: (message) => log.write("warn", message),
    });
  }

  #listener(): GroupListener {
    return {
      onAssigned: (assignment) => {
        const list = (tasks: typeof assignment.active) => tasks.map(({ id }) => id).join(", ") || "none";
        const text = `active tasks: ${list(assignment.active)}; standby tasks: ${list(assignment.standby)}`;
        if (text !== this.#loggedAssignment) this.#context.log.write("info", text);
        this.#loggedAssignment = text;
        this.#hasAssignment = true;
        this.#committer.followGroup();
        this.tasks.assign(assignment);
        this.wake();
      },
      onRevoked: (taskIds) =>
        new Promise((done) => {
          this.#revocation = { taskIds, done };
          this.wake();
        }),
      onLost: (reason) => {
        this.#hasAssignment = false;
        this.#revocation?.done();
        this.#revocation = null;
        this.tasks.onLost();
        this.#committer.onLost(reason);
      },
      onError: (error) => this.#committer.fail(error),
      onWarning: (message) => this.#context.log.write("warn", message),
      statePositions: () => this.tasks.statePositions(),
    };
  }

  #maintain(): void {
    const { engine, log, directory, settings } = this.#context;
    // The loop may wait for brokers for any time. A blocked process is detected by its missing heartbeats.
    this.group.consumer.keepAlive();
    this.tasks.followGlobalPartitions();
    const outage = engine.outage();
    if (outage !== null && !this.#isInOutage) log.write("warn", `${outage.reason}; retrying`);
    if (outage === null && this.#isInOutage) log.write("info", "the brokers are reachable again");
    this.#isInOutage = outage !== null;
    const waitedMs = this.#cycle.phase === "draining" ? performance.now() - this.#cycle.atMs : 0;
    if (waitedMs >= SLOW_DRAIN_MS && waitedMs % SLOW_DRAIN_MS < MAINTENANCE_INTERVAL_MS)
      log.write("warn", `a commit has waited ${Math.round(waitedMs / 1_000)} s for brokers or slow operators`);
    try {
      for (const id of this.#hasAssignment ? directory.deleteUnused(settings.stateCleanupDelayMs) : [])
        log.write("info", `deleted the state of task ${id}, which is no longer assigned to this instance`);
    } catch (error) {
      log.write("warn", `cannot delete unused state: ${errorMessageOf(error)}`);
    }
  }
}
