/** Entry point of a reader thread, which reads batches that are no longer in memory. */
import { parentPort } from "node:worker_threads";
import { batchOf } from "../writing/batch-header.ts";
import { unlessDamaged } from "../disk/disk-errors.ts";
import { answerQuestions } from "./file-requests.ts";
import type { CheckRequest, FindRequest, FromReader, ReadRequest } from "../transfer/messages.ts";
import { checkRange } from "../damage/check-range.ts";
import { DamagedRange, type Place } from "./place-reader.ts";
import { ReadFiles } from "./read-files.ts";
import { type BatchRow, floorOf } from "./read-statements.ts";
import { findKept, findYoung } from "./retention-search.ts";
import { inSharedMemory } from "../transfer/shared-batches.ts";
import { PassingGarbage } from "../transfer/shared-garbage.ts";
import { toTransferred } from "../transfer/transferred-batches.ts";

/** Loading a smaller batch in vain costs less than looking up its size first. */
const SIZE_LOOKUP_MIN_BYTES = 32 * 1024;
/** A read continues past its byte limit through at most this many leading empty batches (L9). */
const EMPTY_BATCHES_MAX = 1_000;
/** The scrub reopens files, because an open connection hides that its file was deleted or replaced. */
const REOPEN_INTERVAL_MS = 10_000;

let reopenedMs = 0;
const files = new ReadFiles();
const garbage = new PassingGarbage();

answerQuestions(parentPort!, files, (question) => {
  const { id } = question;
  if (question.type === "read") return files.inTransaction(() => readAnswer(question));
  if (question.type === "find") return batchesAnswer(id, findTimestamp(question));
  if (question.type === "young") return { type: "kept", id, ...findYoung(files, question) };
  if (question.type === "check") return check(question);
  return question.type === "kept" ? { type: "kept", id, ...findKept(files, question) } : null;
});

function readAnswer(request: ReadRequest): FromReader {
  const batches = readBatches(request);
  const answer = request.transfers ? transferredAnswer(request.id, batches) : batchesAnswer(request.id, batches);
  const last = batches.at(-1);
  if (!request.tellsAborted || !last) return answer;
  const upTo = batchOf(last).facts.lastOffset + 1;
  const range = [request.partitionId, request.places, request.from, upTo] as const;
  return { ...answer, aborted: request.isForRepair ? files.abortedByMarker(...range) : files.aborted(...range) };
}

function batchesAnswer(id: number, batches: readonly Buffer[]): FromReader & { readonly type: "answer" } {
  const { memory, ends } = inSharedMemory(batches);
  garbage.note(memory.byteLength);
  return { type: "answer", id, memory, ends };
}

function transferredAnswer(id: number, batches: readonly Buffer[]): FromReader & { readonly type: "answer" } {
  const transferred = toTransferred(batches);
  // Batches that were joined stay behind in this thread.
  if (transferred.buffers.length < batches.length) garbage.note(transferred.buffers[0]!.byteLength);
  return { type: "answer", id, ...transferred };
}

function readBatches(request: ReadRequest): Buffer[] {
  const found: Buffer[] = [];
  let isLimited = false;
  let bytes = 0;
  const { partitionId, places, from, upTo } = request;
  try {
    for (const [row, place] of files.batches(partitionId, places, from, upTo)) {
      bytes += row.size_bytes;
      if (isLimited && bytes > request.maxBytes) return found;
      found.push(row.bytes);
      // kafkajs never gets past a response that has only empty batches, such as the one after an accepted loss.
      isLimited ||= batchOf(row.bytes).facts.recordCount > 0 || found.length >= EMPTY_BATCHES_MAX;
      if (!isLimited) continue;
      const leftBytes = request.maxBytes - bytes;
      if (leftBytes <= 0) return found;
      const mayBeLast = row.size_bytes >= SIZE_LOOKUP_MIN_BYTES && row.size_bytes > leftBytes;
      if (mayBeLast && nextSizeBytes(request, place, row) > leftBytes) return found;
    }
  } catch (error) {
    // The batches before the damage are served, and the next read reports it.
    if (found.length === 0 || !(error instanceof DamagedRange)) throw error;
  }
  return found;
}

/** The size of the following batch in the same file, from the index alone; 0 if there is none. */
function nextSizeBytes({ partitionId, upTo }: ReadRequest, place: Place, row: BatchRow): number {
  const from = row.last_offset + 1;
  const until = Math.min(upTo, place.untilOffset);
  return unlessDamaged(() => files.open(place.path).firstPlace.get(partitionId, from, from, until))?.size_bytes ?? 0;
}

function findTimestamp(request: FindRequest): Buffer[] {
  for (const place of request.places) {
    const from = Math.max(request.from, place.fromOffset);
    const upTo = Math.min(request.upTo, place.untilOffset);
    if (from >= upTo || place.maxTimestampMs < request.timestampMs) continue;
    const { partitionId, timestampMs } = request;
    const reader = files.reader(partitionId, place);
    const search = () => {
      const file = files.open(place.path);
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
  garbage.note(step.bytes);
  return { type: "checked", id: request.id, ...step, tookMs: performance.now() - beganMs };
}
