/** A log that is compacted in the test's thread, to test which records survive. */
import { Offset, Uuid } from "@vitrine/core";
import type { CleanStep } from "../../src/log/compaction/cleaning-run.ts";
import type { CompactionPlan } from "../../src/log/compaction/compaction.ts";
import { MemoryLogStore } from "../../src/log/memory/memory-log.ts";
import type { LogEvent, PartitionLog, ReadSpec, TailRead } from "../../src/log/partition-log.ts";
import type { Batch } from "../../src/log/types.ts";
import { jsonFormat, keyedBatch, type KeyedBatch, recordsOf, type TestRecord } from "./keyed-batches.ts";
import { descriptorOf } from "./store-driver.ts";

const DIRECTORY = Uuid("d0000000000000000000aA");
export const RETENTION_MS = 100;

/** An in-memory log whose disk completes all pending work on request. */
export class TestLog {
  readonly store = new MemoryLogStore(DIRECTORY, { format: jsonFormat, tailBytesMax: 1 });
  readonly log: PartitionLog;
  #result: LogEvent | null = null;
  #runs = 0;

  constructor(batches: readonly KeyedBatch[] = []) {
    this.store.onEvent((event) => {
      if ("id" in event) this.#result = event;
    });
    this.log = this.store.create(descriptorOf(0, "compact:-1:-1"));
    for (const batch of batches) this.log.append(keyedBatch(batch));
    this.commit();
  }

  commit(): void {
    this.store.submitWrites();
    this.store.disk.settle();
    this.log.setHighWatermark(this.log.durableEndOffset);
  }

  batches(): readonly Batch[] {
    const spec = { from: this.log.logStartOffset, upTo: this.log.logEndOffset, maxBytes: 1e9 };
    const tail = this.log.readTail(spec);
    if (tail.kind === "batches") return tail.batches;
    const found: Batch[] = [];
    for (let from = spec.from; from < spec.upTo;) {
      const result = this.#query((id) => this.log.readCold(id, { ...spec, from }));
      const piece = result.type === "read" ? result.batches : [];
      if (piece.length === 0) break;
      found.push(...piece);
      from = Offset(piece.at(-1)!.meta.lastOffset + 1);
    }
    return found;
  }

  /** One read, from memory or from disk. */
  read(spec: ReadSpec): Omit<TailRead & { readonly kind: "batches" }, "kind"> {
    const read = this.log.readTail(spec);
    const result = read.kind === "cold" ? this.#query((id) => this.log.readCold(id, spec)) : read;
    if (!("batches" in result)) throw new Error(`unexpected ${JSON.stringify(result)}`);
    return result;
  }

  records(): TestRecord[] {
    return this.batches().flatMap(recordsOf);
  }

  /** As text: `k=v@offset`. */
  shown(): string[] {
    return this.records().map(({ key, value, offset }) => `${key}=${value}@${offset}`);
  }

  /** Compacts [log start, upTo), installing at most `piecesMax` steps. */
  clean(plan: Partial<CompactionPlan> = {}, piecesMax = Infinity): CleanStep & { readonly kind: "filtered" } {
    const { log } = this;
    const run = ++this.#runs;
    const dirtyFrom = Offset(Math.max(log.cleanedTo, log.logStartOffset));
    const whole: CompactionPlan = {
      dirtyFrom,
      upTo: log.lastStableOffset,
      highWatermark: log.highWatermark,
      nowMs: 1000,
      deleteRetentionMs: RETENTION_MS,
      purgeLimit: log.highWatermark,
      keysMax: 1000,
      producers: { unpacked: log.producers.unpacked, blocks: log.producers.blocks },
      ...plan,
    };
    let from = log.logStartOffset;
    for (let pieces = 0; ;) {
      const result = this.#query((id) => log.clean(id, { run, plan: whole, from }));
      if (result.type !== "cleaned") throw new Error(`unexpected ${JSON.stringify(result)}`);
      const { step } = result;
      if (step.kind !== "filtered") continue;
      if (step.batches) log.replace(step.from, step.upTo, step.batches);
      from = step.upTo;
      pieces += step.batches ? 1 : 0;
      const isDone = step.upTo >= step.end;
      if (isDone) log.setCleanedTo(step.end, pieces > 0);
      this.commit();
      if (isDone || pieces >= piecesMax) return step;
    }
  }

  #query(query: (id: number) => void): LogEvent {
    this.#result = null;
    query(1);
    this.store.disk.settle();
    return this.#result!;
  }
}

export const puts = (
  baseOffset: number,
  ...pairs: readonly [key: string | null, value: string | null][]
): KeyedBatch => ({
  baseOffset,
  records: pairs.map(([key, value]) => ({ key, value })),
});

/** The final value of each key after reading the entire log. */
export function valuesOf(records: readonly TestRecord[]): Record<string, string> {
  const values: Record<string, string> = {};
  for (const { key, value } of records) {
    if (key === null) continue;
    if (value === null) delete values[key];
    else values[key] = value;
  }
  return values;
}
