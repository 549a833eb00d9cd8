/**
 * Incremental sums over partition rows, per topic and in total. A second in which one partition changes costs one row
 * update, regardless of the partition count. Figures that depend on which brokers are unavailable take those brokers as
 * an argument, because they change independently of the rows.
 */
import {
  type ClusterHealth,
  countPartitions,
  type LiveTables,
  partitionColumns,
  type PartitionCounts,
  placementOfRow,
  type ReplicaPlacement,
  replicationState,
  type Row,
  worstLag,
} from "@vitrine/api";
import { isHiddenTopic, type NodeId, partitionKey } from "@vitrine/core";
import type { NodeLoad } from "../nodes/node-tracker.ts";

const PLACEMENT_COLUMNS = ["leader", "replicas", "isr", "adding", "min_isr"] as const;
const placementKey = (row: Row) => PLACEMENT_COLUMNS.map((name) => partitionColumns.get(row, name)).join(" ");

const NO_LOAD: NodeLoad = { leaders: 0, replicas: 0, urp: 0 };

/** Sums are integers, so adding and later subtracting a row leaves no rounding error. */
class PartitionTally {
  partitions = 0;
  inBytes = 0;
  sizeBytes = 0;
  records = 0;
  inOffsetsTenths = 0;
  #inMsgsTenths = 0;
  /** Many partitions share a placement: three brokers have six orders of replicas, for any number of partitions. */
  readonly #placements = new Map<string, [placement: ReplicaPlacement, partitions: number]>();
  /** Valid until a placement or the unavailable brokers change, which writes do not cause. */
  #cached: { readonly unavailable: string; counts?: PartitionCounts; loads?: Map<NodeId, NodeLoad> } | null = null;

  get inMsgs(): number {
    return this.#inMsgsTenths / 10;
  }

  /** Without `before` the partition is new, and without `after` it was removed. */
  replace(before: Row | undefined, after: Row | undefined): void {
    if (before) this.#add(before, -1);
    if (after) this.#add(after, 1);
    if (before && after && placementKey(before) === placementKey(after)) return;
    if (before) this.#place(before, -1);
    if (after) this.#place(after, 1);
  }

  counts(unavailable: ReadonlySet<NodeId>): PartitionCounts {
    return (this.#cacheFor(unavailable).counts ??= countPartitions(this.#placements.values(), unavailable));
  }

  loadOf(id: NodeId, unavailable: ReadonlySet<NodeId>): NodeLoad {
    return (this.#cacheFor(unavailable).loads ??= this.#loads(unavailable)).get(id) ?? NO_LOAD;
  }

  #add(row: Row, sign: 1 | -1): void {
    this.partitions += sign;
    this.#inMsgsTenths += sign * Math.round(10 * partitionColumns.get(row, "in_msgs"));
    this.inOffsetsTenths += sign * Math.round(10 * partitionColumns.get(row, "in_offsets"));
    this.inBytes += sign * partitionColumns.get(row, "in_bytes");
    this.sizeBytes += sign * partitionColumns.get(row, "size");
    this.records += sign * (partitionColumns.get(row, "hw") - partitionColumns.get(row, "log_start"));
  }

  #place(row: Row, sign: 1 | -1): void {
    this.#cached = null;
    const key = placementKey(row);
    const entry = this.#placements.get(key) ?? [placementOfRow(row), 0];
    entry[1] += sign;
    if (entry[1] === 0) this.#placements.delete(key);
    else this.#placements.set(key, entry);
  }

  #cacheFor(unavailable: ReadonlySet<NodeId>) {
    const key = [...unavailable].join();
    if (this.#cached?.unavailable !== key) this.#cached = { unavailable: key };
    return this.#cached;
  }

  #loads(unavailable: ReadonlySet<NodeId>): Map<NodeId, NodeLoad> {
    const loads = new Map<NodeId, NodeLoad>();
    for (const [placement, partitions] of this.#placements.values()) {
      const isUnder = replicationState(placement, unavailable).missing.length > 0;
      for (const id of placement.replicas) {
        const { leaders, replicas, urp } = loads.get(id) ?? NO_LOAD;
        loads.set(id, {
          leaders: leaders + (id === placement.leader ? partitions : 0),
          replicas: replicas + partitions,
          urp: urp + (isUnder ? partitions : 0),
        });
      }
    }
    return loads;
  }
}

