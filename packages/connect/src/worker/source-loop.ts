/**
 * The poll loop of a source task. Records polled during a write form the next batch, and offsets are stored after their
 * records (CN31).
 */
import { KafkaError, sleep, untilMetadata } from "@vitrine/kafka-client";
import type { Position } from "../plugin/record.ts";
import { offsetKey } from "../values/offset-key.ts";
import { decodeTransferred, type RawRecord } from "../thread/record-transfer.ts";
import type { RecordLocations, SourceBatch } from "../thread/thread-calls.ts";
import { SourceWriter } from "./source-writer.ts";
import { TaskRestart } from "./task-restart.ts";
import type { TaskRuntime } from "./task-host.ts";
import { isRetriable } from "./transient-errors.ts";

/** The minimum interval between empty polls. */
const EMPTY_PAUSE_MS = 100;
/** The backoff after a failure to read the offsets. */
const RETRY_MS = 1_000;
/** How long a partition that was just added may take to appear in this worker's metadata. */
const NEW_PARTITION_MS = 2_000;
const WAITING_MAX = 1_000;
/** The minimum interval between writes, because small batches are expensive for every replica. */
const LINGER_MS = 50;
const WAITING_BYTES_MAX = 4 * 1024 * 1024;
const WITHOUT_TRANSACTIONS =
  "If the brokers are healthy, allow the worker to use transactions, or give it exactly.once.source.support=disabled";

/** Resolves when the task has stopped and its records are written. */
export async function runSource(runtime: TaskRuntime): Promise<void> {
  const loop = new SourceLoop(runtime);
  await loop.run();
}

class SourceLoop {
  readonly #runtime: TaskRuntime;
  readonly #writer: SourceWriter;
  /** The offsets of written records, not stored yet. */
  #offsets = new Map<string, readonly [Position, Position]>();
  #flushing: Promise<void> = Promise.resolve();
  /** Polled, and not written yet. */
  #waiting: SourceBatch[] = [];
  #waitingBytes = 0;
  /** Resolves when a write takes the waiting batches, or the task has failed. */
  #taken = Promise.withResolvers<void>();
  #isWriting = false;
  /** When the last write of records began. A checkpoint delays nothing. */
  #writtenMs = Number.NEGATIVE_INFINITY;
  #writing: Promise<void> = Promise.resolve();
  #flushedMs = performance.now();
  #failure: Error | null = null;
  /** Whether the task needs the partitions and offsets of its records. */
  #needsLocations = false;

