/**
 * State shared by all parts of the state machine: role, epoch, vote, effects and in-flight requests. All transitions go
 * through this class, which persists each one before its effects are released (the gate) and discards the previous
 * state's requests.
 */
import { invariant, type NodeId, randomBelow, type Uuid, ZERO_UUID } from "@vitrine/core";
import type { Batch, LogStore, PartitionLog, QuorumStateRecord, Ticket } from "@vitrine/storage/log";
import type { RaftConfig } from "./config.ts";
import type { RaftEffect, RaftDisk } from "./events.ts";
import { HistoryCheck } from "./history-check.ts";
import type { RaftRequest, RaftResponse } from "./messages.ts";
import { leaderIdOf, type QuorumState } from "./quorum-state.ts";
import { RequestsInFlight } from "./requests-in-flight.ts";

const NO_TICKET = 0 as Ticket;

interface Recovery {
  /** The other voters that have not reported their epoch since the loss. */
  readonly pendingVoters: Set<NodeId>;
  /** Whether the latest fetch carried this voter's id, so that the leader counts it as an acknowledgement. */
  isCounted: boolean;
}

export class RaftCore {
  readonly config: RaftConfig;
  readonly store: LogStore;
  readonly log: PartitionLog;
  readonly isVoter: boolean;
  readonly inFlight = new RequestsInFlight();
  readonly history: HistoryCheck;
  /** When each node last refused a connection. Any contact with the node clears its entry. */
  readonly connectionRefusedAtMs = new Map<NodeId, number>();
  state: QuorumState;
  votedId: NodeId = -1;
  votedDirectoryId: Uuid = ZERO_UUID;
  /** Election attempts since the last contact with a leader. Used as the backoff exponent. */
  electionAttempts = 0;
  /**
   * Set if this voter may have lost records that it acknowledged. Until its log reaches this offset, it votes for no
   * candidate with a non-empty log (R40). Infinity until a leader reports its high watermark; null if not abstaining.
   */
  abstainsUntil: number | null;
  /** Set while this voter abstains because of a known loss, not merely because it started empty (R60). */
  recovery: Recovery | null = null;
  /** While abstaining, this voter rejected a candidate with a shorter log, so it may hold the best copy (R63). */
  hasOutrankedCandidate = false;
  /** Until this time, a pre-vote needs every voter (R67). null before the first; -Infinity once a leader is known. */
  awaitsAllUntilMs: number | null = null;
  /** Whether a rejected pre-vote has extended that time. */
  hasMetObjection = false;
  /** This voter starts no election before this time (R65). */
  ineligibleUntilMs = -Infinity;
  /** A voter's next fetch waits for this ticket (KAFKA-13884). */
  writtenTicket: Ticket = NO_TICKET;
  failed = false;
  disk: RaftDisk = { fault: null, avoidsLeadership: false, confirmMs: 0 };
  isFit = true;
  #effects: RaftEffect[] = [];
  #stateTicket: Ticket = NO_TICKET;
  #saved = savedKey(0, -1, -1, ZERO_UUID);
  #announced = "";
  #discoveries = 0;

  constructor(config: RaftConfig, store: LogStore, log: PartitionLog, initial: QuorumState) {
    this.config = config;
    this.store = store;
    this.log = log;
    this.history = new HistoryCheck(config, log);
    this.isVoter = config.voters.includes(config.nodeId);
    this.state = initial;
    const saved = store.quorumState;
    const mayLackRecords = saved !== null && isAbstention(saved, config.nodeId);
    const abstains = this.isVoter && needsAbstention(config.voters) && (mayLackRecords || this.isEmpty());
    this.abstainsUntil = abstains ? Number.POSITIVE_INFINITY : null;
    // Partition logs are created from metadata, so they prove that an empty metadata log once had records.
    const isEmptied = this.isEmpty() && (mayLackRecords || store.logs.size > 1 || config.isEstablished === true);
    if (store.lostMetadata || isEmptied || (mayLackRecords && !abstains)) this.beginRecovery();
    if (saved && !mayLackRecords) {
      this.votedId = saved.votedId;
      this.votedDirectoryId = saved.votedDirectoryId;
      this.#saved = savedKey(saved.leaderEpoch, saved.leaderId, saved.votedId, saved.votedDirectoryId);
    }
  }

  /** Does nothing on an observer, which no node relies on, or on a sole voter, which has no other copy. */
  beginRecovery(): void {
    if (!this.isVoter || this.config.voters.length === 1) return;
    this.abstainsUntil = Number.POSITIVE_INFINITY;
    this.recovery = { pendingVoters: new Set(this.config.voters.filter((id) => id !== this.selfId)), isCounted: false };
  }

