/**
 * Finds the unavailable partitions of the watched topics (AV1, AV2). Neither metadata nor fetches can: without a quorum
 * dead brokers remain leaders, and a fetch from a frozen broker looks like one from an idle topic. On request, it also
 * samples their high watermarks and log starts (AV7).
 */
import { type NodeId, partitionKey, type TopicPartition, type Uuid } from "@vitrine/core";
import { Admin, EARLIEST, isPermanentReadError, LATEST } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { LogSamples } from "./log-samples.ts";

export const PROBE_INTERVAL_MS = 1_000;
/** Outlasts a usual election. Rounds are counted instead of time, so that a stall of this process is not an outage. */
const MISSED_ROUNDS_MAX = 3;
/** Long polls leave between their requests. */
const LINGER_ROUNDS = 5;
const PROBE = { timestamp: LATEST, isolation: "committed", timeoutMs: 5_000, longPoll: true } as const;

interface ProbedPartition {
  /** The rounds that began after its leader last responded. */
  missedRounds: number;
  /** The last stable offset. */
  end: number;
  samples: LogSamples;
}

/** What the readers of a topic share, so that a round costs each of them little. */
export interface ProbedTopic {
  topicId: Uuid | undefined;
  partitions: ProbedPartition[];
  /** No partition's high watermark has moved lately. */
  isQuiet: boolean;
  /** Grows whenever a partition's log start moves. */
  logStartChanges: number;
}

interface WatchedTopic extends ProbedTopic {
  readonly watchers: Set<Watcher>;
  idleRounds: number;
  logWatchers: number;
  /** The rounds since it last had a watcher of its logs. */
  logIdleRounds: number;
}

interface DuePartition extends TopicPartition {
  readonly leader: NodeId;
  readonly state: ProbedPartition;
  /** Those of the topic that had this name when the round began. */
  readonly samples: LogSamples;
  readonly watched: WatchedTopic;
}

type ProbeHost = { readonly closing: AbortSignal; onError(error: unknown): void };
type Watcher = (partitions: readonly ProbedPartition[], isAnyUnavailable: boolean) => void;

export function isUnavailable({ missedRounds }: ProbedPartition): boolean {
  return missedRounds > MISSED_ROUNDS_MAX;
}

export class LeaderProbes {
  readonly #topics = new Map<string, WatchedTopic>();
  readonly #inFlight = new Set<NodeId>();
  /** Separate, so that a slow leader's samples do not make it look unavailable. */
  readonly #samplesInFlight = new Set<NodeId>();
  readonly #engine: Engine;

  constructor(engine: Engine, host: ProbeHost, onStopped: () => void) {
    this.#engine = engine;
    void this.#run(host, onStopped);
  }

  /** Calls the watcher now and in each round. Returns a function that removes it. */
  watch(name: string, watcher: Watcher): () => void {
    const topic = this.#watched(name);
    topic.watchers.add(watcher);
    topic.idleRounds = 0;
    watcher(topic.partitions, topic.partitions.some(isUnavailable));
    return () => void topic.watchers.delete(watcher);
  }

  /** Like `watch`, and the topic's logs are sampled meanwhile. */
  watchLogs(name: string, watcher: (topic: ProbedTopic) => void): () => void {
    const topic = this.#watched(name);
    const notify = () => watcher(topic);
    topic.logWatchers++;
    topic.logIdleRounds = 0;
    this.watch(name, notify);
    return () => {
      if (topic.watchers.delete(notify)) topic.logWatchers--;
    };
  }

  #watched(name: string): WatchedTopic {
    return this.#topics.getOrInsertComputed(name, () => ({
      topicId: undefined,
      partitions: [],
      isQuiet: false,
      logStartChanges: 0,
      watchers: new Set(),
      idleRounds: 0,
      logWatchers: 0,
      logIdleRounds: Infinity,
    }));
  }

  async #run(host: ProbeHost, onStopped: () => void): Promise<void> {
    do {
      await new Promise((resolve) => setTimeout(resolve, PROBE_INTERVAL_MS).unref());
      if (host.closing.aborted) break;
      this.#round().catch((error: unknown) => host.onError(error));
    } while (this.#topics.size > 0);
    onStopped();
  }

  async #round(): Promise<void> {
    const due = [...this.#topics].flatMap(([topic, watched]) => this.#beginRound(topic, watched));
    const byLeader = Map.groupBy(due, ({ leader }) => leader);
    await Promise.all([...byLeader].flatMap(([node, rows]) => [this.#probe(node, rows), this.#sample(node, rows)]));
  }

  /** Calls the topic's watchers with the results of the last round, and returns the partitions to probe. */
  #beginRound(topic: string, watched: WatchedTopic): DuePartition[] {
    if (watched.watchers.size === 0 && ++watched.idleRounds > LINGER_ROUNDS) this.#topics.delete(topic);
    watched.logIdleRounds = watched.logWatchers > 0 ? 0 : watched.logIdleRounds + 1;
    const { topicId, partitions = [] } = this.#engine.topic(topic) ?? {};
    const rows = partitions.map(({ partition, leader }) => {
      const state = watched.partitions[partition] ?? { missedRounds: 0, end: 0, samples: new LogSamples() };
      state.missedRounds++;
      if (topicId !== watched.topicId) state.samples = new LogSamples();
      return { topic, partition, leader, state, samples: state.samples, watched };
    });
    watched.topicId = topicId;
    watched.partitions = rows.map(({ state }) => state);
    watched.isQuiet = rows.every(({ samples }) => samples.isQuiet);
    const isAnyUnavailable = watched.partitions.some(isUnavailable);
    for (const watcher of watched.watchers) watcher(watched.partitions, isAnyUnavailable);
    return rows;
  }

  async #sample(node: NodeId, due: readonly DuePartition[]): Promise<void> {
    const partitions = due.filter(({ watched }) => watched.logIdleRounds <= LINGER_ROUNDS);
    if (node === -1 || partitions.length === 0 || this.#samplesInFlight.has(node)) return;
    const list = (timestamp: number) =>
      new Admin(this.#engine).listLeaderOffsets({ ...PROBE, isolation: "uncommitted", timestamp, node, partitions });
    this.#samplesInFlight.add(node);
    const [ends, starts] = [await list(LATEST), await list(EARLIEST)];
    this.#samplesInFlight.delete(node);
    for (const { topic, partition, samples, watched } of partitions) {
      const key = partitionKey(topic, partition);
      const [end, start] = [ends.get(key)!, starts.get(key)!];
      if (end.error === "NONE") samples.add(end.offset);
      if (start.error !== "NONE" || start.offset === samples.logStart) continue;
      samples.logStart = start.offset;
      watched.logStartChanges++;
    }
  }

  async #probe(node: NodeId, partitions: readonly DuePartition[]): Promise<void> {
    if (node === -1 || this.#inFlight.has(node)) return;
    this.#inFlight.add(node);
    const listed = await new Admin(this.#engine).listLeaderOffsets({ ...PROBE, node, partitions });
    this.#inFlight.delete(node);
    for (const { topic, partition, state } of partitions) {
      const { error, offset: end } = listed.get(partitionKey(topic, partition))!;
      // The reader itself ends with a permanent error.
      if (error === "NONE" || isPermanentReadError(error)) Object.assign(state, { missedRounds: 0, end });
    }
  }
}
