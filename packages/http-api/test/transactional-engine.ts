/** Extends the memory engine with transactions, leader epochs, truncation and ACLs. */
import { errorCode, type ErrorName } from "@vitrine/core";
import type { Caller, CallOptions, CallResult } from "@vitrine/kafka-client/engine";
import { buildBatch, buildControlBatch, splitBatches } from "@vitrine/protocol";
import { ApiKey, newFetchResponse, newFetchResponsePartitionData } from "@vitrine/protocol/types";
import type { FetchRequest, FetchRequestFetchPartition } from "@vitrine/protocol/types";
import type { ListOffsetsRequest, ListOffsetsResponse } from "@vitrine/protocol/types";
import { MemoryEngine } from "./memory-engine.ts";

export const TOPIC = "feed";

interface Transaction {
  readonly partition: number;
  readonly producerId: number;
  readonly firstOffset: number;
}

export class TransactionalEngine extends MemoryEngine {
  readonly open = new Set<Transaction>();
  /** The names of the users whose fetches are rejected. */
  readonly denied = new Set<string>();
  /** Turns of the event loop that a response takes. */
  latency = () => 0;
  batchesPerFetch = Infinity;
  readonly #aborted: Transaction[] = [];
  #change = Promise.withResolvers<void>();
  #written = 0;

  log(partition: number) {
    return this.byName.get(TOPIC)!.logs[partition]!;
  }

  count(apiKey: number): number {
    return this.calls.filter((call) => call.apiKey === apiKey).length;
  }

  /** Appends one batch. The values count up from 0. */
  write(partition: number, keys: readonly (string | null)[], isTransactional = false): void {
    const producerId = isTransactional ? this.#written : -1;
    const records = keys.map((key) => ({
      key: key === null ? null : Buffer.from(key),
      value: Buffer.from(String(this.#written++)),
      timestampMs: 1,
    }));
    const firstOffset = this.store(TOPIC, buildBatch(records, { isTransactional, producerId }), partition);
    if (isTransactional) this.open.add({ partition, producerId, firstOffset });
    this.#notify();
  }

  get written(): number {
    return this.#written;
  }

  end(transaction: Transaction, type: "COMMIT" | "ABORT"): void {
    const { partition, producerId } = transaction;
    this.open.delete(transaction);
    if (type === "ABORT") this.#aborted.push(transaction);
    const marker = buildControlBatch([{ type, coordinatorEpoch: 0 }], 1, { producerId, isTransactional: true });
    this.store(TOPIC, marker, partition);
    this.#notify();
  }

  /** An unclean election. The offset must be the first of a batch. */
  truncate(partition: number, offset: number): void {
    const log = this.log(partition);
    log.batches.length = log.batches.findIndex(({ base }) => base === offset);
    log.end = offset;
    this.moveLeader(partition);
  }

  moveLeader(partition: number): void {
    this.setLeader(TOPIC, partition, (this.topic(TOPIC)!.partitions[partition]!.leader % 3) + 1);
  }

  stableEnd(partition: number): number {
    const open = [...this.open].filter((transaction) => transaction.partition === partition);
    return Math.min(this.log(partition).end, ...open.map(({ firstOffset }) => firstOffset));
  }

  override changed(): void {
    super.changed();
    this.#notify();
  }

  override async call<Body>(apiKey: number, body: unknown, options: CallOptions, caller?: Caller) {
    const result = await (apiKey === ApiKey.Fetch
      ? this.#fetch(body as FetchRequest, options, caller)
      : super.call(apiKey, body, options));
    const request = body as ListOffsetsRequest;
    const isCommitted = apiKey === ApiKey.ListOffsets && request.isolationLevel === 1 && this.open.size > 0;
    if (result.ok && isCommitted)
      for (const row of (result.body as ListOffsetsResponse).topics[0]!.partitions)
        Object.assign(row, { offset: Math.min(row.offset, this.stableEnd(row.partitionIndex)) });
    for (let turns = this.latency(); turns > 0; turns--) await new Promise(setImmediate);
    return result as CallResult<Body>;
  }

  #notify(): void {
    this.#change.resolve();
    this.#change = Promise.withResolvers();
  }

  async #fetch(request: FetchRequest, { signal }: CallOptions, caller?: Caller): Promise<CallResult<unknown>> {
    this.calls.push({ apiKey: ApiKey.Fetch, body: request });
    const { topic, topicId, partitions: wanted } = request.topics[0]!;
    let isFinished = request.maxWaitMs === 0;
    const over = Promise.withResolvers<void>();
    const end = () => {
      isFinished = true;
      over.resolve();
    };
    const timer = setTimeout(end, request.maxWaitMs);
    signal?.addEventListener("abort", end);
    for (;;) {
      const isDenied = this.denied.has(caller?.principal.name ?? "");
      const error = isDenied ? "TOPIC_AUTHORIZATION_FAILED" : this.topicById(topicId) ? null : "UNKNOWN_TOPIC_ID";
      const partitions = wanted.map((row) => (error ? failed(row, error) : this.#read(row, request.isolationLevel)));
      const hasResult = partitions.some(
        (row) => row.errorCode !== 0 || row.divergingEpoch.endOffset >= 0 || row.records!.length > 0,
      );
      if (hasResult || isFinished) {
        clearTimeout(timer);
        return { ok: true, servedBy: 1, body: newFetchResponse({ responses: [{ topic, topicId, partitions }] }) };
      }
      await Promise.race([this.#change.promise, over.promise]);
    }
  }

  #read(wanted: FetchRequestFetchPartition, isolationLevel: number) {
    const { partition, fetchOffset, lastFetchedEpoch: epoch } = wanted;
    const { start, end, batches } = this.log(partition);
    const lastStableOffset = this.stableEnd(partition);
    const row = { partitionIndex: partition, highWatermark: end, lastStableOffset, logStartOffset: start };
    const previous = batches.findLast(({ base }) => base < fetchOffset);
    const isLater = ({ bytes }: (typeof batches)[number]) => splitBatches(bytes).batches[0]!.meta.leaderEpoch > epoch;
    if (epoch >= 0 && (fetchOffset > end || (previous !== undefined && isLater(previous)))) {
      const endOffset = batches.find(isLater)?.base ?? end;
      return newFetchResponsePartitionData({ ...row, divergingEpoch: { epoch, endOffset } });
    }
    if (fetchOffset < start || fetchOffset > end) return failed(wanted, "OFFSET_OUT_OF_RANGE");
    const limit = isolationLevel === 1 ? lastStableOffset : end;
    const readable = batches.filter(({ last }) => last >= fetchOffset && last < limit).slice(0, this.batchesPerFetch);
    return newFetchResponsePartitionData({
      ...row,
      abortedTransactions: this.#aborted.filter((transaction) => transaction.partition === partition),
      records: Buffer.concat(readable.map(({ bytes }) => bytes)),
    });
  }
}

function failed({ partition }: FetchRequestFetchPartition, error: ErrorName) {
  return newFetchResponsePartitionData({ partitionIndex: partition, errorCode: errorCode(error) });
}
