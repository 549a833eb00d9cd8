/**
 * Sends WriteTxnMarkers for decided transactions to the partition leaders until every partition has its marker. All
 * markers for one broker in one turn share a request. Leaders can move and brokers can fail, so a failed write is
 * retried after a backoff, with the leader from current metadata.
 */
import { errorFromCode, type ErrorName, type NodeId, type TopicPartition } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import { ApiKey, newWriteTxnMarkersRequest, type WriteTxnMarkersResponse } from "@vitrine/protocol/types";
import type { TransactionEffect } from "@vitrine/coordinators/transaction";
import type { BrokerCalls } from "../requests/broker-calls.ts";
import type { BrokerPart } from "../runtime/broker-part.ts";
import type { Runtime } from "../runtime/runtime.ts";

export type MarkersToWrite = Extract<TransactionEffect, { readonly type: "writeMarkers" }>;

/** A marker that remains to be written to one partition. */
interface Marker {
  readonly delivery: Delivery;
  readonly at: TopicPartition;
}

interface Delivery {
  readonly markers: MarkersToWrite;
  /** Called with partitions that have their marker or no longer exist. */
  readonly onWritten: (partitions: readonly TopicPartition[]) => void;
  isCancelled: boolean;
}

const RETRY_MS = 50;
/** Maximum number of markers per request. */
const REQUEST_MARKERS_MAX = 5_000;
/** Requests in flight per broker. Each waits for replication, so a limit of one would delay later transactions. */
const IN_FLIGHT_MAX = 5;

export class MarkerDelivery implements BrokerPart {
  readonly #runtime: Runtime;
  readonly #calls: BrokerCalls;
  readonly #image: () => MetadataImage;
  /** By broker. Bounded by the transactions that are decided and not complete. */
  readonly #queues = new Map<NodeId, Marker[]>();
  readonly #inFlight = new Map<NodeId, number>();
  /** Markers that failed or whose partition has no leader. They are retried at `#retryAtMs`. */
  #stalled: Marker[] = [];
  #retryAtMs = Infinity;
  #isFlushing = false;
  /** The callbacks that wait for each unfinished delivery, by transactional id. */
  readonly #waiting = new Map<string, Set<() => void>>();
  /** Their deadlines, in ascending order. */
  readonly #deadlinesMs = new Map<() => void, number>();

  constructor(runtime: Runtime, calls: BrokerCalls, image: () => MetadataImage) {
    this.#runtime = runtime;
    this.#calls = calls;
    this.#image = image;
  }

