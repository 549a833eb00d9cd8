/** The queue operations of one principal. Methods that take an `Admin` send through it, so the audit log names it. */
import {
  type Acknowledgement,
  type AcknowledgementResult,
  type ChangeQueueBody,
  type CreateQueueBody,
  expectedProblem,
  type OpenJob,
  type PurgeReply,
  type QueueDetail,
  type QueuePartition,
  type QueueSummary,
  type QueueWorker,
  throwProblem,
} from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, type ListedGroup } from "@vitrine/kafka-client";
import { changeQueue, checkTopic, openQueue, putQueue, requireQueue } from "./admin/create.ts";
import { describeQueue, listQueues, summarizeQueues, totalOf } from "./admin/describe.ts";
import { deleteQueue, purgeQueue } from "./admin/remove.ts";
import { settingsOf } from "./admin/settings.ts";
import type { QueueStore } from "./admin/store.ts";
import type { QueueTarget, ReceivedJob, ReceiveOptions, Reservation } from "./backend.ts";
import { BackendChoice } from "./backend-choice.ts";
import type { JobSource } from "./dead-letters/headers.ts";
import type { DeadLetterTarget } from "./dead-letters/progress.ts";
import { unsupported } from "./kafka/problems.ts";
import { JobControl } from "./native/job-control.ts";
import { NativeBackend } from "./native/native-backend.ts";
import { checkCount, unknownQueue } from "./problems.ts";
import { readTarget, StaleTargetError, TargetCache } from "./targets.ts";

export class Queues {
  readonly #admin: Admin;
  readonly #choice: BackendChoice;
  readonly #targets: TargetCache;
  /** Lookups and creations in progress, bounded by the requests in flight. */
  readonly #opening = new Map<string, Promise<QueueTarget>>();

  constructor(engine: Engine) {
    this.#admin = new Admin(engine);
    this.#choice = new BackendChoice(engine);
    this.#targets = new TargetCache(this.#admin);
  }

  /** Whether it has share sessions on Apache Kafka, and is therefore the only instance that knows their receipts. */
  get hasSessions(): boolean {
    return this.#choice.known?.backend.hasSessions === true;
  }

