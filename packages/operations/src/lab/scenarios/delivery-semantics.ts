/** Three consumers copy the same orders, each with another guarantee, and crash in the middle of a batch (LB9). */
import { groupEventReason, type LabClient } from "@vitrine/api";
import { counted } from "@vitrine/core";
import { BATCH_ORDERS, type Guarantee, OrderWorker, SESSION_MS } from "../order-worker.ts";
import type { SequenceCounts } from "../ledger.ts";
import type { ReadBack } from "../read-back.ts";
import type { ScenarioContext } from "../scenario-context.ts";
import type { Script } from "../script.ts";
import { TransactionalWriter } from "../transactional-writer.ts";

const [INPUT, OUTPUT] = ["lab-delivery-input", "lab-delivery-output"];
const ORDERS = 40;
/** Not half of a batch, so that the lost and the duplicated orders differ in number. */
const CRASH_AFTER = 2 * BATCH_ORDERS + 4;

const GUARANTEES: readonly { readonly guarantee: Guarantee; readonly about: string }[] = [
  { guarantee: "at-most-once", about: "commits, then processes" },
  { guarantee: "at-least-once", about: "processes, then commits" },
  { guarantee: "exactly-once", about: "output and offsets in one transaction" },
];
const groupOf = (guarantee: Guarantee) => `lab-${guarantee}`;

/** A consumer and its replacement. */
class Application {
  readonly #context: ScenarioContext;
  /** In the output topic, so that an open transaction holds back only its own readers. */
  readonly #partition: number;
  readonly #processed: number[] = [];

  constructor(context: ScenarioContext, partition: number) {
    this.#context = context;
    this.#partition = partition;
  }

  get client(): LabClient {
    const { guarantee: name, about } = GUARANTEES[this.#partition]!;
    const read = this.#processed.length;
    return { name, about, counts: { read, read_again: read - new Set(this.#processed).size } };
  }

  async start(): Promise<OrderWorker> {
    const { guarantee } = GUARANTEES[this.#partition]!;
    const worker = new OrderWorker(this.#context, {
      guarantee,
      group: groupOf(guarantee),
      input: INPUT,
      output: { topic: OUTPUT, partition: this.#partition },
      onProcessed: (order) => this.#processed.push(order),
    });
    await worker.join();
    return worker;
  }
}

export const deliverySemantics: Script = {
  topics: [INPUT, OUTPUT],
  groups: GUARANTEES.map(({ guarantee }) => groupOf(guarantee)),
  async run(context) {
    const placement = { replicas: [context.roles.victim, ...context.roles.others], minInsync: 1 };
    await context.createTopic(INPUT, { partitions: 1, ...placement });
    await context.createTopic(OUTPUT, { partitions: GUARANTEES.length, ...placement });
    const groups = GUARANTEES.map(({ guarantee }) => context.ownGroup(groupOf(guarantee)));
    const writer = new TransactionalWriter(context.engine, { topic: INPUT, partition: 0, transactionalId: null });
    const error = await writer.write(Array.from({ length: ORDERS }, (_, at) => ({ client: "orders", n: at + 1 })));
    if (error !== "NONE") throw new Error(`cannot write the orders to ${INPUT}: ${error}`);
    const applications = GUARANTEES.map((_, partition) => new Application(context, partition));
    const startAll = () => Promise.all(applications.map((application) => application.start()));
    context.reportCounts(applications);

    context.reportStep(`${INPUT} has ${ORDERS} orders. Three consumers start, each in its own group.`);
    const first = await startAll();
    context.reportStep(`Each polls ${BATCH_ORDERS} orders at a time, and writes one result per order to ${OUTPUT}.`);
    await Promise.all(first.map((worker) => worker.work({ untilOffset: CRASH_AFTER, crashes: true })));
    context.reportStep(
      `All three crash after order ${CRASH_AFTER}, in the middle of a batch, without committing, aborting or leaving. ` +
        `Their replacements must wait for the session timeout of ${SESSION_MS / 1_000} s.`,
    );
    const reasons = new Set<string>();
    context.onEvent((event) => {
      if (event.type === "group" && event.change === "member-left" && groups.includes(event.group))
        reasons.add(groupEventReason(event) ?? "it left");
    });
    const second = await startAll();
    const why = reasons.size > 0 ? ` (${[...reasons].join("; ")})` : "";
    context.reportStep(`Each crashed member was removed${why}. Its replacement resumes at the committed offset.`);
    await Promise.all(second.map((worker) => worker.work({ untilOffset: ORDERS, crashes: false })));

    context.reportStep(`${OUTPUT} is read from the start, and each order's results are counted.`);
    const committed = await context.readBack(OUTPUT);
    const all = await context.readNow(OUTPUT, "uncommitted");
    const clients = applications.map(({ client }) => withResults(client, committed, all));
    return { clients, seen: clients.map(observation) };
  },
};

function withResults(client: LabClient, committed: ReadBack, all: ReadBack): LabClient {
  const total = (counts: SequenceCounts = new Map()) => counts.values().reduce((sum, count) => sum + count, 0);
  const results = committed.get(client.name);
  const copies = Array.from({ length: ORDERS }, (_, at) => results?.get(at + 1) ?? 0);
  const counts = {
    ...client.counts,
    found: results?.size ?? 0,
    lost: copies.filter((count) => count === 0).length,
    doubled: copies.filter((count) => count > 1).length,
    aborted: total(all.get(client.name)) - total(results),
  };
  return { ...client, counts, output: { copies, crashed_after: CRASH_AFTER } };
}

/** Explains only what was measured. */
function observation({ name, counts: { lost = 0, doubled = 0, aborted = 0 } }: LabClient): string {
  return [
    `${name}: ${counted(lost, "order")} lost, ${doubled} duplicated.`,
    lost > 0 && "Their offsets were committed before the crash, so the replacement skipped them.",
    doubled > 0 && "They were processed but not committed, so the replacement repeated them.",
    aborted > 0 &&
      `The crashed consumer's last ${counted(aborted, "result")} were aborted: read_committed consumers never see ` +
        "them. Side effects outside Kafka would still have happened twice.",
  ]
    .filter((text) => text !== false)
    .join(" ");
}
