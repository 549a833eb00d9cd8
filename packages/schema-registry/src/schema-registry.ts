/**
 * A cluster's schema registry, whose state is the `_schemas` topic. Any number of instances may run without electing a
 * leader: each catches up with the topic before it responds, and writes in a transaction that fences the others.
 */
import { setTimeout as delay } from "node:timers/promises";
import { SCHEMAS_TOPIC } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { KafkaError, pollUntil } from "@vitrine/kafka-client";
import { RegistryError, registryErrors } from "./registry-error.ts";
import type { RegistryAccess } from "./rest/exchange.ts";
import { SchemaLog } from "./schema-log.ts";
import { SchemaWriter, type WrittenRecords } from "./schema-writer.ts";
import { type Decide, decideTogether } from "./state/decide-together.ts";
import type { Registry } from "./state/registry.ts";
import { LEASE_MS } from "./topic-subjects.ts";

/** How long one batch of changes is retried before it fails with a timeout. */
const CHANGE_WITHIN_MS = 15_000;
/** How long to wait for a commit to appear in `_schemas`. Long enough for a leader election in between. */
const SETTLED_MS = 10_000;
/**
 * The longest retry backoff, as a multiple of the failed attempt's duration. Instances that write at the same time
 * fence each other, so each waits a random part of the backoff to let another one finish.
 */
const ATTEMPTS_WAITED_MAX = 15;
/** The maximum number of queued changes. Further ones are rejected, which bounds memory. */
const WAITING_MAX = 10_000;
/** A change that is queued for longer fails unwritten, or it could take effect after its HTTP client has timed out. */
const TURN_WITHIN_MS = 45_000;

/**
 * One transaction holds at most this many changes, and only as many as can be evaluated in DECIDE_MS, because the
 * evaluation blocks the event loop.
 */
const BATCH_CHANGES_MAX = 100;
const DECIDE_MS = 20;

/** A gateway that is attached to Apache Kafka notices a new topic only when it refreshes its metadata, every second. */
const METADATA_AGE_MS = 1_500;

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

  /**
   * Queues a change, and resolves with its reply after the commit. `decide` computes the records and the reply from the
   * registry's state. It runs again for each attempt, because another change may have altered that state.
   */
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
    const isFirst = this.#engine.cache !== null && this.#engine.topic(SCHEMAS_TOPIC) === undefined;
    if (!this.#isWriting) void this.#writeWaiting();
    const reply = await promise;
    // SR38. A timer can fire up to a millisecond early.
    if (first.records.some(({ key }) => "subject" in key && /-(?:key|value)$/.test(key.subject ?? "")))
      await delay(isFirst ? METADATA_AGE_MS : LEASE_MS + 2);
    return reply;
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
        // The error comes from the cluster, not from one change, so the other queued changes would fail on it too.
        for (const { reject } of this.#waiting.splice(0)) reject(error);
      }
    }
    this.#isWriting = false;
  }

  /** Resolves the first `count` queued changes. */
  #resolveFirst(count: number, outcomeOf: (at: number) => unknown): void {
    for (const [at, { resolve }] of this.#waiting.splice(0, count).entries()) resolve(outcomeOf(at));
  }

  /** Writes the next batch, with retries. Resolves at least one queued change or throws, so the queue shrinks. */
  async #writeNext(): Promise<void> {
    const untilMs = performance.now() + CHANGE_WITHIN_MS;
    let message = "other registry instances were writing continuously";
    let together = BATCH_CHANGES_MAX;
    let tried = 1;
    for (let waited = 0; performance.now() < untilMs; waited = Math.min(waited * 2 + 1, ATTEMPTS_WAITED_MAX)) {
      const begunMs = performance.now();
      if (!this.#writer.hasTurn) {
        // Writing would abort another instance's open transaction. Wait for it, then read what it wrote.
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
   * Runs between the write and the commit. Reads the topic up to the written records, and checks that the registry is
   * still at the `revision` from which they were computed. After a leader change or with stale metadata, the earlier
   * read may have missed another instance's records, and committing could then assign an id or a version twice.
   */
  async #isStillRight(revision: number, { first, last }: WrittenRecords): Promise<boolean> {
    this.#log.watch(last);
    const error = await this.#log.sync();
    return error === null && this.#log.hasRead(first) && this.#log.revision === revision;
  }

  /** Whether the last write was committed; null if still unknown at the timeout. */
  async #confirmCommit(): Promise<boolean | null> {
    const check = async () => {
      // The commit was already sent and may have succeeded, so ignore a Kafka error here and read the outcome below.
      await this.#writer.settle().catch((error: unknown) => {
        if (!(error instanceof KafkaError)) throw error;
      });
      await this.#log.sync();
      return this.#log.isWatchedCommitted;
    };
    return pollUntil(check, { timeoutMs: SETTLED_MS, wakeOn: this.#engine });
  }
}
