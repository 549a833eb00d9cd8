/**
 * A record subscription in a consumer group: one tail per topic over the assigned partitions, reopened as the
 * assignment changes.
 */
import {
  type AckFrame,
  formatCursor,
  parseCursor,
  type Problem,
  problemOf,
  type SubGroupFrame,
  throwProblem,
} from "@vitrine/api";
import { objectOf, ownValue, type Position, type TopicPartition } from "@vitrine/core";
import { partitionId } from "@vitrine/kafka-client/group-member";
import { groupFailure, byTopic, KafkaError } from "@vitrine/kafka-client";
import type { OffsetToCommit, TopicPosition } from "@vitrine/kafka-client";
import { withStoredKey } from "../../writing/keys/stored-key.ts";
import type { RequestContext } from "../../options.ts";
import { gapFields } from "../reader/event-fields.ts";
import type { TailReader } from "../shared-tail/tail-reader.ts";
import type { GroupListener, GroupMembership } from "./group-membership.ts";

import { toProblem } from "../../errors/to-problem.ts";
import { RecordFlow, type RecordSocket } from "./record-flow.ts";
import { frameHead, RecordPump } from "./record-pump.ts";
import { invalidFrame } from "./subscription-problems.ts";

const DEFAULT_GRACE_MS = 10_000;

export class GroupSubscription extends RecordFlow<SubGroupFrame> implements GroupListener {
  readonly #membership: GroupMembership;
  /** For each topic, the partitions that its pump was opened with. */
  readonly #partitions = new Map<string, ReadonlySet<number>>();
  /** Incremented on each assignment change, so that tails opened for an older assignment are closed. */
  #run = 0;
  #assignment: readonly TopicPartition[] | undefined;

  constructor(frame: SubGroupFrame, socket: RecordSocket, context: RequestContext, membership: GroupMembership) {
    super(frame, socket, { ...context, ...context.tails.asGroupMember?.(frame.group) });
    this.#membership = membership;
  }

  /** Confirms the subscription. The assignment follows asynchronously. */
  open(): void {
    this.#send("subbed", {});
    this.#membership.bind(this);
    this.watchAvailability();
    this.watchProgress();
  }

  /** Until it has an assignment, any partition may be the member's. */
  readsPartition(topic: string, partition: number): boolean {
    return this.#assignment?.some((at) => at.topic === topic && at.partition === partition) ?? true;
  }

  /** With `grace`, the member waits for the client to reconnect. Otherwise it leaves immediately. */
  override close(grace = false): void {
    if (this.isClosed) return;
    super.close();
    this.#membership.unbind(this, grace ? (this.frame.grace_ms ?? DEFAULT_GRACE_MS) : 0);
  }

  /** Throws a `ProblemError` if `next` is not a valid cursor for the subscribed topics. */
  ack(frame: AckFrame): void {
    const next = frame.next === undefined ? null : this.#positionsOf(frame.next);
    void this.#ack(next, frame.commit ?? true);
  }

