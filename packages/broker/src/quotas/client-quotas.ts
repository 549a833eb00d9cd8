/**
 * Tracks each client's quota usage and computes its throttle time. Pure: time is passed in. Clients without a quota are
 * not tracked, and nothing is tracked while no quota is defined.
 */
import { LruMap } from "@vitrine/core";
import type { MetadataDelta, MetadataImage } from "@vitrine/metadata";
import { ClientLimits, QUOTA_NAMES, type QuotaClient, type QuotaName } from "./client-limits.ts";
import { SampledRate, throttleTimeMs, type RateWindows } from "./sampled-rate.ts";
import { TokenBucket } from "./token-bucket.ts";

/** `quota.window.*` and `controller.quota.window.*`. */
export interface QuotaSettings {
  readonly windows: RateWindows;
  readonly mutationWindows: RateWindows;
}

/** Maximum number of clients tracked per quota. Beyond it, the least recently active client's usage is dropped (Q5). */
const CLIENTS_MAX = 10_000;

/** The controller mutation quota of one request (KIP-599). */
export interface MutationBudget {
  /** Called for each topic, in order. Returns false once a strict quota is exhausted. Other quotas only throttle. */
  spend(partitions: number): boolean;
  /** How long the client has to wait after this request. */
  throttleTimeMs(): number;
}

export class ClientQuotas {
  readonly #settings: QuotaSettings;
  readonly #rates = new Map<QuotaName, LruMap<string, SampledRate>>();
  readonly #buckets = new LruMap<string, TokenBucket>(CLIENTS_MAX);
  #limits = new ClientLimits(new Map());
  #isActive = false;

  constructor(settings: QuotaSettings) {
    this.#settings = settings;
  }

  /** Whether any client has any quota. */
  get isActive(): boolean {
    return this.#isActive;
  }

  /** New quotas apply from the next request on. Recorded usage is retained. */
  update(quotas: MetadataImage["clientQuotas"]): void {
    this.#limits = new ClientLimits(quotas);
    // IP quotas limit only connections; see connection-quotas.ts.
    this.#isActive = quotas.values().some(({ entity }) => !entity.has("ip"));
  }

  applyDelta({ clientQuotasChanged, after }: MetadataDelta): void {
    if (clientQuotasChanged) this.update(after.clientQuotas);
  }

  /** null: no quota. */
  boundOf(name: QuotaName, client: QuotaClient): number | null {
    return this.#limits.of(name, client)?.bound ?? null;
  }

  /** Whether any of the client's quotas is shared by all client ids of its user. */
  isShared(client: QuotaClient): boolean {
    return QUOTA_NAMES.some((name) => this.#limits.of(name, client)?.isUserQuota === true);
  }

  /**
   * Records usage and returns the throttle time. `value` is in bytes, or hundredths of a second for
   * `request_percentage`.
   */
  record(name: QuotaName, client: QuotaClient, value: number, nowMs: number): number {
    const limit = this.#limits.of(name, client);
    if (!limit) return 0;
    const rate = this.#rateOf(name, limit.sharedBy);
    rate.record(value, nowMs);
    const waitMs = throttleTimeMs(rate.measure(nowMs), limit.bound);
    // Q4: the request quota throttles for at most one window.
    return name === "request_percentage" ? Math.min(waitMs, this.#settings.windows.lengthMs) : waitMs;
  }

  /**
   * Charges a fetch response and returns 0, or returns a throttle time and charges nothing. A client without recent
   * usage is never throttled, because it could otherwise never fetch a batch that exceeds its quota.
   */
  consume(client: QuotaClient, bytes: number, nowMs: number): number {
    const limit = this.#limits.of("consumer_byte_rate", client);
    if (!limit) return 0;
    const rate = this.#rateOf("consumer_byte_rate", limit.sharedBy);
    const isFresh = rate.measure(nowMs).rate === 0;
    rate.record(bytes, nowMs);
    const waitMs = isFresh ? 0 : throttleTimeMs(rate.measure(nowMs), limit.bound);
    if (waitMs > 0) rate.record(-bytes, nowMs);
    return waitMs;
  }

  /** The largest response that fits the client's quota over all windows; Infinity without a quota. */
  maxFetchBytes(client: QuotaClient): number {
    const limit = this.#limits.of("consumer_byte_rate", client);
    const { count, lengthMs } = this.#settings.windows;
    return limit ? limit.bound * Math.max(1, count - 1) * (lengthMs / 1_000) : Infinity;
  }

  /** Returns null if no quota applies. `strict`: the client supports THROTTLING_QUOTA_EXCEEDED. */
  mutationBudget(client: QuotaClient, strict: boolean, nowMs: number): MutationBudget | null {
    const limit = this.#limits.of("controller_mutation_rate", client);
    if (!limit) return null;
    const { count, lengthMs } = this.#settings.mutationWindows;
    const bucket = this.#buckets.getOrInsertComputed(
      limit.sharedBy,
      () => new TokenBucket(limit.bound, count * (lengthMs / 1_000), nowMs),
    );
    bucket.setRate(limit.bound, nowMs);
    let isExhausted = false;
    return {
      spend(partitions) {
        isExhausted ||= strict && !bucket.hasTokens(nowMs);
        if (isExhausted) return false;
        bucket.spend(partitions, nowMs);
        return true;
      },
      throttleTimeMs: () => (isExhausted || !strict ? bucket.waitMs(nowMs) : 0),
    };
  }

  #rateOf(name: QuotaName, sharedBy: string): SampledRate {
    const rates = this.#rates.getOrInsertComputed(name, () => new LruMap<string, SampledRate>(CLIENTS_MAX));
    return rates.getOrInsertComputed(sharedBy, () => new SampledRate(this.#settings.windows));
  }
}
