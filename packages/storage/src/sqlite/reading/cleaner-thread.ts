/**
 * Entry point of the cleaner thread. It scans logs, computes their compacted batches and builds key indexes. It writes
 * only the indexes; the storage thread writes everything else.
 */
import { parentPort } from "node:worker_threads";
import { Offset } from "@vitrine/core";
import {
  type Batch,
  CleaningRun,
  type CleanStep,
  entireRange,
  NO_TIME_MS,
  SegmentSplitter,
  type Survey,
} from "@vitrine/storage/log";
import { newestTimestamp, ProtocolError, recordFormat } from "@vitrine/protocol";
import { batchOf } from "../writing/batch-header.ts";
import { serveRequests } from "./file-requests.ts";
import { findKey } from "../key-index/find-key.ts";
import { KeyIndexBuilder } from "../key-index/key-index-builder.ts";
import { KeyReader } from "../key-index/key-reader.ts";
import { RecentKeys } from "../key-index/recent-keys.ts";
import type { CleanMessage, FromReader, IndexMessage, IndexStep, SurveyMessage } from "../transfer/messages.ts";
import { ReadFiles } from "./read-files.ts";
import { inSharedMemory } from "../transfer/shared-batches.ts";
import { ShortLivedGarbage } from "../transfer/shared-garbage.ts";

/** A log with more extents is rewritten entirely to merge them, because every compaction step stores the full list. */
const EXTENTS_MAX = 256;

const files = new ReadFiles();
const recentKeys = new RecentKeys();
const keyReader = new KeyReader(files);
const garbage = new ShortLivedGarbage();
/** The compaction in progress, which holds the key map. */
let current: { readonly number: number; readonly run: CleaningRun } | null = null;
let indexing: KeyIndexBuilder | null = null;

serveRequests(
  parentPort!,
  files,
  (request) => {
    if (request.type === "survey") return { type: "surveyed", id: request.id, survey: survey(request) };
    if (request.type === "find-key") {
      const unindexed = new Set<number>();
      const { read } = request.search;
      const matches = read
        ? { ...entireRange(request.search), records: files.inTransaction(() => keyReader.read(request, read)) }
        : findKey(files, recentKeys, request, unindexed);
      return { type: "key-found", id: request.id, matches, unindexed };
    }
    return request.type === "clean" ? stepResponse(request.id, clean(request)) : null;
  },
  (error) => (error instanceof ProtocolError ? { type: "undecodable", reason: `${error.message}.` } : null),
  indexKeys,
  (path) => recentKeys.forget(path),
);

function indexKeys({ path, omitted }: IndexMessage): IndexStep {
  const beganMs = performance.now();
  let isDone = true;
  let failure: string | null = null;
  try {
    if (indexing?.path !== path) {
      indexing?.abandon();
      indexing = null;
      indexing = new KeyIndexBuilder(files, path, omitted);
    }
    isDone = indexing.step();
    if (isDone) recentKeys.forget(path);
  } catch (error) {
    indexing?.abandon();
    failure = error instanceof Error ? error.message : String(error);
  }
  if (isDone) indexing = null;
  return { isDone, tookMs: performance.now() - beganMs, failure };
}

/** Adds the batch's offset to a decoding error. */
function openStored(batch: Uint8Array): ReturnType<typeof recordFormat.open> {
  try {
    return recordFormat.open(batch);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    const { baseOffset } = batchOf(batch).meta;
    throw new ProtocolError(`the batch at offset ${baseOffset} cannot be decoded: ${error.message}`, error.errorName);
  }
}

/** Reads only index entries, not batch contents. */
function survey({ partitionId, extents, spec }: SurveyMessage): Survey {
  const splitter = new SegmentSplitter(spec);
  for (const row of files.entries(partitionId, extents, spec.from, spec.upTo)) {
    const batch = {
      baseOffset: row.base_offset,
      lastOffset: row.last_offset,
      sizeBytes: row.size_bytes,
      maxTimestampMs: row.max_timestamp_ms,
    };
    if (!splitter.add(batch)) break;
  }
  return splitter.result();
}

function clean({ partitionId, extents, run, plan, from, approved }: CleanMessage): CleanStep {
  if (current?.number !== run) {
    if (!plan) throw new Error("this step belongs to a compaction run that no longer exists");
    current = { number: run, run: new CleaningRun(plan, { ...recordFormat, open: openStored }) };
  }
  const read = (readFrom: Offset, upTo: Offset, maxBytes: number, maxBatches: number) => {
    const found: Batch[] = [];
    let bytes = 0;
    for (const [row] of files.batches(partitionId, extents, readFrom, upTo)) {
      bytes += row.size_bytes;
      if (found.length > 0 && (bytes > maxBytes || found.length >= maxBatches)) break;
      const { meta } = batchOf(row.bytes);
      // In files of earlier versions, a header may lack the max timestamp although its records have timestamps.
      const ownMs = meta.maxTimestampMs < 0 ? newestTimestamp(row.bytes) : NO_TIME_MS;
      const maxTimestampMs = ownMs >= 0 ? ownMs : row.max_timestamp_ms;
      found.push({ bytes: row.bytes, meta: { ...meta, maxTimestampMs } });
    }
    return found;
  };
  const aborted = (start: Offset, end: Offset) => files.aborted(partitionId, extents, start, end);
  const step = current.run.step(
    Offset(from),
    { batches: read, aborted },
    { approved, rewritesAll: extents.length > EXTENTS_MAX },
  );
  if (step.kind === "filtered" && step.upTo >= step.end) current = null;
  return step;
}

/** Batches are sent as bytes in shared memory, together with their indexed timestamps. */
function stepResponse(id: number, step: CleanStep): FromReader {
  if (step.kind !== "filtered" || step.batches === null) return { type: "cleaned", id, step, survivors: null };
  const { memory, ends } = inSharedMemory(step.batches.map(({ bytes }) => bytes));
  garbage.record(memory.byteLength);
  const timesMs = step.batches.map(({ meta }) => meta.maxTimestampMs);
  return { type: "cleaned", id, step: { ...step, batches: null }, survivors: { memory, ends, timesMs } };
}
