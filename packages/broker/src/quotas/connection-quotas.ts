/**
 * Connection limits and rates: `max.connections`, its related settings, and the per-IP `connection_creation_rate` of
 * KIP-612. Pure: time is passed in. A client listener reports each new connection once, and the close of each accepted
 * connection once.
 *
 * - Q13: a connection, and those behind it, wait while `max.connection.creation.rate` is exceeded or `max.connections`
 *   is reached.
 * - Q14: a connection beyond `max.connections.per.ip` is closed.
 * - Q15: a connection from an address that exceeds its `connection_creation_rate` is closed after the throttle time and
 *   is not counted.
 * - Q16: no wait is longer than one quota window.
 * - Q17: new limits apply immediately. Connections above a lowered `max.connections` are closed, longest idle first.
 */
import { canonicalAddress, LruMap } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import { quotaKey } from "@vitrine/metadata";
import { SampledRate, throttleTimeMs, type RateWindows } from "./sampled-rate.ts";

/** Whether a connection is admitted. */
export type Arrival =
  | { readonly outcome: "admitted" }
  /**
   * The reason is only for operators; like Kafka, the broker closes without a response. `closeAfterMs` delays the
   * close.
   */
  | { readonly outcome: "refused"; readonly reason: string; readonly closeAfterMs: number };

/** Maximum number of addresses whose rate is tracked. The least recently seen is evicted. */
const ADDRESSES_MAX = 10_000;
/** Integer.MAX_VALUE, which means unlimited in Kafka. */
const UNBOUNDED = 2_147_483_647;
const DEFAULT_ADDRESS = quotaKey(new Map([["ip", null]]));

export class ConnectionQuotas {
  readonly #windows: RateWindows;
  readonly #setting: (name: string) => string | undefined;
  readonly #rate: SampledRate;
  readonly #rates = new LruMap<string, SampledRate>(ADDRESSES_MAX);
  /** The number of admitted connections per address. */
  readonly #counts = new Map<string, number>();
  readonly #listeners = new Set<() => void>();
  #count = 0;
  #max = UNBOUNDED;
  #maxPerAddress = UNBOUNDED;
  #overrides: ReadonlyMap<string, number> = new Map();
  #maxRate = UNBOUNDED;
  #addressRates: ReadonlyMap<string, number> = new Map();
  #defaultAddressRate: number | null = null;

  /** `setting` returns the effective value of a broker setting, as a string. */
  constructor(windows: RateWindows, setting: (name: string) => string | undefined) {
    this.#windows = windows;
    this.#setting = setting;
    this.#rate = new SampledRate(windows);
  }

  /** Reloads the limits from the settings and quotas. */
  update(quotas: MetadataImage["clientQuotas"]): void {
    const number = (name: string) => Number(this.#setting(name) ?? UNBOUNDED);
    this.#max = number("max.connections");
    this.#maxPerAddress = number("max.connections.per.ip");
    this.#maxRate = number("max.connection.creation.rate");
    this.#overrides = readOverrides(this.#setting("max.connections.per.ip.overrides") ?? "");
    const rates = new Map<string, number>();
    for (const { entity, values } of quotas.values()) {
      const address = canonicalAddress(entity.get("ip") ?? "");
      const rate = values.get("connection_creation_rate");
      if (address !== null && rate !== undefined) rates.set(address, rate);
    }
    this.#addressRates = rates;
    this.#defaultAddressRate = quotas.get(DEFAULT_ADDRESS)?.values.get("connection_creation_rate") ?? null;
    for (const listener of this.#listeners) listener();
  }

  /**
   * Calls the listener when the limits may have changed, so that waiting connections are rechecked. Returns an
   * unsubscribe function.
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** How long the next connection must wait because of the broker-wide connection rate. */
  paceMs(nowMs: number): number {
    if (this.#maxRate >= UNBOUNDED) return 0;
    return this.#throttle(this.#rate, this.#maxRate, nowMs);
  }

  get hasRoom(): boolean {
    return this.#count < this.#max;
  }

  /** The number of excess connections after `max.connections` was lowered. */
  get excess(): number {
    return Math.max(0, this.#count - this.#max);
  }

  /** Call once the connection has waited and there is room. `remoteAddress` is as the socket reports it. */
  admit(remoteAddress: string, nowMs: number): Arrival {
    const address = canonicalAddress(remoteAddress) ?? remoteAddress;
    const bound = this.#addressRates.get(address) ?? this.#defaultAddressRate;
    if (bound !== null) {
      const rate = this.#rates.getOrInsertComputed(address, () => new SampledRate(this.#windows));
      const waitMs = this.#throttle(rate, bound, nowMs);
      if (waitMs > 0) {
        rate.record(-1, nowMs);
        if (this.#maxRate < UNBOUNDED) this.#rate.record(-1, nowMs);
        const reason = `exceeded its quota of ${bound} connections per second (connection_creation_rate)`;
        return { outcome: "refused", reason, closeAfterMs: waitMs };
      }
    }
    const max = this.#overrides.get(address) ?? this.#maxPerAddress;
    const count = this.#counts.get(address) ?? 0;
    if (count >= max)
      return {
        outcome: "refused",
        reason: `reached its limit of ${max} connections (max.connections.per.ip)`,
        closeAfterMs: 0,
      };
    this.#counts.set(address, count + 1);
    this.#count += 1;
    return { outcome: "admitted" };
  }

  /** An admitted connection has closed. */
  onClosed(remoteAddress: string): void {
    const address = canonicalAddress(remoteAddress) ?? remoteAddress;
    const left = (this.#counts.get(address) ?? 0) - 1;
    if (left > 0) this.#counts.set(address, left);
    else this.#counts.delete(address);
    this.#count -= 1;
  }

  #throttle(rate: SampledRate, bound: number, nowMs: number): number {
    rate.record(1, nowMs);
    return Math.min(throttleTimeMs(rate.measure(nowMs), bound), this.#windows.lengthMs);
  }
}

/**
 * Parses a list such as `127.0.0.1:200,::1:10`. Invalid addresses are skipped; the setting is validated when it is set.
 */
function readOverrides(text: string): Map<string, number> {
  const overrides = new Map<string, number>();
  for (const part of text.split(",")) {
    const at = part.lastIndexOf(":");
    const address = canonicalAddress(part.slice(0, at).trim());
    if (address !== null) overrides.set(address, Number(part.slice(at + 1)));
  }
  return overrides;
}
