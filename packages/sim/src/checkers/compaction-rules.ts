/** S48: checks the result of compaction on each disk, whenever compaction advances there and at the end of the run. */
import { invariant, type NodeId } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import { readRecords } from "@vitrine/protocol";
import type { SimNode } from "../cluster/sim-node.ts";
import type { Ledger } from "./ledger.ts";
import type { World } from "./world.ts";

export class CompactionRules {
  readonly #world: World;
  /** Each log's compaction count at its last check, by node. */
  readonly #cleanings = new Map<NodeId, Map<LogKey, number>>();
  /** How far any replica of a log has ever been compacted. */
  readonly #cleanedTo = new Map<LogKey, number>();
  /** The number of compactions that changed a log, across all nodes. */
  compactions = 0;

  constructor(world: World) {
    this.#world = world;
  }

  check(node: SimNode): void {
    const known = this.#cleanings.getOrInsertComputed(node.id, () => new Map<LogKey, number>());
    for (const [key, log] of node.options.disk.logs) {
      if (log.cleanings === (known.get(key) ?? 0)) continue;
      known.set(key, log.cleanings);
      this.compactions += 1;
      this.#cleanedTo.set(key, Math.max(this.#cleanedTo.get(key) ?? 0, log.cleanedTo));
      if (!this.#world.cluster.options.deletesRecords) this.#checkCompacted(node, key);
    }
  }

  /** Whether any replica has compacted the log. A follower may have fetched that replica's result. */
  wasCompacted(key: LogKey): boolean {
    return this.#cleanedTo.has(key);
  }

  /** Checks that the replica's disk has the newest committed record of every key. */
  checkFinalState(node: SimNode, key: LogKey): void {
    const log = node.options.disk.logs.get(key);
    const ledger = this.#world.ledger(key);
    const found = new Set(log?.batches.flatMap(({ bytes }) => readRecords(bytes).map(({ offset }) => offset)));
    for (const [text, offset] of newestBelow(ledger, Infinity))
      invariant(
        found.has(offset),
        `S48 node ${node.id} lacks ${ledger.name}:${offset}, the newest record of key ${text}`,
      );
  }

  /**
   * In the compacted range, each key appears once, with its newest committed record in that range. That record may be
   * missing only if another replica, from which this one may have fetched, was compacted further.
   */
  #checkCompacted(node: SimNode, key: LogKey): void {
    const log = node.options.disk.logs.get(key)!;
    const ledger = this.#world.ledger(key);
    const found = new Map<string, number>();
    for (const { bytes, meta } of log.batches) {
      if (meta.lastOffset >= log.cleanedTo) break;
      for (const record of readRecords(bytes)) {
        if (record.key === null) continue;
        const text = textOf(record.key);
        invariant(
          !found.has(text),
          `S48 node ${node.id} holds ${ledger.name}:${found.get(text)} and ${record.offset} of key ${text}, compacted up to ${log.cleanedTo}`,
        );
        found.set(text, record.offset);
      }
    }
    const newestCompacted = newestBelow(ledger, this.#cleanedTo.get(key) ?? 0);
    for (const [text, offset] of newestBelow(ledger, log.cleanedTo))
      invariant(
        found.get(text) === offset || offset < log.logStartOffset || newestCompacted.get(text) !== offset,
        `S48 node ${node.id} lost ${ledger.name}:${offset}, the newest record of key ${text} below ${log.cleanedTo}`,
      );
  }
}

function newestBelow(ledger: Ledger, end: number): Map<string, number> {
  const newest = new Map<string, number>();
  for (const entry of ledger.entries) {
    if (entry.end > end) break;
    for (const { key, offset } of readRecords(entry.bytes)) if (key !== null) newest.set(textOf(key), offset);
  }
  return newest;
}

/** One character per byte, because the keys of `__consumer_offsets` are not UTF-8. */
export function textOf(key: Uint8Array): string {
  return String.fromCharCode(...key);
}
