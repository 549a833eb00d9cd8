/**
 * Writing once, though the request comes again: the caller says who it is, and the partitions' leaders know what they have taken (KIP-98). Their memory
 * is that of idempotent producers: replicated, kept over restarts, for `producer.id.expiration.ms` (a day), the newest 100,000 per partition.
 *
 * - `Idempotency-Key`: for people and for programs that repeat a request as it was. The key names the request.
 * - `Producer-Id`, `Producer-Epoch`, `Producer-Seq`: for programs that write a row of requests to one partition. Gaps and older epochs are refused.
 */
import { createHash } from "node:crypto";
import type { Engine } from "@vitrine/engine";
import type { NewRecord } from "./new-record.ts";
import type { Delivery, ProduceOutcome } from "./producer.ts";
import type { BatchIdentity } from "./send-batch.ts";

export type WriteIdentity =
  | { readonly kind: "key"; readonly name: string; readonly producerId: number }
  | {
      readonly kind: "producer";
      readonly name: string;
      readonly producerId: number;
      readonly epoch: number;
      readonly sequence: number;
    };

/** Sequences wrap around to 0 here. */
export const SEQUENCES = 2 ** 31;

/** The records of one request for one partition. */
export interface IdentifiedWrite {
  readonly engine: Engine;
  readonly delivery: Delivery;
  readonly records: readonly NewRecord[];
  /** Milliseconds of performance.now(). */
  readonly deadline: number;
  /** Sends them as one batch. */
  readonly send: (identity: BatchIdentity) => Promise<ProduceOutcome>;
}

/** The error, if the leader rejected a batch for its epoch or sequence and no attempt can have written it. */
export function sequenceErrorOf(outcome: ProduceOutcome) {
  if (outcome.ok || outcome.failure.sideEffects !== "none") return null;
  const { error } = outcome.failure;
  return error === "OUT_OF_ORDER_SEQUENCE_NUMBER" || error === "INVALID_PRODUCER_EPOCH" ? error : null;
}

/** Upper half of the ids that a number holds exactly; the controller counts its own from 0. */
export function producerIdOf(...parts: readonly string[]): number {
  const digest = createHash("sha256").update(JSON.stringify(parts)).digest();
  return 2 ** 52 + (digest.readUIntBE(0, 6) * 16 + (digest[6]! & 15));
}
