/**
 * A member's read position in each assigned partition. It starts at the group's committed offset, or else at `from`.
 */
import { type ErrorName, isInTopic, type Position } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import { FirstOffsets, partitionId, type TopicAtJoin, type TopicPartition } from "@vitrine/group-member";
import { fail } from "../failure.ts";
import { LATEST, listOffsets } from "../read/list-offsets.ts";
import { startPositions } from "../read/start-position.ts";
import { findTopic } from "../topic-lookup.ts";
import type { OffsetToCommit } from "./commit-offsets.ts";
import { groupFailure } from "./coordinator-call.ts";
import { byTopic, type Committed, stableOffsets } from "./group-reads.ts";
import type { CommitResult } from "./member-driver.ts";

export interface MemberPosition extends TopicPartition {
  /** With the id of the topic that it is in. */
  readonly next: Position;
}

/** What a member commits for its positions. Those in a topic that was deleted since are nothing to remember in one that has its name now. */
export function offsetsToCommit(engine: Engine, positions: Iterable<MemberPosition>): OffsetToCommit[] {
  const offsets: OffsetToCommit[] = [];
  for (const { topic, partition, next } of positions)
    if (isInTopic(next, engine.topic(topic)?.topicId ?? ""))
      offsets.push({ topic, partition, offset: next.offset, leaderEpoch: next.epoch, metadata: "" });
  return offsets;
}

export interface BeginningOptions {
  readonly groupId: string;
  readonly from: "earliest" | "latest";
  readonly isolation: "committed" | "uncommitted";
  /** Whether the member last read an earlier topic of this name. The partition then starts at its first record. */
  readonly isReplaced?: (at: TopicPartition, topicId: string, commit: Committed | undefined) => Promise<boolean>;
  /** Commits as the member. */
  readonly commit: (offsets: readonly OffsetToCommit[]) => Promise<CommitResult>;
}

/** The assignment is about to be another. */
const REBALANCING: ReadonlySet<ErrorName> = new Set<ErrorName>([
  "REBALANCE_IN_PROGRESS",
  "ILLEGAL_GENERATION",
  "UNKNOWN_MEMBER_ID",
]);
/** Whatever takes the name later is news from its first record on. */
const NO_TOPIC: TopicAtJoin = { topicId: "", partitions: 0, ends: new Map() };
const START_MS = 10_000;
const ENDS_MS = 2_000;

/** Use one instance per member, because it records the log end offsets at join time. */
export class MemberBeginning {
  readonly #engine: Engine;
  readonly #options: BeginningOptions;
  readonly #first = new FirstOffsets();
  /** The look at the ends of the topics; rejects never. */
  #noted: Promise<void> = Promise.resolve();

  constructor(engine: Engine, options: BeginningOptions) {
    this.#engine = engine;
    this.#options = options;
  }

  /** The member joins, or subscribes to other topics: this is the moment that `latest` means. */
  subscribe(topics: readonly string[]): void {
    if (this.#options.from === "earliest") return;
    const before = this.#noted;
    const looks = topics.filter((name) => !this.#first.has(name)).map((name) => this.#note(name));
    this.#noted = Promise.all([before, ...looks]).then(() => undefined);
  }

  /**
   * Positions of partitions that the member was given. null: nobody must read yet, for the group rebalances before it could be committed where they begin,
   * and the next assignment asks again; or whoever had them before has a transaction open with newer offsets, and it was not wanted to wait for its end any
   * longer. Fails where a leader or the coordinator is away.
   */
  async positionsOf(partitions: readonly TopicPartition[], isWanted: () => boolean): Promise<MemberPosition[] | null> {
    if (partitions.length === 0) return [];
    const { groupId, from, isReplaced } = this.#options;
    const commits = await stableOffsets(this.#engine, groupId, { only: byTopic(partitions), isWanted });
    if (commits === null) return null;
    const committed = new Map(commits.map((row) => [partitionId(row), row]));
    await this.#noted;
    const found: MemberPosition[] = [];
    for (const [name, rows] of Map.groupBy(partitions, (at) => at.topic)) {
      const topic = await findTopic(this.#engine, name);
      const positions = new Map<number, Position>();
      for (const at of rows) {
        const commit = committed.get(partitionId(at));
        if (isReplaced !== undefined && (await isReplaced(at, topic.topicId, commit)))
          positions.set(at.partition, { offset: 0, epoch: -1 });
        else if (commit !== undefined)
          positions.set(at.partition, { offset: commit.offset, epoch: commit.leaderEpoch });
      }
      const fresh = rows.map((at) => at.partition).filter((partition) => !positions.has(partition));
      for (const [partition, offset] of await this.#firstOf(topic, fresh)) positions.set(partition, offset);
      for (const [partition, next] of positions)
        found.push({ topic: name, partition, next: { ...next, topic: topic.topicId } });
    }
    if (from === "earliest") return found;
    const isHeld = await this.#hold(found.filter((at) => !committed.has(partitionId(at))));
    return isHeld ? found : null;
  }

  async #note(name: string): Promise<void> {
    const topic = this.#engine.topic(name);
    if (topic === undefined) {
      this.#first.note(name, NO_TOPIC);
      return;
    }
    const partitions = topic.partitions.map((row) => row.partition);
    const ask = { partitions, timestamp: LATEST, isolation: this.#options.isolation, timeoutMs: ENDS_MS };
    const listed = await listOffsets(this.#engine, topic, ask);
    const ends = [...listed].flatMap(([partition, { error, offset }]) =>
      error === "NONE" ? [[partition, offset] as const] : [],
    );
    this.#first.note(name, { topicId: topic.topicId, partitions: partitions.length, ends: new Map(ends) });
  }

  async #firstOf(topic: TopicInfo, partitions: readonly number[]): Promise<Map<number, Position>> {
    const { from, isolation } = this.#options;
    const known = new Map<number, Position>();
    const asked = { earliest: [] as number[], latest: [] as number[] };
    for (const partition of partitions) {
      const first = from === "earliest" ? "log start" : this.#first.of({ topic: topic.name, partition }, topic.topicId);
      if (typeof first === "object") known.set(partition, { offset: first.offset, epoch: -1 });
      else asked[first === "log start" ? "earliest" : "latest"].push(partition);
    }
    const deadline = performance.now() + START_MS;
    for (const special of ["earliest", "latest"] as const) {
      const question = { topic, partitions: asked[special], start: { from: special }, isolation, deadline };
      for (const [partition, next] of await startPositions(this.#engine, question)) known.set(partition, next);
    }
    return known;
  }

  /** Commits where reading begins, so that it is the same for whoever has the partition next (GM43). False: the group rebalances. */
  async #hold(begun: readonly MemberPosition[]): Promise<boolean> {
    const { groupId, commit } = this.#options;
    const result = await commit(offsetsToCommit(this.#engine, begun));
    if (result.ok) return true;
    if (REBALANCING.has(result.error)) return false;
    const where = `${result.topic}-${result.partition}`;
    return fail(
      groupFailure(result.error, groupId, `cannot commit the starting offset of group ${groupId} for ${where}`),
    );
  }
}