  /** Creates an unknown queue through `caller`. Returns no jobs if the wait ends or the signal fires. */
  async receive(queue: string, options: ReceiveOptions, caller = this.#admin.engine): Promise<readonly ReceivedJob[]> {
    const deadline = performance.now() + options.waitMs;
    const { backend } = await this.#choice.get();
    for (;;) {
      const cached = this.#targets.get(queue);
      const target = cached ?? (await this.#open(queue, caller));
      const waitMs = cached === undefined ? Math.max(0, deadline - performance.now()) : options.waitMs;
      try {
        return await backend.receive(target, { ...options, waitMs });
      } catch (error) {
        if (!(error instanceof StaleTargetError)) throw error;
        this.#targets.forget(queue);
        if (cached === undefined) throwProblem(unknownQueue(queue));
      }
    }
  }

  /** For a `JobReserve`. Null if no job can be reserved. */
  async reserve(queue: string, options: ReceiveOptions): Promise<Reservation | null> {
    return (await this.#choice.known?.backend.reserve?.(queue, options)) ?? null;
  }

  /** One result for each acknowledgement, in order. */
  async acknowledge(
    queue: string,
    acknowledgements: readonly Acknowledgement[],
  ): Promise<readonly AcknowledgementResult[]> {
    return (await this.#choice.get()).backend.acknowledge(queue, acknowledgements);
  }

  /** For jobs that never reached a worker. Never rejects: a job that cannot be returned waits for its lock to end. */
  async returnJobs(queue: string, receipts: readonly string[]): Promise<void> {
    await this.#choice.known?.backend.returnJobs(queue, receipts).catch(() => {});
  }

  async list() {
    await this.#choice.get();
    return listQueues(this.#admin);
  }

  async summarize(groups: readonly ListedGroup[]): Promise<QueueSummary[]> {
    const { backend, storeFor } = await this.#choice.get();
    return summarizeQueues(storeFor(this.#admin), backend, groups);
  }

  async describe(queue: string): Promise<QueueDetail> {
    const { backend, storeFor } = await this.#choice.get();
    return describeQueue(storeFor(this.#admin), backend, queue);
  }

  async partitions(queue: string): Promise<readonly QueuePartition[]> {
    return (await this.#choice.get()).backend.partitions(await this.#existing(queue));
  }

  /**
   * A topic whose new records reach the queue (QU21): the requested one, if any. A missing queue is created through
   * `caller`, because retention waits only for the jobs of an existing one. `createTopic` creates its topic as a write
   * would.
   */
  async topicOf(
    queue: string,
    requested: string | undefined,
    caller: Engine,
    createTopic: (name: string) => Promise<unknown>,
  ): Promise<string> {
    await this.#choice.get();
    const topic = requested ?? queue;
    const target = await readTarget(this.#admin, queue);
    const names = target.topics.map(({ name }) => name);
    if (names.length > 0) {
      checkTopic(target, requested);
      return names.includes(topic) ? topic : names[0]!;
    }
    // The brokers omit the topics that a caller may not describe, so this queue may read another one.
    const { visibility } = this.#admin.engine;
    if (visibility !== undefined && (await this.#admin.findShareGroup(queue)) !== null)
      throwProblem(unknownQueue(queue, `queue ${queue} has no topic that the caller may describe`));
    try {
      await createTopic(topic);
      checkTopic(await this.#open(queue, caller, topic), topic);
    } catch (error) {
      // A producer that may not create the queue can still add jobs for the worker that will.
      if (expectedProblem(error)?.status !== 403) throw error;
    }
    return topic;
  }

  async workers(queue: string): Promise<QueueWorker[]> {
    const { backend } = await this.#choice.get();
    const [{ members }, target] = await Promise.all([requireQueue(this.#admin, queue), readTarget(this.#admin, queue)]);
    const hint = `GET /queues/${encodeURIComponent(queue)} lists their gateways as members`;
    const all =
      (await backend.workers?.(target)) ?? throwProblem(unsupported("Apache Kafka does not know HTTP workers", hint));
    const memberIds = new Set(members.map(({ memberId }) => memberId));
    return all.filter(({ worker }) => !memberIds.has(worker));
  }

  async openJobs(queue: string, state: OpenJob["state"], max: number): Promise<readonly OpenJob[]> {
    return (await this.#choice.get()).backend.openJobs(await this.#existing(queue), state, max);
  }

  /** Fails with 501 on Apache Kafka (QD9). */
  async jobControl(): Promise<JobControl> {
    if ((await this.#choice.get()).backend instanceof NativeBackend) return new JobControl(this.#admin.engine);
    const hint = "POST /queues/QUEUE/redrive?mode=copy appends the dead jobs to their topic, for all of its readers";
    return throwProblem(unsupported("Apache Kafka cannot change the state of single jobs", hint));
  }

  async runNow(queue: string, job: JobSource): Promise<void> {
    await (await this.jobControl()).runNow(await this.#existing(queue), job);
  }

  /** Null if the queue has no dead-letter topic. */
  async deadLetterTarget(queue: string): Promise<DeadLetterTarget | null> {
    const store = await this.#store(this.#admin);
    const [target, configs] = await Promise.all([this.#existing(queue), store.readConfigs(queue)]);
    const deadLetterTopic = settingsOf(configs).dead_letter_topic;
    return deadLetterTopic === null ? null : { ...target, deadLetterTopic };
  }

  /** Returns whether the queue was created. */
  async put(admin: Admin, queue: string, body: CreateQueueBody): Promise<boolean> {
    return putQueue(await this.#store(admin), queue, body).finally(() => this.#targets.forget(queue));
  }

  async change(admin: Admin, queue: string, settings: ChangeQueueBody): Promise<void> {
    await changeQueue(await this.#store(admin), await this.#existing(queue), settings);
  }

  /** With `jobsMax`, it fails with 412 if it would skip more jobs. */
  async purge(admin: Admin, queue: string, jobsMax?: number): Promise<PurgeReply> {
    const { backend, storeFor } = await this.#choice.get();
    const target = await this.#existing(queue);
    const purged = await purgeQueue(storeFor(admin), target, async () => {
      const lag = totalOf(await backend.partitions(target), "lag");
      checkCount(queue, "open", lag, jobsMax);
      return lag;
    });
    const before = purged === null ? null : String(purged);
    admin.engine.noteAction("purge-queue", [{ of: "group", name: queue, field: "jobs", before, after: "0" }]);
    return { purged };
  }

  /** Returns whether the queue existed. */
  async delete(admin: Admin, queue: string): Promise<boolean> {
    return deleteQueue(await this.#store(admin), queue).finally(() => this.#targets.forget(queue));
  }

  async close(): Promise<void> {
    await this.#choice.known?.backend.close();
  }

  async #store(admin: Admin): Promise<QueueStore> {
    return (await this.#choice.get()).storeFor(admin);
  }

  async #existing(queue: string): Promise<QueueTarget> {
    const target = await readTarget(this.#admin, queue);
    if (target.topics.length === 0) await requireQueue(this.#admin, queue);
    return target;
  }

  #open(queue: string, caller: Engine, topic = queue): Promise<QueueTarget> {
    let opening = this.#opening.get(queue);
    if (opening === undefined) {
      opening = this.#store(new Admin(caller))
        .then((store) => openQueue(store, queue, topic))
        .then((target) => {
          this.#targets.set(target);
          return target;
        })
        .finally(() => this.#opening.delete(queue));
      this.#opening.set(queue, opening);
    }
    return opening;
  }
}
