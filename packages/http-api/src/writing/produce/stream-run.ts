/**
 * Produces one streamed body to a topic, tracking what has been read and what is in flight, and applying backpressure.
 */
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { IncomingMessage } from "node:http";
import { expectedProblem, httpProblem, problemOf } from "@vitrine/api";
import type { Problem } from "@vitrine/api";
import type { CellRow } from "@vitrine/formats/csv";
import { withReleases } from "@vitrine/formats/files";
import { bodyMemory } from "@vitrine/http-server";
import { pageWriteCheck } from "../../access/key-limit.ts";
import { ELEMENTS_MAX } from "../../body/array-body-splitter.ts";
import { HEADER_HEAP_BYTES, RECORD_HEAP_BYTES } from "../../body/expansion.ts";
import { IncompleteBodyError, bodyChunks, throwIfInterrupted } from "../../body/read-body.ts";
import {
  awaitPartitions,
  type NewRecord,
  type Producer,
  recordCheck,
  sizeOf,
  sleep,
  recordTimeMs,
} from "@vitrine/kafka-client";
import type { BodySplitter } from "../../body/body-splitter.ts";
import { Latch } from "../../latch.ts";
import type { RequestContext } from "../../options.ts";
import { StreamPlacement } from "../placement/stream-placement.ts";
import type { PlacementCaller, PlacementPlan } from "../placement/placement-plan.ts";
import { isOutage } from "./incomplete-write.ts";
import { Submission, ReceiptQueue } from "./receipts.ts";
import type { ReceiptSink } from "./receipts.ts";
import { partitionFor, withDelay, type WriteOptions } from "./write-options.ts";

const PENDING_RECORDS_MAX = 200_000;
const RATE_PAUSE_MS_MAX = 200;

export interface StreamReceipts extends ReceiptSink {
  /** Called after receipts were added. */
  flush?(): void;
  /** Resolves when more receipts may be added. */
  room?(): Promise<void>;
}

/** Records of one chunk that go to one partition. */
interface Run {
  readonly submission: Submission;
  readonly records: NewRecord[];
}

/** A record of the body, or why it is invalid. */
type Item = { readonly record: NewRecord; readonly partition: number | null } | { readonly problem: Problem };

/** A body that is arriving, and its sender. */
interface Upload extends PlacementCaller {
  readonly raw: IncomingMessage;
}

const isFile = ({ raw }: Upload) => raw.headers["content-length"] !== undefined;

function problemOfRecord(error: unknown): Problem {
  const problem = expectedProblem(error);
  if (problem === null) throw error;
  return problem;
}

export class StreamRun<Piece> {
  /** Why the stream ended early. The preceding records are unaffected. */
  streamError: Problem | null = null;
  /** An invalid record has ended the upload (UP3). */
  hasInvalidEnd = false;
  /** Bytes of the body so far, after decompression. */
  bytes = 0;
  isWaitingForSender = true;
  readonly #context: RequestContext;
  readonly #producer: Producer;
  readonly #write: StreamWrite<Piece>;
  readonly #receipts: StreamReceipts;
  readonly #queue: ReceiptQueue;
  #inFlightBytes = 0;
  #inFlightRecords = 0;
  /** The partition count at the last wait for more partitions. A wrong number in every chunk costs only one wait. */
  #awaitedCount = -1;
  readonly #progress = new Latch();
  readonly #placement = new StreamPlacement();

  constructor(context: RequestContext, producer: Producer, write: StreamWrite<Piece>, receipts: StreamReceipts) {
    this.#context = context;
    this.#producer = producer;
    this.#write = write;
    this.#receipts = receipts;
    this.#queue = new ReceiptQueue(receipts);
  }

  /** Records seen. */
  get records(): number {
    return this.#queue.count;
  }

  /** Resolves when the body has ended and every record has its receipt. */
  async read(request: Upload): Promise<void> {
    const { limits } = this.#context;
    const { splitter } = this.#write.source;
    const { isBuffered } = this.#write;
    const bodyLimits = isBuffered
      ? { bytesMax: limits.bufferedBodyBytes, idleMs: limits.bufferedBodyIdleMs }
      : { bytesMax: null, idleMs: limits.streamIdleMs };
    const chunks = bodyChunks(request.raw, bodyLimits);
    // A body of known length is a file, whose types should not depend on the speed of the network.
    const isPipe = !isFile(request);
    const produce = async (recordsMax: number, split: () => readonly Piece[] | Promise<readonly Piece[]>) => {
      await this.#splitAndProduce(recordsMax, split, request);
      const problem = this.hasInvalidEnd ? null : splitter.problem();
      if (problem !== null) this.streamError = this.#afterRecords(problem);
      return problem === null && !this.hasInvalidEnd;
    };
    try {
      let isReadable = true;
      try {
        for await (const chunk of isPipe ? withReleases(chunks, splitter) : chunks) {
          this.isWaitingForSender = false;
          this.bytes += chunk?.length ?? 0;
          const recordsMax = isBuffered ? 0 : (chunk?.length ?? 0);
          isReadable = await produce(recordsMax, () => (chunk === null ? splitter.release() : splitter.push(chunk)));
          if (!isReadable) break;
          await this.#waitForCapacity();
          this.isWaitingForSender = true;
        }
      } catch (error) {
        // The complete records of a truncated body are produced too.
        if (error instanceof IncompleteBodyError && splitter.isHolding()) await produce(0, () => splitter.release());
        throw error;
      }
      if (isReadable) await produce(isBuffered ? Math.min(this.bytes, ELEMENTS_MAX) : 0, () => splitter.end());
    } catch (error) {
      this.streamError = this.#streamProblem(error);
    }
    await this.#drain();
  }

