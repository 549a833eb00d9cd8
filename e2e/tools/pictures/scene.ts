/** A realistic workload: topics with constant traffic, and consumer groups of which one falls behind. */
import { join } from "node:path";
import type { ReceiveReply } from "@vitrine/api";
import { KafkaStreams, serdes, StreamsBuilder } from "@vitrine/streams";
import { type Consumer, Kafka, logLevel } from "kafkajs";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

interface SceneTopic {
  readonly name: string;
  readonly partitions: number;
  /** Records in each batch. */
  readonly share: number;
  readonly config?: Readonly<Record<string, string>>;
}

const TOPICS: readonly SceneTopic[] = [
  { name: "orders", partitions: 6, share: 24 },
  { name: "payments", partitions: 6, share: 18 },
  { name: "clicks", partitions: 12, share: 40 },
  { name: "shipments", partitions: 3, share: 6 },
  { name: "customers", partitions: 3, share: 4, config: { "cleanup.policy": "compact" } },
  { name: "payments-dead-letter", partitions: 1, share: 1 },
];
const BATCH_EVERY_MS = 250;
const GOODS = ["tea", "coffee", "bread", "honey", "apples"];
const CITIES = ["Amsterdam", "Lisbon", "Oslo", "Vienna"];

export class Scene {
  readonly #cluster: RunningCluster;
  readonly #topics: readonly SceneTopic[];
  readonly #consumers: Consumer[] = [];
  #timer: NodeJS.Timeout | null = null;
  #workerTimer: NodeJS.Timeout | null = null;
  #batches = 0;
  #streams: KafkaStreams | null = null;

  /** `topics` limits the workload to those topics. It must include the two that are consumed: clicks and payments. */
  constructor(cluster: RunningCluster, topics?: readonly string[]) {
    this.#cluster = cluster;
    this.#topics = TOPICS.filter(({ name }) => topics?.includes(name) ?? true);
  }

