import { type ProcessingConfig, TopologyError } from "../api/errors.ts";
import type { DropReason } from "../api/processor.ts";
import type { Serdes } from "../api/serde.ts";
import type {
  KeyValueStore,
  SessionStore,
  StoreBuilder,
  TimestampedKeyValueStore,
  TimestampedWindowStore,
  VersionedKeyValueStore,
  WindowStore,
} from "../api/stores.ts";
import { checkedDuration } from "../api/windows.ts";
import type { StoreKind } from "../core/state.ts";
import { graphOf } from "../core/topology-registry.ts";
import type { ValueCodec } from "../stores/store-codecs.ts";
import type { Topology } from "../topology.ts";
import { LocalRun } from "./local-run.ts";
import { type InputTime, inputTopic, outputTopic, type TestInputTopic, type TestOutputTopic } from "./test-topics.ts";
import { keyValueView, windowView } from "./value-views.ts";

export interface TestDriverConfig extends ProcessingConfig {
  /** The prefix of internal topics. Default: "test". */
  readonly applicationId?: string;
  /** Default: 0, so that a test does not depend on when it runs. */
  readonly initialWallClockTimeMs?: number;
  /** How many of its own records the topology may read for one input, before the driver fails. Default: 100,000. */
  readonly maxFeedbackRecords?: number;
}

export interface TestOperatorMetrics {
  /** Records received. */
  readonly processed: number;
  readonly dropped: Partial<Record<DropReason, number>>;
}

const isTimestamped = (store: unknown) => (store as { values: ValueCodec<unknown> }).values.isTimestamped;

/**
 * Runs a topology synchronously, with a manual clock and no broker. Every topic has one partition, all sub-topologies
 * share one stream time, and the record caches are flushed after each record.
 */
export class TopologyTestDriver {
  readonly #run: LocalRun;

  constructor(topology: Topology, config: TestDriverConfig = {}) {
    const { applicationId = "test", initialWallClockTimeMs = 0, maxFeedbackRecords = 100_000 } = config;
    const nowMs = checkedDuration("initialWallClockTimeMs", initialWallClockTimeMs);
    if (!Number.isSafeInteger(maxFeedbackRecords) || maxFeedbackRecords < 0)
      throw new TopologyError(`maxFeedbackRecords must be a non-negative integer; got ${maxFeedbackRecords}`);
    this.#run = new LocalRun(graphOf(topology), { applicationId, nowMs, maxFeedbackRecords, config });
  }

  /** The serdes default to `serdes.string()` for keys and `serdes.json()` for values. */
  createInputTopic<K = string, V = unknown>(
    topic: string,
    serdes: Serdes<K, V> = {},
    { startMs = this.#run.nowMs, advanceMs = 0 }: InputTime = {},
  ): TestInputTopic<K, V> {
    const { sourceTopics } = this.#run;
    if (!sourceTopics.includes(topic))
      throw new TopologyError(`the topology does not read topic ${topic}; it reads ${sourceTopics.join(", ")}`);
    return inputTopic(topic, serdes, { startMs, advanceMs }, (record) => this.#run.pipe(topic, record));
  }

  /** Also reads repartition, changelog and dead-letter topics. */
  createOutputTopic<K = string, V = unknown>(topic: string, serdes: Serdes<K, V> = {}): TestOutputTopic<K, V> {
    return outputTopic(topic, serdes, this.#run.unread(topic));
  }

  /** Runs the wall-clock punctuators that become due, and the idle timeout. */
  advanceWallClockTime(advanceMs: number): void {
    this.#run.advanceWallClock(checkedDuration("advanceMs", advanceMs));
  }

  /** Waits until all `mapAsync` calls have finished and their results have been processed. */
  settle(): Promise<void> {
    return this.#run.settle();
  }

  /**
   * Replaces the processors and stores with new ones, restored from the changelogs, and resumes from the last commit.
   * A record that failed, or that `mapAsync` still holds, is processed again. Global stores are retained. Stores that
   * were obtained earlier must be obtained again.
   */
  restart(): void {
    this.#run.restart();
  }

  producedTopicNames(): Set<string> {
    return new Set(this.#run.producedTopics);
  }

  /** The counters of each operator, by name, since the last restart. */
  metrics(): Map<string, TestOperatorMetrics> {
    const metrics = new Map<string, TestOperatorMetrics>();
    for (const { name, processed, dropped } of this.#run.tasks.flatMap(({ operators }) => operators)) {
      const counts: TestOperatorMetrics["dropped"] = {};
      for (const [reason, { count }] of dropped) counts[reason] = count;
      metrics.set(name, { processed, dropped: counts });
    }
    return metrics;
  }

  /** The store as a processor sees it. */
  getStateStore<S>(store: StoreBuilder<S> | string): S {
    return this.#store(typeof store === "string" ? store : store.name, null) as S;
  }

  /** Omits the timestamps of a store that has them, as a table's does. */
  getKeyValueStore<K, V>(name: string): KeyValueStore<K, V> {
    const store = this.#store(name, "key-value");
    return isTimestamped(store)
      ? keyValueView(store as TimestampedKeyValueStore<K, V>)
      : (store as KeyValueStore<K, V>);
  }

  getTimestampedKeyValueStore<K, V>(name: string): TimestampedKeyValueStore<K, V> {
    return this.#timestampedStore(name, "key-value") as TimestampedKeyValueStore<K, V>;
  }

  getVersionedKeyValueStore<K, V>(name: string): VersionedKeyValueStore<K, V> {
    return this.#store(name, "versioned") as VersionedKeyValueStore<K, V>;
  }

  getWindowStore<K, V>(name: string): WindowStore<K, V> {
    const store = this.#store(name, "window");
    return isTimestamped(store) ? windowView(store as TimestampedWindowStore<K, V>) : (store as WindowStore<K, V>);
  }

  getTimestampedWindowStore<K, V>(name: string): TimestampedWindowStore<K, V> {
    return this.#timestampedStore(name, "window") as TimestampedWindowStore<K, V>;
  }

  getSessionStore<K, V>(name: string): SessionStore<K, V> {
    return this.#store(name, "session") as SessionStore<K, V>;
  }

  close(): void {
    this.#run.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #timestampedStore(name: string, kind: StoreKind): unknown {
    const store = this.#store(name, kind);
    if (isTimestamped(store)) return store;
    throw new TopologyError(`store ${name} has no timestamps; use the getter without "Timestamped"`);
  }

  #store(name: string, kind: StoreKind | null): unknown {
    const { tasks } = this.#run;
    const task = tasks.find(({ stores }) => stores.has(name));
    if (task === undefined) {
      const names = tasks.flatMap(({ stores }) => [...stores.keys()]);
      throw new TopologyError(`no open store is named ${name}; the stores are: ${names.join(", ") || "none"}`);
    }
    const { definition } = task.subtopology.stores.find((plan) => plan.definition.name === name)!;
    if (kind !== null && definition.kind !== kind)
      throw new TopologyError(`store ${name} is a ${definition.kind} store, not a ${kind} store; use its own getter`);
    return task.stores.get(name)!.api;
  }
}
