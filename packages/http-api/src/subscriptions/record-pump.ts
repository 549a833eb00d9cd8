import { lagOf, type Position } from "@vitrine/core";
import { formatCursor, formatPosition, type Problem, type SubId } from "@vitrine/api";
import { toProblem } from "../errors/to-problem.ts";
import type { LogRecord, TailEvent, TailStart } from "@vitrine/kafka-client";
import { problemOf } from "@vitrine/operations";
import type { RecordDecoder } from "../schemas/decoded-records.ts";
import { isBusy, runAt, runSoon, TIMER_STEP_MS } from "../shared-tail/delivery-queue.ts";
import { LastResult } from "../shared-tail/last-result.ts";
import type { RecordsEvent } from "../shared-tail/state/partition-buffer.ts";
import { encodeOnce, SharedRecord } from "../shared-tail/state/shared-record.ts";
import type { Positions } from "../shared-tail/state/tail-state.ts";
import type { TailReader } from "../shared-tail/tail-reader.ts";
import type { RecordFilter } from "./record-filter.ts";
import { Sampler } from "./sampler.ts";
import { wireRecord } from "./wire-record.ts";

/** The credit window and the socket, which the pumps of a subscription share. */
export interface PumpWindow {
  /** Records that may be sent now; 0 while starved or paused. */
  room(): number;
  /** The remaining credit in characters. The last record sent may exceed it. */
  roomChars(): number;
  /** Sends `records` frames, and takes the records and the message's length off the window. */
  sendRecords(message: string, records: number, caughtUp: string | null): void;
  readonly socket: { send(text: string): void; roomBytes(): number };
}

/** The settings and callbacks of one pump. */
export interface PumpHost {
  readonly id: SubId;
  /** Null if the subscription has only one topic. */
  readonly topic: string | null;
  /** Null: records are batched only while the process is busy (TL15). */
  readonly maxWaitMs: number | null;
  readonly previewBytes: number;
  readonly filter: RecordFilter | null;
  /** Null if values are not decoded. */
  readonly decoder: RecordDecoder | null;
  /** Records per second in sample mode. */
  readonly maxRate: number | null;
  /** Called before a frame is sent, with the position at which to resume after it. */
  moved?(partition: number, next: Position): void;
  /** Called when the tail fails permanently. */
  failed(problem: Problem): void;
}

/** The size limit of one message, which bounds how far a socket can exceed its buffer limit. */
const MESSAGE_CHARS = 128 * 1024;

/** Indexes into a batch. */
interface Selection {
  readonly indexes: readonly number[];
  /** The first record that the sampler skipped, or Infinity. */
  readonly skippedAt: number;
  readonly until: number;
}

interface BuiltFrame {
  readonly frame: string | null;
  readonly records: number;
}

/** The minimum size of a record's JSON, excluding its value. */
const FRAMING_CHARS = 20;

/** A blocked socket is checked again after this long, because the process-wide limit has no notification. */
const BLOCKED_RETRY_MS = 100;
const QUIET_MS = 1_000;
const BUSY_WAIT_MS = 20;
/**
 * A fraction of `maxWaitMs`. With the full interval, a feed of exactly that period would never recover from one late
 * record.
 */
const INTERVAL_SHARE = 0.9;

/** Subscriptions with the same id get the same strings, so that the socket can reuse their bytes. */
const RECORD_LISTS = new LastResult<RecordsEvent, string>();
const RECORDS_FRAMES = new LastResult<RecordsEvent, string>();
const CURSORS = new LastResult<Positions, string>();
const CAUGHT_UP_FRAMES = new LastResult<Positions, string>();

/**
 * Delivers one topic's tail to a subscription. It takes a batch only when there is credit, trims it to the window, and
 * holds at most one batch. It runs in the delivery queue, and is synchronous unless records have schemas.
 */
