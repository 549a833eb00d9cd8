/**
 * Sends one topic's records to one subscription of a page, as JSON frames such as
 *
 *     {"t":"records","id":1,"p":0,"r":[{"o":41,...}],...}
 *
 * The records come from a `TailReader`, which hides whether they are from the buffer that all caught-up readers of the
 * topic share, or from a consumer of its own. The reader calls `deliver` when it has an event. The pump *peeks* at the
 * event, and *takes* only as much of it as it has sent, so whatever cannot be sent yet stays in the reader.
 *
 * Three limits keep a slow page from filling the server's memory, or its own:
 *
 * - Credit: the page grants a number of records and characters, and renews it as its handler finishes them.
 * - The socket's buffer: nothing is sent while the network has not taken the earlier frames.
 * - Time: while the process is busy, records wait up to 20 ms, so that several share a message.
 *
 * Each frame has the position at which to resume after it. The server therefore stores nothing for a page that
 * reconnects. Records that the page will not get, other than those that its filter excludes, are reported as a `gap`.
 *
 * A thousand pages often wait for the same record. Frames are therefore assembled from strings, and `LastResult` gives
 * the string that was built for one page to the next.
 */
import type { Position } from "@vitrine/core";
import {
  formatCursor,
  type Problem,
  problemOf,
  serdesOf,
  type SubGroupFrame,
  type SubRecordsFrame,
} from "@vitrine/api";
import type { LogRecord, TailEvent, TailStart } from "@vitrine/kafka-client";
import type { RequestContext } from "../../options.ts";
import { outputFor, putWireRecord, withVersion } from "../records/record-json.ts";
import { type Gap, gapFields, progressFields } from "../reader/event-fields.ts";
import { positionBefore, type Positions, type RecordsEvent } from "../reader/reader-state.ts";
import { decoderFor, type RecordDecoder } from "../../schemas/decoded-records.ts";
import { isBusy, runAt, TIMER_STEP_MS } from "../shared-tail/delivery-queue.ts";
import { LastResult } from "../shared-tail/last-result.ts";
import { encodeOnce, isShared, SharedRecord } from "../shared-tail/state/shared-record.ts";
import type { TailReader, Transport } from "../shared-tail/tail-reader.ts";
import { type RecordFilter, recordFilter, type StoredFilter } from "./record-filter.ts";
import { Sampler } from "./sampler.ts";
import { wireRecord } from "./wire-record.ts";

/** The subscription: the settings, credit window and socket that its pumps share. */
export interface PumpWindow {
  readonly frame: SubRecordsFrame | SubGroupFrame;
  readonly context: RequestContext;
  /** Records that may be sent now; 0 while starved or paused. */
  room(): number;
  /** The remaining credit in characters. The last record sent may exceed it. */
  roomChars(): number;
  /** Sends `records` frames, and takes the records and the message's length off the window. */
  sendRecords(message: string, records: number, caughtUp: string | null): void;
  readonly socket: { send(text: string): void; roomBytes(): number };
  /** Called before a frame is sent, with the position at which to resume after it. */
  moved?(tail: TailReader, partition: number, next: Position): void;
  /** Called after a `caught_up` frame was sent. */
  caughtUp?(topic: string): void;
  /** Called when the tail fails permanently. */
  fail(problem: Problem): void;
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
const VERSIONED_LISTS = new LastResult<RecordsEvent, string>();
const RECORDS_FRAMES = new LastResult<RecordsEvent, string>();
const CURSORS = new LastResult<Positions, string>();
const CAUGHT_UP_FRAMES = new LastResult<Positions, string>();

/** Turns one topic's events into frames, within the subscription's credit. It is synchronous without schemas. */
export class RecordPump implements Transport {
  readonly tail: TailReader;
  readonly #window: PumpWindow;
  readonly #sampler: Sampler | null;
  readonly #filter: RecordFilter | null;
  readonly #decoder: RecordDecoder;
  readonly #previewBytes: number;
  readonly #hasVersions: boolean;
  /** Null: records are batched only while the process is busy (TL15). */
  readonly #maxWaitMs: number | null;
  /** The fields at the start and end of each frame, and the cache key of such frames. */
  readonly #head: string;
  #gen = "";
  #variant: string;
  /** Records of the held batch whose schemas have been applied. */
  #decoded: Selection | null = null;
  /** Whether the held batch may have schemas. A large batch is not searched again for each of its frames. */
  #mayDecode = true;
  #isDelayed = false;
  #lastSentMs = 0;
  /** Records are batched until then. */
  #dueMs = 0;

