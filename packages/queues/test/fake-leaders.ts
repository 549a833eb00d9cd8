/**
 * Partition leaders of one topic that serve queue requests from memory, with faults that a real cluster cannot time.
 */
import { errorCode, type ErrorName, Uuid } from "@vitrine/core";
import type { CallOptions, CallResult, Engine } from "@vitrine/kafka-client/engine";
import { buildBatch, type Compression, encodeRequest } from "@vitrine/protocol";
import {
  ApiKey,
  jsonTag,
  newShareAcknowledgeResponse,
  newShareAcknowledgeResponsePartitionData,
  newShareFetchResponse,
  newShareFetchResponsePartitionData,
  QUEUE_TAG,
  type QueueFetch,
  type Settlement,
  type ShareAcknowledgeRequest,
  type ShareFetchRequest,
  tagJson,
} from "@vitrine/protocol/types";
import { fakeEngine } from "../../kafka-client/test/fake-engine.ts";

const topicId = Uuid("AAAAAAAAAAAAAAAAAAAAAQ");
export const TARGET = { queue: "jobs", topics: [{ name: "jobs", id: topicId }] };

interface Partition {
  readonly partition: number;
  leader: number;
  readonly batches: Uint8Array[];
  /** Offsets that can be acquired. */
  available: number[];
  end: number;
}

export class FakeLeaders {
  readonly partitions: Partition[];
  readonly requests: { readonly node: number; readonly type: string }[] = [];
  readonly settlements: Settlement[] = [];
  /** Their connections are refused. */
  readonly dead = new Set<number>();
  /** They serve requests once the promise resolves. */
  readonly frozen = new Map<number, Promise<void>>();
  /** The next acknowledge requests get these errors. */
  readonly settleErrors: ErrorName[] = [];
  acquiredCount = 0;
  /** False: its responses confirm no carried accept. */
  appliesCarried = true;
  readonly #listeners = new Set<() => void>();
  #changed = Promise.withResolvers<void>();

  /** `leaders` has the leader of each partition. */
  constructor(leaders: readonly number[]) {
    this.partitions = leaders.map((leader, partition) => ({ partition, leader, batches: [], available: [], end: 0 }));
  }

  get engine(): Engine {
    const engine = {
      topicById: (id: Uuid) => (id === topicId ? { name: "jobs", partitions: this.partitions } : undefined),
      onMetadata: (listener: () => void) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
      call: (apiKey: number, body: unknown, options: CallOptions) =>
        new Promise((resolve) => {
          options.signal?.addEventListener("abort", () => resolve({ ok: false, reason: "timeout" }));
          void this.#serve(apiKey, body, (options.to as { node: number }).node).then(resolve);
        }),
    };
    return fakeEngine(engine);
  }

  get listenerCount(): number {
    return this.#listeners.size;
  }

  /** Appends one batch. `gapsBefore` offsets without a record precede it, and are acquired like records. */
  append(partition: number, values: readonly string[], { gapsBefore = 0, compression = "none" as Compression } = {}) {
    const log = this.partitions[partition]!;
    const records = values.map((value) => ({ timestampMs: 0, key: null, value: Buffer.from(value), headers: [] }));
    log.batches.push(buildBatch(records, { baseOffset: log.end + gapsBefore, compression }));
    for (let count = 0; count < gapsBefore + values.length; count++) log.available.push(log.end++);
    this.#wake();
  }

  moveLeader(partition: number, node: number): void {
    this.partitions[partition]!.leader = node;
    for (const listener of this.#listeners) listener();
  }

  countOf(type: string): number {
    return this.requests.filter((request) => request.type === type).length;
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  async #serve(apiKey: number, body: unknown, node: number): Promise<CallResult<unknown>> {
    // Throws for a field that the version cannot carry.
    encodeRequest({ apiKey, apiVersion: 2, correlationId: 0, clientId: null }, body);
    const tag = tagJson(body as ShareFetchRequest, QUEUE_TAG) as QueueFetch;
    this.requests.push({ node, type: tag.type });
    if (this.dead.has(node)) return { ok: false, reason: "refused" };
    await this.frozen.get(node);
    const response =
      apiKey === ApiKey.ShareFetch
        ? await this.#fetch(body as ShareFetchRequest, tag)
        : this.#settle(body as ShareAcknowledgeRequest);
    return { ok: true, body: response, servedBy: node };
  }

  async #fetch({ topics, maxRecords }: ShareFetchRequest, { type }: QueueFetch) {
    const logs = topics[0]!.partitions.map(({ partitionIndex }) => this.partitions[partitionIndex]!);
    const ready = () => logs.filter(({ available }) => available.length > 0);
    while (type === "wait" && ready().length === 0) await this.#changed.promise;
    let room = type === "wait" ? 0 : maxRecords;
    const partitions = ready().flatMap(({ partition, available, batches }) => {
      const offsets = available.splice(0, room);
      room -= offsets.length;
      this.acquiredCount += offsets.length;
      const row = newShareFetchResponsePartitionData({
        partitionIndex: partition,
        records: Buffer.concat(batches),
        acquiredRecords: offsets.map((offset) => ({ firstOffset: offset, lastOffset: offset, deliveryCount: 1 })),
      });
      row.unknownTags = [jsonTag(QUEUE_TAG, { stateEpoch: 7 })];
      return type === "wait" || offsets.length > 0 ? [row] : [];
    });
    const response = newShareFetchResponse({ acquisitionLockTimeoutMs: 30_000, responses: [{ topicId, partitions }] });
    if (!this.appliesCarried) return response;
    const carried = topics[0]!.partitions.map((row) => {
      const settlements = (tagJson(row, QUEUE_TAG) ?? []) as Settlement[];
      this.settlements.push(...settlements);
      return { topicId, partitionIndex: row.partitionIndex, results: settlements.map(() => ({ status: "ok" })) };
    });
    return { ...response, unknownTags: [jsonTag(QUEUE_TAG, carried)] };
  }

  #settle({ topics }: ShareAcknowledgeRequest) {
    const error = this.settleErrors.shift();
    if (error !== undefined) return newShareAcknowledgeResponse({ errorCode: errorCode(error) });
    const partitions = topics[0]!.partitions.map((requested) => {
      const settlements = tagJson(requested, QUEUE_TAG) as Settlement[];
      const log = this.partitions[requested.partitionIndex]!;
      const returned = settlements.filter(({ action }) => action.type === "return").map(({ offset }) => offset);
      log.available = [...log.available, ...returned].toSorted((a, b) => a - b);
      this.settlements.push(...settlements);
      const row = newShareAcknowledgeResponsePartitionData({ partitionIndex: requested.partitionIndex });
      const results = settlements.map(({ action }) => ({ status: action.type === "reject" ? "redelivered" : "ok" }));
      row.unknownTags = [jsonTag(QUEUE_TAG, results)];
      return row;
    });
    this.#wake();
    return newShareAcknowledgeResponse({ responses: [{ topicId, partitions }] });
  }
}
