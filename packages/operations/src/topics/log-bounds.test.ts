import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { type Admin, EARLIEST } from "@vitrine/kafka-client";
import { expect, test } from "vitest";
import { logBounds, PARTITIONS_PER_REQUEST } from "./log-bounds.ts";

test("offsets are requested in bounded batches, and a leader that times out gets no further requests", async () => {
  const partitions = Array.from({ length: 6 * PARTITIONS_PER_REQUEST }, (_, at) => at);
  const topic = { partitions: partitions.map((at) => ({ leader: at % 2 })) } as unknown as TopicInfo;
  const sizes: number[][] = [[], []];
  const listOffsets: Admin["listOffsets"] = (_topic, { partitions: requested, timestamp }) => {
    const leader = requested[0]! % 2;
    sizes[leader]!.push(requested.length);
    const error = leader === 0 ? "NONE" : "timeout";
    const offsetOf = (at: number) => (timestamp === EARLIEST ? 0 : at);
    return Promise.resolve(new Map(requested.map((at) => [at, { error, offset: offsetOf(at), leaderEpoch: 0 }])));
  };
  const bounds = await logBounds({ listOffsets } as Admin, topic, partitions, 1_000);
  expect(sizes).toEqual([6, 2].map((count) => Array.from({ length: count }, () => PARTITIONS_PER_REQUEST)));
  expect([...bounds.values()]).toEqual(
    partitions.map((at) => (at % 2 === 0 ? { logStart: 0, end: at } : { logStart: null, end: null })),
  );
});