  endAbstention(): void {
    this.abstainsUntil = null;
    this.recovery = null;
  }

  isOtherCluster({ clusterId }: RaftRequest): boolean {
    return clusterId !== null && this.config.clusterId !== null && clusterId !== this.config.clusterId;
  }

  get selfId(): NodeId {
    return this.config.nodeId;
  }

  get epoch(): number {
    return this.state.epoch;
  }

  get leaderId(): NodeId {
    return leaderIdOf(this.state, this.selfId);
  }

  get majority(): number {
    return Math.floor(this.config.voters.length / 2) + 1;
  }

  /** Enters a state of the same or a higher epoch. Responses to the previous state's requests are then ignored. */
  enter(state: QuorumState): void {
    invariant(state.epoch >= this.state.epoch, `the epoch would decrease from ${this.state.epoch} to ${state.epoch}`);
    invariant(
      this.isVoter || state.role === "unattached" || state.role === "follower",
      `an observer cannot become ${state.role}`,
    );
    const before = this.state;
    if (state.epoch > before.epoch) {
      this.votedId = -1;
      this.votedDirectoryId = ZERO_UUID;
      this.history.restart();
    }
    this.inFlight.clear();
    this.state = state;
    this.save();
    if (before.role === "leader") this.#onLeadershipLost(before.epoch, before.parked);
    this.announce();
  }

  append(batch: Batch): void {
    this.log.append(batch);
    this.history.lastBatch = batch.meta;
  }

  /** Persists this node's vote. Asserts that it has not voted for another candidate in this epoch. */
  vote(candidateId: NodeId, directoryId: Uuid): void {
    invariant(
      this.votedId === -1 || (this.votedId === candidateId && this.votedDirectoryId === directoryId),
      `second vote in epoch ${this.epoch}: for ${this.votedId}, then for ${candidateId}`,
    );
    this.votedId = candidateId;
    this.votedDirectoryId = directoryId;
    this.save();
  }