  constructor(tail: TailReader, window: PumpWindow, filter?: StoredFilter) {
    this.tail = tail;
    this.#window = window;
    const { mode, max_rate: maxRate }: Pick<SubRecordsFrame, "id" | "mode" | "max_rate"> = window.frame;
    this.#sampler = mode === "sample" ? new Sampler(maxRate!) : null;
    const { preview = Infinity, value_format: format = "auto", serdes } = window.frame;
    const topic = tail.topicName;
    this.#filter = recordFilter(filter);
    this.#decoder = decoderFor(window.context, topic, format, serdesOf(serdes))!;
    this.#previewBytes = preview;
    this.#maxWaitMs = window.frame.max_wait_ms ?? null;
    this.#hasVersions = window.frame.versions === true;
    this.#head = frameHead(window.frame, topic);
    this.#variant = `${this.#head}${this.#hasVersions}${"group" in window.frame}`;
  }

  /** Later frames carry `gen`, the client's number for this seek. */
  seek(start: TailStart, gen: number): void {
    this.#gen = `,"gen":${gen}`;
    this.#variant = `${this.#head}${this.#hasVersions}${this.#gen}`;
    this.#dueMs = 0;
    this.#decoded = null;
    this.tail.seek(start);
  }

  /** Sends one message if the limits allow it. Otherwise new credit or a timer causes another call. */
  deliver(): void {
    if (this.#window.room() <= 0) return;
    const nowMs = performance.now();
    const roomBytes = this.#window.socket.roomBytes();
    if (!this.#nextRecordFits(roomBytes)) this.#delay(nowMs + BLOCKED_RETRY_MS);
    else if (nowMs < this.#dueMs - TIMER_STEP_MS) this.#delay(this.#dueMs);
    else this.#sendMessage(nowMs, roomBytes);
  }

  ended(problem: Problem | null): void {
    if (problem !== null) this.#window.fail(problem);
  }

  #nextRecordFits(roomBytes: number): boolean {
    if (roomBytes === 0 || roomBytes === Infinity) return roomBytes > 0;
    const event = this.tail.peek();
    const record = event?.type === "records" ? event.records[this.tail.taken] : undefined;
    return record === undefined || this.#fits(record, roomBytes);
  }

  #fits({ key, value, headers }: LogRecord, roomBytes: number): boolean {
    if (roomBytes === Infinity) return true;
    const valueBytes = Math.min(value?.length ?? 0, this.#previewBytes);
    const ownBytes = (key?.length ?? 0) + valueBytes;
    return headers.reduce((sum, header) => sum + (header.value?.length ?? 0), ownBytes) <= roomBytes;
  }

  #delay(untilMs: number): void {
    if (this.#isDelayed) return;
    this.#isDelayed = true;
    runAt(untilMs, this.tail.topicName, () => {
      this.#isDelayed = false;
      this.tail.notify();
    });
  }

  /** Sends the available batches as one message, and the `caught_up` that follows them in the same write. */
  #sendMessage(nowMs: number, roomBytes: number): void {
    const frames: string[] = [];
    const room = this.#window.room();
    const charsMax = Math.min(MESSAGE_CHARS, this.#window.roomChars(), roomBytes);
    let [records, chars] = [0, 0];
    let event = this.tail.peek();
    for (; event?.type === "records" && records < room && chars < charsMax; event = this.tail.peek()) {
      if (!this.#nextRecordFits(roomBytes)) break;
      const built = this.#nextFrame(event, room - records, charsMax - chars);
      if (built === null) break;
      if (built.frame !== null) frames.push(built.frame);
      records += built.records;
      chars += built.frame?.length ?? 0;
      // A limit cut the batch. Outside ASCII a few characters remain, which are not worth another frame.
      if (built.frame !== null && this.tail.taken > 0) break;
    }
    if (frames.length > 0) {
      const hasBacklog = event?.type === "records" || chars >= MESSAGE_CHARS / 2;
      const waitMs = this.#maxWaitMs ?? (isBusy(nowMs) ? BUSY_WAIT_MS : 0);
      // This limits the average rate, so a record that is only a little early is not delayed.
      this.#dueMs = hasBacklog ? 0 : Math.max(nowMs, this.#dueMs + waitMs * INTERVAL_SHARE);
      this.#lastSentMs = nowMs;
      const caughtUp = event?.type === "caught-up" ? this.#takeCaughtUp() : null;
      this.#window.sendRecords(frames.length === 1 ? frames[0]! : `[${frames.join(",")}]`, records, caughtUp);
      if (caughtUp !== null) this.#window.caughtUp?.(this.tail.topicName);
      // Sending may have closed the socket, and with it the reader.
      event &&= this.tail.peek();
    }
    if (event === null) return;
    if (event.type !== "records") this.#sendOther(event);
    this.tail.notify();
  }

  /**
   * Builds the next frame from a batch, in one of three ways. Records with schemas are decoded first, which is
   * asynchronous, so this returns null and is called again. A whole batch for a subscription without options reuses the
   * frame of other subscriptions. Anything else is selected and encoded record by record.
   */
  #nextFrame(event: RecordsEvent, room: number, chars: number): BuiltFrame | null {
    const { records } = event;
    const selection = this.#decoded;
    this.#decoded = null;
    if (selection !== null && selection.indexes.length <= room) return this.#buildFrame(event, selection, chars);
    if (this.tail.taken === 0 || this.#mayDecode) this.#mayDecode = this.#decoder.mayDecodeAny(records);
    if (this.#mayDecode) {
      this.tail.pauseFor(this.#decode(event));
      return null;
    }
    const isPlain = this.#sampler === null && this.#filter === null && this.#previewBytes === Infinity;
    const isWhole = isPlain && this.tail.taken === 0 && records.length <= room;
    const list = isWhole && records[0] instanceof SharedRecord ? this.#wholeList(event) : null;
    if (list === null || list.length > chars) return this.#buildFrame(event, this.#select(event, room, chars), chars);
    this.tail.take();
    this.#window.moved?.(this.tail, event.partition, event.next);
    const frame = RECORDS_FRAMES.of(event, this.#variant, () => this.#recordsFrame(event, list, event.next));
    return { frame, records: records.length };
  }

  /** A seek may discard the batch in the meantime. */
  async #decode(event: RecordsEvent): Promise<void> {
    const selection = this.#select(event, this.#window.room(), Math.min(MESSAGE_CHARS, this.#window.roomChars()));
    // Only the selected records are decoded, so sampling a busy topic is cheap.
    await this.#decoder.learn(selection.indexes.map((index) => event.records[index]!));
    if (this.tail.peek() === event) this.#decoded = selection;
  }

  /** Selects the next records of the held batch that pass the filter and the sampler, within the credit. */
  #select({ records }: RecordsEvent, room: number, chars: number): Selection {
    const indexes: number[] = [];
    let [at, used, skippedAt] = [this.tail.taken, 0, Infinity];
    for (; at < records.length && indexes.length < room && used < chars; at++) {
      const record = records[at]!;
      if (this.#filter !== null && !this.#filter(record)) continue;
      if (this.#sampler !== null && !this.#sampler.take(performance.now())) {
        skippedAt = Math.min(skippedAt, at);
        continue;
      }
      indexes.push(at);
      used += FRAMING_CHARS + Math.min(record.value?.length ?? 0, this.#previewBytes);
    }
    return { indexes, skippedAt, until: at };
  }

  /** Builds a frame from the selected records, up to `chars`, and advances within the held batch. */
  #buildFrame(event: RecordsEvent, selection: Selection, chars: number): BuiltFrame {
    const { text, count } = this.#recordList(event, selection, chars);
    const at = selection.indexes[count] ?? selection.until;
    this.tail.take(at);
    const next = positionBefore(event, at);
    if (selection.skippedAt < at) {
      const from = event.records[selection.skippedAt]!.offset;
      this.#sendGap({ partition: event.partition, from, to: next.offset, reason: "sampled", next });
    }
    // If the filter removed all records, an empty frame occasionally advances the cursor, so that resuming does not
    // rescan them.
    if (count === 0 && performance.now() - this.#lastSentMs < QUIET_MS) return { frame: null, records: 0 };
    this.#window.moved?.(this.tail, event.partition, next);
    return { frame: this.#recordsFrame(event, text, next), records: count };
  }

  /** The JSON of the first selected records. Those that no other reader shares are written without a string each. */
  #recordList(event: RecordsEvent, { indexes }: Selection, chars: number) {
    const records = indexes.map((index) => event.records[index]!);
    const roomBytes = this.#window.socket.roomBytes();
    const bytes = isShared(records) || this.#previewBytes !== Infinity ? null : outputFor(records);
    const texts: string[] = [];
    let [count, used] = [0, 0];
    for (; count < records.length && used < chars && this.#fits(records[count]!, roomBytes); count++) {
      const record = this.#decoder.decode(records[count]!);
      if (bytes === null) {
        texts.push(this.#recordText(record, event));
        used += texts.at(-1)!.length;
      } else {
        if (count > 0) bytes.text(",");
        putWireRecord(bytes, this.#versioned(record, event), { format: "auto" });
        used = bytes.length - count;
      }
    }
    return { text: bytes?.toString() ?? texts.join(","), count };
  }

  #versioned(record: LogRecord, { partition }: RecordsEvent) {
    return this.#hasVersions ? withVersion(record, this.tail.topicId, partition) : record;
  }

  #recordText(record: LogRecord, event: RecordsEvent): string {
    const previewBytes = this.#previewBytes;
    const variant = (record.value?.length ?? 0) <= previewBytes ? "auto" : `preview ${previewBytes}`;
    const encode = () => wireRecord(this.#versioned(record, event), previewBytes);
    return encodeOnce(record, this.#hasVersions ? `${variant} version` : variant, encode);
  }

  #wholeList(event: RecordsEvent): string {
    const lists = this.#hasVersions ? VERSIONED_LISTS : RECORD_LISTS;
    return lists.of(event, "", () => event.records.map((record) => this.#recordText(record, event)).join(","));
  }

  #recordsFrame(event: RecordsEvent, list: string, next: Position): string {
    const logStart = event.logStart > 0 ? `,"log_start":${event.logStart}` : "";
    return `{"t":"records",${this.#head}"p":${event.partition},"r":[${list}],${progressFields(event, this.#withTopic(next))}${logStart}${this.#gen}}`;
  }

  #sendGap(gap: Gap): void {
    const fields = gapFields({ ...gap, next: this.#withTopic(gap.next) }, this.tail.topicId);
    this.#window.socket.send(`{"t":"gap",${this.#head}${fields}${this.#gen}}`);
  }

  /**
   * The id for `next`. Without it, a client that resumes there would skip the first records of a recreated topic. A
   * group member resumes at its committed offsets instead.
   */
  #cursorTopicId(): string {
    return "group" in this.#window.frame ? "" : this.tail.topicId;
  }

  #withTopic(next: Position): Position {
    return { topic: this.#cursorTopicId(), ...next };
  }

  #sendOther(event: Exclude<TailEvent, RecordsEvent>): void {
    if (event.type === "caught-up") {
      this.#window.socket.send(this.#takeCaughtUp());
      return this.#window.caughtUp?.(this.tail.topicName);
    }
    this.tail.take();
    if (event.type === "error") return this.#window.fail(problemOf(event.failure));
    this.#window.moved?.(this.tail, event.partition, event.next);
    this.#sendGap(event);
  }

  #takeCaughtUp(): string {
    this.tail.take();
    const topicId = this.#cursorTopicId();
    const cursorOf = (positions: Positions) => CURSORS.of(positions, topicId, () => formatCursor(positions, topicId));
    return CAUGHT_UP_FRAMES.of(
      this.tail.positions(),
      this.#variant,
      (positions) => `{"t":"caught_up",${this.#head}"next":"${cursorOf(positions)}"${this.#gen}}`,
    );
  }
}

/** The fields with which a frame names its subscription and topic. */
export function frameHead({ id, topics }: PumpWindow["frame"], topic: string): string {
  return `"id":${JSON.stringify(id)},${topics.length === 1 ? "" : `"topic":${JSON.stringify(topic)},`}`;
}
