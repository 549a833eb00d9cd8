/** A Kafka consumer: manual assignment or group subscription, prefetching, offset resets and commits. See SPEC.md. */
import {
  errorInfo,
  type ErrorName,
  invariant,
  isInTopic,
  lagOf,
  type NodeId,
  type Position,
  type TopicPartition,
} from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { RecordBytes } from "@vitrine/protocol";
import { alterOffsets } from "../admin/group-offsets.ts";
import { sleep } from "../backoff.ts";
import { fail, type Failure, failureOf } from "../failure.ts";
import type { OffsetToCommit } from "../groups/commit-offsets.ts";
import { groupFailure } from "../requests/coordinator-call.ts";
import { byTopic, type Committed, committedOffsets } from "../groups/fetch-offsets.ts";
import { isRetriable } from "../retry.ts";
import { Fetcher, type FetchTerms } from "./fetcher.ts";
import { Membership } from "./membership.ts";
import type { ConsumerGroupMetadata, ConsumerOptions, PollOptions, RebalanceListener } from "./options.ts";
import { StartOffsets } from "./start-offsets.ts";
import { ConsumerState } from "./state/consumer-state.ts";
import type { PartitionState } from "./state/partition-state.ts";
import type { ConsumerBatch, PartitionStatus, SeekTarget, TakeLimits, TopicPosition } from "./state/types.ts";
import { WakeUp } from "./wake-up.ts";

const DEFAULTS = {
  offsetReset: "earliest",
  isolation: "committed",
  fetchMaxBytes: 1024 * 1024,
  fetchMaxWaitMs: 500,
  prefetchBytes: 4 * 1024 * 1024,
} as const;
const FETCH_BYTES_MIN = 64 * 1024;
/** How often a waiting poll shows the group that the application is alive. */
const KEEP_ALIVE_MS = 500;
const LOOKUP_BACKOFF_MS = 100;

export class Consumer<Bytes extends RecordBytes = Uint8Array> {
  readonly #engine: Engine;
  readonly #options: ConsumerOptions & Required<Pick<ConsumerOptions, keyof typeof DEFAULTS>>;
  readonly #state: ConsumerState;
  readonly #fetcher: Fetcher;
  readonly #starts: StartOffsets | null;
  readonly #changed = new WakeUp();
  #membership: Membership | null = null;
  /** The lookup of committed offsets that is in progress. */
  #lookup: Promise<void> | null = null;
  /** `poll` has started a lookup, which is in progress or backing off. */
  #isLookingUp = false;
  /** False once a poll has found no partition to look up, so that later polls need not scan them all. */
  #mayNeedLookup = true;
  /** Set while the consumer fetches: from the first poll on, or without prefetching during each poll. */
  #stopMetadata: (() => void) | null = null;
  #polls = 0;
  /** From a callback or a background request, for the next poll to throw. */
  #error: { readonly cause: unknown } | null = null;
  #ended: Failure | null = null;

