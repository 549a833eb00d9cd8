/**
 * Adapts a hosted member to REST polls. It buffers no records. Partitions are released at the next poll, which shows
 * that the client has finished with the previous records.
 *
 * That poll does not show that they arrived: a client whose connection broke polls again too. If the member continued
 * after them, its next commit would skip them. So only a commit confirms records, and a poll repeats the rest (HM9).
 */
import { setImmediate } from "node:timers/promises";
import { httpProblem, type JoinGroupBody, type MemberRecordsReply, type MemberReply, throwProblem } from "@vitrine/api";
import type { OffsetsByTopic, Problem } from "@vitrine/api";
import { compareText, type ErrorName, type TopicPartition } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { partitionId } from "@vitrine/kafka-client/group-member";
import { denialOf, type Identity } from "@vitrine/http-server";
import {
  byTopic,
  type ConsumerBatch,
  fail,
  failureOf,
  groupFailure,
  KafkaError,
  type OffsetToCommit,
  sleep,
  type TopicPosition,
} from "@vitrine/kafka-client";
import { asOffsets } from "@vitrine/operations";
import { hasExpired, watchAccess } from "../access/access-watch.ts";
import { topicsDenial } from "../access/permissions.ts";
import type { ReadOptions } from "../reading/records/read-options.ts";
import { HostedMember } from "./hosted-member.ts";
import { type MemberIdentity, notCommitted } from "./member-identity.ts";

interface SessionNames {
  readonly group: string;
  /** The member's name in paths. */
  readonly member: string;
  readonly servedBy: string;
}

interface PollOptions extends Pick<ReadOptions, "limit" | "bytes" | "waitMs" | "isolation"> {
  /** The client has disconnected, or the server is closing. */
  readonly signal: AbortSignal;
  /** Ends the wait as its timeout would. */
  readonly cutShort?: AbortSignal;
}

type Gap = NonNullable<MemberRecordsReply["gaps"]>[number];

export interface PollResult {
  readonly batches: readonly ConsumerBatch[];
  /** The positions of all assigned partitions after these batches. */
  readonly positions: readonly TopicPosition[];
  readonly lag: number;
  readonly rebalanced: boolean;
  readonly gaps: readonly Gap[];
  /** To be called if the response did not reach the client, so that no commit covers its records (HM9). */
  readonly takeBack: () => void;
}

type PolledRecords = Omit<PollResult, "gaps" | "takeBack">;

/** How often an open request resets the member's poll timeout. */
const KEEP_ALIVE_MS = 500;
const LOST = "the member lost this partition in a rebalance";
const DELETED = "the topic was deleted after the member read it";

const OVERTAKEN = httpProblem(
  "commit-overtaken",
  "nothing was committed, because the member polled again while this commit was in progress",
  { hint: "wait for a commit before the next poll, or name the offsets" },
);

const gapKey = (reason: Gap["reason"], at: TopicPartition) => `${reason} ${partitionId(at)}`;

export class MemberSession extends HostedMember {
  readonly names: SessionNames;
  readonly #forget: (reason: string) => void;
  readonly #from: "earliest" | "latest";
  topics: readonly string[];
  /** Aborted and replaced when the assignment or the state changes, or a new poll takes over. */
  #changed = new AbortController();
  /** For the next response, by reason and partition. */
  readonly #gaps = new Map<string, Gap>();
  /** The offset after the last returned record, for each partition in which no commit has reached it. */
  readonly #unconfirmed = new Map<string, number>();
  #reportedAssignment = "";
  #ended: { readonly error: ErrorName | null; readonly reason: string } | null = null;
  #polls = 0;
  /** The `performance.now()` at which the latest poll began. */
  #polledMs = -Infinity;
  #stopWatching = () => {};

  constructor(engine: Engine, names: SessionNames, body: JoinGroupBody, forget: (reason: string) => void) {
    super(engine, { ...body, group: names.group });
    this.names = names;
    this.#forget = forget;
    this.topics = body.topics;
    this.#from = body.from ?? "earliest";
    this.join(body.topics);
  }

  onAssigned(): void {
    this.#wake();
    this.#loadStart();
  }

