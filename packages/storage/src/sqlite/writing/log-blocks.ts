/**
 * Stores the blocks that hold a log's older segments and idle producers (L130). Like a batch, a block stays in the file
 * in which it was written, and the active file only refers to it. A new file therefore does not copy old state.
 */
import type { StoredProducerBlock } from "@vitrine/storage/log";
import type { PackedStateRow, Statements } from "../files/statements.ts";
import type { LogState } from "./log-state.ts";
import { type Block, isPacked, newBlock, NO_FILE, type PackedSegments } from "./segments.ts";

export type PackedState = Pick<LogState, "id" | "segments" | "producerBlocks">;

/** The elements of the JSON arrays in `packed_state`. */
type BlockJson = [id: number, sizeBytes: number, crc: number, fileNos: number[]];
type ProducersJson = [block: BlockJson, fromRow: number, size: number, removedBase64: string | null];
type SegmentsJson = [
  block: BlockJson,
  fromRow: number,
  untilRow: number,
  lowestFileNo: number,
  highestFileNo: number,
  fromOffset: number,
  untilOffset: number,
  sizeBytes: number,
  maxTimestampMs: number,
  abortedFrom: number | null,
];

export function blocksOf({ segments, producerBlocks }: PackedState): Set<Block> {
  const blocks = new Set<Block>();
  for (const { packed } of segments) if (packed) blocks.add(packed.block);
  for (const { block } of producerBlocks) blocks.add(block);
  return blocks;
}

/** Takes the broker's list, in which the blocks that are already stored keep their locations. */
export function setProducerBlocks(log: LogState, blocks: readonly StoredProducerBlock[]): void {
  const known = new Map(log.producerBlocks.map(({ block }) => [block.id, block]));
  log.producerBlocks = blocks.map(({ id, bytes, ...rows }) => ({
    block: known.get(id) ?? newBlock("producers", id, bytes),
    ...rows,
  }));
}

/** The readable blocks, for the broker. */
export function producerBlocksOf({ producerBlocks }: PackedState): StoredProducerBlock[] {
  return producerBlocks.flatMap(({ block: { id, bytes }, ...rows }) => (bytes ? [{ id, bytes, ...rows }] : []));
}

/** Adds a copy in the log's active file. The caller then saves the log's packed state. */
export function copyBlock(statements: Statements, log: LogState, block: Block): void {
  statements.saveBlock.run(log.id, block.kind, block.id, block.bytes);
  block.fileNos.push(log.fileNo);
}

/** Deletes the log's blocks in the active file to which it no longer refers, so that their pages are used again. */
export function removeUnusedBlocks(statements: Statements, log: LogState): void {
  const used = [...blocksOf(log)].filter(({ fileNos }) => fileNos.includes(log.fileNo));
  statements.removeOtherBlocks.run(log.id, JSON.stringify(used.map(({ kind, id }) => `${kind}${id}`)));
}

/** Writes the log's new blocks, and its references to all blocks. */
export function savePackedState(statements: Statements, log: LogState): void {
  const blocks = blocksOf(log);
  if (blocks.size === 0) return void statements.removePackedState.run(log.id);
  for (const block of blocks) if (block.fileNos.length === 0) copyBlock(statements, log, block);
  const segments = log.segments.filter(isPacked);
  const producers = log.producerBlocks.map(({ block, fromRow, size, removedBits }): ProducersJson => {
    return [blockJson(block), fromRow, size, removedBits && Buffer.from(removedBits).toString("base64")];
  });
  statements.savePackedState.run(
    log.id,
    segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    JSON.stringify(segments.map(segmentsJson)),
    JSON.stringify(producers),
  );
}

/** The blocks have no bytes yet; `loadBlocks` reads them. */
export function packedStateOf(row: PackedStateRow): PackedState {
  // A change in the middle of a block leaves two references to it.
  const blocks = new Map<number, Block>();
  const segments = (JSON.parse(row.segments) as SegmentsJson[]).map((json): PackedSegments => {
    const [stored, fromRow, untilRow, lowestFileNo, highestFileNo, ...summary] = json;
    const [fromOffset, untilOffset, sizeBytes, maxTimestampMs, abortedFrom] = summary;
    const block = blocks.get(stored[0]) ?? blockOf("segments", stored);
    blocks.set(block.id, block);
    const packed = { block, fromRow, untilRow, lowestFileNo, highestFileNo };
    return { fromOffset, untilOffset, fileNo: NO_FILE, sizeBytes, maxTimestampMs, abortedFrom, fileCommits: 0, packed };
  });
  const producerBlocks = (JSON.parse(row.producers) as ProducersJson[]).map(([block, fromRow, size, removed]) => {
    const removedBits = removed === null ? null : new Uint8Array(Buffer.from(removed, "base64"));
    return { block: blockOf("producers", block), fromRow, size, removedBits };
  });
  return { id: row.partition_id, segments, producerBlocks };
}

function segmentsJson(segment: PackedSegments): SegmentsJson {
  const { block, fromRow, untilRow, lowestFileNo, highestFileNo } = segment.packed;
  const { fromOffset, untilOffset, sizeBytes, maxTimestampMs, abortedFrom } = segment;
  const summary = [fromOffset, untilOffset, sizeBytes, maxTimestampMs, abortedFrom] as const;
  return [blockJson(block), fromRow, untilRow, lowestFileNo, highestFileNo, ...summary];
}

function blockJson({ id, sizeBytes, crc, fileNos }: Block): BlockJson {
  return [id, sizeBytes, crc, fileNos];
}

function blockOf(kind: Block["kind"], [id, sizeBytes, crc, fileNos]: BlockJson): Block {
  return { kind, id, sizeBytes, crc, fileNos, bytes: null };
}
