/**
 * Entry point of the cleaner thread. It scans logs, computes their compacted batches and builds key indexes. It writes
 * only the indexes; the storage thread writes everything else.
 */
import { parentPort } from "node:worker_threads";
import { Offset } from "@vitrine/core";
import { type Batch, CleaningRun, type CleanStep, NO_TIME_MS, SegmentCutter, type Survey } from "@vitrine/log";
import { newestTimestamp, ProtocolError, recordFormat } from "@vitrine/protocol";
import { batchOf } from "../writing/batch-header.ts";
import { answerQuestions } from "./file-requests.ts";
import { findKey } from "../key-index/find-key.ts";
import { KeyIndexBuilder } from "../key-index/key-index-builder.ts";
import type { CleanMessage, FromReader, IndexMessage, IndexStep, SurveyMessage } from "../transfer/messages.ts";
import { ReadFiles } from "./read-files.ts";
import { inSharedMemory } from "../transfer/shared-batches.ts";
import { PassingGarbage } from "../transfer/shared-garbage.ts";

/** A log in more places than this is put anew as a whole, so that they become one: each piece of a compaction writes down all places. */
const PLACES_MAX = 256;

const files = new ReadFiles();
const garbage = new PassingGarbage();
/** The compaction under way; the map of keys is its memory. */
let current: { readonly number: number; readonly run: CleaningRun } | null = null;
let indexing: KeyIndexBuilder | null = null;

answerQuestions(
  parentPort!,
  files,
  (question) => {
    if (question.type === "survey") return { type: "surveyed", id: question.id, survey: survey(question) };
    if (question.type === "find-key") return { type: "key-found", id: question.id, places: findKey(files, question) };
    return question.type === "clean" ? stepAnswer(question.id, clean(question)) : null;
  },
  (error) => (error instanceof ProtocolError ? { type: "no-records", reason: `${error.message}.` } : null),
  indexKeys,
);

function indexKeys({ path, omitted }: IndexMessage): IndexStep {
  const beganMs = performance.now();
  let isDone = true;
  let fault: string | null = null;
  try {
    if (indexing?.path !== path) {
      indexing?.abandon();
      indexing = null;
      indexing = new KeyIndexBuilder(files, path, omitted);
    }
    isDone = indexing.step();
  } catch (error) {
    indexing?.abandon();
    fault = error instanceof Error ? error.message : String(error);
  }
  if (isDone || fault !== null) indexing = null;
  return { isDone, tookMs: performance.now() - beganMs, fault };
}

/** What cannot be unpacked is told with its place. */
function openStored(batch: Uint8Array): ReturnType<typeof recordFormat.open> {
  try {
    return recordFormat.open(batch);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    const { baseOffset } = batchOf(batch).facts;
    throw new ProtocolError(`the batch at offset ${baseOffset} cannot be decoded: ${error.message}`, error.errorName);
  }
}

/** No batch is loaded. */
function survey({ partitionId, places, spec }: SurveyMessage): Survey {
  const cutter = new SegmentCutter(spec);
  for (const row of files.places(partitionId, places, spec.from, spec.upTo)) {
    const place = {
      baseOffset: row.base_offset,
      lastOffset: row.last_offset,
      sizeBytes: row.size_bytes,
      maxTimestampMs: row.max_timestamp_ms,
    };
    if (!cutter.add(place)) break;
  }
  return cutter.result();
}

function clean({ partitionId, places, run, plan, from }: CleanMessage): CleanStep {
  if (current?.number !== run) {
    if (!plan) throw new Error("this step belongs to a compaction run that no longer exists");
    current = { number: run, run: new CleaningRun(plan, { ...recordFormat, open: openStored }) };
  }
  const read = (readFrom: Offset, upTo: Offset, maxBytes: number, maxBatches: number) => {
    const found: Batch[] = [];
    let bytes = 0;
    for (const [row] of files.batches(partitionId, places, readFrom, upTo)) {
      bytes += row.size_bytes;
      if (found.length > 0 && (bytes > maxBytes || found.length >= maxBatches)) break;
      const { facts } = batchOf(row.bytes);
      // In a file of an earlier version a header without a time may hide that of the records.
      const ownMs = facts.maxTimestampMs < 0 ? newestTimestamp(row.bytes) : NO_TIME_MS;
      const maxTimestampMs = ownMs >= 0 ? ownMs : row.max_timestamp_ms;
      found.push({ bytes: row.bytes, facts: { ...facts, maxTimestampMs } });
    }
    return found;
  };
  const aborted = (start: Offset, end: Offset) => files.aborted(partitionId, places, start, end);
  const step = current.run.step(Offset(from), { batches: read, aborted }, { putsAllAnew: places.length > PLACES_MAX });
  if (step.kind === "filtered" && step.upTo >= step.end) current = null;
  return step;
}

/** Batches cross as bytes in shared memory and the times they are filed under. */
function stepAnswer(id: number, step: CleanStep): FromReader {
  if (step.kind === "noted" || step.batches === null) return { type: "cleaned", id, step, survivors: null };
  const { memory, ends } = inSharedMemory(step.batches.map(({ bytes }) => bytes));
  garbage.note(memory.byteLength);
  const timesMs = step.batches.map(({ facts }) => facts.maxTimestampMs);
  return { type: "cleaned", id, step: { ...step, batches: null }, survivors: { memory, ends, timesMs } };
}