  readonly onRevoking = () => this.#wake();
  readonly onReleased = () => this.#wake();

  onEnded(error: ErrorName | null, reason: string): void {
    this.#ended = { error, reason };
    this.#stopWatching();
    this.#wake();
    this.#forget(reason);
  }

  /** The member has its partitions, and will not miss a record that is written from now on. */
  get isReady(): boolean {
    return this.isStable && (this.#from === "earliest" || this.consumer.assignment().every((at) => at.position));
  }

  get assigned(): Record<string, number[]> {
    return byTopic(this.consumer.assignment());
  }

  /** The client joins again, possibly after a restart and with other topics. */
  subscribe(topics: readonly string[]): void {
    this.keepAlive();
    if (!this.commitsDelivered) this.#rewind();
    if (topics.toSorted().join() === this.topics.toSorted().join()) return;
    this.topics = topics;
    this.join(topics);
  }

  /** Resolves when the member is ready, or after `waitMs`. Throws if the membership has ended. */
  async untilStable(waitMs: number, signal: AbortSignal): Promise<void> {
    const deadline = performance.now() + waitMs;
    while (!this.isReady && this.#ended === null && !signal.aborted && performance.now() < deadline) {
      this.keepAlive();
      const changed = this.#changed.signal;
      if (this.revoking.length > 0) await this.#finishRevocation();
      else if (this.isStable) this.#loadStart();
      await sleep(Math.min(KEEP_ALIVE_MS, deadline - performance.now()), changed);
    }
    this.#checkNotEnded();
    for (const at of this.unannounced) this.partitions.announce(at);
  }

  /**
   * The member leaves if the credentials of its latest request are revoked, or its permissions. Expired credentials
   * do not end it, because the client may poll again with new ones.
   */
  usedBy(identity: Identity): void {
    this.#stopWatching();
    if (this.#ended !== null) return;
    const leaveFor = (problem: Problem | null) => problem && void this.leave(problem.detail);
    this.#stopWatching = watchAccess(identity, {
      onInvalid: (problem) => leaveFor(hasExpired(identity) ? null : problem),
      onPermissionsChanged: () =>
        leaveFor(denialOf(identity, "READ", "GROUP", this.names.group) ?? topicsDenial(identity, "READ", this.topics)),
    });
  }

