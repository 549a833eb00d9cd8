/**
 * A pool of transactional producers. A transactional id runs one transaction at a time, so each producer is lent to one
 * request, and further requests wait. The pool is small and its ids are reused, because the cluster retains every
 * transactional id for days.
 */
import { randomUUID } from "node:crypto";
import { errorFromCode, errorInfo } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { ApiKey, newEndTxnRequest, newInitProducerIdRequest } from "@vitrine/protocol/types";
import { fail, failureOf } from "../failure.ts";
import { transactionCall } from "../groups/coordinator-call.ts";

/** Transactions at once; each is some milliseconds long. */
const PRODUCERS_MAX = 64;
/** Requests that wait for a producer; beyond it they fail. */
const WAITING_MAX = 10_000;
/** What a request that was given up leaves open is aborted after this time. */
const TRANSACTION_TIMEOUT_MS = 60_000;

export interface TransactionalProducer {
  readonly transactionalId: string;
  /** -1: it has none yet, or nobody knows what became of its last transaction. */
  producerId: number;
  producerEpoch: number;
}

export class TransactionalProducers {
  readonly #engine: Engine;
  readonly #prefix: string;
  readonly #idle: TransactionalProducer[] = [];
  readonly #waiting: ((producer: TransactionalProducer) => void)[] = [];
  #count = 0;

  /** `prefix`: what their ids begin with. Who uses it again ends what is open under them. */
  constructor(engine: Engine, prefix = `vitrine-http-${randomUUID()}`) {
    this.#engine = engine;
    this.#prefix = prefix;
  }

  /** Lends a producer that may begin a transaction. `work` ends it with `end`; else the next who gets it aborts what is open. */
  async lend<Result>(work: (producer: TransactionalProducer) => Promise<Result>): Promise<Result> {
    const producer = await this.#take();
    try {
      if (producer.producerId < 0) await this.#init(producer);
      return await work(producer);
    } finally {
      const next = this.#waiting.shift();
      if (next) next(producer);
      else this.#idle.push(producer);
    }
  }

  /** Commits or aborts. Fails where that is refused, or where nobody knows whether it was done. */
  async end(producer: TransactionalProducer, committed: boolean): Promise<void> {
    const { transactionalId, producerId, producerEpoch } = producer;
    producer.producerId = -1;
    const { body } = await transactionCall(this.#engine, transactionalId, {
      apiKey: ApiKey.EndTxn,
      body: newEndTxnRequest({ transactionalId, producerId, producerEpoch, committed }),
      errorOf: ({ errorCode }) => errorCode,
    });
    const error = errorFromCode(body.errorCode).name;
    if (error !== "NONE") fail(failureOf(error, `cannot end the transaction: ${errorInfo(error).message}`));
    // The epoch of the next transaction (KIP-890); a coordinator that does not say it is asked anew.
    producer.producerId = body.producerId;
    producer.producerEpoch = body.producerEpoch;
  }

  async #take(): Promise<TransactionalProducer> {
    const idle = this.#idle.pop();
    if (idle) return idle;
    if (this.#count < PRODUCERS_MAX) {
      const transactionalId = `${this.#prefix}-${this.#count++}`;
      return { transactionalId, producerId: -1, producerEpoch: -1 };
    }
    if (this.#waiting.length >= WAITING_MAX)
      fail(
        failureOf("COORDINATOR_NOT_AVAILABLE", `${WAITING_MAX} transactions are already queued; retry later`, {
          retriable: true,
        }),
      );
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  async #init(producer: TransactionalProducer): Promise<void> {
    const { transactionalId } = producer;
    const { body } = await transactionCall(this.#engine, transactionalId, {
      apiKey: ApiKey.InitProducerId,
      body: newInitProducerIdRequest({ transactionalId, transactionTimeoutMs: TRANSACTION_TIMEOUT_MS }),
      errorOf: ({ errorCode }) => errorCode,
    });
    const error = errorFromCode(body.errorCode).name;
    if (error !== "NONE") fail(failureOf(error, `cannot begin a transaction: ${errorInfo(error).message}`));
    producer.producerId = body.producerId;
    producer.producerEpoch = body.producerEpoch;
  }
}
