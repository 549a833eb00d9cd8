/** The processor of `mapAsync`. See rules SD10 to SD13 in ../dsl/SPEC.md. */
import { StreamsError } from "../api/errors.ts";
import type { AsyncOptions } from "../api/options.ts";
import type { StreamRecord } from "../api/record.ts";
import type { BuiltInProcessor, Operator } from "../core/operator.ts";

/**
 * Calls may run this many times `concurrency` ahead of the oldest one, so that one slow call does not idle the rest.
 */
const WINDOW_FACTOR = 4;
/** A synchronous burst from upstream cannot be paused, so it is queued, up to this many records. */
const MAX_BACKLOG = 1_000_000;

type Mapper = (value: unknown, key: unknown, signal: AbortSignal) => unknown;

interface Call {
  readonly record: StreamRecord<unknown, unknown>;
  readonly keyId: unknown;
  readonly resume: (continuation: () => void) => void;
  /** In input order. */
  next: Call | null;
  nextOfKey: Call | null;
  /** Returns the result or throws the error; null until the call has ended. */
  outcome: (() => unknown) | null;
}

/** Equal for equal keys. If different keys collide, their calls merely do not overlap. */
function keyIdOf(key: unknown): unknown {
  if (typeof key !== "object" || key === null) return key;
  if (key instanceof Uint8Array) return key.join();
  return JSON.stringify(key, (_name, part: unknown) => (typeof part === "bigint" ? Number(part) : part));
}

export class AsyncMapper implements BuiltInProcessor<unknown, unknown, unknown, unknown> {
  readonly #mapper: Mapper;
  readonly #concurrency: number;
  readonly #windowSize: number;
  readonly #timeoutMs: number;
  #operator!: Operator;
  /** The calls whose outcomes have not been passed to the task. The first `#windowCount` may run. */
  #oldest: Call | null = null;
  #newest: Call | null = null;
  #firstOutsideWindow: Call | null = null;
  #windowCount = 0;
  /** Records received and not yet emitted. */
  #backlog = 0;
  /** The last unfinished call for each key in the window. */
  readonly #lastOfKey = new Map<unknown, Call>();
  readonly #ready: Call[] = [];
  readonly #running = new Map<Call, { readonly controller: AbortController; readonly timer: NodeJS.Timeout }>();

  constructor(mapper: Mapper, { concurrency = 16, timeoutMs = 30_000 }: AsyncOptions) {
    this.#mapper = mapper;
    this.#concurrency = concurrency;
    this.#windowSize = concurrency * WINDOW_FACTOR;
    this.#timeoutMs = timeoutMs;
  }

  init(operator: Operator): void {
    this.#operator = operator;
  }

  process(record: StreamRecord<unknown, unknown>, operator: Operator): void {
    if (this.#backlog === MAX_BACKLOG)
      throw new StreamsError(
        `operator ${operator.name} has ${MAX_BACKLOG} records waiting; add repartition() before mapAsync, ` +
          "so that a burst of records waits in a topic",
      );
    const keyId = keyIdOf(record.key);
    const call: Call = { record, keyId, resume: operator.suspend(record), next: null, nextOfKey: null, outcome: null };
    if (this.#oldest === null) this.#oldest = call;
    else this.#newest!.next = call;
    this.#newest = call;
    this.#firstOutsideWindow ??= call;
    if (++this.#backlog === this.#windowSize) operator.task.blockedCount++;
    this.#startCalls();
  }

  close(): void {
    const running = [...this.#running.values()];
    this.#running.clear();
    for (const { controller, timer } of running) {
      clearTimeout(timer);
      controller.abort(new DOMException("the task was closed", "AbortError"));
    }
  }

  #startCalls(): void {
    while (this.#firstOutsideWindow !== null && this.#windowCount < this.#windowSize) {
      const call = this.#firstOutsideWindow;
      this.#firstOutsideWindow = call.next;
      this.#windowCount++;
      const previous = this.#lastOfKey.get(call.keyId);
      if (previous === undefined) this.#ready.push(call);
      else previous.nextOfKey = call;
      if (call.keyId !== null) this.#lastOfKey.set(call.keyId, call);
    }
    while (this.#ready.length > 0 && this.#running.size < this.#concurrency) this.#start(this.#ready.shift()!);
  }

  #start(call: Call): void {
    const controller = new AbortController();
    const fail = (error: unknown) =>
      this.#finish(call, () => {
        throw error;
      });
    const timer = setTimeout(() => {
      const message = `the call took longer than ${this.#timeoutMs} ms; raise timeoutMs if that is expected`;
      const error = new DOMException(message, "TimeoutError");
      controller.abort(error);
      fail(error);
    }, this.#timeoutMs);
    this.#running.set(call, { controller, timer });
    const { key, value } = call.record;
    new Promise((resolve) => resolve(this.#mapper(value, key, controller.signal))).then(
      (result) => this.#finish(call, () => result),
      fail,
    );
  }

  #finish(call: Call, outcome: () => unknown): void {
    const running = this.#running.get(call);
    // It has timed out, or the task is closed.
    if (running === undefined) return;
    clearTimeout(running.timer);
    this.#running.delete(call);
    call.outcome = outcome;
    // The key's next call is probably older than the other waiting calls, and holds back their results.
    if (call.nextOfKey === null) this.#lastOfKey.delete(call.keyId);
    else this.#ready.unshift(call.nextOfKey);
    while (this.#oldest?.outcome) {
      const ended = this.#oldest;
      this.#oldest = ended.next;
      this.#windowCount--;
      ended.resume(() => this.#emit(ended));
    }
    this.#startCalls();
  }

  #emit({ record, outcome }: Call): void {
    if (this.#backlog-- === this.#windowSize) this.#operator.task.blockedCount--;
    const { key, timestampMs, headers } = record;
    this.#operator.emit({ key, value: outcome!() ?? null, timestampMs, headers });
  }
}
