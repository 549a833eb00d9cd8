/** The rate limits of tokens in URLs, and the counts of their rejections (HA28). */
import { hash } from "node:crypto";
import { httpProblem, type Problem } from "@vitrine/api";
import type { Authentication, Identity } from "@vitrine/http-server";
import { throwProblem } from "@vitrine/operations";
import { Sampler } from "../subscriptions/sampler.ts";

export const DEFAULT_RATE_PER_SECOND = 100;
const BURST_SECONDS = 10;
/** An admitted batch may borrow this much. If it failed halfway, each retry would repeat its first records. */
const CREDIT_SECONDS = 100;
const BUCKETS_MAX = 10_000;

export class UrlTokens {
  rejectedCount = 0;
  throttledCount = 0;
  /** Least recently used first. */
  readonly #buckets = new Map<string, Sampler>();

  /** Charges a request with a verified token. That also pays for its first record. */
  admit(token: string, identity: Identity, perSecond = DEFAULT_RATE_PER_SECOND): Authentication {
    // Without the signature, whose base64 has several spellings.
    const key = hash("sha256", token.split(".")[0]!, "base64");
    const bucket = this.#buckets.get(key) ?? new Sampler(perSecond, BURST_SECONDS);
    this.#buckets.delete(key);
    this.#buckets.set(key, bucket);
    if (this.#buckets.size > BUCKETS_MAX) this.#buckets.delete(this.#buckets.keys().next().value!);
    if (!bucket.take(performance.now())) return { problem: this.#throttle(perSecond) };
    let records = 0;
    const chargeRecord = () => {
      if (++records > 1 && !bucket.take(performance.now(), CREDIT_SECONDS)) throwProblem(this.#throttle(perSecond));
    };
    return { ...identity, chargeRecord };
  }

  #throttle(perSecond: number): Problem {
    this.throttledCount++;
    const detail = `this token allows ${perSecond} records per second, in batches up to ${perSecond * CREDIT_SECONDS}`;
    const hint = "retry later with fewer records, or create a URL token with a higher records_per_s";
    return httpProblem({
      status: 429,
      slug: "token-rate",
      title: "Rate limit exceeded",
      detail,
      hint,
      retriable: true,
    });
  }
}
