/**
 * A streamed upload that can be sent again, to any gateway, without storing a record twice (NU1 to NU5).
 *
 * A leader recognizes a retry only if it gets the same batch with the same producer id. An ordinary stream's batches
 * depend on how its bytes arrive. Here, everything that decides a batch follows from the body and from the headers.
 */
import type { IncomingHttpHeaders } from "node:http";
import { rejectRequest, UPLOAD_HEADER } from "@vitrine/api";
import { type Principal, producerOwner } from "@vitrine/core";
import { batchCapacity, isRecordFailure, producerIdOf, splitBySize } from "@vitrine/kafka-client";
import type { Delivery, Failure, NewRecord, OutcomeListener, Producer } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { rejectParameter } from "../../http/query.ts";
import { type Part, sendParts, sendRecognizably } from "../socket-produce/partition-batch.ts";
import { EPOCH_MAX, nameOf } from "./identity-headers.ts";

/** With the overhead of its records, a block usually fits one batch. */
const BLOCK_BYTES = 896 * 1024;
export const BLOCK_RECORDS_MAX = 64 * 1024;
/** LF, CR, and the separator of json-seq. */
const RECORD_SEPARATORS = [0x0a, 0x0d, 0x1e];

interface Attempt {
  /** The caller and its `Producer-Id`. */
  readonly producer: readonly [owner: string, name: string];
  readonly number: number;
  readonly layout: string;
  /** An earlier attempt may have stored records. */
  readonly isResent: boolean;
}

interface PartitionQueue {
  batchCount: number;
  /** Resolves with the failure after which no batch is sent. */
  last: Promise<Failure | null>;
}

/** Null for an ordinary upload, and "layout" for a request that only queries the layout. */
export function uploadAttemptOf(headers: IncomingHttpHeaders, principal: Principal): Attempt | "layout" | null {
  const given = headers[UPLOAD_HEADER]?.toString();
  if (given === undefined) return null;
  const name = nameOf("Producer-Id", headers["producer-id"]?.toString() ?? "");
  if (given === "layout" && headers["content-length"] === "0") return given;
  const [, number, layout, resent] = /^(\d{1,5}) (\d+\.[\da-f]+)( resent)?$/.exec(given) ?? [];
  if (layout === undefined || Number(number) > EPOCH_MAX)
    rejectParameter("Vitrine-Upload", `must be a number up to ${EPOCH_MAX} and a layout, or "layout" without a body`);
  return { producer: [producerOwner(principal), name], number: Number(number), layout, isResent: resent !== undefined };
}

/** The partition count, and a bit for each partition without a leader: `3.4` if the last of three has none. */
export function layoutOf({ partitions }: TopicInfo): string {
  const bits = partitions.reduce((all, { leader }, at) => (leader === -1 ? all | (1n << BigInt(at)) : all), 0n);
  return `${partitions.length}.${bits.toString(16)}`;
}

export class NumberedUpload {
  readonly isResent: boolean;
  readonly #attempt: Attempt;
  readonly #producer: Producer;
  readonly #keylessPartitions: readonly number[];
  /** Advances with each block. */
  #keylessTurn: number;
  readonly #queues = new Map<number, PartitionQueue>();

  /** Rejects an attempt whose layout does not fit the topic (NU2). */
  constructor(producer: Producer, topic: TopicInfo, attempt: Attempt) {
    const [count, bits] = attempt.layout.split(".");
    const all = topic.partitions.map(({ partition }) => partition);
    if (attempt.isResent ? Number(count) !== all.length : attempt.layout !== layoutOf(topic)) {
      const change = Number(count) === all.length ? "other available" : `${all.length} instead of ${count}`;
      rejectRequest("precondition-failed", `${topic.name} now has ${change} partitions`);
    }
    const leaderless = BigInt(`0x${bits}`);
    const led = all.filter((partition) => ((leaderless >> BigInt(partition)) & 1n) === 0n);
    this.isResent = attempt.isResent;
    this.#attempt = attempt;
    this.#producer = producer;
    this.#keylessPartitions = led.length > 0 ? led : all;
    this.#keylessTurn = producerIdOf(...attempt.producer, String(attempt.number)) % 2 ** 32;
  }

  /** For the records of the current block. */
  get keylessPartition(): number | null {
    return this.#keylessPartitions[this.#keylessTurn % this.#keylessPartitions.length] ?? null;
  }

  /** The body in blocks that do not depend on its chunks. If the body is cut, its incomplete block is dropped. */
  async *blocks(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let [held, heldBytes]: [Buffer[], number] = [[], 0];
    const take = () => {
      const bytes = held.length === 1 ? held[0]! : Buffer.concat(held);
      const isDense = hasManySeparators(bytes.subarray(0, BLOCK_BYTES));
      const rest = bytes.subarray(isDense ? BLOCK_RECORDS_MAX : BLOCK_BYTES);
      [held, heldBytes] = [[rest], rest.length];
      this.#keylessTurn++;
      return bytes.subarray(0, bytes.length - rest.length);
    };
    for await (const chunk of chunks) {
      held.push(chunk);
      heldBytes += chunk.length;
      while (heldBytes >= BLOCK_BYTES) yield take();
    }
    while (heldBytes > 0) yield take();
  }

  /**
   * As `Producer.sendEach`. A leader remembers only a producer's last five batches, so the first, second and each
   * further batch of a partition have a producer id of their own. The next upload uses these ids with a higher epoch.
   */
  sendEach(delivery: Delivery, records: readonly NewRecord[], listener: OutcomeListener): void {
    const queue = this.#queues.getOrInsert(delivery.partition, { batchCount: 0, last: Promise.resolve(null) });
    let next = 0;
    for (const batch of splitBySize(records, batchCapacity(delivery.topic))) {
      const from = next;
      const producerId = producerIdOf("upload", ...this.#attempt.producer, String(queue.batchCount++));
      const report: OutcomeListener = (index, count, outcome) => listener(from + index, count, outcome);
      next += batch.length;
      queue.last = queue.last.then((failure) => {
        if (failure === null) return this.#sendBatch(delivery, batch, producerId, report);
        report(0, batch.length, { ok: false, failure: { ...failure, sideEffects: "none" } });
        return failure;
      });
    }
  }

  /** Resolves with a failure that is not a record's fault. Later batches must not overtake such records (NU4). */
  async #sendBatch(delivery: Delivery, batch: readonly NewRecord[], producerId: number, report: OutcomeListener) {
    const send = (records: readonly NewRecord[], baseSequence: number) => {
      const identity = { producerId, producerEpoch: this.#attempt.number, baseSequence };
      return sendRecognizably(this.#producer, { delivery, records, identity, isResent: this.isResent });
    };
    let outage: Failure | null = null;
    const partOf = (records: readonly NewRecord[], index: number): Part => ({
      records,
      settle(outcome) {
        if (!outcome.ok && !isRecordFailure(outcome.failure)) outage = outcome.failure;
        report(index, records.length, outcome);
      },
    });
    const outcome = await send(batch, 0);
    if (outcome.ok || !isRecordFailure(outcome.failure)) partOf(batch, 0).settle(outcome);
    else
      await sendParts(
        Array.from(batch, (record, index) => partOf([record], index)),
        send,
      );
    return outage;
  }
}

/** As objects, the records of such a block could take hundreds of megabytes (BM5). */
function hasManySeparators(block: Buffer): boolean {
  let count = 0;
  for (const byte of RECORD_SEPARATORS)
    for (let at = block.indexOf(byte); at !== -1; at = block.indexOf(byte, at + 1))
      if (++count > BLOCK_RECORDS_MAX) return true;
  return false;
}
