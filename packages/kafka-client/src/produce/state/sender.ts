/**
 * The producer's state machine (SPEC.md). Each partition queue has one batch in flight, and records that arrive
 * meanwhile form the next batch. It has no clock and does no I/O: `poll` returns the requests to send.
 */
import type { Random } from "@vitrine/core";
import type { CallResult, TopicInfo } from "@vitrine/kafka-client/engine";
import type { ProduceResponse } from "@vitrine/protocol/types";
import { type Failure, WITHDRAWN } from "../../failure.ts";
import { Batch, type BatchContext } from "./batch.ts";
import { type BatchIdentity, type Delivery, type ProduceOutcome, UNAVAILABLE_MS } from "../delivery.ts";
import { isLoadingKeys } from "../conditions.ts";
import { batchCapacity, sizeOf } from "../new-record.ts";
import { Linger } from "./linger.ts";
import { type PartitionQueue, QueueKeyCache } from "./partition-queue.ts";
import { type BrokerRequest, groupIntoRequests, type ReadyBatch } from "./produce-request.ts";
import { type AttemptResult, resultOfCallFailure, resultOfResponse } from "./produce-response.ts";
import { type CompletedJob, isWithdrawn, type Job, RecordQueue } from "./record-queue.ts";
import type { Sequencer } from "./sequencers.ts";
import { StickyPartitioner } from "./sticky-partitioner.ts";
import { notSentInTime } from "../write-failures.ts";

/** Records without a key avoid a partition whose batch has been in flight this long: its leader may be down. */
const SLOW_MS = 50;
/** A partition is also unavailable if one attempt takes this long, as with a frozen leader. */
const UNRESPONSIVE_MS = 5_000;
/** Below the 5 s after which common shippers send their records again. */
const FROZEN_MS = 3_000;
const FROZEN_RETRY_MS = 100;

export interface SenderOptions extends BatchContext {
  readonly random: Random;
  readonly sequencers: {
    acquire(partitionKey: string): Sequencer;
    release?(partitionKey: string, sequencer: Sequencer): void;
  };
  /** A transaction has one sequence per partition, and therefore one queue. */
  readonly isTransactional: boolean;
  readonly stopsPartition: (failure: Failure) => boolean;
}

export interface Submission extends Pick<Job, "records" | "deadlineMs" | "isAtomic" | "onOutcome"> {
  /** The caller's identity. The records then form a batch of their own, which waits for no other. */
  readonly identity?: BatchIdentity | undefined;
}

interface SentBatch extends ReadyBatch {
  readonly queue: PartitionQueue;
}

export type SenderRequest = BrokerRequest<SentBatch>;

interface PollResult {
  readonly requests: readonly SenderRequest[];
  /** When to poll again if nothing else happens. */
  readonly wakeAtMs: number;
  /** Topics with a batch that waits for a leader, whose metadata should be refreshed. */
  readonly leaderless: readonly string[];
}

export class Sender {
  readonly #options: SenderOptions;
  readonly #sticky: StickyPartitioner;
  readonly #keys: QueueKeyCache;
  readonly #queues = new Map<string, PartitionQueue>();
  /** The queues that have no batch in flight. */
  readonly #waiting = new Set<PartitionQueue>();
  readonly #inFlight = new Set<SenderRequest>();
  /** By partition key: the bytes that are queued or in flight, and when the current batch was formed. */
  readonly #pendingBytes = new Map<string, number>();
  readonly #batchStartMs = new Map<string, number>();
  readonly #linger = new Linger(this.#waiting, this.#pendingBytes);
  #completed: CompletedJob[] = [];
  #jobCount = 0;
  #totalPendingBytes = 0;

  constructor(options: SenderOptions) {
    this.#options = options;
    this.#sticky = new StickyPartitioner(options.random);
    this.#keys = new QueueKeyCache(options.isTransactional);
  }

  get isIdle(): boolean {
    return this.#queues.size === 0;
  }

