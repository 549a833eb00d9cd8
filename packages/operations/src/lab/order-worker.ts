/** A group member that copies orders to an output topic with one of the three delivery guarantees, and can crash. */
import { unreachable } from "@vitrine/core";
import { Consumer, type ConsumerBatch, isRetriable, type LogRecord, Producer } from "@vitrine/kafka-client";
import { CuttableEngine } from "./cuttable-engine.ts";
import type { LabValue } from "./read-back.ts";
import type { ScenarioContext } from "./scenario-context.ts";

export type Guarantee = "at-most-once" | "at-least-once" | "exactly-once";

export interface WorkerPlan {
  readonly guarantee: Guarantee;
  /** Also the transactional id. */
  readonly group: string;
  /** A topic with one partition. */
  readonly input: string;
  readonly output: { readonly topic: string; readonly partition: number };
  readonly onProcessed: (order: number) => void;
}

/** `max.poll.records` */
export const BATCH_ORDERS = 10;
/** The default of `group.min.session.timeout.ms`. */
export const SESSION_MS = 6_000;
const HEARTBEAT_MS = 500;
const POLL_MS = 500;
const WORK_MS = 80;
const WRITE_MS = 10_000;

export class OrderWorker {
  readonly #context: ScenarioContext;
  readonly #plan: WorkerPlan;
  readonly #connection: CuttableEngine;
  readonly #consumer: Consumer;
  readonly #producer: Producer;

  constructor(context: ScenarioContext, plan: WorkerPlan) {
    this.#context = context;
    this.#plan = plan;
    this.#connection = new CuttableEngine(context.engine);
    const { engine } = this.#connection;
    const timeouts = { sessionTimeoutMs: SESSION_MS, heartbeatIntervalMs: HEARTBEAT_MS };
    this.#consumer = new Consumer(engine, { groupId: plan.group, prefetchBytes: 0, ...timeouts });
    const transaction = plan.guarantee === "exactly-once" && { transactionalId: plan.group };
    this.#producer = new Producer(engine, { deliveryTimeoutMs: WRITE_MS, ...transaction });
    context.atEnd(() => this.#close());
  }

  /** Resolves when the member has been assigned the input. */
  async join(): Promise<void> {
    // This aborts the open transaction of a predecessor.
    if (this.#plan.guarantee === "exactly-once") await this.#producer.initTransactions();
    this.#consumer.subscribe([this.#plan.input]);
    if (!(await this.#context.until(() => this.#consumer.assignment().length > 0)))
      throw new Error(`timed out waiting for an assignment in group ${this.#plan.group}`);
  }

  /** Processes the input up to this offset. With `crashes`, it then does nothing more, not even end its batch. */
  async work({ untilOffset, crashes }: { readonly untilOffset: number; readonly crashes: boolean }): Promise<void> {
    for (let nextOffset = 0; nextOffset < untilOffset;) {
      const records = await this.#poll();
      await this.#beginBatch();
      for (const record of records) {
        await this.#process(record);
        nextOffset = record.offset + 1;
        if (crashes && nextOffset === untilOffset) return this.#connection.cut();
      }
      await this.#endBatch(nextOffset);
    }
  }

  async #poll(): Promise<readonly LogRecord[]> {
    const options = { maxRecords: BATCH_ORDERS, timeoutMs: POLL_MS, signal: this.#context.stopped };
    let batches: readonly ConsumerBatch[] = [];
    await this.#context.until(async () => {
      batches = await this.#consumer.poll(options).catch((error: unknown) => {
        if (isRetriable(error)) return [];
        throw error;
      });
      return batches.length > 0;
    });
    if (batches[0] === undefined) throw new Error(`timed out waiting for records in group ${this.#plan.group}`);
    return batches[0].records;
  }

  async #beginBatch(): Promise<void> {
    if (this.#plan.guarantee === "at-most-once") await this.#consumer.commit();
    if (this.#plan.guarantee === "exactly-once") this.#producer.beginTransaction();
  }

  async #process({ value }: LogRecord): Promise<void> {
    const { guarantee, output, onProcessed } = this.#plan;
    const { n } = JSON.parse(Buffer.from(value!).toString()) as LabValue;
    await this.#context.pause(WORK_MS);
    await this.#producer.produce({ ...output, value: JSON.stringify({ client: guarantee, n } satisfies LabValue) });
    onProcessed(n);
  }

  async #endBatch(offset: number): Promise<void> {
    const { guarantee, input: topic } = this.#plan;
    switch (guarantee) {
      case "at-most-once":
        return;
      case "at-least-once":
        await this.#consumer.commit();
        return;
      case "exactly-once":
        await this.#producer.sendOffsets([{ topic, partition: 0, offset }], this.#consumer.groupMetadata());
        return this.#producer.commitTransaction();
      default:
        return unreachable(guarantee);
    }
  }

  /** A crashed member leaves too, because a scenario that is stopped early could not delete its group otherwise. */
  async #close(): Promise<void> {
    this.#connection.restore();
    await Promise.all([this.#consumer.close("the scenario is over"), this.#producer.close()]);
  }
}
