/** The rate limits of tokens in URLs, and the counts of their rejections (HA28). */
import { hash } from "node:crypto";
import { httpProblem, throwProblem } from "@vitrine/api";
import { LruMap } from "@vitrine/core";
import type { Authentication, Identity } from "@vitrine/http-server";
import { Sampler } from "../reading/subscriptions/sampler.ts";

export const DEFAULT_RATE_PER_SECOND = 100;
const BURST_SECONDS = 10;
/** An admitted batch may borrow this much. If it failed halfway, each retry would repeat its first records. */
const CREDIT_SECONDS = 100;
const BUCKETS_MAX = 10_000;

export class UrlTokens {
  rejectedCount = 0;
  throttledCount = 0;
  slowedCount = 0;
  readonly #buckets = new LruMap<string, Sampler>(BUCKETS_MAX);

  /** Charges a request with a verified token. That also pays for its first record. */
  admit(token: string, identity: Identity, perSecond = DEFAULT_RATE_PER_SECOND): Authentication {
    // Secrets and signatures are verified as text, so a token has only one spelling.
    const key = hash("sha256", token, "base64");
    const bucket = this.#buckets.getOrInsertComputed(key, () => new Sampler(perSecond, BURST_SECONDS));
    if (!bucket.take(performance.now())) return this.#reject(perSecond, bucket);
    let [records, isSlowed] = [0, false];
    const admitRecord = () => {
      if (++records === 1 || bucket.take(performance.now(), CREDIT_SECONDS)) return true;
      if (!isSlowed) this.slowedCount++;
      isSlowed = true;
      return false;
    };
    const checkBatch = (count: number) => {
      if (count > perSecond * CREDIT_SECONDS) throwProblem(this.#reject(perSecond, bucket, false).problem);
    };
    const chargeBatch = (count: number) => {
      checkBatch(count);
      if (bucket.take(performance.now(), CREDIT_SECONDS, count - 1)) return;
      const { problem, headers } = this.#reject(perSecond, bucket);
      throwProblem(problem, headers);
    };
    return { ...identity, admitRecord, checkBatch, chargeBatch };
  }

  #reject(perSecond: number, bucket: Sampler, retriable = true) {
    this.throttledCount++;
    const detail = `this token allows ${perSecond} records per second, in batches up to ${perSecond * CREDIT_SECONDS}`;
    const hint = `${retriable ? "retry later" : "split the batch"}, or create a URL token with a higher records_per_s`;
    const status = retriable ? 429 : 413;
    const problem = httpProblem("token-rate", detail, { status, hint, retriable });
    return { problem, ...(retriable && { headers: { "retry-after": String(Math.ceil(bucket.waitSeconds)) } }) };
  }
}