  /**
   * Calls `onWritten` in later turns, each time with some of the partitions. Returns a cancel function for a
   * coordinator that is unloaded; its successor sends the markers again.
   */
  deliver(markers: MarkersToWrite, onWritten: (partitions: readonly TopicPartition[]) => void): () => void {
    const waiting = new Set<() => void>();
    let left = markers.partitions.length;
    if (left > 0) this.#waiting.set(markers.transactionalId, waiting);
    const finish = () => {
      if (this.#waiting.get(markers.transactionalId) === waiting) this.#waiting.delete(markers.transactionalId);
    };
    const delivery: Delivery = {
      markers,
      isCancelled: false,
      onWritten(partitions) {
        onWritten(partitions);
        left -= partitions.length;
        if (left > 0) return;
        finish();
        for (const release of waiting) release();
      },
    };
    this.#route(markers.partitions.map((at) => ({ delivery, at })));
    return () => {
      delivery.isCancelled = true;
      // Callbacks wait until their deadline, which gives the successor time to write the markers.
      finish();
    };
  }

  /** Calls `run` when the id has no unfinished delivery, and at the latest after the commit timeout. */
  afterDelivery(transactionalId: string, run: () => void): void {
    const waiting = this.#waiting.get(transactionalId);
    if (waiting === undefined) return run();
    const release = () => {
      waiting.delete(release);
      this.#deadlinesMs.delete(release);
      run();
    };
    waiting.add(release);
    this.#deadlinesMs.set(release, this.#runtime.nowMs + this.#runtime.settings.transactions.commitTimeoutMs);
  }

  tick(): void {
    for (const [release, deadlineMs] of this.#deadlinesMs) if (deadlineMs <= this.#runtime.nowMs) release();
    if (this.#runtime.nowMs < this.#retryAtMs) return;
    this.#retryAtMs = Infinity;
    this.#route(this.#stalled.splice(0));
  }

  nextDeadlineMs(): number {
    return Math.min(this.#retryAtMs, this.#deadlinesMs.values().next().value ?? Infinity);
  }

  applyDelta(): void {
    if (this.#stalled.length > 0) this.#retryAtMs = this.#runtime.nowMs;
  }

  #route(markers: readonly Marker[]): void {
    const { topicsByName, brokers } = this.#image();
    const deleted = new Map<Delivery, TopicPartition[]>();
    for (const marker of markers) {
      const { delivery, at } = marker;
      if (delivery.isCancelled) continue;
      const partition = topicsByName.get(at.topic)?.partitions.get(at.partition);
      const leader = partition && brokers.get(partition.leader);
      if (!partition) append(deleted, delivery, at);
      else if (!leader || leader.fenced) this.#stall(marker);
      else append(this.#queues, partition.leader, marker);
    }
    for (const [delivery, partitions] of deleted) this.#runtime.enqueue(() => delivery.onWritten(partitions));
    if (this.#isFlushing || this.#queues.size === 0) return;
    this.#isFlushing = true;
    // Send in the next turn, so that all markers of this turn share a request.
    this.#runtime.enqueue(() => {
      this.#isFlushing = false;
      for (const to of this.#queues.keys()) this.#send(to);
    });
  }

  #stall(marker: Marker): void {
    this.#stalled.push(marker);
    this.#retryAtMs = Math.min(this.#retryAtMs, this.#runtime.nowMs + RETRY_MS);
  }

  #send(to: NodeId): void {
    const inFlight = this.#inFlight.get(to) ?? 0;
    const queue = this.#queues.get(to);
    if (!queue || inFlight >= IN_FLIGHT_MAX) return;
    const sent = queue.splice(0, REQUEST_MARKERS_MAX).filter(({ delivery }) => !delivery.isCancelled);
    if (queue.length === 0) this.#queues.delete(to);
    if (sent.length === 0) return;
    this.#inFlight.set(to, inFlight + 1);
    const request = { apiKey: ApiKey.WriteTxnMarkers, body: requestOf(sent) };
    this.#calls.call<WriteTxnMarkersResponse>(to, "transactions", request, (response) => {
      this.#inFlight.set(to, this.#inFlight.get(to)! - 1);
      this.#onResponse(sent, response);
      this.#send(to);
    });
  }

  #onResponse(sent: readonly Marker[], response: WriteTxnMarkersResponse | null): void {
    const codes = new Map<string, number>();
    for (const { producerId, topics } of response?.markers ?? [])
      for (const { name, partitions } of topics)
        for (const { partitionIndex, errorCode } of partitions)
          codes.set(keyOf(producerId, name, partitionIndex), errorCode);
    const written = new Map<Delivery, TopicPartition[]>();
    for (const marker of sent) {
      const { delivery, at } = marker;
      const code = codes.get(keyOf(delivery.markers.producerId, at.topic, at.partition));
      const error = code === undefined ? null : errorFromCode(code).name;
      switch (error) {
        case "NONE":
          append(written, delivery, at);
          break;
        case "INVALID_PRODUCER_EPOCH":
          // The producer has a later epoch, so this transaction has already ended in the partition.
          this.#logRejection(marker, error);
          append(written, delivery, at);
          break;
        case "TRANSACTION_COORDINATOR_FENCED":
          // A newer coordinator sends all markers of this transaction.
          this.#logRejection(marker, error);
          delivery.isCancelled = true;
          break;
        default:
          this.#stall(marker);
      }
    }
    for (const [delivery, partitions] of written) if (!delivery.isCancelled) delivery.onWritten(partitions);
  }

  #logRejection({ delivery, at }: Marker, error: ErrorName): void {
    const { transactionalId, producerId, producerEpoch } = delivery.markers;
    this.#runtime.logger(
      "warn",
      `transaction ${transactionalId} (producer ${producerId}, epoch ${producerEpoch}): ` +
        `${at.topic}-${at.partition} rejected its marker as stale (${error})`,
    );
  }
}

function requestOf(sent: readonly Marker[]): object {
  const byDelivery = new Map<Delivery, Map<string, number[]>>();
  for (const { delivery, at } of sent) {
    const topics = byDelivery.getOrInsertComputed(delivery, () => new Map());
    append(topics, at.topic, at.partition);
  }
  return newWriteTxnMarkersRequest({
    markers: Array.from(byDelivery, ([{ markers }, topics]) => ({
      producerId: markers.producerId,
      producerEpoch: markers.producerEpoch,
      transactionResult: markers.commits,
      coordinatorEpoch: markers.coordinatorEpoch,
      transactionVersion: markers.transactionVersion,
      topics: Array.from(topics, ([name, partitionIndexes]) => ({ name, partitionIndexes })),
    })),
  });
}

function append<Key, Item>(map: Map<Key, Item[]>, key: Key, item: Item): void {
  const known = map.get(key);
  if (known) known.push(item);
  else map.set(key, [item]);
}

/** Topic names cannot contain spaces. */
function keyOf(producerId: number, topic: string, partition: number): string {
  return `${producerId} ${topic} ${partition}`;
}