export class RecordPump {
  readonly tail: TailReader;
  readonly #window: PumpWindow;
  readonly #host: PumpHost;
  readonly #sampler: Sampler | null;
  /** Every record is sent as it is stored. */
  readonly #isPlain: boolean;
  /** The fields at the start and end of each frame, and their concatenation as a cache key. */
  readonly #head: string;
  #gen = "";
  #variant: string;
  #held: TailEvent | null = null;
  #heldAt = 0;
  /** Records of the held batch whose schemas have been applied. */
  #decoded: Selection | null = null;
  #state: "new" | "ready" | "decoding" | "closed" = "new";
  #isDelayed = false;
  #lastSentMs = 0;
  /** Records are batched until then. */
  #dueMs = 0;

  constructor(tail: TailReader, window: PumpWindow, host: PumpHost) {
    this.tail = tail;
    this.#window = window;
    this.#host = host;
    this.#sampler = host.maxRate === null ? null : new Sampler(host.maxRate);
    this.#isPlain = host.maxRate === null && host.filter === null && host.previewBytes === Infinity;
    const topic = host.topic === null ? "" : `"topic":${JSON.stringify(host.topic)},`;
    this.#variant = this.#head = `"id":${JSON.stringify(host.id)},${topic}`;
    tail.onReady = () => this.wake();
  }

