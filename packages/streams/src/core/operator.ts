/** One node of a running task. It is also its processor's context, so a cache or a timer can forward at any time. */
import { TopologyError } from "../api/errors.ts";
import type {
  Cancellable,
  DropReason,
  Processor,
  ProcessorContext,
  PunctuationType,
  RecordToForward,
} from "../api/processor.ts";
import { NO_HEADERS, type RecordMetadata, type StreamRecord } from "../api/record.ts";
import type { StoreBuilder } from "../api/stores.ts";
import { checkedDuration } from "../api/windows.ts";
import { Snapshot } from "../bursts/snapshot.ts";
import type { OperatorCounters, TaskState } from "./task-state.ts";
import { lateRecordOf } from "./dead-letters.ts";
import type { EventClock } from "../watermarks/event-clock.ts";
import type { TimeOrigin } from "../watermarks/time-graph.ts";
import { heldKey } from "../watermarks/marks.ts";

type AnyRecord = StreamRecord<unknown, unknown>;
type AnyProcessor = Processor<unknown, unknown, unknown, unknown>;

export class Operator<K = unknown, V = unknown> implements ProcessorContext<K, V>, OperatorCounters {
  readonly name: string;
  readonly task: TaskState;
  readonly children: Operator[] = [];
  readonly dropped: OperatorCounters["dropped"] = new Map();
  processed = 0;
  forwarded = 0;
  /** The records that a stream-table join matched with a row that is newer than they are (SM20). */
  newerRowJoins = 0;
  /** Whether a burst may be interrupted at its output (SB3). */
  isInterruptible = false;
  /** Limits the time of its windows and buffers. */
  readonly clock: EventClock;
  /** Set if time starts here (SM13). */
  readonly origin: TimeOrigin | null;
  readonly #processor: AnyProcessor;
  readonly #stores: readonly string[];
  readonly #stage: "processing" | "production";
  readonly #copiesLateRecords: boolean;
  /** The record in `receive`, until it is reported as late: it may be late for several windows. */
  #current: AnyRecord | null = null;

  constructor(name: string, task: TaskState, processor: AnyProcessor, stores: readonly string[], isSink = false) {
    this.name = name;
    this.task = task;
    this.clock = task.times.of(name).clock;
    this.origin = task.times.origins.get(name) ?? null;
    this.#processor = processor;
    this.#stores = stores;
    this.#copiesLateRecords = task.host.config.lateRecordTopic !== undefined;
    this.#stage = isSink ? "production" : "processing";
  }

  get applicationId(): string {
    return this.task.host.applicationId;
  }

  get taskId(): string {
    return this.task.id;
  }

  init(): void {
    this.#processor.init?.(this as Operator);
  }

  close(): void {
    this.#processor.close?.();
  }

