/** Copies the planned batches and state into the active files. */
import { invariant } from "@vitrine/core";
import { transact } from "../files/file-maintenance.ts";
import type { ShardFile } from "../files/shard-file.ts";
import type { Shards } from "../files/shards.ts";
import type { LogState } from "../writing/log-state.ts";
import { removeRows, saveWholeLog } from "../writing/op-writer.ts";
import { copyBatch, saveAborted } from "../writing/replace-batches.ts";
import type { Storage } from "../writing/storage.ts";
import { floorOf, truncateStart } from "../writing/truncate-log.ts";
import { type SalvagePlan, TARGET_FILE_NO } from "./plan-salvage.ts";
import { NO_END, type SalvageSource } from "./salvage-source.ts";
import { mergeSegments } from "../writing/segments.ts";

/** Each active file takes one transaction, so after an error every log is either salvaged or unchanged. */
export function applySalvage({ shards, writer }: Storage, source: SalvageSource, plans: readonly SalvagePlan[]): void {
  for (const { state } of plans) writer.nextPartitionId = Math.max(writer.nextPartitionId, state.id + 1);
  const targetOf = ({ state: { descriptor } }: SalvagePlan) => {
    const known = writer.logs.get(descriptor.key);
    if (known) return shards.activeFile(known.fileNo);
    return shards.writable(shards.shardFor(descriptor.key, descriptor.retentionClass), writer.nextPartitionId);
  };
  for (const [file, group] of Map.groupBy(plans, targetOf)) {
    const states: LogState[] = [];
    transact(shards, file, writer.nextPartitionId, () => {
      for (const plan of group)
        states.push(writeLog(shards, file, source, plan, writer.logs.get(plan.state.descriptor.key)));
    });
    for (const state of states) writer.logs.set(state.descriptor.key, state);
    // Whatever the durability, because losses.json is about to state that these records are safe.
    file.sync();
  }
}

function writeLog(
  shards: Shards,
  file: ShardFile,
  source: SalvageSource,
  plan: SalvagePlan,
  known: LogState | undefined,
): LogState {
  const { statements, fileNo } = file;
  const { id, tailFrom, logEnd, tailBytes, segments } = plan.state;
  const copy = (from: number, upTo: number, clearsUpTo: number, sizeBytes: number) => {
    statements.replaceBatches.all(id, floorOf(file, id, from), from, clearsUpTo, clearsUpTo);
    statements.removeAborted.run(id, from, clearsUpTo);
    let copiedBytes = 0;
    // The batch after the planned ones may be the damaged one.
    for (const batch of sizeBytes > 0 ? source.batches(id, from, upTo) : []) {
      copyBatch(statements, id, batch);
      if ((copiedBytes += batch.size_bytes) >= sizeBytes) break;
    }
    invariant(copiedBytes === sizeBytes, `${source.entry.path} changed while it was being salvaged`);
  };
  for (const segment of segments)
    if (segment.fileNo === TARGET_FILE_NO)
      copy(segment.fromOffset, segment.untilOffset, segment.untilOffset, segment.sizeBytes);
  copy(tailFrom, logEnd, NO_END, tailBytes);
  for (const row of plan.aborted) saveAborted(file, id, row);
  const located = segments.map((segment) => (segment.fileNo === TARGET_FILE_NO ? { ...segment, fileNo } : segment));
  const state = { ...plan.state, fileNo, segments: mergeSegments(located) };
  // The log may start inside the file's first segment, whose parts can be measured only after the copy.
  truncateStart(shards, file, state, state.logStart);
  if (known) removeRows(file, known.id);
  saveWholeLog(file, state, plan.side);
  return state;
}
