/** Runs a topology without a broker: all sub-topologies as one task, with topics in memory. */
import { type ProcessingConfig, StreamsError } from "../api/errors.ts";
import type { Subtopology } from "../core/plan.ts";
import type { CacheBudget } from "../core/state.ts";
import { Task, type TaskInput, type TaskProgress } from "../core/task.ts";
import type { InputRecord, OutputRecord, TaskHost } from "../core/task-host.ts";
import type { TopologyGraph } from "../core/topology-graph.ts";
import { toBinaryString } from "../serdes/binary-string.ts";
import { MemoryStorage } from "../stores/memory-storage.ts";
import { CompactedLog } from "./compacted-log.ts";
import { InputHeap } from "./input-heap.ts";

const DEFAULT_CACHE_BYTES = 10 * 1024 * 1024;

export interface RunSettings {
  readonly applicationId: string;
  readonly nowMs: number;
  readonly maxFeedbackRecords: number;
  readonly config: ProcessingConfig;
}

export class LocalRun {
  nowMs: number;
  readonly producedTopics = new Set<string>();
  readonly #settings: RunSettings;
  readonly #subtopology: Subtopology;
  readonly #cacheBudget: CacheBudget;
  readonly #globalTasks: Task[];
  readonly #changelogs = new Map<string, CompactedLog>();
  readonly #unread = new Map<string, OutputRecord[]>();
  /** For each source topic, the records from its committed offset on. */
  readonly #sources = new Map<string, { records: InputRecord[]; endOffset: number }>();
  /** What the current step has produced. */
  #sent: (readonly [topic: string, record: OutputRecord])[] = [];
  #committed: { readonly inputs: readonly TaskInput[]; readonly progress: TaskProgress | null };
  #task: Task;
  #heap = new InputHeap();
  #isSuspended = false;
  #isClosed = false;
  #failure: { readonly cause: unknown } | null = null;
  #wakeCount = 0;
  readonly #waiters: (() => void)[] = [];

