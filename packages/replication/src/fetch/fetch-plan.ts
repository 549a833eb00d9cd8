/**
 * Plans a follower's fetches from one leader broker. One request is in flight, covering all partitions that we follow
 * from that broker in an incremental fetch session (KIP-227). Only changed partitions are visited, so idle ones cost
 * nothing.
 *
 * After a large response, the next fetch is sent immediately. After a small or empty one, if the local disk is still
 * busy, it is sent when the disk commits, so that it carries the new durable ends. When idle, the fetch waits at the
 * leader. While the disk is slow, a fetch always waits at the leader, so that new records join the next commit rather
 * than the one after it; durable ends are then reported in separate requests. When partitions are added, a new request
 * on another connection overtakes the waiting one, because a new leader cannot commit anything before our first fetch.
 */
import type { NodeId } from "@vitrine/core";
import type { DiskLatency } from "../disk-latency.ts";
import type { Partition } from "../partition.ts";
import type { ReplicationSettings } from "../settings.ts";
import type { FetchedData } from "../types.ts";
import { FollowedPartitions, type FollowerThrottle } from "./followed-partitions.ts";
import { type PlannedPartition, type PlannedFetch, type PartitionKey, plannedPartition } from "./planned-fetch.ts";
import { UnstoredFetches } from "./unstored-fetches.ts";

const BACKOFF_MIN_MS = 20;
/**
 * After a response of this size the leader may have more data, so the next fetch does not wait for the local disk.
 * After a smaller one, fetching ahead would usually return nothing and need a second fetch to report the durable end
 * offset, which nearly doubles the number of fetches for small writes.
 */
const FETCH_AHEAD_BYTES = 16_384;
const SESSION_EPOCH_LAST = 0x7fff_ffff;

interface InFlight {
  readonly requestId: number;
  readonly full: boolean;
  /** The leader may park the request until this time; 0 if it responds immediately. */
  readonly parkedUntilMs: number;
}

/** The response to one request. */
export interface PlannedFetchResponse {
  /** The top-level error. */
  readonly error: FetchedData["error"];
  readonly sessionId: number;
  readonly partitions: readonly (FetchedData & { readonly key: PartitionKey })[];
}

export class FetchPlan {
  readonly leader: NodeId;
  readonly #settings: ReplicationSettings;
  readonly #disk: DiskLatency;
  readonly #throttle: FollowerThrottle | null;
  readonly #unstored = new UnstoredFetches();
  readonly #partitions = new FollowedPartitions(this.#unstored);
  #sessionId = 0;
  /** The session epoch of the next request. */
  #sessionEpoch = 0;
  /** The next request is a full fetch. It carries the old session id, so that the leader can close that session. */
  #needsFullFetch = true;
  /** The leader's session cache is full, so every request is a full fetch and may be parked. */
  #isSessionless = false;
  #inFlight: InFlight | null = null;
  /** The request that the in-flight one has overtaken. The leader completes it, and its response is still applied. */
  #overtakenId: number | null = null;
  #requestIds = 0;
  #backoffMs = 0;
  #notBeforeMs = 0;
  /** Send the next fetch without waiting for the disk, for example after a large response or added partitions. */
  #eager = true;
  #hasNewPartitions = false;
  /** The in-flight request that only reports durable end offsets. There is at most one. */
  #reportId: number | null = null;

  constructor(
    leader: NodeId,
    settings: ReplicationSettings,
    disk: DiskLatency,
    throttle: FollowerThrottle | null = null,
  ) {
    this.leader = leader;
    this.#disk = disk;
    this.#settings = settings;
    this.#throttle = throttle;
  }

  get size(): number {
    return this.#partitions.size;
  }

  /** The partitions that the next request visits, which are those that changed. */
  get changedCount(): number {
    return this.#partitions.changedCount;
  }

  /** Adds a partition, or resets it for a new leader epoch and clears the old epoch's errors. */
  add(partition: Partition): void {
    this.#partitions.add(partition);
    // New metadata confirms this leader, so cancel any backoff.
    this.#backoffMs = 0;
    this.#notBeforeMs = 0;
    this.#eager = true;
    this.#hasNewPartitions = true;
  }

  remove(partition: Partition): void {
    this.#partitions.remove(partition);
  }

