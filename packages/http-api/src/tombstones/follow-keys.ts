/** Chooses the partitions that a topic's own producers use for given keys (TB9). */
import { crc32 } from "node:zlib";
import { fetchFromLeader, startPositions } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { partitionOfKey } from "@vitrine/protocol";
import { findKeys } from "./find-keys.ts";

const LOOKUP_MS = 2_000;
const SAMPLE_START = { from: "last", count: 20 } as const;
const SAMPLE_FETCH = { waitMs: 0, bytes: 1024 * 1024, partitionBytes: 64 * 1024, isolation: "uncommitted" } as const;
/** The defaults of Java and of librdkafka. */
const PARTITIONERS = [partitionOfKey, (key: Uint8Array, count: number) => crc32(key) % count];

/** `keys` and the result are by `keyText`. An uncertain choice has the `warning`. */
export async function followKeys(
  engine: Engine,
  topic: TopicInfo,
  keys: ReadonlyMap<string, Uint8Array>,
  warning: string,
) {
  const count = topic.partitions.length;
  const [sample, found] = await Promise.all([
    recentKeys(engine, topic),
    findKeys(engine, topic, [...keys.keys()], LOOKUP_MS),
  ]);
  const ranked = PARTITIONERS.map((place) => ({
    place,
    misses: sample.filter(({ key, partition }) => place(key, count) !== partition).length,
  })).toSorted((a, b) => a.misses - b.misses);
  const targets = Array.from(keys, ([text, key]) => {
    const holders = [...(found.partitionsByKey.get(text) ?? [])];
    const hashed = ranked[0]!.place(key, count);
    const partition = holders.includes(hashed) ? hashed : (holders[0] ?? hashed);
    const consistent = new Set(ranked.flatMap(({ place, misses }) => (misses === 0 ? place(key, count) : [])));
    const isKnown = consistent.size === 1 ? partition === hashed : holders.length === 1;
    return [text, { partitions: [partition], warning: isKnown ? undefined : warning }] as const;
  });
  return new Map(targets);
}

async function recentKeys(engine: Engine, topic: TopicInfo) {
  const online = topic.partitions.filter(({ leader }) => leader !== -1);
  const deadline = performance.now() + LOOKUP_MS;
  const reads = Array.from(
    Map.groupBy(online, ({ leader }) => leader),
    async ([leader, led]) => {
      const terms = { ...SAMPLE_FETCH, topic, leader, partitions: led.map(({ partition }) => partition) };
      const positions = await startPositions(engine, { ...terms, start: SAMPLE_START, deadline });
      return fetchFromLeader(engine, { ...terms, positions, signal: AbortSignal.timeout(LOOKUP_MS) });
    },
  );
  // A failed read only makes the sample smaller. librdkafka places an empty key at random.
  return (await Promise.allSettled(reads))
    .flatMap((read) => (read.status === "fulfilled" && read.value.ok ? read.value.chunks : []))
    .flatMap(({ partition, records }) => records.flatMap(({ key }) => (key?.length ? { key, partition } : [])));
}
