/**
 * Serves fetches on the leader. The order of checks matters: the fetch offset counts as progress only after the epoch
 * and divergence checks (KAFKA-13141). A fetch with no data to return is parked until new records arrive, the high
 * watermark advances, its deadline passes or leadership is lost.
 */
import { alignedDeadlineMs, type ErrorName, Offset } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";
import type { FetchRequest, FetchResponse, SnapshotId } from "./messages.ts";
import type { ParkedFetch } from "./parked-fetches.ts";
import type { Leader } from "./quorum-state.ts";
import type { RaftCore } from "./raft-core.ts";

/** The result of validating a fetch position against the leader's log. */
export type PositionCheck =
  | { readonly kind: "valid" }
  | { readonly kind: "diverging"; readonly epoch: number; readonly endOffset: Offset }
  | { readonly kind: "snapshot"; readonly id: SnapshotId };

/**
 * Checks whether the replica's log, which ends at `fetchOffset` in `lastFetchedEpoch`, is a prefix of the leader's log.
 * If it is not, returns the epoch and offset to truncate to. Returns the latest snapshot instead if the leader has
 * deleted the records that the replica or the comparison needs.
 */
export function checkPosition(core: RaftCore, request: FetchRequest): PositionCheck {
  const { log, store } = core;
  const { fetchOffset, lastFetchedEpoch } = request;
  const snapshot = store.latestSnapshot();
  const asSnapshot: PositionCheck | null = snapshot && {
    kind: "snapshot",
    id: { endOffset: snapshot.endOffset, epoch: snapshot.epoch },
  };
  if (fetchOffset < log.logStartOffset && asSnapshot) return asSnapshot;
  if (snapshot && fetchOffset === snapshot.endOffset && lastFetchedEpoch === snapshot.epoch) return { kind: "valid" };
  if (fetchOffset === 0 && log.logStartOffset === 0) return { kind: "valid" };
  const first = log.epochs.entries[0];
  // The epoch cache does not cover deleted records, so divergence before its first epoch cannot be ruled out.
  if (log.logStartOffset > 0 && asSnapshot && (!first || lastFetchedEpoch < first.epoch)) return asSnapshot;
  const end = log.epochs.endOffsetFor(lastFetchedEpoch, log.logEndOffset);
  if (end.epoch === -1) return { kind: "diverging", epoch: 0, endOffset: log.logStartOffset };
  if (end.epoch === lastFetchedEpoch && fetchOffset <= end.endOffset) return { kind: "valid" };
  return { kind: "diverging", epoch: end.epoch, endOffset: Offset(end.endOffset) };
}

/** Handles a fetch that has passed the cluster id, leadership and epoch checks. */
export function serveFetch(
  core: RaftCore,
  state: Leader,
  inbound: { replyTo: unknown; request: FetchRequest },
  nowMs: number,
): void {
  const { replyTo, request } = inbound;
  const isReplica = request.replicaId >= 0 && request.replicaId !== core.selfId;
  const check = checkPosition(core, request);
  if (check.kind !== "valid") {
    if (isReplica) state.progress.recordContact(request.replicaId, nowMs);
    const correction = check.kind === "diverging" ? { divergingEpoch: check } : { snapshotId: check.id };
    return core.reply(replyTo, fetchResponse(core, correction));
  }
  if (isReplica) recordProgress(core, state, request, nowMs);
  const waitMs = Math.min(Math.max(0, request.maxWaitMs), core.config.timings.fetchMaxWaitMs);
  dropEarlierFetch(core, state, request);
  const deadlineMs = alignedDeadlineMs(nowMs, waitMs, core.config.timings.clockOriginMs);
  const parked: ParkedFetch = { replyTo, request, deadlineMs, readId: null };
  if (state.parked.length >= core.config.limits.parkedFetchesMax) completeFetch(core, state, parked);
  else state.parked.push(parked);
}

function recordProgress(core: RaftCore, state: Leader, request: FetchRequest, nowMs: number): void {
  state.progress.recordFetch(request.replicaId, {
    fetchOffset: request.fetchOffset,
    leaderEndOffset: core.log.logEndOffset,
    avoidsLeadership: request.avoidsLeadership === true,
    nowMs,
  });
}