  receive(record: AnyRecord): void {
    this.processed++;
    if (this.#copiesLateRecords) this.#current = record;
    try {
      // An asynchronous processor would forward after its input was committed.
      const result: unknown = this.#processor.process(record, this as Operator);
      if (result instanceof Promise)
        throw new TopologyError(`processor ${this.name} returned a promise; use mapAsync for asynchronous work`);
    } catch (error) {
      this.task.handleError(this.#stage, this, error, record);
    }
  }

  /** `forward` for built-in operators, whose records are complete and valid. */
  emit(record: StreamRecord<K, V>, children: readonly Operator[] = this.children): void {
    const { cursor, deferred } = this.task;
    const { timestampMs, headers } = cursor;
    cursor.timestampMs = record.timestampMs;
    cursor.headers = record.headers;
    this.forwarded++;
    this.origin?.note(record.timestampMs);
    for (let index = 0; index < children.length; index++) {
      if (deferred.mustDefer(this.isInterruptible)) {
        this.#defer(record, children.slice(index));
        break;
      }
      children[index]!.receive(record);
    }
    cursor.timestampMs = timestampMs;
    cursor.headers = headers;
  }

  forward(record: RecordToForward<K, V>, childName?: string): void {
    const { cursor } = this.task;
    const { timestampMs = cursor.timestampMs, headers = cursor.headers } = record;
    if (!Number.isSafeInteger(timestampMs) || timestampMs < 0)
      throw new RangeError(`timestampMs must be a non-negative integer; got ${timestampMs}`);
    const children = childName === undefined ? this.children : this.children.filter(({ name }) => name === childName);
    if (children.length === 0 && childName !== undefined)
      throw new TopologyError(`processor ${this.name} cannot forward to ${childName}, which is not its child`);
    this.emit({ key: (record.key ?? null) as K, value: (record.value ?? null) as V, timestampMs, headers }, children);
  }

  getStateStore<S>(store: StoreBuilder<S> | string): S {
    const name = typeof store === "string" ? store : store.name;
    const found = this.#stores.includes(name) ? this.task.stores.get(name)?.api : this.task.host.globalStore(name);
    if (found !== undefined) return found as S;
    throw new TopologyError(`store ${name} is not connected to processor ${this.name}; list it in the option "stores"`);
  }

  schedule(intervalMs: number, type: PunctuationType, punctuator: (timestampMs: number) => void): Cancellable {
    checkedDuration("the punctuation interval", intervalMs, 1);
    const run = (timeMs: number) => this.#punctuate(timeMs, punctuator);
    if (type === "STREAM_TIME") return this.task.streamTimePunctuations.add(0, intervalMs, run);
    if (type === "WALL_CLOCK_TIME")
      return this.task.wallClockPunctuations.add(this.currentSystemTimeMs() + intervalMs, intervalMs, run);
    throw new TopologyError(`the punctuation type must be "STREAM_TIME" or "WALL_CLOCK_TIME"; got ${String(type)}`);
  }

  /** Calls `listener` whenever the idle timeout advances stream time (ST8). */
  onIdle(listener: (streamTimeMs: number) => void): void {
    this.task.idleListeners.push((timeMs) => this.#punctuate(timeMs, listener));
  }

  /** Calls `listener` whenever stream time has reached `deadline.dueMs`, before the next record is processed (ST11). */
  onDeadline(deadline: { readonly dueMs: number }, listener: (streamTimeMs: number) => void): void {
    const check = (streamTimeMs: number) => {
      const timeMs = this.task.clock.limit(streamTimeMs);
      if (deadline.dueMs <= timeMs) this.#punctuate(timeMs, listener);
    };
    // Operators are initialized children first.
    this.task.deadlineChecks.unshift(check);
    this.task.idleListeners.push(check);
    this.task.times.of(this.name).listeners.push({ operator: this, follow: () => check(this.task.streamTimeMs) });
  }

  /**
   * Returns a function that limits a timestamp to the time that the operator may advance to (SM6, SM10). As the
   * watermark and the time of its origins rise, `listener` gets the rest (SM15). `emits` says whether it may release
   * results.
   */
  holdBackTime(name: string, emits: boolean, listener: (timeMs: number) => void): (timestampMs: number) => number {
    const { metadata, times } = this.task;
    const { clock } = this;
    const key = heldKey(name);
    let heldMs = metadata.get(key) ?? -1;
    const hold = (timeMs: number) => {
      metadata.set(key, (heldMs = timeMs));
      clock.hold(timeMs, emits);
    };
    if (clock.watermarkMs < Infinity) hold(heldMs);
    const follow = (reachedMs: number) => {
      // An origin's time is not committed, and a restart must not lose it.
      if (reachedMs > clock.watermarkMs && reachedMs > heldMs) hold(reachedMs);
      const timeMs = Math.min(Math.max(heldMs, reachedMs), clock.watermarkMs);
      if (timeMs >= 0) this.#punctuate(timeMs, listener);
    };
    times.of(this.name).listeners.push({ operator: this, follow });
    return (timestampMs) => {
      const timeMs = clock.timeOf(timestampMs);
      if (timeMs <= clock.watermarkMs) return timeMs;
      if (timeMs > heldMs) hold(timeMs);
      return clock.watermarkMs;
    };
  }

  /** For a node with `holdsRecords`: returns the earliest timestamp that it can still emit, or Infinity (SM14). */
  reportHeld(oldestMs: () => number): void {
    this.task.times.holders.get(this.name)!.oldestMs = oldestMs;
  }

  /** Calls `listener` before each commit, once nothing upstream has changes to emit. It returns whether it had any. */
  onFlushed(listener: () => boolean): void {
    // Operators are initialized children first.
    this.task.flushListeners.unshift(listener);
  }

  /**
   * Holds back commits until the returned function has been called, once. The task then runs its argument as if the
   * current record were still being processed (ST10).
   */
  suspend(record: AnyRecord): (continuation: () => void) => void {
    const { task } = this;
    const { source, timestampMs, headers } = task.cursor;
    task.suspendedCount++;
    return (continuation) => {
      task.continuations.push(() => {
        task.suspendedCount--;
        task.at(source, timestampMs, headers, () => this.#guard(continuation, record));
      });
      task.host.wake();
    };
  }

  recordMetadata(): RecordMetadata | null {
    const { source } = this.task.cursor;
    return source && { topic: source.topic, partition: source.partition, offset: source.offset };
  }

  currentStreamTimeMs(): number {
    return this.task.streamTimeMs;
  }

  currentSystemTimeMs(): number {
    return this.task.host.nowMs();
  }

  commit(): void {
    this.task.isCommitRequested = true;
  }

  drop(reason: DropReason): void {
    this.task.drop(this, reason);
    const { host } = this.task;
    const topic = host.config.lateRecordTopic;
    if (reason !== "late" || topic === undefined || this.#current === null) return;
    const record = { ...this.#current, ...host.config.lateRecordMapper?.(this.#current, this.name) };
    host.send(topic, null, lateRecordOf(record, this.name, host.nowMs()));
    this.#current = null;
  }

  #defer(record: AnyRecord, children: readonly Operator[]): void {
    const { task } = this;
    const { source } = task.cursor;
    const { timestampMs, headers } = record;
    const snapshot = new Snapshot(record);
    for (const child of children)
      task.deferred.add(() => task.at(source, timestampMs, headers, () => child.receive(snapshot.settle())), snapshot);
  }

  #punctuate(timeMs: number, punctuator: (timeMs: number) => void): void {
    if (this.task.deferred.isDeferring) return this.task.deferred.add(() => this.#punctuate(timeMs, punctuator));
    this.task.at(null, timeMs, NO_HEADERS, () => this.#guard(() => punctuator(timeMs), null));
  }

  #guard(action: () => void, record: AnyRecord | null): void {
    try {
      action();
    } catch (error) {
      this.task.handleError("processing", this, error, record);
    }
  }
}

/** A built-in processor, which may use all of `Operator`. */
export interface BuiltInProcessor<KIn, VIn, KOut, VOut> {
  init?(operator: Operator<KOut, VOut>): void;
  process(record: StreamRecord<KIn, VIn>, operator: Operator<KOut, VOut>): void;
  close?(): void;
}
