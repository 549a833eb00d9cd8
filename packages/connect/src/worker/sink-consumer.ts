/**
 * The consumer of a sink task. It is a static group member, so a worker that takes the task over replaces the member
 * immediately, and the previous one can no longer commit.
 */
import { ZERO_UUID, type Position } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { partitionId, type TopicPartition } from "@vitrine/group-member";
import {
  type DeliveredRecord,
  MemberBeginning,
  MemberDriver,
  type MemberPosition,
  offsetsToCommit,
  readForMember,
  storableTopicId,
  within,
} from "@vitrine/kafka-client";
import type { TopicOffset } from "../plugin/record.ts";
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
  readonly store: Pick<TaskHost, "offsets" | "keepOffsets">;
  /** Something is to be done: partitions came, are to go, or are lost. */
  readonly wake: () => void;
}

export interface ReadRecords {
  readonly records: readonly DeliveredRecord[];
  readonly topicIds: TopicIds;
  readonly lag: number;
}

const SESSION_MS = 10_000;
const HEARTBEAT_MS = 3_000;
const MAX_POLL_INTERVAL_MS = 300_000;
const ALIVE_MS = 1_000;
/** From each leader at once. */
const FETCH_BYTES = 2 * 1024 * 1024;
const PLACE_MS = 1_000;
/** Commit metadata: the topic that an offset belongs to. A commit can race with the recreation of its topic. */
const TOPIC_ID = "topic.id=";

export class SinkConsumer {
  readonly #options: SinkConsumerOptions;
  readonly #driver: MemberDriver;
  readonly #beginning: MemberBeginning;
  readonly #alive: NodeJS.Timeout;
  /** Where each partition is read on. */
  #positions = new Map<string, MemberPosition>();
  /** After what was put. */
  readonly #put = new Map<string, MemberPosition>();
  /** Next offset of each partition as it was committed last: a task that holds records back allows the same again and again. */
  readonly #committed = new Map<string, number>();
  #unplaced: readonly TopicPartition[] = [];
  /** They are this task's until `gaveUp` is said. */
  #going: readonly TopicPartition[] = [];
  #lost: TopicPartition[] = [];
  #opened: TopicPartition[] = [];
  /** Given up or lost since the last read. */
  readonly #gone = new Set<string>();
  #interrupt = new AbortController();
  #ended: string | null = null;
  #fault: string | null = null;