  /** Persists the epoch, leader and vote if they changed. A stored leader id is never cleared within its epoch. */
  save(): void {
    const { epoch } = this.state;
    const known = this.leaderId;
    const before = this.store.quorumState;
    const leaderId = known === -1 && before?.leaderEpoch === epoch ? before.leaderId : known;
    // An empty log needs no abstention marker, because it already causes abstention at startup.
    const hasPartialLog = this.abstainsUntil !== null && !this.isEmpty();
    const isMarked = this.recovery !== null || (hasPartialLog && (this.votedId === -1 || this.votedId === this.selfId));
    const votedId = isMarked ? this.selfId : this.votedId;
    const votedDirectoryId = isMarked ? ZERO_UUID : this.votedDirectoryId;
    const key = savedKey(epoch, leaderId, votedId, votedDirectoryId);
    if (key === this.#saved) return;
    this.#saved = key;
    this.store.saveQuorumState({ leaderEpoch: epoch, leaderId, votedId, votedDirectoryId });
    this.#stateTicket = this.store.nextTicket;
  }

  /** The ticket that outgoing messages wait for, so that no message reveals an unpersisted epoch or vote (T5). */
  gate(): Ticket {
    return this.store.committedTicket >= this.#stateTicket ? NO_TICKET : this.#stateTicket;
  }

  /** Whether a write of this state machine is not yet committed. */
  get awaitsDisk(): boolean {
    const ticket = Math.max(this.writtenTicket, this.#stateTicket);
    return this.store.committedTicket < ticket || this.log.durableEndOffset < this.log.logEndOffset;
  }

  /** Whether another voter should lead if it can (R52, R53). */
  get avoidsLeadership(): boolean {
    return this.disk.avoidsLeadership || !this.isFit;
  }

  /** Whether this node follows the log in memory only, because its writes are stuck on a stalled disk (R50). */
  get bypassesDisk(): boolean {
    if (this.disk.fault !== "stalled" || !this.awaitsDisk) return false;
    // Partition writes stop at the limit, so doubling it reserves the same amount for metadata.
    const { uncommittedBytes, uncommittedBytesMax } = this.store.health;
    return uncommittedBytes < 2 * uncommittedBytesMax;
  }

  emit(effect: RaftEffect): void {
    this.#effects.push(effect);
  }

  drain(): RaftEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  send(to: NodeId, request: RaftRequest, timeoutMs: number = this.config.timings.requestTimeoutMs): void {
    const requestId = this.inFlight.open(to, request.type, this.epoch);
    const isAnonymous = this.bypassesDisk && (request.type === "fetch" || request.type === "fetchSnapshot");
    if (isAnonymous)
      this.emit({ type: "send", to, requestId, request: { ...request, replicaId: -1 }, timeoutMs, gate: NO_TICKET });
    else this.emit({ type: "send", to, requestId, request, timeoutMs, gate: this.gate() });
  }

  reply(replyTo: unknown, response: RaftResponse): void {
    // A follower's responses, except for votes, only name a leader that is already elected.
    const isRedirect = this.bypassesDisk && this.state.role === "follower" && response.type !== "vote";
    this.emit({ type: "reply", replyTo, response, gate: isRedirect ? NO_TICKET : this.gate() });
  }

  announce(): void {
    const key = `${this.epoch} ${this.leaderId}`;
    if (key === this.#announced) return;
    this.#announced = key;
    this.emit({ type: "leaderChanged", epoch: this.epoch, leaderId: this.leaderId });
  }

  /** A random timeout between one and two times the configured election timeout. */
  electionTimeoutMs(): number {
    const { electionTimeoutMs } = this.config.timings;
    return electionTimeoutMs + randomBelow(this.config.random, electionTimeoutMs + 1);
  }

  /** Exponential backoff with full jitter after a lost election. */
  backoffMs(): number {
    const ceiling = Math.min(this.config.timings.backoffMaxMs, 50 * 2 ** Math.min(this.electionAttempts, 10));
    return 1 + randomBelow(this.config.random, ceiling);
  }

  /** This voter's election delay after losing the leader. Voters are ranked by id, with those that avoid it last. */
  staggerMs(lostLeaderId: NodeId): number {
    const ranking = this.config.voters.filter((id) => id !== lostLeaderId).sort((a, b) => a - b);
    const rank = Math.max(0, ranking.indexOf(this.selfId)) + (this.avoidsLeadership ? ranking.length : 0);
    return rank * this.config.timings.electionStaggerMs;
  }

  /** Whether this node has neither records nor a snapshot. */
  isEmpty(): boolean {
    return this.log.logEndOffset === 0 && this.store.latestSnapshot() === null;
  }

  /** The epoch of the last record. For an empty log, the epoch of the snapshot that precedes it, or 0. */
  lastEpoch(): number {
    if (this.log.epochs.latestEpoch >= 0) return this.log.epochs.latestEpoch;
    const snapshot = this.store.latestSnapshot();
    return snapshot && snapshot.endOffset === this.log.logEndOffset ? snapshot.epoch : 0;
  }

  /** Whether the node refused a connection within the last election timeout. Older failures may have been transient. */
  isUnreachable(nodeId: NodeId, nowMs: number): boolean {
    const atMs = this.connectionRefusedAtMs.get(nodeId);
    return atMs !== undefined && nowMs < atMs + this.config.timings.electionTimeoutMs;
  }

  /** A counter for querying the voters round-robin. */
  nextDiscovery(): number {
    this.#discoveries += 1;
    return this.#discoveries - 1;
  }

  /** Fails the parked fetches immediately, so that followers start searching for the new leader. */
  #onLeadershipLost(epoch: number, parked: readonly { readonly replyTo: unknown }[]): void {
    for (const { replyTo } of parked) {
      this.reply(replyTo, {
        type: "fetch",
        error: "NOT_LEADER_OR_FOLLOWER",
        leaderEpoch: this.epoch,
        leaderId: this.leaderId,
        highWatermark: -1,
        logStartOffset: -1,
        batches: [],
        divergingEpoch: null,
        snapshotId: null,
      });
    }
    this.emit({ type: "lostLeadership", epoch });
  }
}

/**
 * With an even number of voters, any two majorities share at least two voters. An election therefore preserves
 * committed records even if one voter has lost them.
 */
function needsAbstention(voters: readonly NodeId[]): boolean {
  return voters.length > 1 && voters.length % 2 === 1;
}

/**
 * Abstention is stored as a self-vote without a directory id, which no real vote has. Older versions read it as a vote
 * already cast, and so grant none in that epoch.
 */
function isAbstention(saved: QuorumStateRecord, nodeId: NodeId): boolean {
  return saved.votedId === nodeId && saved.votedDirectoryId === ZERO_UUID;
}

function savedKey(epoch: number, leaderId: NodeId, votedId: NodeId, votedDirectoryId: Uuid): string {
  return `${epoch} ${leaderId} ${votedId} ${votedDirectoryId}`;
}
