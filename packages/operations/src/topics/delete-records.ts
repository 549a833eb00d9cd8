/** Deletes records from the start of partitions, and records the new log start offsets in the audit log. */
import { kafkaProblem, throwProblem, withSideEffects } from "@vitrine/api";
import type { ActionChange } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { type Admin, EARLIEST, KafkaError } from "@vitrine/kafka-client";
import { knownOffsets } from "./log-bounds.ts";

const STARTS_MS = 1_000;
const CONCURRENT_PARTITIONS = 16;

/** Deletes the records below `offset`: `LATEST`, one offset, or one per partition. Returns the log start offsets. */
export async function deleteRecords(
  admin: Admin,
  topic: TopicInfo,
  partitions: readonly number[],
  offset: number | ReadonlyMap<number, number>,
): Promise<ReadonlyMap<number, number>> {
  const before = await knownOffsets(admin, topic, { partitions, timestamp: EARLIEST, timeoutMs: STARTS_MS });
  const after = new Map<number, number>();
  try {
    for (let at = 0; at < partitions.length; at += CONCURRENT_PARTITIONS) {
      const steps = partitions.slice(at, at + CONCURRENT_PARTITIONS).map(async (partition) => {
        const own = typeof offset === "number" ? offset : offset.get(partition)!;
        after.set(partition, await deleteBefore(admin, topic.name, partition, own));
      });
      // Wait for all partitions, because others may succeed after the first failure.
      const mayBeApplied = (await Promise.allSettled(steps)).some(
        (step) =>
          step.status === "rejected" && step.reason instanceof KafkaError && step.reason.failure.sideEffects !== "none",
      );
      await withSideEffects(after.size > 0 ? "applied" : mayBeApplied ? "possible" : "none", Promise.all(steps));
    }
    return after;
  } finally {
    admin.engine.noteAction("delete-records", changedStarts(topic, before, after));
  }
}

async function deleteBefore(admin: Admin, topic: string, partition: number, offset: number): Promise<number> {
  try {
    return await admin.deleteRecords({ topic, partition }, offset);
  } catch (error) {
    if (!(error instanceof KafkaError) || error.failure.error !== "OFFSET_OUT_OF_RANGE") throw error;
    const detail = `cannot delete records before offset ${offset}: ${topic}-${partition} ends before that offset`;
    const hint = "before=latest deletes all committed records";
    return throwProblem(kafkaProblem("OFFSET_OUT_OF_RANGE", detail, { topic, partition, hint }));
  }
}

function changedStarts(
  { name }: TopicInfo,
  before: ReadonlyMap<number, number>,
  after: ReadonlyMap<number, number>,
): ActionChange[] {
  return [...after]
    .toSorted(([a], [b]) => a - b)
    .filter(([partition, logStart]) => logStart !== before.get(partition))
    .map(([partition, logStart]) => ({
      of: "topic",
      name,
      field: `log start of partition ${partition}`,
      before: String(before.get(partition) ?? "unknown"),
      after: String(logStart),
    }));
}
