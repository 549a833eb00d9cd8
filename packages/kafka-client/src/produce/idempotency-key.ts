/**
 * Writes under an `Idempotency-Key`. The key determines the producer id, and a hash of the records the epoch and the
 * first sequence. The leader then recognizes the same records as a duplicate, and rejects any others as out of order.
 */
import { createHash } from "node:crypto";
import { failureOf } from "../failure.ts";
import { lookUpProducer, type ProducerLookup } from "./look-up-producer.ts";
import type { NewRecord } from "./new-record.ts";
import type { ProduceOutcome } from "./delivery.ts";
import { SEQUENCES } from "./state/sequencers.ts";
import { notSentInTime } from "./write-failures.ts";
import { type IdentifiedWrite, sequenceErrorOf, type WriteIdentity } from "./write-identity.ts";

/** Epoch 0 marks the batches of earlier releases, and Kafka reserves the last one. */
const EPOCH_MAX = 32_766;
/** The usual form, the first batch of a partition, and the usual form again if a concurrent retry got there first. */
const SENDS_MAX = 3;

type StoredState = Omit<ProducerLookup & { readonly kind: "known" }, "kind">;

interface Position {
  readonly producerEpoch: number;
  readonly baseSequence: number;
}

export async function sendWithKey(
  { name, producerId }: WriteIdentity & { readonly kind: "key" },
  { engine, delivery, records, deadline, send }: IdentifiedWrite,
): Promise<ProduceOutcome> {
  const usual = positionOf(records);
  let position: Position | null = usual;
  for (let sends = 0; position !== null && sends < SENDS_MAX; sends++) {
    const outcome = await send({ producerId, ...position });
    const error = sequenceErrorOf(outcome);
    if (error === null) return outcome;
    if (error === "INVALID_PRODUCER_EPOCH" || position.producerEpoch === 0) break;
    const state = await lookUpProducer(engine, delivery, producerId, deadline);
    if (state.kind === "timed-out") return { ok: false, failure: notSentInTime(engine, delivery) };
    position = positionFor(state, records, usual);
  }
  const { topic, partition } = delivery;
  const message = `the key ${name} was already used for different records in ${topic.name}-${partition}; nothing was written`;
  const details = { topic: topic.name, partition, reason: { kind: "identity-reused", name } } as const;
  return { ok: false, failure: failureOf("OUT_OF_ORDER_SEQUENCE_NUMBER", message, details) };
}

/** Where to send records that the leader rejected as out of order. null: the key belongs to other records. */
function positionFor(state: ProducerLookup, records: readonly NewRecord[], usual: Position): Position | null {
  // From Kafka 4.5 on, the first batch of a partition must have sequence 0 (KAFKA-15591). Only the epoch and the
  // record count identify that one batch.
  const first = { ...usual, baseSequence: 0 };
  if (state.kind === "unknown") return first;
  if (state.kind !== "known" || state.epoch === 0) return earlierPositionOf(records);
  return [usual, first].find((position) => endsAt(state, position, records.length)) ?? null;
}

/** Whether these records are the batch that a partition has stored under their key. */
export function isStoredBatch(state: StoredState, records: readonly NewRecord[]): boolean {
  const usual = positionOf(records);
  return [usual, { ...usual, baseSequence: 0 }].some((position) => endsAt(state, position, records.length));
}

function endsAt(state: StoredState, { producerEpoch, baseSequence }: Position, count: number): boolean {
  return state.epoch === producerEpoch && state.lastSequence === (baseSequence + count - 1) % SEQUENCES;
}

/** Covers all that the caller specified. Never sequence 0, which a leader accepts with any higher epoch. */
export function positionOf(records: readonly NewRecord[]): Position {
  const digest = digestOf(
    records.flatMap(({ key, value, headers, timestampMs, hasOwnTimestamp, condition }) => [
      key,
      value,
      Buffer.from(`${hasOwnTimestamp ? timestampMs : ""} ${headers.length}${condition ? ` ${condition.text}` : ""}`),
      ...headers.flatMap((header) => [Buffer.from(header.key), header.value]),
    ]),
  );
  return {
    producerEpoch: 1 + (digest.readUInt32BE(4) % EPOCH_MAX),
    baseSequence: 1 + (digest.readUInt32BE(0) % (SEQUENCES - 1)),
  };
}

/** What earlier releases sent, so that a request can be retried across an upgrade. It covers keys and values only. */
function earlierPositionOf(records: readonly NewRecord[]): Position {
  const digest = digestOf(records.flatMap(({ key, value }) => [key, value]));
  return { producerEpoch: 0, baseSequence: digest.readUInt32BE() >>> 1 };
}

function digestOf(parts: readonly (Uint8Array | null)[]): Buffer {
  const hash = createHash("sha256");
  for (const part of parts) hash.update(part === null ? "-" : `${part.length} `).update(part ?? "");
  return hash.digest();
}
