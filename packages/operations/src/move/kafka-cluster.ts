/** A cluster of Vitrine or Apache Kafka, reached over Kafka's protocol. */
import { errorInfo, objectOf } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import {
  Admin,
  Backoff,
  Consumer,
  EARLIEST,
  fail,
  hiddenTopic,
  isRetriable,
  isVitrine,
  KafkaError,
  LATEST,
  Producer,
  producerIdOf,
  retry,
  type RetryOptions,
  upgradeObstacle,
} from "@vitrine/kafka-client";
import {
  type Batch,
  type Bounds,
  type Chunk,
  type Cluster,
  type GroupOffset,
  nameOf,
  type NewTopic,
  type Partition,
  type SettingChanges,
  type Topic,
} from "./cluster.ts";
import { KafkaQueues } from "./kafka-queues.ts";
import { isRedriveGroup, REDRIVE_RETENTION_MS } from "./redrive-progress.ts";

const FETCH_BYTES = 4 << 20;
const WRITE_MS = 60_000;
const LIST_MS = 10_000;
/** Long enough for a broker restart or a leader change. */
const RETRY_MS = 60_000;
const BACKOFF_MS = 200;

export class KafkaCluster implements Cluster {
  readonly id: string;
  readonly queues: KafkaQueues;
  readonly #engine: KafkaEngine;
  readonly #admin: Admin;
  readonly #signal: AbortSignal;
  readonly #producer: Producer;
  readonly #retries: RetryOptions;
  #retainsImports: Promise<boolean> | null = null;

