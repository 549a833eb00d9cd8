/**
 * A pool of transactional producers. A transactional id runs one transaction at a time, so each producer is lent to one
 * request, and further requests wait. The pool is small and its ids are reused, because the cluster retains every
 * transactional id for days.
 */
import { randomUUID } from "node:crypto";
import { ANONYMOUS, type Principal } from "@vitrine/core";
import { fail, failureOf, type Producer } from "@vitrine/kafka-client";

/** Concurrent transactions; each takes a few milliseconds. */
const PRODUCERS_MAX = 64;
/** Requests that wait for a producer. Further requests fail. */
const WAITING_MAX = 10_000;
/** A producer that was idle for longer is initialized again, because the brokers may have expired its state. */
const IDLE_MS_MAX = 60_000;

interface Pooled {
  readonly producer: Producer;
  usedMs: number;
}

export class ProducerPool {
  /**
   * The prefix of the transactional ids. It names the user, so that an ACL for it gives no access to other users'
   * producers.
   */
  readonly idPrefix: string;
  readonly #newProducer: (transactionalId: string) => Producer;
  readonly #poolId = randomUUID();
  readonly #idle: Pooled[] = [];
  readonly #waiting: ((pooled: Pooled) => void)[] = [];
  #count = 0;

  constructor(newProducer: (transactionalId: string) => Producer, { name }: Principal) {
    this.#newProducer = newProducer;
    this.idPrefix = name === ANONYMOUS.name ? "vitrine-http-" : `vitrine-http-${encodeURIComponent(name)}:`;
  }

  transactionalId(index: number): string {
    return `${this.idPrefix}${this.#poolId}-${index}`;
  }

  /** Lends a producer with an open transaction, which `work` must commit or abort. */
  async lend<Result>(work: (producer: Producer) => Promise<Result>): Promise<Result> {
    const pooled = await this.#take();
    const { producer } = pooled;
    try {
      if (producer.transactionPhase !== "ready" || performance.now() - pooled.usedMs > IDLE_MS_MAX)
        await producer.initTransactions();
      producer.beginTransaction();
      return await work(producer);
    } finally {
      pooled.usedMs = performance.now();
      const next = this.#waiting.shift();
      if (next) next(pooled);
      else this.#idle.push(pooled);
    }
  }

  async #take(): Promise<Pooled> {
    const idle = this.#idle.pop();
    if (idle) return idle;
    if (this.#count < PRODUCERS_MAX)
      return { producer: this.#newProducer(this.transactionalId(this.#count++)), usedMs: 0 };
    if (this.#waiting.length >= WAITING_MAX)
      fail(
        failureOf("COORDINATOR_NOT_AVAILABLE", `${WAITING_MAX} transactions are already queued; retry later`, {
          retriable: true,
        }),
      );
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}
