/** Lets the small receives of one turn share an acquisition (QU19). */
import { QUEUE_LIMITS } from "@vitrine/protocol/types";
import type { ReceivedJob, ReceiveOptions } from "../backend.ts";
import { Batcher, type Defer } from "./batcher.ts";

/** A larger receive already spreads the cost of its request over many jobs. */
const SHARED_JOBS_MAX = 10;

type Jobs = readonly ReceivedJob[];
type Acquire = (options: ReceiveOptions) => Promise<Jobs>;

export class SharedReceives {
  readonly #acquire: Acquire;
  readonly #batcher: Batcher<ReceiveOptions, Jobs | null>;

  constructor(acquire: Acquire, defer: Defer) {
    this.#acquire = acquire;
    const receivesMax = Math.floor(QUEUE_LIMITS.recordsMax / SHARED_JOBS_MAX);
    this.#batcher = new Batcher(receivesMax, (all) => this.#send(all), { defer, inFlightMax: Infinity });
  }

  async acquire(options: ReceiveOptions): Promise<Jobs> {
    const { max, running, waitMs, lockMs, worker } = options;
    if (max > SHARED_JOBS_MAX || running !== undefined) return this.#acquire(options);
    return (await this.#batcher.submit(`${waitMs} ${lockMs} ${worker}`, options)) ?? this.#acquire(options);
  }

  /** Null for a receive that got none of the jobs: a byte limit or a last attempt may have ended the acquisition. */
  async #send(all: readonly ReceiveOptions[]): Promise<(Jobs | null)[]> {
    if (all.length === 1) return [await this.#acquire(all[0]!)];
    const total = all.reduce((sum, { max }) => sum + max, 0);
    const jobs = await this.#acquire({ ...all[0]!, max: total, signal: new AbortController().signal });
    let taken = 0;
    return all.map(({ max }) => (jobs.length > 0 && taken >= jobs.length ? null : jobs.slice(taken, (taken += max))));
  }
}
