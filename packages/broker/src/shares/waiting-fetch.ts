/** A ShareFetch from its arrival to its response: long polling, quotas and traffic metrics (SH21, SH27, SH28). */
import { attachHolds } from "@vitrine/core";
import {
  newShareFetchResponse,
  newShareFetchResponsePartitionData,
  type ShareFetchRequest,
  type ShareFetchResponse,
  type ShareFetchResponsePartitionData,
} from "@vitrine/protocol/types";
import type { Acquirer } from "@vitrine/coordinators/share-partition";
import { joinBatches, piecesOf } from "../log/joined-batches.ts";
import type { QuotaClient } from "../quotas/client-limits.ts";
import { isMetered, quotaClient } from "../quotas/request-meter.ts";
import { Acquisition, type FetchSlot } from "./acquisition.ts";
import { servesShareGroups } from "./group-settings.ts";
import { errorFields, keysOf, LOAD_WAIT_MS, responseFields, type ShareRequest } from "./share-request.ts";
import type { TopicIdPartition } from "./share-sessions.ts";

/** How long a lease that has records waits for more from the disk. Their locks are already running. */
const TOP_UP_WAIT_MS = 100;
const EMPTY = new Uint8Array(0);

export interface FetchOptions {
  readonly acquirer: Acquirer;
  readonly maxWaitMs: number;
  /** The request ends without records once `isSuperseded` returns true, which is checked when `key` is touched. */
  readonly session?: { readonly key: string; isSuperseded(): boolean };
}

export class WaitingFetch {
  readonly acquisition: Acquisition;
  readonly #request: ShareRequest;
  readonly #options: FetchOptions;
  readonly #minBytes: number;
  readonly #quotaClient: QuotaClient | null;
  readonly #maxWaitAtMs: number;
  /** When the request stops waiting for the state or the disk; null while it is not waiting for them. */
  #loadAtMs: number | null = null;
  #throttleTimeMs = 0;

  constructor(shareRequest: ShareRequest, partitions: Iterable<TopicIdPartition>, options: FetchOptions) {
    const { parts, request, from } = shareRequest;
    const { runtime, quotas } = parts;
    const body = request.body as ShareFetchRequest;
    this.#request = shareRequest;
    this.#options = options;
    this.#quotaClient = quotas.isActive && isMetered(request, from) ? quotaClient(request, from) : null;
    const quotaBytes = this.#quotaClient === null ? Infinity : quotas.maxFetchBytes(this.#quotaClient);
    const maxBytes = Math.max(1, Math.min(body.maxBytes, runtime.settings.fetchMaxBytes, quotaBytes));
    this.#minBytes = options.acquirer.type === "lease" ? 0 : Math.min(body.minBytes, maxBytes);
    this.#maxWaitAtMs = runtime.nowMs + Math.max(0, options.maxWaitMs);
    const limits = { acquirer: options.acquirer, maxRecords: body.maxRecords, maxBytes };
    this.acquisition = new Acquisition(shareRequest, partitions, limits);
  }