/**
 * A voter has one fetch in flight, so an earlier one that is still parked belongs to a closed connection. Observers may
 * share an id, as gateways do, and would complete each other's fetches in a busy loop.
 */
function dropEarlierFetch(core: RaftCore, state: Leader, request: FetchRequest): void {
  if (!core.config.voters.includes(request.replicaId)) return;
  const at = state.parked.findIndex((parked) => parked.request.replicaId === request.replicaId);
  if (at === -1) return;
  const [earlier] = state.parked.splice(at, 1);
  if (earlier) core.reply(earlier.replyTo, fetchResponse(core, {}));
}

/** Completes the parked fetches that have new data or have expired. Runs on every tick and at the end of each turn. */
export function completeParkedFetches(core: RaftCore, state: Leader, nowMs: number): void {
  const waiting = state.parked.splice(0);
  for (const parked of waiting) {
    if (parked.readId === null && (hasNewData(core, parked.request) || nowMs >= parked.deadlineMs))
      completeFetch(core, state, parked);
    else if (nowMs >= parked.deadlineMs) core.reply(parked.replyTo, fetchResponse(core, {}));
    else state.parked.push(parked);
  }
}

function hasNewData(core: RaftCore, request: FetchRequest): boolean {
  if (request.fetchOffset < readableEnd(core, request)) return true;
  return request.highWatermark !== null && core.log.highWatermark > request.highWatermark;
}

/** Replicas read up to the log end offset (T9). Other readers see only committed records. */
function readableEnd(core: RaftCore, request: FetchRequest): Offset {
  return request.replicaId >= 0 ? core.log.logEndOffset : core.log.highWatermark;
}

function completeFetch(core: RaftCore, state: Leader, parked: ParkedFetch): void {
  const { request, replyTo } = parked;
  const upTo = readableEnd(core, request);
  if (request.fetchOffset >= upTo) return core.reply(replyTo, fetchResponse(core, {}));
  const maxBytes = Math.min(Math.max(1, request.maxBytes), core.config.limits.fetchMaxBytes);
  const spec = { from: request.fetchOffset, upTo, maxBytes };
  const read = core.log.readTail(spec);
  switch (read.kind) {
    case "batches":
      return core.reply(replyTo, fetchResponse(core, { batches: read.batches }));
    case "cold": {
      const readId = core.config.nextReadId();
      // A follower that only compares a batch can continue without it, so slow reads must not block commits (R68).
      const isComparison = request.maxBytes === 1 && request.maxWaitMs === 0;
      const deadlineMs = isComparison ? parked.deadlineMs + core.config.timings.requestTimeoutMs / 2 : Infinity;
      state.parked.push({ ...parked, readId, deadlineMs });
      return core.log.readCold(readId, spec);
    }
    case "out-of-range":
      // The log start offset passed the fetch offset while the fetch was parked. The next fetch gets the snapshot id.
      return core.reply(replyTo, fetchResponse(core, {}));
  }
}

/**
 * Completes the fetch that waited for this disk read. The epoch needs no second check, because losing leadership
 * completes all parked fetches.
 */
export function finishColdRead(
  core: RaftCore,
  id: number,
  result: { batches: readonly Batch[] } | { error: ErrorName },
): void {
  const { state } = core;
  if (state.role !== "leader") return;
  const at = state.parked.findIndex((parked) => parked.readId === id);
  if (at === -1) return;
  const [parked] = state.parked.splice(at, 1);
  if (!parked) return;
  core.reply(parked.replyTo, fetchResponse(core, result));
}

/** Builds a response from this node's current epoch, leader and offsets. */
export function fetchResponse(core: RaftCore, parts: Partial<FetchResponse>): FetchResponse {
  return {
    type: "fetch",
    error: "NONE",
    leaderEpoch: core.epoch,
    leaderId: core.leaderId,
    highWatermark: core.log.highWatermark,
    logStartOffset: core.log.logStartOffset,
    batches: [],
    divergingEpoch: null,
    snapshotId: null,
    ...parts,
  };
}

/** Responds with an error. The response includes the current leader and epoch, so that the fetcher can redirect. */
export function rejectFetch(core: RaftCore, replyTo: unknown, error: ErrorName): void {
  core.reply(replyTo, fetchResponse(core, { error, highWatermark: -1, logStartOffset: -1 }));
}
