/**
 * An in-memory engine for this package's tests, with real batches and offsets, one log per partition, and removable
 * leaders. There is no replication; a partition's `fault` sets the error that its leader returns.
 */
import { errorCode, randomUuid, seededRandom } from "@vitrine/core";
import type { Action, ActionChange, ActionType, ErrorName, Uuid } from "@vitrine/core";
import {
  type BrokerInfo,
  type Caller,
  type CallFailure,
  type CallOptions,
  type CallResult,
  type Engine,
  LocalEngine,
  type QuotaState,
  type SharedEngine,
  type TopicInfo,
} from "@vitrine/kafka-client/engine";
import { BATCH_AT, buildBatch, patchBatch, readRecords, sealBatch, splitBatches } from "@vitrine/protocol";
import {
  CONDITIONS_TAG,
  jsonTag,
  latestQueryOf,
  newFetchResponse,
  newFetchResponsePartitionData,
  newListOffsetsResponse,
  newProduceResponse,
  newProduceResponsePartitionProduceResponse,
} from "@vitrine/protocol/types";
import type {
  FetchRequest,
  FetchRequestFetchPartition,
  ListOffsetsRequest,
  ProduceRequest,
} from "@vitrine/protocol/types";
import { handleAdmin } from "./memory-admin.ts";
import type { MemoryState, Topic } from "./memory-admin.ts";

export type Fault =
  | { readonly error: ErrorName; readonly message?: string; readonly appended?: boolean; readonly times?: number }
  | { readonly lost: CallFailure; readonly append?: boolean; readonly times?: number };

export class MemoryEngine extends LocalEngine implements SharedEngine, MemoryState {
  readonly selfId = null;
  readonly clusterId: string = "MemoryClusterOfTests00";
  autoCreate = true;
  defaultReplication = 3;
  quorum = true;
  controller = 1;
  /** Injected Produce errors, by partition. */
  readonly faults = new Map<string, Fault>();
  /** Every call, for tests that count them. */
  readonly calls: { readonly apiKey: number; readonly body: unknown }[] = [];
  /** The offset of a batch with an invalid checksum, by partition. */
  readonly damaged = new Map<string, number>();
  /** The high watermark of a newly elected leader, by partition. It trails the log end until the followers fetch. */
  readonly learning = new Map<string, number>();
  /** Promises that block Produce, by partition. */
  readonly holds = new Map<string, Promise<void>>();
  readonly quotas = new Map<"produce" | "fetch", QuotaState>();
  readonly #random = seededRandom(7);
  readonly byName = new Map<string, Topic>();
  /** Cluster-wide settings. */
  readonly settings = new Map<string, string>();
  readonly auditEntries: Action[] = [];
  override readonly auditLog = { entries: (): readonly Action[] => this.auditEntries };
  readonly #listeners = new Set<() => void>();
  readonly #appendListeners = new Set<() => void>();
  #offset = 1;

  topic(name: string): TopicInfo | undefined {
    const topic = this.byName.get(name);
    return (
      topic && {
        topicId: topic.id,
        name,
        internal: name.startsWith("__"),
        partitions: topic.partitions,
        config: topic.config,
        minInsyncReplicas: Number(topic.config.get("min.insync.replicas") ?? 1),
      }
    );
  }

  topicById(id: Uuid): TopicInfo | undefined {
    for (const topic of this.byName.values()) if (topic.id === id) return this.topic(topic.name);
    return undefined;
  }

  *topics(): Iterable<TopicInfo> {
    for (const name of this.byName.keys()) yield this.topic(name)!;
  }

  broker(id: number): BrokerInfo | undefined {
    return this.brokers().find((broker) => broker.id === id);
  }

  brokers(): readonly BrokerInfo[] {
    return [1, 2, 3].map((id) => ({
      id,
      epoch: 10 + id,
      host: "127.0.0.1",
      kafkaPort: 9091 + id,
      peerPort: 9191 + id,
      httpPort: 8091 + id,
      rack: null,
      fenced: false,
      inControlledShutdown: false,
    }));
  }

  controllerId(): number {
    return this.quorum ? this.controller : -1;
  }

  hasQuorum(): boolean {
    return this.quorum;
  }

