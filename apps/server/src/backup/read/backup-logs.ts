/** Reads the committed records of a backup's partitions, as the restored cluster would serve them (BK9, BK10). */
import { CONSUMER_OFFSETS_TOPIC, errorMessageOf, partitionKey } from "@vitrine/core";
import { type MetadataImage, mostCompleteFirst } from "@vitrine/metadata";
import { type Compression, compressionOf, decodeTransactionRecord, readRecords } from "@vitrine/protocol";
import type { StoredRecord } from "@vitrine/protocol";
import type { Batch, PartitionLog } from "@vitrine/storage/log";
import type { NodeCopy, Read } from "./node-copy.ts";

const TRANSACTIONS_TOPIC = "__transaction_state";
/** Kafka's number for the state PrepareCommit. */
const PREPARE_COMMIT = 2;

interface Replica {
  readonly id: number;
  readonly node: NodeCopy;
  readonly log: PartitionLog;
}

export class BackupLogs {
  readonly #image: MetadataImage;
  readonly #warn: (text: string) => void;
  /** By `partitionKey` of the topic id. */
  readonly #replicas = new Map<string, Replica[]>();
  readonly #warned = new Set<string>();
  #committing: Promise<ReadonlySet<number>> | null = null;

  /** `nodes`: by node ID. */
  constructor(image: MetadataImage, nodes: ReadonlyMap<number, NodeCopy>, warn: (text: string) => void) {
    this.#image = image;
    this.#warn = warn;
    for (const [id, node] of nodes)
      for (const log of node.store.logs.values()) {
        const key = partitionKey(log.descriptor.topicId, log.descriptor.partition);
        this.#replicas.set(key, [...(this.#replicas.get(key) ?? []), { id, node, log }]);
      }
  }

  /** The stored high watermarks may be seconds old. As in a restore, all that the most complete replica has counts. */
  bounds(topic: string, partition: number): { start: number; end: number } {
    const logs = this.#mostComplete(topic, partition).map(({ log }) => log);
    return { start: Math.max(...logs.map((log) => log.logStartOffset)), end: logs[0]!.logEndOffset };
  }

  /** The committed records in [from, to), one read at a time. */
  async *read(
    topic: string,
    partition: number,
    from: number,
    to: number,
  ): AsyncGenerator<{ records: StoredRecord[]; compression: Compression }> {
    const replicas = this.#mostComplete(topic, partition);
    const { start, end } = this.bounds(topic, partition);
    const undecided = replicas[0]!.log.producers.transactions.undecided;
    const committing = undecided.size === 0 ? null : await (this.#committing ??= this.#readCommitting());
    for (let next = Math.max(from, start); next < Math.min(to, end);) {
      const { batches, aborted = [] } = await readAny(replicas, next);
      if (batches.length === 0) return;
      const isCommitted = ({ meta: { isControl, isTransactional, producerId, lastOffset } }: Batch) => {
        if (isControl || !isTransactional) return !isControl;
        if (lastOffset >= (undecided.get(producerId) ?? Infinity)) return committing!.has(producerId);
        return !aborted.some(
          (one) => one.producerId === producerId && one.firstOffset <= lastOffset && lastOffset < one.lastOffset,
        );
      };
      // One batch at a time, because a read may decompress to far more than its size.
      for (const { meta, bytes } of batches.filter(isCommitted)) {
        if (meta.baseOffset >= to) return;
        const records = readRecords(bytes).filter(({ offset }) => offset >= next && offset < to);
        if (records.length > 0) yield { records, compression: compressionOf(meta.attributes) ?? "none" };
      }
      next = batches.at(-1)!.meta.lastOffset + 1;
    }
  }

  /** The keys and values of all committed records of a coordinator's topic, if it exists. */
  async *replay(topic: typeof CONSUMER_OFFSETS_TOPIC | typeof TRANSACTIONS_TOPIC) {
    for (const partition of this.#image.topicsByName.get(topic)?.partitions.keys() ?? [])
      for await (const { records } of this.read(topic, partition, 0, Infinity))
        for (const { key, value } of records) if (key !== null) yield { key, value };
  }

  /** A commit is acknowledged before its markers are written, so only the coordinator's log has the newest ones. */
  async #readCommitting(): Promise<ReadonlySet<number>> {
    const producerIds = new Map<string, number>();
    for await (const { key, value } of this.replay(TRANSACTIONS_TOPIC)) {
      const record = decodeTransactionRecord(key, value);
      if (record?.value?.transactionStatus === PREPARE_COMMIT)
        producerIds.set(record.key.transactionalId, record.value.producerId);
      else if (record) producerIds.delete(record.key.transactionalId);
    }
    return new Set(producerIds.values());
  }

  /** The replicas that have the longest log. Throws if the backup has no replica. */
  #mostComplete(topic: string, partition: number): Replica[] {
    const { id: topicId, partitions } = this.#image.topicsByName.get(topic)!;
    const { replicas: assigned, isr, elr, lastKnownElr } = partitions.get(partition)!;
    const found = (this.#replicas.get(partitionKey(topicId, partition)) ?? []).filter(({ id }) =>
      assigned.includes(id),
    );
    const ends = found.map((replica) => {
      const { epochs, logEndOffset, highWatermark } = replica.log;
      return { ...replica, latestEpoch: epochs.latestEpoch, logEndOffset, highWatermark };
    });
    const [best] = mostCompleteFirst(ends);
    const name = `${topic}-${partition}`;
    if (best === undefined)
      throw new Error(`the backup has no replica of ${name}, which was on broker ${assigned.join(", ")}`);
    const inSync = [...isr, ...elr, ...lastKnownElr];
    if (!found.some(({ id }) => inSync.includes(id)) && !this.#warned.has(name)) {
      this.#warned.add(name);
      this.#warn(`The backup has no in-sync replica of ${name}; records may be missing.`);
    }
    return ends.filter((one) => one.latestEpoch === best.latestEpoch && one.logEndOffset === best.logEndOffset);
  }
}

/** A backup copies damage too, so the other replicas are tried after a failed read. */
async function readAny(replicas: readonly Replica[], from: number): Promise<Read> {
  const reasons: string[] = [];
  for (const { node, log } of replicas)
    try {
      return await node.read(log, from);
    } catch (error) {
      reasons.push(errorMessageOf(error));
    }
  const { topicName, partition } = replicas[0]!.log.descriptor;
  throw new Error(
    `no replica in the backup can read ${topicName}-${partition} from offset ${from} (${reasons[0]}); use another backup`,
  );
}