  /** After `signal`, reads and writes fail, but settings and offsets can still be changed to clean up. */
  constructor(engine: KafkaEngine, signal: AbortSignal) {
    this.id = engine.clusterId;
    this.#engine = engine;
    this.#admin = new Admin(engine);
    this.#signal = signal;
    this.#producer = new Producer(engine, { shouldRetry: () => false });
    this.#retries = { timeoutMs: RETRY_MS, backoffMs: BACKOFF_MS, signal };
    const logs = { infoOf: (of: Partition) => this.#infoOf(of), bounds: (of: Partition) => this.bounds(of) };
    this.queues = new KafkaQueues(this.#admin, logs, this.#retries);
  }

  brokerCount(): Promise<number> {
    return this.#admin.brokerCount();
  }

  isReachable(): boolean {
    return this.#engine.outage() === null;
  }

  retainsImports(): Promise<boolean> {
    const check = async () =>
      (await isVitrine(this.#engine)) && (await upgradeObstacle(this.#engine, "tag OWN_WRITER_TAG 126")) === null;
    return (this.#retainsImports ??= retry(check, this.#retries));
  }

  async topicNames(): Promise<readonly string[]> {
    await this.#load(null);
    return [...this.#engine.topics()].filter(({ internal }) => !internal).map(({ name }) => name);
  }

  async topic(name: string): Promise<Topic | null> {
    await this.#load([name]);
    const info = this.#engine.topic(name);
    if (info === undefined) {
      const hidden = await hiddenTopic(this.#engine, name);
      return hidden === null ? null : fail(hidden);
    }
    const { topicId: id, partitions } = info;
    const replication = partitions[0]?.replicas.length ?? 1;
    return { name, id, partitions: partitions.length, replication, ...(await this.#settings(name)) };
  }

  async createTopic({ name, partitions, replication, overrides }: NewTopic): Promise<Topic> {
    const configs = objectOf([...overrides]);
    await this.#admin.createTopic({ name, partitions, replicationFactor: replication, configs });
    const created = await this.topic(name);
    if (created === null) throw new Error(`topic ${name} was created but is not visible yet; run the move again`);
    return created;
  }

  async addPartitions(topic: string, total: number): Promise<void> {
    await this.#admin.createPartitions(topic, total, { errorPrefix: `cannot add partitions to ${topic}` });
  }

  /** Waits until all leaders of the topic have applied the change, because the next write depends on it. */
  async alterSettings(topic: string, changes: SettingChanges): Promise<void> {
    await retry(() => this.#admin.alterTopicConfigs(topic, changes), this.#retries);
    const applied = this.#engine.topic(topic);
    const leaders = new Set(applied?.partitions.map(({ leader }) => leader).filter((leader) => leader >= 0));
    const backoff = new Backoff(this.#retries);
    for (const node of leaders)
      for (;;) {
        const { overrides } = await this.#settings(topic, node);
        const known = this.#engine.topic(topic)?.config;
        const isApplied = changes.every(([name, value]) =>
          value === null ? !overrides.has(name) : overrides.has(name) && overrides.get(name) === known?.get(name),
        );
        if (isApplied || this.#signal.aborted) break;
        if (!(await backoff.wait())) throw new Error(`broker ${node} has not applied the new settings of ${topic}`);
      }
  }

  async bounds(of: Partition): Promise<Bounds> {
    const { partition } = of;
    const backoff = new Backoff(this.#retries);
    const list = async (timestamp: number, isolation: "committed" | "uncommitted") => {
      for (;;) {
        const query = { partitions: [partition], timestamp, isolation, timeoutMs: LIST_MS } as const;
        const { offset, error } = (await this.#admin.listOffsets(this.#infoOf(of), query)).get(partition)!;
        if (error === "NONE") return offset;
        if (!(await backoff.wait())) throw new Error(`cannot list the offsets of ${nameOf(of)}: ${error}`);
      }
    };
    // In this order, so that records written meanwhile do not appear to be held back.
    const [start, highWatermark] = await Promise.all([list(EARLIEST, "committed"), list(LATEST, "uncommitted")]);
    const end = Math.max(start, await list(LATEST, "committed"));
    return { start, end, heldBack: Math.max(0, highWatermark - end) };
  }

  async *read(of: Partition, from: number, to: number): AsyncGenerator<Chunk> {
    const backoff = new Backoff(this.#retries);
    // Without prefetching, the consumer holds nothing between polls and needs no closing.
    const consumer = new Consumer(this.#engine, { fetchMaxBytes: FETCH_BYTES, prefetchBytes: 0 });
    consumer.assign([of]);
    consumer.seek(of, from);
    for (let offset = from; offset < to; offset = consumer.position(of)!.offset) {
      // A timeout would delay the end of a range that has only transaction markers left.
      const batches = await consumer.poll({ timeoutMs: 0 }).catch((error: unknown) => {
        if (error instanceof KafkaError) return [];
        throw error;
      });
      // Throws if the topic was deleted or recreated.
      this.#infoOf(of);
      for (const { reset, records: fetched, compression } of batches) {
        if (reset !== null && reset.reason !== "retention")
          throw new Error(`${nameOf(of)} was truncated: offset ${offset} no longer exists`);
        const records = fetched.filter((record) => record.offset < to);
        if (records.length > 0) yield { records, compression };
      }
      const reason = consumer.assignment()[0]!.lastError ?? "the leader returns no records";
      if (consumer.position(of)!.offset > offset) backoff.reset();
      else if (!(await backoff.wait())) throw new Error(`cannot read ${nameOf(of)} at offset ${offset}: ${reason}`);
    }
  }

  /**
   * Every run uses the same producer ID for a partition, and the expected offset as the sequence number. The leader
   * therefore drops a retry, a late request of a killed run, and a write of a second move that runs at the same time.
   */
  async append(of: Partition, { records, compression }: Batch, offset: number): Promise<void> {
    const { partition } = of;
    const producerId = producerIdOf("vitrine-move", of.topic, of.topicId, String(partition));
    const delivery = { topic: this.#infoOf(of), partition, acks: "all", timeoutMs: WRITE_MS, compression } as const;
    const outcome = await this.#producer.send(delivery, records, { kind: "offset", producerId, offset });
    if (!outcome.ok && outcome.failure.error !== "OUT_OF_ORDER_SEQUENCE_NUMBER") fail(outcome.failure);
    if (!outcome.ok || outcome.firstOffset !== offset)
      throw new Error(`another producer or move is writing to ${nameOf(of)} at the target; stop it and run again`);
  }

  async deleteRecords(of: Partition, before: number): Promise<void> {
    const errorPrefix = `cannot delete the records of ${nameOf(of)} before offset ${before} at the target`;
    const options = { errorPrefix, beforeAttempt: () => void this.#infoOf(of) };
    await retry(() => this.#admin.deleteRecords(of, before, options), this.#retries).catch((error: unknown) => {
      if (!(error instanceof KafkaError) || error.message.startsWith(errorPrefix)) throw error;
      // The client's message for an unavailable leader names neither the operation nor the cluster.
      fail({ ...error.failure, message: `${errorPrefix}: ${errorInfo(error.failure.error).message}` });
    });
  }

  async groups(): Promise<readonly string[]> {
    return [...new Set((await this.#listGroups()).filter(({ type }) => type !== "share").map(({ group }) => group))];
  }

  async shareGroups(): Promise<ReadonlyMap<string, readonly string[]>> {
    const topics = new Map<string, readonly string[]>();
    for (const { group } of (await this.#listGroups()).filter(({ type }) => type === "share")) {
      const offsets = await retry(() => this.#admin.shareOffsets(group), this.#retries).catch(() => null);
      // A group that cannot be described, for example because share groups are disabled, may read any topic.
      topics.set(group, offsets ? [...new Set(offsets.map(({ topic }) => topic))] : await this.topicNames());
    }
    return topics;
  }

  /** Each broker lists only the groups that it coordinates, so the list is incomplete unless all respond. */
  async #listGroups() {
    const backoff = new Backoff(this.#retries);
    for (;;) {
      const { groups, unavailable } = await this.#admin.listGroups();
      if (unavailable.length === 0) return groups;
      if (!(await backoff.wait()))
        throw new Error(
          `group offsets were not copied: broker ${unavailable.join(", ")} of cluster ${this.id} does not list its ` +
            "groups; run the move again when it is back",
        );
    }
  }

  offsets(group: string): Promise<readonly GroupOffset[]> {
    return retry(() => this.#admin.fetchStableOffsets(group), this.#retries);
  }

  async commit(group: string, offsets: readonly GroupOffset[]): Promise<void> {
    const rows = offsets.map((row) => ({ ...row, leaderEpoch: -1 }));
    const options = isRedriveGroup(group) ? { retentionMs: REDRIVE_RETENTION_MS } : {};
    await retry(() => this.#admin.alterOffsets(group, rows, options), this.#retries);
  }

  deleteGroup(group: string): Promise<boolean> {
    return retry(() => this.#admin.deleteGroup(group), this.#retries);
  }

  /** Waits out a short outage, during which a topic that is not cached may still exist. */
  async #load(names: readonly string[] | null): Promise<void> {
    const backoff = new Backoff(this.#retries);
    while (!(await this.#engine.loadTopics(names)))
      if (!(await backoff.wait())) throw new Error(this.#engine.outage()?.reason);
  }

  /** Called before every request about records, which makes it the point where an interrupted move stops. */
  #infoOf({ topic, topicId }: Partition): TopicInfo {
    this.#signal.throwIfAborted();
    const info = this.#engine.topic(topic);
    if (info?.topicId !== topicId) throw new Error(`topic ${topic} was deleted during the move`);
    return info;
  }

  async #settings(topic: string, node?: number): Promise<Pick<Topic, "overrides" | "effective">> {
    const options = { node, errorPrefix: `cannot read the settings of ${topic}` };
    // A broker may not know a new topic yet.
    const isNew = (error: unknown) =>
      error instanceof KafkaError &&
      error.failure.error === "UNKNOWN_TOPIC_OR_PARTITION" &&
      this.#engine.topic(topic) !== undefined;
    const configs = await retry(() => this.#admin.describeConfigs({ type: "topic", name: topic }, options), {
      ...this.#retries,
      isRetriable: (error) => isRetriable(error) || isNew(error),
    });
    const valuesOf = (rows: typeof configs) =>
      new Map(rows.flatMap(({ name, value }) => (value === null ? [] : [[name, value] as const])));
    const own = configs.filter(({ source }) => source === "DYNAMIC_TOPIC_CONFIG");
    return { overrides: valuesOf(own), effective: valuesOf(configs) };
  }
}
