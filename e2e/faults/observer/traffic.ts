/** Kafka clients that keep running through every fault, on Vitrine or on Apache Kafka, and keep their own books. */
import { setInterval, setTimeout } from "node:timers/promises";
import kafkajs, { type Admin, type Kafka } from "kafkajs";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { sum } from "./books.ts";
import { offsetsPartitionOf } from "./figures.ts";

export const PARTITIONS = { orders: 4, payments: 2 } as const;
export type TrafficTopic = keyof typeof PARTITIONS;
export const TOPICS = Object.keys(PARTITIONS) as readonly TrafficTopic[];

/** Each writes one topic, so a page's rates of producers can be added up by topic. */
export const PRODUCERS = [
  { name: "checkout", topic: "orders", recordsPerBatch: 3 },
  { name: "till", topic: "orders", recordsPerBatch: 1 },
  { name: "bank", topic: "payments", recordsPerBatch: 2 },
] as const;

/** It processes each order at once, and commits a moment later, so a fault finds it with a lag. */
export const BUSY_GROUP = "shipping";
/** It committed offset 0 of the orders, and has no members. */
export const IDLE_GROUP = "billing";

const BATCH_INTERVAL_MS = 200;
const COMMIT_INTERVAL_MS = 2_000;
const SETTLE_MS = 90_000;
const DISCONNECT_MS = 15_000;

export class Traffic {
  /** The end of each partition, according to the acknowledgements. */
  readonly ends = { orders: [0, 0, 0, 0], payments: [0, 0] } satisfies Record<TrafficTopic, number[]>;
  /** For each partition of the orders, the offset after the last one that the busy group has processed. */
  readonly #processed = this.ends.orders.map(() => 0);
  readonly #committed = this.ends.orders.map(() => 0);
  readonly startedMs = Date.now();
  lastCommitMs = 0;
  #isWriting = true;
  absentBroker: number | null = null;
  #isStopped = false;
  readonly #servers: readonly string[];
  readonly #cleanup = new AsyncDisposableStack();

  /** `servers` has the addresses of brokers 1, 2 and 3. */
  constructor(servers: readonly string[]) {
    this.#servers = servers;
  }

