/** Keeps the state that a new file must copy small, by moving the rest into blocks (L130 to L133). */
import { ProducerState, UNPACKED_PRODUCERS_MAX } from "@vitrine/storage/log";
import { loadSideTables } from "../recovery/load-logs.ts";
import { EPOCH_ROWS_MAX, saveEpochs } from "../writing/epoch-rows.ts";
import { blocksOf, copyBlock, producerBlocksOf, setProducerBlocks } from "../writing/log-blocks.ts";
import { type LogState, NO_SIDE_TABLES } from "../writing/log-state.ts";
import type { OpWriter } from "../writing/op-writer.ts";
import { saveProducer } from "../writing/producer-rows.ts";
import { packSegments } from "../writing/segments.ts";
import type { Shards } from "./shards.ts";

/** One step does about this much work, which bounds the delay for commits. A byte of a copied block counts as one. */
const STEP_COST = 256 * 1024;
/** A step does this many times more while files change faster than their segments are packed. */
const CATCH_UP_FACTOR = 4;
const LOG_COST = 8 * 1024;
const ENCODED_BYTE_COST = 8;
/** Bounds on a log's share of `segmentRowsMax`. */
const LOG_SEGMENT_ROWS = { min: 2, max: 64 };
/** Start-up commits after it has packed this many rows, which bounds the size of the write-ahead log. */
const START_STEP_ROWS = 50_000;

/** Packs segments, and copies the blocks that only one intact sealed file has. Returns false if there was no work. */
export function packStep(shards: Shards, writer: OpWriter, commit: () => void, stepCost = STEP_COST): boolean {
  const { min, max } = LOG_SEGMENT_ROWS;
  const singlesMax = Math.max(min, Math.min(max, shards.options.segmentRowsMax / writer.logs.size));
  const isIntact = (fileNo: number) => shards.files.has(fileNo) && !shards.isDamaged(fileNo);
  let cost = 0;
  let costMax = stepCost;
  writer.done.clear();
  // In a fixed order, the last logs would never be packed while files change faster than a pass completes.
  for (const log of [...writer.logs.values()].toSorted((a, b) => b.segments.length - a.segments.length)) {
    const costBefore = cost;
    const packed = packSegments(log.segments, log.fileNo, singlesMax);
    if (packed) {
      if (log.segments.filter((segment) => !segment.packed).length > 2 * singlesMax)
        costMax = stepCost * CATCH_UP_FACTOR;
      writer.markChanged(log);
      log.segments = packed;
    }
    for (const block of blocksOf(log)) {
      if (block.fileNos.length === 0) cost += block.sizeBytes * ENCODED_BYTE_COST;
      else if (block.bytes && cost < costMax && !block.fileNos.includes(log.fileNo)) {
        const intact = block.fileNos.filter(isIntact);
        if (intact.length >= 2) continue;
        writer.markBlocksChanged(log);
        block.fileNos = intact;
        copyBlock(shards.activeFile(log.fileNo).statements, log, block);
        cost += block.sizeBytes;
      }
    }
    if (cost > costBefore) cost += LOG_COST;
    if (cost >= costMax) break;
  }
  if (cost === 0) return false;
  writer.flush();
  commit();
  return true;
}

/** Moves about `bytesMax` of a log's blocks out of a sealed file, and returns their size. */
export function moveBlocks(shards: Shards, writer: OpWriter, log: LogState, fileNo: number, bytesMax: number): number {
  let bytes = 0;
  for (const block of blocksOf(log)) {
    if (bytes >= bytesMax || !block.bytes || !block.fileNos.includes(fileNo)) continue;
    writer.markBlocksChanged(log);
    block.fileNos = block.fileNos.filter((other) => other !== fileNo);
    if (!block.fileNos.includes(log.fileNo)) copyBlock(shards.activeFile(log.fileNo).statements, log, block);
    bytes += block.sizeBytes;
  }
  return bytes;
}

/**
 * Packs what an earlier release or a salvage left as rows, before the broker loads them as objects. Each log changes in
 * one transaction, and both forms mean the same, so the next start continues after a crash.
 */
export function packAtStart(shards: Shards, writer: OpWriter, commit: () => void): void {
  const logs = new Map(writer.logs.values().map((log) => [log.id, log]));
  let rows = 0;
  const commitRows = () => {
    writer.flush();
    commit();
    writer.done.clear();
    rows = 0;
  };
  writer.done.clear();
  for (const file of shards.active) {
    const select = file.db.prepare<[number, number], number>(
      `SELECT partition_id FROM producers WHERE (SELECT count(*) FROM producers) > ?
       UNION SELECT partition_id FROM leader_epochs GROUP BY partition_id HAVING count(*) > ?`,
    );
    for (const id of select.pluck().all(UNPACKED_PRODUCERS_MAX, EPOCH_ROWS_MAX)) {
      const log = logs.get(id);
      if (log?.fileNo !== file.fileNo) continue;
      const { epochs, producers } = loadSideTables(file, id).get(id) ?? NO_SIDE_TABLES;
      const state = new ProducerState(producers, () => {}, { blocks: producerBlocksOf(log) });
      state.pack(Date.now(), log.highWatermark);
      writer.markBlocksChanged(log);
      setProducerBlocks(log, state.blocks);
      file.statements.removeProducers.run(id);
      for (const entry of state.unpacked) saveProducer(file.statements, id, entry);
      saveEpochs(file.statements, id, epochs);
      if ((rows += producers.length + epochs.length) >= START_STEP_ROWS) commitRows();
    }
  }
  commitRows();
  while (packStep(shards, writer, commit, 32 * STEP_COST));
}