  /** Calls `onDone` once, now or in a later turn. */
  run(onDone: () => void): void {
    if (this.#attempt(false)) onDone();
    else this.#park(onDone);
  }

  rowOf({ at, error, ranges, batches }: FetchSlot): ShareFetchResponsePartitionData {
    const row = emptyRow(at);
    Object.assign(row, errorFields(error), { acquiredRecords: ranges });
    if (this.acquisition.holds) row.recordsInPieces = piecesOf(batches);
    else row.records = joinBatches(batches) ?? EMPTY;
    return row;
  }

  responseOf(rows: Iterable<readonly [TopicIdPartition, ShareFetchResponsePartitionData]>): ShareFetchResponse {
    const response = newShareFetchResponse(responseFields(this.#request, rows));
    response.throttleTimeMs = this.#throttleTimeMs;
    if (this.acquisition.holds) attachHolds(response, this.acquisition.holds);
    return response;
  }

  #park(onDone: () => void): void {
    const { parts, groupId } = this.#request;
    const { session } = this.#options;
    const keys = keysOf(groupId, this.acquisition.slots);
    if (session) keys.push(session.key);
    const deadlineMs = this.#deadlineMs();
    const tryComplete = (nowMs: number, isExpired: boolean) => {
      // The purgatory expires its oldest request early when it is full.
      if (this.#attempt(isExpired && nowMs < deadlineMs)) onDone();
      else if (isExpired || this.#deadlineMs() !== deadlineMs) this.#park(onDone);
      else return false;
      return true;
    };
    parts.purgatory.park({ deadlineMs, keys, tryComplete }, parts.runtime.nowMs);
  }

  #deadlineMs(): number {
    return Math.max(this.#maxWaitAtMs, this.#loadAtMs ?? 0);
  }

  /** Returns whether the request is complete. */
  #attempt(isEvicted: boolean): boolean {
    const { acquisition } = this;
    const { parts, access, groupId } = this.#request;
    const { nowMs } = parts.runtime;
    const isAllowed = servesShareGroups(parts.image()) && access?.allows("READ", "GROUP", groupId) !== false;
    if (!isAllowed || this.#options.session?.isSuperseded() || acquisition.slots.length === 0) return this.#finish();
    acquisition.open();
    // A throttled response is empty. Records that were acquired for it would stay locked until their locks expire, and
    // use up a delivery that nobody saw. So the quota is checked first, with a charge of zero bytes.
    if (this.#charge(0) > 0) return this.#finish();
    const isLate = nowMs >= this.#maxWaitAtMs;
    const isLast = isEvicted || (this.#loadAtMs !== null && nowMs >= this.#loadAtMs);
    const isUrgent = isLate || isEvicted || acquisition.hasError;
    if (!isUrgent && this.#minBytes > 1 && acquisition.availableBytes() < this.#minBytes) return false;
    const isPending = acquisition.acquire(isLast) === "pending";
    const hasRecords = acquisition.recordCount > 0;
    if (isEvicted || (hasRecords && this.#options.acquirer.type === "session")) return this.#finish();
    if (!isPending || isLast) {
      this.#loadAtMs = isPending ? this.#loadAtMs : null;
      const mayBeEmpty = this.#minBytes <= 0 && !isPending;
      return (hasRecords || isLate || acquisition.hasError || mayBeEmpty) && this.#finish();
    }
    this.#loadAtMs = Math.min(this.#loadAtMs ?? Infinity, nowMs + (hasRecords ? TOP_UP_WAIT_MS : LOAD_WAIT_MS));
    return false;
  }

  /** Returns the throttle time. */
  #charge(bytes: number): number {
    const { quotas, runtime } = this.#request.parts;
    if (this.#quotaClient === null) return 0;
    return (this.#throttleTimeMs = quotas.record("consumer_byte_rate", this.#quotaClient, bytes, runtime.nowMs));
  }

  #finish(): true {
    const { parts, request, from } = this.#request;
    if (this.acquisition.sizeBytes > 0) this.#charge(this.acquisition.sizeBytes);
    for (const { share, ranges, batches } of this.acquisition.slots) {
      if (share === null || ranges.length === 0) continue;
      let offsetCount = 0;
      for (const { firstOffset, lastOffset } of ranges) {
        offsetCount += lastOffset - firstOffset + 1;
        const offsets = { fromOffset: firstOffset, belowOffset: lastOffset + 1 };
        parts.traces.delivered(share.partition, offsets, { clientId: request.clientId, remote: from.remote });
      }
      const bytes = batches.reduce((sum, batch) => sum + batch.bytes.byteLength, 0);
      // The ranges may span transaction markers and compacted records.
      const sentCount = batches.reduce((sum, { meta }) => sum + (meta.isControl ? 0 : meta.recordCount), 0);
      parts.traffic.fetched(share.partition.log.descriptor.key, Math.min(offsetCount, sentCount), bytes);
    }
    return true;
  }
}

/** Some clients treat null records as corruption. */
export function emptyRow({ partitionIndex }: TopicIdPartition): ShareFetchResponsePartitionData {
  return newShareFetchResponsePartitionData({ partitionIndex, records: EMPTY });
}
