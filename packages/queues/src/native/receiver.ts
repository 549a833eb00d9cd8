/** The receives of one queue. Leaders are visited one after another, which makes the maximum exact (QU6, QU8). */
import { throwProblem } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Backoff, fail, FRESHNESS_MS, untilMetadata, waitAtMost } from "@vitrine/kafka-client";
import type { QueueTarget, ReceivedJob, ReceiveOptions } from "../backend.ts";
import { workerBusy } from "../problems.ts";
import { StaleTargetError } from "../targets.ts";
import type { Defer } from "./batcher.ts";
import { JobSource } from "./job-source.ts";
import { unavailable } from "./leader-call.ts";
import { type Acquired, Leases, type PartitionError, RECEIVE_BYTES_MAX } from "./leases.ts";
import { LongPolls } from "./long-polls.ts";
import type { Settler } from "./settler.ts";
import { SharedReceives } from "./shared-receives.ts";

/** After this long without a response, a receive continues with the next leader. */
const OVERDUE_MS = 1_000;
/** A shorter wait may end before a failover does, so such a receive retries failed leaders itself. */
const LONG_POLL_MIN_MS = 2_000;
const RETRY_MS = 5_000;

export class Receiver {
  readonly #engine: Engine;
  readonly #source: JobSource;
  readonly #leases: Leases;
  readonly #shared: SharedReceives;
  readonly #polls: LongPolls;
  /** The latest overdue request of each leader, until it ends. */
  readonly #overdue = new Map<NodeId, Promise<Acquired>>();

  constructor(engine: Engine, settler: Settler, target: QueueTarget, defer: Defer) {
    this.#engine = engine;
    this.#source = new JobSource(engine, target);
    this.#leases = new Leases(engine, settler, target.queue);
    this.#shared = new SharedReceives((options) => this.#acquire(options), defer);
    this.#polls = new LongPolls(engine, this.#source, this.#leases);
  }

  get isIdle(): boolean {
    return this.#polls.isEmpty;
  }

  async receive(target: QueueTarget, options: ReceiveOptions): Promise<readonly ReceivedJob[]> {
    const deadline = performance.now() + options.waitMs;
    this.#source.target = target;
    const hasTopic = () => target.topics.some(({ id }) => this.#engine.topicById(id) !== undefined);
    if (!hasTopic() && !(await untilMetadata(this.#engine, hasTopic, performance.now() + FRESHNESS_MS)))
      throw new StaleTargetError();
    const isLongPoll = options.waitMs >= LONG_POLL_MIN_MS;
    // A long poll does not overtake those that are already waiting.
    let jobs = isLongPoll && !this.#polls.isEmpty ? [] : await this.#shared.acquire(options);
    const leftMs = deadline - performance.now();
    if (jobs.length === 0 && leftMs > 0 && !options.signal.aborted) jobs = await this.#polls.wait(options, leftMs);
    if (!options.signal.aborted) return this.#isolate(jobs, options);
    await this.#return(jobs);
    return [];
  }

  /** QW4. Workers that are waiting come first, and a job that runs alone is left to a receive. */
  async reserve(options: ReceiveOptions): Promise<readonly ReceivedJob[]> {
    if (!this.#polls.isEmpty) return [];
    const { jobs } = await this.#visitLeaders(options, true);
    const alone = jobs.find(({ isAlone }) => isAlone);
    if (alone === undefined && jobs.every(({ isReserved }) => isReserved)) return jobs;
    await this.#return(jobs);
    if (alone !== undefined) this.#source.rewindTo(alone);
    return [];
  }

  close(): void {
    this.#polls.close();
  }

  /** QW1. A busy worker must not even hold a job that runs alone, because a crash would then fail it. */
  async #isolate(jobs: readonly ReceivedJob[], { running = 0 }: ReceiveOptions): Promise<readonly ReceivedJob[]> {
    const alone = jobs.find(({ isAlone }) => isAlone);
    if (alone === undefined) return jobs;
    await waitAtMost(OVERDUE_MS, this.#return(jobs.filter((job) => running > 0 || job !== alone)));
    if (running === 0) return [alone];
    this.#source.rewindTo(alone);
    return throwProblem(workerBusy(this.#source.target.queue, running));
  }

  async #acquire(options: ReceiveOptions): Promise<readonly ReceivedJob[]> {
    const isLongPoll = options.waitMs >= LONG_POLL_MIN_MS;
    const { signal } = options;
    const backoff = new Backoff({ timeoutMs: RETRY_MS, backoffMs: 10, signal, wakeOn: this.#engine });
    for (;;) {
      const { jobs, errors } = await this.#visitLeaders(options, isLongPoll);
      if (jobs.length > 0 || errors.length === 0 || signal.aborted) return jobs;
      if (await this.#source.isDeleted(errors)) throw new StaleTargetError();
      const isUnavailable = errors.length >= this.#source.partitions().length;
      // Retries do not help with damage, but a long poll still waits for the jobs of other partitions.
      const damaged = errors.find(({ error }) => error === "CORRUPT_MESSAGE");
      if (damaged && (isUnavailable || !isLongPoll)) fail(unavailable(this.#source.target.queue, damaged.at, damaged));
      if (isLongPoll) return [];
      // A partition can be without a leader for long, and must not delay every receive from the others.
      if (!isUnavailable && errors.every(({ at }) => at.leader === -1)) return [];
      if (await backoff.wait()) continue;
      return isUnavailable && !signal.aborted
        ? fail(unavailable(this.#source.target.queue, errors[0]!.at, errors[0]!))
        : [];
    }
  }

  async #visitLeaders(options: ReceiveOptions, isLongPoll: boolean) {
    const order = this.#source.nextOrder();
    const jobs: ReceivedJob[] = [];
    const errors: PartitionError[] = [];
    const late: Promise<Acquired>[] = [];
    let bytesMax = RECEIVE_BYTES_MAX;
    const take = (acquired: Acquired) => {
      jobs.push(...acquired.jobs);
      errors.push(...acquired.errors);
      bytesMax -= acquired.bytes;
    };
    // Waiting for an overdue leader would hold back jobs in hand, or those that a long poll could get elsewhere.
    const mayWait = () => jobs.length === 0 && (!isLongPoll || order.length === 1);

    const overdueLast = order.toSorted(([a], [b]) => Number(this.#overdue.has(a)) - Number(this.#overdue.has(b)));
    for (const [node, partitions] of overdueLast) {
      if (jobs.length === options.max || bytesMax <= 0 || options.signal.aborted) break;
      if (this.#overdue.has(node) && !mayWait()) continue;
      const demand = { ...options, max: options.max - jobs.length, bytesMax, isEmpty: jobs.length === 0 };
      const request = this.#leases.acquire(partitions, demand);
      const acquired = await waitAtMost(OVERDUE_MS, request);
      if (acquired === null) late.push(this.#markOverdue(node, request));
      else take(acquired);
    }
    for (const request of late)
      if (mayWait()) take(await request);
      else void request.then((acquired) => this.#return(acquired.jobs)).catch(() => {});
    this.#source.advancePast(jobs);
    return { jobs, errors };
  }

  #markOverdue(node: NodeId, request: Promise<Acquired>): Promise<Acquired> {
    this.#overdue.set(node, request);
    const clear = () => this.#overdue.get(node) === request && this.#overdue.delete(node);
    void request.then(clear, clear);
    return request;
  }

  #return(jobs: readonly ReceivedJob[]): Promise<void> {
    return this.#leases.returnJobs(jobs.map(({ receipt }) => receipt));
  }
}
