/** A cluster's schema registry. Any number of instances may run on one cluster, and all give the same responses. */
import { setTimeout as delay } from "node:timers/promises";
import type { Engine } from "@vitrine/engine";
import { KafkaError, pollUntil } from "@vitrine/kafka-client";
import { Refusal, refusals } from "./refusal.ts";
import type { RegistryAccess } from "./rest/exchange.ts";
import { SchemaLog } from "./schema-log.ts";
import { SchemaWriter, type WrittenRecords } from "./schema-writer.ts";
import { type Decide, decideTogether } from "./state/decide-together.ts";
import type { Registry } from "./state/registry.ts";

const CHANGE_WITHIN_MS = 15_000;
/** A write that counts reaches readers some milliseconds later; with a leader away, once there is another. */
const SETTLED_MS = 10_000;
/** Registries that take the turn at the same moment fence each other. Each waits for a random part of so many of its attempts, until one gets through. */
const ATTEMPTS_WAITED_MAX = 15;
const WAITING_MAX = 10_000;
/** Callers over HTTP do not wait much longer: what is written after that surprises them. */
const TURN_WITHIN_MS = 45_000;

/** So many changes are written as one, or as many as are decided in this time. */
const TOGETHER_MAX = 100;
const DECIDE_MS = 20;

/** A change that has something to write. */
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
  /** In their order. */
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

  async read<Answer>(answer: (registry: Registry) => Answer | Refusal): Promise<Answer | Refusal> {
    return (await this.#log.sync()) ?? answer(this.#log.registry);
  }

  /** Changes of this registry wait for each other, and are written together where they can be. */
  async change<Reply>(decide: Decide<Reply>): Promise<Reply | Refusal> {
    // Most registrations are of schemas that are there: nothing has to be written for those.
    const first = await this.read(decide);
    if (first instanceof Refusal) return first;
    if (first.records.length === 0) return first.reply;
    if (this.#waiting.length >= WAITING_MAX)
      return refusals.timedOut(`${WAITING_MAX} changes are already queued; retry later`);
    const { promise, resolve, reject } = Promise.withResolvers<Reply | Refusal>();
    const deadline = performance.now() + TURN_WITHIN_MS;
    this.#waiting.push({ decide, deadline, resolve: resolve as Waiting["resolve"], reject });
    if (!this.#isWriting) void this.#writeWaiting();
    return promise;
  }

  async #writeWaiting(): Promise<void> {
    this.#isWriting = true;
    while (this.#waiting.length > 0) {
      if (performance.now() >= this.#waiting[0]!.deadline) {
        const why =
          `the change waited ${TURN_WITHIN_MS / 1_000} s behind other changes ` + "and was not written; retry later";
        this.#answer(1, () => refusals.timedOut(why));
        continue;
      }
      try {
        await this.#writeNext();
      } catch (error) {
        // What the cluster refuses to one it refuses to all.
        for (const { reject } of this.#waiting.splice(0)) reject(error);
      }
    }
    this.#isWriting = false;
  }

  /** Of the first that wait. */
  #answer(count: number, outcomeOf: (at: number) => unknown): void {
    for (const [at, { resolve }] of this.#waiting.splice(0, count).entries()) resolve(outcomeOf(at));
  }

  /** Answers one change at least. */
  async #writeNext(): Promise<void> {
    const untilMs = performance.now() + CHANGE_WITHIN_MS;
    let why = "other registry instances were writing continuously";
    let together = TOGETHER_MAX;
    let tried = 1;
    for (let waited = 0; performance.now() < untilMs; waited = Math.min(waited * 2 + 1, ATTEMPTS_WAITED_MAX)) {
      const begunMs = performance.now();
      if (!this.#writer.hasTurn) {
        await this.#writer.untilOthersEnd();
        const unreadable = await this.#log.sync();
        if (unreadable !== null) return this.#answer(this.#waiting.length, () => unreadable);
      }
      const { revision, registry } = this.#log;
      const changes = this.#waiting.slice(0, together).map(({ decide }) => decide);
      const deadline = performance.now() + DECIDE_MS;
      const { records, outcomes } = decideTogether(registry, changes, () => performance.now() >= deadline);
      tried = outcomes.length;
      if (records.length === 0) return this.#answer(tried, (at) => outcomes[at]);
      const hindrance = await this.#writer.write(records, (written) => this.#isStillRight(revision, written));
      if (hindrance instanceof Refusal && tried === 1) return this.#answer(1, () => hindrance);
      if (hindrance instanceof Refusal) {
        // Fewer may be small enough.
        together = tried >> 1;
        continue;
      }
      const counts = hindrance === null && (await this.#counts());
      if (counts === true) return this.#answer(tried, (at) => outcomes[at]);
      if (counts === null)
        return this.#answer(tried, () =>
          refusals.storeFailed(
            "the change was written to _schemas, but its commit was not confirmed; check whether it was applied before retrying",
          ),
        );
      why = hindrance ?? why;
      const nowMs = performance.now();
      await delay(Math.min(untilMs - nowMs, Math.random() * waited * (nowMs - begunMs)));
    }
    const late = refusals.timedOut(`the change could not be made within ${CHANGE_WITHIN_MS / 1_000} s: ${why}`);
    this.#answer(tried, () => late);
  }

  /**
   * Before the commit: whether nothing lies before these records that the decision did not know. A leader that has just taken over, or metadata that comes
   * late, may have hidden it.
   */
  async #isStillRight(revision: number, { first, last }: WrittenRecords): Promise<boolean> {
    this.#log.watch(last);
    const refusal = await this.#log.sync();
    return refusal === null && this.#log.hasRead(first) && this.#log.revision === revision;
  }

  /** Whether what was just written counts; null: that does not come out. */
  async #counts(): Promise<boolean | null> {
    const ask = async () => {
      // The commit was sent: if the coordinator cannot be reached now, that is not a failure of the change.
      await this.#writer.settle().catch((error: unknown) => {
        if (!(error instanceof KafkaError)) throw error;
      });
      await this.#log.sync();
      return this.#log.fate;
    };
    return pollUntil(ask, { timeoutMs: SETTLED_MS, wakeOn: this.#engine });
  }
}
