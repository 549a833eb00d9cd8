/** Seeded clients that enter everything they write, read and commit in the books. */
import { setInterval } from "node:timers/promises";
import { expect } from "@playwright/test";
import type { Job } from "@vitrine/api";
import { type Random, randomBelow, seededRandom } from "@vitrine/core";
import kafkajs, { type Admin, type Consumer, type Kafka } from "kafkajs";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { type BookedRecord, Books, type Placement, timed, type TopicBook } from "./books.ts";

export const WRITER = "checkout";
export const KAFKA_WRITER = "till";
export const HOUR_MS = 3_600_000;

/** At a quiet point, a long round compares the pictures of every topic, and a short one those of one topic. */
export type RoundLength = "short" | "long";

export class Workload {
  readonly cluster: RunningCluster;
  readonly books: Books;
  readonly length: RoundLength;
  readonly #random: Random;
  readonly #kafka: Kafka;
  readonly #consumer: Consumer;
  readonly #consumedKeys = new Set<string>();
  #lastId = 0;

  constructor(cluster: RunningCluster, seed: number, length: RoundLength) {
    this.cluster = cluster;
    this.length = length;
    this.#random = seededRandom(seed);
    this.books = new Books({ orders: this.between(3, 5), payments: this.between(1, 3) });
    this.#kafka = this.#client("observer");
    this.#consumer = this.#kafka.consumer({
      groupId: this.books.shipping.name,
      sessionTimeout: 6_000,
      heartbeatInterval: 500,
      maxWaitTimeInMs: 500,
      // KafkaJS looks for a new coordinator only after its retries, when it restarts the consumer.
      retry: { retries: 2 },
    });
  }

  #client(clientId: string): Kafka {
    const { brokers } = this.cluster.ready;
    return new kafkajs.Kafka({
      clientId,
      // An isolated broker would answer with its outdated metadata.
      brokers: () => brokers.filter(({ id }) => id !== this.books.isolation?.broker).map(({ kafka }) => kafka),
      logLevel: kafkajs.logLevel.NOTHING,
      connectionTimeout: 10_000,
      retry: { initialRetryTime: 100, maxRetryTime: 500 },
    });
  }

  between(low: number, high: number): number {
    return low + randomBelow(this.#random, high - low + 1);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.between(0, items.length - 1)]!;
  }

  async start(): Promise<void> {
    const { topics, profiles, orders, shipping, idleGroups } = this.books;
    const compacted = { "cleanup.policy": "compact", "max.compaction.lag.ms": "500" };
    for (const topic of topics) {
      const config = topic === profiles ? compacted : {};
      await createTopic(this.cluster, topic.name, { partitions: topic.logs.length, config });
    }
    await this.call("PUT", "/queues/emails", { dead_letter_topic: null });
    this.#consumer.on(this.#consumer.events.COMMIT_OFFSETS, ({ payload }) => {
      for (const { partition, offset } of payload.topics.flatMap(({ partitions }) => partitions))
        shipping.committed[Number(partition)] = Number(offset);
    });
    await this.#consumer.subscribe({ topic: orders.name, fromBeginning: true });
    await this.#consumer.run({ eachMessage: async ({ message }) => void this.#consumedKeys.add(String(message.key)) });
    await this.work();
    for (const group of idleGroups) {
      // A record stays unread in each partition, because markers alone are not reported as lag.
      for (const [at, lag] of group.lags.entries()) group.committed[at]! += this.between(0, Math.floor(lag / 2) - 1);
      const offsets = { [group.topic.name]: Object.fromEntries(group.committed.entries()) };
      group.lastCommit = await timed(() => this.call("PUT", `/groups/${group.name}/offsets`, offsets));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#consumer.disconnect();
  }

  async call<Body>(method: string, path: string, body?: unknown): Promise<Body> {
    const headers = { "user-agent": WRITER, authorization: `Bearer ${this.cluster.ready.token}` };
    const response = await callJson<Body>(this.cluster, method, path, body, headers);
    if (response.status > 204)
      throw new Error(`${method} ${path}: ${response.status} ${JSON.stringify(response.body)}`);
    return response.body;
  }

  /** Records for the topic's partitions in turn. */
  records(topic: TopicBook, count: number, fields: () => Partial<BookedRecord> = () => ({})): BookedRecord[] {
    return Array.from({ length: count }, () => {
      const id = ++this.#lastId;
      return { partition: id % topic.logs.length, key: `key-${id}`, value: "paid", timestamp: Date.now(), ...fields() };
    });
  }

  async write(topic: TopicBook, records: readonly BookedRecord[]): Promise<void> {
    const isTransaction = topic === this.books.payments;
    const period = await timed(() =>
      isTransaction
        ? this.call("POST", "/transactions:run", { records: records.map((one) => ({ ...one, topic: topic.name })) })
        : this.call("POST", `/topics/${topic.name}/records`, records),
    );
    topic.writes.push({ ...period, records });
    for (const record of records) topic.logs[record.partition]!.push(record);
    if (isTransaction) for (const at of new Set(records.map((one) => one.partition))) topic.logs[at]!.push("marker");
  }

  /** A Kafka producer that never sends a record twice. The caller books each, and says which offset it must get. */
  async connectWithAcks1() {
    const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;
    const producer = this.#client(KAFKA_WRITER).producer({ createPartitioner, retry: { retries: 0 } });
    await producer.connect();
    const write = async (topic: TopicBook, record: BookedRecord, offset: number) => {
      const messages = [{ ...record, value: JSON.stringify(record.value), timestamp: String(record.timestamp) }];
      const fromMs = Date.now();
      const [acknowledgement] = await producer.send({ topic: topic.name, acks: 1, messages });
      expect(acknowledgement).toMatchObject({ errorCode: 0, baseOffset: String(offset) });
      this.books.kafkaWrites.push({ fromMs, toMs: Date.now(), topic, partition: record.partition });
    };
    return { write, [Symbol.asyncDispose]: () => producer.disconnect() };
  }

  /** Writes a record five times a second until the action ends. */
  async whileWriting(topic: TopicBook, action: () => Promise<unknown>): Promise<void> {
    const state = { isDone: false };
    const write = async () => {
      for await (const { isDone } of setInterval(200, state)) {
        if (isDone) return;
        const records = this.records(topic, 1);
        this.books.writtenDuringSteps.add(records[0]!);
        await this.write(topic, records);
      }
    };
    await Promise.all([write(), action().finally(() => (state.isDone = true))]);
  }

  /** Writes to every topic, and works on some jobs. */
  async work(): Promise<void> {
    const { orders, payments, profiles, emails } = this.books;
    const order = () => ({ value: "x".repeat(this.pick([10, 1_500, 20_000])) });
    await this.write(orders, this.records(orders, this.between(5, 30), order));
    for (let left = this.between(2, 4); left > 0; left--)
      await this.write(payments, this.records(payments, this.between(3, 6)));
    const profile = () => ({ key: `user-${this.between(1, 9)}` });
    await this.write(profiles, this.records(profiles, this.between(50, 200), profile));
    await this.write(emails, this.records(emails, this.between(6, 9)));
    // Between rounds the queue is paused, or it would rightly be reported as having no workers.
    await this.call("PATCH", "/queues/emails", { paused: false });
    for (const outcome of ["released", this.pick(["accepted", "locked"] as const), "accepted"] as const)
      await this.#runJob(outcome);
    await this.call("PATCH", "/queues/emails", { paused: true });
  }

  async #runJob(outcome: "accepted" | "released" | "locked"): Promise<void> {
    const { queue } = this.books;
    const receive = `/queues/emails/receive?max=1&wait=30s&lock_ms=${HOUR_MS}&worker=mailer`;
    const fromMs = Date.now();
    const { offset, receipt } = (await this.call<{ jobs: Job[] }>("POST", receive)).jobs[0]!;
    if (outcome === "locked") return void queue.locked.push({ offset, fromMs, toMs: Date.now() });
    queue[outcome]++;
    const reason = `mailbox ${offset} is full`;
    const [action, body] = outcome === "accepted" ? ["accept", {}] : ["release", { reason, delay_ms: HOUR_MS }];
    await this.call("POST", `/queues/emails/jobs/${receipt}/${action}`, body);
    if (outcome === "released") queue.lastError = { reason, offset, fromMs, toMs: Date.now() };
  }

  /** A new connection each time, because KafkaJS caches metadata. */
  async withAdmin<Result>(use: (admin: Admin) => Promise<Result>): Promise<Result> {
    const admin = this.#kafka.admin();
    try {
      await admin.connect();
      return await use(admin);
    } finally {
      await admin.disconnect();
    }
  }

  /** Waits until exactly the running replicas are in sync, and enters the placements in the books. */
  async readPlacements(): Promise<void> {
    const { books } = this;
    const isSettled = ({ leader, replicas, isr }: Placement) =>
      isr.includes(leader) &&
      replicas.length === 3 &&
      replicas.every((id) => isr.includes(id) === (id !== books.downBroker));
    const read = async (admin: Admin) => {
      const { topics } = await admin.fetchTopicMetadata();
      return topics.every(({ partitions }) => partitions.every(isSettled)) ? topics : null;
    };
    await waitFor(() => this.withAdmin(read), { what: "the replicas to settle" });
    // An isolated broker never gets the change.
    if (books.isolation === null) await this.cluster.untilMetadataApplied();
    const topics = await waitFor(() => this.withAdmin(read), { what: "the settled metadata" });
    const byName = new Map(
      topics.map(({ name, partitions }) => [name, partitions.toSorted((a, b) => a.partitionId - b.partitionId)]),
    );
    for (const topic of books.topics) topic.placements = byName.get(topic.name)!;
    books.internalTopics = new Map([...byName].filter(([name]) => name.startsWith("__")));
  }

  /** Waits for a quiet point. It also proves the books: the logs end where they say, and no order was lost. */
  async settle(): Promise<void> {
    const { topics, orders, shipping } = this.books;
    await this.readPlacements();
    const readEnds = async (admin: Admin) => {
      const ends: number[][] = topics.map(() => []);
      for (const [at, { name }] of topics.entries())
        for (const { partition, high } of await admin.fetchTopicOffsets(name)) ends[at]![partition] = Number(high);
      return ends;
    };
    await expect.poll(() => this.withAdmin(readEnds)).toEqual(topics.map(({ logs }) => logs.map((log) => log.length)));
    await waitFor(() => shipping.lag === 0, { what: "the consumer to commit every order" });
    expect(orders.records.filter(({ key }) => !this.#consumedKeys.has(key))).toEqual([]);
  }
}
