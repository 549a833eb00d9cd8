/** Fetches the log start offsets and high watermarks of partitions. */
import type { Ends } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/engine";
import { type Admin, EARLIEST, LATEST } from "@vitrine/kafka-client";

/** Offsets by partition. A partition whose leader does not respond in time is missing. */
export async function knownOffsets(
  admin: Admin,
  topic: TopicInfo,
  query: { readonly partitions: readonly number[]; readonly timestamp: number; readonly timeoutMs: number },
): Promise<ReadonlyMap<number, number>> {
  const listed = await admin.listOffsets(topic, { ...query, isolation: "uncommitted" });
  return new Map(
    [...listed].flatMap(([partition, { error, offset }]) => (error === "NONE" ? [[partition, offset]] : [])),
  );
}

export async function logBounds(
  admin: Admin,
  topic: TopicInfo,
  partitions: readonly number[],
  timeoutMs: number,
): Promise<Map<number, Ends>> {
  const [starts, ends] = await Promise.all([
    knownOffsets(admin, topic, { partitions, timestamp: EARLIEST, timeoutMs }),
    knownOffsets(admin, topic, { partitions, timestamp: LATEST, timeoutMs }),
  ]);
  return new Map(partitions.map((at) => [at, { logStart: starts.get(at) ?? null, end: ends.get(at) ?? null }]));
}
