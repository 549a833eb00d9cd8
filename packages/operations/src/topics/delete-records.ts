/** Deletes records from the start of partitions, and records the new log start offsets in the audit log. */
import type { ActionChange } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/engine";
import { type Admin, EARLIEST, KafkaError } from "@vitrine/kafka-client";
import { problemOf } from "../problems/failure-problems.ts";
import { refuse, withSideEffects } from "../problems/problem-error.ts";
import { knownOffsets } from "./log-bounds.ts";

const STARTS_MS = 1_000;
const CONCURRENT_PARTITIONS = 16;

/** Deletes the records below `offset`, which may be `LATEST`. Returns the log start offsets by partition. */
export async function deleteRecords(
  admin: Admin,
  topic: TopicInfo,
  partitions: readonly number[],
  offset: number,
): Promise<ReadonlyMap<number, number>> {
  const before = await knownOffsets(admin, topic, { partitions, timestamp: EARLIEST, timeoutMs: STARTS_MS });
  const after = new Map<number, number>();
  try {
    for (let at = 0; at < partitions.length; at += CONCURRENT_PARTITIONS) {
      const steps = partitions.slice(at, at + CONCURRENT_PARTITIONS).map(async (partition) => {
        after.set(partition, await admin.deleteRecords({ topic: topic.name, partition }, offset));
      });
      // The first failure says nothing about the partitions that are still in progress.
      const mayBeApplied = (await Promise.allSettled(steps)).some(
        (step) =>
          step.status === "rejected" && step.reason instanceof KafkaError && step.reason.failure.sideEffects !== "none",
      );
      await withSideEffects(after.size > 0 ? "applied" : mayBeApplied ? "possible" : "none", Promise.all(steps));
    }
    return after;
  } catch (error) {
    if (!(error instanceof KafkaError) || error.failure.error !== "OFFSET_OUT_OF_RANGE") throw error;
    return refuse({ ...problemOf(error.failure), hint: "before=latest deletes all committed records" });
  } finally {
    admin.engine.noteAction("delete-records", changedStarts(topic, before, after));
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