  /** The next records. A new poll ends the previous one. Throws if the membership has ended. */
  async poll(options: PollOptions): Promise<PollResult> {
    const poll = ++this.#polls;
    this.#polledMs = performance.now();
    this.#wake();
    this.keepAlive();
    const alive = setInterval(() => this.keepAlive(), KEEP_ALIVE_MS);
    try {
      if (this.commitsDelivered) await this.#confirmDelivered();
      else this.#rewindUnconfirmed();
      const result = await this.#pollUntil(performance.now() + options.waitMs, options, poll);
      for (const at of result.positions) this.#noteGap({ ...at, records: [], reset: null });
      const gaps = [...this.#gaps.values()];
      if (!options.signal.aborted) this.#gaps.clear();
      const takeBack = () => {
        if (poll === this.#polls) this.#rewindUnconfirmed();
      };
      return { ...result, gaps, takeBack };
    } finally {
      clearInterval(alive);
      this.keepAlive();
    }
  }

  async #pollUntil(deadline: number, options: PollOptions, poll: number): Promise<PolledRecords> {
    const consumer = this.consumer;
    const empty = { batches: [], positions: [], lag: 0 };
    const isCurrent = () => poll === this.#polls && !options.signal.aborted;
    options.cutShort?.addEventListener("abort", () => this.#wake());
    for (;;) {
      if (options.cutShort?.aborted) deadline = 0;
      if (this.revoking.length > 0) await this.#finishRevocation();
      const changed = this.#changed.signal;
      const canRead = this.isStable && isCurrent() && (await consumer.loadPositions());
      this.#checkNotEnded();
      if (options.signal.aborted) return { ...empty, rebalanced: false };
      if (changed.aborted) continue;
      const timeoutMs = Math.max(0, deadline - performance.now());
      if (canRead) {
        const batches = await this.#read(options, timeoutMs, AbortSignal.any([changed, options.signal]));
        // A newer poll that started meanwhile did not know of these records, and would continue after them.
        if (batches.length > 0 && !isCurrent()) this.#rewindUnconfirmed();
        else if (batches.length > 0 || (performance.now() >= deadline && isCurrent() && !changed.aborted))
          return { batches, positions: consumer.positions(), lag: consumer.lag(), rebalanced: this.#reportChange() };
      } else if (timeoutMs === 0 || !isCurrent()) return { ...empty, rebalanced: this.#reportChange() };
      else if (!this.isStable) await sleep(Math.min(KEEP_ALIVE_MS, timeoutMs), changed);
    }
  }

  /** The batches that have records. */
  async #read({ limit, bytes, isolation }: PollOptions, timeoutMs: number, signal: AbortSignal) {
    try {
      const polled = await this.consumer.poll({ maxRecords: limit, maxBytes: bytes, isolation, timeoutMs, signal });
      for (const batch of polled) this.#noteGap(batch);
      const batches = polled.filter(({ records }) => records.length > 0);
      for (const batch of batches) {
        this.partitions.update(batch, { isDelivered: true });
        this.#unconfirmed.set(partitionId(batch), batch.records.at(-1)!.offset + 1);
      }
      return batches;
    } catch (error) {
      // The client gets past an unreadable batch by committing an offset after it.
      for (const at of this.consumer.positions()) this.partitions.update(at, { isStale: false });
      throw error;
    }
  }

  /** Several resets of a partition between two responses become one gap. */
  #noteGap(batch: TopicPosition & Pick<ConsumerBatch, "records" | "reset">): void {
    const { topic, partition, records, next } = batch;
    const earlier = this.partitions.advance(batch);
    const reset = batch.reset ?? (earlier && { reason: "topic_recreated" as const, from: earlier });
    if (reset === null) return;
    const reason = reset.reason === "beyond_end" ? "truncated" : reset.reason;
    const key = gapKey(reason, batch);
    const from = this.#gaps.get(key)?.from ?? reset.from.offset;
    this.#gaps.set(key, { topic, partition, from, to: records[0]?.offset ?? next.offset, reason });
  }

  /** Throws if the client has not been told yet that the topic of one of its offsets was replaced. */
  #checkNotRecreated(offsets: readonly TopicPartition[]): void {
    const stale = offsets.find((at) => this.partitions.isDeleted(at) || this.#gaps.has(gapKey("topic_recreated", at)));
    if (stale) fail(notCommitted("ILLEGAL_GENERATION", this.names, stale, DELETED));
  }

  /**
   * Commits the client's offsets, or with null the records of its latest poll. If the client gave up on a slow commit
   * and has polled again since `arrivedMs`, the latest poll is not the one that it meant, and may be lost (HM9).
   */
  async commit(named: readonly OffsetToCommit[] | null, arrivedMs = Infinity): Promise<OffsetsByTopic> {
    this.#checkNotEnded();
    this.keepAlive();
    if (named === null && this.#polledMs > arrivedMs) throwProblem(OVERTAKEN);
    const lost = named?.find((at) => this.partitions.get(at).isStale);
    if (lost && this.consumer.groupState().canCommit) fail(notCommitted("ILLEGAL_GENERATION", this.names, lost, LOST));
    return this.commitAsOwner(named ?? this.positions());
  }

  /** Commits offsets of partitions that the member owns now, whether or not its client has seen them. */
  commitAsOwner(offsets: readonly (OffsetToCommit | TopicPosition)[]): Promise<OffsetsByTopic> {
    return this.withCurrentTopics(offsets, async () => {
      // Positions have a topic id, which the consumer checks.
      this.#checkNotRecreated(offsets.filter((at) => !("next" in at)));
      try {
        const committed = await this.consumer.commit(offsets);
        for (const at of committed)
          if (at.offset >= (this.#unconfirmed.get(partitionId(at)) ?? 0)) this.#unconfirmed.delete(partitionId(at));
        return asOffsets(committed);
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        const { error: name, topic = "", partition = -1, sideEffects } = error.failure;
        if (sideEffects === "none") this.#checkNotEnded();
        return fail(notCommitted(name, this.names, { topic, partition, sideEffects }));
      }
    });
  }

  /**
   * The identity with which a transaction commits offsets of these partitions. Throws if one of them was assigned since
   * the client's last response, because another member may have processed the client's records in between.
   */
  async identityFor(partitions: readonly TopicPartition[]): Promise<MemberIdentity> {
    await this.withCurrentTopics(partitions, () => {});
    this.#checkNotEnded();
    this.keepAlive();
    if (!this.consumer.groupState().canCommit) fail(notCommitted("REBALANCE_IN_PROGRESS", this.names, partitions[0]!));
    this.#checkNotRecreated(partitions);
    const unreported = partitions.find((at) => this.partitions.get(at).phase !== "announced");
    if (unreported) fail(notCommitted("ILLEGAL_GENERATION", this.names, unreported));
    const { memberId, generation, instanceId } = this.consumer.groupMetadata();
    return { member: this.names.member, memberId, generation, instanceId };
  }

  reply(): MemberReply {
    const { group, member, servedBy } = this.names;
    const { memberId, generation } = this.consumer.groupMetadata();
    return {
      group,
      member,
      member_id: memberId,
      state: this.isReady ? "stable" : "joining",
      generation,
      protocol: this.consumer.groupState().assignor,
      assignment: this.assigned,
      served_by: servedBy,
      records: `/v1/groups/${encodeURIComponent(group)}/members/${encodeURIComponent(member)}/records`,
    };
  }

  /**
   * Resolves and commits the `latest` start offsets before the first poll, so that they survive a crash of this
   * process.
   */
  #loadStart(): void {
    if (this.#from === "earliest") return;
    // The next poll retries and reports a failure.
    this.consumer.loadPositions().then(
      (isLoaded) => isLoaded && this.#wake(),
      () => undefined,
    );
  }

  async #finishRevocation(): Promise<void> {
    await this.release();
    // Lets the consumer release the partitions before a response lists the assignment.
    await setImmediate();
  }

  /** Returns to the committed offsets, because a restarted client does not know what it had received. */
  #rewind(): void {
    this.#polls++;
    this.#seekToCommitted(this.consumer.assignment());
  }

  /** The coordinator is asked for the offsets, because a transaction may have committed them without this member. */
  #rewindUnconfirmed(): void {
    if (this.#unconfirmed.size === 0) return;
    this.#seekToCommitted(this.consumer.assignment().filter((at) => this.#unconfirmed.has(partitionId(at))));
  }

  #seekToCommitted(partitions: readonly TopicPartition[]): void {
    this.#unconfirmed.clear();
    this.#wake();
    for (const at of partitions) {
      this.partitions.update(at, { isDelivered: false });
      this.consumer.seek(at, "committed");
    }
  }

  /** With `commit: "delivered"`, the client has chosen that a poll confirms the previous one. */
  #confirmDelivered(): Promise<void> {
    this.#unconfirmed.clear();
    return this.commitDelivered();
  }

  /** Whether the assignment differs from that of the previous response. */
  #reportChange(): boolean {
    for (const at of this.unannounced) this.partitions.announce(at);
    const before = this.#reportedAssignment;
    const assigned = Object.entries(this.assigned).toSorted(([a], [b]) => compareText(a, b));
    this.#reportedAssignment = `${this.generation} ${JSON.stringify(assigned)}`;
    return this.#reportedAssignment !== before;
  }

  #wake(): void {
    this.#changed.abort();
    this.#changed = new AbortController();
  }

  #checkNotEnded(): void {
    if (this.#ended === null) return;
    const { group, member } = this.names;
    const { error, reason } = this.#ended;
    if (error !== null)
      fail(groupFailure(error, group, `member ${member} cannot join or stay in group ${group}: ${reason}`));
    fail(memberGone(group, member, `it left the group: ${reason}`));
  }
}

/** The failure for a member that this process does not host. */
export function memberGone(group: string, member: string, reason: string) {
  return failureOf("UNKNOWN_MEMBER_ID", `member ${member} of group ${group} has no session on this server: ${reason}`, {
    group,
    member,
    reason: { kind: "member-gone" },
  });
}
