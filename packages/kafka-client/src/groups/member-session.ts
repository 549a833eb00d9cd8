/**
 * The group membership of a REST client. This process joins on the client's behalf and keeps the membership alive while
 * the client polls. It stores positions but buffers no records: each poll fetches its own. Partitions are revoked at
 * the next poll, which shows that the previous records were processed.
 */
import { type JoinGroupBody, type MemberReply, type OffsetsByTopic } from "@vitrine/api";
import type { ErrorName } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { ASSIGNOR_NAMES, type AssignorName, partitionId, type TopicPartition } from "@vitrine/group-member";
import { fail, failureOf } from "../failure.ts";
import { within } from "../until-settled.ts";
import { asOffsets, type OffsetToCommit } from "./commit-offsets.ts";
import { groupFailure } from "./coordinator-call.ts";
import { byTopic } from "./group-reads.ts";
import { MemberDriver } from "./member-driver.ts";
import { type MemberIdentity, notCommitted } from "./member-identity.ts";
import { MemberBeginning, type MemberPosition, offsetsToCommit } from "./member-positions.ts";
import { type MemberReadResult, readForMember } from "./member-read.ts";
import { WakeUp } from "../consumer/wake-up.ts";

export interface SessionNames {
  readonly group: string;
  /** Its name in paths. */
  readonly member: string;
  /** The caller chose the name: it is the `group.instance.id`. */
  readonly isStatic: boolean;
  readonly servedBy: string;
}

export interface PollOptions {
  readonly limit: number;
  readonly bytes: number;
  readonly waitMs: number;
  readonly isolation: "committed" | "uncommitted";
  /** The caller is gone, or the server closes. */
  readonly signal: AbortSignal;
}

export interface PollResult extends MemberReadResult {
  readonly rebalanced: boolean;
}

const SESSION_MS = 45_000;
const HEARTBEAT_MS_MAX = 3_000;
const MAX_POLL_INTERVAL_MS = 300_000;
/** While a poll is open the caller lives; it is said so often. */
const ALIVE_MS = 500;
/** A poll looks so long at a time whether the offsets of its partitions are stable. */
const UNSTABLE_MS = 1_000;
const LOST = "the member lost this partition in a rebalance";

export class MemberSession {
  readonly names: SessionNames;
  readonly #engine: Engine;
  readonly #driver: MemberDriver;
  readonly #commitDelivered: boolean;
  readonly #from: "earliest" | "latest";
  readonly #beginning: MemberBeginning;
  #topics: readonly string[];
  /** Something changed: state, assignment, or a poll took over. */
  readonly #changed = new WakeUp();
  /** Where each assigned partition is read on. The one that gave records longest ago comes first. */
  #positions = new Map<string, MemberPosition>();
  /** Assigned, and not yet known where to begin. */
  #unplaced: readonly TopicPartition[] = [];
  /** Finding it out, and committing it; null: nobody is. */
  #placing: Promise<void> | null = null;
  /** To be given up when the next poll shows that what was delivered of them was dealt with. */
  #going: readonly TopicPartition[] = [];
  /** After what was delivered: what `commit {}` commits. */
  #delivered = new Map<string, MemberPosition>();
  /** Those of its partitions that its caller was told of since it got them. */
  #told: ReadonlySet<string> = new Set();
  /** Taken away and not reported as assigned since: an offset that the caller names for one of these is out of date. */
  readonly #lost = new Set<string>();
  #assignmentSeen = "";
  #interrupt: AbortController | null = null;
  #ended: { readonly error: ErrorName | null; readonly reason: string } | null = null;
  #polls = 0;

