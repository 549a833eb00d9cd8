/**
 * The receives that wait for jobs of one queue. They share one wait request per leader, and are served in order (QU9).
 */
import { ProblemError, throwProblem } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Backoff } from "@vitrine/kafka-client";
import type { ReceivedJob, ReceiveOptions } from "../backend.ts";
import { tooManyWaiters, unknownQueue } from "../problems.ts";
import type { JobSource } from "./job-source.ts";
import { keyOf, type SourcePartition } from "./leader-call.ts";
import { type Leases, RECEIVE_BYTES_MAX } from "./leases.ts";

const WAITERS_MAX = 2_000;
/** Concurrent acquisitions per round while a leader has jobs for every waiter. The last width repeats. */
const ROUND_WIDTHS = [1, 1, 2, 4, 8, 16];
const BACKOFF_MAX_MS = 250;
/** Brokers accept 4,096 bytes in a request's tag. */
const NAMES_BYTES_MAX = 4_000;
const NAMES_INTERVAL_MS = 1_000;

interface Waiter {
  readonly options: ReceiveOptions;
  /** An acquisition for this waiter is in flight, and must finish before the waiter does. */
  isClaimed: boolean;
  isExpired: boolean;
  finish(result: readonly ReceivedJob[] | Error): void;
}

interface Watch {
  /** Identifies the partitions of its wait request. */
  readonly key: string;
  readonly stop: AbortController;
}

export class LongPolls {
  readonly #engine: Engine;
  readonly #source: JobSource;
  readonly #leases: Leases;
  /** Oldest first. */
  readonly #waiters = new Set<Waiter>();
  readonly #watches = new Map<NodeId, Watch>();
  #nameCursor = 0;
  readonly #namesSentMs = new Map<NodeId, number>();
  #unsubscribe: (() => void) | null = null;

  constructor(engine: Engine, source: JobSource, leases: Leases) {
    this.#engine = engine;
    this.#source = source;
    this.#leases = leases;
  }

  get isEmpty(): boolean {
    return this.#waiters.size === 0;
  }