  metadataPosition() {
    return { offset: this.#offset as ReturnType<Engine["metadataPosition"]>["offset"], epoch: 6 };
  }

  noteAction(type: ActionType, changes: readonly ActionChange[], caller?: Caller): void {
    this.auditEntries.push({
      id: this.auditEntries.length,
      timeMs: 1_700_000_000_000 + this.auditEntries.length,
      type,
      by: caller!.actor!,
      changes,
      more: 0,
    });
  }

  clusterSetting(name: string): string | null {
    return this.settings.get(name) ?? null;
  }

  quota(of: "produce" | "fetch"): QuotaState | null {
    return this.quotas.get(of) ?? null;
  }

  onMetadata(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  ages(): ReadonlyMap<number, number> {
    return new Map([1, 2, 3].map((id) => [id, 50 + id]));
  }

  async call<Body>(apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<Body>> {
    this.calls.push({ apiKey, body });
    await Promise.resolve();
    if (options.to === "controller" && !this.quorum) return { ok: false, reason: "no-controller" };
    const response = await this.#respond(apiKey, body, options);
    if (typeof response === "object" && response !== null && "lost" in response)
      return { ok: false, reason: response.lost as CallFailure };
    return { ok: true, body: response as Body, servedBy: 1 };
  }

  #respond(apiKey: number, body: unknown, options: CallOptions): unknown {
    switch (apiKey) {
      case 0:
        return this.#produce(body as ProduceRequest, options);
      case 1:
        return this.#fetch(body as FetchRequest, options);
      case 2:
        return this.#listOffsets(body as ListOffsetsRequest);
      default: {
        const response = handleAdmin(this, apiKey, body);
        if (response === undefined) throw new Error(`the memory engine has no API ${apiKey}`);
        return response;
      }
    }
  }

  create(name: string, partitions = 1, config: Record<string, string> = {}): void {
    const id = randomUuid(this.#random);
    this.byName.set(name, { id, name, config: new Map(Object.entries(config)), partitions: [], logs: [] });
    this.grow(this.byName.get(name)!, partitions);
  }

  /** The topic id suffix of the topic's cursors. */
  mark(name: string): string {
    return `~${this.byName.get(name)!.id.slice(0, 6)}`;
  }

  setLeader(name: string, partition: number, leader: number): void {
    const topic = this.byName.get(name)!;
    topic.partitions = topic.partitions.map((row) =>
      row.partition === partition ? { ...row, leader, leaderEpoch: row.leaderEpoch + 1 } : row,
    );
    this.changed();
  }

  setIsr(name: string, partition: number, isr: readonly number[]): void {
    const topic = this.byName.get(name)!;
    topic.partitions = topic.partitions.map((row) => (row.partition === partition ? { ...row, isr } : row));
    this.changed();
  }

  /** Bytes of every batch of a partition, in order. */
  batches(name: string, partition = 0): readonly Uint8Array[] {
    return this.byName.get(name)!.logs[partition]!.batches.map((batch) => batch.bytes);
  }

  grow(topic: Topic, count: number): void {
    for (let partition = topic.partitions.length; partition < count; partition++) {
      const replicas = [1, 2, 3].map((_, i) => ((partition + i) % 3) + 1);
      topic.partitions = [
        ...topic.partitions,
        { partition, leader: replicas[0]!, leaderEpoch: 0, partitionEpoch: 20, replicas, isr: replicas, elr: [] },
      ];
      topic.logs.push({ start: 0, end: 0, batches: [] });
    }
    this.changed();
  }

  changed(): void {
    this.#offset += 1;
    for (const listener of this.#listeners) listener();
    for (const listener of this.#appendListeners) listener();
  }

  async #produce(request: ProduceRequest, options: CallOptions): Promise<unknown> {
    const replies = await Promise.all(
      request.topicData.flatMap(({ name, partitionData }) =>
        partitionData.map(({ index, records }) => this.#producePartition(name, index, records, options)),
      ),
    );
    const rows = replies.flatMap((reply) => ("responses" in reply ? reply.responses : []));
    const responses = Array.from(Map.groupBy(rows, ({ name }) => name).values(), (ofTopic) => ({
      ...ofTopic[0]!,
      partitionResponses: ofTopic.flatMap((row) => row.partitionResponses),
    }));
    return replies.find((reply) => "lost" in reply) ?? newProduceResponse({ responses });
  }

  async #producePartition(name: string, index: number, records: Uint8Array | null, options: CallOptions) {
    const key = `${name}-${index}`;
    await Promise.race([this.holds.get(key), aborted(options.signal)]);
    if (options.signal?.aborted === true) return { lost: "timeout" };
    const fault = this.faults.get(key);
    if (fault !== undefined) {
      if (fault.times === 1) this.faults.delete(key);
      else if (fault.times !== undefined) this.faults.set(key, { ...fault, times: fault.times - 1 });
    }
    const topic = this.byName.get(name);
    const reply = (row: Parameters<typeof newProduceResponsePartitionProduceResponse>[0]) =>
      newProduceResponse({
        responses: [
          {
            name,
            topicId: topic?.id ?? ("" as Uuid),
            partitionResponses: [newProduceResponsePartitionProduceResponse({ index, baseOffset: -1, ...row })],
          },
        ],
      });
    if (fault !== undefined && "error" in fault)
      return reply({
        errorCode: errorCode(fault.error),
        errorMessage: fault.message ?? null,
        ...(fault.appended === true ? {} : { currentLeader: { leaderId: -1, leaderEpoch: 3 } }),
      });
    if (topic === undefined) return reply({ errorCode: errorCode("UNKNOWN_TOPIC_OR_PARTITION") });
    if (records!.length > Number(topic.config.get("max.message.bytes") ?? 1_048_588))
      return reply({ errorCode: errorCode("MESSAGE_TOO_LARGE") });
    if (fault !== undefined && "lost" in fault && fault.append !== true) return { lost: fault.lost };
    const base = this.#knownBase(topic.logs[index]!, records!) ?? this.store(name, records!, index);
    if (fault !== undefined && "lost" in fault) return { lost: fault.lost };
    return reply({ baseOffset: base });
  }

  /** The base offset of a duplicate batch (KIP-98). */
  #knownBase(log: Topic["logs"][number], records: Uint8Array): number | undefined {
    const writer = writerOf(records);
    return writer === null ? undefined : log.batches.find(({ bytes }) => writerOf(bytes) === writer)?.base;
  }

  /** Appends a batch without validation, and returns its base offset. */
  store(name: string, records: Uint8Array, index = 0): number {
    const topic = this.byName.get(name)!;
    const log = topic.logs[index]!;
    const bytes = Uint8Array.from(records);
    patchBatch(bytes, log.end, topic.partitions[index]!.leaderEpoch);
    const { meta: header } = splitBatches(bytes).batches[0]!;
    const base = log.end;
    log.end = header.lastOffset + 1;
    log.batches.push({ bytes, base, last: header.lastOffset, timestampMs: header.maxTimestampMs });
    for (const listener of this.#appendListeners) listener();
    return base;
  }

  async #fetch(request: FetchRequest, options: CallOptions): Promise<unknown> {
    const requested = request.topics[0]!;
    const topic = [...this.byName.values()].find((row) => row.id === requested.topicId);
    const deadline = performance.now() + request.maxWaitMs;
    for (;;) {
      const partitions = requested.partitions.map((partition) => this.#read(topic, partition, request.maxBytes));
      const something = partitions.some((row) => row.errorCode !== 0 || (row.records?.length ?? 0) > 0);
      if (something || performance.now() >= deadline || options.signal?.aborted === true) {
        if (options.signal?.aborted === true && !something) return { lost: "timeout" };
        return newFetchResponse({ responses: [{ topic: requested.topic, topicId: requested.topicId, partitions }] });
      }
      await this.#append(deadline - performance.now(), options.signal);
    }
  }

  #append(waitMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const finish = () => {
      clearTimeout(timer);
      this.#appendListeners.delete(finish);
      signal?.removeEventListener("abort", finish);
      resolve();
    };
    const timer = setTimeout(finish, waitMs);
    this.#appendListeners.add(finish);
    signal?.addEventListener("abort", finish, { once: true });
    return promise;
  }

  #read(topic: Topic | undefined, requested: FetchRequestFetchPartition, maxBytes: number) {
    const log = topic?.logs[requested.partition];
    const row = newFetchResponsePartitionData({ partitionIndex: requested.partition });
    if (log === undefined) return { ...row, errorCode: errorCode("UNKNOWN_TOPIC_ID") };
    const end = this.learning.get(`${topic!.name}-${requested.partition}`) ?? log.end;
    const positions = { highWatermark: end, lastStableOffset: end, logStartOffset: log.start };
    if (requested.fetchOffset < log.start || requested.fetchOffset > log.end)
      return { ...row, ...positions, errorCode: errorCode("OFFSET_OUT_OF_RANGE") };
    const chosen: Uint8Array[] = [];
    let bytes = 0;
    const damagedAt = this.damaged.get(`${topic!.name}-${requested.partition}`);
    for (const batch of log.batches) {
      if (batch.last < requested.fetchOffset) continue;
      if (batch.last >= end) break;
      if (batch.base === damagedAt) {
        if (chosen.length === 0) return { ...row, ...positions, errorCode: errorCode("CORRUPT_MESSAGE") };
        break;
      }
      if (chosen.length > 0 && bytes + batch.bytes.length > Math.min(maxBytes, requested.partitionMaxBytes)) break;
      chosen.push(batch.bytes);
      bytes += batch.bytes.length;
    }
    return { ...row, ...positions, records: Buffer.concat(chosen) };
  }

  #listOffsets(request: ListOffsetsRequest): unknown {
    return newListOffsetsResponse({
      topics: request.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map((row) => {
          const { partitionIndex, timestamp } = row;
          const log = this.byName.get(name)?.logs[partitionIndex];
          const found = log?.batches.find((batch) => batch.timestampMs >= timestamp && batch.last >= log.start);
          const offset =
            log === undefined
              ? -1
              : timestamp === -2
                ? log.start
                : timestamp === -1
                  ? log.end
                  : found === undefined
                    ? -1
                    : Math.max(found.base, log.start);
          const isLearning = timestamp === -1 && this.learning.has(`${name}-${partitionIndex}`);
          const error = log === undefined ? "UNKNOWN_TOPIC_OR_PARTITION" : isLearning ? "OFFSET_NOT_AVAILABLE" : "NONE";
          return {
            partitionIndex,
            errorCode: errorCode(error),
            timestamp: -1,
            offset,
            leaderEpoch: 0,
            ...(log && this.#latestRecords(name, row)),
          };
        }),
      })),
    });
  }

  /** The response to a query for the latest records of keys (CW7). */
  #latestRecords(name: string, row: ListOffsetsRequest["topics"][number]["partitions"][number]) {
    const query = latestQueryOf(row);
    if (query === null) return undefined;
    const { logs } = this.byName.get(name)!;
    const records = logs[row.partitionIndex]!.batches.flatMap(({ bytes }) => readRecords(bytes));
    const states = query.keys.map((key) => {
      const last = records.findLast((record) => record.key !== null && Buffer.from(key).equals(record.key));
      return last && { offset: last.offset, leaderEpoch: 0, timestampMs: last.timestampMs, isTombstone: !last.value };
    });
    return { unknownTags: [jsonTag(CONDITIONS_TAG, { states, partitionCount: logs.length })] };
  }
}

/** A batch with a valid checksum and a payload that cannot be decompressed. */
export function noRecords(codec = 1): Uint8Array {
  const batch = buildBatch([{ key: null, value: new Uint8Array(9), timestampMs: 1 }]);
  new DataView(batch.buffer, batch.byteOffset).setInt16(BATCH_AT.attributes, codec);
  sealBatch(batch);
  return batch;
}

function aborted(signal: AbortSignal | undefined): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  signal?.addEventListener("abort", () => resolve(), { once: true });
  return promise;
}

function writerOf(batch: Uint8Array): string | null {
  const { producerId, producerEpoch, baseSequence } = splitBatches(batch).batches[0]!.meta;
  return producerId < 0 ? null : `${producerId} ${producerEpoch} ${baseSequence}`;
}
