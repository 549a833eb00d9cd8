/**
 * Forty orders must be written exactly once. The producer hangs halfway, a replacement starts over, and then the first
 * producer resumes.
 */
import type { LabClient, LabCount } from "@vitrine/api";
import type { ErrorName } from "@vitrine/core";
import type { Script } from "../script.ts";
import type { Stage } from "../stage.ts";
import { TransactionalWriter } from "../transactional-writer.ts";

const TOPIC = "lab-zombie-producer";
const ORDERS = 40;
const HALF = ORDERS / 2;
const BATCH = 5;
const STEP_MS = 120;

interface Way {
  readonly partition: number;
  readonly transactionalId: string | null;
  readonly words: string;
}

const WAYS: readonly Way[] = [
  { partition: 0, transactionalId: null, words: "without transactions" },
  { partition: 1, transactionalId: "lab-zombie-producer", words: "with a transactional.id" },
];

/** One of two producers that have the same work. */
class Worker {
  readonly writer: TransactionalWriter;
  readonly #name: string;
  readonly #way: Way;
  readonly #counts = { sent: 0, acknowledged: 0, refused: 0 };
  /** What it was told when it was refused. */
  error: ErrorName = "NONE";

  constructor(stage: Stage, name: string, way: Way) {
    this.#name = name;
    this.#way = way;
    this.writer = new TransactionalWriter(stage.engine, { topic: TOPIC, ...way });
  }

  get client(): LabClient {
    return { name: `${this.#name}, ${this.#way.words}`, about: `${ORDERS} orders`, counts: { ...this.#counts } };
  }

  async write(stage: Stage, from: number, to: number): Promise<void> {
    for (let n = from; n < to; n += BATCH) {
      this.#counts.sent += BATCH;
      const error = await this.writer.write(
        Array.from({ length: BATCH }, (_, at) => ({ client: this.#way.words, n: n + at })),
      );
      this.#counts[error === "NONE" ? "acknowledged" : "refused"] += BATCH;
      if (error !== "NONE") this.error = error;
      await stage.pause(STEP_MS);
    }
  }
}

export const zombieProducer: Script = {
  topics: [TOPIC],
  groups: [],
  async play(stage) {
    const { victim, others } = stage.cast;
    await stage.createTopic(TOPIC, { partitions: WAYS.length, replicas: [victim, ...others], minInsync: 1 });
    const first = WAYS.map((way) => new Worker(stage, "First producer", way));
    const second = WAYS.map((way) => new Worker(stage, "Its replacement", way));
    stage.show(WAYS.flatMap((_, at) => [first[at]!, second[at]!]));
    const each = (workers: readonly Worker[], work: (worker: Worker) => Promise<unknown>) =>
      Promise.all(workers.map(work));

    stage.say(`A producer writes ${ORDERS} orders, once without transactions and once in a transaction.`);
    await each(first, ({ writer }) => writer.begin());
    await each(first, (worker) => worker.write(stage, 0, HALF));
    stage.say("The producer hangs halfway. It is presumed dead, and a replacement starts from the first order.");
    await each(second, ({ writer }) => writer.begin());
    await each(second, (worker) => worker.write(stage, 0, ORDERS));
    await each(second, ({ writer }) => writer.commit());
    stage.say("The first producer resumes where it left off.");
    await each(first, (worker) => worker.write(stage, HALF, ORDERS));
    const ends = await Promise.all(first.map(({ writer }) => writer.commit()));
    const found = await stage.readBack(TOPIC);

    const clients = WAYS.flatMap(({ words }, at) => {
      const numbers = [...(found.get(words) ?? new Map<number, number>()).values()];
      const doubled = numbers.filter((times) => times > 1).length;
      const of: Partial<Record<LabCount, number>> = { found: numbers.length, doubled };
      const { client } = second[at]!;
      return [first[at]!.client, { ...client, counts: { ...client.counts, ...of } }];
    });
    const twice = (at: number) => clients[2 * at + 1]!.counts.doubled ?? 0;
    const { error } = first[1]!;
    return {
      clients,
      seen: [
        `Without transactions, ${twice(0)} of ${ORDERS} orders were duplicated: the broker accepted both producers.`,
        `With a transactional.id, ${twice(1)} of ${ORDERS} were duplicated. The first producer's transaction was ` +
          "aborted when its replacement started.",
        `When the first producer resumed, its writes were rejected with ${error} and its commit with ${ends[1]}.`,
      ],
    };
  },
};
