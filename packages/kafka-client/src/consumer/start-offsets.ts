/** Looks up where a group's consumer starts: at the committed offset, or else where the reset policy says. */
import type { ErrorName, Position, TopicPartition } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { FirstOffsets, partitionId, type TopicAtJoin } from "@vitrine/kafka-client/group-member";
import { fail, KafkaError } from "../failure.ts";
import { groupFailure } from "../requests/coordinator-call.ts";
import { byTopic, stableOffsets } from "../groups/fetch-offsets.ts";
import { LATEST, listOffsets } from "../read/list-offsets.ts";
import { startPositions } from "../read/start-position.ts";
import { findTopic } from "../metadata/topic-lookup.ts";
import type { ConsumerOptions, Isolation } from "./options.ts";
import type { OffsetReset, TopicPosition } from "./state/types.ts";

type StartOptions = Pick<ConsumerOptions, "wasRecreated"> & {
  readonly groupId: string;
  readonly offsetReset: OffsetReset;
  readonly isolation: Isolation;
};

/** The assignment is about to change. */
const REBALANCING: ReadonlySet<ErrorName> = new Set<ErrorName>([
  "REBALANCE_IN_PROGRESS",
  "ILLEGAL_GENERATION",
  "UNKNOWN_MEMBER_ID",
  "STALE_MEMBER_EPOCH",
  "FENCED_MEMBER_EPOCH",
]);
/** A topic that is created after the subscription is read from its first record. */
const NO_TOPIC: TopicAtJoin = { topicId: "", partitions: 0, ends: new Map() };
const START_TIMEOUT_MS = 10_000;
const ENDS_TIMEOUT_MS = 2_000;
/** How long one lookup waits for a transaction with pending offsets. */
const STABLE_TIMEOUT_MS = 1_000;

export class StartOffsets {
  readonly #engine: Engine;
  readonly #options: StartOptions;
  readonly #first = new FirstOffsets();
  /** Resolves when the end offsets of all subscribed topics are recorded. Never rejects. */
  #recorded: Promise<unknown> = Promise.resolve();

  constructor(engine: Engine, options: StartOptions) {
    this.#engine = engine;
    this.#options = options;
  }

  /** `latest` means the end offsets at the time of this call (GM41). */
  subscribe(topics: readonly string[]): void {
    if (this.#options.offsetReset !== "latest") return;
    const lookups = topics.filter((name) => !this.#first.has(name)).map((name) => this.#recordEnds(name));
    this.#recorded = Promise.all([this.#recorded, ...lookups]).then(() => undefined);
  }

  /**
   * Returns null if the partitions must not be read yet: a transaction of their previous owner has pending offsets
   * (KIP-447), or a rebalance prevented the commit of the starting offsets. Throws if a leader or the coordinator is
   * unavailable.
   */
  async lookUp(
    partitions: readonly (TopicPartition & { readonly start: Position | null })[],
    commit: (positions: readonly TopicPosition[]) => Promise<unknown>,
  ): Promise<TopicPosition[] | null> {
    const { groupId, offsetReset, wasRecreated } = this.#options;
    const query = { only: byTopic(partitions), timeoutMs: STABLE_TIMEOUT_MS };
    const commits = await stableOffsets(this.#engine, groupId, query);
    if (commits === null) return null;
    const committed = new Map(commits.map((row) => [partitionId(row), row]));
    await this.#recorded;
    const found: TopicPosition[] = [];
    for (const [name, rows] of Map.groupBy(partitions, (at) => at.topic)) {
      const topic = await findTopic(this.#engine, name);
      const positions = new Map<number, Position>();
      for (const at of rows) {
        const row = committed.get(partitionId(at));
        if (await wasRecreated?.(at, topic.topicId, row)) positions.set(at.partition, { offset: 0, epoch: -1 });
        else if (row !== undefined) positions.set(at.partition, { offset: row.offset, epoch: row.leaderEpoch });
        // The present log start would hide the records that were deleted since the previous lookup.
        else if (at.start?.topic === topic.topicId) positions.set(at.partition, at.start);
      }
      const fresh = rows.map((at) => at.partition).filter((partition) => !positions.has(partition));
      for (const [partition, next] of [...positions, ...(await this.#firstOffsets(topic, fresh))])
        found.push({ topic: name, partition, next: { ...next, topic: topic.topicId } });
    }
    if (offsetReset !== "latest") return found;
    try {
      // The next owner of a partition must start at the same offset (GM43).
      await commit(found.filter((at) => !committed.has(partitionId(at))));
      return found;
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      const { error: name, topic, partition } = error.failure;
      if (REBALANCING.has(name)) return null;
      const message = `cannot commit the starting offset of group ${groupId} for ${topic}-${partition}`;
      return fail(groupFailure(name, groupId, message));
    }
  }

  async #recordEnds(name: string): Promise<void> {
    // In an outage the topic may exist, and must not be read from its start like a new one.
    if (!(await this.#engine.loadTopics([name]))) return;
    const topic = this.#engine.topic(name);
    if (topic === undefined) {
      this.#first.note(name, NO_TOPIC);
      return;
    }
    const partitions = topic.partitions.map((row) => row.partition);
    const query = { partitions, timestamp: LATEST, isolation: this.#options.isolation, timeoutMs: ENDS_TIMEOUT_MS };
    const listed = await listOffsets(this.#engine, topic, query);
    const ends = [...listed].flatMap(([partition, { error, offset }]) =>
      error === "NONE" ? [[partition, offset] as const] : [],
    );
    this.#first.note(name, { topicId: topic.topicId, partitions: partitions.length, ends: new Map(ends) });
  }

  async #firstOffsets(topic: TopicInfo, partitions: readonly number[]): Promise<Map<number, Position>> {
    const { groupId, offsetReset, isolation } = this.#options;
    const known = new Map<number, Position>();
    const unknown = { earliest: [] as number[], latest: [] as number[] };
    for (const partition of partitions) {
      const at = { topic: topic.name, partition };
      if (offsetReset === "none") {
        const message = `group ${groupId} has no committed offset for ${topic.name}-${partition}`;
        fail(groupFailure("OFFSET_OUT_OF_RANGE", groupId, message, at));
      }
      const first = offsetReset === "earliest" ? "log start" : this.#first.of(at, topic.topicId);
      if (typeof first === "object") known.set(partition, { offset: first.offset, epoch: -1 });
      else unknown[first === "log start" ? "earliest" : "latest"].push(partition);
    }
    const deadline = performance.now() + START_TIMEOUT_MS;
    for (const from of ["earliest", "latest"] as const) {
      const query = { topic, partitions: unknown[from], start: { from }, isolation, deadline };
      for (const [partition, next] of await startPositions(this.#engine, query)) known.set(partition, next);
    }
    return known;
  }
}
