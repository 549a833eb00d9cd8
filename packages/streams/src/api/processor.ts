/** The Processor API. */
import type { Header, RecordMetadata, StreamRecord } from "./record.ts";
import type { StoreBuilder } from "./stores.ts";

export type PunctuationType = "STREAM_TIME" | "WALL_CLOCK_TIME";

export const DROP_REASONS = [
  "late",
  "null_key",
  "null_value",
  "unreadable",
  "no_join_match",
  "invalid_timestamp",
  "error",
] as const;

export type DropReason = (typeof DROP_REASONS)[number];

export interface Cancellable {
  cancel(): void;
}

/** The timestamp and headers default to those of the record that is being processed, or of the punctuation. */
export interface RecordToForward<K, V> {
  readonly key: K;
  readonly value: V;
  readonly timestampMs?: number;
  readonly headers?: readonly Header[];
}

export interface ProcessorContext<K, V> {
  readonly applicationId: string;
  /** `SUBTOPOLOGY_PARTITION`, such as `0_2`. */
  readonly taskId: string;
  /** Sends a record to all children, or to the named one. It returns when they have processed it. */
  forward(record: RecordToForward<K, V>, childName?: string): void;
  getStateStore<S>(store: StoreBuilder<S> | string): S;
  schedule(intervalMs: number, type: PunctuationType, punctuator: (timestampMs: number) => void): Cancellable;
  /** Null during a punctuation. */
  recordMetadata(): RecordMetadata | null;
  /** The largest timestamp that the task has seen; -1 before its first record. */
  currentStreamTimeMs(): number;
  currentSystemTimeMs(): number;
  /** Requests a commit soon. */
  commit(): void;
  /** Counts the current record as dropped by this operator, for the metrics and the console. */
  drop(reason: DropReason): void;
}

/** All methods are synchronous. Use `mapAsync` for I/O. */
export interface Processor<KIn, VIn, KOut, VOut> {
  init?(context: ProcessorContext<KOut, VOut>): void;
  process(record: StreamRecord<KIn, VIn>, context: ProcessorContext<KOut, VOut>): void;
  close?(): void;
}

/** Called once for each task, so it must return a new processor each time. */
export type ProcessorSupplier<KIn, VIn, KOut, VOut> = () => Processor<KIn, VIn, KOut, VOut>;
