/**
 * The consumer of a sink task. It is a static group member, so a worker that takes the task over replaces the member
 * immediately, and the previous one can no longer commit.
 */
import { type TopicPartition, ZERO_UUID } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { partitionId } from "@vitrine/kafka-client/group-member";
import { Consumer, KafkaError, storableTopicId, type TopicPosition } from "@vitrine/kafka-client";
import type { TopicOffset } from "../plugin/record.ts";
import type { RawRecord } from "../thread/record-transfer.ts";
import type { TopicIds } from "../thread/thread-calls.ts";
import { adoptOffsets } from "./adopt-offsets.ts";
import type { TaskHost } from "./task-host.ts";
import { isTransient } from "./transient-errors.ts";

export interface SinkConsumerOptions {
  readonly engine: Engine;
  readonly connector: string;
  readonly task: number;
  readonly topics: readonly string[];
  readonly groupId: string;
  readonly from: "earliest" | "latest";
  readonly isolation: "committed" | "uncommitted";
  /** The worker's offset store. */
  readonly store: Pick<TaskHost, "offsets" | "storeOffsets">;
  /** Partitions were assigned, are being revoked, or are lost. */
  readonly wake: () => void;
}

export type ReadRecord = RawRecord & TopicPartition;

export interface ReadRecords {
  readonly records: readonly ReadRecord[];
  readonly topicIds: TopicIds;
  readonly lag: number;
}

const SESSION_MS = 10_000;
const HEARTBEAT_MS = 3_000;
const ALIVE_MS = 1_000;
/** The size of one leader's response. */
const FETCH_BYTES = 2 * 1024 * 1024;
/** Commit metadata: the topic that an offset belongs to. A commit can race with the recreation of its topic. */
const TOPIC_ID = "topic.id=";

export class SinkConsumer {
  readonly #options: SinkConsumerOptions;
  readonly #consumer: Consumer;
  readonly #alive: NodeJS.Timeout;
  /** The positions after the records that the task has received. */
  readonly #put = new Map<string, TopicPosition>();
  /** The last committed offsets. A task that holds records back allows the same offset repeatedly. */
  readonly #committed = new Map<string, number>();
  /** Paused until their starting offsets are known and stored. */
  #starting: readonly TopicPartition[] = [];
  #revocation: { readonly partitions: readonly TopicPartition[]; readonly finish: () => void } | null = null;
  #lost: TopicPartition[] = [];
  #opened: TopicPartition[] = [];
  /** Revoked or lost since the last read. */
  readonly #gone = new Set<string>();
  #interrupt = new AbortController();
  #ended: string | null = null;
  #lastError: string | null = null;

