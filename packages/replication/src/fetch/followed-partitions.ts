/** The partitions of one fetch plan: which have changed, which are paused, and which are in the leader's session. */
import { keptYoung } from "@vitrine/core";
import type { Partition } from "../partition.ts";
import type { FollowerFetchPosition } from "../types.ts";
import { type PlannedPartition, type PartitionKey, plannedPartition, samePosition } from "./planned-fetch.ts";
import type { UnstoredFetches } from "./unstored-fetches.ts";

/** Maximum partitions per request. Thousands at once, as after a restart, would block the leader for seconds. */
const PARTITIONS_MAX = 1_000;
/**
 * Maximum partitions that join the session per request. Partitions already in the session, which may have pending
 * writes, do not queue behind the remainder.
 */
const JOINING_MAX = 250;

export interface Entry {
  readonly partition: Partition;
  /** The current retry backoff; 0 after a successful fetch. */
  backoffMs: number;
  /** The partition is paused until this time; 0 if it is not paused. */
  notBeforeMs: number;
  /** The fetch position stored in the leader's session; null if the partition is not in the session. */
  sessionPosition: FollowerFetchPosition | null;
  /** The id of the request that sent that position. */
  sentInRequestId: number;
}

type PartitionName = Pick<PlannedPartition, "topicId" | "topicName" | "partitionIndex">;

/** Throttles replicas that are catching up (KIP-73). The broker owns it, because all its fetches share one rate. */
export interface FollowerThrottle {
  /** Whether any throttle is configured. */
  readonly isActive: boolean;
  /** Milliseconds until the partition may be fetched again; 0 = now. */
  pauseMs(partition: Partition, nowMs: number): number;
  /** Records the bytes received for a partition. */
  recordFetched(partition: Partition, bytes: number, nowMs: number): void;
}

export class FollowedPartitions {
  readonly #unstored: UnstoredFetches;
  readonly #entries = new Map<PartitionKey, Entry>();
  /** Partitions whose position may differ from the one in the leader's session. */
  #changed = new Set<Entry>();
  readonly #paused = new Set<Entry>();
  /** When the earliest pause ends. */
  #pauseEndsMs = Infinity;
  /** Partitions that the next request removes from the session, unless it adds them again. */
  readonly #forgotten = new Map<PartitionKey, PartitionName>();

  constructor(unstored: UnstoredFetches) {
    this.#unstored = unstored;
  }

  get size(): number {
    return this.#entries.size;
  }

  get changedCount(): number {
    return this.#changed.size;
  }

  get pausedCount(): number {
    return this.#paused.size;
  }

  get pauseEndsMs(): number {
    return this.#pauseEndsMs;
  }

  get(key: PartitionKey): Entry | undefined {
    return this.#entries.get(key);
  }

  add(partition: Partition): void {
    this.remove(partition);
    this.#unstored.appended(partition);
    const { key } = partition;
    const entry = { partition, backoffMs: 0, notBeforeMs: 0, sessionPosition: null, sentInRequestId: 0 };
    this.#entries.set(key, entry);
    this.#changed.add(entry);
  }

  remove(partition: Partition): void {
    this.#unstored.remove(partition);
    const { key } = partition;
    const entry = this.#entries.get(key);
    if (!entry) return;
    this.#entries.delete(key);
    this.#changed.delete(entry);
    this.#paused.delete(entry);
    this.leaveSession(entry);
  }

  onCommitted(partition: Partition): void {
    this.#unstored.committed(partition);
    const entry = this.#entries.get(partition.key);
    if (entry && entry.notBeforeMs === 0) this.#changed.add(entry);
  }

  markChanged(entry: Entry): void {
    this.#changed.add(entry);
  }

  pause(entry: Entry, untilMs: number): void {
    entry.notBeforeMs = untilMs;
    this.#paused.add(entry);
    this.#pauseEndsMs = Math.min(this.#pauseEndsMs, untilMs);
    this.#changed.delete(entry);
    this.#unstored.reported(entry.partition);
    this.leaveSession(entry);
  }

  leaveSession(entry: Entry): void {
    if (entry.sessionPosition) this.#forgotten.set(entry.partition.key, nameOf(entry.partition));
    entry.sessionPosition = null;
  }

  /** Partitions whose pause has expired rejoin the session like new ones. Returns whether there are any. */
  endPauses(nowMs: number): boolean {
    if (nowMs < this.#pauseEndsMs) return false;
    const pausedBefore = this.#paused.size;
    this.#pauseEndsMs = Infinity;
    for (const entry of this.#paused) {
      if (entry.notBeforeMs > nowMs) {
        this.#pauseEndsMs = Math.min(this.#pauseEndsMs, entry.notBeforeMs);
        continue;
      }
      entry.notBeforeMs = 0;
      this.#paused.delete(entry);
      this.#changed.add(entry);
    }
    return this.#paused.size < pausedBefore;
  }

  /** Pauses throttled partitions, with the same mechanism as the error backoff. */
  pauseThrottled(throttle: FollowerThrottle | null, nowMs: number): void {
    if (!throttle?.isActive) return;
    for (const entry of this.#entries.values()) {
      const pauseMs = entry.notBeforeMs === 0 ? throttle.pauseMs(entry.partition, nowMs) : 0;
      if (pauseMs > 0) this.pause(entry, nowMs + pauseMs);
    }
  }

  /** The partitions that a request lists. Those that do not fit stay marked as changed. */
  takeChanged(requestId: number, isSessionless: boolean, maxBytes: number): PlannedPartition[] {
    const partitions: PlannedPartition[] = [];
    // Without a session, every request must list all partitions.
    const partitionsMax = isSessionless ? Infinity : PARTITIONS_MAX;
    let joiningLeft = isSessionless ? Infinity : JOINING_MAX;
    for (const entry of this.#changed) {
      if (partitions.length === partitionsMax) break;
      if (entry.sessionPosition === null && joiningLeft-- <= 0) continue;
      this.#changed.delete(entry);
      const { partition, sessionPosition } = entry;
      const position = partition.nextFetch();
      if (!position) continue;
      this.#unstored.reported(partition);
      entry.sessionPosition = position;
      this.#forgotten.delete(partition.key);
      if (sessionPosition && samePosition(sessionPosition, position)) continue;
      entry.sentInRequestId = requestId;
      partitions.push(plannedPartition(partition, position, maxBytes));
    }
    this.#changed = keptYoung(this.#changed);
    return partitions;
  }

  takeForgotten(): PartitionName[] {
    const forgotten = this.#forgotten.size > 0 ? [...this.#forgotten.values()] : [];
    if (forgotten.length > 0) this.#forgotten.clear();
    return forgotten;
  }

  /** Marks all unpaused partitions as changed, so that the new session includes them. */
  resetSession(): void {
    this.#forgotten.clear();
    for (const entry of this.#entries.values()) {
      entry.sessionPosition = null;
      if (entry.notBeforeMs === 0) this.#changed.add(entry);
    }
  }
}

function nameOf({ topicId, topicName, index }: Partition): PartitionName {
  return { topicId, topicName, partitionIndex: index };
}
