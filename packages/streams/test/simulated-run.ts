/** Runs a topology as production does, but without a broker: many tasks, commits, aborts and restores, all seeded. */
import { join } from "node:path";
import { randomBelow, seededRandom } from "@vitrine/core";
import { partitionOfBytes, type RecordBytes } from "@vitrine/protocol";
import type { Subtopology } from "../src/core/plan.ts";
import { Task, type TaskProgress } from "../src/core/task.ts";
import type { InputRecord, OutputRecord } from "../src/core/task-host.ts";
import { graphOf } from "../src/core/topology-registry.ts";
import { toBinaryString } from "../src/serdes/binary-string.ts";
import { deleteTaskDatabase, openTaskDatabase, type TaskDatabase } from "../src/state/task-database.ts";
import { MemoryStorage } from "../src/stores/memory-storage.ts";
import type { Topology } from "../src/topology.ts";
import { FlowGraph } from "../src/watermarks/flow-graph.ts";
import { UpstreamProgress } from "../src/watermarks/upstream-progress.ts";

export interface Conditions {
  readonly seed: number;
  readonly partitionCount: number;
  readonly cacheBytes: number;
  /** The average number of records in a task's transaction. */
  readonly commitRecords: number;
  /** For SQLite files; null keeps the state in memory. */
  readonly directory: string | null;
  /** Adds watermarks, and lets a task run for up to this many records before another gets a turn. */
  readonly raceRecords?: number;
  /** A wall clock that stands still, and limits event time (SM19). */
  readonly wallMs?: number;
}

/** A task's partition of the state and the inputs, which outlives the task. */
interface Slot {
  readonly subtopology: Subtopology;
  readonly partition: number;
  readonly offsets: Map<string, number>;
  readonly partitionTimesMs: Map<string, number>;
  progress: TaskProgress | null;
  database: TaskDatabase | null;
  task: Task | null;
  uncommitted: (readonly [topic: string, partition: number, record: OutputRecord])[];
}

const SETTLING_SWEEPS = 16;

/** As in production, a task gets marks only while it holds something back. */
function needsRound({ task }: Slot): boolean {
  return task?.watermark?.needsRound === true || task?.watermark?.hasTimers === true;
}

function compacted(log: readonly InputRecord[]): InputRecord[] {
  const latest = new Map(log.map((record) => [toBinaryString(record.key!), record]));
  return [...latest.values()].filter(({ value }) => value !== null).toSorted((a, b) => a.offset - b.offset);
}

export class SimulatedRun {
  readonly #conditions: Conditions;
  readonly #random;
  readonly #cacheBudget;
  readonly #slots: Slot[];
  readonly #flows: FlowGraph;
  readonly #upstream: UpstreamProgress;
  readonly #dirty = new Set<Slot>();
  #nowMs = 0;
  readonly #logs = new Map<string, InputRecord[]>();

