/** Throttles SQL by its callers' quotas. The brokers cannot, because they see only the service's connections (XC21). */
import { errorMessageOf, type Principal, principalText, type Uuid } from "@vitrine/core";
import { type CallOptions, type CallResult, type Engine, sharedCluster } from "@vitrine/kafka-client/engine";
import { Admin, sleep } from "@vitrine/kafka-client";
import { ApiKey, type FetchRequest, type FetchResponse, type ProduceRequest } from "@vitrine/protocol/types";
import { SqlError } from "../language/errors.ts";
import { QuotaLedger, type Traffic } from "./quota-ledger.ts";
import { resultBytes, type ResultEvent } from "./result-size.ts";

const INSERT_WAIT_MAX_MS = 30_000;
/** How soon a waiting query notices that its quota has changed. */
const RECHECK_MS = 1_000;

const recordBytes = (partitions: readonly { readonly records: Uint8Array | null }[]) =>
  partitions.reduce((sum, { records }) => sum + (records?.byteLength ?? 0), 0);

export class UserQuotas {
  readonly #engine: Engine;
  readonly #closing: AbortSignal;
  readonly #ledger = new QuotaLedger();
  #isEnabled = false;

  constructor(engine: Engine, closing: AbortSignal) {
    this.#engine = engine;
    this.#closing = closing;
  }

  /** Enables the quotas, and reads them until the service closes. In an outage, the last known ones apply. */
  async follow(intervalMs: number, warn: (message: string) => void): Promise<void> {
    this.#isEnabled = true;
    for (let isFailing = false; !this.#closing.aborted; await sleep(intervalMs, this.#closing))
      try {
        this.#ledger.update(await new Admin(this.#engine).listClientQuotas(), performance.now());
        isFailing = false;
      } catch (error) {
        if (!isFailing && !this.#closing.aborted)
          warn(`cannot read the users' quotas, which needs DESCRIBE_CONFIGS on the cluster: ${errorMessageOf(error)}`);
        isFailing = true;
      }
  }

  /** For one query. Only its fetches wait, also for what it has produced: a delayed write would hold a transaction. */
  engineFor(principal: Principal): Engine {
    if (!this.#isEnabled) return this.#engine;
    const { name } = principal;
    let hasProduced = false;
    const call = async (apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<unknown>> => {
      if (apiKey === ApiKey.Produce) {
        const { topicData } = body as ProduceRequest;
        this.#charge(name, "produce", () =>
          recordBytes(
            topicData.flatMap((topic) => (this.#isCharged(topic.name, topic.topicId) ? topic.partitionData : [])),
          ),
        );
        hasProduced = true;
      }
      if (apiKey !== ApiKey.Fetch) return this.#engine.call(apiKey, body, options);
      return this.#fetch(name, hasProduced ? ["fetch", "produce"] : ["fetch"], body as FetchRequest, options);
    };
    const quota: Engine["quota"] = (traffic) => {
      const bytesPerSecond = this.#ledger.bytesPerSecond(name, traffic);
      return bytesPerSecond === null ? null : { bytesPerSecond, waitMs: this.#waitMs(name, traffic) };
    };
    return Object.assign(sharedCluster(this.#engine).engineFor({ principal }), { call, quota });
  }

  /** Resolves when the rows may be written. */
  async admitInsert(principal: Principal, sizeBytes: () => number, signal: AbortSignal): Promise<void> {
    const { name } = principal;
    const waitMs = this.#waitMs(name, "produce");
    if (waitMs > INSERT_WAIT_MAX_MS) {
      const quota = `its producer_byte_rate of ${this.#ledger.bytesPerSecond(name, "produce")}`;
      const reason = `${principalText(principal)} has exceeded ${quota}; retry in ${Math.ceil(waitMs / 1_000)} s`;
      throw new SqlError(reason, undefined, "tooManyRequests");
    }
    const turn = this.#wait(name, "produce", signal);
    this.#charge(name, "produce", sizeBytes);
    await turn;
    // Disconnecting must not be a way around the wait.
    if (waitMs > 0 && signal.aborted) throw new SqlError("the request ended while it was throttled");
  }

  /** Results need their own limit, because those of a table's local copy are never fetched for the caller. */
  paced<Event extends ResultEvent>(
    { name }: Principal,
    events: AsyncIterable<Event>,
    signal: AbortSignal,
  ): AsyncIterable<Event> {
    return this.#isEnabled ? this.#paced(name, events, signal) : events;
  }

  async *#paced<Event extends ResultEvent>(
    user: string,
    events: AsyncIterable<Event>,
    signal: AbortSignal,
  ): AsyncGenerator<Event> {
    for await (const event of events) {
      const turn = this.#wait(user, "results", signal);
      this.#charge(user, "results", () => resultBytes(event));
      await turn;
      yield event;
    }
  }

  async #fetch(user: string, limited: readonly Traffic[], request: FetchRequest, options: CallOptions) {
    let { maxBytes } = request;
    for (const traffic of limited) {
      // One second's worth keeps each wait short.
      maxBytes = Math.min(maxBytes, Math.ceil(this.#ledger.bytesPerSecond(user, traffic) ?? Infinity));
      await this.#wait(user, traffic, options.signal ?? this.#closing);
    }
    if (options.signal?.aborted === true) return { ok: false, reason: "timeout" } as const;
    const result = await this.#engine.call<FetchResponse>(ApiKey.Fetch, { ...request, maxBytes }, options);
    if (result.ok)
      this.#charge(user, "fetch", () =>
        recordBytes(
          result.body.responses.flatMap(({ topic, topicId, partitions }) =>
            this.#isCharged(topic, topicId) ? partitions : [],
          ),
        ),
      );
    return result;
  }

  /** Later charges do not extend the wait, so none of a user's queries starves. */
  async #wait(user: string, traffic: Traffic, signal: AbortSignal): Promise<void> {
    const untilMs = this.#ledger.coveredAtMs(user, traffic);
    while (!signal.aborted && !this.#closing.aborted) {
      const leftMs = Math.min(untilMs - performance.now(), this.#waitMs(user, traffic));
      if (leftMs <= 0) return;
      await sleep(Math.min(leftMs, RECHECK_MS), signal);
    }
  }

  /** A throttled query must still be able to start, and to restore its state. */
  #isCharged(name: string, topicId: Uuid): boolean {
    return !(this.#engine.topicById(topicId)?.name ?? name).startsWith("_vitrine-sql-");
  }

  #waitMs(user: string, traffic: Traffic): number {
    return Math.max(0, this.#ledger.coveredAtMs(user, traffic) - performance.now());
  }

  #charge(user: string, traffic: Traffic, sizeBytes: () => number): void {
    this.#ledger.charge(user, traffic, sizeBytes, performance.now());
  }
}