  constructor(graph: TopologyGraph, settings: RunSettings) {
    const plan = graph.plan(settings.applicationId);
    this.#settings = settings;
    this.nowMs = settings.nowMs;
    const maxBytes = settings.config.statestoreCacheMaxBytes ?? DEFAULT_CACHE_BYTES;
    this.#cacheBudget = { maxBytes, usedBytes: 0, cacheCount: 0 };
    this.#subtopology = merged(plan.subtopologies, [...graph.nodes.keys()]);
    for (const { definition, changelogTopic } of this.#subtopology.stores)
      if (definition.changelogConfigs !== null)
        this.#changelogs.set(changelogTopic, new CompactedLog(definition.changelogConfigs));
    for (const { sourceTopics } of [this.#subtopology, ...plan.globalSubtopologies])
      for (const topic of sourceTopics) this.#sources.set(topic, { records: [], endOffset: 0 });
    const inputsOf = ({ sourceTopics }: Subtopology) => sourceTopics.map((topic) => ({ topic, partition: 0 }));
    this.#globalTasks = plan.globalSubtopologies.map((one) => new Task(`${one.id}_0`, one, this.#newHost()));
    for (const task of this.#globalTasks) task.start(inputsOf(task.subtopology), null);
    this.#committed = { inputs: inputsOf(this.#subtopology), progress: null };
    this.#task = new Task("0_0", this.#subtopology, this.#newHost());
    this.#start();
  }

  get tasks(): readonly Task[] {
    return [this.#task, ...this.#globalTasks];
  }

  get sourceTopics(): string[] {
    return [...this.#sources.keys()];
  }

  /** A changelog's records are retained in full only once it has a reader, which starts with the compacted log. */
  unread(topic: string): OutputRecord[] {
    if (!this.#unread.has(topic)) this.#unread.set(topic, [...(this.#changelogs.get(topic)?.records ?? [])]);
    return this.#unread.get(topic)!;
  }

  pipe(topic: string, record: OutputRecord): void {
    this.#work(() => this.#deliver(topic, record));
  }

  advanceWallClock(advanceMs: number): void {
    this.#work(() => {
      // The idle period starts before the clock moves.
      for (const task of this.tasks) task.tick();
      this.nowMs += advanceMs;
      for (const task of this.tasks) task.tick();
      this.#commit();
    });
  }

  async settle(): Promise<void> {
    for (;;) {
      const wakeCount = this.#wakeCount;
      this.#work(() => this.#commit());
      if (!this.#isSuspended) return;
      if (wakeCount === this.#wakeCount) await new Promise<void>((resolve) => void this.#waiters.push(resolve));
    }
  }

  restart(): void {
    this.#checkOpen();
    if (this.#failure === null) this.#work(() => this.#commit());
    this.#task.close();
    this.#failure = null;
    this.#isSuspended = false;
    this.#sent = [];
    this.#heap = new InputHeap();
    this.#task = new Task("0_0", this.#subtopology, this.#newHost());
    this.#wake();
    this.#start();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#wake();
    for (const task of this.tasks) task.close();
  }

  #start(): void {
    const task = this.#task;
    this.#work(() => {
      for (const { definition, changelogTopic } of this.#subtopology.stores) {
        const store = task.stores.get(definition.name)!;
        for (const { key, value, timestampMs } of this.#changelogs.get(changelogTopic)?.records ?? [])
          store.restore(toBinaryString(key!), value && toBinaryString(value), timestampMs);
      }
      task.start(this.#committed.inputs, this.#committed.progress);
      for (const queue of task.inputs) {
        const { records, endOffset } = this.#sources.get(queue.topic)!;
        queue.add([...records], endOffset);
        this.#heap.offer(queue);
      }
    });
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new StreamsError("the test driver is closed; create a new one");
  }

  /** Runs `action`, and then processes records until none is ready, with a commit after each. */
  #work(action: () => void): void {
    this.#checkOpen();
    if (this.#failure !== null)
      throw new StreamsError("the topology has failed; call restart() or create a new test driver", this.#failure);
    try {
      action();
      this.#publish();
      const { maxFeedbackRecords } = this.#settings;
      for (let count = 0; this.#heap.first !== null; count++) {
        const queue = this.#heap.first;
        if (count > maxFeedbackRecords)
          throw new StreamsError(
            `one input caused more than ${maxFeedbackRecords} records to be read back, most recently from topic ` +
              `${queue.topic}; end the loop in the topology, or raise maxFeedbackRecords`,
          );
        const { size } = queue;
        if (this.#task.process(1, queue) === 0) break;
        if (queue.size < size) {
          this.#heap.removeFirst();
          this.#heap.offer(queue);
        }
        this.#commit();
      }
    } catch (cause) {
      this.#failure = { cause };
      throw cause;
    }
  }

  #commit(): void {
    const task = this.#task;
    this.#isSuspended = !task.flush();
    if (!this.#isSuspended) {
      const { streamTimeMs, metadata } = task.progress;
      this.#committed = {
        inputs: task.inputs.map(({ topic, partition, partitionTimeMs }) => ({ topic, partition, partitionTimeMs })),
        progress: { streamTimeMs, metadata: new Map(metadata) },
      };
      for (const { topic, size } of task.inputs) {
        const { records } = this.#sources.get(topic)!;
        records.splice(0, records.length - size);
      }
    }
    this.#publish();
  }

  #publish(): void {
    // Delivering an unreadable record can send a dead letter.
    while (this.#sent.length > 0)
      for (const [topic, record] of this.#sent.splice(0)) {
        this.producedTopics.add(topic);
        const changelog = this.#changelogs.get(topic);
        if (changelog === undefined || this.#unread.has(topic)) this.unread(topic).push(record);
        changelog?.append(record);
        if (this.#sources.has(topic)) this.#deliver(topic, record);
      }
  }

  #deliver(topic: string, record: OutputRecord): void {
    const source = this.#sources.get(topic)!;
    const input = { ...record, offset: source.endOffset++ };
    const task = this.tasks.find(({ subtopology }) => subtopology.sourceTopics.includes(topic))!;
    const queue = task.inputs.find((one) => one.topic === topic)!;
    queue.add([input], source.endOffset);
    if (task === this.#task) {
      source.records.push(input);
      this.#heap.offer(queue);
    } else {
      task.process(1);
      task.flush();
    }
  }

  #wake(): void {
    this.#wakeCount++;
    for (const resolve of this.#waiters.splice(0)) resolve();
  }

  #newHost(): TaskHost {
    return {
      applicationId: this.#settings.applicationId,
      config: this.#settings.config,
      storage: new MemoryStorage(),
      cacheBudget: this.#cacheBudget,
      nowMs: () => this.nowMs,
      send: (topic, choice, record) => {
        if (choice?.(1)?.length !== 0) this.#sent.push([topic, record]);
      },
      sendChangelog: (topic, record) => void this.#sent.push([topic, record]),
      lag: () => 0,
      isInTransit: (topic) =>
        this.#sent.some(([to]) => to === topic) ||
        this.#task.inputs.some((queue) => queue.topic === topic && queue.size > 0),
      globalStore: (name) => this.#globalTasks.find(({ stores }) => stores.has(name))?.stores.get(name)!.api,
      wake: () => this.#wake(),
      onSkipped: () => undefined,
    };
  }
}

/** `order` has the names of all nodes, in the order in which they were added. */
export function merged(subtopologies: readonly Subtopology[], order: readonly string[]): Subtopology {
  const byName = new Map(subtopologies.flatMap(({ nodes }) => nodes.map((node) => [node.name, node] as const)));
  const plans = new Map(
    subtopologies.flatMap(({ stores }) => stores.map((plan) => [plan.definition.name, plan] as const)),
  );
  const nodes = order.flatMap((name) => byName.get(name) ?? []);
  const storeNames = new Set(nodes.flatMap((node) => (node.kind === "processor" ? node.stores : [])));
  const stores = [...storeNames].map((name) => plans.get(name)!);
  return { id: 0, nodes, stores, sourceTopics: subtopologies.flatMap(({ sourceTopics }) => sourceTopics) };
}
