/** Reassignment progress: the bytes that new replicas still lack relative to their leader, and the copy rate. */
import type { PartitionReassignment, OngoingReassignments } from "@vitrine/api";
import { isHiddenIn, partitionKey } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { type Admin, leaderOf, type Reassignment } from "@vitrine/kafka-client";
import type { CopyRates } from "./copy-rates.ts";
import { replicaSizes, type BrokerSizes } from "./replica-sizes.ts";
import { throttledTopics } from "./replication-throttle.ts";

const SHOWN_MAX = 1_000;

/** The bytes, rates and remaining times of all reassignments. `nowMs` must be monotonic. */
export async function progressOf(
  admin: Admin,
  rates: CopyRates,
  nowMs: () => number,
  leaving?: number,
): Promise<OngoingReassignments> {
  const { engine } = admin;
  // Kafka lists the reassignments of all topics to a caller that may describe the cluster.
  const moves = (await admin.listReassignments()).filter(
    ({ topic }) => engine.visibility?.canSee("topic", topic) !== false,
  );
  const brokers = new Set(moves.flatMap((move) => [...move.adding, leaderOf(engine, move)]));
  const sizes = await replicaSizes(admin, brokers, moves);
  const measured = moves.map((move) => measure(engine, move, sizes));
  const copied = new Map(measured.map(({ key, bytes, left }) => [key, left === null ? null : bytes! - left]));
  const speeds = rates.measure(copied, nowMs());
  const rows = measured
    .filter(({ move }) => leaving === undefined || move.removing.includes(leaving))
    .map(({ key, move, bytes, left }): PartitionReassignment => {
      const { topic, partition, replicas, adding, removing } = move;
      const lists = { replicas: [...replicas], adding: [...adding], removing: [...removing] };
      return { topic, partition, ...lists, bytes, ...leftOf(left, speeds.get(key) ?? null) };
    });
  const known = rows.flatMap((row) => (row.bytes_left === null ? [] : [row.bytes_left]));
  const moving = rows.flatMap((row) => (row.bytes_per_second === null ? [] : [row.bytes_per_second]));
  const copying = rows.flatMap(({ topic, partition, adding }) =>
    adding.filter((id) => !engine.topic(topic)?.partitions[partition]?.isr.includes(id)),
  );
  const isFull = (id: number) => (sizes.get(id)?.freeBytes ?? Infinity) < (sizes.get(id)?.reserveBytes ?? 0);
  const paused = [...new Set(copying)].filter(isFull).toSorted((a, b) => a - b);
  return {
    partitions: rows.length,
    ...(paused.length > 0 && { paused_for: paused }),
    internal_partitions: rows.filter(({ topic }) => isHiddenIn(engine, topic)).length,
    ...leftOf(known.length < rows.length ? null : sum(known), moving.length === 0 ? null : sum(moving)),
    throttled_topics: throttledTopics(engine),
    data: rows.slice(0, SHOWN_MAX),
  };
}

interface Measured {
  readonly key: string;
  readonly move: Reassignment;
  /** Null if unknown, and `left` is then null too. */
  readonly bytes: number | null;
  readonly left: number | null;
}

function measure(engine: Engine, move: Reassignment, sizes: ReadonlyMap<number, BrokerSizes>): Measured {
  const key = partitionKey(move.topic, move.partition);
  const leaderBytes = sizes.get(leaderOf(engine, move))?.replicas.get(key);
  const isKnown = leaderBytes !== undefined && move.adding.every((id) => sizes.has(id));
  if (!isKnown)
    return { key, move, bytes: leaderBytes === undefined ? null : leaderBytes * move.adding.length, left: null };
  // A broker that has not started to copy does not list the replica.
  const left = move.adding.map((id) => Math.max(0, leaderBytes - (sizes.get(id)!.replicas.get(key) ?? 0)));
  return { key, move, bytes: leaderBytes * move.adding.length, left: sum(left) };
}

function leftOf(bytesLeft: number | null, bytesPerSecond: number | null) {
  const isMoving = bytesLeft !== null && bytesPerSecond !== null && bytesPerSecond > 0;
  return {
    bytes_left: bytesLeft,
    bytes_per_second: bytesPerSecond,
    seconds_left: bytesLeft === 0 ? 0 : isMoving ? Math.ceil(bytesLeft / bytesPerSecond) : null,
  };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
