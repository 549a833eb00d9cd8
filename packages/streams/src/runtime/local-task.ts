/** A task on this instance, in any role: its database, its positions in its logs, and its host. */
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import {
  type Committed,
  type Consumer,
  type OffsetToCommit,
  pauseOutlastsTombstones,
  storableTopicId,
} from "@vitrine/kafka-client";
import { RetriableError } from "../api/errors.ts";
import type { InputQueue } from "../core/input-queue.ts";
import type { InputRecord, TaskHost, TaskTiming } from "../core/task-host.ts";
import { Task, type TaskProgress } from "../core/task.ts";
import type { StatePosition } from "../group/assignment/task-assignor.ts";
import { changelogsOf, type TaskSpec } from "../group/assignment/task-layout.ts";
import { type BinaryString, toBinaryString } from "../serdes/binary-string.ts";
import { CorruptStateError } from "../state/database-errors.ts";
import type { ChangelogPosition } from "../state/database-format.ts";
import type { TaskDatabase } from "../state/task-database.ts";
import type { TaskMetrics } from "../status/report.ts";
import type { TaskStatus } from "../status/status-collector.ts";
import { checkProgressSize, decodeProgress, encodeProgress } from "./commit-metadata.ts";
import type { InstanceContext } from "./instance-context.ts";
import { newBuffer, type PartitionBuffer } from "./record-collector.ts";
import type { LoadRequest, StartOffsets } from "./start-offsets.ts";
import { restamped } from "../core/original-time.ts";
import { eventTimeOf, stampedForBroker } from "./changelog-time.ts";
import { usesEventTime } from "../watermarks/flow-graph.ts";

/** Kafka's default for `delete.retention.ms`. */
const TOMBSTONE_RETENTION_MS = 86_400_000;

/** A changelog partition, or a partition of a global store's topic. */
export interface StateLog extends PartitionBuffer {
  readonly storeName: string;
  /** Where restoring began, and where it may end; null until they are known. */
  startOffset: number | null;
  endOffset: number | null;
  /** Null until a fetch has confirmed the position. */
  lag: number | null;
  /** As in `ChangelogPosition`. */
  caughtUpMs: number;
  restoredRecords: number;
  /** Whether the restore listener knows of it. */
  isAnnounced: boolean;
}

interface Input {
  readonly queue: InputQueue;
  lag: number | null;
  /** When the fetch that reported the lag was sent. */
  lagCheckedMs: number;
  isPaused: boolean;
  /** The position at the last commit. */
  committed: number | null;
}

export class LocalTask {
  readonly id: string;
  role: TaskMetrics["state"];
  /** These three are replaced when the task is rolled back or rebuilt. */
  task!: Task;
  database!: TaskDatabase;
  logs: readonly StateLog[] = [];
  /** The inputs of an active task. */
  inputs: Input[] = [];
  /** Whether it has uncommitted effects. */
  isDirty = false;
  isRestored = false;
  /** How many records it processes between two readings of the clock. */
  chunkRecords = 1;
  readonly #context: InstanceContext;
  #spec: TaskSpec;
  #starts: readonly Committed[] = [];
  #corruption: string | null = null;
  /** Whether the output of its processors is produced. */
  #isOpen = false;

  constructor(context: InstanceContext, spec: TaskSpec, role: "standby" | "global") {
    this.id = spec.id;
    this.role = role;
    this.#context = context;
    this.#spec = spec;
    try {
      this.database = context.directory.open(spec.id);
    } catch (error) {
      if (!(error instanceof CorruptStateError)) throw error;
      this.#recreateDatabase(error.message);
    }
    this.#create();
  }

  get needsCommit(): boolean {
    return this.isDirty || this.inputs.some(({ queue, committed }) => queue.position !== committed);
  }

  /** A paused input does not count, because it may be waiting for the results of a commit. */
  get hasBacklog(): boolean {
    return this.inputs.some(({ lag, isPaused }) => !isPaused && lag !== null && lag > 0);
  }

  get isCommitRequested(): boolean {
    return this.task.isCommitRequested || (this.isDirty && this.database.isCommitDue);
  }

  inputOf(topic: string, partition: number): Input | undefined {
    return this.inputs.find(({ queue }) => queue.partition === partition && queue.topic === topic);
  }

