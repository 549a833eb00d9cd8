/**
 * Fetch, versions 4 to 18, for consumers, followers and, on the metadata partition, controllers and observers.
 *
 * - Returns whole batches, starting with the one that contains the fetch offset, and at least one batch however large
 *   it is (KIP-74).
 * - Consumers read below the high watermark. With isolation level 1 they read below the last stable offset and also
 *   receive the aborted transactions in the returned range (KIP-98). Followers read up to the log end offset.
 * - A follower's fetch is its acknowledgement. Its progress is recorded once, on arrival, and only after the divergence
 *   check (as in KIP-595; KAFKA-13141).
 * - Waits until min.bytes are available, a size limit is reached or max.wait.ms has passed. Errors and divergence are
 *   returned immediately.
 * - A reader thread reads batches that are no longer in memory, while the request is parked.
 * - v7+: incremental sessions (KIP-227). v12+: diverging epochs. v13+: topic ids. v15+: replica epoch.
 * - v11+: with `replica.selector.class`, a consumer is redirected to a replica in its rack. A follower serves records
 *   below its own high watermark (KIP-392).
 * - Follower fetches on a client listener are rejected.
 */
import {
  alignedDeadlineMs,
  attachHolds,
  errorCode,
  isOffset,
  MemoryHolds,
  type NodeId,
  Offset,
  type Uuid,
  ZERO_UUID,
} from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";
import {
  ECHO_TAG,
  newFetchResponse,
  tagNumber,
  type FetchRequest,
  type FetchResponsePartitionData,
} from "@vitrine/protocol/types";
import { fetcherId, toSessionRequest, type FetchContext, type FetchSpec, type Partition } from "@vitrine/replication";
import type { RequestAccess } from "../authorization/request-access.ts";
import { skipCleared } from "../log/cleared-offsets.ts";
import { ECHO_WAIT_MS } from "../log/echoed-writes.ts";
import { isMetadataFetch } from "../quorum/metadata-topic.ts";
import { serveCopy } from "../repair/copy-range.ts";
import { readErrorFor } from "../repair/read-error.ts";
import { partitionLogKey } from "../replicas/partitions.ts";
import type { QuotaClient } from "../quotas/client-limits.ts";
import { isMetered, quotaClient as quotaClientOf } from "../quotas/request-meter.ts";
import { preferredReadReplica } from "../replicas/replica-selector.ts";
import type { ApiRequest, Reply, RequestContext } from "../ports.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import type { Reader } from "../write-stages/record-traces.ts";
import { ACLS_KEY, authorizeSlot, rejectFollowerFetch } from "./fetch-access.ts";
import { partitionDataOf, type ResponseFormat } from "./fetch-partition-data.ts";
import {
  type Found,
  NONE_ABORTED,
  readerOf,
  type Slot,
  recordFollowerProgress,
  recordFetched,
  recordFetcher,
} from "./fetch-slot.ts";
import { nodeEndpointsOf } from "./leader-hint.ts";

const READ_COMMITTED = 1;

export const fetch: Handler = (parts, request, from, reply) => {
  const body = request.body as FetchRequest;
  const replicaId = fetcherId(body);
  const access = parts.access.of(from.principal, request.apiKey);
  const isFromNode = from.listener === "peer" && access === null;
  if (isMetadataFetch(body)) {
    if (!isFromNode || !parts.quorum.onRequest(request.apiKey, body, reply as (body: unknown) => void)) reply("close");
    return;
  }
  if (replicaId >= 0 && !isFromNode) {
    reply(rejectFollowerFetch(body, access));
    return;
  }
  if (isFromNode && (serveCopy(parts.runtime, body, reply) || parts.purgeLimits.serve(body, reply))) return;
  let opening = toSessionRequest(body);
  if (replicaId >= 0 && parts.runtime.settings.readsFromNearest) opening = { ...opening, awaitsHighWatermark: true };
  const begun = parts.sessions.begin(opening, parts.runtime.nowMs, access?.principalText);
  if (!begun.ok) {
    reply(newFetchResponse({ errorCode: errorCode(begun.error) }));
    return;
  }
  const quotaClient = parts.quotas.isActive && isMetered(request, from) ? quotaClientOf(request, from) : null;
  const options = { request, from, context: begun.context, replicaId, quotaClient, access };
  const inProgress = new FetchInProgress(parts, options, reply);
  inProgress.start();
  recordFetcher(parts, request, from, inProgress.slots);
};

