/**
 * Coordinates the removal of tombstones and transaction markers between the replicas of a partition (PG1 to PG5 in
 * SPEC.md). A replica queries the others directly, so nothing depends on its role, and an idle log costs no request.
 */
import { type NodeId, Offset } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import {
  ApiKey,
  CLEANED_TO_TAG,
  type CleanedToQuery,
  type FetchRequest,
  type FetchResponse,
  INTERNAL_OPERATIONS,
  jsonTag,
  newFetchRequest,
  newFetchResponse,
  numbersTag,
  payloadOf,
  tagNumbers,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { OffsetRange, PartitionLog } from "@vitrine/storage/log";
import type { Reply } from "../ports.ts";
import type { Partitions } from "../replicas/partitions.ts";
import type { Runtime } from "../runtime/runtime.ts";

/** Logs per request, so that no turn is long. Further held logs wait for the next check. */
const CHECKS_MAX = 1_000;
/** A replica that responds gets this long to compact before it is reported. */
const COMPACTION_GRACE_MS = 600_000;
const UNKNOWN = -1;

/** The cleaned offsets of a partition's other replicas. */
type PeerOffsets = ReadonlyMap<NodeId, number>;

interface Hold extends OffsetRange {
  readonly sinceMs: number;
  /** The replicas to report, as of the last check. */
  brokers: readonly NodeId[];
  isReleased: boolean;
}

/** The offset below which a log has no superseded or aborted record. */
export function cleanedOffsetOf({ cleanedTo, logStartOffset }: PartitionLog): Offset {
  return cleanedTo > logStartOffset ? cleanedTo : logStartOffset;
}

/** The offset below which a log may be compacted: its records are committed, on disk, and in no open transaction. */
export function stableEndOf({ lastStableOffset, durableEndOffset }: PartitionLog): Offset {
  return lastStableOffset < durableEndOffset ? lastStableOffset : durableEndOffset;
}

export class PurgeLimits {
  readonly #runtime: Runtime;
  readonly #partitions: Partitions;
  readonly #image: () => MetadataImage;
  /** Least recently checked first. */
  readonly #holds = new Map<Partition, Hold>();
  readonly #awaited = new WeakMap<Partition, { readonly offset: Offset; readonly rewrites: number }>();
  #nextCheckMs = 0;

  constructor(runtime: Runtime, partitions: Partitions, image: () => MetadataImage) {
    this.#runtime = runtime;
    this.#partitions = partitions;
    this.#image = image;
  }

  /**
   * Finds the purge limit for one compaction (PG1). The result is an input of a later turn. Brokers that do not respond
   * are added to `silent`, and those in it count as unknown without a query. A series of compactions that shares the
   * set therefore waits for a frozen broker once, and not once per partition.
   */
  find(partition: Partition, onLimit: (limit: Offset) => void, silent = new Set<NodeId>()): void {
    const own = cleanedOffsetOf(partition.log);
    this.#query([partition], silent, (offsetsOf) => {
      // Until its metadata is current, a starting broker does not know the replicas.
      const isAssigned = partition.replicas.includes(partition.localId);
      onLimit(Offset(isAssigned ? Math.max(0, Math.min(own, ...offsetsOf(partition).values())) : 0));
    });
  }

  /** Records the offsets at which a finished compaction kept expired tombstones or markers. */
  setHeld(partition: Partition, held: OffsetRange | null): void {
    if (held === null) return void this.#holds.delete(partition);
    const before = this.#holds.get(partition);
    const { sinceMs, brokers } = before?.isReleased === false ? before : { sinceMs: this.#runtime.nowMs, brokers: [] };
    this.#holds.set(partition, { ...held, sinceMs, brokers, isReleased: false });
  }

  /** Queries the other replicas of the held logs, at most once per `log.cleaner.backoff.ms` (PG3). */
  checkHolds(): void {
    if (this.#holds.size === 0 || this.#runtime.nowMs < this.#nextCheckMs) return;
    const checked: Partition[] = [];
    for (const [partition, hold] of this.#holds.entries().take(CHECKS_MAX).toArray()) {
      this.#holds.delete(partition);
      if (!this.#isCurrent(partition, hold)) continue;
      this.#holds.set(partition, hold);
      checked.push(partition);
    }
    const nextCheckMs = this.#runtime.nowMs + this.#partitions.brokerNumber("log.cleaner.backoff.ms");
    this.#nextCheckMs = Infinity;
    this.#query(checked, new Set(), (offsetsOf) => {
      this.#nextCheckMs = nextCheckMs;
      for (const partition of checked) this.#updateHold(partition, offsetsOf(partition));
    });
  }

  /** The end of a compaction that is due whatever the dirty ratio (PG3, PG4); null if none is. */
  dueUpTo(partition: Partition): Offset | null {
    const { log } = partition;
    const cleaned = cleanedOffsetOf(log);
    const stableEnd = stableEndOf(log);
    const awaited = this.#awaited.get(partition);
    if (awaited?.rewrites === log.rewrites && awaited.offset > cleaned && awaited.offset <= stableEnd)
      return awaited.offset;
    return this.#holds.get(partition)?.isReleased && cleaned <= stableEnd ? cleaned : null;
  }

  /** The brokers for which this replica keeps expired tombstones or markers (PG5). */
  heldFor(partition: Partition): readonly NodeId[] {
    return this.#holds.get(partition)?.brokers ?? [];
  }

  get heldPartitions(): number {
    return this.#holds.values().reduce((count, { brokers }) => count + (brokers.length > 0 ? 1 : 0), 0);
  }

  /** Serves another replica's query. Returns false for any other fetch. */
  serve(request: FetchRequest, reply: Reply): boolean {
    const queries = payloadOf(request, INTERNAL_OPERATIONS.awaitCompaction);
    if (queries === null) return false;
    const offsets = queries.map(([key, offset]) => {
      const partition = this.#partitions.byKey(key);
      if (!partition || partition.isRepairing) return UNKNOWN;
      const { log } = partition;
      if (offset > cleanedOffsetOf(log) && offset <= log.lastStableOffset)
        this.#awaited.set(partition, { offset, rewrites: log.rewrites });
      return cleanedOffsetOf(log);
    });
    // A crash must not undo the compactions that the response reports.
    this.#runtime.afterThisTurn(
      () => reply({ ...newFetchResponse({}), unknownTags: [numbersTag(CLEANED_TO_TAG, offsets)] }),
      () => reply(newFetchResponse({})),
    );
    return true;
  }

  #isCurrent(partition: Partition, { upTo }: Hold): boolean {
    const { log, topicName } = partition;
    if (this.#partitions.byKey(log.descriptor.key) !== partition) return false;
    const isInLog = upTo > log.logStartOffset && upTo <= log.cleanedTo;
    return isInLog && this.#partitions.topicConfig(topicName).cleanupPolicy.compact;
  }

  #updateHold(partition: Partition, offsets: PeerOffsets): void {
    const hold = this.#holds.get(partition);
    if (!hold || partition.replicas.length === 0) return;
    const behind = [...offsets].filter(([, offset]) => offset <= hold.from);
    const isOverdue = this.#runtime.nowMs - hold.sinceMs >= COMPACTION_GRACE_MS;
    hold.isReleased = behind.length === 0;
    hold.brokers = behind.filter(([, offset]) => isOverdue || offset === UNKNOWN).map(([id]) => id);
  }

  /** Sends one request to each live broker that has another replica of these partitions. */
  #query(
    partitions: readonly Partition[],
    silent: Set<NodeId>,
    onDone: (offsetsOf: (partition: Partition) => PeerOffsets) => void,
  ): void {
    const { brokers } = this.#image();
    const live = [...new Set(partitions.flatMap(peersOf))].filter(
      (id) => brokers.get(id)?.fenced === false && !silent.has(id),
    );
    const responses = new Map<NodeId, ReadonlyMap<Partition, number | undefined>>();
    // The replicas are read again, so that one that was assigned meanwhile counts as unknown.
    const offsetsOf = (partition: Partition) =>
      new Map(peersOf(partition).map((id) => [id, responses.get(id)?.get(partition) ?? UNKNOWN]));
    if (live.length === 0) this.#runtime.enqueue(() => onDone(offsetsOf));
    for (const id of live) {
      const hosted = partitions.filter(({ replicas }) => replicas.includes(id));
      this.#request(id, hosted, (offsets) => {
        if (offsets === null) silent.add(id);
        responses.set(id, new Map(hosted.map((partition, at) => [partition, offsets?.[at]])));
        if (responses.size === live.length) onDone(offsetsOf);
      });
    }
  }

  #request(to: NodeId, partitions: readonly Partition[], onOffsets: (offsets: readonly number[] | null) => void): void {
    const { config, network, settings } = this.#runtime;
    const queries = partitions.map((it): CleanedToQuery => [
      it.log.descriptor.key,
      this.#holds.get(it)?.upTo ?? Offset(0),
    ]);
    const fetch = newFetchRequest({ replicaState: { replicaId: config.nodeId, replicaEpoch: -1 }, sessionEpoch: -1 });
    const body = { ...fetch, unknownTags: [jsonTag(CLEANED_TO_TAG, queries)] };
    const request = { apiKey: ApiKey.Fetch, apiVersion: -1, clientId: `cleaner-${config.nodeId}`, body };
    network.request(to, "repair", request, settings.sessionTimeoutMs, (result) => {
      // A replica whose disk has failed responds without the tag.
      const offsets = result.ok ? tagNumbers(result.body as FetchResponse, CLEANED_TO_TAG) : null;
      this.#runtime.enqueue(() => onOffsets(offsets));
    });
  }
}

function peersOf({ replicas, localId }: Partition): NodeId[] {
  return replicas.filter((id) => id !== localId);
}
