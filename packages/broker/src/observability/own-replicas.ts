/** This broker's own replicas in any role, for GET /topics/{topic}/replica-logs. Nothing here changes a log. */
import { Offset, type ReplicaFetcher, type ReplicaState, type ReplicaTruncation, type Uuid } from "@vitrine/core";
import type { Partition } from "@vitrine/replication";
import type { AbortedTransaction, Batch } from "@vitrine/storage/log";
import type { BrokerParts } from "../requests/request.ts";

/** Divergence is at the end of a log, so older epochs are not needed to find it. */
const EPOCHS_MAX = 64;
const FETCHERS_MAX = 1_000;
/** On a disk that hangs, the reads of a polling console must not fill the queue that consumers need. */
const COLD_READS_MAX = 32;

type OnRead = (
  read: { readonly batches: readonly Batch[]; readonly aborted?: readonly AbortedTransaction[] } | null,
) => void;

/** A replica's log as it was at one moment. */
export interface OwnReplica {
  readonly state: ReplicaState;
  /** The first offset of each transaction that had no marker, by producer id. */
  readonly openTransactions: ReadonlyMap<number, number>;
  /** Reads below `state.logEnd`. The result is null if the read fails, or if the log has been truncated since. */
  read(from: number, maxBytes: number, onRead: OnRead): void;
}

export class OwnReplicas {
  readonly #parts: BrokerParts;
  readonly #now: () => number;
  #coldReads = 0;

  constructor(parts: BrokerParts, now: () => number) {
    this.#parts = parts;
    this.#now = now;
  }

  /** Omits the partitions of which this broker has no replica. */
  of(topicId: Uuid, indexes: readonly number[]): OwnReplica[] {
    const replicas = indexes.flatMap((index) => this.#parts.partitions.get(topicId, index) ?? []);
    if (replicas.length === 0) return [];
    const fetchers = this.#fetchersOf(topicId, replicas[0]!.topicName, indexes);
    return replicas.map((replica) => ({
      state: this.#stateOf(replica, fetchers.get(replica.index)!),
      openTransactions: new Map(replica.log.producers.transactions.undecided),
      read: this.#readerOf(replica),
    }));
  }

  #stateOf(replica: Partition, fetchers: readonly ReplicaFetcher[]): ReplicaState {
    const { log, discarded } = replica;
    const nowMs = this.#now();
    return {
      partition: replica.index,
      leader: replica.leaderId,
      leaderEpoch: replica.leaderEpoch,
      isLeader: replica.isLeader,
      isr: replica.isr,
      logStart: log.logStartOffset,
      lastStableOffset: log.lastStableOffset,
      highWatermark: log.highWatermark,
      logEnd: log.logEndOffset,
      durableEnd: log.durableEndOffset,
      epochs: log.epochs.entries.slice(-EPOCHS_MAX),
      followerEnds: replica
        .replicaViews(nowMs)
        .flatMap(({ replicaId: broker, logEndOffset: logEnd }) => (logEnd === null ? [] : { broker, logEnd })),
      discarded: discarded && truncationOf(discarded, nowMs),
      writers: this.#parts.traffic.partitionWriters.recent(replica, nowMs),
      fetchers,
    };
  }

  /** Each connection's last fetch and its session are stored anyway, so a fetch does no work for this list. */
  #fetchersOf(topicId: Uuid, topicName: string, indexes: readonly number[]): Map<number, ReplicaFetcher[]> {
    const { traffic, sessions } = this.#parts;
    const byPartition = new Map(indexes.map((index): [number, ReplicaFetcher[]] => [index, []]));
    for (const { last, ...client } of traffic.fetchers.fetching(topicId, this.#now()))
      for (const spec of sessions.partitionsOf(last.sessionId) ?? last.specs) {
        const isOfTopic = spec.topicId === topicId || spec.topicName === topicName;
        const fetchers = isOfTopic ? byPartition.get(spec.partitionIndex) : undefined;
        if (fetchers && fetchers.length < FETCHERS_MAX && spec.fetchOffset >= 0)
          fetchers.push({ ...client, position: spec.fetchOffset });
      }
    return byPartition;
  }

  #readerOf({ log }: Partition): OwnReplica["read"] {
    const { runtime } = this.#parts;
    const { rewrites, logEndOffset: upTo } = log;
    return (from, maxBytes, onRead) => {
      // A shared read may end earlier than this one, and its empty result would then look like a gap.
      const spec = { from: Offset(from), upTo, maxBytes, includesAborted: true, isUnshared: true };
      const tail = log.rewrites === rewrites ? log.readTail(spec) : null;
      if (tail?.kind === "batches") return onRead(tail);
      if (tail?.kind !== "cold" || this.#coldReads >= COLD_READS_MAX) return onRead(null);
      this.#coldReads++;
      const finish: OnRead = (read) => {
        this.#coldReads--;
        onRead(log.rewrites === rewrites ? read : null);
      };
      // The log may be truncated or removed before the next turn.
      runtime.enqueue(() => {
        if (log.rewrites !== rewrites || runtime.store.logs.get(log.descriptor.key) !== log) finish(null);
        else runtime.readCold(log, spec, (read) => finish(read.ok ? read : null));
      });
    };
  }
}

/**
 * A count of 0 tells the user that nothing was lost. The replica cannot say that of records that it copied, nor after
 * an unclean election, which also removes records that were acknowledged with acks=all.
 */
function truncationOf({ from, to, atMs, own }: NonNullable<Partition["discarded"]>, nowMs: number): ReplicaTruncation {
  const range = { from, to, ageMs: Math.round(nowMs - atMs) };
  const acknowledged = own.reduce((sum, discard) => sum + discard.acknowledged, 0);
  const written = own.reduce((sum, { fromOffset, toOffset }) => sum + toOffset - fromOffset, 0);
  const knowsAll = written === to - from && own.every(({ cause }) => cause !== "unclean-election");
  if (acknowledged === 0 && !knowsAll) return { ...range, acknowledged: null, isExact: false };
  return { ...range, acknowledged, isExact: own.every(({ isExact }) => isExact) };
}
