/** A cluster's schema registry. Any number of instances may run on one cluster, and all give the same responses. */
import { setTimeout as delay } from "node:timers/promises";
import type { Engine } from "@vitrine/kafka-client/engine";
import { KafkaError, pollUntil } from "@vitrine/kafka-client";
import { RegistryError, registryErrors } from "./registry-error.ts";
import type { RegistryAccess } from "./rest/exchange.ts";
import { SchemaLog } from "./schema-log.ts";
import { SchemaWriter, type WrittenRecords } from "./schema-writer.ts";
import { type Decide, decideTogether } from "./state/decide-together.ts";
import type { Registry } from "./state/registry.ts";

const CHANGE_WITHIN_MS = 15_000;
/** How long to wait for a commit to become visible. Allows for a leader election. */
const SETTLED_MS = 10_000;
/** Concurrent writers fence each other, so each backs off randomly for up to this many attempt durations. */
const ATTEMPTS_WAITED_MAX = 15;
const WAITING_MAX = 10_000;
/** The maximum queue time. A later write could take effect after the HTTP client has timed out. */
const TURN_WITHIN_MS = 45_000;

/** A batch ends after this many changes, or after DECIDE_MS. */
const BATCH_CHANGES_MAX = 100;
const DECIDE_MS = 20;

/** A queued change. */
interface Waiting {
  readonly decide: Decide<unknown>;
  readonly deadline: number;
  readonly resolve: (outcome: unknown) => void;
  readonly reject: (error: unknown) => void;
}

export class SchemaRegistry implements RegistryAccess {
  readonly #engine: Engine;
  readonly #log: SchemaLog;
  readonly #writer: SchemaWriter;
  readonly #waiting: Waiting[] = [];
  #isWriting = false;

  constructor(engine: Engine) {
    this.#engine = engine;
    this.#log = new SchemaLog(engine);
    this.#writer = new SchemaWriter(engine);
  }

  get known(): Registry {
    return this.#log.registry;
  }

  async read<Result>(respond: (registry: Registry) => Result | RegistryError): Promise<Result | RegistryError> {
    return (await this.#log.sync()) ?? respond(this.#log.registry);
  }

  /** Changes are serialized, and batched where possible. */
  async change<Reply>(decide: Decide<Reply>): Promise<Reply | RegistryError> {
    // Most registrations are for existing schemas, and need no write.
    const first = await this.read(decide);
    if (first instanceof RegistryError) return first;
    if (first.records.length === 0) return first.reply;
    if (this.#waiting.length >= WAITING_MAX)
      return registryErrors.timedOut(`${WAITING_MAX} changes are already queued; retry later`);
    const { promise, resolve, reject } = Promise.withResolvers<Reply | RegistryError>();
    const deadline = performance.now() + TURN_WITHIN_MS;
    this.#waiting.push({ decide, deadline, resolve: resolve as Waiting["resolve"], reject });
    if (!this.#isWriting) void this.#writeWaiting();
    return promise;
  }

  async #writeWaiting(): Promise<void> {
    this.#isWriting = true;
    while (this.#waiting.length > 0) {
      if (performance.now() >= this.#waiting[0]!.deadline) {
        const message =
          `the change waited ${TURN_WITHIN_MS / 1_000} s behind other changes ` + "and was not written; retry later";
        this.#resolveFirst(1, () => registryErrors.timedOut(message));
        continue;
      }
      try {
        await this.#writeNext();
      } catch (error) {
        // A cluster error would fail every queued change.
        for (const { reject } of this.#waiting.splice(0)) reject(error);
      }
    }
    this.#isWriting = false;
  }

  /** Resolves the first `count` queued changes. */
  #resolveFirst(count: number, outcomeOf: (at: number) => unknown): void {
    for (const [at, { resolve }] of this.#waiting.splice(0, count).entries()) resolve(outcomeOf(at));
  }

  /** Completes at least one change. */
  async #writeNext(): Promise<void> {
    const untilMs = performance.now() + CHANGE_WITHIN_MS;
    let message = "other registry instances were writing continuously";
    let together = BATCH_CHANGES_MAX;
    let tried = 1;
    for (let waited = 0; performance.now() < untilMs; waited = Math.min(waited * 2 + 1, ATTEMPTS_WAITED_MAX)) {
      const begunMs = performance.now();
      if (!this.#writer.hasTurn) {
        await this.#writer.untilOthersEnd();
        const unreadable = await this.#log.sync();
        if (unreadable !== null) return this.#resolveFirst(this.#waiting.length, () => unreadable);
      }
      const { revision, registry } = this.#log;
      const changes = this.#waiting.slice(0, together).map(({ decide }) => decide);
      const deadline = performance.now() + DECIDE_MS;
      const { records, outcomes } = decideTogether(registry, changes, () => performance.now() >= deadline);
      tried = outcomes.length;
      if (records.length === 0) return this.#resolveFirst(tried, (at) => outcomes[at]);
      const failure = await this.#writer.write(records, (written) => this.#isStillRight(revision, written));
      if (failure instanceof RegistryError && tried === 1) return this.#resolveFirst(1, () => failure);
      if (failure instanceof RegistryError) {
        // The batch is too large; retry with half.
        together = tried >> 1;
        continue;
      }
      const isCommitted = failure === null && (await this.#confirmCommit());
      if (isCommitted === true) return this.#resolveFirst(tried, (at) => outcomes[at]);
      if (isCommitted === null)
        return this.#resolveFirst(tried, () =>
          registryErrors.storeFailed(
            "the change was written to _schemas, but its commit was not confirmed; check whether it was applied before retrying",
          ),
        );
      message = failure ?? message;
      const nowMs = performance.now();
      await delay(Math.min(untilMs - nowMs, Math.random() * waited * (nowMs - begunMs)));
    }
    const late = registryErrors.timedOut(
      `the change could not be made within ${CHANGE_WITHIN_MS / 1_000} s: ${message}`,
    );
    this.#resolveFirst(tried, () => late);
  }

  /**
   * Verifies before the commit that the decision saw all preceding records. A leader change or stale metadata may have
   * hidden some.
   */
  async #isStillRight(revision: number, { first, last }: WrittenRecords): Promise<boolean> {
    this.#log.watch(last);
    const error = await this.#log.sync();
    return error === null && this.#log.hasRead(first) && this.#log.revision === revision;
  }

  /** Whether the last write was committed; null if still unknown at the timeout. */
  async #confirmCommit(): Promise<boolean | null> {
    const check = async () => {
      // The commit was sent: if the coordinator cannot be reached now, that is not a failure of the change.
      await this.#writer.settle().catch((error: unknown) => {
        if (!(error instanceof KafkaError)) throw error;
      });
      await this.#log.sync();
      return this.#log.isWatchedCommitted;
    };
    return pollUntil(check, { timeoutMs: SETTLED_MS, wakeOn: this.#engine });
  }
}
