/** What the queue routes need from a cluster. Vitrine's brokers and Apache Kafka provide it in different ways. */
import type { Acknowledgement, AcknowledgementResult, OpenJob, QueuePartition, QueueWorker } from "@vitrine/api";
import type { Uuid } from "@vitrine/core";
import type { StoredRecord } from "@vitrine/protocol";

/** A share group, and the topics for which it has offsets. */
export interface QueueTarget {
  readonly queue: string;
  readonly topics: readonly { readonly name: string; readonly id: Uuid }[];
}

export interface ReceiveOptions {
  readonly max: number;
  readonly waitMs: number;
  /** null: the queue's lock duration. */
  readonly lockMs: number | null;
  readonly worker: string;
  /** The jobs that a concurrent worker is running, if it can run a job alone (QW1). */
  readonly running?: number | undefined;
  /** Ends the wait. Jobs acquired after that are returned to the queue. */
  readonly signal: AbortSignal;
}

export interface ReceivedJob {
  readonly receipt: string;
  readonly topic: string;
  readonly partition: number;
  readonly record: StoredRecord;
  readonly deliveryCount: number;
  readonly lockMs: number;
  /** The worker must run no other job beside it (QW1). */
  readonly isAlone?: boolean;
  /** Its delivery counts only once it is confirmed (SP25). A 0.6.0 broker grants ordinary locks instead. */
  readonly isReserved?: boolean;
}

/** Jobs that are locked for a worker before it requests them (QW4). */
export interface Reservation {
  readonly jobs: readonly ReceivedJob[];
  /** These of its jobs go to the worker. */
  deliver(jobs: readonly ReceivedJob[]): void;
  /** Returns the other jobs to the queue. */
  end(unused: readonly ReceivedJob[]): void;
}

/** Bound to one caller. A failure of the whole call is thrown as a problem. */
export interface QueueBackend {
  /** Whether it has state without which its receipts would be invalid. */
  readonly hasSessions?: boolean;
  receive(target: QueueTarget, options: ReceiveOptions): Promise<readonly ReceivedJob[]>;
  /** Follows a receive, and does not wait for jobs. Null if there are none. Absent if an expiry would always count. */
  reserve?(queue: string, options: ReceiveOptions): Promise<Reservation | null>;
  /** One result for each acknowledgement, in order. */
  acknowledge(queue: string, acknowledgements: readonly Acknowledgement[]): Promise<readonly AcknowledgementResult[]>;
  /** Releases jobs that never reached a worker, without counting the delivery if the cluster allows that. */
  returnJobs(queue: string, receipts: readonly string[]): Promise<void>;
  /** Includes the share consumers that hold jobs, by member id. Absent if the cluster does not know the workers. */
  workers?(target: QueueTarget): Promise<readonly QueueWorker[]>;
  partitions(target: QueueTarget): Promise<readonly QueuePartition[]>;
  openJobs(target: QueueTarget, state: OpenJob["state"], max: number): Promise<readonly OpenJob[]>;
  close(): Promise<void>;
}