  constructor(topology: Topology, conditions: Conditions) {
    this.#conditions = conditions;
    this.#random = seededRandom(conditions.seed);
    this.#cacheBudget = { maxBytes: conditions.cacheBytes, usedBytes: 0, cacheCount: 0 };
    const plan = graphOf(topology).plan("app");
    this.#flows = new FlowGraph(plan);
    this.#upstream = new UpstreamProgress(this.#flows);
    this.#slots = plan.subtopologies.flatMap((subtopology) =>
      Array.from({ length: conditions.partitionCount }, (_, partition) => {
        return {
          subtopology,
          partition,
          offsets: new Map(),
          partitionTimesMs: new Map(),
          progress: null,
          database: null,
          task: null,
          uncommitted: [],
        };
      }),
    );
  }

  /** The committed records of a partition. */
  log(topic: string, partition: number): InputRecord[] {
    const name = `${topic}/${partition}`;
    if (!this.#logs.has(name)) this.#logs.set(name, []);
    return this.#logs.get(name)!;
  }

  partitionOf(key: RecordBytes | null): number {
    return key === null ? 0 : partitionOfBytes(key, this.#conditions.partitionCount);
  }

  append(topic: string, partition: number, record: OutputRecord): void {
    const log = this.log(topic, partition);
    log.push({ ...record, offset: log.length });
  }

  /** Runs until all records are processed and committed. `live` appends the next input, or returns false at its end. */
  run(live: () => boolean = () => false): void {
    const isBehind = ({ subtopology, partition, offsets }: Slot) =>
      subtopology.sourceTopics.some((topic) => (offsets.get(topic) ?? 0) < this.log(topic, partition).length);
    if (this.#conditions.raceRecords !== undefined) this.#race(this.#conditions.raceRecords, isBehind, live);
    for (let behind = this.#slots.filter(isBehind); behind.length > 0; behind = this.#slots.filter(isBehind))
      this.#step(behind[this.#below(behind.length)]!);
    for (const { task, database } of this.#slots) {
      task?.close();
      database?.close();
      if (database !== null) deleteTaskDatabase(database.path);
    }
  }

  #race(recordsMax: number, isBehind: (slot: Slot) => boolean, live: () => boolean): void {
    const isIdle = (slot: Slot) => !isBehind(slot) && slot.task !== null && !needsRound(slot) && !this.#dirty.has(slot);
    const runSlot = (slot: Slot) => {
      for (let left = this.#below(recordsMax); left >= 0 && !isIdle(slot); left--) if (!this.#step(slot)) break;
    };
    let paused: Slot | undefined;
    for (let turn = 0, isLive = true; isLive || this.#slots.some(isBehind); turn++) {
      if (turn > 20_000) throw new Error("the tasks do not process their input");
      if (this.#below(3) === 0) isLive &&= live();
      if (turn % 100 === 0) paused = this.#slots[this.#below(2 * this.#slots.length)];
      const slot = this.#slots[this.#below(this.#slots.length)]!;
      if (slot !== paused) runSlot(slot);
      if (this.#below(4) === 0) this.#round();
    }
    // Time takes a few rounds to pass each task, and a restart loses a task's marks.
    for (let [sweeps, unchanged, state] = [0, 0, ""]; unchanged < SETTLING_SWEEPS; sweeps++) {
      if (sweeps > 2_000) throw new Error("the watermarks do not settle");
      this.#round();
      for (const slot of this.#slots) runSlot(slot);
      const now = JSON.stringify(
        this.#slots.map(({ offsets, progress }) => [[...offsets], [...(progress?.metadata ?? [])]]),
      );
      const isQuiet = now === state && this.#dirty.size === 0 && !this.#slots.some(isBehind);
      [unchanged, state] = [isQuiet ? unchanged + 1 : 0, now];
    }
  }

  #round(): void {
    const length = this.#conditions.partitionCount;
    const endsOf = (topic: string) => Array.from({ length }, (_, partition) => this.log(topic, partition).length);
    const topics = this.#slots.flatMap(({ subtopology }) => subtopology.sourceTopics);
    const round = this.#upstream.startRound({
      startMs: (this.#nowMs += 400),
      endOffsets: new Map(topics.map((topic) => [topic, endsOf(topic)])),
      committed: (_group, topic, partition) => {
        const slot = this.#slots.find((one) => one.partition === partition && one.offsets.has(topic));
        return slot && { offset: slot.offsets.get(topic)!, ...slot.progress! };
      },
    });
    for (const { task } of this.#slots.filter(needsRound))
      task!.watermark!.onRound(round, task!.watermark!.seen, (topic) => this.#upstream.markOf(topic));
  }

  #below(end: number): number {
    return randomBelow(this.#random, end);
  }

  /** Tasks take turns within their transactions, so that they compete for the cache. Returns false when idle. */
  #step(slot: Slot): boolean {
    const task = (slot.task ??= this.#start(slot));
    for (const queue of task.inputs) {
      const log = this.log(queue.topic, slot.partition);
      queue.add(log.slice(queue.position! + queue.size), log.length);
    }
    const isBusy = task.process(1) > 0;
    this.#dirty.add(slot);
    if (isBusy && this.#below(this.#conditions.commitRecords) > 0) return true;
    task.flush();
    const isAborted = this.#below(12) === 0;
    if (isAborted) slot.database?.rollback();
    else {
      for (const sent of slot.uncommitted) this.append(...sent);
      for (const { topic, position } of task.inputs) slot.offsets.set(topic, position!);
      for (const { topic, partitionTimeMs } of task.inputs) slot.partitionTimesMs.set(topic, partitionTimeMs);
      slot.progress = { ...task.progress, metadata: new Map(task.progress.metadata) };
      slot.database?.commit([]);
    }
    slot.uncommitted = [];
    this.#dirty.delete(slot);
    if (!isAborted && this.#below(12) > 0) return isBusy;
    task.close();
    slot.task = null;
    return isBusy;
  }

  #start(slot: Slot): Task {
    const { subtopology, partition } = slot;
    const { directory, partitionCount, wallMs } = this.#conditions;
    const id = `${subtopology.id}_${partition}`;
    const mustRestore = slot.database === null || this.#below(4) === 0;
    if (mustRestore && directory !== null) {
      slot.database?.close();
      deleteTaskDatabase(join(directory, id));
      slot.database = openTaskDatabase(join(directory, id));
    }
    const task = new Task(id, subtopology, {
      applicationId: "app",
      config: wallMs === undefined ? {} : { maxTimestampAheadMs: 0 },
      ...(this.#conditions.raceRecords !== undefined && {
        timing: {
          reader: this.#flows.readerPlan(subtopology, () => partitionCount),
          order: this.#flows.orderPlan(subtopology, () => partitionCount),
          peers: [],
          isFollowed: () => true,
        },
      }),
      storage: slot.database ?? new MemoryStorage(),
      cacheBudget: this.#cacheBudget,
      nowMs: () => wallMs ?? 0,
      send: (topic, choice, record) =>
        void slot.uncommitted.push([topic, choice?.(partitionCount)?.[0] ?? this.partitionOf(record.key), record]),
      sendChangelog: (topic, record) => void slot.uncommitted.push([topic, partition, record]),
      lag: () => 0,
      globalStore: () => undefined,
      wake: () => undefined,
      onSkipped: () => undefined,
    });
    if (mustRestore) {
      if (partition % 2 === 0) task.limitRestore(slot.progress);
      for (const { definition, changelogTopic } of subtopology.stores) {
        const log = this.log(changelogTopic, partition);
        // The changelog of a versioned store has a compaction lag.
        const isCompacted = definition.kind !== "versioned" && this.#below(2) === 0;
        for (const { key, value, timestampMs } of isCompacted ? compacted(log) : log)
          task.stores.get(definition.name)!.restore(toBinaryString(key!), value && toBinaryString(value), timestampMs);
      }
      slot.database?.commit([]);
    }
    task.start(
      subtopology.sourceTopics.map((topic) => ({
        topic,
        partition,
        partitionTimeMs: slot.partitionTimesMs.get(topic) ?? -1,
      })),
      slot.progress,
    );
    for (const queue of task.inputs) queue.add([], slot.offsets.get(queue.topic) ?? 0);
    return task;
  }
}
