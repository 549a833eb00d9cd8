/** The receives of one consumer. They share its fetches, and are served in order of arrival (QK5). */
import { throwProblem } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { fail, KafkaError, sleep } from "@vitrine/kafka-client";
import { QUEUE_LIMITS } from "@vitrine/protocol/types";
import type { QueueTarget, ReceivedJob, ReceiveOptions } from "../backend.ts";
import { partitionsOf, permanentFailure, unavailable } from "../native/leader-call.ts";
import { tooManyWaiters } from "../problems.ts";
import { StaleTargetError } from "../targets.ts";
import type { Acquirer } from "./acquirer.ts";
import { Arrivals } from "./arrivals.ts";

const WAITERS_MAX = 2_000;
/** Nothing reports the jobs that other processes release. */
const POLL_MS = 500;
const RETRY_PAUSE_MS = 100;
/** How long a receive retries while no partition is served, even if its wait is shorter. */
const RETRY_MS = 10_000;

interface Waiter {
  readonly options: ReceiveOptions;
  readonly startMs: number;
  finish(result: readonly ReceivedJob[] | Error): void;
}

export class Receives {
  target: QueueTarget;
  readonly #engine: Engine;
  readonly #acquirer: Acquirer;
  readonly #arrivals: Arrivals;
  readonly #onPartitionError: () => void;
  /** Oldest first. */
  readonly #waiters = new Set<Waiter>();
  /** Ends the pause after the current round. Null while no rounds run. */
  #wake: AbortController | null = null;

  constructor(engine: Engine, target: QueueTarget, acquirer: Acquirer, onPartitionError: () => void) {
    this.target = target;
    this.#engine = engine;
    this.#acquirer = acquirer;
    this.#arrivals = new Arrivals(engine, () => this.wake());
    this.#onPartitionError = onPartitionError;
  }

  receive(options: ReceiveOptions): Promise<readonly ReceivedJob[]> {
    if (this.#waiters.size >= WAITERS_MAX) throwProblem(tooManyWaiters(this.target.queue, WAITERS_MAX));
    const { promise, resolve, reject } = Promise.withResolvers<readonly ReceivedJob[]>();
    const abort = () => waiter.finish([]);
    const waiter: Waiter = {
      options,
      startMs: performance.now(),
      finish: (result) => {
        options.signal.removeEventListener("abort", abort);
        this.#waiters.delete(waiter);
        if (result instanceof Error) reject(result);
        else resolve(result);
      },
    };
    options.signal.addEventListener("abort", abort);
    this.#waiters.add(waiter);
    if (this.#wake === null) void this.#run();
    else this.wake();
    return promise;
  }

  wake(): void {
    this.#wake?.abort();
  }

  finishAll(result: readonly [] | Error): void {
    for (const waiter of this.#waiters) waiter.finish(result);
    this.wake();
  }

  async #run(): Promise<void> {
    while (this.#waiters.size > 0) {
      this.#wake = new AbortController();
      try {
        await sleep(await this.#round(), this.#wake.signal);
      } catch (error) {
        this.finishAll(error as Error);
      }
    }
    this.#wake = null;
  }

  /** Returns the pause before the next round. */
  async #round(): Promise<number> {
    const { queue } = this.target;
    const partitions = partitionsOf(this.#engine, this.target);
    if (partitions.length === 0) throw new StaleTargetError();
    // A receive that arrives during the round may follow a write that the round does not see.
    const present = [...this.#waiters];
    const { isLoading: wasLoading } = this.#acquirer;
    const { errors, hasSkipped } = await this.#acquirer.acquire(partitions, () => this.#demand());
    if (errors.length > 0) this.#engine.refreshMetadata([...new Set(errors.map(({ at }) => at.topic))], "retry");
    if (
      errors.some(
        ({ error }) =>
          error === "INVALID_REQUEST" || error === "UNKNOWN_SERVER_ERROR" || error === "UNKNOWN_TOPIC_OR_PARTITION",
      )
    )
      this.#onPartitionError();
    if (this.#serve()) return 0;
    for (const error of errors) {
      const failure = permanentFailure(queue, error);
      if (failure !== null) fail(failure);
    }

    const isUnavailable = errors.length === partitions.length;
    if (!isUnavailable && (wasLoading || this.#acquirer.isLoading)) return RETRY_PAUSE_MS;
    let pauseMs = errors.length > 0 ? RETRY_PAUSE_MS : POLL_MS;
    for (const waiter of present) {
      const leftMs = waiter.startMs + Math.max(waiter.options.waitMs, isUnavailable ? RETRY_MS : 0) - performance.now();
      if (leftMs > 0) pauseMs = Math.min(pauseMs, leftMs);
      else waiter.finish(isUnavailable ? new KafkaError(unavailable(queue, errors[0]!.at, errors[0]!)) : []);
    }
    if (this.#waiters.size === 0 || hasSkipped) return 0;
    this.#arrivals.watch(partitions);
    return pauseMs;
  }

  #demand(): number {
    return Math.min(
      QUEUE_LIMITS.recordsMax,
      this.#waiters.values().reduce((sum, { options }) => sum + options.max, 0),
    );
  }

  /** Returns whether a receive got jobs. */
  #serve(): boolean {
    const { size } = this.#waiters;
    for (const waiter of this.#waiters) {
      const jobs = this.#acquirer.claim(waiter.options);
      if (jobs.length === 0) break;
      waiter.finish(jobs);
    }
    return this.#waiters.size < size;
  }
}
