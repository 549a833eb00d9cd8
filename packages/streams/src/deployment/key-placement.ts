/** Detects keys that are in another partition than the state that they belong to (SY8). */
import { crc32 } from "node:zlib";
import { partitionOfKey } from "@vitrine/protocol";
import type { Serde } from "../api/serde.ts";
import type { TopologyPlan } from "../core/plan.ts";
import type { InputRecord } from "../core/task-host.ts";
import { fromBinaryString } from "../serdes/binary-string.ts";
import { topicsUpstreamOf } from "./identity.ts";

const SAMPLES_PER_BATCH = 16;

interface Batch {
  readonly topic: string;
  readonly partition: number;
  readonly records: readonly Pick<InputRecord, "key" | "offset">[];
}

interface Source {
  readonly serde: Serde<unknown>;
  readonly isTable: boolean;
  /** The topics that must be partitioned alike, this one included. */
  readonly peers: readonly string[];
  /** Whether librdkafka's default partitioner explains every sampled key. */
  isCrc32: boolean;
  /** Describes the first key that Java's default partitioner does not explain. */
  example: string | null;
}

export class KeyPlacement {
  /** By topic. They quote no keys. */
  readonly warnings = new Map<string, string>();
  readonly #sources = new Map<string, Source>();

  constructor({ subtopologies, repartitionTopics, copartitionGroups }: TopologyPlan) {
    for (const { nodes } of subtopologies) {
      const inTask = nodes.filter(({ kind }) => kind !== "sink");
      const stateful = nodes.filter((node) => node.kind === "processor" && node.stores.length > 0);
      const groups = [...copartitionGroups, ...stateful.map((node) => topicsUpstreamOf([node], inTask))];
      for (const { topics, key: serde, isTable } of nodes.filter((node) => node.kind === "source"))
        for (const topic of topics) {
          const peers = [...new Set(groups.filter((group) => group.includes(topic)).flat())];
          // Even without a store, a table needs each key's changes in order, and only a partition has an order.
          if (isTable && peers.length === 0) peers.push(topic);
          if (peers.length > 0 && !repartitionTopics.has(topic))
            this.#sources.set(topic, { serde, isTable, peers, isCrc32: true, example: null });
        }
    }
  }

  /** Returns the new warnings. */
  check({ topic, partition, records }: Batch, partitionCount: number): string[] {
    const source = this.#sources.get(topic);
    if (source === undefined || partitionCount < 2) return [];
    for (let at = 0; at < records.length; at += Math.ceil(records.length / SAMPLES_PER_BATCH)) {
      const { key, offset } = records[at]!;
      // librdkafka spreads empty keys like null keys.
      if (key === null || key.length === 0) continue;
      const bytes = fromBinaryString(key);
      source.isCrc32 &&= crc32(bytes) % partitionCount === partition;
      if (source.example !== null || partitionOfKey(bytes, partitionCount) === partition) continue;
      const expected = partitionOfKey(hashedPart(source.serde, bytes), partitionCount);
      if (expected !== partition)
        source.example = `the key at offset ${offset} of partition ${partition} belongs in partition ${expected}`;
    }
    return source.peers.flatMap((peer) => this.#newWarning(peer) ?? []);
  }

  #newWarning(topic: string): string | null {
    const source = this.#sources.get(topic);
    if (source === undefined || source.example === null || this.warnings.has(topic)) return null;
    if (source.peers.every((peer) => this.#sources.get(peer)?.isCrc32)) return null;
    const warning =
      `topic ${topic} has keys in the wrong partition, so joins can miss rows and aggregates can be split: ` +
      `${source.example}. ${adviceFor(source)}`;
    this.warnings.set(topic, warning);
    return warning;
  }
}

function adviceFor({ isCrc32, isTable }: Source): string {
  const orRepartition = "or repartition it before the first stateful operator";
  if (isCrc32)
    return (
      "Its keys match librdkafka's default partitioner; " +
      `write it again with partitioner=murmur2_random, ${orRepartition}`
    );
  const cause = "Partitions were added, or a producer has another partitioner; unless all use the same custom one";
  // Copying or repartitioning all records would interleave a key's partitions in any order.
  return isTable
    ? `${cause}, an old row or tombstone can replace a newer row. Write only the current rows to a new topic, ` +
        "give its producers one partitioner (librdkafka: partitioner=murmur2_random), and build the results from it"
    : `${cause}, copy its records to a new topic, ${orRepartition}`;
}

function hashedPart(serde: Serde<unknown>, key: Uint8Array): Uint8Array {
  try {
    return serde.partitionKey?.(key) ?? key;
  } catch {
    // The deserialization handler reports a malformed key.
    return key;
  }
}
