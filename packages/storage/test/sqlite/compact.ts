import { Offset } from "@vitrine/core";
import type { PartitionLog } from "@vitrine/storage/log";
import type { TestStore } from "./open-store.ts";

/** Compacts [log start, upTo) as the broker does, committing each step before requesting the next. */
export async function compact(store: TestStore, log: PartitionLog, upTo: number, run = 1, nowMs = 5000): Promise<void> {
  const plan = {
    dirtyFrom: log.cleanedTo,
    upTo: Offset(upTo),
    highWatermark: log.highWatermark,
    nowMs,
    deleteRetentionMs: 100,
    purgeLimit: log.highWatermark,
    keysMax: 1000,
    producers: { unpacked: [], blocks: [] },
  };
  for (let from = log.logStartOffset; ;) {
    const result = await store.query((id) => log.clean(id, { run, plan, from }));
    if (result.type !== "cleaned") throw new Error(JSON.stringify(result));
    const { step } = result;
    if (step.kind !== "filtered") continue;
    if (step.batches) log.replace(step.from, step.upTo, step.batches);
    if (step.upTo >= step.end) log.setCleanedTo(step.end, true);
    await store.commit();
    if (step.upTo >= step.end) return;
    from = step.upTo;
  }
}
