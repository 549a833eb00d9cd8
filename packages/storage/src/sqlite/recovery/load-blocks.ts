/** Reads and verifies the blocks to which the logs' state refers (DF23). */
import { crc32 } from "node:zlib";
import type { Database } from "better-sqlite3";
import { CorruptData, unlessDamaged } from "../disk/disk-errors.ts";
import { locking } from "../disk/foreign-locks.ts";
import { openReadOnly } from "../files/open-existing.ts";
import { blocksOf, type PackedState } from "../writing/log-blocks.ts";
import type { Block } from "../writing/segments.ts";
import { collectYoung } from "../transfer/shared-garbage.ts";

/** SQLite returns each block in a new buffer. The allocator would keep the memory of all that were alive at once. */
const UNCOLLECTED_BYTES_MAX = 2 * 1024 * 1024;
let uncollectedBytes = 0;

interface Wanted {
  readonly partitionId: number;
  readonly block: Block;
}

/**
 * Sets the bytes of each block that has a readable copy, and forgets the copies that failed before it, which
 * maintenance then replaces. A block without one keeps its locations, so putting a file back restores it. `sourceOf`
 * returns a file's connection or its path.
 */
export function loadBlocks(logs: Iterable<PackedState>, sourceOf: (fileNo: number) => Database | string): void {
  let wanted = wantedBy(logs);
  for (let copy = 0; wanted.length > 0; copy++) {
    for (const [fileNo, group] of Map.groupBy(wanted, ({ block }) => block.fileNos[copy]!))
      unlessDamaged(() => loadFrom(sourceOf(fileNo), group));
    for (const { block } of wanted) if (block.bytes) block.fileNos.splice(0, copy);
    wanted = wanted.filter(({ block }) => !block.bytes && copy + 1 < block.fileNos.length);
  }
}

/** Throws CorruptData if a block is damaged whose only copy is in this file. */
export function verifyOwnBlocks(db: Database, fileNo: number, logs: Iterable<PackedState>, kind: Block["kind"]): void {
  const own = wantedBy(logs).filter(({ block }) => block.kind === kind && block.fileNos.every((no) => no === fileNo));
  if (own.length > 0 && !own.every(readerOf(db))) throw new CorruptData(`a block of ${kind} is corrupt`);
}

function wantedBy(logs: Iterable<PackedState>): Wanted[] {
  return [...logs].flatMap((log) => Array.from(blocksOf(log), (block) => ({ partitionId: log.id, block })));
}

function loadFrom(source: Database | string, wanted: readonly Wanted[]): void {
  if (typeof source === "string") {
    const db = locking(source, () => openReadOnly(source));
    try {
      return loadFrom(db, wanted);
    } finally {
      db.close();
    }
  }
  const read = readerOf(source);
  // Blocks with a similar lifetime share one buffer, because posting a message takes quadratic time in its buffers.
  for (const group of Map.groupBy(wanted, ({ block }) => block.kind).values()) {
    const memory = new Uint8Array(new SharedArrayBuffer(group.reduce((sum, { block }) => sum + block.sizeBytes, 0)));
    let at = 0;
    for (const each of group) {
      const bytes = read(each);
      if (!bytes) continue;
      memory.set(bytes, at);
      each.block.bytes = memory.subarray(at, (at += bytes.length));
    }
  }
}

function readerOf(db: Database): (wanted: Wanted) => Buffer | null {
  const select = db.prepare("SELECT bytes FROM blocks WHERE partition_id = ? AND kind = ? AND id = ?").pluck();
  return ({ partitionId, block: { kind, id, sizeBytes, crc } }) => {
    if ((uncollectedBytes += sizeBytes) > UNCOLLECTED_BYTES_MAX && collectYoung()) uncollectedBytes = 0;
    const bytes = unlessDamaged(() => select.get(partitionId, kind, id));
    return bytes instanceof Buffer && bytes.length === sizeBytes && crc32(bytes) === crc ? bytes : null;
  };
}
