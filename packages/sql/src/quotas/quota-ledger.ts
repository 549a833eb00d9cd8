/** Each user's use of its byte rate quotas on this server (XC21). It does no I/O. */
import type { Admin } from "@vitrine/kafka-client";

export type ClientQuotas = Awaited<ReturnType<Admin["listClientQuotas"]>>;
/** Fetched records and returned rows are counted apart, so that a row which is both does not halve the rate. */
export type Traffic = "produce" | "fetch" | "results";

const CLIENT_ID = "vitrine-sql";
/** As much as a broker's default quota windows allow at once. */
const BURST_MS = 10_000;

interface Account {
  readonly bytesPerSecond: number;
  /** When the quota will have covered all bytes so far. */
  readonly coveredAtMs: number;
}

/** Null is the default entity, and false is none. */
type EntityName = string | null | false;
const limitKey = (quota: string, user: EntityName, clientId: EntityName) => JSON.stringify([quota, user, clientId]);

export class QuotaLedger {
  readonly #limits = new Map<string, number>();
  readonly #accounts = new Map<string, Account>();

  /** Quotas of a client id alone are left to the brokers, which apply them to the whole service. */
  update(quotas: ClientQuotas, nowMs: number): void {
    this.#limits.clear();
    for (const { entity, values } of quotas) {
      const [user, client] = ["user", "client-id"].map((type) => entity.find(({ entityType }) => entityType === type));
      if (user === undefined) continue;
      for (const { key, value } of values)
        this.#limits.set(limitKey(key, user.entityName, client !== undefined && client.entityName), value);
    }
    for (const [key, { coveredAtMs }] of this.#accounts) if (coveredAtMs < nowMs - BURST_MS) this.#accounts.delete(key);
  }

  /** The most specific quota, in Kafka's order; null if there is none. */
  bytesPerSecond(user: string, traffic: Traffic): number | null {
    if (this.#limits.size === 0) return null;
    const quota = traffic === "produce" ? "producer_byte_rate" : "consumer_byte_rate";
    for (const name of [user, null])
      for (const clientId of [CLIENT_ID, null, false] as const) {
        const limit = this.#limits.get(limitKey(quota, name, clientId));
        if (limit !== undefined) return limit;
      }
    return null;
  }

  /** `sizeBytes` is called only if the user has a quota. */
  charge(user: string, traffic: Traffic, sizeBytes: () => number, nowMs: number): void {
    const bytesPerSecond = this.bytesPerSecond(user, traffic);
    if (bytesPerSecond === null) return;
    const fromMs = Math.max(this.coveredAtMs(user, traffic), nowMs - BURST_MS);
    const coveredAtMs = fromMs + (1_000 * sizeBytes()) / bytesPerSecond;
    this.#accounts.set(`${traffic} ${user}`, { bytesPerSecond, coveredAtMs });
  }

  /** The user is throttled until then. A changed quota starts afresh. */
  coveredAtMs(user: string, traffic: Traffic): number {
    const account = this.#accounts.get(`${traffic} ${user}`);
    return account?.bytesPerSecond === this.bytesPerSecond(user, traffic) ? account.coveredAtMs : -Infinity;
  }
}
