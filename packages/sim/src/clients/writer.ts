import type { SeededRandom } from "../seeded-random.ts";
import { produce, produceOutcome } from "./client-requests.ts";
import type { ClientPorts, Target } from "./client-ports.ts";
import type { SendOp } from "../history.ts";

const PRODUCE_TIMEOUT_MS = 800;
const KEYS = 5;
/** Compressed batches are validated asynchronously, and uncompressed ones must not overtake them. */
const CODECS = ["none", "none", "none", "none", "none", "none", "gzip", "zstd"] as const;

/** Errors that guarantee that nothing was appended, so even a non-idempotent producer can retry. */
const WITHOUT_EFFECT: ReadonlySet<string> = new Set([
  "UNKNOWN_TOPIC_OR_PARTITION",
  "NOT_ENOUGH_REPLICAS",
  "KAFKA_STORAGE_ERROR",
  "LEADER_NOT_AVAILABLE",
]);

/** A simulated producer for one partition. It sends one batch at a time, or two back to back. */
export class Writer {
  readonly #ports: ClientPorts;
  readonly #name: string;
  readonly #target: Target;
  readonly #acks: -1 | 1;
  readonly #isIdempotent: boolean;
  readonly #producerId: number;
  readonly #codecs: SeededRandom;
  #sequence = 0;
  #count = 0;
  #processes = 0;

  constructor(ports: ClientPorts, name: string) {
    this.#ports = ports;
    this.#name = name;
    this.#target = ports.rng.pick(ports.targets);
    this.#acks = ports.rng.percent(ports.options.weakPercent) ? 1 : -1;
    this.#isIdempotent = this.#acks === -1 && ports.rng.percent(60);
    this.#producerId = this.#isIdempotent ? ports.newProducerId() : -1;
    // A separate random stream, so that choosing codecs does not affect other choices.
    this.#codecs = ports.rng.stream(`codecs of ${name}`);
  }

  next(): void {
    const { time, rng, options } = this.#ports;
    time.after(rng.between(options.pauseMs[0], options.pauseMs[1]), () => {
      if (!this.#ports.isWriting()) return;
      this.#ports.busy(1);
      const values = Array.from({ length: 1 + rng.below(3) }, () => `${this.#name}-${++this.#count}`);
      this.#attempt(values, false);
    });
  }

  /** `mayBeWritten` is set if an earlier attempt may have succeeded. */
  #attempt(values: readonly string[], mayBeWritten: boolean): void {
    const { cluster, time } = this.#ports;
    const batches = this.#batchesOf(values);
    let sequence = this.#sequence;
    const requests = batches.map((part) => {
      const producer = { producerId: this.#producerId, sequence };
      sequence += part.length;
      return produce(this.#target, {
        values: part,
        // A value that is sent again has the same key.
        keys: this.#ports.options.compacts ? part.map((value) => `k${keyNumber(value)}`) : null,
        producer,
        compression: this.#codecs.pick(CODECS),
        acks: this.#acks,
        timestampMs: time.wallMs,
        timeoutMs: PRODUCE_TIMEOUT_MS,
      });
    });
    const leader = this.#ports.believedLeader(this.#target);
    cluster.pipeline(leader, requests, PRODUCE_TIMEOUT_MS + 300, (results) => {
      const outcomes = results.map((result) =>
        result.ok ? produceOutcome(result.body) : { error: result.reason, baseOffset: -1 },
      );
      const failed = outcomes.find((outcome) => outcome.error !== "NONE");
      if (!failed)
        return this.#done(
          batches,
          outcomes.map(({ baseOffset }) => baseOffset),
        );
      const { error } = failed;
      // With several batches, one of the others may have been written.
      if (error === "refused" || WITHOUT_EFFECT.has(error))
        return this.#retry(values, mayBeWritten || batches.length > 1);
      const isOutOfOrder = error === "OUT_OF_ORDER_SEQUENCE_NUMBER" || error === "INVALID_PRODUCER_EPOCH";
      // A deposed leader may lack this producer's latest batches, but the current leader must have them.
      if (isOutOfOrder && this.#ports.isTrueLeader(this.#target, leader))
        return this.#ports.fail(
          new Error(
            `S43 ${this.#name} received ${error} for sequence ${this.#sequence}, although it sends its batches in order`,
          ),
        );
      // The leader may have appended the batch. An idempotent producer can retry; otherwise the outcome is unknown.
      if (this.#isIdempotent) this.#retry(values, true);
      else this.#end(values, "info", null);
    });
  }

  /**
   * Splits the values into pipelined batches. Only an idempotent producer that has already written can pipeline safely,
   * because a broker accepts any sequence number from an unknown producer.
   */
  #batchesOf(values: readonly string[]): readonly (readonly string[])[] {
    const pipelines = this.#isIdempotent && this.#sequence > 0 && values.length > 1;
    return pipelines ? [values.slice(0, 1), values.slice(1)] : [values];
  }

  #retry(values: readonly string[], mayBeWritten: boolean): void {
    const { time, rng } = this.#ports;
    time.after(rng.between(5, 60), () => {
      if (this.#ports.isWriting()) this.#attempt(values, mayBeWritten);
      else this.#end(values, mayBeWritten ? "info" : "fail", null);
    });
  }

  #done(batches: readonly (readonly string[])[], baseOffsets: readonly number[]): void {
    try {
      batches.forEach((values, at) =>
        this.#ports.acknowledged(this.#target, baseOffsets[at]!, values, this.#acks === -1),
      );
    } catch (error) {
      return this.#ports.fail(error);
    }
    const offsets = batches.flatMap((values, at) => values.map((_, index) => baseOffsets[at]! + index));
    this.#end(batches.flat(), "ok", offsets);
  }

  #end(values: readonly string[], outcome: SendOp["outcome"], offsets: readonly number[] | null): void {
    const { history } = this.#ports;
    const process = `${this.#name}.${this.#processes}`;
    values.forEach((value, at) =>
      history.push({
        f: "send",
        process,
        key: `${this.#target.topic}-${this.#target.partition}`,
        value,
        outcome,
        offset: offsets?.[at] ?? null,
        acks: this.#acks === -1 ? "all" : "1",
        idempotent: this.#isIdempotent,
      }),
    );
    if (outcome === "info") this.#processes += 1;
    this.#sequence += values.length;
    this.#ports.busy(-1);
    this.next();
  }
}

function keyNumber(value: string): number {
  return Number(value.slice(value.indexOf("-") + 1)) % KEYS;
}
