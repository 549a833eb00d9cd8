/** A group member that this process runs for a REST or WebSocket client. The rules are in SPEC.md. */
import type { JoinGroupBody, SubGroupFrame } from "@vitrine/api";
import type { ErrorName, TopicPartition } from "@vitrine/core";
import { confirmTopicIds, Consumer, type OffsetToCommit, type TopicPosition, waitAtMost } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { MemberPartitions } from "./state/member-partitions.ts";

export type ReleaseReason = "rebalance" | "lost";

const LEAVE_ALL_MS = 2_000;

/** At shutdown, so that partitions are reassigned without waiting for the session timeout. */
export async function leaveAll(members: Iterable<HostedMember>, reason: string): Promise<void> {
  await waitAtMost(LEAVE_ALL_MS, Promise.all(Array.from(members, (member) => member.leave(reason))));
}

export abstract class HostedMember {
  readonly engine: Engine;
  readonly consumer: Consumer;
  readonly partitions: MemberPartitions;
  readonly commitsDelivered: boolean;
  /** The partitions whose release a rebalance waits for. */
  revoking: readonly TopicPartition[] = [];
  /** Commits that first confirm their topic ids. They would fail if the member gave up its partitions meanwhile. */
  readonly #deferredCommits = new Set<Promise<unknown>>();
  #finishRevocation = () => {};

  constructor(engine: Engine, terms: JoinGroupBody & Pick<SubGroupFrame, "group" | "isolation">) {
    this.engine = engine;
    this.partitions = new MemberPartitions((name) => engine.topic(name));
    this.commitsDelivered = terms.commit === "delivered";
    this.consumer = new Consumer(engine, {
      groupId: terms.group,
      instanceId: terms.member ?? null,
      offsetReset: terms.from ?? "earliest",
      isolation: terms.isolation ?? "committed",
      prefetchBytes: 0,
      verifyTopicIds: engine.cache !== null,
      ...(terms.assignor !== undefined && { assignors: [terms.assignor] }),
      ...(terms.session_timeout_ms !== undefined && { sessionTimeoutMs: terms.session_timeout_ms }),
      ...(terms.max_poll_interval_ms !== undefined && { maxPollIntervalMs: terms.max_poll_interval_ms }),
    });
  }

  abstract onAssigned(): unknown;
  /** The adapter calls `release` when its client has finished with the `revoking` partitions (HM3). */
  abstract onRevoking(leftMs: number): void;
  abstract onReleased(partitions: readonly TopicPartition[], reason: ReleaseReason): void;
  abstract onEnded(error: ErrorName | null, reason: string): void;

  keepAlive(): void {
    this.consumer.keepAlive();
  }

  /** The positions after the delivered records. */
  positions(): TopicPosition[] {
    return this.consumer.positions().filter((at) => this.partitions.get(at).isDelivered);
  }

  async leave(reason: string): Promise<void> {
    if (this.commitsDelivered) await this.commitDelivered();
    if (this.#deferredCommits.size > 0) await Promise.allSettled(this.#deferredCommits);
    await this.consumer.close(reason);
  }

  get isStable(): boolean {
    return this.consumer.groupState().isStable;
  }

  get generation(): number {
    return this.consumer.groupMetadata().generation;
  }

  get unannounced() {
    return this.consumer.assignment().filter((at) => this.partitions.get(at).phase === "assigned");
  }

  join(topics: readonly string[]): void {
    this.partitions.retain(new Set(topics));
    this.consumer.subscribe(topics, {
      onAssigned: (added) => {
        void this.release();
        this.partitions.move(added, "assigned");
        this.onAssigned();
      },
      onRevoked: (partitions, leftMs) =>
        new Promise((finish) => {
          [this.revoking, this.#finishRevocation] = [partitions, finish];
          this.onRevoking(leftMs);
        }),
      onLost: (partitions) => this.release(partitions, "lost"),
      onEnded: (error, reason) => this.onEnded(error, reason),
    });
  }

  async release(partitions = this.revoking, reason: ReleaseReason = "rebalance"): Promise<void> {
    if (partitions.length === 0) return;
    const finish = this.#finishRevocation;
    this.revoking = [];
    this.partitions.move(partitions, "released");
    this.onReleased(partitions, reason);
    if (this.#deferredCommits.size > 0) await Promise.allSettled(this.#deferredCommits);
    finish();
  }

  /** Runs `commit` once the topic ids are current. A cache may have missed a recreation (HM6). */
  async withCurrentTopics<Result>(offsets: readonly TopicPartition[], commit: () => Promise<Result> | Result) {
    const { coordinator } = this.consumer;
    if (this.engine.cache === null || coordinator === null) return commit();
    const done = confirmTopicIds(this.engine, coordinator, [...new Set(offsets.map((at) => at.topic))]).then(commit);
    this.#deferredCommits.add(done);
    return done.finally(() => this.#deferredCommits.delete(done));
  }

  async commitPositions(positions: readonly TopicPosition[]): Promise<OffsetToCommit[]> {
    const rows = await this.withCurrentTopics(positions, () => this.consumer.commit(positions));
    for (const row of rows) this.partitions.update(row, { committed: row.offset });
    return rows;
  }

  /** If the commit fails, the records are delivered again or the next commit covers them. */
  async commitDelivered(positions = this.positions()): Promise<void> {
    await this.commitPositions(positions).catch(() => undefined);
  }
}