  /**
   * BM5. Memory is reserved before the split, because even the pieces can be a hundred times as large as their text.
   * In a chunk of empty lines, each byte is a record.
   */
  async #splitAndProduce(
    recordsMax: number,
    split: () => readonly Piece[] | Promise<readonly Piece[]>,
    request: Upload,
  ): Promise<void> {
    let chargedBytes = recordsMax === 0 ? 0 : await this.#reserve(recordsMax);
    try {
      const pieces = await split();
      const reservedBytes = chargedBytes;
      chargedBytes = bodyMemory.charge(pieces.length * RECORD_HEAP_BYTES);
      bodyMemory.release(reservedBytes);
      await this.#produceAtRate(pieces, request);
    } finally {
      bodyMemory.release(chargedBytes);
    }
  }

  async #reserve(records: number): Promise<number> {
    const heldBytes = this.#write.isBuffered ? this.bytes : 0;
    bodyMemory.holdUnparsed(heldBytes, heldBytes);
    const reservedBytes = await bodyMemory.reserve(records * RECORD_HEAP_BYTES);
    bodyMemory.releaseUnparsed(heldBytes);
    return reservedBytes;
  }

  /** HA28. The pauses are random, so that concurrent uploads share their token's rate. */
  async #produceAtRate(pieces: readonly Piece[], request: Upload): Promise<void> {
    const { admitRecord } = request.identity;
    if (admitRecord === undefined) return this.#produce(pieces, request);
    for (let from = 0, to = 0; ; from = to) {
      while (to < pieces.length && admitRecord()) to++;
      await this.#produce(pieces.slice(from, to), request);
      if (to === pieces.length || this.hasInvalidEnd) return;
      // This makes the upload count as endless. While its socket is not read, only live receipts reveal a disconnect.
      this.isWaitingForSender = true;
      await sleep(Math.random() * RATE_PAUSE_MS_MAX);
      this.isWaitingForSender = false;
      throwIfInterrupted(request.raw);
    }
  }

  async #produce(pieces: readonly Piece[], request: Upload): Promise<void> {
    let topic = this.#context.engine.topicById(this.#write.topic.topicId) ?? this.#write.topic;
    const items = this.#parse(pieces, topic, request);
    const count = topic.partitions.length;
    const isUnknown = (item: Item) => "record" in item && (item.partition ?? -1) >= count;
    if (count !== this.#awaitedCount && items.some(isUnknown)) {
      this.#awaitedCount = count;
      const wanted = items.map((item) => ("record" in item ? item.partition : null));
      topic = await awaitPartitions(this.#context.engine, topic, wanted);
    }
    const records = topic.partitions.length > 1 ? items.filter((item) => "record" in item) : [];
    const options = { ...this.#write.options, isFile: isFile(request), earlierWrites: () => this.#drain() };
    this.#submit(items, topic, await this.#placement.plan(request, topic, records, options));
  }

  #parse(pieces: readonly Piece[], topic: TopicInfo, { identity }: Upload): Item[] {
    const { options, source } = this.#write;
    const check = recordCheck(topic);
    const checkPage = pageWriteCheck(identity, topic.name);
    const nowMs = recordTimeMs();
    const items: Item[] = [];
    for (const piece of pieces) {
      try {
        const parsed = source.parse(piece, nowMs);
        const record = checkPage?.(parsed.record) ?? parsed.record;
        const failure = check(record);
        const partition = parsed.partition ?? options.partition;
        items.push(failure === null ? { record, partition } : { problem: problemOf(failure) });
      } catch (error) {
        items.push({ problem: problemOfRecord(error) });
      }
      if (source.continuesAfterInvalid !== true && "problem" in items.at(-1)!) break;
    }
    return items;
  }

  #submit(items: readonly Item[], topic: TopicInfo, plan: PlacementPlan | undefined): void {
    const runs = new Map<number, Run>();
    /** Chosen once, so that a chunk's records without a key share a batch. */
    let sticky: number | null = null;
    let run: Run | undefined;
    const append = (partition: number, record: NewRecord): Submission => {
      if (run?.submission.partition !== partition) run = runs.get(partition);
      if (run === undefined) runs.set(partition, (run = { submission: new Submission(partition), records: [] }));
      run.records.push(withDelay(record, this.#write.options));
      return run.submission;
    };
    const reject = (problem: Problem) => {
      this.#queue.addError(problem);
      this.#noteInvalid();
    };
    for (const item of items) {
      if (this.hasInvalidEnd) break;
      if ("problem" in item) {
        reject(item.problem);
        continue;
      }
      try {
        const placement = plan?.placementOf(item);
        const { record } = placement ?? item;
        if (placement !== undefined && placement.partitions.length > 1) {
          this.#queue.addCopies(placement.partitions.map((target) => append(target, record)));
          continue;
        }
        const requested = placement?.partitions[0] ?? item.partition;
        const partition =
          requested === null && record.key === null
            ? (sticky ??= partitionFor(this.#producer, topic, record, null))
            : partitionFor(this.#producer, topic, record, requested);
        this.#queue.add(append(partition, record));
      } catch (error) {
        reject(problemOfRecord(error));
      }
    }
    for (const one of runs.values()) this.#send(one);
    this.#reportReceipts();
  }

  #noteInvalid(): void {
    this.hasInvalidEnd = this.#write.source.continuesAfterInvalid !== true;
  }

  async #drain(): Promise<void> {
    while (this.#inFlightRecords > 0) await this.#progress.wait();
  }

  #send({ submission, records }: Run): void {
    const bytes = sizeOf(records);
    const { topic, options } = this.#write;
    const { acks, timeoutMs, writerName, shouldWithdraw } = options;
    let left = records.length;
    const headers = records.reduce((sum, record) => sum + record.headers.length, 0);
    const chargedBytes = bodyMemory.charge(left * RECORD_HEAP_BYTES + headers * HEADER_HEAP_BYTES);
    this.#inFlightBytes += bytes;
    this.#inFlightRecords += left;
    const delivery = { topic, partition: submission.partition, acks, timeoutMs, writerName, shouldWithdraw };
    this.#producer.sendEach(delivery, records, (index, count, outcome) => {
      submission.onOutcome(index, count, outcome);
      if (!outcome.ok && !isOutage(problemOf(outcome.failure))) this.#noteInvalid();
      left -= count;
      this.#inFlightRecords -= count;
      if (left === 0) {
        this.#inFlightBytes -= bytes;
        bodyMemory.release(chargedBytes);
      }
      this.#reportReceipts();
      this.#progress.open();
    });
  }

  #reportReceipts(): void {
    this.#queue.report();
    this.#receipts.flush?.();
  }

  /** Resolves when the bytes in flight, the produce buffer and the unread receipts are below their limits. */
  async #waitForCapacity(): Promise<void> {
    await this.#producer.budget.room();
    while (this.#inFlightBytes > this.#context.limits.streamInFlightBytes || this.#queue.pending > PENDING_RECORDS_MAX)
      await this.#progress.wait();
    await this.#receipts.room?.();
  }

  #streamProblem(error: unknown): Problem {
    const problem = expectedProblem(error);
    if (problem !== null) return this.#afterRecords(problem);
    if (error instanceof IncompleteBodyError) return this.#bodyCut(error.message);
    throw error;
  }

  /** An error of the whole body, detected after some of its records. */
  #afterRecords(problem: Problem): Problem {
    if (this.records === 0) return problem;
    const detail = `${problem.detail}; the preceding records were produced as their receipts show`;
    return { ...problem, detail, side_effects: "applied" };
  }

  #bodyCut(what: string): Problem {
    const none = this.records === 0;
    const detail = `${what}; ${none ? "no records preceded it" : "the preceding records were produced as their receipts show"}`;
    return httpProblem("body-cut", detail, { sideEffects: none ? "none" : "applied" });
  }
}

export interface StreamWrite<Piece> {
  readonly topic: TopicInfo;
  readonly options: WriteOptions;
  readonly source: StreamSource<Piece>;
  /** The splitter holds the whole body in memory. */
  readonly isBuffered: boolean;
}

/** How one body becomes records. */
export interface StreamSource<Piece> {
  readonly splitter: BodySplitter<Piece>;
  /** Throws a `ProblemError` for an invalid record. One with a `row` gets its value from `encodeEach`. */
  readonly parse: (piece: Piece, nowMs: number) => { record: NewRecord; partition: number | null; row?: CellRow };
  /** UP3: lines of a log do not depend on each other, and their shipper cannot send the rest of a batch again. */
  readonly continuesAfterInvalid?: boolean;
}