  constructor(options: SinkConsumerOptions) {
    this.#options = options;
    const { engine, connector, task, topics, groupId, from, isolation } = options;
    this.#consumer = new Consumer(engine, {
      groupId,
      instanceId: `connector-consumer-${connector}-${task}`,
      assignors: ["cooperative-sticky"],
      sessionTimeoutMs: SESSION_MS,
      heartbeatIntervalMs: HEARTBEAT_MS,
      offsetReset: from,
      isolation,
      fetchMaxBytes: FETCH_BYTES,
      // The sink loop paces the reads and reads ahead itself.
      prefetchBytes: 0,
      dedicatedConnection: true,
      wasRecreated: async (at, topicId, commit) => {
        const before = commit === undefined ? await this.#startedIn(at) : topicIdOf(commit.metadata);
        return before !== null && before !== topicId && storableTopicId(engine.topic(at.topic)) !== null;
      },
    });
    this.#consumer.subscribe(topics, {
      onAssigned: (added) => this.#onAssigned(added),
      onRevoked: (partitions) => new Promise((finish) => this.#wake(() => (this.#revocation = { partitions, finish }))),
      onLost: (partitions) => this.#wake(() => this.#lose(partitions)),
      onEnded: (_error, reason) => this.#wake(() => (this.#ended = reason)),
    });
    this.#alive = setInterval(() => this.#consumer.keepAlive(), ALIVE_MS);
  }

  /** Why the membership ended; null while it lasts. */
  get ended(): string | null {
    return this.#ended;
  }

  /** Why a partition could not be read at the last attempt, or null. */
  get lastError(): string | null {
    return this.#lastError;
  }

  /** Partitions that are being revoked: commit and close them, then call `completeRevocation`. */
  get revoking(): readonly TopicPartition[] {
    return this.#revocation?.partitions ?? [];
  }

  /** The partitions that were assigned since the last call. */
  takeOpened(): readonly TopicPartition[] {
    return this.#opened.splice(0);
  }

  /** The partitions that were lost since the last call. */
  takeLost(): readonly TopicPartition[] {
    return this.#lost.splice(0);
  }

  subscribe(topics: readonly string[]): void {
    this.#consumer.subscribe(topics);
  }

  /** Waits for records. Returns null if nothing can be read, or a rebalance must be handled first. */
  async read(waitMs: number): Promise<ReadRecords | null> {
    const consumer = this.#consumer;
    this.#gone.clear();
    this.#lastError = await this.#start().then(
      () => null,
      (error: unknown) => {
        if (!isTransient(error)) throw error;
        return (error as Error).message;
      },
    );
    if (consumer.assignment().every(({ isPaused }) => isPaused)) return null;
    const { signal } = this.#interrupt;
    const batches = await consumer.poll({ timeoutMs: waitMs, signal }).catch((error: unknown) => {
      if (error instanceof KafkaError) return [];
      throw error;
    });
    const failure = consumer.assignment().find((status) => status.failure !== null)?.failure;
    this.#lastError = failure?.message ?? this.#lastError;
    if (batches.length === 0 && (failure || signal.aborted)) return null;
    const records: ReadRecord[] = [];
    const topicIds = new Map<string, string>();
    for (const { topic, partition, next, records: fetched } of batches) {
      if (next.topic !== undefined && next.topic !== ZERO_UUID) topicIds.set(topic, next.topic);
      for (const { offset, timestampMs, key, value, headers } of fetched)
        records.push({ topic, partition, offset, timestampMs, key, value, headers });
    }
    return { records, topicIds, lag: consumer.lag() };
  }

  /** Removes the records of partitions that were revoked or lost since the last read. */
  withoutGone(records: readonly ReadRecord[]): readonly ReadRecord[] {
    return this.#gone.size === 0 ? records : records.filter((at) => !this.#gone.has(partitionId(at)));
  }

  /** Ends the wait of a read, because the task is stopping. */
  interrupt(): void {
    this.#wake(() => undefined);
  }

  /** The task has received each partition up to these records, so their offsets may be committed. */
  put(records: readonly ReadRecord[], topicIds: TopicIds): void {
    for (const record of records) {
      const position = this.#consumer.position(record);
      if (position === null) continue;
      const { topic, partition, offset } = record;
      // A read ahead may already be in the next topic of this name.
      const topicId = topicIds.get(topic) ?? ZERO_UUID;
      const next = { offset: offset + 1, epoch: position.topic === topicId ? position.epoch : -1, topic: topicId };
      this.#put.set(partitionId(record), { topic, partition, next });
    }
  }

  /** Nothing more is committed for these partitions, for example because their topic was deleted. */
  forgetProgress(partitions: readonly TopicPartition[]): void {
    for (const id of partitions.map(partitionId)) {
      this.#put.delete(id);
      this.#committed.delete(id);
    }
  }

  /** The offsets that were put and are not committed yet, for these partitions or for all. */
  uncommitted(of: readonly TopicPartition[] | null): readonly TopicOffset[] {
    const ids = of && new Set(of.map(partitionId));
    return [...this.#put].flatMap(([id, { topic, partition, next }]) =>
      ids === null || ids.has(id) ? [{ topic, partition, offset: next.offset }] : [],
    );
  }

  /** Commits the offsets that the task allows. Returns the error name, or null. */
  async commit(offsets: readonly TopicOffset[]): Promise<string | null> {
    const positions = offsets.flatMap(({ topic, partition, offset }): TopicPosition[] => {
      const at = this.#put.get(partitionId({ topic, partition }));
      if (at === undefined || this.#committed.get(partitionId(at)) === offset) return [];
      const metadata = TOPIC_ID + (storableTopicId(this.#options.engine.topic(topic)) ?? ZERO_UUID);
      return [{ topic, partition, next: { ...at.next, offset }, metadata }];
    });
    try {
      if (positions.length > 0) await this.#consumer.commit(positions);
    } catch (error) {
      if (error instanceof KafkaError) return error.failure.error;
      throw error;
    }
    for (const position of positions) {
      const id = partitionId(position);
      this.#committed.set(id, position.next.offset);
      if (this.#put.get(id)?.next.offset === position.next.offset) this.#put.delete(id);
    }
    return null;
  }

  completeRevocation(): void {
    this.#forget(this.revoking);
    this.#revocation?.finish();
    this.#revocation = null;
    this.#interrupt = new AbortController();
  }

  async close(): Promise<void> {
    clearInterval(this.#alive);
    await this.#consumer.close("the task is stopping");
  }

  async #start(): Promise<void> {
    const partitions = this.#starting;
    if (partitions.length === 0) return;
    // After a rebalance in between, the next read starts over with the new list.
    const isCurrent = () => partitions === this.#starting && this.#ended === null;
    await adoptOffsets(this.#options, this.#consumer, partitions);
    if (!isCurrent() || !(await this.#consumer.loadPositions()) || !isCurrent()) return;
    await this.#rememberTopics(partitions);
    if (!isCurrent()) return;
    this.#starting = [];
    this.#consumer.resume(partitions);
  }

  /**
   * Brokers delete the offsets of a deleted topic. With `latest`, the sink would then skip what the next topic of that
   * name already holds, so the topic that each partition was read from is stored apart from the group (CN46).
   */
  async #rememberTopics(partitions: readonly TopicPartition[]): Promise<void> {
    const { engine, from, store, connector } = this.#options;
    const known = partitions.filter(({ topic }) => storableTopicId(engine.topic(topic)) !== null);
    if (from !== "latest" || known.length === 0) return;
    await store.storeOffsets(
      connector,
      known.map((at) => [storeKey(at), { topic_id: this.#consumer.position(at)?.topic ?? null }] as const),
    );
  }

  async #startedIn(at: TopicPartition): Promise<string | null> {
    const [stored] = await this.#options.store.offsets(this.#options.connector, [storeKey(at)]);
    const topicId = stored?.["topic_id"];
    return typeof topicId === "string" ? topicId : null;
  }

  #onAssigned(added: readonly TopicPartition[]): void {
    this.#wake(() => {
      // The group did not wait for the last revocation to finish.
      this.#lose(this.revoking);
      this.#forget(added);
      this.#consumer.pause(added);
      this.#starting = [...this.#starting, ...added];
      this.#opened.push(...added);
    });
    this.#interrupt = new AbortController();
  }

  #lose(partitions: readonly TopicPartition[]): void {
    this.#forget(partitions);
    this.#lost.push(...partitions);
    this.#revocation = null;
  }

  #forget(partitions: readonly TopicPartition[]): void {
    const ids = new Set(partitions.map(partitionId));
    for (const id of ids) this.#gone.add(id);
    this.forgetProgress(partitions);
    this.#starting = this.#starting.filter((at) => !ids.has(partitionId(at)));
  }

  #wake(change: () => void): void {
    change();
    this.#interrupt.abort();
    this.#options.wake();
  }
}

function storeKey({ topic, partition }: TopicPartition) {
  return { kafka_topic: topic, kafka_partition: partition };
}

/** null: the commit does not name its topic. */
function topicIdOf(metadata: string | null): string | null {
  const topicId = metadata?.startsWith(TOPIC_ID) === true ? metadata.slice(TOPIC_ID.length) : ZERO_UUID;
  return topicId === ZERO_UUID ? null : topicId;
}
