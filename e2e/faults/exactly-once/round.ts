/**
 * One round: each client's workers copy an input topic to an output topic in transactions, while workers and brokers
 * are killed. A new consumer then reads the output, which must contain every input record exactly once.
 */
import type { Client, ClientName } from "../../references/clients/available.ts";
import { createAssignedTopic, untilKnown } from "../../references/clients/kafka-requests.ts";
import { committedOffset, endOffset, write } from "../../references/clients/partition-requests.ts";
import type { Target } from "../../references/clients/target.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { FaultInjector } from "./fault-injector.ts";
import type { Fault } from "./faults.ts";
import { compareOutput, problemsIn } from "./compare-output.ts";
import { Slot } from "./slot.ts";
import { type ReadJob, WorkerProcess } from "./worker.ts";

export type WorkingClient = Client & { readonly worker: readonly string[] };

export const canWork = (client: Client): client is WorkingClient => client.worker !== undefined;

export interface RoundOptions {
  readonly target: Target;
  readonly clients: readonly WorkingClient[];
  /** The prefix of topic names, group ids and transactional ids. */
  readonly name: string;
  readonly groupProtocol: "classic" | "consumer";
  readonly faults: Iterable<Fault>;
  /** The duration of writes and faults. Null runs until the last fault. */
  readonly forMs: number | null;
  readonly log: (line: string) => void;
}

export interface ClientResult {
  readonly client: ClientName;
  readonly records: number;
  readonly transactions: number;
  /** Unplanned aborts. */
  readonly aborts: number;
  readonly failures: number;
  readonly lastFailure: string;
  /** The number of aborted records visible with read_uncommitted. */
  readonly abortedSeen: number;
  /** Empty if every record was copied exactly once. */
  readonly problems: readonly string[];
}

export interface RoundResult {
  readonly faults: Readonly<Partial<Record<Fault["kind"], number>>>;
  readonly clients: readonly ClientResult[];
}

const PARTITIONS = [0, 1, 2];
const WORKERS = 2;
/** Runs as a single worker, because it has neither generation fencing in transactions nor manual assignment. */
const ALONE: ClientName = "kafkajs";
const RECORDS_PER_WRITE = 10;
const WRITE_EVERY_MS = 50;
const DONE_TIMEOUT_MS = 90_000;
const READ_TIMEOUT_MS = 60_000;

export async function runRound(options: RoundOptions): Promise<RoundResult> {
  const { target, clients, log } = options;
  const brokers = target.brokerIds.map((id) => target.addressOf(id));
  const topicsOf = ({ name }: Client) => ({
    input: `${options.name}-${name}-in`,
    output: `${options.name}-${name}-out`,
  });
  const slots = new Map<WorkingClient, readonly Slot[]>();
  try {
    const topics = clients.flatMap((client) => Object.values(topicsOf(client)));
    const [first, second, third] = target.brokerIds as [number, number, number];
    const replicas = [
      [first, second, third],
      [second, third, first],
      [third, first, second],
    ];
    for (const topic of topics) await createAssignedTopic(brokers[0]!, topic, replicas);
    for (const topic of topics) await untilKnown(brokers, topic, replicas.length);
    for (const client of clients) slots.set(client, startWorkers(client, topicsOf(client), options));
    const all = [...slots.values()].flat();
    const injector = new FaultInjector(target, all, log);
    const endsAtMs = options.forMs === null ? Infinity : performance.now() + options.forMs;
    const over = new AbortController();
    await Promise.all([
      ...clients.map((client) => feed(target, topicsOf(client).input, over.signal)),
      injectFaults(injector, options.faults, endsAtMs).finally(() => over.abort()),
    ]);
    await injector.settled();
    log("every broker is in sync; waiting for the workers to copy the rest");
    const ends = await Promise.all(clients.map((client) => endsOf(target, topicsOf(client).input)));
    const late = await Promise.all(
      clients.map((client, at) => untilCommitted(target, slots.get(client)!, ends[at]!).catch((error: Error) => error)),
    );
    log("reading the output topics");
    await Promise.all(all.map((slot) => slot.stop()));
    for (const client of clients)
      for (const partition of PARTITIONS) await write(target, topicsOf(client).output, partition, ["end"]);
    const results = await Promise.all(
      clients.map(async (client, at): Promise<ClientResult> => {
        const { output } = topicsOf(client);
        const reader = readerOf(client, clients);
        const problems = late[at] === undefined ? [] : [late[at].message];
        const read = (isolation: ReadJob["isolation"]) =>
          readAll(reader, target.bootstrapServers, { topic: output, isolation }).catch((error: Error) => {
            problems.push(error.message);
            return [];
          });
        const committed = await read("read_committed");
        const uncommitted = await read("read_uncommitted");
        if (problems.length === 0) problems.push(...problemsIn(compareOutput(ends[at]!, committed)));
        const mine = slots.get(client)!;
        const sum = (of: (slot: Slot) => number) => mine.reduce((total, slot) => total + of(slot), 0);
        return {
          client: client.name,
          records: ends[at]!.reduce((total, end) => total + end, 0),
          transactions: sum((slot) => slot.transactions),
          aborts: sum((slot) => slot.aborts),
          failures: sum((slot) => slot.failures),
          lastFailure: mine.findLast((slot) => slot.lastFailure !== "")?.lastFailure ?? "",
          abortedSeen: uncommitted.filter((value) => value.startsWith("aborted ")).length,
          problems,
        };
      }),
    );
    return { faults: Object.fromEntries(injector.counts), clients: results };
  } finally {
    await Promise.all([...slots.values()].flat().map((slot) => slot.stop()));
  }
}

