/**
 * Forty orders must be written exactly once. The producer hangs halfway, a replacement starts over, and then the first
 * producer resumes.
 */
import type { LabClient, LabCount } from "@vitrine/api";
import type { ErrorName } from "@vitrine/core";
import type { Script } from "../script.ts";
import type { ScenarioContext } from "../scenario-context.ts";
import { TransactionalWriter } from "../transactional-writer.ts";

const TOPIC = "lab-zombie-producer";
const ORDERS = 40;
const HALF = ORDERS / 2;
const BATCH = 5;
const STEP_MS = 120;

interface Mode {
  readonly partition: number;
  readonly transactionalId: string | null;
  readonly label: string;
}

const MODES: readonly Mode[] = [
  { partition: 0, transactionalId: null, label: "without transactions" },
  { partition: 1, transactionalId: "lab-zombie-producer", label: "with a transactional.id" },
];

/** The original producer or its replacement. Both write the same orders. */
class Worker {
  readonly writer: TransactionalWriter;
  readonly #name: string;
  readonly #mode: Mode;
  readonly #counts = { sent: 0, acknowledged: 0, refused: 0 };
  /** The last error that the broker returned. */
  error: ErrorName = "NONE";

  constructor(context: ScenarioContext, name: string, mode: Mode) {
    this.#name = name;
    this.#mode = mode;
    this.writer = new TransactionalWriter(context.engine, { topic: TOPIC, ...mode });
  }

  get client(): LabClient {
    return { name: `${this.#name}, ${this.#mode.label}`, about: `${ORDERS} orders`, counts: { ...this.#counts } };
  }

  async write(context: ScenarioContext, from: number, to: number): Promise<void> {
    for (let n = from; n < to; n += BATCH) {
      this.#counts.sent += BATCH;
      const error = await this.writer.write(
        Array.from({ length: BATCH }, (_, at) => ({ client: this.#mode.label, n: n + at })),
      );
      this.#counts[error === "NONE" ? "acknowledged" : "refused"] += BATCH;
      if (error !== "NONE") this.error = error;
      await context.pause(STEP_MS);
    }
  }
}

export const zombieProducer: Script = {
  topics: [TOPIC],
  groups: [],
  async run(context) {
    const { victim, others } = context.roles;
    await context.createTopic(TOPIC, { partitions: MODES.length, replicas: [victim, ...others], minInsync: 1 });
    const first = MODES.map((mode) => new Worker(context, "First producer", mode));
    const second = MODES.map((mode) => new Worker(context, "Its replacement", mode));
    context.reportCounts(MODES.flatMap((_, at) => [first[at]!, second[at]!]));
    const each = (workers: readonly Worker[], work: (worker: Worker) => Promise<unknown>) =>
      Promise.all(workers.map(work));

    context.reportStep(`A producer writes ${ORDERS} orders, once without transactions and once in a transaction.`);
    await each(first, ({ writer }) => writer.begin());
    await each(first, (worker) => worker.write(context, 0, HALF));
    context.reportStep(
      "The producer hangs halfway. It is presumed dead, and a replacement starts from the first order.",
    );
    await each(second, ({ writer }) => writer.begin());
    await each(second, (worker) => worker.write(context, 0, ORDERS));
    await each(second, ({ writer }) => writer.commit());
    context.reportStep("The first producer resumes where it left off.");
    await each(first, (worker) => worker.write(context, HALF, ORDERS));
    const ends = await Promise.all(first.map(({ writer }) => writer.commit()));
    const found = await context.readBack(TOPIC);

    const clients = MODES.flatMap(({ label }, at) => {
      const numbers = [...(found.get(label) ?? new Map<number, number>()).values()];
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
