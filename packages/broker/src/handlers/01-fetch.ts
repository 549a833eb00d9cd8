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
import { alignedDeadlineMs, attachHolds, errorCode, type Uuid } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";
import { newFetchResponse, type FetchRequest, type FetchResponsePartitionData } from "@vitrine/protocol/types";
import { fetcherId, toSessionRequest, type FetchContext, type Partition } from "@vitrine/replication";
import { ECHO_WAIT_MS } from "../log/echoed-writes.ts";
import { isMetadataFetch } from "../quorum/metadata-topic.ts";
import { serveCopy } from "../repair/copy-range.ts";
import type { QuotaClient } from "../quotas/client-limits.ts";
import { isMetered, quotaClient as quotaClientOf } from "../quotas/request-meter.ts";
import type { Reply } from "../ports.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { ACLS_KEY, rejectFollowerFetch } from "./fetch-access.ts";
import { partitionDataOf, type ResponseFormat } from "./fetch-partition-data.ts";
import { type FetchOptions, FetchReader } from "./fetch-reader.ts";
import { readerOf, type Slot, recordFetched, recordFetcher, type FetchingReader } from "./fetch-slot.ts";
import { nodeEndpointsOf } from "./leader-hint.ts";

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
  // The fetch is recorded before its response, which notes what the connection has received.
  recordFetcher(parts, request, from, inProgress.read());
  inProgress.respondOrWait();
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
  readonly #reads: FetchReader;
  readonly #format: ResponseFormat;
  /** v16+ responses include the leaders' addresses. */
  readonly #includesEndpoints: boolean;
  readonly #listenerName: string | undefined;
  readonly #reply: Reply;
  /** The client whose quota is charged; null if no quota applies. */
  readonly #quotaClient: QuotaClient | null;
  readonly #reader: FetchingReader | null;
  #hasResponded = false;

  constructor(parts: BrokerParts, options: FetchOptions, reply: Reply) {
    const { apiVersion } = options.request;
    this.#parts = parts;
    this.#request = options.request.body as FetchRequest;
    this.#reader = readerOf(parts, options.request, options.from);
    this.#context = options.context;
    this.#replicaId = options.replicaId;
    this.#reads = new FetchReader(parts, options);
    this.#format = {
      takesPieces: this.#reads.holds !== undefined,
      readsCommitted: this.#reads.readsCommitted,
      includesLeader: apiVersion < 0 || apiVersion >= 12,
    };
    this.#includesEndpoints = apiVersion < 0 || apiVersion >= 16;
    this.#listenerName = options.from.listenerName;
    this.#reply = reply;
    this.#quotaClient = options.quotaClient;
  }

  read(): Iterable<Slot> {
    this.#reads.read();
    return this.#reads.slots.values();
  }

  respondOrWait(): void {
    const { nowMs, clock } = this.#parts.runtime;
    if (this.#reads.canRespond() || (this.#request.maxWaitMs <= 0 && !this.#reads.isReading())) {
      this.#respond();
      return;
    }
    const { changeKey } = this.#context;
    const keys = changeKey === null ? Array.from(this.#reads.slots.values(), (slot) => slot.key) : [changeKey];
    if (this.#reads.access !== null && changeKey === null) keys.push(ACLS_KEY);
    const waitMs = Math.max(0, this.#request.maxWaitMs);
    this.#park(keys, this.#replicaId < 0 ? nowMs + waitMs : alignedDeadlineMs(nowMs, waitMs, clock.originMs));
  }

  /** Waits until `maxWaitAtMs`, or for a bounded time longer if a disk read is pending. */
  #park(keys: readonly string[], maxWaitAtMs: number): void {
    const { runtime, purgatory } = this.#parts;
    const isReading = this.#reads.isReading();
    const coldReadWaitMs = Math.min(COLD_READ_WAIT_MS, runtime.settings.sessionTimeoutMs / 2);
    const deadlineMs = isReading ? Math.max(maxWaitAtMs, runtime.nowMs + coldReadWaitMs) : maxWaitAtMs;
    const tryComplete = (nowMs: number, expired: boolean): boolean => {
      if (this.#hasResponded) return true;
      this.#reads.addChangedPartitions(false);
      if (!expired && nowMs < maxWaitAtMs && this.#reads.hasOnlyEchoes()) {
        if (maxWaitAtMs <= nowMs + ECHO_WAIT_MS) return false;
        this.#park(keys, nowMs + ECHO_WAIT_MS);
        return true;
      }
      this.#reads.read();
      const isLate = nowMs >= maxWaitAtMs && !this.#reads.isReading();
      if (expired || isLate || this.#context.isSuperseded || this.#reads.canRespond()) {
        this.#respond();
        return true;
      }
      if (isReading === this.#reads.isReading()) return false;
      // A disk read has started or finished, which changes the deadline.
      this.#park(keys, maxWaitAtMs);
      return true;
    };
    purgatory.park({ deadlineMs, keys, tryComplete }, runtime.nowMs);
  }

  #respond(): void {
    this.#hasResponded = true;
    if (this.#respondIfThrottled()) return;
    const { traffic } = this.#parts;
    let leaders: Set<number> | null = null;
    const current: Slot[] = [];
    for (const slot of this.#reads.slots.values()) if (this.#context.isCurrentSpec(slot.spec)) current.push(slot);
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
      const topic = topics.getOrInsertComputed(name, () => ({
        topic: slot.spec.topicName,
        topicId: slot.spec.topicId,
        partitions: [],
      }));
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
    if (this.#reads.holds) attachHolds(response, this.#reads.holds);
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
    for (const { batches } of this.#reads.slots.values()) for (const batch of batches) bytes += batch.bytes.byteLength;
    const throttleTimeMs = quotas.consume(this.#quotaClient, bytes, runtime.nowMs);
    if (throttleTimeMs === 0) return false;
    this.#reads.holds?.release();
    this.#reply(newFetchResponse({ throttleTimeMs, sessionId: this.#context.throttledSessionId }));
    return true;
  }
}
