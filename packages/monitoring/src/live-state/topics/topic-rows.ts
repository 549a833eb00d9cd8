import {
  lastWriteColumns,
  type LiveTables,
  partitionColumns,
  type Row,
  type TableChanges,
  topicColumns,
  topicOfCompaction,
  type TopicViewInfo,
  replicationFactorOf,
  unavailableNodes,
} from "@vitrine/api";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { discardedWritesOf } from "@vitrine/operations";
import { topicCompaction } from "./compaction-rows.ts";
import { topicDamage } from "./damage-rows.ts";
import { lastWriteOf } from "./last-writes.ts";
import type { TopicGroups } from "../groups/group-reads.ts";
import type { PartitionSums } from "./partition-sums.ts";

/** Rows of the `topics` table and the `info` of `topic:NAME`: sums over the partition rows. */
export class TopicRows {
  readonly #engine: Engine;
  readonly #tables: LiveTables;
  readonly #sums: PartitionSums;
  #version = 0;
  #unavailable: ReadonlySet<number> = new Set();

  readonly #groupsOf: (topic: string) => TopicGroups;

  constructor(engine: Engine, tables: LiveTables, sums: PartitionSums, groupsOf: (topic: string) => TopicGroups) {
    this.#engine = engine;
    this.#tables = tables;
    this.#sums = sums;
    this.#groupsOf = groupsOf;
  }

  /** Rebuilds the rows of these topics, and removes those of deleted ones. */
  update(names: Iterable<string>, topics: ReadonlyMap<string, TopicInfo>): void {
    for (const name of names) {
      const topic = topics.get(name);
      if (topic === undefined) {
        this.#tables.remove("topics", name);
        this.#tables.removeInfo(`topic:${name}`);
      } else {
        this.#tables.set("topics", name, this.#row(topic));
        this.#tables.setInfo(`topic:${name}`, this.#info(topic));
      }
    }
  }

  /** Rebuilds all rows if a broker has failed or returned, which changes their counts before the metadata does. */
  followNodes(topics: ReadonlyMap<string, TopicInfo>): void {
    const unavailable = unavailableNodes(this.#tables.rows("nodes"));
    if (unavailable.symmetricDifference(this.#unavailable).size === 0) return;
    this.#unavailable = unavailable;
    for (const topic of topics.values()) this.#tables.set("topics", topic.name, this.#row(topic));
  }

  /** Rebuilds the rows of topics with changed partitions. */
  refresh(topics: ReadonlyMap<string, TopicInfo>): void {
    const changes = this.#tables.changesSince("partitions", this.#version);
    const compactions = this.#tables.changesSince("compactions", this.#version);
    const damage = this.#tables.changesSince("damage", this.#version);
    const writes = this.#tables.changesSince("last_writes", this.#version);
    this.#version = this.#tables.version;
    if (writes === "lost") return this.update(topics.keys(), topics);
    const rows = changes === "lost" ? this.#tables.snapshot("partitions") : changes.rows;
    const names = new Set(rows.map((row) => partitionColumns.get(row, "topic")));
    for (const row of writes.rows) names.add(lastWriteColumns.get(row, "topic"));
    for (const name of names) {
      const topic = topics.get(name);
      if (topic !== undefined) this.#tables.set("topics", name, this.#row(topic));
    }
    this.#updateInfos(compactions, topics);
    this.#updateInfos(damage, topics);
  }

  /** For tables whose key, in the first column, is `broker/topic`. */
  #updateInfos(changes: TableChanges, topics: ReadonlyMap<string, TopicInfo>): void {
    if (changes === "lost") return this.update(topics.keys(), topics);
    const changed = changes.rows.map((row) => String(row[0]));
    for (const name of new Set([...changed, ...changes.gone].map(topicOfCompaction))) {
      const topic = topics.get(name);
      if (topic !== undefined) this.#tables.setInfo(`topic:${name}`, this.#info(topic));
    }
  }

  #row(topic: TopicInfo): Row {
    const sums = this.#sums.of(topic.name);
    const counts = sums.counts(this.#unavailable);
    const groups = this.#groupsOf(topic.name);
    return topicColumns.row({
      name: topic.name,
      topic_id: topic.topicId,
      partitions: topic.partitions.length,
      rf: replicationFactorOf(topic.partitions[0]),
      urp: counts.underReplicated,
      offline: counts.offline,
      below_min_isr: counts.belowMinIsr,
      min_isr: topic.minInsyncReplicas,
      in_msgs: sums.inMsgs,
      in_offsets: sums.inOffsetsTenths / 10,
      in_bytes: sums.inBytes,
      size: sums.sizeBytes,
      records: sums.records,
      retention_ms: numberOf(topic, "retention.ms"),
      retention_bytes: numberOf(topic, "retention.bytes"),
      cleanup: topic.config.get("cleanup.policy") ?? "delete",
      internal: topic.internal,
      groups: groups.groups,
      group_lag: groups.lag,
      write_ts: lastWriteOf(this.#tables, topic),
    });
  }

  #info(topic: TopicInfo): TopicViewInfo {
    const damage = topicDamage(this.#tables, topic.name);
    const discarded = discardedWritesOf(this.#engine, topic);
    return {
      topic: topic.name,
      topic_id: topic.topicId,
      internal: topic.internal,
      min_isr: topic.minInsyncReplicas,
      replicas: Object.fromEntries(topic.partitions.map((partition) => [partition.partition, partition.replicas])),
      compaction: topicCompaction(this.#tables, topic.name),
      ...(damage.length > 0 && { damage }),
      ...(discarded.length > 0 && { discarded }),
    };
  }
}

function numberOf(topic: TopicInfo, key: string): number | null {
  const text = topic.config.get(key);
  return text === undefined ? null : Number(text);
}

export function topicRates(tables: LiveTables): ReadonlyMap<string, number> {
  const rates = new Map<string, number>();
  for (const row of tables.rows("topics")) {
    const rate = topicColumns.get(row, "in_msgs");
    if (rate > 0 && !topicColumns.get(row, "internal")) rates.set(topicColumns.get(row, "name"), rate);
  }
  return rates;
}