/** The hidden topics among `topics`, and the sum of their rows. */
function internalTally(topics: ReadonlySet<string>, rows: Iterable<Row>) {
  const hidden = new Set(topics.keys().filter((name) => isHiddenTopic(name, topics)));
  const tally = new PartitionTally();
  for (const row of rows) if (hidden.has(partitionColumns.get(row, "topic"))) tally.replace(undefined, row);
  return { hidden, tally };
}

const EMPTY_TALLY = new PartitionTally();

export class PartitionSums {
  readonly #tables: LiveTables;
  #version = 0;
  #all = new PartitionTally();
  /** Null after a topic was added or removed, which can change whether others are hidden. */
  #internal: ReturnType<typeof internalTally> | null = null;
  readonly #topics = new Map<string, PartitionTally>();
  /** The rows included in the sums. Rows are immutable, so each can be subtracted exactly. */
  readonly #rows = new Map<string, Row>();
  /** The largest replica lag of each partition that has any. It is usually small, unless a broker is down. */
  readonly #lags = new Map<string, number>();

  readonly #includes: (topic: string) => boolean;

  /** `includes` limits the sums to some topics. */
  constructor(tables: LiveTables, includes: (topic: string) => boolean = () => true) {
    this.#tables = tables;
    this.#includes = includes;
  }

  all(): PartitionTally {
    this.refresh();
    return this.#all;
  }

  internal(): PartitionTally {
    this.refresh();
    return (this.#internal ??= internalTally(new Set(this.#topics.keys()), this.#rows.values())).tally;
  }

  of(topic: string): PartitionTally {
    this.refresh();
    return this.#topics.get(topic) ?? EMPTY_TALLY;
  }

  worstLag(): number {
    this.refresh();
    let worst = 0;
    for (const lag of this.#lags.values()) worst = Math.max(worst, lag);
    return worst;
  }

  health(unavailable: ReadonlySet<NodeId>): ClusterHealth {
    const counts = this.all().counts(unavailable);
    const firstWith = (figure: "offline" | "belowMinIsr") => {
      if (counts[figure] > 0)
        for (const [topic, tally] of this.#topics) if (tally.counts(unavailable)[figure] > 0) return topic;
      return null;
    };
    return { ...counts, firstOffline: firstWith("offline"), firstBelowMinIsr: firstWith("belowMinIsr") };
  }

  /** Applies the changed rows. Every read calls it first. */
  refresh(): void {
    const { version } = this.#tables;
    if (version === this.#version) return;
    const changes = this.#tables.changesSince("partitions", this.#version);
    this.#version = version;
    if (changes === "lost") this.#reset();
    const { rows, gone } = changes === "lost" ? { rows: this.#tables.snapshot("partitions"), gone: [] } : changes;
    if (changes === "lost" || gone.length > 0) this.#internal = null;
    for (const key of gone) this.#remove(key);
    for (const row of rows) this.#put(row);
  }

  #reset(): void {
    this.#all = new PartitionTally();
    this.#topics.clear();
    this.#rows.clear();
    this.#lags.clear();
  }

  #put(row: Row): void {
    const topic = partitionColumns.get(row, "topic");
    if (!this.#includes(topic)) return;
    const key = partitionKey(topic, partitionColumns.get(row, "p"));
    this.#replace(topic, this.#rows.get(key), row);
    this.#rows.set(key, row);
    const lag = worstLag(row);
    if (lag > 0) this.#lags.set(key, lag);
    else this.#lags.delete(key);
  }

  #remove(key: string): void {
    const row = this.#rows.get(key);
    if (!row) return;
    this.#rows.delete(key);
    this.#lags.delete(key);
    this.#replace(partitionColumns.get(row, "topic"), row, undefined);
  }

  #replace(topic: string, before: Row | undefined, after: Row | undefined): void {
    let tally = this.#topics.get(topic);
    if (tally === undefined) {
      this.#topics.set(topic, (tally = new PartitionTally()));
      this.#internal = null;
    }
    tally.replace(before, after);
    this.#all.replace(before, after);
    if (this.#internal?.hidden.has(topic)) this.#internal.tally.replace(before, after);
    if (tally.partitions === 0) this.#topics.delete(topic);
  }
}