  async #ack(next: readonly TopicPosition[] | null, commit: boolean): Promise<void> {
    try {
      this.#send("acked", { committed: this.#vectors(await this.#membership.ack(next, commit)) });
    } catch (cause) {
      if (!(cause instanceof KafkaError)) throw cause;
      const [{ error, topic, partition, sideEffects }, { group }] = [cause.failure, this.frame];
      const outcome = sideEffects === "possible" ? "may or may not have been committed" : "was not committed";
      const effect = "uncommitted records are redelivered to the partition's owner";
      const detail = `${topic}-${partition} ${outcome} for group ${group}: ${effect}`;
      this.#send("error", { problem: problemOf(groupFailure(error, group, detail, { sideEffects })) });
    }
  }

  assigned(positions: readonly TopicPosition[], generation: number): void {
    const start = this.#cursors(positions);
    this.#assignment = positions;
    this.#send("assigned", {
      group: this.frame.group,
      member_id: this.#membership.memberId,
      generation,
      partitions: byTopic(positions),
      start,
      topic_ids: objectOf(Object.keys(start).map((topic) => [topic, this.#membership.engine.topic(topic)?.topicId])),
    });
    void this.#read(positions);
  }

  moved(tail: TailReader, partition: number, next: Position): void {
    this.#membership.sent({ topic: tail.topicName, partition, next: { topic: tail.topicId, ...next } });
  }

  recreated({ topic, partition, next: { topic: topicId, ...next } }: TopicPosition, from: Position): void {
    const gap = { partition, from: from.offset, to: next.offset, reason: "topic_recreated", next } as const;
    this.socket.send(`{"t":"gap",${frameHead(this.frame, topic)}${gapFields(gap, topicId!)}}`);
  }

  revoking(partitions: readonly TopicPartition[], generation: number, leftMs: number): void {
    const deadline_ms = Math.round(leftMs);
    // Reading stops first, so that no records of these partitions follow the `revoking` frame.
    this.#stopReading(partitions);
    this.#send("revoking", { partitions: byTopic(partitions), generation, deadline_ms });
  }

  revoked(partitions: readonly TopicPartition[], generation: number, reason: "rebalance" | "lost"): void {
    this.#stopReading(partitions);
    this.#send("revoked", { partitions: byTopic(partitions), generation, reason });
  }

  ended(problem: Problem): void {
    if (this.isClosed) return;
    super.close();
    this.socket.ended(this.id, problem);
  }

  #stopReading(partitions: readonly TopicPartition[]): void {
    const stopped = new Set(partitions.map(partitionId));
    void this.#read(this.#membership.positions().filter((at) => !stopped.has(partitionId(at))));
  }

  /** Opens tails for exactly these partitions. A topic whose partitions are unchanged retains its tail. */
  async #read(positions: readonly TopicPosition[]): Promise<void> {
    const run = ++this.#run;
    const wanted = Map.groupBy(positions, (at) => at.topic);
    for (const [topic, pump] of this.pumps) {
      const partitions = this.#partitions.get(topic)!;
      const rows = wanted.get(topic) ?? [];
      if (rows.length === partitions.size && rows.every((at) => partitions.has(at.partition))) continue;
      pump.tail.close();
      this.pumps.delete(topic);
    }
    try {
      for (const [topic, rows] of wanted) {
        if (this.pumps.has(topic)) continue;
        const starts = new Map(rows.map((at) => [at.partition, at.next]));
        const filter = await withStoredKey(this.context, topic, this.frame.filter);
        // Without the key index, because a member commits the `next` of each partition's frames.
        const { reader } = await this.openTail(
          { topic, partitions: [...starts.keys()] },
          { from: "cursor", positions: starts, otherwise: this.frame.from ?? "earliest" },
        );
        if (run !== this.#run || this.isClosed) return reader.close();
        const pump = new RecordPump(reader, this, filter);
        this.pumps.set(topic, pump);
        this.#partitions.set(topic, new Set(starts.keys()));
        reader.start(pump);
      }
    } catch (error) {
      if (run === this.#run) this.fail(toProblem(error));
    }
  }

  #positionsOf(next: NonNullable<AckFrame["next"]>): TopicPosition[] {
    const { topics } = this.frame;
    if (typeof next === "string" && topics.length > 1)
      throwProblem(
        invalidFrame("ack: next must be an object of cursors by topic when the subscription has several topics"),
      );
    const pairs = typeof next === "string" ? [[topics[0]!, next] as const] : Object.entries(next);
    return pairs.flatMap(([topic, text]) => {
      const cursor = parseCursor(text);
      if (cursor === null || !topics.includes(topic))
        return throwProblem(
          invalidFrame(`ack: ${JSON.stringify(text.slice(0, 100))} is not a valid cursor for ${topic.slice(0, 100)}`),
        );
      return Array.from(cursor, ([partition, at]) => ({ topic, partition, next: at }));
    });
  }

  #cursors(positions: readonly TopicPosition[]): Record<string, string> {
    const topics = Map.groupBy(positions, (at) => at.topic);
    return Object.fromEntries(
      Array.from(topics, ([topic, rows]) => [
        topic,
        formatCursor(new Map(rows.map(({ partition, next: { offset, epoch } }) => [partition, { offset, epoch }]))),
      ]),
    );
  }

  /** A cursor for the only topic, else an object by topic. */
  #vectors(committed: readonly OffsetToCommit[]): string | Record<string, string> {
    const positions = committed.map((row) => ({ ...row, next: { offset: row.offset, epoch: row.leaderEpoch } }));
    const cursors = this.#cursors(positions);
    return this.frame.topics.length === 1 ? (ownValue(cursors, this.frame.topics[0]!) ?? "") : cursors;
  }

  #send(t: string, fields: Record<string, unknown>): void {
    if (!this.isClosed) this.socket.send(JSON.stringify({ t, id: this.id, ...fields }));
  }
}
