/** Monotonic counters of incoming and outgoing traffic, for the console's rates and for the metrics. */
import { ErrorCounts } from "@vitrine/core";
import type { MetadataDelta } from "@vitrine/metadata";
import type { LogKey } from "@vitrine/storage/log";
import { ConsumerLookups } from "./consumer-lookups.ts";
import { PartitionWriters } from "./partition-writers.ts";
import { TopicFetchers } from "./topic-fetchers.ts";
import { TopicWriters } from "./topic-writers.ts";
import { ConnectedProcesses } from "./connected-processes.ts";

export interface Counters {
  recordsIn: number;
  bytesIn: number;
  recordsOut: number;
  bytesOut: number;
}

/** Maximum number of partitions with their own counters. Further partitions count only towards the totals. */
const PARTITIONS_MAX = 100_000;

export class Traffic {
  readonly total: Counters = { recordsIn: 0, bytesIn: 0, recordsOut: 0, bytesOut: 0 };
  /** Bytes fetched by followers, which `total` excludes. */
  replicationBytesOut = 0;
  /** Produced records that were re-encoded, because of the topic's `compression.type` or an incorrect batch header. */
  decodedRecords = 0;
  readonly byApi = new Map<number, number>();
  readonly writers = new TopicWriters();
  readonly partitionWriters = new PartitionWriters();
  readonly fetchers = new TopicFetchers();
  readonly lookups = new ConsumerLookups();
  readonly processes = new ConnectedProcesses();
  readonly errors = new ErrorCounts();
  readonly #byPartition = new Map<LogKey, Counters>();

  followMetadata({ topicsCreated, topicsDeleted, partitions }: MetadataDelta, nodeId: number, wallMs: number): void {
    for (const { name } of topicsDeleted) this.lookups.removeTopic(name);
    for (const { name } of topicsCreated) this.lookups.addTopic(name);
    for (const { topicId, partition, before, after } of partitions)
      if (after?.leader !== nodeId) this.fetchers.setLeaderSince(topicId, partition, null);
      // A partition's first leader has seen all of its fetches, however old the group is.
      else if (before?.leader !== nodeId && after.leaderEpoch > 0)
        this.fetchers.setLeaderSince(topicId, partition, wallMs);
  }

  request(apiKey: number): void {
    this.byApi.set(apiKey, (this.byApi.get(apiKey) ?? 0) + 1);
  }

  produced(key: LogKey, records: number, bytes: number): void {
    this.total.recordsIn += records;
    this.total.bytesIn += bytes;
    const counters = this.#of(key);
    if (!counters) return;
    counters.recordsIn += records;
    counters.bytesIn += bytes;
  }

  fetched(key: LogKey, records: number, bytes: number): void {
    this.total.recordsOut += records;
    this.total.bytesOut += bytes;
    const counters = this.#of(key);
    if (!counters) return;
    counters.recordsOut += records;
    counters.bytesOut += bytes;
  }

  of(key: LogKey): Counters | undefined {
    return this.#byPartition.get(key);
  }

  forget(key: LogKey): void {
    this.#byPartition.delete(key);
  }

  #of(key: LogKey): Counters | undefined {
    let counters = this.#byPartition.get(key);
    if (!counters && this.#byPartition.size < PARTITIONS_MAX) {
      counters = { recordsIn: 0, bytesIn: 0, recordsOut: 0, bytesOut: 0 };
      this.#byPartition.set(key, counters);
    }
    return counters;
  }
}