/**
 * How long a fetch waits for a disk read, even beyond max.wait.ms. Otherwise a client with a short wait could never
 * read old records.
 */
const COLD_READ_WAIT_MS = 5_000;

/** One fetch, from its arrival to its response. */
class FetchInProgress {
  readonly #parts: BrokerParts;
  readonly #request: FetchRequest;
  readonly #context: FetchContext;
  readonly #replicaId: number;
  /** Set if the response is written to a connection, which releases the batches' memory afterwards (L100). */
  readonly #holds: MemoryHolds | undefined;
  /** v11+ clients may read from followers. The cluster's own nodes always read from the leader. */
  readonly #supportsFollowerFetch: boolean;
  readonly #readsCommitted: boolean;
  /** Clients below v10 get UNSUPPORTED_COMPRESSION_TYPE for topics with `compression.type=zstd`. */
  readonly #cannotReadZstd: boolean;
  readonly #format: ResponseFormat;
  /** v16+ responses include the leaders' addresses. */
  readonly #includesEndpoints: boolean;
  readonly #listenerName: string | undefined;
  readonly #reply: Reply;
  /** In an incremental fetch, only partitions that have changed get a slot. */
  readonly #slots = new Map<FetchSpec, Slot>();
  readonly #maxBytes: number;
  /** The client whose quota is charged; null if no quota applies. */
  readonly #quotaClient: QuotaClient | null;
  readonly #reader: Reader | null;
  readonly #access: RequestAccess | null;
  /** Set if the reader's process echoes its own writes (B111). */
  readonly #echoId: number | null;
  /** Whether the last read reached a size limit or left readable records behind (B50). */
  #isFull = false;
  #hasResponded = false;

