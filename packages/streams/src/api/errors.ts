/** The errors of a topology, and what an application may do about a bad record. */
import type { RecordMetadata, StreamRecord } from "./record.ts";

/** An error that no exception handler may skip, because it is not the fault of one record. */
export class StreamsError extends Error {
  override name = "StreamsError";
}

/** The topology or its configuration is invalid. */
export class TopologyError extends StreamsError {
  override name = "TopologyError";
}

/** A dependency, such as the Schema Registry, is unavailable. The task is retried from its last commit. */
export class RetriableError extends StreamsError {
  override name = "RetriableError";
}

export type RecordErrorStage = "deserialization" | "processing" | "production";

/** One record could not be deserialized, processed or produced. `cause` is the original error. */
export class RecordError extends StreamsError {
  override name = "RecordError";
  readonly stage: RecordErrorStage;
  readonly operator: string;
  readonly taskId: string;
  /** The topic of the input record. Null for a record that a punctuator created. */
  readonly topic: string | null;
  readonly partition: number | null;
  readonly offset: number | null;

  constructor(stage: RecordErrorStage, operator: string, taskId: string, at: RecordMetadata | null, cause: unknown) {
    const input = at === null ? "a punctuation" : `topic ${at.topic}, partition ${at.partition}, offset ${at.offset}`;
    const reason = cause instanceof Error ? cause.message : String(cause);
    super(`${stage} failed in operator ${operator} (task ${taskId}) for ${input}: ${reason}`, { cause });
    this.stage = stage;
    this.operator = operator;
    this.taskId = taskId;
    this.topic = at?.topic ?? null;
    this.partition = at?.partition ?? null;
    this.offset = at?.offset ?? null;
  }
}

export type ErrorAction = "fail" | "skip" | "dead-letter";

export type ExceptionHandler = ErrorAction | ((error: RecordError) => ErrorAction);

/** The settings that affect results, which `KafkaStreams` and `TopologyTestDriver` share. */
export interface ProcessingConfig {
  /** Each handler defaults to "fail". */
  readonly deserializationExceptionHandler?: ExceptionHandler;
  readonly processingExceptionHandler?: ExceptionHandler;
  readonly productionExceptionHandler?: ExceptionHandler;
  /** Default: `APPLICATION_ID-dlq`. */
  readonly deadLetterQueueTopic?: string;
  /** The record caches of all stores together. With 0, every update is emitted. Default: 10 MiB. */
  readonly statestoreCacheMaxBytes?: number;
  /** How long a task waits for an input that has no lag before it processes the others; -1 never waits. Default: 0. */
  readonly maxTaskIdleMs?: number;
  /** After this long without input, a task's stream time follows the wall clock, so windows close. Default: never. */
  readonly idleTimeoutMs?: number;
  /** How far records can advance event time beyond the wall clock. Default: 0, and no limit in the test driver. */
  readonly maxTimestampAheadMs?: number;
  /**
   * With "records", an operator's time advances only with the records that it accepts, as in Java, and it does not wait
   * for results that earlier operators hold. Default: "sources".
   */
  readonly timeFollows?: "sources" | "records";
  /** Gets a copy of each record that an operator drops as late. Default: none. */
  readonly lateRecordTopic?: string;
  /** Replaces the key and value of that copy. Bytes are written as they are, and other values as JSON. */
  readonly lateRecordMapper?: (
    record: StreamRecord<unknown, unknown>,
    operator: string,
  ) => { readonly key: unknown; readonly value: unknown };
}