  constructor(runtime: TaskRuntime) {
    this.#runtime = runtime;
    const { host, spec, counters, thread, stopping } = runtime;
    const { framework, connector, task } = spec;
    const force = new AbortController();
    void thread.ended.then(() => force.abort());
    stopping.addEventListener("abort", () => setTimeout(() => force.abort(), host.graceMs).unref(), { once: true });
    const onSkip = (message: string) => {
      counters.skipped++;
      counters.lastError = message;
      if (framework.pipeline.errors.log) host.log("warn", `${connector}-${task} skipped a record: ${message}`);
    };
    this.#writer = new SourceWriter({
      engine: host.engine,
      signal: force.signal,
      compression: framework.source["producer.override.compression.type"],
      async topicOf(name, partition = 0) {
        const { engine } = host;
        host.sawTopic(connector, name, task);
        const isMissing = () => (engine.topic(name)?.partitions.length ?? Infinity) <= partition;
        if (isMissing()) await untilMetadata(engine, () => !isMissing(), performance.now() + NEW_PARTITION_MS, [name]);
        return engine.topic(name) ?? host.topicOf(framework.topicCreation.specOf(name));
      },
      onRetry(message) {
        counters.retries++;
        counters.lastError = message;
      },
      onSkip: framework.pipeline.errors.tolerate ? onSkip : null,
      // The suffix must stay, so that a task fences a predecessor that runs the previous release.
      ...(host.transactions && { transactionalId: `${host.transactions.prefix}-${connector}-${task}-0` }),
    });
  }

  async run(): Promise<void> {
    const { thread, start, stopping, isPaused, nextChange, host } = this.#runtime;
    await this.#takeOver();
    this.#needsLocations = await thread.calls.call("startSource", [start]);
    const flushes = setInterval(() => void this.#flush(), Math.max(10, host.flushEveryMs / 2));
    try {
      while (!stopping.aborted && this.#failure === null) {
        if (isPaused()) {
          await nextChange(Infinity);
          continue;
        }
        const startedMs = performance.now();
        const batch = await this.#poll();
        if (batch !== null) await this.#take(batch);
        else if (performance.now() - startedMs < EMPTY_PAUSE_MS) await nextChange(EMPTY_PAUSE_MS);
      }
    } finally {
      clearInterval(flushes);
      await this.#writing;
      await this.#flushing;
      this.#flushedMs = Number.NEGATIVE_INFINITY;
      await this.#flush();
    }
    if (this.#failure !== null) throw this.#failure;
  }

  /** Fences the task's predecessor, then reads the offsets that it stored. */
  async #takeOver(): Promise<void> {
    const { host, spec } = this.#runtime;
    try {
      await this.#writer.begin();
      await host.untilOffsetsRead();
    } catch (error) {
      const why = `${spec.connector}-${spec.task} could not read its latest offsets yet: ${(error as Error).message}`;
      if (host.transactions === null) host.log("warn", `${why}; some records may be delivered again`);
      else if (error instanceof KafkaError && !isRetriable(error))
        throw new Error(`${error.message}. ${WITHOUT_TRANSACTIONS}`, { cause: error });
      else throw new TaskRestart(`${why}. ${WITHOUT_TRANSACTIONS}`, RETRY_MS);
    }
  }

  /** Interrupts the poll when the task stops or pauses. */
  async #poll(): Promise<SourceBatch | null> {
    const { thread, stopping, isPaused, onChange } = this.#runtime;
    const pending = thread.calls.call("poll", []);
    const check = () => {
      if (stopping.aborted || isPaused()) this.#interrupt();
    };
    const stop = onChange(check);
    check();
    return pending.finally(stop);
  }

  #interrupt(): void {
    this.#runtime.thread.calls.call("interrupt", []).catch(() => undefined);
  }

  get #isFull(): boolean {
    return this.#waitingBytes > WAITING_BYTES_MAX || this.#waiting.length >= WAITING_MAX;
  }

  /** Blocks only while the queue is full. Batches that arrive during a write share the next one. */
  async #take(batch: SourceBatch): Promise<void> {
    this.#waiting.push(batch);
    this.#waitingBytes += batch.encoded.sizeBytes;
    if (!this.#isWriting) this.#writing = this.#writeAll();
    if (this.#isFull) await this.#taken.promise;
  }

  /** Never rejects: a failure ends the poll loop. */
  async #writeAll(): Promise<void> {
    this.#isWriting = true;
    try {
      while (this.#waiting.length > 0 && this.#failure === null) {
        if (!this.#isFull) await sleep(this.#writtenMs + LINGER_MS - performance.now(), this.#runtime.stopping);
        const batches = this.#waiting;
        if (batches.some(({ read }) => read > 0)) this.#writtenMs = performance.now();
        this.#waiting = [];
        this.#waitingBytes = 0;
        this.#taken.resolve();
        this.#taken = Promise.withResolvers<void>();
        await this.#write(batches);
      }
    } catch (error) {
      this.#failure ??= error as Error;
      this.#interrupt();
    }
    if (this.#failure !== null) this.#taken.resolve();
    this.#isWriting = false;
  }

  async #write(batches: readonly SourceBatch[]): Promise<void> {
    const { thread, counters, host, spec } = this.#runtime;
    for (const { read } of batches) counters.read += read;
    const records = ([] as RawRecord[]).concat(...batches.map(({ encoded }) => decodeTransferred(encoded)));
    const offsets = new Map(
      batches.flatMap((batch) => batch.offsets.map((offset) => [offsetKey(offset[0]), offset] as const)),
    );
    const offsetRecords = await host.transactions?.offsetRecords(spec.connector, [...offsets.values()]);
    const locations = await this.#writer.write(records, offsetRecords);
    counters.written += locations.offsets.reduce((sum, offset) => sum + (offset < 0 ? 0 : 1), 0);
    if (this.#needsLocations) await thread.calls.call("written", [locationsByBatch(batches, locations)]);
    if (host.transactions !== null) await thread.calls.call("committed", [[...offsets.values()]]);
    else for (const [key, offset] of offsets) this.#offsets.set(key, offset);
  }

  #flush(): Promise<void> {
    const { host, spec, thread, counters } = this.#runtime;
    const isDue = performance.now() - this.#flushedMs >= host.flushEveryMs;
    if (!isDue || this.#offsets.size === 0) return this.#flushing;
    this.#flushedMs = performance.now();
    this.#flushing = this.#flushing.then(async () => {
      // Taken only now: if the previous write failed, its offsets must not be stored after newer ones.
      const offsets = this.#offsets;
      if (offsets.size === 0) return;
      this.#offsets = new Map();
      try {
        await host.storeOffsets(spec.connector, [...offsets.values()]);
        await thread.calls.call("committed", [[...offsets.values()]]);
      } catch (error) {
        if (isRetriable(error)) {
          // The records are written, so the next flush is soon enough. Newer offsets take precedence.
          this.#offsets = new Map([...offsets, ...this.#offsets]);
          counters.retries++;
          counters.lastError = `offsets could not be stored: ${(error as Error).message}`;
        } else this.#failure ??= error as Error;
      }
    });
    return this.#flushing;
  }
}

function locationsByBatch(
  batches: readonly SourceBatch[],
  { partitions, offsets }: RecordLocations,
): RecordLocations[] {
  let from = 0;
  return batches.map(({ encoded: { count } }) => {
    const until = from + count;
    const own = { partitions: partitions.slice(from, until), offsets: offsets.slice(from, until) };
    from = until;
    return own;
  });
}
