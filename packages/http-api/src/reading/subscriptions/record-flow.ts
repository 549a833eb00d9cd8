/** What record and group subscriptions share: one credit window over a pump for each topic, and how they end. */
import type { CreditFrame, Problem, SubGroupFrame, SubId, SubRecordsFrame } from "@vitrine/api";
import type { TailStart } from "@vitrine/kafka-client";
import { ProgressWatch } from "../availability/progress-watch.ts";
import { type AvailabilityListener, watchAvailability } from "../availability/watch-availability.ts";
import type { RequestContext } from "../../options.ts";
import { type OpenedReader, type ReaderOptions, TailReader } from "../shared-tail/tail-reader.ts";
import type { PumpWindow, RecordPump } from "./record-pump.ts";

/** The socket as a record subscription sees it. */
export interface RecordSocket {
  send(text: string): void;
  /** Sends two messages with one write. */
  sendBoth(first: string, second: string): void;
  /** The limit on the next message. 0: too much data is buffered in this socket, or in all sockets together. */
  roomBytes(): number;
  /** The subscription ended with an error. */
  ended(id: SubId, problem: Problem): void;
}

const DEFAULT_CREDIT = { records: 500, bytes: 1_048_576 };
/** Small, because each subscription may hold one fetch per leader while it is starved. */
const FETCH_BYTES = 256 * 1024;
/** Records that arrive during `max_wait_ms` then join the waiting message, instead of waiting for the next one too. */
const PACED_PREFETCH_BYTES = 16 * 1024;

export abstract class RecordFlow<Frame extends SubRecordsFrame | SubGroupFrame = SubRecordsFrame | SubGroupFrame>
  implements PumpWindow, AvailabilityListener
{
  readonly id: SubId;
  readonly frame: Frame;
  readonly socket: RecordSocket;
  readonly context: RequestContext;
  /** By topic. */
  readonly pumps = new Map<string, RecordPump>();
  /** The remaining credit. With `auto` it is unlimited, and only socket backpressure applies. */
  readonly #credit: { records: number; bytes: number };
  #stopWatches: (() => void)[] = [];
  /** By topic, if the subscription has `progress`. */
  #progress: Map<string, ProgressWatch> | undefined;
  isPaused = false;
  isClosed = false;

  constructor(frame: Frame, socket: RecordSocket, context: RequestContext) {
    const { id, credit = DEFAULT_CREDIT } = frame;
    this.id = id;
    this.frame = frame;
    this.socket = socket;
    this.context = context;
    this.#credit = credit === "auto" ? { records: Infinity, bytes: Infinity } : { ...credit };
  }

  abstract readsPartition(topic: string, partition: number): boolean;

  watchAvailability(): void {
    this.#stopWatches = this.frame.topics.map((topic) => watchAvailability(this.context, topic, this));
    // The first report may have closed the socket.
    if (this.isClosed) for (const stop of this.#stopWatches) stop();
  }

  /** Call it once `subbed` is sent. */
  watchProgress(): void {
    if (this.frame.progress !== true) return;
    this.#progress = new Map(
      Array.from(new Set(this.frame.topics), (topic) => [topic, new ProgressWatch(this, topic)]),
    );
    if (this.isClosed) for (const watch of this.#progress.values()) watch.stop();
  }

  caughtUp(topic: string): void {
    this.#progress?.get(topic)?.onCaughtUp();
  }

  readerOf(topic: string): TailReader | undefined {
    return this.pumps.get(topic)?.tail;
  }

  onAvailability(topic: string, unavailable: readonly number[]): void {
    this.socket.send(JSON.stringify({ t: "availability", id: this.id, topic, unavailable }));
  }

  credit({ records = 0, bytes = 0 }: CreditFrame): void {
    this.#credit.records += records;
    this.#credit.bytes += bytes;
    this.wake();
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    this.wake();
  }

  wake(): void {
    for (const pump of this.pumps.values()) pump.tail.notify();
  }

  room(): number {
    return this.isPaused || this.#credit.bytes <= 0 ? 0 : this.#credit.records;
  }

  roomChars(): number {
    return this.#credit.bytes;
  }

  sendRecords(message: string, records: number, caughtUp: string | null): void {
    this.#credit.records -= records;
    this.#credit.bytes -= message.length;
    if (caughtUp === null) this.socket.send(message);
    else this.socket.sendBoth(message, caughtUp);
  }

  openTail(options: Omit<ReaderOptions, "isolation">, start: TailStart): Promise<OpenedReader> {
    const isolation = this.frame.isolation ?? "committed";
    const isGroupMember = "group" in this.frame;
    const sizes = { fetchBytes: FETCH_BYTES, ...(this.frame.max_wait_ms && { prefetchBytes: PACED_PREFETCH_BYTES }) };
    return TailReader.open(this.context, { isolation, isGroupMember, ...sizes, ...options }, start);
  }

  close(): void {
    this.isClosed = true;
    for (const stop of this.#stopWatches) stop();
    for (const watch of this.#progress?.values() ?? []) watch.stop();
    for (const { tail } of this.pumps.values()) tail.close();
  }

  /** A group member also leaves, so that another member can take over its partitions. */
  fail(problem: Problem): void {
    if (this.isClosed) return;
    this.close();
    this.socket.ended(this.id, problem);
  }
}
