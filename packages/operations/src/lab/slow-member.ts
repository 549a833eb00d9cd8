/** A consumer that polls, processes and commits, and rejoins its group when evicted. */
import type { LabClient } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Consumer, type ConsumerBatch, sleep } from "@vitrine/kafka-client";

export interface MemberPlan {
  readonly name: string;
  readonly about: string;
  readonly group: string;
  readonly topic: string;
  /** `max.poll.records` */
  readonly maxPollRecords: number;
  /** `max.poll.interval.ms` */
  readonly maxPollIntervalMs: number;
  readonly workMsPerRecord: number;
}

const POLL_MS = 500;
const SESSION_MS = 6_000;
/** The backoff after a failed poll or commit. */
const RETRY_MS = 100;

export class SlowMember {
  readonly #engine: Engine;
  readonly #plan: MemberPlan;
  /** The records that any member of the group has processed, as `partition:offset`. */
  readonly #processed: Set<string>;
  readonly #stopping = new AbortController();
  readonly #counts = { read: 0, read_again: 0, thrown_out: 0 };
  /** Null while it is not a member. */
  #consumer: Consumer | null = null;
  /** Processing and committing the last poll's records, which a revocation waits for. Never rejects. */
  #processing: Promise<void> = Promise.resolve();
  #isEvicted = false;
  #running: Promise<void> = Promise.resolve();

  constructor(engine: Engine, plan: MemberPlan, processed: Set<string>) {
    this.#engine = engine;
    this.#plan = plan;
    this.#processed = processed;
  }

  get client(): LabClient {
    const { name, about } = this.#plan;
    return { name, about, counts: { ...this.#counts } };
  }

  get hasPartitions(): boolean {
    return (this.#consumer?.assignment().length ?? 0) > 0;
  }

  start(): void {
    this.#running = this.#run();
  }

  /** Finishes the current record and leaves the group. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
    await this.#consumer?.close("the scenario is over");
    this.#consumer = null;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      const consumer = (this.#consumer ??= this.#join());
      try {
        const batches = await consumer.poll({ maxRecords: this.#plan.maxPollRecords, timeoutMs: POLL_MS, signal });
        const processing = this.#process(consumer, batches);
        this.#processing = processing.catch(() => undefined);
        await processing;
      } catch {
        // As with Kafka's consumer, an eviction shows at the next poll or commit.
        if (this.#isEvicted) {
          this.#counts.thrown_out += 1;
          this.#consumer = null;
        }
        await sleep(RETRY_MS);
      }
    }
  }

  async #process(consumer: Consumer, batches: readonly ConsumerBatch[]): Promise<void> {
    for (const { partition, records } of batches)
      for (const { offset } of records) {
        if (this.#stopping.signal.aborted) return;
        this.#counts.read += 1;
        if (this.#processed.has(`${partition}:${offset}`)) this.#counts.read_again += 1;
        this.#processed.add(`${partition}:${offset}`);
        await sleep(this.#plan.workMsPerRecord);
      }
    if (batches.length > 0) await consumer.commit();
  }

  #join(): Consumer {
    const { group: groupId, topic, maxPollIntervalMs } = this.#plan;
    const options = { groupId, sessionTimeoutMs: SESSION_MS, maxPollIntervalMs, prefetchBytes: 0 };
    const consumer = new Consumer(this.#engine, options);
    this.#isEvicted = false;
    consumer.subscribe([topic], { onRevoked: () => this.#processing, onEnded: () => (this.#isEvicted = true) });
    return consumer;
  }
}
