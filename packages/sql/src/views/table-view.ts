/** One table's local copy, and how current it is (XV4). */
import { errorMessageOf } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { KafkaError, sleep, startPositions } from "@vitrine/kafka-client";
import type { SourceDefinition } from "../catalog/definitions.ts";
import { SqlError } from "../language/errors.ts";
import { Follower, type FollowerOptions } from "./follower.ts";
import { CATCH_UP_TIMEOUT_MS, STALENESS_MAX_MS } from "./limits.ts";
import { isCorruptFile, type ViewStore } from "./view-store.ts";

const PROBE_TIMEOUT_MS = 2_000;
const PROBE_RETRY_MS = 200;

/** The end offsets of the topic, requested at `atMs`. */
interface Target {
  readonly store: ViewStore;
  readonly atMs: number;
  readonly ends: ReadonlyMap<number, { readonly offset: number }>;
}

/** Times are those of `performance.now()`. */
export class TableView {
  readonly source: SourceDefinition;
  readonly follower: Follower;
  /** Open queries and subscriptions. */
  users = 0;
  usedAtMs = performance.now();
  readonly #engine: Engine;
  readonly #listeners = new Set<() => void>();
  /** The store has every record that was committed before `atMs`. */
  #confirmed: Pick<Target, "store" | "atMs"> | null = null;
  #target: Target | null = null;
  #isProbing = false;
  /** A confirmation from this time or later is wanted. */
  #wantedAtMs = -Infinity;
  #writtenAtMs = -Infinity;
  #lastError: { readonly cause: unknown } | null = null;
  #closedBy: SqlError | null = null;

  constructor(options: Omit<FollowerOptions, "onChange" | "onError">) {
    this.source = options.source;
    this.#engine = options.engine;
    this.follower = new Follower({
      ...options,
      onChange: () => {
        this.#lastError = null;
        this.#advance();
      },
      onError: (cause) => {
        this.#lastError = { cause };
        this.#notify();
      },
    });
  }

  get closedBy(): SqlError | null {
    return this.#closedBy;
  }

  /** The store, if it has every record that was committed before this time. */
  storeAsOf(atMs: number): ViewStore | null {
    const confirmed = this.#confirmed;
    return confirmed !== null && confirmed.atMs >= atMs && confirmed.store === this.follower.store
      ? confirmed.store
      : null;
  }

  /** Later queries wait for the records that have been committed so far. */
  noteWrite(): void {
    this.#writtenAtMs = performance.now();
  }

  /** Confirms in the background that the store has the records from before this time. */
  refresh(atMs: number): void {
    this.#wantedAtMs = Math.max(this.#wantedAtMs, atMs);
    this.#probeIfWanted();
  }

  /** Resolves with a store that is at most `stalenessMs` behind the topic. */
  async current(signal: AbortSignal, stalenessMs = STALENESS_MAX_MS): Promise<ViewStore> {
    const startedAtMs = performance.now();
    const neededAtMs = Math.max(startedAtMs - stalenessMs, this.#writtenAtMs);
    const earlierError = this.#lastError;
    // Refreshing early spares frequent queries the round trip.
    this.refresh(Math.max(startedAtMs - stalenessMs / 2, this.#writtenAtMs));
    for (;;) {
      if (this.#closedBy !== null) throw this.#closedBy;
      const store = this.storeAsOf(neededAtMs);
      if (store !== null) return store;
      if (signal.aborted) throw cancellationOf(signal);
      const remainingMs = startedAtMs + CATCH_UP_TIMEOUT_MS - performance.now();
      const cause = this.#lastError === earlierError ? undefined : this.#lastError?.cause;
      if (cause instanceof KafkaError && !cause.failure.retriable && this.follower.store === null)
        throw new SqlError(`cannot read table ${this.source.name}: ${cause.message}`);
      if (remainingMs <= 0) throw new SqlError(this.describeDelay(), undefined, "catchUpTimeout");
      await this.changed(signal, remainingMs);
    }
  }

  /** Resolves when the store, its confirmation or the last error has changed, or at the timeout. */
  changed(signal: AbortSignal, timeoutMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const finish = () => {
      clearTimeout(timer);
      this.#listeners.delete(finish);
      signal.removeEventListener("abort", finish);
      resolve();
    };
    const timer = setTimeout(finish, timeoutMs);
    this.#listeners.add(finish);
    signal.addEventListener("abort", finish);
    return promise;
  }

  describeDelay(): string {
    const subject = `this server's copy of table ${this.source.name}`;
    const lag = this.#target === null ? 0 : lagOf(this.#target);
    if (this.#lastError === null && lag > 0)
      return `${subject} is ${lag} offsets behind topic ${this.source.topic} and is catching up; retry shortly`;
    const reason = this.#lastError === null ? "the brokers have not responded" : errorMessageOf(this.#lastError.cause);
    return `${subject} may be out of date: ${reason}; retry when topic ${this.source.topic} can be read`;
  }

  /** Reads from a store that `current` returned earlier. */
  read<Result>(store: ViewStore, action: () => Result): Result {
    if (store.isOpen)
      try {
        return action();
      } catch (error) {
        if (!isCorruptFile(error)) throw error;
        this.follower.discard();
      }
    const message = `this server's copy of table ${this.source.name} is being rebuilt; retry shortly`;
    throw this.#closedBy ?? new SqlError(message, undefined, "notReady");
  }

  close(reason: SqlError): void {
    this.#closedBy ??= reason;
    this.follower.stop();
    this.#notify();
  }

  #advance(): void {
    const target = this.#target;
    if (target !== null && target.store !== this.follower.store) this.#target = null;
    else if (target !== null && lagOf(target) === 0) {
      this.#confirmed = target;
      this.#target = null;
      this.follower.noteComplete(Math.floor(Date.now() - (performance.now() - target.atMs)));
    }
    this.#probeIfWanted();
    this.#notify();
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }

  #probeIfWanted(): void {
    const { store } = this.follower;
    if (store === null || this.#isProbing || this.#target !== null) return;
    if (this.storeAsOf(this.#wantedAtMs) === null) void this.#probe(store);
  }

  async #probe(store: ViewStore): Promise<void> {
    this.#isProbing = true;
    const atMs = performance.now();
    const topic = this.#engine.topic(this.source.topic)!;
    try {
      const ends = await startPositions(this.#engine, {
        topic,
        partitions: topic.partitions.map(({ partition }) => partition),
        start: { from: "latest" },
        isolation: "committed",
        deadline: atMs + PROBE_TIMEOUT_MS,
      });
      this.#target = { store, atMs, ends };
      if (this.#lastError?.cause instanceof KafkaError) this.#lastError = null;
    } catch (cause) {
      this.#lastError = { cause };
      await sleep(PROBE_RETRY_MS);
    }
    this.#isProbing = false;
    this.#advance();
  }
}

function lagOf({ store, ends }: Target): number {
  let lag = 0;
  for (const [partition, { offset }] of ends)
    lag += Math.max(0, offset - (store.state.positions[partition]?.offset ?? 0));
  return lag;
}

export function cancellationOf(signal: AbortSignal): SqlError {
  return signal.reason instanceof SqlError ? signal.reason : new SqlError("the query was cancelled");
}
