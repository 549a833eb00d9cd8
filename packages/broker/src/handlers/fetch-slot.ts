import {
  CONSOLE_RACK_ID,
  HTTP_CLIENT_ID,
  type ErrorName,
  LAG_PROBE_RACK_ID,
  type NodeId,
  Offset,
  type Uuid,
} from "@vitrine/core";
import type { AbortedTransaction, Batch, LogKey } from "@vitrine/storage/log";
import type { FetchRequest } from "@vitrine/protocol/types";
import type { DivergingEpoch, FetchSpec, Partition } from "@vitrine/replication";
import type { ApiRequest, RequestContext } from "../ports.ts";
import { isFromHttp } from "../requests/forwarding.ts";
import type { BrokerParts } from "../requests/request.ts";
import type { Reader } from "../write-stages/record-traces.ts";
import { groupClient } from "./group-client.ts";

/** The state of one partition in a fetch request. */
export interface Slot {
  readonly spec: FetchSpec;
  readonly topicId: Uuid;
  /** Empty for an unknown topic id. */
  readonly topicName: string;
  readonly partition: Partition | null;
  readonly key: LogKey;
  readonly replica: boolean;
  /** The preferred read replica; null if the consumer should read from this broker. */
  redirect: NodeId | null;
  error: ErrorName;
  diverging: DivergingEpoch | null;
  /** The result of a disk read, retained until the response is sent. */
  cold: Found | null;
  reading: boolean;
  batches: readonly Batch[];
  /** Whether readable records exist at or after the fetch offset. */
  hasUnread: boolean;
  /** The aborted transactions that overlap `batches`; empty unless the isolation level is read_committed. */
  aborted: readonly AbortedTransaction[];
}

export interface Found {
  readonly batches: readonly Batch[];
  readonly aborted?: readonly AbortedTransaction[];
}

export const NONE_ABORTED: readonly AbortedTransaction[] = [];

/**
 * Orders the slot's aborted transactions by their first batch in the response (B49). kafkajs takes at most one entry
 * from the list per record, so it returns an aborted record if another transaction is listed ahead of its own.
 */
export function abortedInBatchOrder({ aborted, batches }: Slot): readonly AbortedTransaction[] {
  const start = batches[0]?.meta.baseOffset ?? 0;
  // The log orders them by first offset, which differs only for transactions that began before the first batch.
  if (aborted.length < 2 || aborted[0]!.firstOffset >= start) return aborted;
  const firstBatches = new Map<number, number>();
  for (const { meta } of batches)
    if (!firstBatches.has(meta.producerId)) firstBatches.set(meta.producerId, meta.baseOffset);
  const firstBatchOf = ({ producerId, firstOffset }: AbortedTransaction) =>
    firstOffset >= start ? firstOffset : (firstBatches.get(producerId) ?? Number.MAX_SAFE_INTEGER);
  return aborted.toSorted((a, b) => firstBatchOf(a) - firstBatchOf(b));
}

/** A follower's fetch is its acknowledgement. Returns whether the follower's position changed. */
export function recordFollowerProgress(
  slot: Slot,
  partition: Partition,
  { replicaId, brokerEpoch }: { readonly replicaId: NodeId; readonly brokerEpoch: number },
  nowMs: number,
): boolean {
  const { fetchOffset, durableEndOffset, lastFetchedEpoch, currentLeaderEpoch, logStartOffset } = slot.spec;
  const { state } = partition;
  const progress = state.role === "leader" ? state.progressOf(replicaId) : undefined;
  const fetchedBefore = progress?.fetchOffset;
  const durableBefore = progress?.durableEndOffset;
  const startBefore = progress?.logStartOffset;
  const check = partition.onFollowerFetch(
    {
      replicaId,
      brokerEpoch,
      fetchOffset: Offset(fetchOffset),
      durableEndOffset: Offset(durableEndOffset ?? fetchOffset),
      lastFetchedEpoch,
      currentLeaderEpoch,
      logStartOffset: Offset(Math.max(0, logStartOffset)),
    },
    nowMs,
  );
  if (check.kind === "error") slot.error = check.error;
  else if (check.kind === "diverging") slot.diverging = check.diverging;
  return (
    fetchedBefore !== progress?.fetchOffset ||
    durableBefore !== progress?.durableEndOffset ||
    startBefore !== progress?.logStartOffset
  );
}

export type FetchingReader = Reader & { readonly connectionId: string };

/** The client that consumes the fetched records; null for a fetch that only measures lag. */
export function readerOf({ access }: BrokerParts, request: ApiRequest, from: RequestContext): FetchingReader | null {
  const isLagProbe = isFromHttp(access, request, from) && (request.body as FetchRequest).rackId === LAG_PROBE_RACK_ID;
  return isLagProbe ? null : { clientId: request.clientId, remote: from.remote, connectionId: from.connectionId };
}

/** Reports the fetched records to the traffic counters and record traces. */
export function recordFetched(
  { traffic, traces }: Pick<BrokerParts, "traffic" | "traces">,
  { key, topicId, partition, spec, batches }: Slot,
  bytes: number,
  reader: FetchingReader,
  rackId: string,
): void {
  let count = 0;
  for (const { meta } of batches) if (!meta.isControl) count += meta.recordCount;
  if (rackId !== CONSOLE_RACK_ID || reader.clientId !== HTTP_CLIENT_ID) traffic.fetched(key, count, bytes);
  const belowOffset = (batches.at(-1)?.meta.lastOffset ?? -1) + 1;
  if (count > 0) traffic.fetchers.addReceived(reader.connectionId, topicId, spec.partitionIndex, belowOffset);
  if (partition) traces.delivered(partition, { fromOffset: spec.fetchOffset, belowOffset }, reader);
}

/** Records a Kafka consumer's fetch on its arrival. HTTP readers share their connections, so they are left out. */
export function recordFetcher(
  { traffic: { fetchers }, runtime }: BrokerParts,
  request: ApiRequest,
  from: RequestContext,
  slots: Iterable<Slot>,
): void {
  const { connectionId: id, isClosed } = from;
  if (from.listener !== "client" || isClosed === undefined || request.clientId === HTTP_CLIENT_ID) return;
  const dueMs = runtime.nowMs + (request.body as FetchRequest).maxWaitMs;
  fetchers.addFetch(id, dueMs, () => {
    const { clientId, clientHost: host } = groupClient(request, from);
    return { clientId, host, isClosed };
  });
  const wallMs = runtime.clock.wallMs();
  const specs: FetchSpec[] = [];
  for (const { error, topicId, spec } of slots) {
    if (error !== "NONE") continue;
    fetchers.addPartition(id, topicId, spec.partitionIndex, spec.fetchOffset, wallMs);
    specs.push(spec);
  }
  const { sessionId, sessionEpoch } = request.body as FetchRequest;
  fetchers.setLastFetch(id, { atMs: runtime.nowMs, wallMs, sessionId: sessionEpoch > 0 ? sessionId : 0, specs });
}
