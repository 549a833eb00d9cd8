/** Reads the offsets from which watermarks are derived, for as long as a task holds something back (SM3). */
import { errorMessageOf, partitionKey } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, findTopic, LATEST, sleep } from "@vitrine/kafka-client";
import { RetriableError } from "../api/errors.ts";
import type { Task } from "../core/task.ts";
import { type FlowGraph, topicsOf, usesEventTime } from "../watermarks/flow-graph.ts";
import { type CommittedInput, type Observation, UpstreamProgress } from "../watermarks/upstream-progress.ts";
import { decodeProgress } from "./commit-metadata.ts";

const INTERVAL_MS = 400;
/** While a record waits for a round, and not only a window. */
const URGENT_INTERVAL_MS = 100;
const BACKOFF_MAX_MS = 1_000;
const STANDBY_INTERVAL_MS = 5_000;
const REQUEST_TIMEOUT_MS = 5_000;
const STALL_WARNING_MS = 60_000;

export interface PollerHost {
  readonly engine: Engine;
  readonly flows: FlowGraph;
  readonly applicationId: string;
  readonly stopped: AbortSignal;
  running(): readonly Task[];
  standby(): readonly Task[];
  wake(): void;
  warn(message: string): void;
}

export class WatermarkPoller {
  readonly #host: PollerHost;
  readonly #admin: Admin;
  readonly #progress: UpstreamProgress;
  #lastRoundMs = 0;
  /** A number that changes whenever a record arrives or is processed, and when it last did. */
  #activity = { sum: 0, atMs: 0 };
  #lastWarningMs = performance.now();

  constructor(host: PollerHost) {
    this.#host = host;
    this.#admin = new Admin(host.engine);
    this.#progress = new UpstreamProgress(host.flows);
  }

