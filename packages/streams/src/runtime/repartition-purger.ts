import { errorMessageOf, partitionKey } from "@vitrine/core";
import { Admin, type OffsetToCommit } from "@vitrine/kafka-client";
import { isRecoverable } from "./failures.ts";
import type { InstanceContext } from "./instance-context.ts";

/** Deletes the committed records of repartition topics, which have no retention time. Failures are only logged. */
export class RepartitionPurger {
  readonly #context: InstanceContext;
  readonly #committed = new Map<string, OffsetToCommit>();
  #isScheduled = false;

  constructor(context: InstanceContext) {
    this.#context = context;
  }

  onCommitted(offsets: readonly OffsetToCommit[]): void {
    for (const row of offsets)
      if (row.offset > 0 && this.#context.plan.repartitionTopics.has(row.topic))
        this.#committed.set(partitionKey(row.topic, row.partition), row);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#committed.size === 0) return;
    this.#isScheduled = true;
    setTimeout(() => void this.#purge(), this.#context.settings.repartitionPurgeIntervalMs).unref();
  }

  async #purge(): Promise<void> {
    const { engine, log, stopped } = this.#context;
    const admin = new Admin(engine);
    const beforeAttempt = () => stopped.throwIfAborted();
    for (const [key, row] of new Map(this.#committed))
      try {
        await admin.deleteRecords(row, row.offset, { beforeAttempt });
        if (this.#committed.get(key) === row) this.#committed.delete(key);
      } catch (error) {
        if (stopped.aborted) return;
        if (isRecoverable(error)) continue;
        this.#committed.delete(key);
        log.warnThrottled("retry", `${errorMessageOf(error)}; the topic grows until that succeeds`);
      }
    this.#isScheduled = false;
    this.#schedule();
  }
}
