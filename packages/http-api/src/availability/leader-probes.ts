/**
 * Finds the unavailable partitions of the watched topics (AV1, AV2). Neither metadata nor fetches can: without a quorum
 * dead brokers remain leaders, and a fetch from a frozen broker looks like one from an idle topic.
 */
import { type NodeId, partitionKey, type TopicPartition } from "@vitrine/core";
import { Admin, isPermanentReadError, LATEST } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";

export const PROBE_INTERVAL_MS = 1_000;
/** Outlasts a usual election. Rounds are counted instead of time, so that a stall of this process is not an outage. */
const MISSED_ROUNDS_MAX = 3;
/** Long polls leave between their requests. */
const LINGER_ROUNDS = 5;
const PROBE = { timestamp: LATEST, isolation: "committed", timeoutMs: 5_000, longPoll: true } as const;

interface ProbedPartition {
  /** The rounds that began after its leader last responded. */
  missedRounds: number;
  end: number;
}

type ProbeHost = { readonly closing: AbortSignal; onError(error: unknown): void };
type Watcher = (partitions: readonly ProbedPartition[], isAnyUnavailable: boolean) => void;

export function isUnavailable({ missedRounds }: ProbedPartition): boolean {
  return missedRounds > MISSED_ROUNDS_MAX;
}

export class LeaderProbes {
  readonly #topics = new Map<string, { watchers: Set<Watcher>; partitions: ProbedPartition[]; idleRounds: number }>();
  readonly #inFlight = new Set<NodeId>();
  readonly #engine: Engine;

  constructor(engine: Engine, host: ProbeHost, onStopped: () => void) {
    this.#engine = engine;
    void this.#run(host, onStopped);
  }

  /** Calls the watcher now and in each round. Returns a function that removes it. */
  watch(name: string, watcher: Watcher): () => void {
    const topic = this.#topics.get(name) ?? { watchers: new Set(), partitions: [], idleRounds: 0 };
    this.#topics.set(name, topic);
    topic.watchers.add(watcher);
    topic.idleRounds = 0;
    watcher(topic.partitions, topic.partitions.some(isUnavailable));
    return () => void topic.watchers.delete(watcher);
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
    const due = [...this.#topics].flatMap(([topic, watched]) => {
      if (watched.watchers.size === 0 && ++watched.idleRounds > LINGER_ROUNDS) this.#topics.delete(topic);
      const rows = (this.#engine.topic(topic)?.partitions ?? []).map(({ partition, leader }) => {
        const state = watched.partitions[partition] ?? { missedRounds: 0, end: 0 };
        state.missedRounds++;
        return { topic, partition, leader, state };
      });
      watched.partitions = rows.map(({ state }) => state);
      const isAnyUnavailable = watched.partitions.some(isUnavailable);
      for (const watcher of watched.watchers) watcher(watched.partitions, isAnyUnavailable);
      return rows;
    });
    await Promise.all(
      Array.from(
        Map.groupBy(due, ({ leader }) => leader),
        ([node, rows]) => this.#probe(node, rows),
      ),
    );
  }

  async #probe(node: NodeId, partitions: readonly (TopicPartition & { state: ProbedPartition })[]): Promise<void> {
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
