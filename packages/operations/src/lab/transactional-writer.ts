/** A producer that is driven step by step, so that it can hang midway. Works with or without a transactional id. */
import type { ErrorName } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { type KafkaError, Producer } from "@vitrine/kafka-client";
import type { LabValue } from "./read-back.ts";

const WRITE_MS = 10_000;

export interface WriterTarget {
  readonly topic: string;
  readonly partition: number;
  /** null: records are written outside transactions. */
  readonly transactionalId: string | null;
}

export class TransactionalWriter {
  readonly #target: WriterTarget;
  readonly #producer: Producer;

  constructor(engine: Engine, target: WriterTarget) {
    const { transactionalId } = target;
    this.#target = target;
    this.#producer = new Producer(engine, { deliveryTimeoutMs: WRITE_MS, ...(transactionalId && { transactionalId }) });
  }

  /** Fences an earlier producer with the same transactional id, and aborts its open transaction. */
  async begin(): Promise<void> {
    if (this.#target.transactionalId === null) return;
    await this.#producer.initTransactions();
    this.#producer.beginTransaction();
  }

  async write(values: readonly LabValue[]): Promise<ErrorName> {
    const { topic, partition } = this.#target;
    const records = values.map((value) => ({ topic, partition, value: JSON.stringify(value) }));
    const [failure] = (await this.#producer.produceAll(records)).failures.values();
    return failure?.error ?? "NONE";
  }

  async commit(): Promise<ErrorName> {
    if (this.#target.transactionalId === null) return "NONE";
    return this.#producer.commitTransaction().then(
      () => "NONE",
      (error: KafkaError) => error.failure.error,
    );
  }
}