  /** This partition's durable end advanced. */
  onCommitted(partition: Partition): void {
    this.#partitions.onCommitted(partition);
  }

  /** Returns the next request, or null if none is due. */
  next(nowMs: number): PlannedFetch | null {
    if (nowMs < this.#notBeforeMs) return null;
    this.#notBeforeMs = 0;
    if (this.#partitions.endPauses(nowMs)) this.#hasNewPartitions = true;
    if (this.#inFlight) {
      if (this.#inFlight.parkedUntilMs === 0) return null;
      if (!this.#hasNewPartitions || this.#overtakenId !== null) return this.#buildDurableReport();
      if (this.#inFlight.full) this.#needsFullFetch = true;
      else this.#overtakenId = this.#inFlight.requestId;
      this.#inFlight = null;
    }
    this.#partitions.pauseThrottled(this.#throttle, nowMs);
    if (this.#partitions.size === this.#partitions.pausedCount) return null;
    if (this.#disk.isSlow || this.#unstored.isAllStored()) return this.#buildRequest(this.#waitMs(nowMs), nowMs);
    return this.#eager || this.#unstored.unreported.size > 0 ? this.#buildRequest(0, nowMs) : null;
  }

  /** Handles the response to the request with this id. Responses to abandoned requests are dropped. */
  onResponse(
    requestId: number,
    response: PlannedFetchResponse,
    verifyCrc: (batch: Uint8Array) => boolean,
    nowMs: number,
  ): void {
    if (requestId === this.#reportId) this.#reportId = null;
    const isOvertaken = requestId === this.#overtakenId;
    if (isOvertaken) this.#overtakenId = null;
    const inFlight = this.#inFlight;
    if (!isOvertaken && inFlight?.requestId !== requestId) return;
    if (!isOvertaken) this.#inFlight = null;
    if (response.error !== "NONE") {
      // The overtaking request gets the same error, which is handled then.
      if (isOvertaken) return;
      this.#needsFullFetch = true;
      // After a session error, a full fetch can succeed immediately. Other errors need a backoff.
      if (!isSessionError(response.error)) this.#pause(nowMs);
      this.#eager = true;
      return;
    }
    this.#backoffMs = 0;
    if (inFlight?.full && !isOvertaken) {
      this.#sessionId = response.sessionId;
      this.#sessionEpoch = 1;
      this.#isSessionless = response.sessionId === 0;
      if (this.#isSessionless) this.#needsFullFetch = true;
    }
    for (const data of response.partitions) this.#applyPartitionData(data, requestId, verifyCrc, nowMs);
  }

  /** Handles a request that got no response, because the connection failed or the request timed out. */
  onFailure(requestId: number, nowMs: number): void {
    if (requestId === this.#reportId) this.#reportId = null;
    // An incremental session does not repeat the contents of a lost response, so the session must be restarted.
    if (requestId !== this.#overtakenId && requestId !== this.#inFlight?.requestId) return;
    this.#overtakenId = null;
    this.#inFlight = null;
    this.#needsFullFetch = true;
    this.#pause(nowMs);
    this.#eager = true;
  }

  get nextDeadlineMs(): number | null {
    if (this.#partitions.size === 0) return null;
    const pauseEndsMs = this.#partitions.pausedCount > 0 ? this.#partitions.pauseEndsMs : null;
    // Overtake the parked request only if a pause ends before the leader would respond anyway.
    if (this.#inFlight) return (pauseEndsMs ?? Infinity) + 1 < this.#inFlight.parkedUntilMs ? pauseEndsMs : null;
    if (this.#notBeforeMs === 0) return pauseEndsMs;
    return this.#partitions.size > this.#partitions.pausedCount
      ? this.#notBeforeMs
      : Math.max(this.#notBeforeMs, pauseEndsMs ?? this.#notBeforeMs);
  }

  #applyPartitionData(
    data: PlannedFetchResponse["partitions"][number],
    requestId: number,
    verifyCrc: (batch: Uint8Array) => boolean,
    nowMs: number,
  ): void {
    const entry = this.#partitions.get(data.key);
    // A later request has changed this partition's position and will get its own response.
    if (!entry?.sessionPosition || entry.sentInRequestId > requestId) return;
    if (this.#throttle?.isActive) this.#throttle.recordFetched(entry.partition, data.records?.byteLength ?? 0, nowMs);
    const outcome = entry.partition.onFetchResponse(data, entry.sessionPosition, verifyCrc);
    this.#partitions.markChanged(entry);
    switch (outcome.kind) {
      case "applied":
        entry.backoffMs = 0;
        this.#unstored.appended(entry.partition);
        if (outcome.advanced && (data.records?.byteLength ?? 0) >= FETCH_AHEAD_BYTES) this.#eager = true;
        return;
      case "truncated":
        this.#eager = true;
        return;
      case "retry":
        entry.backoffMs = nextBackoff(entry.backoffMs, this.#settings);
        this.#partitions.pause(entry, nowMs + entry.backoffMs);
        return;
      case "failed":
        this.remove(entry.partition);
        return;
      case "stale":
        // The high watermark and log start offset were ignored. Rejoining the session makes the leader resend them.
        this.#partitions.leaveSession(entry);
        return;
    }
  }

  #buildRequest(maxWaitMs: number, nowMs: number): PlannedFetch {
    const full = this.#needsFullFetch;
    if (full) this.#resetSession();
    const requestId = ++this.#requestIds;
    const partitions = this.#partitions.takeChanged(
      requestId,
      this.#isSessionless,
      this.#settings.replicaFetchMaxBytes,
    );
    const isPartial = this.#partitions.changedCount > 0;
    const forgotten = this.#partitions.takeForgotten();
    this.#eager = isPartial;
    this.#hasNewPartitions = false;
    const sessionEpoch = this.#sessionEpoch;
    this.#sessionEpoch = sessionEpoch === SESSION_EPOCH_LAST ? 1 : sessionEpoch + 1;
    // The request that opens a session is not parked, because adding partitions incrementally needs the session id.
    const waitMs = isPartial || (full && !this.#isSessionless) ? 0 : maxWaitMs;
    this.#inFlight = { requestId, full, parkedUntilMs: waitMs > 0 ? nowMs + waitMs : 0 };
    return {
      leader: this.leader,
      requestId,
      maxWaitMs: waitMs,
      minBytes: 1,
      maxBytes: this.#settings.replicaFetchResponseMaxBytes,
      sessionId: this.#sessionId,
      sessionEpoch,
      partitions,
      forgotten,
    };
  }

  #resetSession(): void {
    this.#needsFullFetch = false;
    this.#sessionEpoch = 0;
    this.#overtakenId = null;
    this.#partitions.resetSession();
  }

  /** Caps the wait at the end of the earliest pause, so that idle partitions do not delay a retry. */
  #waitMs(nowMs: number): number {
    return Math.max(1, Math.ceil(Math.min(this.#settings.replicaFetchWaitMaxMs, this.#partitions.pauseEndsMs - nowMs)));
  }

  /**
   * Builds a request that only reports durable end offsets, for use while the regular fetch is parked at the leader. It
   * is sessionless, so that it does not supersede the parked fetch.
   */
  #buildDurableReport(): PlannedFetch | null {
    const { unreported } = this.#unstored;
    if (unreported.size === 0 || this.#reportId !== null) return null;
    const partitions: PlannedPartition[] = [];
    for (const partition of unreported) {
      const position = partition.fetchPosition();
      if (position) partitions.push(plannedPartition(partition, position, 0));
      this.#unstored.reported(partition);
    }
    this.#reportId = ++this.#requestIds;
    const { leader } = this;
    const noData = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, sessionId: 0, sessionEpoch: -1, forgotten: [] };
    return { leader, requestId: this.#reportId, partitions, ...noData };
  }

  #pause(nowMs: number): void {
    this.#backoffMs = nextBackoff(this.#backoffMs, this.#settings);
    this.#notBeforeMs = nowMs + this.#backoffMs;
  }
}

/** Exponential backoff up to the configured maximum. It starts low, because a metadata update resolves most errors. */
function nextBackoff(backoffMs: number, settings: ReplicationSettings): number {
  return Math.min(settings.replicaFetchBackoffMs, backoffMs === 0 ? BACKOFF_MIN_MS : backoffMs * 2);
}

function isSessionError(error: FetchedData["error"]): boolean {
  return (
    error === "FETCH_SESSION_ID_NOT_FOUND" ||
    error === "INVALID_FETCH_SESSION_EPOCH" ||
    error === "FETCH_SESSION_TOPIC_ID_ERROR"
  );
}