  constructor(
    engine: Engine,
    names: SessionNames,
    body: JoinGroupBody,
    onEnded: (session: MemberSession, reason: string) => void,
  ) {
    this.names = names;
    this.#engine = engine;
    this.#topics = body.topics;
    this.#commitDelivered = body.commit === "delivered";
    this.#from = body.from ?? "earliest";
    const sessionTimeoutMs = body.session_timeout_ms ?? SESSION_MS;
    const assignors: readonly AssignorName[] = body.assignor === undefined ? ASSIGNOR_NAMES : [body.assignor];
    const settings = {
      groupId: names.group,
      instanceId: names.isStatic ? names.member : null,
      topics: body.topics,
      assignors,
      sessionTimeoutMs,
      heartbeatIntervalMs: Math.min(HEARTBEAT_MS_MAX, Math.floor(sessionTimeoutMs / 3)),
      maxPollIntervalMs: body.max_poll_interval_ms ?? MAX_POLL_INTERVAL_MS,
    };
    this.#driver = new MemberDriver(engine, settings, {
      assigned: (partitions, added) => this.#onAssigned(partitions, added),
      revoke: (partitions) => {
        this.#going = partitions;
        this.#wake();
      },
      lost: (partitions) => this.#drop(partitions),
      ended: (error, reason) => {
        this.#ended = { error, reason };
        this.#wake();
        onEnded(this, reason);
      },
    });
    this.#beginning = new MemberBeginning(engine, {
      groupId: names.group,
      from: this.#from,
      isolation: "committed",
      commit: (offsets) => this.#driver.commit(offsets),
    });
    this.#beginning.subscribe(body.topics);
    this.#driver.start();
  }

  get ended(): boolean {
    return this.#ended !== null;
  }

  get #isStable(): boolean {
    return this.#driver.member.state === "stable";
  }

  /** It has its partitions, and what comes from now on is not missed. */
  get isReady(): boolean {
    return this.#isStable && (this.#from === "earliest" || this.#unplaced.length === 0);
  }

  /** Its caller joins again, maybe because it was restarted, and with other topics if it likes. */
  subscribe(topics: readonly string[]): void {
    this.#driver.poll();
    if (!this.#commitDelivered) this.#rewind();
    if ([...topics].sort().join() === [...this.#topics].sort().join()) return;
    this.#topics = topics;
    this.#beginning.subscribe(topics);
    this.#driver.subscribe(topics);
  }

  /** Resolves when it is ready, when it is over, or at the end of the wait. */
  async untilStable(waitMs: number, signal: AbortSignal): Promise<void> {
    const deadline = performance.now() + waitMs;
    while (!this.isReady && this.#ended === null && !signal.aborted && performance.now() < deadline) {
      this.#driver.poll();
      this.#giveUp();
      if (this.#isStable) this.#place().catch(() => undefined);
      await this.#changed.wait(Math.min(ALIVE_MS, Math.max(1, deadline - performance.now())));
    }
    this.#refuseEnded();
    this.#tell();
  }

  /** Its caller lives, whatever becomes of what it asked. */
  keepAlive(): void {
    this.#driver.poll();
  }

  /** The next records. One poll at a time: a new one ends the one before. Fails where the member is no more. */
  async poll(options: PollOptions): Promise<PollResult> {
    const turn = ++this.#polls;
    this.#wake();
    this.#driver.poll();
    const alive = setInterval(() => this.#driver.poll(), ALIVE_MS);
    try {
      if (this.#commitDelivered) await this.#driver.commit(this.#toCommit());
      return await this.#pollUntil(performance.now() + options.waitMs, options, turn);
    } finally {
      clearInterval(alive);
      this.#driver.poll();
    }
  }

  async #pollUntil(deadline: number, options: PollOptions, turn: number): Promise<PollResult> {
    for (;;) {
      this.#refuseEnded();
      const leftMs = Math.max(0, deadline - performance.now());
      const over = leftMs === 0 || options.signal.aborted || turn !== this.#polls;
      this.#giveUp();
      if (this.#isStable) {
        const result = await this.#read({ ...options, waitMs: over ? 0 : leftMs }, turn);
        if (result !== null && (result.records.length > 0 || over || performance.now() >= deadline)) return result;
      }
      if (over) return { records: [], positions: [], lag: 0, fault: null, rebalanced: this.#seeAssignment() };
      // Without partitions a read is over at once, and asking again and again would leave this process no time for anybody else.
      const hasNothing = this.#positions.size === 0;
      if (!this.#isStable || hasNothing) await this.#changed.wait(Math.min(ALIVE_MS, leftMs));
    }
  }

  /** null: it was interrupted by a rebalance. */
  async #read(options: PollOptions, turn: number): Promise<PollResult | null> {
    await this.#place();
    if (this.#unplaced.length > 0) return null;
    const interrupt = new AbortController();
    this.#interrupt = interrupt;
    const signal = AbortSignal.any([interrupt.signal, options.signal]);
    const { generation } = this.#driver.member;
    const before = [...this.#positions.values()];
    const result = await readForMember(this.#engine, before, { ...options, from: this.#from, signal });
    this.#interrupt = null;
    if (this.#driver.member.generation !== generation || turn !== this.#polls) return null;
    // Nobody is there to take them: they are given again.
    if (options.signal.aborted) return { ...result, records: [], rebalanced: false };
    this.#advance(result);
    if (result.fault !== null && result.records.length === 0) {
      // The caller gets past an unreadable batch by committing an offset after it.
      for (const id of this.#positions.keys()) this.#lost.delete(id);
      fail(result.fault);
    }
    return { ...result, rebalanced: this.#seeAssignment() };
  }

  #advance(result: MemberReadResult): void {
    const gave = new Set(result.records.map(partitionId));
    for (const position of result.positions) {
      const id = partitionId(position);
      if (!this.#positions.has(id)) continue;
      if (gave.has(id)) this.#positions.delete(id);
      this.#positions.set(id, position);
      if (gave.has(id) || this.#delivered.has(id)) this.#delivered.set(id, position);
    }
  }

  /** Commits offsets of the caller's, or all that was delivered. */
  async commit(named: readonly OffsetToCommit[] | null): Promise<OffsetsByTopic> {
    this.#refuseEnded();
    this.#driver.poll();
    const lost = named?.find((at) => this.#lost.has(partitionId(at)));
    if (lost && this.#driver.member.canCommit) fail(notCommitted("ILLEGAL_GENERATION", this.names, lost, LOST));
    return this.commitAsOwner(named ?? this.#toCommit());
  }

  /** Commits offsets of partitions that it owns now, whatever its caller has seen of them. */
  async commitAsOwner(offsets: readonly OffsetToCommit[]): Promise<OffsetsByTopic> {
    const result = await this.#driver.commit(offsets);
    if (result.ok) return asOffsets(offsets);
    if (result.sideEffects === "none") this.#refuseEnded();
    return fail(notCommitted(result.error, this.names, result));
  }

  /**
   * As whom a transaction commits offsets of these partitions. Fails where the member is no more, or got one of them (again) since its caller
   * last heard from it: what the caller worked on is then somebody else's, or was.
   */
  identityFor(partitions: readonly TopicPartition[]): MemberIdentity {
    this.#refuseEnded();
    this.#driver.poll();
    const { member, settings } = this.#driver;
    if (!member.canCommit) fail(notCommitted("REBALANCE_IN_PROGRESS", this.names, partitions[0]!));
    const strange = partitions.find((at) => !this.#told.has(partitionId(at)));
    if (strange) fail(notCommitted("ILLEGAL_GENERATION", this.names, strange));
    const { memberId, generation } = member;
    return { member: this.names.member, memberId, generation, instanceId: settings.instanceId };
  }

  /** Leaves the group; what was delivered is committed before, where that was asked for. */
  async leave(reason: string): Promise<void> {
    if (this.#commitDelivered && this.#ended === null) await this.#driver.commit(this.#toCommit());
    await this.#driver.leave(reason);
  }

  get assigned(): Record<string, number[]> {
    return byTopic([...this.#positions.values(), ...this.#unplaced]);
  }

  reply(): MemberReply {
    const { group, member, servedBy } = this.names;
    const machine = this.#driver.member;
    return {
      group,
      member,
      member_id: machine.memberId,
      state: this.isReady ? "stable" : "joining",
      generation: machine.generation,
      protocol: machine.protocol,
      assignment: this.assigned,
      served_by: servedBy,
      records: `/v1/groups/${encodeURIComponent(group)}/members/${encodeURIComponent(member)}/records`,
    };
  }

  #giveUp(): void {
    // Who has them next asks what is committed, so that is waited for.
    const isBeginning = this.#from === "latest" && this.#placing !== null;
    if (this.#driver.member.state !== "revoking" || isBeginning) return;
    this.#drop(this.#going);
    this.#going = [];
    this.#driver.revoked();
  }

  /** Finds out where the partitions begin that were added; those of a group that rebalances stay open. */
  #place(): Promise<void> {
    if (this.#unplaced.length === 0) return Promise.resolve();
    this.#placing ??= this.#placeAll().finally(() => {
      this.#placing = null;
      this.#changed.all();
    });
    return this.#placing;
  }

  async #placeAll(): Promise<void> {
    while (this.#unplaced.length > 0) {
      const wanted = this.#unplaced;
      const placed = await this.#beginning.positionsOf(wanted, within(UNSTABLE_MS));
      if (placed === null) return;
      // A rebalance meanwhile has its own list.
      if (wanted !== this.#unplaced) continue;
      this.#unplaced = [];
      for (const position of placed) this.#positions.set(partitionId(position), position);
    }
  }

  #onAssigned(partitions: readonly TopicPartition[], added: readonly TopicPartition[]): void {
    // What it owns and is not assigned any more is given up at the next poll, and can be committed until then.
    const owned = new Set(this.#driver.member.owned.map(partitionId));
    this.#drop([...this.#positions.values(), ...this.#unplaced].filter((at) => !owned.has(partitionId(at))));
    this.#drop(added);
    this.#going = [];
    const known = new Set([...this.#positions.keys(), ...this.#unplaced.map(partitionId)]);
    this.#unplaced = [...this.#unplaced, ...partitions.filter((at) => !known.has(partitionId(at)))];
    // Not only when somebody polls: until it is committed, it is lost with this process. What fails is told by the poll, which tries again.
    if (this.#from === "latest") this.#place().catch(() => undefined);
    this.#wake();
  }

  #drop(partitions: readonly TopicPartition[]): void {
    const gone = new Set(partitions.map(partitionId));
    for (const id of gone) {
      this.#positions.delete(id);
      this.#delivered.delete(id);
      if (this.#told.has(id)) this.#lost.add(id);
    }
    this.#unplaced = this.#unplaced.filter((at) => !gone.has(partitionId(at)));
    this.#told = new Set([...this.#told].filter((id) => !gone.has(id)));
    this.#wake();
  }

  /** Back to what is committed: who was restarted does not know any more what it was given. */
  #rewind(): void {
    // What a poll from before still gets is nobody's.
    this.#polls++;
    this.#unplaced = [...this.#unplaced, ...this.#positions.values()].map(({ topic, partition }) => ({
      topic,
      partition,
    }));
    this.#positions = new Map();
    this.#delivered = new Map();
    this.#wake();
  }

  #toCommit(): OffsetToCommit[] {
    return offsetsToCommit(this.#engine, this.#delivered.values());
  }

  #tell(): void {
    this.#told = new Set([...this.#positions.keys(), ...this.#unplaced.map(partitionId)]);
    for (const id of this.#told) this.#lost.delete(id);
  }

  /** Whether the assignment is another than at the reply before. */
  #seeAssignment(): boolean {
    this.#tell();
    const now = `${this.#driver.member.generation} ${JSON.stringify(this.assigned)}`;
    const changed = now !== this.#assignmentSeen;
    this.#assignmentSeen = now;
    return changed;
  }

  #wake(): void {
    this.#interrupt?.abort();
    this.#changed.all();
  }

  #refuseEnded(): void {
    if (this.#ended === null) return;
    const { group, member } = this.names;
    const { error, reason } = this.#ended;
    if (error !== null)
      fail(groupFailure(error, group, `member ${member} cannot join or stay in group ${group}: ${reason}`));
    fail(memberGone(group, member, `it left the group: ${reason}`));
  }
}

/** For a member that this process does not hold. */
export function memberGone(group: string, member: string, why: string) {
  return failureOf("UNKNOWN_MEMBER_ID", `member ${member} of group ${group} has no session on this server: ${why}`, {
    group,
    member,
    reason: { kind: "member-gone" },
  });
}
