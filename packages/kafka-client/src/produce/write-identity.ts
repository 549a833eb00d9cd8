/**
 * Deduplicates retried requests. The caller supplies a producer identity, and the partition leaders detect duplicates
 * as they do for idempotent producers (KIP-98). That state is replicated, survives restarts, and lasts for
 * `producer.id.expiration.ms` (one day). Beyond `vitrine.producer.ids.max`, a broker forgets the oldest ids early and
 * reports a problem.
 *
 * `Idempotency-Key` identifies one request, for users and programs that retry it unchanged.
 *
 * `Producer-Id`, `Producer-Epoch` and `Producer-Seq` are for programs that send a sequence of requests to one
 * partition. Sequence gaps and older epochs are rejected.
 */
import { createHash } from "node:crypto";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { BatchIdentity, Delivery, ProduceOutcome } from "./delivery.ts";
import type { NewRecord } from "./new-record.ts";

export type CallerIdentity =
  | { readonly kind: "key"; readonly name: string; readonly producerId: number }
  | {
      readonly kind: "producer";
      readonly name: string;
      readonly producerId: number;
      readonly epoch: number;
      readonly sequence: number;
    };

export type WriteIdentity =
  | CallerIdentity
  /** The caller manages the epochs and sequences. */
  | ({ readonly kind: "batch" } & BatchIdentity)
  /** For a partition's only writer: the expected offset is the sequence, so no offset can be written twice. */
  | { readonly kind: "offset"; readonly producerId: number; readonly offset: number };

/** The records of one request for one partition. */
export interface IdentifiedWrite {
  readonly engine: Engine;
  readonly delivery: Delivery;
  readonly records: readonly NewRecord[];
  /** Milliseconds of runningMs(). */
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

/** An id in the upper half of the safe integers. The controller assigns its ids from 0, so they never collide. */
export function producerIdOf(...parts: readonly string[]): number {
  const digest = createHash("sha256").update(JSON.stringify(parts)).digest();
  return 2 ** 52 + (digest.readUIntBE(0, 6) * 16 + (digest[6]! & 15));
}
