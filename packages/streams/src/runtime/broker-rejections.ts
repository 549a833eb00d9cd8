/**
 * What brokers have rejected in one topic, so that such records fail in their sink operator from then on (SU19). The
 * limits are inferred from the rejections, because an application need not be allowed to read configs.
 */
import { createHash } from "node:crypto";
import { LruMap } from "@vitrine/core";
import type { Failure } from "@vitrine/kafka-client";
import type { OutputRecord } from "../core/task-host.ts";
import { toBinaryString } from "../serdes/binary-string.ts";

const FINGERPRINTS_MAX = 1_000;
/** After this many rejections of records that never came again, the output is taken to be non-deterministic. */
const UNMATCHED_MAX = 20;
/** In the messages of Apache Kafka and Vitrine. */
const EARLIEST_TIME = /(?:within \[|earlier than )(\d+)/;
const LATEST_TIME = /(?:within \[-?\d+, |later than )(\d+)/;
/** Without a range in the message, the limit needs a margin: a future timestamp comes closer during the retry. */
const AHEAD_SHARE = 0.99;

export class BrokerRejections {
  aheadMaxMs = Infinity;
  #bytesMax = Infinity;
  #behindMaxMs = Infinity;
  #needsKey = false;
  /** The broker's messages for the records that no limit explains. */
  readonly #messages = new LruMap<string, string>(FINGERPRINTS_MAX);
  #unmatchedCount = 0;

  /** Returns false if processing the input again is futile. */
  add(record: OutputRecord, bytes: number, failure: Pick<Failure, "error" | "message">, nowMs: number): boolean {
    const { error, message } = failure;
    if (error === "MESSAGE_TOO_LARGE" || error === "RECORD_LIST_TOO_LARGE")
      this.#bytesMax = Math.min(this.#bytesMax, bytes - 1);
    else if (record.key === null && /compacted topic/i.test(message)) this.#needsKey = true;
    // The error code is the whole batch's, and only the message is about this record.
    else if (error === "INVALID_TIMESTAMP" && /timestamp/i.test(message))
      this.#addTimeLimit(record.timestampMs, message, nowMs);
    else this.#messages.set(fingerprintOf(record), `${error}: ${message}`);
    return ++this.#unmatchedCount <= UNMATCHED_MAX;
  }

  /** Why the broker would reject the record; null if it is not known to. */
  reasonFor(record: OutputRecord, bytes: number, nowMs: number): string | null {
    const reason = this.#reasonFor(record, bytes, nowMs);
    if (reason !== null) this.#unmatchedCount = 0;
    return reason;
  }

  #reasonFor(record: OutputRecord, bytes: number, nowMs: number): string | null {
    const { key, timestampMs } = record;
    const raise = (config: string) => `to accept it, raise the topic's ${config} and restart the instance`;
    if (bytes > this.#bytesMax) return `it has ${bytes} bytes; ${raise("max.message.bytes")}`;
    if (timestampMs - nowMs > this.aheadMaxMs)
      return `its timestamp ${timestampMs} is too far in the future; ${raise("message.timestamp.after.max.ms")}`;
    if (nowMs - timestampMs > this.#behindMaxMs)
      return `its timestamp ${timestampMs} is too old; ${raise("message.timestamp.before.max.ms")}`;
    if (key === null && this.#needsKey) return "the topic is compacted, so its records need a key";
    return this.#messages.size === 0 ? null : (this.#messages.get(fingerprintOf(record)) ?? null);
  }

  #addTimeLimit(timestampMs: number, message: string, nowMs: number): void {
    const fromMs = Number(EARLIEST_TIME.exec(message)?.[1]);
    const toMs = Number(LATEST_TIME.exec(message)?.[1]);
    if (timestampMs < fromMs) this.#behindMaxMs = nowMs - fromMs;
    else if (timestampMs > toMs) this.aheadMaxMs = toMs - nowMs;
    else if (timestampMs > nowMs) this.aheadMaxMs = AHEAD_SHARE * (timestampMs - nowMs);
    else this.#behindMaxMs = nowMs - timestampMs - 1;
  }
}

function fingerprintOf({ key, value }: OutputRecord): string {
  const parts = [key, value].map((bytes) => (bytes === null ? null : toBinaryString(bytes)));
  return createHash("sha256").update(JSON.stringify(parts)).digest("base64");
}
