/**
 * Reserves jobs for a connection whose worker finishes them faster than a broker can lock them (QW4, QW5).
 *
 * A receive waits for its locks to be committed, so a worker with one slot and a handler of 0.1 ms would spend nearly
 * all its time waiting. One commit therefore locks many jobs, and the next receives take them from memory.
 *
 * The jobs wait here and not in the worker, which could neither return them after a crash nor while a handler blocks
 * its event loop. If this process crashes instead, their locks expire without using an attempt (SP25).
 */
import type { Acknowledgement } from "@vitrine/api";
import { sleep, waitAtMost } from "@vitrine/kafka-client";
import type { ReceivedJob, ReceiveOptions, Reservation } from "./backend.ts";

/** After this long, a reservation's remaining jobs are returned. */
export const RESERVATION_MS = 100;
/** The reserve has as many jobs as the worker finishes in this time. */
const AHEAD_MS = 25;
export const RESERVED_JOBS_MAX = 200;
/** If this process crashes, reserved jobs wait for their locks to expire, although no worker has them. */
export const RESERVED_LOCK_MS_MAX = 60_000;
/** A worker must show its pace in this many consecutive receives that get all the jobs that they request. */
export const STREAK_MIN = 16;
/** The weight of the latest receive in the worker's pace. */
const PACE_WEIGHT = 1 / STREAK_MIN;
/** The wait after a reservation that got nothing, because the next one would probably get nothing too. */
const RETRY_MS = 250;
/** How long the accepts of a worker that has reserved jobs wait for each other. */
export const GATHER_MS = 5;

/** The part of `Queues` that it needs, for the connection's current principal. */
export interface ReservableQueues {
  receive(queue: string, options: ReceiveOptions): Promise<readonly ReceivedJob[]>;
  reserve(queue: string, options: ReceiveOptions): Promise<Reservation | null>;
}

interface Held {
  readonly reservation: Reservation;
  readonly waiting: ReceivedJob[];
  readonly endMs: number;
  readonly timer: NodeJS.Timeout;
}

/** Consecutive receives with the same queue and terms. */
interface Streak {
  readonly terms: string;
  receives: number;
  jobs: number;
  /** A moving average of the time from a response to the next receive, per requested job. */
  msPerJob: number;
  respondedMs: number;
  refill: Promise<void> | null;
}

export class JobReserve {
  /** Oldest first. */
  readonly #held = new Set<Held>();
  #streak: Streak | null = null;
  #retryMs = -Infinity;
  #gathered: Promise<void> | undefined;

  async receive(
    queues: ReservableQueues,
    queue: string,
    options: ReceiveOptions,
  ): Promise<{ readonly jobs: readonly ReceivedJob[]; readonly isReserved: boolean }> {
    const streak = this.#continueStreak(queue, options);
    // A receive of its own would overtake the jobs that are on their way.
    if (streak.refill !== null && this.#waitingCount() === 0) await waitAtMost(RESERVATION_MS, streak.refill);
    const reserved = this.#streak === streak && !options.signal.aborted ? this.#take(options.max) : [];
    const jobs = reserved.length > 0 ? reserved : await queues.receive(queue, options);
    streak.respondedMs = performance.now();
    streak.receives = reserved.length > 0 || jobs.length === options.max ? streak.receives + 1 : 0;
    streak.jobs += jobs.length;
    const hasShortLocks = jobs.every(({ lockMs }) => lockMs <= RESERVED_LOCK_MS_MAX);
    if (this.#streak === streak && hasShortLocks) this.#refill(streak, queues, queue, options);
    return { jobs, isReserved: reserved.length > 0 };
  }

  /**
   * Send the acknowledgements when the result resolves. A worker with reserved jobs does not wait for its accepts, so
   * they are gathered to share a commit. Other actions do not overtake them.
   */
  beforeAcknowledging(acknowledgements: readonly Acknowledgement[]): Promise<void> | undefined {
    if (this.#waitingCount() > 0 && acknowledgements.every(({ action }) => action === "accept"))
      this.#gathered ??= sleep(GATHER_MS).then(() => void (this.#gathered = undefined));
    return this.#gathered;
  }

  /** Ends all reservations, including one that is on its way. */
  end(): void {
    this.#streak = null;
    for (const held of this.#held) this.#end(held);
  }

  #continueStreak(queue: string, { worker, lockMs, running, max }: ReceiveOptions): Streak {
    const terms = JSON.stringify([queue, worker, lockMs, running === undefined]);
    const nowMs = performance.now();
    const streak = this.#streak;
    if (streak?.terms === terms && nowMs - streak.respondedMs < RESERVATION_MS) {
      streak.msPerJob += ((nowMs - streak.respondedMs) / max - streak.msPerJob) * PACE_WEIGHT;
      return streak;
    }
    this.end();
    return (this.#streak = { terms, receives: 0, jobs: 0, msPerJob: 0, respondedMs: nowMs, refill: null });
  }

  #waitingCount(): number {
    return this.#held.values().reduce((sum, { waiting }) => sum + waiting.length, 0);
  }

  #take(max: number): ReceivedJob[] {
    for (const held of this.#held) {
      // After a pause of this process, a receive can run before the timer does.
      if (performance.now() >= held.endMs) this.#end(held);
      const { waiting, reservation } = held;
      if (waiting.length === 0) continue;
      // A redelivery may be a last attempt, which has a response to itself (SP24).
      const redeliveryAt = waiting.slice(0, max).findIndex(({ deliveryCount }) => deliveryCount > 1);
      const jobs = waiting.splice(0, redeliveryAt === -1 ? max : Math.max(1, redeliveryAt));
      reservation.deliver(jobs);
      // One reservation is within the byte limit of a receive, but two may not be.
      return jobs;
    }
    return [];
  }

  #refill(streak: Streak, queues: ReservableQueues, queue: string, options: ReceiveOptions): void {
    if (streak.receives < STREAK_MIN || streak.refill !== null || performance.now() < this.#retryMs) return;
    const target = Math.min(RESERVED_JOBS_MAX, streak.jobs, Math.floor(AHEAD_MS / streak.msPerJob));
    const waitingCount = this.#waitingCount();
    if (target < 2 * options.max || 2 * waitingCount > target) return;
    const demand = { ...options, max: target - waitingCount, signal: new AbortController().signal };
    streak.refill = queues
      .reserve(queue, demand)
      // The worker's own receive reports the error.
      .catch(() => null)
      .then((reservation) => {
        streak.refill = null;
        if (reservation === null) return void (this.#retryMs = performance.now() + RETRY_MS);
        const held: Held = {
          reservation,
          waiting: [...reservation.jobs],
          endMs: performance.now() + RESERVATION_MS,
          timer: setTimeout(() => this.#end(held), RESERVATION_MS),
        };
        this.#held.add(held);
        if (this.#streak !== streak) this.#end(held);
      });
  }

  #end(held: Held): void {
    clearTimeout(held.timer);
    this.#held.delete(held);
    held.reservation.end(held.waiting.splice(0));
  }
}
