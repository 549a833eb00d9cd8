/** The idle producers of one partition, as a list of blocks, oldest first. A producer is in at most one of them. */
import { groupsToMerge } from "../store/packed-columns.ts";
import { ProducerBlock, type StoredProducerBlock } from "./producer-block.ts";
import { newestOffsetOf, type ProducerEntry } from "./producer-entry.ts";

/** Larger blocks would make lookups faster, but a block is built within one turn of the broker. */
const BLOCK_ROWS_MAX = 8192;

export class PackedProducers {
  #blocks: ProducerBlock[];
  #nextBlockId: number;
  #size: number;
  /** Saves the second search when a new producer's batch is checked and then appended. */
  #absentId = -1;

  constructor(stored: readonly StoredProducerBlock[]) {
    this.#blocks = stored.map((block) => new ProducerBlock(block));
    this.#nextBlockId = stored.reduce((next, { id }) => Math.max(next, id + 1), 0);
    this.#size = stored.reduce((sum, { size }) => sum + size, 0);
  }

  get size(): number {
    return this.#size;
  }

  get stored(): StoredProducerBlock[] {
    return this.#blocks.map((block) => block.stored);
  }

  get(producerId: number): ProducerEntry | null {
    const found = this.#find(producerId);
    return found && found.block.entryAt(found.row);
  }

  /** Removes and returns a producer. */
  take(producerId: number): ProducerEntry | null {
    const found = this.#find(producerId);
    if (found) this.#remove(found.block, found.row);
    return found && found.block.entryAt(found.row);
  }

  /** Removes and returns the producers with a batch or marker at or after `offset`. */
  takeFrom(offset: number): ProducerEntry[] {
    const taken: ProducerEntry[] = [];
    for (const block of this.#blocks) {
      if (block.newestOffset < offset) continue;
      for (const row of block.rows()) {
        const entry = block.entryAt(row);
        if (newestOffsetOf(entry) < offset) continue;
        this.#remove(block, row);
        taken.push(entry);
      }
    }
    return taken;
  }

  /** The last `limit` producers, oldest first. */
  newest(limit: number): ProducerEntry[] {
    const parts: ProducerEntry[][] = [];
    for (let at = this.#blocks.length - 1, left = limit; at >= 0 && left > 0; at--) {
      const block = this.#blocks[at]!;
      parts.unshift(block.lastRows(left).map((row) => block.entryAt(row)));
      left -= block.size;
    }
    return parts.flat();
  }

  /** Removes up to `limit` of the oldest producers that were last seen by `lastSeenMsMax`, and returns how many. */
  removeOldest(limit: number, lastSeenMsMax = Infinity): number {
    let removed = 0;
    for (const block of this.#blocks)
      for (const row of block.rows()) {
        if (removed >= limit || block.lastSeenMsAt(row) > lastSeenMsMax) break;
        this.#remove(block, row);
        removed++;
      }
    return removed;
  }

  /** Also merges small blocks, and rewrites those that have lost more than half of their rows. */
  add(entries: readonly ProducerEntry[], nowMs: number): void {
    const parts: (ProducerBlock | ProducerEntry[])[] = [...this.#blocks];
    for (let at = 0; at < entries.length; at += BLOCK_ROWS_MAX) parts.push(entries.slice(at, at + BLOCK_ROWS_MAX));
    const groups = groupsToMerge(parts, (part) => (Array.isArray(part) ? part.length : part.size), BLOCK_ROWS_MAX);
    // Many blocks may become sparse together. Those that this call leaves are rewritten by later ones.
    let hasRewritten = false;
    this.#blocks = groups.flatMap((group) => {
      if (group.every((part) => part instanceof ProducerBlock)) {
        if (hasRewritten || (group.length === 1 && group[0]!.size * 2 >= group[0]!.rowCount)) return group;
        hasRewritten = true;
      }
      const merged = group.flatMap((part) =>
        Array.isArray(part) ? part : Array.from(part.rows(), (row) => part.entryAt(row)),
      );
      // Expiry reads only the start of each block.
      merged.sort((a, b) => (a.lastSeenMs ?? nowMs) - (b.lastSeenMs ?? nowMs));
      return ProducerBlock.of(this.#nextBlockId++, merged, nowMs);
    });
    this.#size += entries.length;
    this.#absentId = -1;
  }

  #find(producerId: number): { block: ProducerBlock; row: number } | null {
    if (producerId === this.#absentId) return null;
    for (let at = this.#blocks.length - 1; at >= 0; at--) {
      const block = this.#blocks[at]!;
      const row = block.rowOf(producerId);
      if (row >= 0) return { block, row };
    }
    this.#absentId = producerId;
    return null;
  }

  #remove(block: ProducerBlock, row: number): void {
    block.remove(row);
    this.#size--;
    if (block.size === 0) this.#blocks = this.#blocks.filter((other) => other !== block);
  }
}
