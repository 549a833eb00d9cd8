/**
 * Generated histories of two services that keep their own books. After every step, a wait that succeeds must agree with
 * the books, and a service whose books are clean must be found ready and caught up.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { seededRandom } from "@vitrine/core";
import { Admin, Producer } from "@vitrine/kafka-client";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { startEphemeralBroker } from "../../../connect/test/one-broker.ts";
import { clearCluster, GroupTimes, GroupWait, KnownRuns } from "../../src/index.ts";
import { Connection, type Member, ScriptedService, whilePolling } from "./scripted-service.ts";

const PARTITIONS = 3;
const SEEDS = Number(process.env["WAIT_MODEL_SEEDS"] ?? 24);
const STEPS = 45;

function fractions(seed: number): () => number {
  const random = seededRandom(seed);
  return () => random.nextUint32() / 2 ** 32;
}

interface Written {
  readonly partition: number;
  readonly offset: number;
}

/** What one service has done, as the service itself knows it. */
class Books {
  /** The records that it has received. Even a new run must not forget them. */
  readonly received = new Set<Written>();
  /** The lowest offset that it has fetched in this run, by partition. */
  starts = new Map<number, number>();
  /** The last offset that it has committed, or that a clear has committed for it. */
  readonly commits = new Map<number, number>();
  /** A broker cannot tell that the consumer discarded them, so a later run may be held to them. */
  hasReceivedAborted = false;
  runs = 1;
  readonly service: ScriptedService;

  constructor(service: ScriptedService) {
    this.service = service;
  }

  /** Kafka's offsets cannot express a gap, so a commit settles every record before it. */
  unfinished(log: readonly Written[]): Written[] {
    const isUnfinished = (record: Written) => {
      const committed = this.commits.get(record.partition);
      if (committed !== undefined) return record.offset >= committed;
      const fallback = this.service.options.reset === "earliest" ? 0 : Infinity;
      return this.received.has(record) || record.offset >= (this.starts.get(record.partition) ?? fallback);
    };
    return log.filter(isUnfinished);
  }
}

const node = await startEphemeralBroker({ "group.min.session.timeout.ms": "1" });
afterAll(() => node.stop());
const admin = new Admin(node.engine);
const [times, runs] = [new GroupTimes(node.engine), new KnownRuns()];

class History {
  /** The committed records that no clear has deleted. */
  log: Written[] = [];
  readonly aborted: Written[] = [];
  readonly trace: string[] = [];
  readonly all: readonly Books[];
  /** With equal client ids, a wait may take another consumer's fetches for the group's, and time out. */
  readonly sharesClientId: boolean;
  readonly #random: () => number;
  readonly #topic: string;
  readonly #producer = new Producer(node.engine);
  readonly #transactional: Producer;
  #open: Written[] | null = null;
  #clients = 0;

