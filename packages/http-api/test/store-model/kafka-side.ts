/** What others do to the topic: Kafka producers, their transactions, and an operator who removes records. */
import { Admin, Producer } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { Books, Deletion, Transaction } from "./books.ts";
import type { LogCopy } from "./log-copy.ts";

export interface KafkaWrite {
  readonly key: string;
  readonly isTombstone: boolean;
}

export class KafkaSide {
  readonly #engine: Engine;
  readonly #log: LogCopy;
  readonly #books: Books;
  readonly #producer: Producer;

  constructor(engine: Engine, log: LogCopy, books: Books) {
    this.#engine = engine;
    this.#log = log;
    this.#books = books;
    this.#producer = new Producer(engine);
  }

  async write(write: KafkaWrite, producer = this.#producer): Promise<Transaction["records"][number]> {
    const id = this.#books.newWrite();
    const value = write.isTombstone ? null : JSON.stringify([id]);
    const position = await producer.produce({ topic: this.#log.topic.name, key: write.key, value });
    this.#books.acknowledge(id);
    return position;
  }

  /** Writes in a new transaction, which stays open during `whileOpen`. */
  async transact(writes: readonly KafkaWrite[], commits: boolean, whileOpen: () => Promise<unknown>): Promise<void> {
    const books = this.#books;
    const transaction: Transaction = { from: books.now(), until: Infinity, committingAt: Infinity, records: [] };
    const transactionalId = `${this.#log.topic.name}-${books.transactions.push(transaction)}`;
    const producer = new Producer(this.#engine, { transactionalId, transactionTimeoutMs: 600_000 });
    await producer.initTransactions();
    producer.beginTransaction();
    for (const write of writes) transaction.records.push(await this.write(write, producer));
    await whileOpen();
    if (commits) transaction.committingAt = books.now();
    await (commits ? producer.commitTransaction() : producer.abortTransaction());
    transaction.until = books.now();
    await producer.close();
  }

  /** Deletes all of a partition's records but the last `spared`. Only those that the test has copied are deleted. */
  deleteRecords(partition: number, spared: number): Promise<void> {
    return this.#delete([{ partition, offset: Math.max(0, this.#log.ends[partition]! - spared) }]);
  }

  /** Empties every partition. `POST /clear` needs an ephemeral cluster, and would clear the other runs' topics too. */
  clear(): Promise<void> {
    return this.#delete(this.#log.ends.map((offset, partition) => ({ partition, offset })));
  }

  async #delete(ends: readonly Pick<Deletion, "partition" | "offset">[]): Promise<void> {
    const deletions = ends.map((end) => ({ ...end, from: this.#books.now(), until: Infinity }));
    this.#books.deletions.push(...deletions);
    await new Admin(this.#engine).deleteRecordsOfAll(ends.map((end) => ({ ...end, topic: this.#log.topic.name })));
    for (const deletion of deletions) deletion.until = this.#books.now();
  }
}
