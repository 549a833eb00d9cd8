/**
 * The console's view of this node. State machines only mark partitions as changed, and the live views read the marked
 * partitions once per tick.
 */
import type {
  NodeId,
  PartitionIndex,
  PartitionPositions,
  ProducerReport,
  QuorumReport,
  FetcherReport,
  WriterReport,
} from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import type { Partition } from "@vitrine/replication";
import { partitionLogKey } from "../replicas/partitions.ts";
import type { BrokerParts } from "../requests/request.ts";
import type { RecordListener } from "../write-stages/record-traces.ts";
import { OwnReplicas } from "./own-replicas.ts";

/** The current state of a partition that this node leads. */
export interface ObservedPartition extends PartitionPositions {
  /**
   * The leader's view, which may be ahead of this node's applied metadata because of the last AlterPartition response.
   */
  readonly isr: readonly NodeId[];
}

export class Observer {
  /** Called within a turn when `drainDirty` gets something to return. It must not read the broker's state. */
  onDirty: (() => void) | null = null;
  readonly replicas: OwnReplicas;
  readonly #parts: BrokerParts;
  readonly #dirty = new Set<LogKey>();
  readonly #now: () => number;

  constructor(parts: BrokerParts, now: () => number) {
    this.#parts = parts;
    this.#now = now;
    this.replicas = new OwnReplicas(parts, now);
  }

  /** A set of partition keys, so it is bounded by the number of partitions. */
  mark(key: string): void {
    if (this.#dirty.size === 0) this.onDirty?.();
    this.#dirty.add(key as LogKey);
  }

  *partitions(): Iterable<ObservedPartition> {
    for (const partition of this.#parts.partitions.all()) if (partition.isLeader) yield this.#observe(partition);
  }

  /** The partitions that this node leads and that changed since the last call. */
  drainDirty(): ObservedPartition[] {
    const changed: ObservedPartition[] = [];
    if (this.#dirty.size === 0) return changed;
    for (const key of this.#dirty) {
      const partition = this.#parts.partitions.byKey(key);
      if (partition?.isLeader) changed.push(this.#observe(partition));
    }
    this.#dirty.clear();
    return changed;
  }

  /** Up to `limit` producers of a partition, most recent first; null if this node is not its leader. */
  producers(topicName: string, index: PartitionIndex, limit: number): readonly ProducerReport[] | null {
    const topic = this.#parts.image().topicsByName.get(topicName);
    const partition = topic && this.#parts.partitions.get(topic.id, index);
    if (!partition?.isLeader) return null;
    return partition.log.producers
      .newest(limit)
      .toReversed()
      .map(({ producerId, producerEpoch, batches }) => {
        const last = batches.at(-1);
        return {
          producerId,
          epoch: producerEpoch,
          lastSequence: last?.lastSequence ?? -1,
          lastOffset: last?.lastOffset ?? -1,
          lastTimestampMs: last?.timestampMs ?? -1,
        };
      });
  }

  /**
   * Traces the next record of a partition until `stop`; null if this node is not its leader or the trace limit is
   * reached.
   */
  nextRecord(
    topicName: string,
    index: PartitionIndex,
    listener: RecordListener,
  ): { readonly offset: number; readonly stop: () => void } | null {
    const topic = this.#parts.image().topicsByName.get(topicName);
    const partition = topic && this.#parts.partitions.get(topic.id, index);
    return partition?.isLeader ? this.#parts.traces.follow(partition, this.#contained(listener)) : null;
  }

  /** Reports this node's groups when they commit past an offset; null if the watch limit is reached. */
  watchCommitsPast(
    at: { readonly topic: string; readonly partition: PartitionIndex; readonly offset: number },
    listener: RecordListener,
  ): (() => void) | null {
    return this.#parts.traces.watchCommits(at, this.#contained(listener));
  }

  #contained(listener: RecordListener): RecordListener {
    return (mark) => this.#parts.runtime.errors.run("news", "a record trace listener", () => listener(mark));
  }

  writers(): readonly WriterReport[] {
    return this.#parts.traffic.writers.report(this.#now());
  }

  fetchers(): readonly FetcherReport[] {
    const topics: ReadonlyMap<string, unknown> = this.#parts.image().topicsById;
    return this.#parts.traffic.fetchers.report(this.#now(), (id) => topics.has(id));
  }

  quorum(): QuorumReport {
    const { quorum, runtime } = this.#parts;
    const view = quorum.raft.view();
    const nowMs = this.#now();
    return {
      node: runtime.config.nodeId,
      role: view.isVoter ? view.role : "observer",
      voter: view.isVoter,
      epoch: view.epoch,
      votedFor: view.votedId,
      leader: view.leaderId,
      logEnd: quorum.log.logEndOffset,
      durableEnd: quorum.log.durableEndOffset,
      highWatermark: view.highWatermark,
      snapshotEnd: runtime.store.latestSnapshot()?.endOffset ?? -1,
      peers: quorum.raft
        .replicaStates(nowMs)
        .filter((state) => state.nodeId !== runtime.config.nodeId)
        .map((state) => ({
          node: state.nodeId,
          voter: state.isVoter,
          logEnd: state.logEndOffset,
          fetchAgeMs: state.lastFetchMs < 0 ? null : Math.max(0, Math.round(nowMs - state.lastFetchMs)),
        })),
    };
  }

  #observe(partition: Partition): ObservedPartition {
    const { log } = partition;
    const key = partitionLogKey(partition.topicId, partition.index);
    return {
      topic: partition.topicName,
      partition: partition.index,
      leaderEpoch: partition.leaderEpoch,
      logStart: log.logStartOffset,
      highWatermark: log.highWatermark,
      lastStableOffset: log.lastStableOffset,
      isr: partition.isr,
      replicas: partition.replicaViews(this.#now()).map((replica) => ({
        node: replica.replicaId,
        logEnd: replica.logEndOffset ?? -1,
        durableEnd: replica.durableEndOffset ?? -1,
      })),
      sizeBytes: log.sizeBytes,
      maxTimestampMs: log.maxTimestampMs,
      recordsIn: partition.appendedRecords,
      bytesIn: this.#parts.traffic.of(key)?.bytesIn ?? 0,
    };
  }
}
