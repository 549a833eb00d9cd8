/** Entry point of a reader thread, which reads batches that are no longer in memory. */
import { parentPort } from "node:worker_threads";
import { unlessDamaged } from "../disk/disk-errors.ts";
import { serveRequests } from "./file-requests.ts";
import type { CheckRequest, FindRequest, FromReader, ReadRequest } from "../transfer/messages.ts";
import { checkRange } from "../damage/check-range.ts";
import { readBatches } from "./read-batches.ts";
import { ReadFiles } from "./read-files.ts";
import { floorOf } from "./read-statements.ts";
import { findSizeRetentionOffset, findTimeRetentionOffset } from "./retention-search.ts";
import { inSharedMemory } from "../transfer/shared-batches.ts";
import { ShortLivedGarbage } from "../transfer/shared-garbage.ts";
import { toTransferred } from "../transfer/transferred-batches.ts";

/** The scrub reopens files, because an open connection hides that its file was deleted or replaced. */
const REOPEN_INTERVAL_MS = 10_000;

let reopenedMs = 0;
const files = new ReadFiles();
const garbage = new ShortLivedGarbage();

serveRequests(parentPort!, files, (request) => {
  const { id } = request;
  if (request.type === "read") return files.inTransaction(() => readResponse(request));
  if (request.type === "find") return batchesResponse(id, findTimestamp(request));
  if (request.type === "time-retention") return { type: "kept", id, ...findTimeRetentionOffset(files, request) };
  if (request.type === "check") return check(request);
  return request.type === "size-retention" ? { type: "kept", id, ...findSizeRetentionOffset(files, request) } : null;
});

function readResponse(request: ReadRequest): FromReader {
  const { pieces, nextOffset } = readBatches(files, request);
  const result = request.transfers ? transferredResponse(request.id, pieces) : batchesResponse(request.id, pieces);
  if (!request.includesAborted || pieces.length === 0) return result;
  const range = [request.partitionId, request.extents, request.from, nextOffset] as const;
  return { ...result, aborted: request.isForRepair ? files.abortedByMarker(...range) : files.aborted(...range) };
}

function batchesResponse(id: number, batches: readonly Buffer[]): FromReader & { readonly type: "batches" } {
  const { memory, ends } = inSharedMemory(batches);
  garbage.record(memory.byteLength);
  return { type: "batches", id, memory, ends };
}

function transferredResponse(id: number, batches: readonly Buffer[]): FromReader & { readonly type: "batches" } {
  const transferred = toTransferred(batches);
  // Batches that were copied into one buffer become garbage in this thread.
  if (transferred.buffers.length < batches.length) garbage.record(transferred.buffers[0]!.byteLength);
  return { type: "batches", id, ...transferred };
}

function findTimestamp(request: FindRequest): Buffer[] {
  for (const extent of request.extents) {
    const from = Math.max(request.from, extent.fromOffset);
    const upTo = Math.min(request.upTo, extent.untilOffset);
    if (from >= upTo || extent.maxTimestampMs < request.timestampMs) continue;
    const { partitionId, timestampMs } = request;
    const reader = files.reader(partitionId, extent);
    const search = () => {
      const file = files.open(extent.path, extent.isSealed);
      const row = file.byTimestamp.get(partitionId, floorOf(file, partitionId, from), from, upTo, timestampMs);
      return row ? Math.max(from, Math.min(row.base_offset, row.last_offset)) : upTo;
    };
    const indexed = unlessDamaged(search) ?? from;
    const start = reader.maySkip(from, indexed) ? indexed : from;
    for (const row of reader.batches(start, upTo)) if (row.max_timestamp_ms >= timestampMs) return [row.bytes];
  }
  return [];
}

function check(request: CheckRequest): FromReader {
  const beganMs = performance.now();
  if (beganMs - reopenedMs >= REOPEN_INTERVAL_MS) {
    reopenedMs = beganMs;
    files.forgetAll();
  }
  const step = checkRange(files, request);
  garbage.record(step.bytes);
  return { type: "checked", id: request.id, ...step, tookMs: performance.now() - beganMs };
}