  /** Resolves when the host stops, and never rejects. */
  async run(): Promise<void> {
    const { stopped } = this.#host;
    for (; !stopped.aborted; await sleep(URGENT_INTERVAL_MS, stopped))
      try {
        if (performance.now() - this.#lastRoundMs >= this.#intervalMs()) await this.#round();
      } catch (error) {
        this.#warn(`the progress of upstream tasks cannot be read: ${errorMessageOf(error)}; retrying`);
      }
  }

  #intervalMs(): number {
    const tasks = this.#host.running();
    if (tasks.some(({ watermark, leadLimit }) => watermark?.isWaiting || leadLimit?.isReached))
      return this.#backoffMs(tasks);
    if (
      tasks.some(({ watermark, leadLimit }) => watermark?.needsRound || watermark?.hasTimers || leadLimit?.needsRound)
    )
      return Math.max(INTERVAL_MS, this.#backoffMs(tasks));
    this.#lastWarningMs = performance.now();
    return this.#host.standby().some(({ subtopology }) => usesEventTime(subtopology)) ? STANDBY_INTERVAL_MS : Infinity;
  }

  /** Grows while nothing is processed, as when an upstream query is paused. */
  #backoffMs(tasks: readonly Task[]): number {
    const nowMs = performance.now();
    const sum = tasks
      .flatMap(({ inputs }) => inputs)
      .reduce((total, { position, size }) => total + 2 * (position ?? 0) + size, 0);
    if (sum !== this.#activity.sum) this.#activity = { sum, atMs: nowMs };
    return Math.min((nowMs - this.#activity.atMs) / 10, BACKOFF_MAX_MS);
  }

  async #round(): Promise<void> {
    const host = this.#host;
    const tasks = host.running();
    const seen = tasks.map(({ watermark }) => watermark?.seen);
    const observation = await this.#observe(tasks);
    if (host.stopped.aborted) return;
    const round = this.#progress.startRound(observation);
    for (const [index, { watermark, leadLimit, inputs }] of tasks.entries()) {
      watermark?.onRound(round, seen[index]!, (topic) => this.#progress.markOf(topic));
      leadLimit?.onRound(observation, host.applicationId, inputs);
    }
    for (const task of host.standby()) {
      const partition = Number(task.id.split("_")[1]);
      const inputs = task.subtopology.sourceTopics;
      task.limitRestore(
        inputs.flatMap((topic) => observation.committed(host.applicationId, topic, partition) ?? [])[0],
      );
    }
    host.wake();
    const behind = new Set(tasks.flatMap(({ watermark }) => watermark?.topicsBehind(STALL_WARNING_MS) ?? []));
    if (behind.size > 0) this.#warn(`the tasks that write ${[...behind].join(", ")} are behind, paused or stopped`);
    const stalled = new Set(tasks.flatMap(({ watermark }) => watermark?.topicsStalled() ?? []));
    if (stalled.size > 0)
      this.#warn(
        `a task before ${[...stalled].join(", ")} holds results, and its source partition has no newer records; ` +
          "set an idle timeout in the application or query that writes it",
      );
  }

  async #observe(tasks: readonly Task[]): Promise<Observation> {
    const { flows, applicationId } = this.#host;
    const startMs = (this.#lastRoundMs = performance.now());
    const inputs = [...new Set(tasks.flatMap((task) => (task.watermark ? task.subtopology.sourceTopics : [])))];
    const shared = tasks.flatMap(({ watermark }) => watermark?.plan.sharedSinks ?? []).map(({ topic }) => topic);
    const peers = tasks.flatMap(({ leadLimit }) => leadLimit?.peers ?? []);
    const sinks = flows.sinksBefore([...inputs, ...shared]);
    const groups = new Set(sinks.map(({ group }) => group));
    if (peers.length > 0 || this.#host.standby().length > 0) groups.add(applicationId);
    const topics = new Set([...inputs, ...sinks.flatMap(topicsOf), ...peers.flatMap((peer) => peer.sourceTopics)]);
    const commits = await mapOf(groups, (group) => this.#commitsOf(group));
    const endOffsets = await mapOf(topics, (topic) => this.#endOffsetsOf(topic));
    return {
      startMs,
      endOffsets,
      committed: (group, topic, partition) => commits.get(group)?.get(partitionKey(topic, partition)),
    };
  }

  async #commitsOf(group: string): Promise<Map<string, CommittedInput>> {
    return new Map(
      (await this.#admin.fetchOffsets(group)).map(({ topic, partition, offset, metadata }) => [
        partitionKey(topic, partition),
        { offset, streamTimeMs: -1, metadata: new Map(), ...decodeProgress(metadata) },
      ]),
    );
  }

  async #endOffsetsOf(name: string): Promise<number[]> {
    const { engine, flows } = this.#host;
    // A deleted source has no records to wait for, but an upstream query may be about to create its internal topic.
    const mayBeDeleted = engine.topic(name) === undefined && !flows.isDerived(name);
    if (mayBeDeleted && (await this.#admin.topicError(name)) === "UNKNOWN_TOPIC_OR_PARTITION") return [];
    const topic = await findTopic(engine, name);
    const partitions = [...topic.partitions.keys()];
    // One writer's committed records may follow another's open transaction.
    const isolation = flows.isDerived(name) ? "uncommitted" : "committed";
    const query = { partitions, timestamp: LATEST, isolation, timeoutMs: REQUEST_TIMEOUT_MS } as const;
    const listed = await this.#admin.listOffsets(topic, query);
    return partitions.map((partition) => {
      const { error, offset } = listed.get(partition)!;
      if (error === "NONE") return offset;
      throw new RetriableError(`cannot list the offsets of ${name}-${partition} (${error})`);
    });
  }

  #warn(reason: string): void {
    if (this.#host.stopped.aborted || performance.now() - this.#lastWarningMs < STALL_WARNING_MS) return;
    this.#lastWarningMs = performance.now();
    this.#host.warn(`windows stay open and joins wait, because ${reason}`);
  }
}

async function mapOf<T>(keys: Iterable<string>, read: (key: string) => Promise<T>): Promise<Map<string, T>> {
  return new Map(await Promise.all(Array.from(keys, async (key) => [key, await read(key)] as const)));
}