  constructor(seed: number) {
    this.#random = fractions(seed);
    this.#topic = `orders-${seed}`;
    this.sharesClientId = seed % 3 === 0;
    this.#transactional = new Producer(node.engine, { transactionalId: this.#topic });
    this.all = (["latest", "earliest"] as const).map((reset) => {
      const options = { group: `${reset}-${seed}`, topic: this.#topic, partitionCount: PARTITIONS, reset };
      return new Books(new ScriptedService(node, options));
    });
  }

  async begin(): Promise<void> {
    await admin.ensureTopic({ name: this.#topic, partitions: PARTITIONS, replicationFactor: 1, configs: {} });
    await this.#transactional.initTransactions();
    // Records before any consumer's start, a different number in each partition.
    for (const partition of [0, 1, 1, 2, 2, 2]) this.log.push(await this.#write(this.#producer, partition));
  }

  async end(): Promise<void> {
    await Promise.all([this.#producer.close(), this.#transactional.close()]);
    // Every wait lists all groups, and every clear all topics, so later seeds would become slower.
    for (const { service } of this.all) {
      while (service.members[0]) await service.leave(service.members[0]);
      await admin.deleteGroup(service.options.group);
    }
    await admin.deleteTopic(this.#topic);
  }

  get hasOpenTransaction(): boolean {
    return this.#open !== null;
  }

  async step(): Promise<void> {
    const books = this.#pick(this.all);
    const { service } = books;
    const member = service.members.length === 0 ? undefined : this.#pick(service.members);
    const steps: [weight: number, name: string, run: () => Promise<unknown> | void][] = [
      [2.5, "write", async () => this.log.push(await this.#write(this.#producer))],
      [this.#open === null ? 0.7 : 3, "transaction", () => this.#transact()],
      [0.3, "clear", () => this.#clear()],
      [1, "test's own reader", () => this.#readAll()],
      [service.members.length < 2 ? 3 : 0, "start", () => service.start(this.#clientId())],
    ];
    if (member)
      steps.push(
        [4, "poll", () => this.poll(books, member)],
        [4, "finish", () => this.#finish(books, member)],
        [3, "outage", () => service.reconnect(member)],
        [1, "rebalance", () => service.rebalance()],
        [1, "expire", () => service.expire(member)],
        [1.5, "leave", () => this.#leave(books, member)],
      );
    let left = this.#random() * steps.reduce((sum, [weight]) => sum + weight, 0);
    const [, name, run] = steps.find(([weight]) => (left -= weight) < 0)!;
    this.trace.push(`${name} (${service.options.group}, ${member?.clientId})`);
    await run();
    await nextMillisecond();
  }

  async poll(books: Books, member: Member): Promise<void> {
    for (const { partition, from, until } of await books.service.poll(member)) {
      books.starts.set(partition, Math.min(from, books.starts.get(partition) ?? Infinity));
      const isInRange = (one: Written) => one.partition === partition && one.offset >= from && one.offset < until;
      for (const record of this.log.filter(isInRange)) books.received.add(record);
      books.hasReceivedAborted ||= this.aborted.some(isInRange);
    }
  }

  /** Commits one of the partitions in which the member has received a record. */
  async #finish(books: Books, member: Member): Promise<void> {
    const isBusy = ([partition, position]: [number, number]) =>
      books
        .unfinished(this.log)
        .some((one) => one.partition === partition && one.offset < position && books.received.has(one));
    const busy = [...member.positions].filter(isBusy);
    if (busy.length === 0) return;
    const [partition, position] = this.#pick(busy);
    await books.service.commit(member, partition, position);
    books.commits.set(partition, position);
  }

  async #leave(books: Books, member: Member): Promise<void> {
    await books.service.leave(member);
    if (books.service.members.length === 0) [books.starts, books.runs] = [new Map(), books.runs + 1];
  }

  async #transact(): Promise<void> {
    if (this.#open === null) {
      this.#transactional.beginTransaction();
      this.#open = [await this.#write(this.#transactional), await this.#write(this.#transactional)];
      return;
    }
    const commits = this.#random() < 0.5;
    await (commits ? this.#transactional.commitTransaction() : this.#transactional.abortTransaction());
    (commits ? this.log : this.aborted).push(...this.#open);
    this.#open = null;
    // The markers are written after the response.
    const isMarked = async () => (await this.#ends("committed")).join() === (await this.#ends("uncommitted")).join();
    await vi.waitUntil(isMarked, { timeout: 30_000, interval: 1 });
  }

  async #ends(isolation: "committed" | "uncommitted"): Promise<number[]> {
    const partitions = [...Array(PARTITIONS).keys()];
    const query = { partitions, timestamp: -1, isolation, timeoutMs: 30_000 };
    return [...(await admin.listOffsets(node.engine.topic(this.#topic)!, query)).values()].map(({ offset }) => offset);
  }

  async #clear(): Promise<void> {
    if (this.#open !== null) return;
    await clearCluster(admin);
    this.log = [];
    for (const { service, commits } of this.all)
      for (const { partition, offset } of await admin.fetchOffsets(service.options.group))
        commits.set(partition, offset);
  }

  async #readAll(): Promise<void> {
    const connection = new Connection(node, this.sharesClientId ? "rdkafka" : "reader");
    await connection.fetch(this.#topic, new Map([0, 1, 2].map((partition) => [partition, 0])));
    connection.close();
  }

  async #write(producer: Producer, partition = Math.floor(this.#random() * PARTITIONS)): Promise<Written> {
    return { partition, offset: (await producer.produce({ topic: this.#topic, partition, value: "order" })).offset };
  }

  #clientId(): string {
    return this.sharesClientId ? "rdkafka" : `consumer-${++this.#clients}`;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)]!;
  }
}

/** Brokers order joins and fetches by a clock of milliseconds, and assume the worst if two times are equal. */
async function nextMillisecond(): Promise<void> {
  for (const nowMs = Date.now(); Date.now() === nowMs;) await nextTurn();
}

/** Returns how many waits succeeded, and how many rightly did not. */
async function checkWaits(history: History, books: Books, polls: boolean): Promise<{ passed: number; held: number }> {
  const { group } = books.service.options;
  const described = await admin.findGroup(group);
  if (described === null) return { passed: 0, held: 0 };
  const [ready, caughtUp] = [new GroupWait(admin, times, runs), new GroupWait(admin, times, runs)];
  const context = `${group} after ${history.trace.join(", ")}`;
  // A wait counts only the fetches since it began, so the consumers poll between its first and second check.
  const first = [await ready.whyNotReady(described), await caughtUp.whyNotCaughtUp(described)] as const;
  const hasCommits = books.commits.size === PARTITIONS && books.service.members.length > 0;
  expect(first[0].length === 0, `ready without a fetch: ${context}`).toBe(hasCommits);
  if (first[1].length === 0) expect(books.unfinished(history.log), `caught up early: ${context}`).toEqual([]);
  if (!polls) return { passed: 0, held: 0 };
  const poll = async () => {
    const pollers = history.sharesClientId ? history.all : [books];
    for (const one of pollers) for (const member of one.service.members) await history.poll(one, member);
    await nextMillisecond();
  };
  const whyNotReady = await whilePolling(poll, () => ready.whyNotReady(described));
  const whyBehind = await whilePolling(poll, () => caughtUp.whyNotCaughtUp(described));
  const unfinished = books.unfinished(history.log);
  if (whyBehind.length === 0) expect(unfinished, `caught up early: ${context}`).toEqual([]);
  if (books.service.members.length > 0) {
    expect(whyNotReady, `not ready: ${context}`).toEqual([]);
    const mayBeHeld = history.sharesClientId || (books.hasReceivedAborted && books.runs > 1);
    if (unfinished.length === 0 && !history.hasOpenTransaction && !mayBeHeld)
      expect(whyBehind, `not caught up: ${context}`).toEqual([]);
  }
  return { passed: Number(whyBehind.length === 0), held: Number(unfinished.length > 0) };
}

const totals = { passed: 0, held: 0 };

test.each(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  "GR1 to GR5: the waits agree with the books, seed %i",
  async (seed) => {
    const history = new History(seed);
    onTestFinished(() => history.end());
    await history.begin();
    const random = fractions(-seed);
    for (let step = 0; step < STEPS; step++) {
      await history.step();
      // Not after every step, so that the server does not learn each start in time.
      if (random() < 0.6) continue;
      for (const books of history.all) {
        const { passed, held } = await checkWaits(history, books, random() < 0.8);
        totals.passed += passed;
        totals.held += held;
      }
    }
  },
);

test("the histories reach both results", () => {
  expect(Math.min(totals.passed, totals.held)).toBeGreaterThan(SEEDS);
});