/**
 * The client that verifies the writer's output. On Apache Kafka, kafkajs can return aborted records if several
 * producers' aborted transactions interleave, so it reads only its own output, which has a single producer.
 */
function readerOf(writer: WorkingClient, clients: readonly WorkingClient[]): WorkingClient {
  if (writer.name === ALONE) return writer;
  const readers = clients.filter(({ name }) => name !== ALONE);
  return readers[(readers.indexOf(writer) + 1) % readers.length]!;
}

function startWorkers(client: WorkingClient, topics: { input: string; output: string }, options: RoundOptions): Slot[] {
  const group = `${options.name}-${client.name}`;
  return Array.from({ length: client.name === ALONE ? 1 : WORKERS }, (_, at) => {
    const name = `${group}-${at}`;
    return new Slot(name, client.worker, options.target.bootstrapServers, {
      ...topics,
      outputPartitions: PARTITIONS.length,
      group,
      groupProtocol: options.groupProtocol,
      sessionTimeoutMs: 3_000,
      // Only the first worker is static, so that faults hit both kinds of member.
      instanceId: at === 0 && client.name !== ALONE ? name : null,
      transactionalId: name,
      transactionTimeoutMs: 10_000,
      batch: 50,
      abortEvery: 7,
    });
  });
}

/** Writes to every partition until aborted. Failed and duplicate writes are harmless: the log defines the input. */
async function feed(target: Target, topic: string, over: AbortSignal): Promise<void> {
  const values = Array.from({ length: RECORDS_PER_WRITE }, () => "in");
  while (!over.aborted) {
    // A leader may be dead.
    for (const partition of PARTITIONS) await write(target, topic, partition, values).catch(() => {});
    await new Promise((resolve) => setTimeout(resolve, WRITE_EVERY_MS));
  }
}

async function injectFaults(injector: FaultInjector, faults: Iterable<Fault>, endsAtMs: number): Promise<void> {
  for (const fault of faults) {
    if (performance.now() + fault.afterMs > endsAtMs) return;
    await new Promise((resolve) => setTimeout(resolve, fault.afterMs));
    await injector.begin(fault);
  }
}

function endsOf(target: Target, topic: string): Promise<number[]> {
  return Promise.all(PARTITIONS.map((partition) => endOffset(target, topic, partition, "read_committed")));
}

async function untilCommitted(target: Target, slots: readonly Slot[], ends: readonly number[]): Promise<void> {
  const { group, input } = slots[0]!.job;
  let committed: (number | string)[] = [];
  await waitFor(
    async () => {
      committed = await Promise.all(PARTITIONS.map((partition) => committedOffset(target, group, input, partition)));
      return ends.every((end, partition) => committed[partition] === (end === 0 ? -1 : end));
    },
    {
      what: () =>
        `${group} to have copied everything up to ${ends.join()}; it has committed ${committed.join()}. Last failure: ${slots.map((slot) => slot.lastFailure).join(" / ")}`,
      timeoutMs: DONE_TIMEOUT_MS,
      everyMs: 100,
    },
  );
}

async function readAll(reader: WorkingClient, bootstrapServers: string, job: ReadJob): Promise<readonly string[]> {
  const values: string[] = [];
  const process = new WorkerProcess(reader.worker, bootstrapServers, job, (event) => {
    if (event.event === "read") for (const value of event.values) values.push(value);
  });
  const timer = setTimeout(() => process.kill(), READ_TIMEOUT_MS);
  const output = await process.ended;
  clearTimeout(timer);
  if (output === null) return values;
  throw new Error(
    `${reader.name} did not reach the end of ${job.topic} (${job.isolation}) after ${values.length} records; ${output}`,
  );
}
