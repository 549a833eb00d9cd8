/**
 * Simulated transactional producers. Each transaction writes to two partitions, sometimes commits a group offset, and
 * then commits or aborts. It must be atomic whichever process crashes (S50 to S54). Half of the producers use the
 * protocol from before transactions v2.
 */
import { invariant } from "@vitrine/core";
import { countDown, ensureTopic } from "./client-calls.ts";
import { createTopic } from "./client-requests.ts";
import { committedRead, fetchCommitted } from "./transaction-requests.ts";
import {
  PARTITIONS,
  REPLACED,
  REQUEST_TIMEOUT_MS,
  TOPIC,
  TransactionalProducer,
  type Transaction,
  type TransactionalProducerPorts,
} from "./transactional-producer.ts";

export class TransactionWorkload {
  readonly #ports: TransactionalProducerPorts;
  readonly #all: readonly TransactionalProducer[];
  /** The values that readers saw during the run, by partition and offset. */
  readonly #seen = new Map<string, string>();

  constructor(ports: TransactionalProducerPorts, count: number) {
    this.#ports = ports;
    this.#all = Array.from(
      { length: count },
      (_, at) => new TransactionalProducer(ports, `x${at}`, at % 2 === 0 ? "new" : "old"),
    );
  }

  /** Transactions that were acknowledged. */
  get committed(): number {
    return this.#all.reduce((sum, { transactions }) => sum + transactions.filter(isCommitted).length, 0);
  }

  get isBusy(): boolean {
    return this.#all.some((transactor) => transactor.isBusy);
  }

  start(): void {
    if (this.#all.length === 0) return;
    ensureTopic(this.#ports, createTopic(TOPIC, PARTITIONS.length, this.#ports.replicationFactor), () => {
      for (const transactor of this.#all) transactor.next();
      for (const partition of PARTITIONS) this.#follow(partition, 0);
    });
  }

  #follow(partition: number, offset: number): void {
    const { time, rng } = this.#ports;
    this.#read(partition, offset, ({ records, next }) => {
      for (const { offset: at, value } of records) this.#seen.set(`${partition} ${at}`, value);
      if (this.#ports.isActive()) time.after(rng.between(5, 60), () => this.#follow(partition, next));
    });
  }

  #read(partition: number, offset: number, onRead: (read: ReturnType<typeof committedRead>) => void): void {
    const { cluster } = this.#ports;
    const request = fetchCommitted({ topic: TOPIC, partition }, offset);
    cluster.call(this.#ports.leaderOf(TOPIC, partition), request, REQUEST_TIMEOUT_MS, (result) =>
      onRead(committedRead(result.ok ? result.body : { responses: [] }, offset)),
    );
  }

  /** Once no transaction is open, reads all committed records and compares them with the producers' outcomes. */
  readBack(onDone: () => void): void {
    const values = new Map<number, string[]>();
    const offsets = new Map<string, number>();
    const onPartDone = countDown(PARTITIONS.length + this.#all.length, () => {
      try {
        const fenced = [...values.values()].flat().find((value) => value.startsWith(REPLACED));
        invariant(fenced === undefined, `S54 ${fenced} was read although its producer was fenced`);
        for (const transactor of this.#all) transactor.check(values, offsets.get(transactor.id) ?? -1);
        onDone();
      } catch (error) {
        this.#ports.fail(error);
      }
    });
    if (this.#all.length === 0) return onDone();
    for (const partition of PARTITIONS) {
      values.set(partition, []);
      this.#readAll(partition, 0, values.get(partition)!, onPartDone);
    }
    for (const transactor of this.#all)
      transactor.offset((offset) => {
        offsets.set(transactor.id, offset);
        onPartDone();
      });
  }

  #readAll(partition: number, from: number, values: string[], onDone: () => void): void {
    this.#read(partition, from, ({ error, records, next, lastStableOffset, highWatermark }) => {
      for (const { offset, value } of records) {
        const before = this.#seen.get(`${partition} ${offset}`);
        if (before !== undefined && before !== value)
          return this.#ports.fail(
            new Error(`S51 a consumer read ${before} at ${partition}:${offset}, which now holds ${value}`),
          );
        this.#seen.delete(`${partition} ${offset}`);
        values.push(value);
      }
      // Open transactions are aborted when they time out (S53).
      if (error !== "NONE" || next < highWatermark || lastStableOffset < highWatermark)
        return void this.#ports.time.after(20, () => this.#readAll(partition, next, values, onDone));
      const [gone] = [...this.#seen.keys()].filter((key) => key.startsWith(`${partition} `));
      if (gone)
        return this.#ports.fail(
          new Error(`S51 a consumer read ${this.#seen.get(gone)} at ${gone}, which is not committed`),
        );
      onDone();
    });
  }
}

function isCommitted({ outcome }: Transaction): boolean {
  return outcome === "committed";
}
