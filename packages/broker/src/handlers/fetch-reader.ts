/** Reads the partitions of one fetch request, and decides whether that is enough for a response. */
import { isOffset, MemoryHolds, type NodeId, Offset, ZERO_UUID } from "@vitrine/core";
import { ECHO_TAG, tagNumber, type FetchRequest } from "@vitrine/protocol/types";
import type { FetchContext, FetchSpec, Partition } from "@vitrine/replication";
import type { RequestAccess } from "../authorization/request-access.ts";
import { skipCleared } from "../log/cleared-offsets.ts";
import { readErrorFor } from "../repair/read-error.ts";
import { partitionLogKey } from "../replicas/partitions.ts";
import type { QuotaClient } from "../quotas/client-limits.ts";
import { preferredReadReplica } from "../replicas/replica-selector.ts";
import type { ApiRequest, RequestContext } from "../ports.ts";
import type { BrokerParts } from "../requests/request.ts";
import { authorizeSlot } from "./fetch-access.ts";
import { type Found, NONE_ABORTED, type Slot, recordFollowerProgress } from "./fetch-slot.ts";

const READ_COMMITTED = 1;

export interface FetchOptions {
  readonly request: ApiRequest;
  readonly from: RequestContext;
  readonly context: FetchContext;
  readonly replicaId: number;
  readonly quotaClient: QuotaClient | null;
  readonly access: RequestAccess | null;
}

export class FetchReader {
  /** In an incremental fetch, only partitions that have changed get a slot. */
  readonly slots = new Map<FetchSpec, Slot>();
  /** Set if the response is written to a connection, which releases the batches' memory afterwards (L100). */
  readonly holds: MemoryHolds | undefined;
  readonly readsCommitted: boolean;
  readonly access: RequestAccess | null;
  readonly #parts: BrokerParts;
  readonly #request: FetchRequest;
  readonly #context: FetchContext;
  readonly #replicaId: number;
  readonly #maxBytes: number;
  /** v11+ clients may read from followers. The cluster's own nodes always read from the leader. */
  readonly #supportsFollowerFetch: boolean;
  /** Clients below v10 get UNSUPPORTED_COMPRESSION_TYPE for topics with `compression.type=zstd`. */
  readonly #cannotReadZstd: boolean;
  readonly #listenerName: string | undefined;
  /** Set if the reader's process echoes its own writes (B111). */
  readonly #echoId: number | null;
  /** Whether the last read reached a size limit or left readable records behind (B50). */
  #isFull = false;
  /** The number of slots that are `reading`. */
  #pendingReads = 0;

  constructor(parts: BrokerParts, options: FetchOptions) {
    const { apiVersion } = options.request;
    const isClient = options.from.listener === "client";
    this.#parts = parts;
    this.#request = options.request.body as FetchRequest;
    this.access = options.access;
    this.#context = options.context;
    this.#replicaId = options.replicaId;
    this.holds = options.from.takesPieces === true ? new MemoryHolds() : undefined;
    this.#supportsFollowerFetch = isClient && apiVersion >= 11;
    this.readsCommitted = options.replicaId < 0 && this.#request.isolationLevel === READ_COMMITTED;
    this.#cannotReadZstd = isClient && apiVersion < 10;
    this.#listenerName = options.from.listenerName;
    this.#echoId = options.replicaId < 0 ? tagNumber(this.#request, ECHO_TAG) : null;
    // A response that exceeds the quota of all windows together would be throttled forever.
    const quotaBytes = options.quotaClient === null ? Infinity : parts.quotas.maxFetchBytes(options.quotaClient);
    this.#maxBytes = Math.min(this.#request.maxBytes, parts.runtime.settings.fetchMaxBytes, quotaBytes);
    this.addChangedPartitions(true);
  }

  /** Whether there are records to return, and the reader gets all of them from its own process. */
  hasOnlyEchoes(): boolean {
    if (this.#echoId === null) return false;
    let hasRecords = false;
    for (const slot of this.slots.values()) {
      if (this.access !== null) authorizeSlot(this.access, slot);
      const end = this.#readableEnd(slot);
      if (end === null) return false;
      if (end <= slot.spec.fetchOffset) continue;
      if (!this.#parts.echoed.covers(slot.partition!, this.#echoId, slot.spec.fetchOffset, end)) return false;
      hasRecords = true;
    }
    return hasRecords;
  }

  addChangedPartitions(isArrival: boolean): void {
    for (const spec of this.#context.partitions)
      if (!this.slots.has(spec)) this.slots.set(spec, this.#slotFor(spec, isArrival));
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
  read(): void {
    // A follower's progress report requests no records.
    if (this.#replicaId >= 0 && this.#request.maxBytes === 0) return;
    let left = this.#maxBytes;
    let first = true;
    this.#isFull = false;
    for (const slot of this.slots.values()) {
      slot.batches = [];
      if (this.access !== null) authorizeSlot(this.access, slot);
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
      readsCommitted: this.readsCommitted,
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
    const spec = { from, upTo, maxBytes, includesAborted: this.readsCommitted, joinsBatches: true, holds: this.holds };
    const read = log.readTail(spec);
    switch (read.kind) {
      case "batches":
        return read;
      case "out-of-range":
        slot.error = "OFFSET_OUT_OF_RANGE";
        return null;
      case "cold":
        slot.reading = true;
        this.#pendingReads += 1;
        this.#parts.runtime.readCold(log, spec, (result) => {
          slot.reading = false;
          this.#pendingReads -= 1;
          if (result.ok) slot.cold = result;
          else if (this.#startOf(slot) === from) slot.error = readErrorFor(slot.partition!, result.error);
          // The response waits for all reads, unless one fails. Each wake-up visits every partition of the fetch, so
          // waking it after each of 100 reads would cost 10,000 visits.
          if (!result.ok || this.#pendingReads === 0) this.#parts.runtime.touch(slot.key);
        });
        return null;
    }
  }

  isReading(): boolean {
    return this.#pendingReads > 0;
  }

  #isHighWatermarkDue(): boolean {
    for (const { spec, partition } of this.slots.values())
      if (partition && this.#context.isHighWatermarkDue(spec, partition.log.highWatermark)) return true;
    return false;
  }

  canRespond(): boolean {
    let bytes = 0;
    for (const slot of this.slots.values()) {
      if (slot.error !== "NONE" || slot.diverging || slot.redirect !== null) return true;
      // A clear waits until the followers have the new log start offset.
      const start = slot.replica && !slot.hasUnread ? slot.spec.logStartOffset : -1;
      if (start >= 0 && skipCleared(this.#parts, slot.partition!, start) > start) return true;
      for (const batch of slot.batches) bytes += batch.bytes.byteLength;
    }
    if (this.#context.isEmpty) return true;
    // Responding now would discard the pending read. A busy partition could then starve a lagging one, and an empty
    // response would suggest that no records exist.
    if (this.isReading()) return false;
    if (this.#parts.runtime.settings.readsFromNearest && this.#isHighWatermarkDue()) return true;
    if (this.#isFull) return true;
    // Never wait for more bytes than a response can hold.
    const minBytes = Math.min(this.#request.minBytes, this.#maxBytes);
    return bytes >= minBytes && (bytes > 0 || minBytes <= 0);
  }
}