  start(): void {
    if (this.#state === "new") this.#state = "ready";
    this.wake();
  }

  /** Call when records or credit arrive, the subscription resumes, or the socket drains. */
  wake(): void {
    runSoon(this.tail.topicName, this.#run);
  }

  /** Later frames carry `gen`, the client's number for this seek. */
  seek(start: TailStart, gen: number | undefined): void {
    this.#gen = gen === undefined ? "" : `,"gen":${gen}`;
    this.#variant = this.#head + this.#gen;
    this.#dueMs = 0;
    this.#release();
    this.tail.seek(start);
    this.wake();
  }

  close(): void {
    this.#state = "closed";
    this.#release();
    this.tail.close();
  }

  readonly #run = (): void => {
    if (this.#state !== "ready" || this.#window.room() <= 0) return;
    const nowMs = performance.now();
    try {
      const roomBytes = this.#window.socket.roomBytes();
      if (roomBytes !== Infinity && !this.#nextRecordFits(roomBytes)) this.#delay(nowMs + BLOCKED_RETRY_MS);
      else if (nowMs < this.#dueMs - TIMER_STEP_MS) this.#delay(this.#dueMs);
      else this.#sendMessage(nowMs, roomBytes);
    } catch (error) {
      this.#fail(toProblem(error));
    }
  };

  #nextRecordFits(roomBytes: number): boolean {
    if (roomBytes === 0) return false;
    const event = this.#take();
    const record = event?.type === "records" ? event.records[this.#heldAt] : undefined;
    return record === undefined || this.#fits(record, roomBytes);
  }

  #fits({ key, value, headers }: LogRecord, roomBytes: number): boolean {
    const valueBytes = Math.min(value?.length ?? 0, this.#host.previewBytes);
    const ownBytes = (key?.length ?? 0) + valueBytes;
    return headers.reduce((sum, header) => sum + (header.value?.length ?? 0), ownBytes) <= roomBytes;
  }

  #delay(untilMs: number): void {
    if (this.#isDelayed) return;
    this.#isDelayed = true;
    runAt(untilMs, this.tail.topicName, () => {
      this.#isDelayed = false;
      this.#run();
    });
  }

  /** Sends the available batches as one message, and the `caught_up` that follows them in the same write. */
  #sendMessage(nowMs: number, roomBytes: number): void {
    const frames: string[] = [];
    const room = this.#window.room();
    const charsMax = Math.min(MESSAGE_CHARS, this.#window.roomChars(), roomBytes);
    let [records, chars] = [0, 0];
    let event = this.#take();
    for (; event?.type === "records" && records < room && chars < charsMax; event = this.#take()) {
      if (roomBytes !== Infinity && !this.#nextRecordFits(roomBytes)) break;
      const built = this.#nextFrame(event, room - records, charsMax - chars);
      if (built === null) break;
      if (built.frame !== null) frames.push(built.frame);
      records += built.records;
      chars += built.frame?.length ?? 0;
    }
    if (frames.length > 0) {
      const hasBacklog = event?.type === "records" || chars >= MESSAGE_CHARS / 2;
      const waitMs = this.#host.maxWaitMs ?? (isBusy(nowMs) ? BUSY_WAIT_MS : 0);
      // This limits the average rate, so a record that is only a little early is not delayed.
      this.#dueMs = hasBacklog ? 0 : Math.max(nowMs, this.#dueMs + waitMs * INTERVAL_SHARE);
      this.#lastSentMs = nowMs;
      const caughtUp = event?.type === "caught-up" ? this.#caughtUpFrame() : null;
      if (caughtUp !== null) {
        this.#release();
        event = this.#take();
      }
      this.#window.sendRecords(frames.length === 1 ? frames[0]! : `[${frames.join(",")}]`, records, caughtUp);
    }
    if (event === null || this.#state !== "ready") return;
    if (event.type !== "records") {
      this.#release();
      this.#sendOther(event);
    }
    this.wake();
  }

  #take(): TailEvent | null {
    return (this.#held ??= this.tail.poll());
  }

  #release(): void {
    this.#held = null;
    this.#heldAt = 0;
    this.#decoded = null;
  }

  /** null: the records are being decoded. */
  #nextFrame(event: RecordsEvent, room: number, chars: number): BuiltFrame | null {
    const { decoder } = this.#host;
    const { records } = event;
    if (decoder !== null && records.some((record) => decoder.mayDecode(record))) {
      const selection = this.#decoded;
      this.#decoded = null;
      if (selection !== null && selection.indexes.length <= room) return this.#buildFrame(event, selection, chars);
      void this.#decode(event, decoder);
      return null;
    }
    const isWhole = this.#isPlain && this.#heldAt === 0 && records.length <= room;
    const list = isWhole && records[0] instanceof SharedRecord ? RECORD_LISTS.of(event, "", wholeList) : null;
    if (list === null || list.length > chars) return this.#buildFrame(event, this.#select(event, room, chars), chars);
    this.#release();
    this.#host.moved?.(event.partition, event.next);
    const frame = RECORDS_FRAMES.of(event, this.#variant, () => this.#recordsFrame(event, list, event.next));
    return { frame, records: records.length };
  }

  /** Never rejects. */
  async #decode(event: RecordsEvent, decoder: RecordDecoder): Promise<void> {
    this.#state = "decoding";
    try {
      await decoder.learn(event.records, this.#host.filter === null ? [] : ["key"]);
      if (this.#held !== event) return;
      const selection = this.#select(event, this.#window.room(), Math.min(MESSAGE_CHARS, this.#window.roomChars()));
      // Only the selected records are decoded, so sampling a busy topic is cheap.
      await decoder.learn(selection.indexes.map((index) => event.records[index]!));
      if (this.#held === event) this.#decoded = selection;
    } catch (error) {
      this.#fail(toProblem(error));
    } finally {
      if (this.#state === "decoding") this.#state = "ready";
      this.wake();
    }
  }

  #fail(problem: Problem): void {
    if (this.#state === "closed") return;
    this.close();
    this.#host.failed(problem);
  }

  /** Selects the next records of the held batch that pass the filter and the sampler, within the credit. */
  #select({ records }: RecordsEvent, room: number, chars: number): Selection {
    const indexes: number[] = [];
    let [at, used, skippedAt] = [this.#heldAt, 0, Infinity];
    for (; at < records.length && indexes.length < room && used < chars; at++) {
      const record = records[at]!;
      if (this.#host.filter !== null && !this.#host.filter(record, this.#host.decoder?.keyJson(record) ?? null))
        continue;
      if (this.#sampler !== null && !this.#sampler.take(performance.now())) {
        skippedAt = Math.min(skippedAt, at);
        continue;
      }
      indexes.push(at);
      used += FRAMING_CHARS + Math.min(record.value?.length ?? 0, this.#host.previewBytes);
    }
    return { indexes, skippedAt, until: at };
  }

  /** Builds a frame from the selected records, up to `chars`, and advances within the held batch. */
  #buildFrame(event: RecordsEvent, selection: Selection, chars: number): BuiltFrame {
    const texts: string[] = [];
    const roomBytes = this.#window.socket.roomBytes();
    let [at, used] = [selection.until, 0];
    for (const index of selection.indexes) {
      const record = event.records[index]!;
      if (used >= chars || (roomBytes !== Infinity && !this.#fits(record, roomBytes))) {
        at = index;
        break;
      }
      const text = recordText(this.#host.decoder?.decode(record) ?? record, this.#host.previewBytes);
      texts.push(text);
      used += text.length;
    }
    const skippedFrom = selection.skippedAt < at ? event.records[selection.skippedAt]!.offset : -1;
    const done = at >= event.records.length;
    const next = done ? event.next : this.#positionAfter(event, at);
    if (skippedFrom >= 0) this.#sendSampledGap(event.partition, skippedFrom, next);
    this.#heldAt = at;
    if (done) this.#release();
    // If the filter removed all records, an empty frame occasionally advances the cursor, so that resuming does not
    // rescan them.
    if (texts.length === 0 && performance.now() - this.#lastSentMs < QUIET_MS) return { frame: null, records: 0 };
    this.#host.moved?.(event.partition, next);
    return { frame: this.#recordsFrame(event, texts.join(","), next), records: texts.length };
  }

  /**
   * Uses the epoch at the end of the batch. It is at least the record's own, so it cannot cause a false truncation
   * report.
   */
  #positionAfter(event: RecordsEvent, at: number): Position {
    return { offset: event.records[at]!.offset, epoch: event.next.epoch };
  }

  #recordsFrame(event: RecordsEvent, list: string, next: Position): string {
    const position = formatPosition(event.partition, next);
    const lag = lagOf(next.offset, { logStart: event.logStart, end: event.highWatermark });
    return `{"t":"records",${this.#head}"p":${event.partition},"r":[${list}],"next":"${position}","hw":${event.highWatermark},"lag":${lag}${this.#gen}}`;
  }

  #sendSampledGap(partition: number, from: number, next: Position): void {
    this.#window.socket.send(
      `{"t":"gap",${this.#head}"p":${partition},"from":${from},"to":${next.offset},"reason":"sampled","next":"${formatPosition(partition, next)}"${this.#gen}}`,
    );
  }

  #sendOther(event: Exclude<TailEvent, RecordsEvent>): void {
    switch (event.type) {
      case "gap": {
        const { partition, from, to, reason } = event;
        const next = formatPosition(partition, event.next);
        const topicId = reason === "topic_recreated" ? `,"topic_id":"${this.tail.topicId}"` : "";
        this.#host.moved?.(partition, event.next);
        this.#window.socket.send(
          `{"t":"gap",${this.#head}"p":${partition},"from":${from},"to":${to},"reason":"${reason}","next":"${next}"${topicId}${this.#gen}}`,
        );
        return;
      }
      case "caught-up":
        return this.#window.socket.send(this.#caughtUpFrame());
      case "error":
        this.#fail(problemOf(event.failure));
    }
  }

  #caughtUpFrame(): string {
    return CAUGHT_UP_FRAMES.of(
      this.tail.positions(),
      this.#variant,
      (positions) => `{"t":"caught_up",${this.#head}"next":"${CURSORS.of(positions, "", formatCursor)}"${this.#gen}}`,
    );
  }
}

function recordText(record: LogRecord, previewBytes: number): string {
  const variant = (record.value?.length ?? 0) <= previewBytes ? "auto" : `preview ${previewBytes}`;
  return encodeOnce(record, variant, () => wireRecord(record, previewBytes));
}

function wholeList({ records }: RecordsEvent): string {
  return records.map((record) => recordText(record, Infinity)).join(",");
}
