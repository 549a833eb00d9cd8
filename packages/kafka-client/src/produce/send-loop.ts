/** Drives the `Sender`: supplies the time, sends its requests, and passes on responses, metadata and outcomes. */
import { runningMs } from "@vitrine/core/running-time";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey } from "@vitrine/protocol/types";
import type { TransactionDriver } from "./transaction-driver.ts";
import type { BufferBudget } from "./buffer-budget.ts";
import type { Delivery } from "./delivery.ts";
import { requestBody } from "./state/produce-request.ts";
import type { Sender, SenderRequest, Submission } from "./state/sender.ts";

/** The leader's REQUEST_TIMED_OUT is more informative than a local timeout, so it gets this long to arrive. */
const RESPONSE_GRACE_MS = 400;

interface Parts {
  readonly engine: Engine;
  readonly sender: Sender;
  readonly budget: BufferBudget;
  readonly transaction: TransactionDriver | null;
  /** The second argument of `Sender.poll`. */
  readonly concurrentCalls: () => number | null;
}

export class SendLoop {
  readonly #parts: Parts;
  readonly #aborts = new Map<SenderRequest, AbortController>();
  #isScheduled = false;
  #timer: NodeJS.Timeout | undefined;
  #unsubscribe: (() => void) | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  submit(delivery: Delivery, submission: Submission): void {
    this.#parts.budget.acquire(this.#parts.sender.submit(delivery, submission));
    this.schedule();
  }

  /** Polls at the end of this turn of the event loop, so that all writes of the turn share batches and requests. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => this.#poll());
  }

  #poll(): void {
    const { engine, sender, transaction, concurrentCalls } = this.#parts;
    this.#isScheduled = false;
    clearTimeout(this.#timer);
    const nowMs = runningMs();
    const { requests, wakeAtMs, leaderless } = sender.poll(nowMs, concurrentCalls());
    if (wakeAtMs !== Infinity) this.#timer = setTimeout(() => this.#poll(), Math.ceil(wakeAtMs - nowMs));
    if (leaderless.length > 0) engine.refreshMetadata(leaderless, "retry");
    if (sender.isIdle) this.#stopWatching();
    else this.#unsubscribe ??= engine.onMetadata(() => this.#onMetadata());
    // One call for all requests, so that they need only one AddPartitionsToTxn.
    const added = transaction?.addPartitions(
      requests.flatMap(({ batches }) => Array.from(batches.values(), ({ delivery }) => delivery)),
    );
    for (const request of requests) void this.#send(request, added);
    this.#deliverOutcomes();
  }

  async #send(request: SenderRequest, added: ReturnType<TransactionDriver["addPartitions"]> | undefined) {
    const { engine, sender, transaction } = this.#parts;
    const failure = added === undefined ? null : await added;
    if (failure !== null) sender.onRequestRejected(request, failure, runningMs());
    else if (request.batches.size > 0) {
      const abort = new AbortController();
      this.#aborts.set(request, abort);
      const result = await engine.call(ApiKey.Produce, requestBody(request, transaction?.transactionalId ?? null), {
        to: { node: request.node },
        timeoutMs: request.timeoutMs + RESPONSE_GRACE_MS,
        signal: abort.signal,
      });
      this.#aborts.delete(request);
      sender.onResponse(request, result, runningMs());
    }
    if (!sender.isIdle) this.schedule();
    else this.#stopWatching();
    this.#deliverOutcomes();
  }

  #stopWatching(): void {
    clearTimeout(this.#timer);
    this.#unsubscribe?.();
    this.#unsubscribe = null;
  }

  #onMetadata(): void {
    for (const request of this.#parts.sender.onMetadata(runningMs())) this.#aborts.get(request)?.abort();
    this.schedule();
  }

  #deliverOutcomes(): void {
    const { sender, budget, transaction } = this.#parts;
    for (const { job, outcome } of sender.takeCompleted()) {
      budget.release(job.bytes);
      if (!outcome.ok) transaction?.state.onFailure(outcome.failure);
      job.onOutcome(job.from, job.records.length, outcome);
    }
  }
}