  get busyLag(): number {
    return sum(this.ends.orders) - sum(this.#committed);
  }

  async start(): Promise<void> {
    await this.withAdmin(async (admin) => {
      const topics = TOPICS.map((topic) => ({ topic, numPartitions: PARTITIONS[topic], replicationFactor: 3 }));
      await admin.createTopics({ topics });
    });
    await this.#startConsumer();
    const partitions = this.ends.orders.map((_, partition) => ({ partition, offset: "0" }));
    await this.withAdmin((admin) => admin.setOffsets({ groupId: IDLE_GROUP, topic: "orders", partitions }));
    for (const producer of PRODUCERS) await this.#startProducer(producer);
    await waitFor(() => this.#committed.every((offset) => offset > 0), { what: "the first commits" });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    // After a failed step, the brokers that a client waits for may be dead.
    await Promise.race([this.#cleanup.disposeAsync(), setTimeout(DISCONNECT_MS, undefined, { ref: false })]);
  }

  /** A new connection each time, because KafkaJS caches metadata. */
  async withAdmin<Result>(use: (admin: Admin) => Promise<Result>): Promise<Result> {
    const admin = this.#client("observer").admin();
    try {
      await admin.connect();
      return await use(admin);
    } finally {
      await admin.disconnect();
    }
  }

  #client(clientId: string): Kafka {
    return new kafkajs.Kafka({
      clientId,
      // An isolated broker would answer with its outdated metadata, and a frozen one not at all.
      brokers: () => this.#servers.filter((_, at) => at + 1 !== this.absentBroker),
      logLevel: kafkajs.logLevel.NOTHING,
      connectionTimeout: 3_000,
      requestTimeout: 10_000,
      retry: { initialRetryTime: 100, maxRetryTime: 500, retries: 10 },
    });
  }

  /** Runs the action at an interval until the end. It may fail, because brokers do. */
  #repeat(intervalMs: number, action: () => Promise<unknown>): void {
    const run = async () => {
      for await (const _ of setInterval(intervalMs)) {
        if (this.#isStopped) return;
        await action().catch(() => undefined);
      }
    };
    const running = run();
    this.#cleanup.defer(() => running);
  }

  /** Waits until exactly the replicas of the brokers that are present are in sync. */
  async settle(): Promise<void> {
    const isSettled = async (admin: Admin) =>
      (await admin.fetchTopicMetadata()).topics
        .flatMap(({ partitions }) => partitions)
        .every(
          ({ leader, replicas, isr }) =>
            isr.includes(leader) && replicas.every((id) => isr.includes(id) === (id !== this.absentBroker)),
        );
    await waitFor(() => this.withAdmin(isSettled).catch(() => false), {
      what: "the replicas to settle",
      timeoutMs: SETTLE_MS,
    });
  }

  /** Waits until an order has been written to each partition, processed and committed. */
  async untilProgress(): Promise<void> {
    const ends = [...this.ends.orders];
    const hasPassed = () => this.#committed.every((offset, partition) => offset > ends[partition]!);
    await waitFor(hasPassed, { what: "new orders to be committed", timeoutMs: SETTLE_MS });
  }

  /** Stops the producers, and waits until the logs end where the books say and every order is committed. */
  async finish(): Promise<void> {
    this.#isWriting = false;
    const isFinished = async (admin: Admin) => {
      for (const topic of TOPICS)
        for (const { partition, high } of await admin.fetchTopicOffsets(topic))
          if (Number(high) !== this.ends[topic][partition]) return false;
      return this.busyLag === 0;
    };
    await waitFor(() => this.withAdmin(isFinished), { what: "the last orders to be committed", timeoutMs: SETTLE_MS });
  }

  /** By partition. */
  async leadersOf(topic: string): Promise<number[]> {
    const { topics } = await this.withAdmin((admin) => admin.fetchTopicMetadata({ topics: [topic] }));
    return topics[0]!.partitions.toSorted((a, b) => a.partitionId - b.partitionId).map(({ leader }) => leader);
  }

  /** The broker that coordinates the busy group. */
  async coordinator(): Promise<number> {
    const leaders = await this.leadersOf("__consumer_offsets");
    return leaders[offsetsPartitionOf(BUSY_GROUP, leaders.length)]!;
  }

  async #startProducer({ name, topic, recordsPerBatch }: (typeof PRODUCERS)[number]): Promise<void> {
    const producer = this.#client(name).producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
    await producer.connect();
    this.#cleanup.defer(() => producer.disconnect());
    // One loop for each partition, so that an unavailable one does not hold up the others.
    for (const partition of this.ends[topic].keys())
      this.#repeat(BATCH_INTERVAL_MS, async () => {
        if (!this.#isWriting) return;
        const messages = Array.from({ length: recordsPerBatch }, () => ({ partition, value: name }));
        const [acknowledgement] = await producer.send({ topic, messages, timeout: 2_000 });
        const end = Number(acknowledgement!.baseOffset) + recordsPerBatch;
        this.ends[topic][partition] = Math.max(this.ends[topic][partition]!, end);
      });
  }

  async #startConsumer(): Promise<void> {
    const consumer = this.#client("shipper").consumer({
      groupId: BUSY_GROUP,
      sessionTimeout: 6_000,
      rebalanceTimeout: 6_000,
      heartbeatInterval: 1_000,
      maxWaitTimeInMs: 500,
      // An isolated leader answers fetches without an error, so only new metadata leads to its successor.
      metadataMaxAge: 1_000,
      // KafkaJS looks for a new coordinator only after its retries, when it restarts the consumer.
      retry: { retries: 2, restartOnFailure: () => Promise.resolve(!this.#isStopped) },
    });
    await consumer.subscribe({ topic: "orders", fromBeginning: true });
    await consumer.run({
      autoCommit: false,
      eachBatch: async ({ batch }) => void (this.#processed[batch.partition] = Number(batch.lastOffset()) + 1),
    });
    this.#cleanup.defer(() => consumer.disconnect());
    // While the consumer restarts, `commitOffsets` resolves without a request, so only the event proves a commit.
    consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => {
      for (const { partition, offset } of payload.topics.flatMap(({ partitions }) => partitions))
        this.#committed[Number(partition)] = Number(offset);
      this.lastCommitMs = Date.now();
    });
    this.#repeat(COMMIT_INTERVAL_MS, () =>
      consumer.commitOffsets(
        this.#processed.map((offset, partition) => ({ topic: "orders", partition, offset: String(offset) })),
      ),
    );
  }
}