  /** Makes a standby task restore the rest of its changelogs. */
  promote(spec: TaskSpec): void {
    this.#spec = spec;
    this.role = "restoring";
    for (const log of this.logs) Object.assign(log, { startOffset: log.nextOffset, restoredRecords: 0 });
  }

  loadRequest(): LoadRequest {
    const { subtopology, inputs } = this.#spec;
    const logs = this.logs.map(({ topic, partition }) => ({ topic: topic.name, partition }));
    return { taskId: this.id, subtopology, inputs, logs, earlierStarts: this.#starts };
  }

  setStartOffsets({ inputs, logEnds }: StartOffsets): void {
    this.#starts = inputs;
    if (this.role === "restoring") this.task.limitRestore(this.#committedProgress());
    for (const [index, log] of this.logs.entries()) log.endOffset = logEnds[index]!;
  }

  /** Starts a restored task at its committed offsets. */
  start(consumer: Consumer<BinaryString>): void {
    this.role = "active";
    // The first commit stores the starting offsets, which the next owner must use too.
    this.isDirty = true;
    const starts = this.#starts.map((row) => ({ ...row, ...decodeProgress(row.metadata) }));
    const progress = this.#committedProgress();
    this.task.start(starts, progress);
    if (progress === null) this.#context.status.keyPlacement.enforceFor(this.task);
    checkProgressSize(this.id, this.task.progress);
    for (const queue of this.task.inputs) {
      const { offset, leaderEpoch: epoch } = starts.find(
        ({ topic, partition }) => topic === queue.topic && partition === queue.partition,
      )!;
      queue.add([], offset);
      this.inputs.push({ queue, lag: null, lagCheckedMs: 0, isPaused: false, committed: null });
      consumer.seek(queue, { offset, epoch });
    }
    consumer.resume(this.task.inputs);
  }

  /** Makes a global task read the partitions that were added to its topic. Remove it from its reader first. */
  addPartitions(topic: TopicInfo): void {
    const added = topic.partitions.slice(this.logs.length);
    this.logs = [...this.logs, ...added.map(({ partition }) => newLog(this.logs[0]!.storeName, topic, partition))];
    for (const { partition } of added) this.task.addPartition(partition);
  }

  /** Whether compaction may have removed tombstones between the log's position and `endOffset` (SU18). */
  mayMissTombstones({ topic, storeName, nextOffset, caughtUpMs }: StateLog, endOffset: number): boolean {
    // A task's own transaction marker follows its position, and compaction keeps a log's last record.
    if (nextOffset === null || endOffset <= nextOffset + 1) return false;
    if (topic.config.get("cleanup.policy")?.includes("compact") === false) return false;
    return Date.now() - caughtUpMs > this.#tombstoneRetentionMs(topic, storeName);
  }

  /** The same for a running task that could not fetch the log for this long. */
  mayMissTombstonesAfter({ topic, storeName }: StateLog, pauseMs: number): boolean {
    return pauseOutlastsTombstones(topic, pauseMs, this.#tombstoneRetentionMs(topic, storeName));
  }

  #tombstoneRetentionMs(topic: TopicInfo, storeName: string): number {
    const { definition } = this.#spec.subtopology.stores.find((store) => store.definition.name === storeName)!;
    const name = "delete.retention.ms";
    return Number(topic.config.get(name) ?? definition.changelogConfigs?.[name] ?? TOMBSTONE_RETENTION_MS);
  }

  /** Applies records of one of its logs. */
  apply(log: StateLog, records: readonly InputRecord[], nextOffset: number): void {
    const { task } = this;
    this.isDirty = true;
    if (this.role === "global") {
      task.inputs.find(({ partition }) => partition === log.partition)!.add(records, nextOffset);
      task.process(Infinity);
    } else {
      const store = task.stores.get(log.storeName)!;
      for (const record of records) {
        const { key, value } = record;
        const timeMs = eventTimeOf(record, task.reachedMs);
        if (key !== null) store.restore(toBinaryString(key), value === null ? null : toBinaryString(value), timeMs);
      }
      store.expire?.();
    }
    log.nextOffset = nextOffset;
    log.restoredRecords += records.length;
  }

  /** The offsets of all inputs, so that the coordinator fences a former owner even if only a punctuator ran. */
  offsets(consumer: Consumer<BinaryString>): OffsetToCommit[] {
    return this.task.inputs.map(({ topic, partition, position, partitionTimeMs }) => {
      const fetched = consumer.position({ topic, partition });
      if (fetched === null) throw new RetriableError(`task ${this.id} no longer owns ${topic}-${partition}`);
      const metadata = encodeProgress(partitionTimeMs, this.task.progress);
      return { topic, partition, offset: position!, leaderEpoch: fetched.epoch, metadata };
    });
  }

  /** Commits the database. For an active task, its changelog records must be committed in Kafka. */
  commitState(): void {
    for (const log of this.logs) if (this.role === "active" || log.lag === 0) log.caughtUpMs = Date.now();
    const positions = this.logs.flatMap(({ topic, partition, nextOffset: offset, caughtUpMs }) =>
      offset === null
        ? []
        : { topic: topic.name, partition, topicId: storableTopicId(topic) ?? "", offset, caughtUpMs },
    );
    try {
      this.database.commit(positions);
    } catch (error) {
      throw this.failureOf(error);
    }
    this.isDirty = false;
    for (const input of this.inputs) input.committed = input.queue.position;
  }

  /** Makes the error of a corrupt file recoverable: the next `reset` deletes the file. */
  failureOf(error: unknown): unknown {
    if (!(error instanceof CorruptStateError)) return error;
    this.#corruption = error.message;
    return new RetriableError(error.message, { cause: error });
  }

  /** Returns to the last commit, or with a reason to an empty state. Remove the task from its reader first. */
  reset(invalidReason: string | null): void {
    this.#closeTask();
    const reason = invalidReason ?? this.#corruption;
    if (reason === null) this.database.rollback();
    else {
      this.database.close();
      this.#recreateDatabase(reason);
    }
    this.#create();
  }

  demote(): void {
    this.role = "standby";
    this.reset(null);
  }

  close(): void {
    this.#closeTask();
    try {
      this.database.rollback();
    } finally {
      this.#context.directory.release(this.id, this.database);
    }
  }

  statePosition(): StatePosition {
    const offsetSum = this.logs.reduce((sum, { nextOffset }) => sum + (nextOffset ?? 0), 0);
    return { offsetSum, lag: this.role === "active" ? 0 : (this.restoreProgress()?.remaining ?? null) };
  }

  restoreProgress(): TaskMetrics["restore"] {
    if (this.isRestored || this.logs.some(({ lag }) => lag === null)) return null;
    const progress = { restored: 0, remaining: 0 };
    for (const { startOffset, nextOffset, endOffset, lag } of this.logs) {
      progress.restored += nextOffset! - startOffset!;
      progress.remaining += endOffset === null ? lag! : Math.max(0, endOffset - nextOffset!);
    }
    return progress;
  }

  status(): TaskStatus {
    const { task, role: state, database } = this;
    return { task, state, restore: this.restoreProgress(), stateBytes: database.sizeBytes() };
  }

  #committedProgress(): TaskProgress | null {
    const progress = this.#starts.flatMap(({ metadata }) => decodeProgress(metadata) ?? []);
    return progress.toSorted((a, b) => b.streamTimeMs - a.streamTimeMs)[0] ?? null;
  }

  #timing(): TaskTiming {
    const { flows, engine, plan, settings, isEngineShared } = this.#context;
    const { subtopology } = this.#spec;
    const partitionCount = (topic: string) => engine.topic(topic)?.partitions.length;
    return {
      reader: flows.readerPlan(subtopology, partitionCount, {
        hasIdleTimeout: settings.idleTimeoutMs !== undefined,
        isShared: isEngineShared,
      }),
      order: flows.orderPlan(subtopology, partitionCount),
      peers: flows.peersOf(subtopology),
      // Another SQL query may start to read any result.
      isFollowed: (topic) =>
        isEngineShared || plan.subtopologies.some(({ sourceTopics }) => sourceTopics.includes(topic)),
    };
  }