  constructor(options: SinkConsumerOptions) {
    this.#options = options;
    const { engine, connector, task, topics, groupId, from, isolation } = options;
    const settings = {
      groupId,
      instanceId: `connector-consumer-${connector}-${task}`,
      topics,
      assignors: ["cooperative-sticky"],
      sessionTimeoutMs: SESSION_MS,
      heartbeatIntervalMs: HEARTBEAT_MS,
      maxPollIntervalMs: MAX_POLL_INTERVAL_MS,
    } as const;
    this.#driver = new MemberDriver(engine, settings, {
      assigned: (partitions, added) => this.#assigned(partitions, added),
      revoke: (partitions) => this.#wake(() => (this.#going = partitions)),
      lost: (partitions) => this.#wake(() => this.#lose(partitions)),
      ended: (_error, reason) => this.#wake(() => (this.#ended = reason)),
    });
    this.#beginning = new MemberBeginning(engine, {
      groupId,
      from,
      isolation,
      isReplaced: async (at, topicId, commit) => {
        const before = commit === undefined ? await this.#startedIn(at) : topicIdOf(commit.metadata);
        return before !== null && before !== topicId && storableTopicId(engine.topic(at.topic)) !== null;
      },
      commit: (offsets) => this.#driver.commit(offsets),
    });
    this.#beginning.subscribe(topics);
    this.#driver.start();
    this.#alive = setInterval(() => this.#driver.poll(), ALIVE_MS);
  }

  /** Why it is no member any more; null: it is one. */
  get ended(): string | null {
    return this.#ended;
  }

  /** Why one of the partitions gave nothing at the last read, and will not; null: there is none. */
  get fault(): string | null {
    return this.#fault;
  }

  /** Partitions to commit for and to close; then `gaveUp`. */
  get going(): readonly TopicPartition[] {
    return this.#going;
  }

  /** Partitions that came since the last time. */
  takeOpened(): readonly TopicPartition[] {
    const opened = this.#opened;
    this.#opened = [];
    return opened;
  }

  /** Partitions that are somebody else's already, since the last time. */
  takeLost(): readonly TopicPartition[] {
    const lost = this.#lost;
    this.#lost = [];
    return lost;
  }

  subscribe(topics: readonly string[]): void {
    this.#beginning.subscribe(topics);
    this.#driver.subscribe(topics);
  }

  /** What is there, or the first that comes; null: nothing did, or something else is to be done first. */
  async read(waitMs: number): Promise<ReadRecords | null> {
    this.#gone.clear();
    this.#fault = await this.#place().then(
      () => null,
      (error: unknown) => {
        if (!isTransient(error)) throw error;
        return (error as Error).message;
      },
    );
    const { engine, from, isolation } = this.#options;
    const interrupt = this.#interrupt;
    const before = [...this.#positions.values()];
    if (before.length === 0) return null;
    const { records, positions, lag, fault } = await readForMember(engine, before, {
      // All that has come: what is left out would come again, with everything before it in its batch.
      limit: Infinity,
      bytes: Infinity,
      fetchBytes: FETCH_BYTES,
      besideWrites: true,
      waitMs,
      from,
      isolation,
      signal: interrupt.signal,
    });
    // A rebalance has begun: they are read again by whoever has them afterwards.
    if (interrupt.signal.aborted) return null;
    const topicIds = new Map<string, string>();
    for (const position of positions) {
      const id = partitionId(position);
      const topicId = position.next.topic ?? ZERO_UUID;
      if (topicId !== ZERO_UUID) topicIds.set(position.topic, topicId);
      // Who gave something waits behind the others: an answer has only so much room.
      if (this.#positions.get(id)?.next.offset !== position.next.offset) this.#positions.delete(id);
      this.#positions.set(id, position);
    }
    this.#fault = fault?.message ?? this.#fault;
    return fault !== null && records.length === 0 ? null : { records, topicIds, lag };
  }

  /** What was read last, as far as it is this task's still: the rest is given by whoever has it now. */
  withoutGone(records: readonly DeliveredRecord[]): readonly DeliveredRecord[] {
    return this.#gone.size === 0 ? records : records.filter((at) => !this.#gone.has(partitionId(at)));
  }

  /** Ends the wait of a read: the task stops. */
  interrupt(): void {
    this.#wake(() => undefined);
  }

  /** The task has got each partition up to these records: their offsets may be committed. */
  put(records: readonly DeliveredRecord[], topicIds: TopicIds): void {
    for (const { topic, partition, record } of records) {
      const id = partitionId({ topic, partition });
      const at = this.#positions.get(id)?.next;
      if (at === undefined) continue;
      // A read ahead may already be in the next topic of this name.
      const topicId = topicIds.get(topic) ?? ZERO_UUID;
      const next = { offset: record.offset + 1, epoch: at.topic === topicId ? at.epoch : -1, topic: topicId };
      this.#put.set(id, { topic, partition, next });
    }
  }

  /** Their topic was deleted: there is nothing left to commit. */
  forgetProgress(partitions: readonly TopicPartition[]): void {
    for (const id of partitions.map(partitionId)) {
      this.#put.delete(id);
      this.#committed.delete(id);
    }
  }

  /** Next offsets of what was put and not committed yet; of these partitions, or of all. */
  uncommitted(of: readonly TopicPartition[] | null): readonly TopicOffset[] {
    const ids = of && new Set(of.map(partitionId));
    return [...this.#put].flatMap(([id, { topic, partition, next }]) =>
      ids === null || ids.has(id) ? [{ topic, partition, offset: next.offset }] : [],
    );
  }

  /** Those that the task allows. null: done; else the error: the next assignment begins at what was committed before. */
  async commit(offsets: readonly TopicOffset[]): Promise<string | null> {
    const positions = offsets.flatMap(({ topic, partition, offset }): MemberPosition[] => {
      const at = this.#put.get(partitionId({ topic, partition }));
      if (at === undefined || this.#committed.get(partitionId({ topic, partition })) === offset) return [];
      return [{ topic, partition, next: { ...at.next, offset } satisfies Position }];
    });
    const { engine } = this.#options;
    const commits = offsetsToCommit(engine, positions).map((at) => ({
      ...at,
      metadata: TOPIC_ID + (storableTopicId(engine.topic(at.topic)) ?? ZERO_UUID),
    }));
    const result = await this.#driver.commit(commits);
    if (!result.ok) return result.error;
    for (const position of positions) {
      const id = partitionId(position);
      this.#committed.set(id, position.next.offset);
      if (this.#put.get(id)?.next.offset === position.next.offset) this.#put.delete(id);
    }
    return null;
  }

  /** What was to go is finished with. */
  gaveUp(): void {
    for (const partition of this.#going) this.#forget(partition);
    this.#going = [];
    this.#interrupt = new AbortController();
    this.#driver.revoked();
  }

  async close(): Promise<void> {
    clearInterval(this.#alive);
    this.#interrupt.abort();
    await this.#driver.leave("the task is stopping");
  }

  async #place(): Promise<void> {
    const wanted = this.#unplaced;
    if (wanted.length === 0) return;
    await adoptOffsets(this.#options, this.#driver, wanted);
    const placed = await this.#beginning.positionsOf(wanted, within(PLACE_MS));
    if (placed === null) return;
    await this.#rememberTopics(placed);
    if (wanted !== this.#unplaced) return;
    this.#unplaced = [];
    for (const position of placed) this.#positions.set(partitionId(position), position);
  }

  /**
   * Brokers delete the offsets of a deleted topic. With `latest`, the sink would then skip what the next topic of that
   * name already holds, so the topic that each partition was read from is stored apart from the group (CN46).
   */
  async #rememberTopics(placed: readonly MemberPosition[]): Promise<void> {
    const { engine, from, store, connector } = this.#options;
    const known = placed.filter(({ topic }) => storableTopicId(engine.topic(topic)) !== null);
    if (from !== "latest" || known.length === 0) return;
    await store.keepOffsets(
      connector,
      known.map((at) => [storeKey(at), { topic_id: at.next.topic ?? null }] as const),
    );
  }

  async #startedIn(at: TopicPartition): Promise<string | null> {
    const [stored] = await this.#options.store.offsets(this.#options.connector, [storeKey(at)]);
    const topicId = stored?.["topic_id"];
    return typeof topicId === "string" ? topicId : null;
  }

  #assigned(partitions: readonly TopicPartition[], added: readonly TopicPartition[]): void {
    this.#wake(() => {
      for (const partition of added) this.#forget(partition);
      const known = new Set([...this.#positions.keys(), ...this.#unplaced.map(partitionId)]);
      this.#unplaced = [...this.#unplaced, ...partitions.filter((at) => !known.has(partitionId(at)))];
      this.#opened.push(...added);
    });
    this.#interrupt = new AbortController();
  }

  #lose(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#forget(partition);
    this.#lost.push(...partitions);
    this.#going = [];
  }

  #forget(partition: TopicPartition): void {
    const id = partitionId(partition);
    this.#gone.add(id);
    this.#positions.delete(id);
    this.#put.delete(id);
    this.#committed.delete(id);
    this.#unplaced = this.#unplaced.filter((at) => partitionId(at) !== id);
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