  constructor(engine: Engine, given: ConsumerOptions<Bytes> = {}) {
    // Only the lengths of keys and values are used in between, so their type is restored when they are returned.
    const options = given as ConsumerOptions;
    this.#engine = engine;
    this.#options = { ...DEFAULTS, ...options };
    this.#state = new ConsumerState(this.#options.offsetReset);
    this.#fetcher = new Fetcher(engine, this.#state, options, {
      onResponse: () => this.#onChange(),
      onError: (cause) => this.#throwFromPoll(cause),
    });
    const { groupId } = options;
    this.#starts = groupId === undefined ? null : new StartOffsets(engine, { ...this.#options, groupId });
  }

  /** Replaces the assignment, without joining a group. New partitions start at the group's offsets if there is one. */
  assign(partitions: readonly TopicPartition[]): void {
    invariant(this.#membership === null, "a consumer cannot both assign and subscribe");
    const { offsetReset } = this.#options;
    const added = this.#state.assign(partitions);
    if (this.#starts === null && offsetReset !== "none") for (const state of added) state.seek(offsetReset);
    this.#onChange();
  }

  /** Joins the group. A later call changes the topics and keeps the listener. */
  subscribe(topics: readonly string[], listener: RebalanceListener = {}): void {
    const options = { ...this.#options, groupId: this.#groupId };
    this.#starts!.subscribe(topics);
    if (this.#membership !== null) return this.#membership.driver.subscribe(topics);
    invariant(this.#state.all.length === 0 && this.#ended === null, "the consumer is closed or has an assignment");
    const host = {
      engine: this.#engine,
      state: this.#state,
      options,
      startsCommitted: async () => options.offsetReset === "latest" && this.#lookup?.catch(() => undefined),
      onChange: () => this.#onChange(),
      onCallbackError: (cause: unknown) => this.#throwFromPoll(cause),
      onEnded: (error: ErrorName | null, reason: string) =>
        this.#end(groupFailure(error ?? "UNKNOWN_MEMBER_ID", options.groupId, reason)),
    };
    this.#membership = new Membership(host, topics, listener);
    this.#membership.driver.start();
  }

  /** Starts a rebalance of a classic group, like Java's `enforceRebalance` (GM16). */
  requestRejoin(reason: string): void {
    this.#membership?.driver.rejoin(reason);
  }

  /**
   * Waits for records. Returns no batch at the timeout, and earlier if only a position or an end offset has changed.
   * Throws if there are no records and a partition cannot be read (CO9). A new poll ends the previous one.
   */
  async poll(options: PollOptions): Promise<ConsumerBatch<Bytes>[]> {
    const poll = ++this.#polls;
    const deadlineMs = performance.now() + options.timeoutMs;
    const isOnDemand = this.#options.prefetchBytes === 0;
    this.#changed.all();
    if (isOnDemand) this.#stopFetching();
    try {
      for (let isFirst = true; poll === this.#polls && options.signal?.aborted !== true; isFirst = false) {
        const nowMs = performance.now();
        const remainingMs = deadlineMs - nowMs;
        // Even a poll with a timeout of 0 waits once, so that a loop of them cannot block the event loop.
        const isExpired = remainingMs <= 0 && !isFirst;
        const batches = isOnDemand ? this.#pollOnDemand(options, isFirst, remainingMs) : this.pollBuffered(options);
        if (batches !== null) {
          if (batches.length > 0) return batches;
          this.#checkPartitions(isExpired);
          if (isExpired || this.#state.hasProgress) return [];
        }
        const waitMs = batches === null ? KEEP_ALIVE_MS : Math.min(remainingMs, this.#nextWakeMs(nowMs));
        await this.#changed.wait(waitMs, options.signal);
      }
      return [];
    } finally {
      this.keepAlive();
      if (poll === this.#polls) {
        this.#state.hasProgress = false;
        if (isOnDemand) this.#stopFetching();
      }
    }
  }

  /** The prefetched records, without waiting. */
  pollBuffered(limits: TakeLimits = {}): ConsumerBatch<Bytes>[] {
    if (this.#options.prefetchBytes === 0) return [];
    this.#startPoll();
    const batches = this.#take(limits);
    this.#prefetch();
    return batches;
  }

  /** One fetch for these partitions, in place of `poll`, for a caller with its own retry policy (CO18). */
  async fetchOnce(partitions: readonly TopicPartition[], terms: Omit<FetchTerms, "isolation">, signal: AbortSignal) {
    const { isolation } = this.#options;
    const states = partitions.map((partition) => this.#assigned(partition));
    for (const state of this.#state.all) state.isPaused = true;
    for (const state of states) Object.assign(state, { isPaused: false, retryAtMs: 0 });
    try {
      this.#startPoll();
      this.#fetcher.send(isolation, { isolation, ...terms });
      const sent = this.#fetcher.fetchCount;
      while (!signal.aborted && (this.#fetcher.awaitsResponse || (sent > 0 && this.#fetcher.fetchCount === sent))) {
        await this.#changed.wait(Infinity, signal);
        if (states.some(needsReset)) this.#fetcher.send(isolation, null);
      }
      if (this.#error !== null) throw this.#error.cause;
      const budget = { records: Infinity, bytes: Infinity, isUnused: true };
      return states.map((state) => ({ batch: state.take(budget), status: state.status }));
    } finally {
      this.#stopFetching();
    }
  }

  /** Ends the current poll without records. Cheaper than a signal for each poll. */
  wakeUp(): void {
    this.#polls++;
    this.#changed.all();
  }

  /** Resets the poll timeout without fetching, for an application that knows by other means that it is alive. */
  keepAlive(): void {
    this.#membership?.driver.poll();
  }

  /** Stops fetching and returning these partitions. Their buffered records are kept. */
  pause(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#assigned(partition).isPaused = true;
    this.#onChange();
  }

  resume(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#assigned(partition).isPaused = false;
    this.#onChange();
  }

  /** Discards the partition's buffered records. A named target is looked up by the next poll. */
  seek(partition: TopicPartition, target: number | SeekTarget): void {
    this.#assigned(partition).seek(typeof target === "number" ? { offset: target, epoch: -1 } : target);
    if (target === "committed") this.#mayNeedLookup = true;
    this.#changed.all();
  }

  /** Null if the partition is not assigned, or its position has not been looked up yet. */
  position(partition: TopicPartition): Position | null {
    return this.#state.get(partition)?.position ?? null;
  }

  /** All known positions. */
  positions(): TopicPosition[] {
    return this.#state.all.flatMap(({ topic, partition, position: next }) => (next ? { topic, partition, next } : []));
  }

  /** The assigned partitions, including those that are being revoked. */
  assignment(): PartitionStatus[] {
    return this.#state.all.map((state) => state.status);
  }

  /** The number of offsets after the positions, as far as the leaders have reported their end offsets. */
  lag(): number {
    const lags = this.#state.all.map(({ position, log }) => log && lagOf(position?.offset ?? null, log));
    return lags.reduce<number>((sum, lag) => sum + (lag ?? 0), 0);
  }

  /** Whether every position has reached the end offset that its leader last reported. */
  isCaughtUp(): boolean {
    return !this.#state.some(({ position, log }) => log === null || position!.offset < log.end);
  }

  /**
   * Looks up the group's offsets for partitions without a position now, instead of during the next poll. Returns false
   * if that has to be repeated, because of a rebalance or a pending transaction.
   */
  async loadPositions(): Promise<boolean> {
    const isLoaded = () => this.#state.all.every(({ step }) => step.kind !== "committed");
    if (isLoaded()) return true;
    await (this.#lookup ??= this.#lookUpStarts().finally(() => {
      this.#lookup = null;
      this.#onChange();
    }));
    return isLoaded();
  }

  /**
   * Commits offsets, by default all positions, and returns what was committed. Positions in a deleted topic are skipped
   * (CO14). A failure names the first partition that was rejected.
   */
  async commit(offsets: readonly (TopicPosition | OffsetToCommit)[] = this.positions()): Promise<OffsetToCommit[]> {
    const groupId = this.#groupId;
    const rows = offsets.flatMap((row): OffsetToCommit | [] => {
      if (!("next" in row)) return row;
      const { topic, partition, next, metadata = "" } = row;
      if (!isInTopic(next, this.#engine.topic(topic)?.topicId ?? "")) return [];
      return { topic, partition, offset: next.offset, leaderEpoch: next.epoch, metadata };
    });
    if (rows.length === 0) return this.#ended === null ? rows : fail(this.#ended);
    if (this.#membership === null) return alterOffsets(this.#engine, groupId, rows).then(() => rows);
    const result = await this.#membership.driver.commit(rows);
    if (result.ok) return rows;
    const { error, topic, partition, sideEffects } = result;
    const message = `cannot commit ${topic}-${partition} for group ${groupId}: ${errorInfo(error).message}`;
    return fail(groupFailure(error, groupId, message, { topic, partition, sideEffects }));
  }

  /** The group's offsets. Partitions without one are omitted. */
  committed(partitions: readonly TopicPartition[]): Promise<Committed[]> {
    return committedOffsets(this.#engine, this.#groupId, byTopic(partitions));
  }

  groupMetadata(): ConsumerGroupMetadata {
    const { memberId = "", generation = -1 } = this.#membership?.driver.member ?? {};
    return { groupId: this.#groupId, memberId, generation, instanceId: this.#options.instanceId ?? null };
  }

  /** The group's coordinator, if the member knows it. */
  get coordinator(): NodeId | null {
    return this.#membership?.driver.member.coordinator ?? null;
  }

  /** `isStable`: no rebalance is in progress. `assignor` is null before the first assignment. */
  groupState(): { readonly isStable: boolean; readonly canCommit: boolean; readonly assignor: string | null } {
    const { state, canCommit = false, protocol = null } = this.#membership?.driver.member ?? {};
    return { isStable: state === "stable", canCommit, assignor: protocol };
  }

  /**
   * Stops fetching and leaves the group. It neither commits nor calls `onRevoked`. Never rejects. With `isTemporary`,
   * a static member's partitions stay reserved for its instance id until its session expires (GM15).
   */
  async close(reason = "the consumer is closing", { isTemporary = false } = {}): Promise<void> {
    this.#polls++;
    const left = this.#membership?.driver.leave(reason, { isTemporary });
    this.#end(failureOf("INVALID_REQUEST", "the consumer is closed"));
    await left;
  }

  get #groupId(): string {
    return this.#options.groupId ?? fail(failureOf("INVALID_GROUP_ID", "the consumer has no groupId"));
  }

  #assigned(at: TopicPartition): PartitionState {
    const state = this.#state.get(at);
    invariant(state !== undefined, `${at.topic}-${at.partition} is not assigned to the consumer`);
    return state;
  }

  #take(limits: TakeLimits): ConsumerBatch<Bytes>[] {
    return this.#state.take(limits) as ConsumerBatch<Bytes>[];
  }

  #startPoll(): void {
    if (this.#ended !== null) fail(this.#ended);
    const error = this.#error;
    this.#error = null;
    if (error !== null) throw error.cause;
    this.keepAlive();
    this.#stopMetadata ??= this.#engine.onMetadata(() => {
      this.#fetcher.followMetadata();
      // A partition may have a new leader, so its backoff ends.
      for (const state of this.#state.all) if (state.lastError === "LEADER_NOT_AVAILABLE") state.retryAtMs = 0;
      this.#changed.all();
    });
    this.#mayNeedLookup &&= this.#needsLookup();
    if (this.#mayNeedLookup && !this.#isLookingUp) void this.#lookUpInBackground();
  }

  /** Returns null while it waits for leaders that respond at once, so that the result includes all of them (CO13). */
  #pollOnDemand(options: PollOptions, isFirst: boolean, remainingMs: number): ConsumerBatch<Bytes>[] | null {
    this.#startPoll();
    const { isolation = this.#options.isolation, maxRecords = Infinity } = options;
    const maxBytes = Math.max(FETCH_BYTES_MIN, options.maxBytes ?? this.#options.fetchMaxBytes);
    if (isFirst) for (const state of this.#state.all) state.retryAtMs = 0;
    else if (this.#fetcher.awaitsResponse) return null;
    const isDone = !isFirst && (remainingMs <= 0 || this.#state.hasBuffered());
    const terms = { isolation, maxWaitMs: isFirst ? 0 : remainingMs, maxBytes, maxRecords };
    this.#state.hasProgress = false;
    // A position that turned out to be out of range gets one attempt at its reset, even after the timeout.
    if (!isDone || this.#state.active.some(needsReset)) this.#fetcher.send(isolation, isDone ? null : terms);
    return this.#fetcher.awaitsResponse ? null : this.#take(options);
  }

  #prefetch(): void {
    const { isolation, prefetchBytes, fetchMaxBytes: maxBytes, fetchMaxWaitMs: maxWaitMs } = this.#options;
    if (prefetchBytes === 0 || this.#stopMetadata === null) return;
    // A new failure lets the buffer drain, so that busy partitions cannot keep it from being thrown.
    if (this.#state.hasNewFailure || this.#state.hasBuffered(prefetchBytes)) return;
    this.#fetcher.send(isolation, { isolation, maxWaitMs, maxBytes, maxRecords: Infinity });
  }

  /** Throws a partition's failure once the poll stops waiting for the other partitions (CO9). */
  #checkPartitions(isExpired: boolean): void {
    const { active, hasNewFailure } = this.#state;
    const failures = active.flatMap(({ failure }) => failure ?? []);
    const isDue = this.#options.prefetchBytes === 0 ? failures.length === active.length : hasNewFailure;
    this.#state.hasNewFailure = false;
    if (hasNewFailure) this.#prefetch();
    if (failures.length > 0 && (isExpired || isDue)) fail(failures[0]!);
  }

  /** The time until a waiting poll has work. `nowMs` predates the last send, so a delay that ended since counts. */
  #nextWakeMs(nowMs: number): number {
    let waitMs = this.#membership === null ? Infinity : KEEP_ALIVE_MS;
    for (const { retryAtMs } of this.#state.all) if (retryAtMs > nowMs) waitMs = Math.min(waitMs, retryAtMs - nowMs);
    return waitMs;
  }

  #needsLookup(): boolean {
    return this.#state.some((state) => state.step.kind === "committed" && state.isActive);
  }

  async #lookUpStarts(): Promise<void> {
    const starts = this.#starts ?? fail(failureOf("OFFSET_OUT_OF_RANGE", "a partition has no position; seek first"));
    do {
      const unknown = this.#state.all.filter(({ step }) => step.kind === "committed");
      const steps = new Map(unknown.map((state) => [state, state.step]));
      const positions = await starts.lookUp(unknown, async (rows) => this.#membership && this.commit(rows));
      if (positions === null) return;
      for (const { next, ...at } of positions) {
        const step = steps.get(this.#state.get(at)!);
        if (step !== undefined) this.#state.apply({ ...at, step }, { type: "start", position: next }, 0);
      }
    } while (this.#needsLookup());
  }

  async #lookUpInBackground(): Promise<void> {
    this.#isLookingUp = true;
    const isLoaded = await this.loadPositions().catch((error: unknown) => {
      if (!isRetriable(error)) this.#throwFromPoll(error);
    });
    if (isLoaded !== true) await sleep(LOOKUP_BACKOFF_MS);
    this.#isLookingUp = false;
    this.#changed.all();
  }

  #throwFromPoll(cause: unknown): void {
    this.#error ??= { cause };
    this.#changed.all();
  }

  #onChange(): void {
    this.#mayNeedLookup = true;
    this.#prefetch();
    this.#changed.all();
  }

  #stopFetching(): void {
    this.#stopMetadata?.();
    this.#stopMetadata = null;
    this.#fetcher.abort();
    for (const state of this.#state.all) state.discardBuffer();
  }

  #end(failure: Failure): void {
    this.#ended ??= failure;
    this.#stopFetching();
    this.#state.assign([]);
    this.#changed.all();
  }
}

function needsReset({ step, lastError }: PartitionState): boolean {
  return step.kind === "out-of-range" && lastError === null;
}