  #recreateDatabase(reason: string): void {
    const { log, directory } = this.#context;
    log.write("warn", `the local state of task ${this.id} is deleted and restored: ${reason}`);
    directory.delete(this.id);
    this.database = directory.open(this.id);
    this.#corruption = null;
  }

  #create(): void {
    const { subtopology, partition } = this.#spec;
    const stored = this.database.positions();
    const logOf = (storeName: string, topic: TopicInfo, index: number): StateLog => {
      const position = stored.find((row) => row.topic === topic.name && row.partition === index);
      return newLog(storeName, topic, index, position);
    };
    if (this.role === "global") {
      const topic = this.#context.stateTopic(subtopology.sourceTopics[0]!);
      this.logs = topic.partitions.map((row) => logOf(subtopology.stores[0]!.definition.name, topic, row.partition));
    } else
      this.logs = changelogsOf(subtopology).map(({ definition, changelogTopic }) =>
        logOf(definition.name, this.#context.stateTopic(changelogTopic), partition),
      );
    // After a change of the topology, a task id may have other logs, and a store's rows would be stale if it returned.
    const topicOf = (name: string) => this.logs.find(({ topic }) => topic.name === name)?.topic;
    const stale = stored.find((row) => !isPositionIn(row, topicOf(row.topic)));
    if (stale !== undefined) {
      this.database.close();
      this.#recreateDatabase(
        topicOf(stale.topic) === undefined
          ? `the topology has changed, and the task no longer uses topic ${stale.topic}. A renamed store starts ` +
              `empty; give stores permanent names with the option "store"`
          : `topic ${stale.topic} was deleted and created again`,
      );
      return this.#create();
    }
    this.isDirty = this.isRestored = false;
    this.task = new Task(this.id, subtopology, this.#newHost());
    const inputs = this.logs.map((log) => ({ topic: log.topic.name, partition: log.partition }));
    if (this.role === "global") this.task.start(inputs, null);
  }

  #closeTask(): void {
    this.#context.status.retire(this.task);
    this.inputs = [];
    this.#isOpen = false;
    this.#context.log.guard(`close method of a processor in task ${this.id}`, () => this.task.close());
  }

  #newHost(): TaskHost {
    const context = this.#context;
    const { settings, collector } = context;
    const isGlobal = this.role === "global";
    const changelogs = new Map(this.logs.map((log) => [log.topic.name, log]));
    const kinds = new Map(this.#spec.subtopology.stores.map((store) => [store.changelogTopic, store.definition.kind]));
    const hasWindows = context.plan.subtopologies.some(usesEventTime);
    // Every instance reads a global store's topic, so each would write the same dead letters.
    this.#isOpen = !isGlobal;
    return {
      applicationId: settings.applicationId,
      config: isGlobal ? { ...settings, maxTaskIdleMs: -1 } : settings,
      storage: this.database,
      cacheBudget: context.cacheBudget,
      ...(!isGlobal && { timing: this.#timing() }),
      commitsTotals: context.isEngineShared,
      nowMs: Date.now,
      send: (topic, choice, record) => {
        if (!this.#isOpen) return;
        this.isDirty = true;
        const isRestamped = collector.noLongerAccepts(topic, record.timestampMs, this.task.reachedMs);
        if (isRestamped) context.log.warnRestamped(topic, record.timestampMs);
        collector.send(topic, choice, isRestamped ? restamped(record, Date.now()) : record);
      },
      sendChangelog: (topic, record) => {
        if (!this.#isOpen) return;
        this.isDirty = true;
        collector.sendChangelog(changelogs.get(topic)!, stampedForBroker(record, kinds.get(topic)!, Date.now()));
      },
      lag: (topic, partition) => this.inputOf(topic, partition)?.lag ?? null,
      lagCheckedMs: (topic, partition) => this.inputOf(topic, partition)?.lagCheckedMs ?? 0,
      globalStore: (name) => context.globalStore(name),
      wake: context.wake,
      isTurnOver: context.isTurnOver,
      onSkipped: (error) => context.log.warnThrottled("skipped", `skipped a record: ${error.message}`),
      onFutureRecord: (input, timestampMs) => {
        if (hasWindows) context.log.warnFuture(input, timestampMs);
      },
      onFirstDrop: (operator, reason, input) => context.log.warnDropped(operator, reason, input),
    };
  }
}

function newLog(storeName: string, topic: TopicInfo, partition: number, position?: ChangelogPosition): StateLog {
  const { offset: nextOffset = null, caughtUpMs = Date.now() } = position ?? {};
  const progress = { startOffset: null, endOffset: null, lag: null, restoredRecords: 0, isAnnounced: false };
  return { ...newBuffer(topic, partition), nextOffset, caughtUpMs, storeName, ...progress };
}

/** Brokers before Kafka 2.8 have no topic ids. */
export function isPositionIn({ topicId }: ChangelogPosition, topic: TopicInfo | undefined): boolean {
  return topic !== undefined && (topicId === "" || (storableTopicId(topic) ?? topicId) === topicId);
}
