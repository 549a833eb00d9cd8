/**
 * A new leader's high watermark may be below records that were acknowledged. Fetch reports it without an error, and
 * only ListOffsets fails until it has caught up (KIP-207). A reader must therefore confirm the end that it has reached.
 */
import type { Position } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { LATEST, listOffsets, type OffsetsQuery } from "./list-offsets.ts";

const TIMEOUT_MS = 5_000;

/** The end is never stale under the first leader, or once a record of the current leader epoch is readable. */
export function mayEndBeStale(topic: TopicInfo, partition: number, position: Position, end: number): boolean {
  const leaderEpoch = topic.partitions[partition]?.leaderEpoch ?? -1;
  return leaderEpoch < 0 || (leaderEpoch > 0 && (position.epoch !== leaderEpoch || position.offset > end));
}

/** For each partition, an end that covers every acknowledged record, or an error. Never retries. */
export function listConfirmedEnds(
  engine: Engine,
  topic: TopicInfo,
  query: Omit<OffsetsQuery, "timestamp" | "timeoutMs">,
) {
  return listOffsets(engine, topic, { ...query, timestamp: LATEST, timeoutMs: TIMEOUT_MS });
}
