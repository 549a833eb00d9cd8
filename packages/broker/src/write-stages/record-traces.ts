/**
 * Traces one record on request (W4 to W6): from its produce request through the leader's disk and each follower to the
 * response, then to the consumers that fetch it and the groups that commit it. With no trace active, the only cost is a
 * check of an empty set.
 */
import type { NodeId } from "@vitrine/core";
import type { CommitSpan } from "@vitrine/storage/log";
import type { Partition } from "@vitrine/replication";

/** A stage that the record has reached. Times are monotonic. */
export type RecordMark =
  /** The complete request arrived. */
  | { readonly stage: "received"; readonly atMs: number }
  /** It is in the leader's log. */
  | { readonly stage: "appended"; readonly atMs: number }
  /** It was sent to a follower. */
  | { readonly stage: "sent"; readonly atMs: number; readonly broker: NodeId }
  /** It is on a broker's disk. For a follower, this is the time of its report. */
  | { readonly stage: "stored"; readonly atMs: number; readonly broker: NodeId }
  /** The high watermark has passed it. */
  | { readonly stage: "readable"; readonly atMs: number }
  | { readonly stage: "answered"; readonly atMs: number }
  | ({ readonly stage: "delivered"; readonly atMs: number } & Reader)
  /** A group that this broker coordinates has committed an offset past it. */
  | { readonly stage: "committed"; readonly atMs: number; readonly group: string; readonly clientId: string | null }
  /** Leadership moved, so this broker cannot trace the record further. */
  | { readonly stage: "lost"; readonly atMs: number };

export type RecordListener = (mark: RecordMark) => void;

/** The client that fetched a record. Fetch requests do not name a group. */
export interface Reader {
  readonly clientId: string | null;
  readonly remote: string;
}

interface Trace {
  readonly partition: Partition;
  /** The traced record's offset: the log end offset when the trace started. */
  readonly offset: number;
  readonly listener: RecordListener;
  readonly sentTo: Set<NodeId>;
  readonly storedBy: Set<NodeId>;
  readonly readers: Set<string>;
  /** The record's produce request; null until the record is appended. */
  request: object | null;
  isReadable: boolean;
}

interface CommitWatch {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly groups: Set<string>;
  readonly listener: RecordListener;
}

/** The limits on concurrent traces and watches, and on the readers or groups that each reports. */
const TRACES_MAX = 16;
const REPORTED_MAX = 100;

export class RecordTraces {
  readonly #nowMs: () => number;
  readonly #traces = new Set<Trace>();
  readonly #watches = new Set<CommitWatch>();

  /** `nowMs` is a monotonic clock that also advances within a turn. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get isTracing(): boolean {
    return this.#traces.size > 0;
  }

  /** Whether no commits are being watched. */
  get isIdle(): boolean {
    return this.#watches.size === 0;
  }

  /** Traces the next record of a partition that this broker leads. Returns null at the trace limit. */
  follow(
    partition: Partition,
    listener: RecordListener,
  ): { readonly offset: number; readonly stop: () => void } | null {
    if (this.#traces.size >= TRACES_MAX) return null;
    const offset = partition.log.logEndOffset;
    const sets = { sentTo: new Set<NodeId>(), storedBy: new Set<NodeId>(), readers: new Set<string>() };
    const trace: Trace = { partition, offset, listener, ...sets, request: null, isReadable: false };
    this.#traces.add(trace);
    return { offset, stop: () => this.#traces.delete(trace) };
  }

  /** Reports each group once when it commits past the offset. Returns null at the watch limit. */
  watchCommits(at: Pick<CommitWatch, "topic" | "partition" | "offset">, listener: RecordListener): (() => void) | null {
    if (this.#watches.size >= TRACES_MAX) return null;
    const watch = { ...at, groups: new Set<string>(), listener };
    this.#watches.add(watch);
    return () => this.#watches.delete(watch);
  }

  appended(
    partition: Partition,
    { endOffset, receivedMs, request }: { endOffset: number; receivedMs: number | null; request: object },
  ): void {
    for (const trace of this.#traces) {
      if (trace.partition !== partition || trace.request !== null || endOffset <= trace.offset) continue;
      trace.request = request;
      const atMs = this.#nowMs();
      trace.listener({ stage: "received", atMs: receivedMs ?? atMs });
      trace.listener({ stage: "appended", atMs });
    }
  }

  /** Called after a disk commit. */
  stored(span: CommitSpan | undefined): void {
    for (const trace of this.#traces)
      if (trace.request !== null && trace.partition.log.durableEndOffset > trace.offset)
        this.#storedBy(trace, trace.partition.localId, span?.endedMs ?? this.#nowMs());
  }

  /** Called when the records below an offset are sent to a follower. */
  sent(partition: Partition, broker: NodeId, belowOffset: number): void {
    for (const trace of this.#traces) {
      if (trace.partition !== partition || belowOffset <= trace.offset || trace.sentTo.has(broker)) continue;
      trace.sentTo.add(broker);
      trace.listener({ stage: "sent", atMs: this.#nowMs(), broker });
    }
  }

  /** Called when a follower reports its durable end offset. */
  reported(partition: Partition, broker: NodeId, durableEndOffset: number): void {
    for (const trace of this.#traces)
      if (trace.partition === partition && durableEndOffset > trace.offset)
        this.#storedBy(trace, broker, this.#nowMs());
  }

  /** Called when any partition changes, to check leadership and high watermarks. */
  touched(): void {
    for (const trace of this.#traces) {
      const { partition, offset } = trace;
      if (!partition.isLeader) {
        this.#traces.delete(trace);
        trace.listener({ stage: "lost", atMs: this.#nowMs() });
      } else if (trace.request !== null && !trace.isReadable && partition.log.highWatermark > offset) {
        trace.isReadable = true;
        trace.listener({ stage: "readable", atMs: this.#nowMs() });
      }
    }
  }

  responded(request: object): void {
    for (const trace of this.#traces)
      if (trace.request === request) trace.listener({ stage: "answered", atMs: this.#nowMs() });
  }

  /** Called when records are sent to a consumer. */
  delivered(
    partition: Partition,
    { fromOffset, belowOffset }: { readonly fromOffset: number; readonly belowOffset: number },
    reader: Reader,
  ): void {
    for (const trace of this.#traces) {
      if (trace.partition !== partition || trace.offset < fromOffset || trace.offset >= belowOffset) continue;
      const name = `${reader.clientId} ${reader.remote}`;
      if (trace.readers.has(name) || trace.readers.size >= REPORTED_MAX) continue;
      trace.readers.add(name);
      trace.listener({ stage: "delivered", atMs: this.#nowMs(), ...reader });
    }
  }

  /** Called when a group commits an offset, which is the next one that it will read. */
  committed(
    at: { readonly topic: string; readonly partition: number; readonly offset: number },
    by: { readonly group: string; readonly clientId: string | null },
  ): void {
    for (const { topic, partition, offset, groups, listener } of this.#watches) {
      if (topic !== at.topic || partition !== at.partition || at.offset <= offset) continue;
      if (groups.has(by.group) || groups.size >= REPORTED_MAX) continue;
      groups.add(by.group);
      listener({ stage: "committed", atMs: this.#nowMs(), ...by });
    }
  }

  #storedBy({ storedBy, listener }: Trace, broker: NodeId, atMs: number): void {
    if (storedBy.has(broker)) return;
    storedBy.add(broker);
    listener({ stage: "stored", atMs, broker });
  }
}
