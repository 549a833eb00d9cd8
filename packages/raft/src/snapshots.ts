/**
 * Snapshot transfer (KIP-630). The leader serves chunks of its newest snapshot. The follower collects and verifies
 * them, then saves the snapshot and restarts its log at the snapshot's end offset in one write batch.
 */
import { Offset } from "@vitrine/core";
import { resetFetchTimeout, reviewAbstention } from "./follower.ts";
import type { FetchSnapshotRequest, FetchSnapshotResponse } from "./messages.ts";
import type { Follower, Leader } from "./quorum-state.ts";
import type { RaftCore } from "./raft-core.ts";
import { observeEpoch } from "./transitions.ts";

const NO_BYTES = new Uint8Array(0);

export function serveSnapshot(
  core: RaftCore,
  state: Leader,
  inbound: { replyTo: unknown; request: FetchSnapshotRequest },
  nowMs: number,
): void {
  const { replyTo, request } = inbound;
  if (request.replicaId >= 0 && request.replicaId !== core.selfId)
    state.progress.recordContact(request.replicaId, nowMs);
  const snapshot = core.store.latestSnapshot();
  const { snapshotId, position } = request;
  if (!snapshot || snapshot.endOffset !== snapshotId.endOffset || snapshot.epoch !== snapshotId.epoch)
    return rejectFetchSnapshot(core, replyTo, request, "SNAPSHOT_NOT_FOUND");
  if (position < 0 || position > snapshot.bytes.length)
    return rejectFetchSnapshot(core, replyTo, request, "POSITION_OUT_OF_RANGE");
  const sizeBytes = snapshot.bytes.length;
  const chunkBytes = Math.min(Math.max(1, request.maxBytes), core.config.limits.snapshotChunkBytes);
  const bytes = snapshot.bytes.subarray(position, position + chunkBytes);
  core.reply(replyTo, { ...snapshotResponse(core, request, "NONE"), sizeBytes, bytes });
}

export function rejectFetchSnapshot(
  core: RaftCore,
  replyTo: unknown,
  request: FetchSnapshotRequest,
  error: FetchSnapshotResponse["error"],
): void {
  core.reply(replyTo, snapshotResponse(core, request, error));
}

function snapshotResponse(
  core: RaftCore,
  request: FetchSnapshotRequest,
  error: FetchSnapshotResponse["error"],
): FetchSnapshotResponse {
  return {
    type: "fetchSnapshot",
    error,
    leaderEpoch: core.epoch,
    leaderId: core.leaderId,
    snapshotId: request.snapshotId,
    sizeBytes: 0,
    position: request.position,
    bytes: NO_BYTES,
  };
}

export function handleSnapshotResponse(core: RaftCore, response: FetchSnapshotResponse, nowMs: number): void {
  const before = core.state;
  observeEpoch(core, { epoch: response.leaderEpoch, leaderId: response.leaderId }, nowMs);
  const { state } = core;
  if (state !== before || state.role !== "follower" || !state.download) return;
  if (response.leaderEpoch !== state.epoch || response.error !== "NONE") return abortDownload(core, state, nowMs);
  const { id } = state.download;
  if (response.snapshotId.endOffset !== id.endOffset || response.snapshotId.epoch !== id.epoch)
    return abortDownload(core, state, nowMs);
  resetFetchTimeout(core, state, nowMs);
  switch (state.download.addChunk(response, core.config.limits.snapshotMaxBytes)) {
    case "more":
      return;
    case "restart":
      return abortDownload(core, state, nowMs);
    case "done":
      return install(core, state, nowMs);
  }
}

/** Discards the download. The next fetch response specifies which snapshot to download, if any. */
function abortDownload(core: RaftCore, state: Follower, nowMs: number): void {
  state.download = null;
  state.fetchAtMs = nowMs + core.config.timings.retryBackoffMs;
}

function install(core: RaftCore, state: Follower, nowMs: number): void {
  if (!state.download) return;
  const snapshot = state.download.file();
  if (core.config.checkSnapshot(snapshot) !== null || snapshot.endOffset < core.log.highWatermark)
    return abortDownload(core, state, nowMs);
  state.download = null;
  core.store.saveSnapshot(snapshot);
  core.log.truncateFullyAndStartAt(snapshot.endOffset);
  core.log.assignEpochStart(snapshot.epoch, snapshot.endOffset);
  core.log.setHighWatermark(snapshot.endOffset);
  reviewAbstention(core);
  core.writtenTicket = core.store.nextTicket;
  core.emit({ type: "snapshotInstalled", endOffset: snapshot.endOffset, epoch: snapshot.epoch });
  core.emit({ type: "highWatermarkAdvanced", offset: snapshot.endOffset });
}

/** Deletes the records covered by a snapshot, except for a margin that lets slow followers avoid the download. */
export function moveLogStart(core: RaftCore, endOffset: Offset): void {
  const start = Math.min(endOffset, core.log.highWatermark) - core.config.limits.recordsRetainedBelowSnapshot;
  if (start > core.log.logStartOffset) core.log.setLogStartOffset(Offset(start));
}