  /** The partition for records without a key. */
  stickyPartition({ topicId, partitions }: TopicInfo, nowMs: number): number {
    const pending = (partition: number) => this.#pendingBytes.get(`${topicId}/${partition}`) ?? 0;
    const partition = this.#sticky.choose(topicId, partitions, pending);
    if (nowMs - (this.#batchStartMs.get(`${topicId}/${partition}`) ?? nowMs) < SLOW_MS) return partition;
    this.#sticky.leave(topicId, partition);
    return this.#sticky.choose(topicId, partitions, pending);
  }

  /** Queues at least one record, and returns the size that their completed jobs will add up to. */
  submit(delivery: Delivery, { records, deadlineMs, isAtomic, onOutcome, identity }: Submission): number {
    const { sequencers } = this.#options;
    const id = this.#jobCount++;
    const { partitionKey, shared } = this.#keys.keysOf(delivery);
    const key = identity !== undefined ? String(id) : records[0]!.condition ? `${shared}/conditional` : shared;
    let queue = this.#queues.get(key);
    if (queue === undefined) {
      const hasCallerIdentity = identity !== undefined;
      const sequencer: Sequencer = identity ? { identity, settle: () => "done" } : sequencers.acquire(partitionKey);
      queue = {
        key,
        partitionKey,
        delivery,
        sequencer,
        hasCallerIdentity,
        pending: new RecordQueue(),
        batch: null,
        waitingSinceMs: null,
      };
      this.#queues.set(key, queue);
      this.#waiting.add(queue);
    }
    const bytes = sizeOf(records);
    queue.pending.add({
      id,
      records,
      bytes,
      from: 0,
      deadlineMs,
      isAtomic,
      onOutcome,
      writerName: delivery.writerName,
      shouldWithdraw: delivery.shouldWithdraw,
    });
    this.#addPending(partitionKey, bytes);
    return bytes;
  }

  /** `concurrentCalls` is the number of calls in progress, or null if nothing may linger. */
  poll(nowMs: number, concurrentCalls: number | null): PollResult {
    const lingerUntilMs = this.#linger.until(nowMs, concurrentCalls, this.#totalPendingBytes);
    const ready: SentBatch[] = [];
    const leaderless: string[] = [];
    let wakeAtMs = Infinity;
    for (const queue of this.#waiting) {
      const lingers = lingerUntilMs !== null && queue.batch === null && !queue.hasCallerIdentity;
      const sent = lingers ? null : this.#advance(queue, nowMs);
      if (sent !== null) ready.push(sent);
      else wakeAtMs = Math.min(wakeAtMs, lingers ? lingerUntilMs : (queue.batch?.retryAtMs ?? Infinity));
      if (queue.batch?.isLeaderless === true) leaderless.push(queue.delivery.topic.name);
    }
    const requests = groupIntoRequests(ready, this.#options.cluster.selfId);
    for (const request of requests) this.#inFlight.add(request);
    return { requests, wakeAtMs, leaderless };
  }

  onResponse(request: SenderRequest, result: CallResult<ProduceResponse>, nowMs: number): void {
    const { cluster } = this.#options;
    this.#inFlight.delete(request);
    for (const sent of request.batches.values()) {
      const attempt = result.ok
        ? resultOfResponse(cluster, sent, result.body)
        : resultOfCallFailure(cluster, sent, result.reason);
      this.#endAttempt(sent.queue, attempt, nowMs);
    }
  }

  /** The request was not sent, because its partitions could not be added to the transaction. */
  onRequestRejected(request: SenderRequest, failure: Failure, nowMs: number): void {
    for (const { queue } of request.batches.values()) {
      this.#waiting.add(queue);
      this.#finishBatch(queue, { ok: false, failure }, nowMs);
    }
    this.#inFlight.delete(request);
  }

  /**
   * Ends all backoffs, and retries batches whose partition has a new leader: a frozen or isolated leader would respond
   * too late (PR7). Returns the requests that no batch waits for any more.
   */
  onMetadata(nowMs: number): SenderRequest[] {
    const { cluster } = this.#options;
    const abandoned: SenderRequest[] = [];
    for (const request of this.#inFlight) {
      for (const [key, sent] of request.batches) {
        const { leader, leaderEpoch, partition } = sent.sentTo;
        const current = cluster.topicById(sent.delivery.topic.topicId)?.partitions[partition] ?? sent.sentTo;
        if (current.leader === -1 || current.leader === leader || current.leaderEpoch <= leaderEpoch) continue;
        request.batches.delete(key);
        this.#endAttempt(sent.queue, resultOfCallFailure(cluster, sent, "disconnected"), nowMs);
      }
      if (request.batches.size === 0 && this.#inFlight.delete(request)) abandoned.push(request);
    }
    for (const { batch } of this.#waiting) if (batch !== null) batch.retryAtMs = nowMs;
    return abandoned;
  }

  /** The jobs that have their outcome, each returned once. */
  takeCompleted(): readonly CompletedJob[] {
    const completed = this.#completed;
    this.#completed = [];
    return completed;
  }

  /** Returns the queue's next attempt, or null if it must wait or has no records left. */
  #advance(queue: PartitionQueue, nowMs: number): SentBatch | null {
    const { partitionKey, delivery } = queue;
    for (;;) {
      const isDue = nowMs >= (queue.batch?.retryAtMs ?? nowMs);
      if (isDue && nowMs - (queue.waitingSinceMs ?? nowMs) >= UNAVAILABLE_MS) this.#withdraw(queue, nowMs);
      const batch = (queue.batch ??= this.#formBatch(queue, nowMs));
      if (batch === null) break;
      queue.waitingSinceMs ??= nowMs;
      // Records that reach a frozen broker cannot be withdrawn any more.
      if (isDue && delivery.shouldWithdraw && this.#isLeaderFrozen(delivery, nowMs))
        batch.retryAtMs = Math.min(nowMs + FROZEN_RETRY_MS, batch.expiresAtMs);
      const next = batch.next(nowMs);
      if (next === null) return null;
      if ("ok" in next) {
        this.#finishBatch(queue, next, nowMs);
        continue;
      }
      this.#waiting.delete(queue);
      return {
        queue,
        partitionKey,
        delivery,
        sentTo: next,
        bytes: batch.bytes,
        jobs: batch.jobs,
        conditions: batch.conditions,
        remainingMs: batch.expiresAtMs - nowMs,
      };
    }
    this.#removeIfEmpty(queue);
    return null;
  }

  /** The leader has sent nothing, although a batch waits for it. Only a gateway hears from brokers constantly. */
  #isLeaderFrozen({ topic, partition }: Delivery, nowMs: number): boolean {
    const { cluster } = this.#options;
    if (cluster.selfId !== null || cluster.connections !== null) return false;
    const leader = cluster.topicById(topic.topicId)?.partitions[partition]?.leader;
    const isOverdue = ({ queue }: SentBatch) => nowMs - (queue.waitingSinceMs ?? nowMs) >= FROZEN_MS;
    for (const { node, batches } of this.#inFlight)
      if (node === leader) return batches.values().some(isOverdue) && (cluster.ages().get(node) ?? 0) >= FROZEN_MS;
    return false;
  }

  /** Fails the jobs whose callers have given up, because those callers retry and would store their records twice. */
  #withdraw(queue: PartitionQueue, nowMs: number): void {
    const { batch, pending } = queue;
    // A leader recognizes a batch that it may have stored only if it is sent again unchanged.
    const isDissolved = batch?.mayBeWritten === false && batch.jobs.some(isWithdrawn);
    if (isDissolved) this.#clearBatch(queue);
    for (const job of pending.takeWithdrawn(isDissolved ? batch.jobs : []))
      this.#complete(queue, job, { ok: false, failure: WITHDRAWN });
    if (queue.batch?.jobs.every(isWithdrawn) === true)
      this.#finishBatch(queue, { ok: false, failure: { ...WITHDRAWN, sideEffects: "possible" } }, nowMs);
  }

  #clearBatch(queue: PartitionQueue): void {
    queue.batch = null;
    if (!queue.hasCallerIdentity) this.#batchStartMs.delete(queue.partitionKey);
  }

  #formBatch(queue: PartitionQueue, nowMs: number): Batch | null {
    const { cluster } = this.#options;
    const { delivery, pending, sequencer } = queue;
    const { topicId } = delivery.topic;
    const { batch: jobs, expired } = pending.take(nowMs, batchCapacity(cluster.topicById(topicId) ?? delivery.topic));
    const failure = expired.length > 0 ? notSentInTime(cluster, delivery) : null;
    if (failure !== null) {
      const failed = this.#options.stopsPartition(failure) ? [...expired, ...jobs.splice(0)] : expired;
      this.#fail(
        queue,
        failed.map((job) => ({ job, outcome: { ok: false, failure } })),
      );
    }
    if (jobs.length === 0) return null;
    const batch = new Batch(this.#options, { delivery, jobs, identity: sequencer.identity }, nowMs);
    if (queue.hasCallerIdentity) return batch;
    const bytes = jobs.reduce((sum, job) => sum + job.bytes, 0);
    this.#sticky.onBatchSent(topicId, delivery.partition, { records: batch.records.length, bytes });
    this.#batchStartMs.set(queue.partitionKey, nowMs);
    return batch;
  }

  #endAttempt(queue: PartitionQueue, result: AttemptResult, nowMs: number): void {
    this.#waiting.add(queue);
    const outcome = queue.batch!.onAttempt(result, nowMs);
    if (result !== "not-appended" && !result.ok && isLoadingKeys(result.failure)) queue.waitingSinceMs = nowMs;
    if (outcome === null) return;
    this.#finishBatch(queue, outcome, nowMs);
    if (nowMs - queue.waitingSinceMs! >= UNRESPONSIVE_MS) this.#withdraw(queue, nowMs);
    queue.waitingSinceMs = null;
  }

  #finishBatch(queue: PartitionQueue, outcome: ProduceOutcome, nowMs: number): void {
    const { delivery, sequencer, pending, hasCallerIdentity } = queue;
    const { jobs, records } = queue.batch!;
    if (sequencer.settle(outcome, records.length) === "resend") {
      queue.batch = new Batch(this.#options, { delivery, jobs, identity: sequencer.identity }, nowMs);
      return;
    }
    this.#clearBatch(queue);
    if (outcome.ok) {
      // The caller sent the records once, so a duplicate from an internal retry is not reported.
      const { logAppendTimeMs, leader, leaderEpoch, batchEpoch } = outcome;
      let { firstOffset } = outcome;
      for (const job of jobs) {
        this.#complete(
          queue,
          job,
          hasCallerIdentity ? outcome : { ok: true, firstOffset, logAppendTimeMs, leader, leaderEpoch, batchEpoch },
        );
        firstOffset += job.records.length;
      }
    } else this.#fail(queue, pending.onBatchFailed(jobs, outcome));
    this.#removeIfEmpty(queue);
  }

  #fail(queue: PartitionQueue, failed: readonly CompletedJob[]): void {
    for (const { job, outcome } of failed) this.#complete(queue, job, outcome);
    const stop = failed.find(({ outcome }) => !outcome.ok && this.#options.stopsPartition(outcome.failure));
    if (stop === undefined || stop.outcome.ok) return;
    const failure: Failure = { ...stop.outcome.failure, sideEffects: "none" };
    for (const job of queue.pending.takeAfter(stop.job)) this.#complete(queue, job, { ok: false, failure });
  }

  #complete({ partitionKey }: PartitionQueue, job: Job, outcome: ProduceOutcome): void {
    this.#addPending(partitionKey, -job.bytes);
    this.#completed.push({ job, outcome });
  }

  #removeIfEmpty(queue: PartitionQueue): void {
    if (!queue.pending.isEmpty || !this.#waiting.delete(queue)) return;
    this.#queues.delete(queue.key);
    if (!queue.hasCallerIdentity) this.#options.sequencers.release?.(queue.partitionKey, queue.sequencer);
  }

  #addPending(partitionKey: string, bytes: number): void {
    this.#totalPendingBytes += bytes;
    const pending = (this.#pendingBytes.get(partitionKey) ?? 0) + bytes;
    if (pending > 0) this.#pendingBytes.set(partitionKey, pending);
    else this.#pendingBytes.delete(partitionKey);
  }
}
