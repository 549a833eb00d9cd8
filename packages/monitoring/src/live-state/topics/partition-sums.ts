/**
 * Incremental sums over partition rows, per topic and in total. A second in which one partition changes costs one row
 * update, regardless of the partition count. Figures that depend on which processes are down take those processes as an
 * argument, because they change independently of the rows.
 */
import {
  type ClusterHealth,
  isBelowMinIsr,
  isOffline,
  type LiveTables,
  missingReplicas,
  partitionColumns,
  type PartitionCounts,
  type Row,
  worstLag,
} from "@vitrine/api";
import { isHiddenTopic, type NodeId, partitionKey } from "@vitrine/core";
import type { NodeLoad } from "../nodes/node-tracker.ts";

interface NodeCounts {
  leaders: number;
  /** Among the partitions that it leads. */
  belowMinIsr: number;
  replicas: number;
  /** Among the partitions with a replica on it. */
  underReplicated: number;
  /** Its replicas that are not in the ISR. */
  missing: number;
}

/** Counts are integers, so adding and later subtracting a row leaves no rounding error. */
export class PartitionTally {
  partitions = 0;
  singleReplica = 0;
  underReplicated = 0;
  inBytes = 0;
  sizeBytes = 0;
  records = 0;
  inOffsetsTenths = 0;
  #inMsgsTenths = 0;
  #leaderless = 0;
  readonly #nodes = new Map<NodeId, NodeCounts>();

  get inMsgs(): number {
    return this.#inMsgsTenths / 10;
  }

  /** A `sign` of -1 subtracts a previously added row. */
  put(row: Row, sign: 1 | -1): void {
    const missing = missingReplicas(row);
    const isUnder = missing.length > 0;
    this.partitions += sign;
    if (partitionColumns.get(row, "replicas").length === 1) this.singleReplica += sign;
    if (isUnder) this.underReplicated += sign;
    this.#inMsgsTenths += sign * Math.round(10 * partitionColumns.get(row, "in_msgs"));
    this.inOffsetsTenths += sign * Math.round(10 * partitionColumns.get(row, "in_offsets"));
    this.inBytes += sign * partitionColumns.get(row, "in_bytes");
    this.sizeBytes += sign * partitionColumns.get(row, "size");
    this.records += sign * (partitionColumns.get(row, "hw") - partitionColumns.get(row, "log_start"));
    if (isOffline(row)) this.#leaderless += sign;
    else {
      const leader = this.#node(partitionColumns.get(row, "leader"));
      leader.leaders += sign;
      if (isBelowMinIsr(row)) leader.belowMinIsr += sign;
    }
    for (const id of partitionColumns.get(row, "replicas")) {
      const node = this.#node(id);
      node.replicas += sign;
      if (isUnder) node.underReplicated += sign;
      if (missing.includes(id)) node.missing += sign;
    }
  }

  /** Counts partitions with no leader or a dead one. */
  offline(dead: ReadonlySet<NodeId>): number {
    let count = this.#leaderless;
    for (const id of dead) count += this.#nodes.get(id)?.leaders ?? 0;
    return count;
  }

  /** Excludes partitions with a dead leader. */
  belowMinIsr(dead: ReadonlySet<NodeId>): number {
    let count = 0;
    for (const [id, node] of this.#nodes) if (!dead.has(id)) count += node.belowMinIsr;
    return count;
  }

  counts(dead: ReadonlySet<NodeId>): PartitionCounts {
    return {
      partitions: this.partitions,
      singleReplica: this.singleReplica,
      underReplicated: this.underReplicated,
      offline: this.offline(dead),
      belowMinIsr: this.belowMinIsr(dead),
      missing: new Map([...this.#nodes].flatMap(([id, { missing }]) => (missing > 0 ? [[id, missing] as const] : []))),
    };
  }

  loadOf(id: NodeId): NodeLoad {
    const { leaders = 0, replicas = 0, underReplicated = 0 } = this.#nodes.get(id) ?? {};
    return { leaders, replicas, urp: underReplicated };
  }

  #node(id: NodeId): NodeCounts {
    let node = this.#nodes.get(id);
    if (!node)
      this.#nodes.set(id, (node = { leaders: 0, belowMinIsr: 0, replicas: 0, underReplicated: 0, missing: 0 }));
    return node;
  }
}

/** The hidden topics among `topics`, and the sum of their rows. */
export function internalTally(topics: ReadonlySet<string>, rows: Iterable<Row>) {
  const hidden = new Set(topics.keys().filter((name) => isHiddenTopic(name, topics)));
  const tally = new PartitionTally();
  for (const row of rows) if (hidden.has(partitionColumns.get(row, "topic"))) tally.put(row, 1);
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

  constructor(tables: LiveTables) {
    this.#tables = tables;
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

  health(dead: ReadonlySet<NodeId>): ClusterHealth {
    const counts = this.all().counts(dead);
    const first = (is: (tally: PartitionTally) => boolean) => {
      for (const [topic, tally] of this.#topics) if (is(tally)) return topic;
      return null;
    };
    return {
      ...counts,
      firstOffline: counts.offline > 0 ? first((tally) => tally.offline(dead) > 0) : null,
      firstBelowMinIsr: counts.belowMinIsr > 0 ? first((tally) => tally.belowMinIsr(dead) > 0) : null,
    };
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
    const key = partitionKey(topic, partitionColumns.get(row, "p"));
    if (!this.#topics.has(topic)) this.#internal = null;
    this.#remove(key);
    this.#rows.set(key, row);
    const tally = this.#topics.get(topic) ?? new PartitionTally();
    this.#topics.set(topic, tally);
    tally.put(row, 1);
    this.#all.put(row, 1);
    if (this.#internal?.hidden.has(topic)) this.#internal.tally.put(row, 1);
    const lag = worstLag(row);
    if (lag > 0) this.#lags.set(key, lag);
  }

  #remove(key: string): void {
    const row = this.#rows.get(key);
    if (!row) return;
    this.#rows.delete(key);
    this.#lags.delete(key);
    this.#all.put(row, -1);
    const topic = partitionColumns.get(row, "topic");
    const tally = this.#topics.get(topic);
    tally?.put(row, -1);
    if (this.#internal?.hidden.has(topic)) this.#internal.tally.put(row, -1);
    if (tally?.partitions === 0) this.#topics.delete(topic);
  }
}