  /** Resolves once the workload is running. */
  async play(): Promise<void> {
    for (const { name, partitions, config = {} } of this.#topics)
      await createTopic(this.#cluster, name, { partitions, config });
    this.#timer = setInterval(() => this.#write(), BATCH_EVERY_MS);
    await Promise.all([
      this.join({ group: "billing", topic: "payments", clientId: "billing-a" }),
      this.join({ group: "billing", topic: "payments", clientId: "billing-b" }),
      this.join({ group: "recommendations", topic: "clicks", clientId: "recommender", recordMs: 4 }),
    ]);
    // An inactive group with committed offsets.
    if (this.#topics.some(({ name }) => name === "shipments"))
      await this.#cluster.fetch("/groups/night-report/offsets", json("PUT", { shipments: { 0: 3, 1: 2, 2: 4 } }));
  }

  /** A subject with two versions; a connector that works, and one that fails. */
  async useServices(): Promise<void> {
    const order = (...more: object[]) => ({
      type: "record",
      name: "Order",
      fields: [{ name: "id", type: "long" }, { name: "item", type: "string" }, ...more],
    });
    const note = { name: "note", type: ["null", "string"], default: null };
    for (const schema of [order(), order(note)])
      await this.#request("schema_registry/subjects/orders-value/versions", "POST", { schema: JSON.stringify(schema) });
    await this.#request("connect/connectors/made-up-ratings/config", "PUT", {
      "connector.class": "DatagenConnector",
      "kafka.topic": "ratings",
      quickstart: "ratings",
    });
    await this.#request("connect/connectors/orders-to-file/config", "PUT", {
      "connector.class": "FileStreamSink",
      topics: "orders",
      file: "/no/such/directory/orders.ndjson",
    });
  }

  async runStreamsApplication(scratchDir: string): Promise<void> {
    await createTopic(this.#cluster, "sales");
    const builder = new StreamsBuilder();
    builder
      .stream("orders", { value: serdes.json<{ city: string }>() })
      .groupBy((_key, order) => order.city, { key: serdes.string(), name: "by-city" })
      .count({ store: "city-sales" })
      .toStream()
      .to("sales");
    const { bootstrapServers } = this.#cluster;
    const stateDir = join(scratchDir, "state");
    this.#streams = new KafkaStreams(builder.build(), { applicationId: "sales-by-city", bootstrapServers, stateDir });
    await this.#streams.start();
  }

  /** A paused queue, and one whose workers delay, reject or abandon some jobs. */
  async runQueueWorkers(): Promise<void> {
    await this.#cluster.json("/queues/receipts", json("PUT", { topic: "payments", paused: true }));
    await this.#cluster.json("/queues/labels", json("PUT", { topic: "shipments", backoff_ms: 20_000 }));
    this.#workerTimer = setInterval(() => void this.#work().catch(() => undefined), 1_000);
  }

  async #work(): Promise<void> {
    const path = `/queues/labels/receive?max=18&worker=printer-${1 + (this.#batches % 3)}`;
    const { jobs } = await this.#cluster.json<ReceiveReply>(path, { method: "POST" });
    const acknowledgements = jobs
      .slice(1)
      .map(({ receipt, offset }) =>
        offset % 97 === 5
          ? { receipt, action: "reject", reason: "the carrier rejected the postal code" }
          : { receipt, action: offset % 29 === 3 ? "release" : "accept" },
      );
    await this.#cluster.json("/queues/labels/acknowledge", json("POST", { acknowledgements }));
  }

  async #request(path: string, method: string, body: object): Promise<void> {
    const response = await this.#cluster.fetch(`/services/${path}`, json(method, body));
    if (!response.ok) throw new Error(`${path} returned ${response.status}: ${await response.text()}`);
  }

  /** Adds a kafkajs member that spends `recordMs` on each record. */
  async join(member: { group: string; topic: string; clientId: string; recordMs?: number }): Promise<Consumer> {
    const kafka = new Kafka({
      clientId: member.clientId,
      brokers: this.#cluster.bootstrapServers.split(","),
      logLevel: logLevel.NOTHING,
      retry: { initialRetryTime: 100, maxRetryTime: 1_000, retries: 30 },
    });
    const consumer = kafka.consumer({ groupId: member.group, sessionTimeout: 6_000, heartbeatInterval: 500 });
    this.#consumers.push(consumer);
    await consumer.connect();
    await consumer.subscribe({ topics: [member.topic] });
    const joined = new Promise<void>((resolve) => consumer.on(consumer.events.GROUP_JOIN, () => resolve()));
    const costMs = member.recordMs ?? 0;
    await consumer.run({
      autoCommitInterval: 1_000,
      eachMessage: () => (costMs === 0 ? Promise.resolve() : new Promise((done) => setTimeout(done, costMs))),
    });
    await joined;
    return consumer;
  }

  async stop(): Promise<void> {
    if (this.#timer !== null) clearInterval(this.#timer);
    if (this.#workerTimer !== null) clearInterval(this.#workerTimer);
    await this.#streams?.close();
    await Promise.all(this.#consumers.map((consumer) => consumer.disconnect().catch(() => undefined)));
  }

  #write(): void {
    const batch = this.#batches++;
    for (const { name, share } of this.#topics) {
      // Varies the rate, so that the charts look realistic.
      const count = Math.round(share * (0.7 + 0.3 * Math.sin(batch / 70) + 0.1 * Math.sin(batch / 9)));
      const records = Array.from({ length: count }, (_, at) => recordOf(name, batch * 100 + at));
      // The console names an HTTP writer by its User-Agent.
      const headers = { "content-type": "application/json", "user-agent": "web-shop" };
      const request = { ...json("POST", { records }), headers };
      if (count > 0) void this.#cluster.fetch(`/topics/${name}/records`, request).catch(() => undefined);
    }
  }
}

function recordOf(topic: string, n: number): object {
  const key = `customer-${(n * 31) % 997}`;
  const value = { order: n, item: GOODS[n % GOODS.length], amount: 1 + (n % 4), city: CITIES[(n * 7) % CITIES.length] };
  return topic.endsWith("dead-letter")
    ? { key, value: { ...value, amount: -1 }, headers: { reason: "amount below 1", attempts: "3" } }
    : { key, value };
}
