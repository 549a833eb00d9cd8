/**
 * The pool of this process's idempotent producer identities (KIP-98). As with Kafka's producers, they let a batch be
 * resent without duplicates after a lost response. A leader accepts a producer's batches only in sequence, so a lane
 * holds a writer exclusively while it has records to send. The partition's next lane then reuses that writer, which
 * keeps the leaders' producer state small.
 */
import { randomUUID } from "node:crypto";
import type { ProduceOutcome } from "./producer.ts";
import type { BatchIdentity } from "./send-batch.ts";
import { producerIdOf, SEQUENCES } from "./write-identity.ts";

/** Partitions whose writers are kept; of others the next lane begins as a new one. */
const PARTITIONS_MAX = 10_000;

/** The leader does not know the writer any more, or not like this, and has written nothing: as another one all begins anew. */
export const FORGOTTEN: ReadonlySet<string> = new Set([
  "UNKNOWN_PRODUCER_ID",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "INVALID_PRODUCER_EPOCH",
]);
/** Before Apache Kafka 3.0 a user needed a right of its own for this (`IDEMPOTENT_WRITE`, KIP-679). */
const NOT_ALLOWED = "CLUSTER_AUTHORIZATION_FAILED";

/** One producer identity and its sequence state for one partition. */
export class Writer {
  readonly #writers: Writers;
  #producerId: number;
  #sequence = 0;

  constructor(writers: Writers) {
    this.#writers = writers;
    this.#producerId = writers.newId();
  }

  /** For the next batch; null: the cluster lets us write only as nobody, and a lost answer stays lost. */
  get identity(): BatchIdentity | null {
    return this.#writers.isNobody
      ? null
      : { producerId: this.#producerId, producerEpoch: 0, baseSequence: this.#sequence };
  }

  /** Takes what became of a batch. "again": nothing is written, and it may be as who the writer is now. */
  settle(outcome: ProduceOutcome, count: number): "told" | "again" {
    if (outcome.ok) {
      this.#sequence = (this.#sequence + count) % SEQUENCES;
      return "told";
    }
    const { error, sideEffects } = outcome.failure;
    if (this.#writers.isNobody || (sideEffects === "none" && error !== NOT_ALLOWED && !FORGOTTEN.has(error)))
      return "told";
    // What the leader expects next is not known.
    this.#producerId = this.#writers.newId();
    this.#sequence = 0;
    if (error === NOT_ALLOWED) this.#writers.isNobody = true;
    // Under a new producer id, a batch that is already in the log would be written twice. Only a sequence error rules
    // that out: the leader knows this writer, and would have recognized its last batch.
    if (sideEffects !== "none" && error !== "OUT_OF_ORDER_SEQUENCE_NUMBER") return "told";
    return error === NOT_ALLOWED || FORGOTTEN.has(error) ? "again" : "told";
  }
}

export class Writers {
  isNobody = false;
  readonly #run = randomUUID();
  #made = 0;
  /** By topic id and partition; those of a partition that nobody has now. */
  readonly #free = new Map<string, Writer[]>();

  newId(): number {
    return producerIdOf("producer of a process", this.#run, String(this.#made++));
  }

  take(place: string): Writer {
    const free = this.#free.get(place);
    const writer = free?.pop() ?? new Writer(this);
    if (free?.length === 0) this.#free.delete(place);
    return writer;
  }

  giveBack(place: string, writer: Writer): void {
    const free = this.#free.get(place);
    if (free !== undefined) free.push(writer);
    else this.#free.set(place, [writer]);
    if (this.#free.size > PARTITIONS_MAX) for (const oldest of this.#free.keys()) if (this.#free.delete(oldest)) break;
  }
}
