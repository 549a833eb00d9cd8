/** The queue backend for Vitrine's brokers, which lock jobs without a share session (`protocol/src/queue-tags.ts`). */
import {
  type Acknowledgement,
  type AcknowledgementResult,
  type OpenJob,
  type QueuePartition,
  type QueueWorker,
  throwProblem,
} from "@vitrine/api";
import { waitAtMost } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { QUEUE_LIMITS, type SettleAction } from "@vitrine/protocol/types";
import type { QueueBackend, QueueTarget, ReceivedJob, ReceiveOptions, Reservation } from "../backend.ts";
import { failedAcknowledgement, invalidReceipt, tooLong } from "../problems.ts";
import type { Defer } from "./batcher.ts";
import { Confirmations } from "./confirmations.ts";
import { Leases } from "./leases.ts";
import { decodeReceipt } from "./receipt.ts";
import { Receiver } from "./receiver.ts";
import { Settler } from "./settler.ts";
import { StatusReader } from "./status-reader.ts";
import { turnEnd } from "./turn-end.ts";

/** Beyond this many, the receivers without waiters are discarded. They lose only their position in the rotation. */
const RECEIVERS_MAX = 1_000;
const CLOSE_MS = 1_000;

export class NativeBackend implements QueueBackend {
  readonly #engine: Engine;
  readonly #deferReceives: Defer;
  readonly #settler: Settler;
  readonly #confirmations: Confirmations;
  readonly #status: StatusReader;
  readonly #receivers = new Map<string, Receiver>();

  /** By default, the requests of all sockets that one turn of the event loop reads are sent together. */
  constructor(engine: Engine, defer: Defer = setImmediate) {
    const { receives, settlements } = turnEnd(defer);
    this.#deferReceives = receives;
    this.#engine = engine;
    this.#settler = new Settler(engine, settlements);
    this.#confirmations = new Confirmations(this.#settler);
    this.#status = new StatusReader(engine);
  }

  async receive(target: QueueTarget, options: ReceiveOptions): Promise<readonly ReceivedJob[]> {
    const { length } = options.worker;
    if (length > QUEUE_LIMITS.workerLengthMax) throwProblem(tooLong("worker", length, QUEUE_LIMITS.workerLengthMax));
    let receiver = this.#receivers.get(target.queue);
    if (receiver === undefined) {
      if (this.#receivers.size >= RECEIVERS_MAX)
        for (const [queue, { isIdle }] of this.#receivers) if (isIdle) this.#receivers.delete(queue);
      receiver = new Receiver(this.#engine, this.#settler, target, this.#deferReceives);
      this.#receivers.set(target.queue, receiver);
    }
    const jobs = await receiver.receive(target, options);
    this.#confirmations.add(target.queue, jobs);
    return jobs;
  }

  async reserve(queue: string, options: ReceiveOptions): Promise<Reservation | null> {
    const jobs = (await this.#receivers.get(queue)?.reserve(options)) ?? [];
    if (jobs.length === 0) return null;
    return {
      jobs,
      deliver: (delivered) => this.#confirmations.add(queue, delivered),
      end: (unused) => {
        const receipts = unused.map(({ receipt }) => receipt);
        this.returnJobs(queue, receipts).catch(() => {});
      },
    };
  }

  acknowledge(queue: string, acknowledgements: readonly Acknowledgement[]): Promise<AcknowledgementResult[]> {
    return Promise.all(acknowledgements.map((acknowledgement) => this.#acknowledge(queue, acknowledgement)));
  }

  returnJobs(queue: string, receipts: readonly string[]): Promise<void> {
    return new Leases(this.#engine, this.#settler, queue).returnJobs(receipts);
  }

  workers(target: QueueTarget): Promise<QueueWorker[]> {
    return this.#status.workers(target);
  }

  partitions(target: QueueTarget): Promise<QueuePartition[]> {
    return this.#status.partitions(target);
  }

  openJobs(target: QueueTarget, state: OpenJob["state"], max: number): Promise<OpenJob[]> {
    return this.#status.openJobs(target, state, max);
  }

  async close(): Promise<void> {
    for (const receiver of this.#receivers.values()) receiver.close();
    this.#receivers.clear();
    this.#confirmations.close();
    await waitAtMost(CLOSE_MS, this.#settler.drain());
  }

  async #acknowledge(queue: string, acknowledgement: Acknowledgement): Promise<AcknowledgementResult> {
    const { receipt } = acknowledgement;
    const decoded = decodeReceipt(queue, receipt);
    if (decoded === null) return failedAcknowledgement(receipt, invalidReceipt(queue));
    // Schemas count characters, and the brokers UTF-16 code units. They would reject the whole request.
    const { length } = acknowledgement.reason ?? "";
    if (length > QUEUE_LIMITS.reasonLengthMax)
      return failedAcknowledgement(receipt, tooLong("reason", length, QUEUE_LIMITS.reasonLengthMax));
    const settled = await this.#settler.settle(queue, decoded, actionOf(acknowledgement));
    if ("problem" in settled) return failedAcknowledgement(receipt, settled.problem);
    this.#confirmations.delete(receipt);
    return { receipt, ok: true, ...(settled.lockMs !== undefined && { lock_ms: settled.lockMs }) };
  }
}

function actionOf({ action, delay_ms, lock_ms, reason }: Acknowledgement): SettleAction {
  switch (action) {
    case "accept":
    case "return":
      return { type: action };
    case "release":
      return { type: action, delayMs: delay_ms ?? null, reason: reason ?? null };
    case "reject":
      return { type: action, reason: reason ?? null };
    case "extend":
      return { type: action, lockMs: lock_ms ?? null };
  }
}
