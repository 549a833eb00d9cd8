import { LruMap, partitionKey, type PartitionPositions } from "@vitrine/core";
import { effectiveMinIsr, LiveTables, maskOf, partitionColumns, type Row } from "@vitrine/api";
import type { PartitionInfo } from "@vitrine/kafka-client/engine";

/** A leader's reported positions, with their rates. */
export type ShownPositions = Omit<
  PartitionPositions,
  "topic" | "partition" | "bytesIn" | "recordsIn" | "maxTimestampMs"
> & {
  readonly inMsgs: number;
  /** Absent for an attached cluster, whose `inMsgs` counts offsets. */
  readonly inOffsets?: number;
  readonly inBytes: number;
};

/** The limit on reports that are waiting for metadata. */
const EARLY_MAX = 20_000;

/** A new leader reports no rate, and then that of a part of a second. */
const HANDOVER_SECONDS = 3;

interface Entry {
  topic: string;
  partition: number;
  info: PartitionInfo;
  minIsr: number;
  positions: ShownPositions | null;
}

/**
 * Rows of the `partitions` table. Metadata (leader, epochs, replicas, ISR) comes from this process's view of the
 * metadata log, and positions come from the leader. Positions are ordered by leader epoch, never by arrival time: a
 * former leader's late report is ignored, and a dead leader's last report remains until its successor reports.
 */
export class PartitionTracker {
  readonly #tables: LiveTables;
  readonly #entries = new Map<string, Entry>();
  /** Reports that are ahead of the local metadata, applied when it catches up. At the limit, the oldest is dropped. */
  readonly #early = new LruMap<string, ShownPositions>(EARLY_MAX);
  /** The former leaders' reports, whose rates are shown until their successors have measured their own. */
  readonly #handovers = new Map<string, { readonly former: ShownPositions; secondsLeft: number }>();

  constructor(tables: LiveTables) {
    this.#tables = tables;
  }

  setMetadata(topic: string, info: PartitionInfo, minIsr: number): void {
    const key = partitionKey(topic, info.partition);
    const entry = this.#entries.get(key);
    if (entry === undefined)
      this.#entries.set(key, { topic, partition: info.partition, info, minIsr, positions: null });
    else {
      entry.info = info;
      entry.minIsr = minIsr;
    }
    const early = this.#early.get(key);
    if (early !== undefined && early.leaderEpoch <= info.leaderEpoch) {
      this.#early.delete(key);
      this.setPositions(topic, info.partition, early);
    }
    this.#show(key);
  }

  /** Applies a leader's report, unless one from a later epoch has been applied. */
  setPositions(topic: string, partition: number, positions: ShownPositions): void {
    const key = partitionKey(topic, partition);
    const entry = this.#entries.get(key);
    if (entry === undefined || positions.leaderEpoch > entry.info.leaderEpoch) this.#early.set(key, positions);
    else if (positions.leaderEpoch >= (entry.positions?.leaderEpoch ?? 0)) {
      const former = entry.positions;
      if (former !== null && former.inMsgs > 0 && positions.leaderEpoch > former.leaderEpoch)
        this.#handovers.set(key, { former, secondsLeft: HANDOVER_SECONDS });
      entry.positions = positions;
      this.#show(key);
    }
  }

  second(): void {
    for (const [key, handover] of this.#handovers)
      if (--handover.secondsLeft === 0 && this.#handovers.delete(key)) this.#show(key);
  }

  get size(): number {
    return this.#entries.size;
  }

  has(topic: string, partition: number): boolean {
    return this.#entries.has(partitionKey(topic, partition));
  }

  /** Resets the rates of a partition whose leader is unreachable. */
  stopRates(topic: string, partition: number): void {
    const key = partitionKey(topic, partition);
    const entry = this.#entries.get(key);
    if (entry?.positions == null) return;
    this.#handovers.delete(key);
    entry.positions = { ...entry.positions, inMsgs: 0, inOffsets: 0, inBytes: 0 };
    this.#show(key);
  }

  remove(topic: string, partition: number): void {
    const key = partitionKey(topic, partition);
    this.#entries.delete(key);
    this.#handovers.delete(key);
    this.#early.delete(key);
    this.#tables.remove("partitions", key);
  }

  #show(key: string): void {
    const entry = this.#entries.get(key);
    if (entry !== undefined) this.#tables.set("partitions", key, rowOf(entry, this.#handovers.get(key)?.former));
  }
}

function rowOf({ topic, info, minIsr, positions }: Entry, rates = positions): Row {
  const replicas = info.replicas.map((node) => positions?.replicas.find((replica) => replica.node === node));
  return partitionColumns.row({
    p: info.partition,
    leader: info.leader,
    epoch: info.leaderEpoch,
    log_start: positions?.logStart ?? 0,
    hw: positions?.highWatermark ?? 0,
    lso: positions?.lastStableOffset ?? 0,
    isr: maskOf(info.isr, info.replicas),
    leo: replicas.map((replica) => replica?.logEnd ?? -1),
    durable: replicas.map((replica) => replica?.durableEnd ?? -1),
    size: positions?.sizeBytes ?? 0,
    in_msgs: rates?.inMsgs ?? 0,
    in_bytes: rates?.inBytes ?? 0,
    replicas: info.replicas,
    elr: maskOf(info.elr, info.replicas),
    partition_epoch: info.partitionEpoch,
    min_isr: effectiveMinIsr(info, minIsr),
    positions_epoch: positions?.leaderEpoch ?? -1,
    topic,
    adding: maskOf(info.adding ?? [], info.replicas),
    in_offsets: rates?.inOffsets ?? rates?.inMsgs ?? 0,
  });
}

/** Recovers the leader's report from another process's row. Returns null if it has none. */
export function positionsOfRow(row: Row): ShownPositions | null {
  const fields = partitionColumns.fields(row);
  if (fields.positions_epoch < 0) return null;
  return {
    leaderEpoch: fields.positions_epoch,
    logStart: fields.log_start,
    highWatermark: fields.hw,
    lastStableOffset: fields.lso,
    replicas: fields.replicas.map((node, index) => ({
      node,
      logEnd: fields.leo[index] ?? -1,
      durableEnd: fields.durable[index] ?? -1,
    })),
    sizeBytes: fields.size,
    inMsgs: fields.in_msgs,
    inOffsets: fields.in_offsets,
    inBytes: fields.in_bytes,
  };
}