  wait(options: ReceiveOptions, waitMs: number): Promise<readonly ReceivedJob[]> {
    if (this.#waiters.size >= WAITERS_MAX) throwProblem(tooManyWaiters(this.#source.target.queue, WAITERS_MAX));
    const { promise, resolve, reject } = Promise.withResolvers<readonly ReceivedJob[]>();
    const expire = () => {
      waiter.isExpired = true;
      if (!waiter.isClaimed) waiter.finish([]);
    };
    const timer = setTimeout(expire, waitMs);
    const waiter: Waiter = {
      options,
      isClaimed: false,
      isExpired: false,
      finish: (result) => {
        clearTimeout(timer);
        options.signal.removeEventListener("abort", expire);
        this.#waiters.delete(waiter);
        if (this.isEmpty) {
          this.#unsubscribe?.();
          this.#unsubscribe = null;
        }
        if (result instanceof Error) reject(result);
        else resolve(result);
      },
    };
    options.signal.addEventListener("abort", expire);
    this.#waiters.add(waiter);
    this.#unsubscribe ??= this.#engine.onMetadata(() => this.#watchLeaders());
    this.#watchLeaders();
    return promise;
  }

  close(): void {
    for (const { stop } of this.#watches.values()) stop.abort();
    this.#watches.clear();
    for (const waiter of this.#waiters) waiter.isExpired = true;
    this.#finishUnclaimed([]);
  }

  #unclaimed(max: number): Waiter[] {
    const unclaimed = this.#waiters.values().filter(({ isClaimed }) => !isClaimed);
    return unclaimed.take(max).toArray();
  }

  /** The names that a wait request reports to its leader. They take turns if not all of them fit (QW3). */
  #nextNames(node: NodeId): string[] {
    // A busy queue has a wait request for every few jobs.
    if (performance.now() - (this.#namesSentMs.get(node) ?? -Infinity) < NAMES_INTERVAL_MS) return [];
    this.#namesSentMs.set(node, performance.now());
    const all = [...new Set(Array.from(this.#waiters, ({ options }) => options.worker))].toSorted();
    const names: string[] = [];
    for (let bytes = 0; names.length < all.length; this.#nameCursor++) {
      const name = all[this.#nameCursor % all.length]!;
      bytes += Buffer.byteLength(JSON.stringify(name)) + 1;
      if (bytes > NAMES_BYTES_MAX) break;
      names.push(name);
    }
    return names;
  }

  #finishUnclaimed(result: readonly [] | Error): void {
    for (const waiter of this.#unclaimed(WAITERS_MAX)) waiter.finish(result);
  }

  #deleted(): Error {
    const { queue } = this.#source.target;
    return new ProblemError(unknownQueue(queue, `queue ${queue} or its topic was deleted during the wait`));
  }

  /** Starts the missing watches, and replaces those whose leader has gained or lost a partition. */
  #watchLeaders(): void {
    const byLeader = Map.groupBy(this.#source.partitions(), ({ leader }) => leader);
    if (byLeader.size === 0) this.#finishUnclaimed(this.#deleted());
    const watchKey = (node: NodeId) => (byLeader.get(node) ?? []).map((at) => keyOf(at.topicId, at.partition)).join();
    for (const [node, { key, stop }] of this.#watches)
      if (key !== watchKey(node)) {
        stop.abort();
        this.#watches.delete(node);
      }
    if (this.#unclaimed(1).length === 0) return;
    for (const [node, partitions] of byLeader) {
      if (node === -1 || this.#watches.has(node)) continue;
      const watch = { key: watchKey(node), stop: new AbortController() };
      this.#watches.set(node, watch);
      void this.#watch(node, partitions, watch);
    }
  }

  async #watch(node: NodeId, partitions: readonly SourcePartition[], watch: Watch): Promise<void> {
    const { signal } = watch.stop;
    const backoff = new Backoff({ timeoutMs: Infinity, backoffMaxMs: BACKOFF_MAX_MS, signal });
    try {
      while (!signal.aborted && this.#unclaimed(1).length > 0) {
        const startMs = performance.now();
        const { hasJobs, errors } = await this.#leases.wait(partitions, this.#nextNames(node), signal);
        if (signal.aborted) break;
        if (hasJobs && (await this.#serve(node))) backoff.reset();
        else if (await this.#source.isDeleted(errors)) throw this.#deleted();
        // A leader that responds at once, with an error or with jobs that others take, must not cause a busy loop.
        else if (performance.now() - startMs < BACKOFF_MAX_MS) await backoff.wait();
        else backoff.reset();
      }
    } catch (error) {
      this.#finishUnclaimed(error as Error);
    }
    if (this.#watches.get(node) === watch) this.#watches.delete(node);
  }

  /** Acquires jobs for the oldest waiters until one gets none. Returns whether any got jobs. */
  async #serve(node: NodeId): Promise<boolean> {
    let hasServed = false;
    for (let round = 0; ; round++) {
      const waiters = this.#unclaimed(ROUND_WIDTHS[round] ?? ROUND_WIDTHS.at(-1)!);
      const served = await Promise.all(waiters.map((waiter) => this.#serveOne(node, waiter)));
      hasServed ||= served.includes(true);
      if (served.length === 0 || served.includes(false)) return hasServed;
    }
  }

  async #serveOne(node: NodeId, waiter: Waiter): Promise<boolean> {
    const partitions = this.#source.nextOrder().flatMap(([leader, run]) => (leader === node ? run : []));
    if (partitions.length === 0) return false;
    waiter.isClaimed = true;
    try {
      const demand = { ...waiter.options, bytesMax: RECEIVE_BYTES_MAX, isEmpty: true };
      const { jobs } = await this.#leases.acquire(partitions, demand);
      this.#source.advancePast(jobs);
      waiter.isClaimed = false;
      if (jobs.length > 0 || waiter.isExpired) waiter.finish(jobs);
      // The watches of other leaders may have ended while every waiter was claimed.
      else this.#watchLeaders();
      return jobs.length > 0;
    } catch (error) {
      waiter.finish(error as Error);
      return false;
    }
  }
}