  constructor(
    parts: BrokerParts,
    options: {
      readonly request: ApiRequest;
      readonly from: RequestContext;
      readonly context: FetchContext;
      readonly replicaId: number;
      readonly quotaClient: QuotaClient | null;
      readonly access: RequestAccess | null;
    },
    reply: Reply,
  ) {
    const { apiVersion } = options.request;
    const isClient = options.from.listener === "client";
    this.#parts = parts;
    this.#request = options.request.body as FetchRequest;
    this.#reader = readerOf(parts, options.request, options.from);
    this.#access = options.access;
    this.#context = options.context;
    this.#replicaId = options.replicaId;
    this.#holds = options.from.takesPieces === true ? new MemoryHolds() : undefined;
    this.#supportsFollowerFetch = isClient && apiVersion >= 11;
    this.#readsCommitted = options.replicaId < 0 && this.#request.isolationLevel === READ_COMMITTED;
    this.#cannotReadZstd = isClient && apiVersion < 10;
    this.#format = {
      takesPieces: this.#holds !== undefined,
      readsCommitted: this.#readsCommitted,
      includesLeader: apiVersion < 0 || apiVersion >= 12,
    };
    this.#includesEndpoints = apiVersion < 0 || apiVersion >= 16;
    this.#listenerName = options.from.listenerName;
    this.#reply = reply;
    this.#echoId = options.replicaId < 0 ? tagNumber(this.#request, ECHO_TAG) : null;
    this.#quotaClient = options.quotaClient;
    // A response that exceeds the quota of all windows together would be throttled forever.
    const quotaBytes = this.#quotaClient === null ? Infinity : parts.quotas.maxFetchBytes(this.#quotaClient);
    this.#maxBytes = Math.min(this.#request.maxBytes, parts.runtime.settings.fetchMaxBytes, quotaBytes);
    this.#addChangedPartitions(true);
  }

  get slots(): Iterable<Slot> {
    return this.#slots.values();
  }

  start(): void {
    this.#read();
    const { nowMs, clock } = this.#parts.runtime;
    if (this.#canRespond() || (this.#request.maxWaitMs <= 0 && !this.#isReading())) {
      this.#respond();
      return;
    }
    const { changeKey } = this.#context;
    const keys = changeKey === null ? Array.from(this.#slots.values(), (slot) => slot.key) : [changeKey];
    if (this.#access !== null && changeKey === null) keys.push(ACLS_KEY);
    const waitMs = Math.max(0, this.#request.maxWaitMs);
    this.#park(keys, this.#replicaId < 0 ? nowMs + waitMs : alignedDeadlineMs(nowMs, waitMs, clock.originMs));
  }

  /** Waits until `maxWaitAtMs`, or for a bounded time longer if a disk read is pending. */
  #park(keys: readonly string[], maxWaitAtMs: number): void {
    const { runtime, purgatory } = this.#parts;
    const isReading = this.#isReading();
    const coldReadWaitMs = Math.min(COLD_READ_WAIT_MS, runtime.settings.sessionTimeoutMs / 2);
    const deadlineMs = isReading ? Math.max(maxWaitAtMs, runtime.nowMs + coldReadWaitMs) : maxWaitAtMs;
    const tryComplete = (nowMs: number, expired: boolean): boolean => {
      if (this.#hasResponded) return true;
      this.#addChangedPartitions(false);
      if (!expired && nowMs < maxWaitAtMs && this.#hasOnlyEchoes()) {
        if (maxWaitAtMs <= nowMs + ECHO_WAIT_MS) return false;
        this.#park(keys, nowMs + ECHO_WAIT_MS);
        return true;
      }
      this.#read();
      const isLate = nowMs >= maxWaitAtMs && !this.#isReading();
      if (expired || isLate || this.#context.isSuperseded || this.#canRespond()) {
        this.#respond();
        return true;
      }
      if (isReading === this.#isReading()) return false;
      // A disk read has started or finished, which changes the deadline.
      this.#park(keys, maxWaitAtMs);
      return true;
    };
    purgatory.park({ deadlineMs, keys, tryComplete }, runtime.nowMs);
  }

  /** Whether there are records to return, and the reader gets all of them from its own process. */
  #hasOnlyEchoes(): boolean {
    if (this.#echoId === null) return false;
    let hasRecords = false;
    for (const slot of this.#slots.values()) {
      if (this.#access !== null) authorizeSlot(this.#access, slot);
      const end = this.#readableEnd(slot);
      if (end === null) return false;
      if (end <= slot.spec.fetchOffset) continue;
      if (!this.#parts.echoed.covers(slot.partition!, this.#echoId, slot.spec.fetchOffset, end)) return false;
      hasRecords = true;
    }
    return hasRecords;
  }

  #addChangedPartitions(isArrival: boolean): void {
    for (const spec of this.#context.partitions)
      if (!this.#slots.has(spec)) this.#slots.set(spec, this.#slotFor(spec, isArrival));
  }

  /** Records a follower's progress only on arrival, because it cannot change while the request waits. */
  #slotFor(spec: FetchSpec, isArrival: boolean): Slot {
    const { partitions, runtime, writeStages } = this.#parts;
    const image = this.#parts.image();
    const topic =
      spec.topicId !== ZERO_UUID ? image.topicsById.get(spec.topicId) : image.topicsByName.get(spec.topicName);
    const topicId = topic?.id ?? spec.topicId;
    if (isArrival) partitions.applyNow(topicId, spec.partitionIndex);
    const partition = topic ? (partitions.get(topic.id, spec.partitionIndex) ?? null) : null;
    const slot: Slot = {
      spec,
      topicId,
      topicName: topic?.name ?? spec.topicName,
      partition,
      key: partition?.log.descriptor.key ?? partitionLogKey(topicId, spec.partitionIndex),
      replica: this.#replicaId >= 0,
      redirect: null,
      error: "NONE",
      diverging: null,
      cold: null,
      reading: false,
      batches: [],
      hasUnread: false,
      aborted: NONE_ABORTED,
    };
    this.#context.watch(spec, slot.key);
    if (!topic) slot.error = spec.topicId !== ZERO_UUID ? "UNKNOWN_TOPIC_ID" : "UNKNOWN_TOPIC_OR_PARTITION";
    else if (!partition)
      slot.error = topic.partitions.has(spec.partitionIndex) ? "NOT_LEADER_OR_FOLLOWER" : "UNKNOWN_TOPIC_OR_PARTITION";
    else if (this.#cannotReadZstd && partitions.topicConfig(topic.name).compressionType === "zstd")
      slot.error = "UNSUPPORTED_COMPRESSION_TYPE";
    else if (!isOffset(spec.fetchOffset)) slot.error = "OFFSET_OUT_OF_RANGE";
    else if (!slot.replica) slot.redirect = this.#redirectOf(partition, spec);
    else if (isArrival) {
      const follower = { replicaId: this.#replicaId, brokerEpoch: this.#request.replicaState.replicaEpoch };
      const hasChanged = recordFollowerProgress(slot, partition, follower, runtime.nowMs);
      if (slot.error === "NONE" && slot.diverging === null)
        writeStages.reported(partition, this.#replicaId, spec.durableEndOffset ?? spec.fetchOffset);
      // Wakes DeleteRecords and the console. It comes last: a trace reports the commit before the high watermark (W4).
      if (hasChanged) runtime.touchProgress(slot.key);
    }
    return slot;
  }

  #redirectOf(partition: Partition, { fetchOffset, currentLeaderEpoch }: FetchSpec): NodeId | null {
    const { runtime } = this.#parts;
    if (
      !runtime.settings.readsFromNearest ||
      !this.#supportsFollowerFetch ||
      partition.checkLeaderEpoch(currentLeaderEpoch)
    )
      return null;
    const { rackId } = this.#request;
    return preferredReadReplica(this.#parts.image(), partition, {
      rackId,
      fetchOffset,
      nowMs: runtime.nowMs,
      listenerName: this.#listenerName,
    });
  }

  /** Fills the slots from memory, and starts disk reads for the rest. */
  #read(): void {
    // A follower's progress report requests no records.
    if (this.#replicaId >= 0 && this.#request.maxBytes === 0) return;
    let left = this.#maxBytes;
    let first = true;
    this.#isFull = false;
    for (const slot of this.#slots.values()) {
      slot.batches = [];
      if (this.#access !== null) authorizeSlot(this.#access, slot);
      const readableEnd = this.#readableEnd(slot);
      slot.hasUnread = readableEnd !== null && this.#startOf(slot) < readableEnd;
      if (readableEnd === null || slot.diverging || slot.redirect !== null) continue;
      if (left <= 0 && !first) continue;
      if (slot.replica && this.#isReplicaThrottled(slot.partition)) continue;
      const maxBytes = Math.min(slot.spec.maxBytes, Math.max(left, 1));
      const found = slot.cold ?? this.#readTail(slot, readableEnd, maxBytes);
      if (!found) {
        // Reserve space for the pending read, so that the disk reads together do not exceed the response limit.
        if (slot.reading) left -= maxBytes;
        continue;
      }
      const read = found.batches;
      let sizeBytes = 0;
      for (const batch of read) sizeBytes += batch.bytes.byteLength;
      const last = read.at(-1);
      if (last && (sizeBytes >= maxBytes || last.meta.lastOffset + 1 < readableEnd)) this.#isFull = true;
      // Only the first batch of the response may exceed the limit (KIP-74).
      if (!first && sizeBytes > maxBytes) continue;
      slot.batches = read;
      slot.aborted = found.aborted ?? NONE_ABORTED;
      if (sizeBytes > 0) first = false;
      left -= sizeBytes;
    }
  }

  /** Whether the follower is out of sync and the replication quota is exceeded (KIP-73). */
  #isReplicaThrottled(partition: Partition | null): boolean {
    const { partitions, runtime } = this.#parts;
    return partition !== null && partitions.throttle.shouldThrottle(partition, this.#replicaId, runtime.nowMs);
  }

  /** The exclusive end of the readable offsets; null if the slot has an error or the consumer's log diverges. */
  #readableEnd(slot: Slot): Offset | null {
    if (slot.error !== "NONE" || !slot.partition) return null;
    const { partition, spec } = slot;
    if (slot.replica) {
      const error = partition.checkLeaderEpoch(spec.currentLeaderEpoch);
      if (error) slot.error = error;
      return error ? null : partition.log.logEndOffset;
    }
    const fetchOffset = this.#startOf(slot);
    const check = partition.onConsumerFetch({
      fetchOffset,
      lastFetchedEpoch: fetchOffset === spec.fetchOffset ? spec.lastFetchedEpoch : -1,
      currentLeaderEpoch: spec.currentLeaderEpoch,
      fromFollower: this.#supportsFollowerFetch,
      readsCommitted: this.#readsCommitted,
    });
    if (check.kind === "error") slot.error = check.error;
    else if (check.kind === "diverging") slot.diverging = check.diverging;
    return check.kind === "ok" ? check.readableEnd : null;
  }

  #startOf({ replica, partition, spec }: Slot): Offset {
    return Offset(replica ? spec.fetchOffset : skipCleared(this.#parts, partition!, spec.fetchOffset));
  }

  #readTail(slot: Slot, upTo: Offset, maxBytes: number): Found | null {
    if (slot.reading) return null;
    const { log } = slot.partition!;
    const from = this.#startOf(slot);
    const spec = { from, upTo, maxBytes, includesAborted: this.#readsCommitted, holds: this.#holds };
    const read = log.readTail(spec);
    switch (read.kind) {
      case "batches":
        return read;
      case "out-of-range":
        slot.error = "OFFSET_OUT_OF_RANGE";
        return null;
      case "cold":
        slot.reading = true;
        this.#parts.runtime.readCold(log, spec, (result) => {
          slot.reading = false;
          if (result.ok) slot.cold = result;
          else if (this.#startOf(slot) === from) slot.error = readErrorFor(slot.partition!, result.error);
          this.#parts.runtime.touch(slot.key);
        });
        return null;
    }
  }

  #isReading(): boolean {
    for (const slot of this.#slots.values()) if (slot.reading) return true;
    return false;
  }

  #isHighWatermarkDue(): boolean {
    for (const { spec, partition } of this.#slots.values())
      if (partition && this.#context.isHighWatermarkDue(spec, partition.log.highWatermark)) return true;
    return false;
  }

  #canRespond(): boolean {
    let bytes = 0;
    for (const slot of this.#slots.values()) {
      if (slot.error !== "NONE" || slot.diverging || slot.redirect !== null) return true;
      // A clear waits until the followers have the new log start offset.
      const start = slot.replica && !slot.hasUnread ? slot.spec.logStartOffset : -1;
      if (start >= 0 && skipCleared(this.#parts, slot.partition!, start) > start) return true;
      for (const batch of slot.batches) bytes += batch.bytes.byteLength;
    }
    if (this.#context.isEmpty) return true;
    // Responding now would discard the pending read. A busy partition could then starve a lagging one, and an empty
    // response would suggest that no records exist.
    if (this.#isReading()) return false;
    if (this.#parts.runtime.settings.readsFromNearest && this.#isHighWatermarkDue()) return true;
    if (this.#isFull) return true;
    // Never wait for more bytes than a response can hold.
    const minBytes = Math.min(this.#request.minBytes, this.#maxBytes);
    return bytes >= minBytes && (bytes > 0 || minBytes <= 0);
  }

  #respond(): void {
    this.#hasResponded = true;
    if (this.#respondIfThrottled()) return;
    const { traffic } = this.#parts;
    let leaders: Set<number> | null = null;
    const current: Slot[] = [];
    for (const slot of this.#slots.values()) if (this.#context.isCurrentSpec(slot.spec)) current.push(slot);
    const { sessionId, results } = this.#context.filterResponse(current, (slot) => ({
      topicId: slot.spec.topicId,
      topicName: slot.spec.topicName,
      partitionIndex: slot.spec.partitionIndex,
      isError: slot.error !== "NONE",
      isDiverging: slot.diverging !== null,
      isRedirected: slot.redirect !== null,
      hasRecords: slot.batches.length > 0,
      hasUnread: slot.hasUnread,
      highWatermark: slot.partition?.log.highWatermark ?? -1,
      logStartOffset: slot.partition?.log.logStartOffset ?? -1,
    }));
    const topics = new Map<string, { topic: string; topicId: Uuid; partitions: FetchResponsePartitionData[] }>();
    for (const slot of results) {
      const name = slot.spec.topicName || slot.spec.topicId;
      let topic = topics.get(name);
      if (!topic)
        topics.set(name, (topic = { topic: slot.spec.topicName, topicId: slot.spec.topicId, partitions: [] }));
      const data = partitionDataOf(slot, this.#format, this.#parts.image());
      topic.partitions.push(data);
      if (data.currentLeader.leaderId >= 0) (leaders ??= new Set()).add(data.currentLeader.leaderId);
      let bytes = 0;
      for (const batch of slot.batches) bytes += batch.bytes.byteLength;
      if (slot.replica) {
        traffic.replicationBytesOut += bytes;
        if (slot.partition) this.#recordReplicaFetch(slot.partition, slot.batches, bytes);
      } else if (bytes > 0 && this.#reader !== null)
        recordFetched(this.#parts, slot, bytes, this.#reader, this.#request.rackId);
    }
    const nodeEndpoints =
      leaders && this.#includesEndpoints ? nodeEndpointsOf(this.#parts.image(), leaders, this.#listenerName) : [];
    const response = newFetchResponse({ sessionId, responses: [...topics.values()], nodeEndpoints });
    if (this.#holds) attachHolds(response, this.#holds);
    this.#reply(response);
  }

  #recordReplicaFetch(partition: Partition, batches: readonly Batch[], bytes: number): void {
    const { partitions, runtime, writeStages } = this.#parts;
    partitions.throttle.recordSent(partition, bytes, runtime.nowMs);
    const last = batches.at(-1);
    if (last) writeStages.sent(partition, this.#replicaId, last.meta.lastOffset + 1);
  }

  /**
   * If the client exceeds its quota, sends an empty response with the throttle time and returns true. The withheld
   * bytes are not charged (KIP-219).
   */
  #respondIfThrottled(): boolean {
    const { quotas, runtime } = this.#parts;
    if (this.#quotaClient === null) return false;
    let bytes = 0;
    for (const { batches } of this.#slots.values()) for (const batch of batches) bytes += batch.bytes.byteLength;
    const throttleTimeMs = quotas.consume(this.#quotaClient, bytes, runtime.nowMs);
    if (throttleTimeMs === 0) return false;
    this.#holds?.release();
    this.#reply(newFetchResponse({ throttleTimeMs, sessionId: this.#context.throttledSessionId }));
    return true;
  }
}
