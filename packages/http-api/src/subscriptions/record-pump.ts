import { lagOf, type Position } from "@vitrine/core";
import { formatCursor, formatPosition, type Problem, type SubId } from "@vitrine/api";
import { toProblem } from "../errors/to-problem.ts";
import type { RecordTail, TailEvent, TailStart } from "@vitrine/kafka-client";
import { problemOf } from "@vitrine/operations";
import type { RecordDecoder } from "../schemas/decoded-records.ts";
import { Latch } from "../latch.ts";
import type { RecordFilter } from "./record-filter.ts";
import { Sampler } from "./sampler.ts";
import { wireRecord } from "./wire-record.ts";

type RecordsEvent = Extract<TailEvent, { type: "records" }>;

/** What a pump needs of its subscription: the window, the socket, the settings. */
export interface PumpHost {
  readonly id: SubId;
  /** null where the subscription has one topic only. */
  readonly topic: string | null;
  readonly maxWaitMs: number;
  readonly previewBytes: number;
  readonly filter: RecordFilter | null;
  /** null: values stay as they are. */
  readonly decoder: RecordDecoder | null;
  /** Records a second, mode sample. */
  readonly maxRate: number | null;
  /** Number of the client's last seek; undefined before the first. */
  gen(): number | undefined;
  /** Records that may be sent now; 0 while starved, paused or blocked. */
  room(): number;
  /** Text that may be sent now, in characters; the record that goes beyond it is the last one. */
  roomChars(): number;
  /** Sends frames of this subscription as one message, and takes records and the message's length off the window. */
  send(frames: readonly string[], records: number): void;
  /** Sends a frame that costs no credit. */
  sendFree(frame: string): void;
  /** What a frame that is about to be sent leaves behind it: a reader that goes on there misses nothing. */
  moved?(partition: number, next: Position): void;
  /** The tail cannot go on. */
  failed(problem: Problem): void;
}

/** Text of one message at most, so that a socket never holds much more than its limit. */
const MESSAGE_CHARS = 128 * 1024;

/** Indexes into a batch. */
interface Selection {
  readonly indexes: readonly number[];
  /** The first record that the sampler left out; Infinity: none. */
  readonly skippedAt: number;
  readonly until: number;
}

/** A record on the wire has at least this much besides its value. */
const FRAMING_CHARS = 20;

/**
 * Delivers one topic's tail to a subscription. It takes a batch only when there is credit, trims it to the window, and
 * holds at most one batch. Without credit, the tail reads ahead by one fetch per leader, so a subscriber that never
 * reads costs those fetches, one batch and the socket buffer.
 */
export class RecordPump {
  readonly #tail: RecordTail;
  readonly #host: PumpHost;
  readonly #wake = new Latch();
  readonly #sampler: Sampler | null;
  #interrupt = new AbortController();
  #seek: TailStart | null = null;
  #held: TailEvent | null = null;
  #heldAt = 0;
  #closed = false;
  #lastSentMs = 0;
  /** There is more than messages hold: waiting to gather would only cap the rate. */
  #backlog = false;

  constructor(tail: RecordTail, host: PumpHost) {
    this.#tail = tail;
    this.#host = host;
    this.#sampler = host.maxRate === null ? null : new Sampler(host.maxRate);
  }

  get tail(): RecordTail {
    return this.#tail;
  }

  /** Something changed: credit, pause, the socket drained. */
  wake(): void {
    this.#wake.open();
  }

  seek(start: TailStart): void {
    this.#seek = start;
    this.#held = null;
    this.#interrupt.abort();
    this.wake();
  }

  close(): void {
    this.#closed = true;
    this.#held = null;
    this.#interrupt.abort();
    this.#tail.close();
    this.wake();
  }

  /** Runs until the tail ends or is closed. Rejects never. */
  async run(): Promise<void> {
    try {
      while (!this.#closed) await this.#step();
    } catch (error) {
      if (!this.#closed) this.#host.failed(toProblem(error));
    }
  }

  async #step(): Promise<void> {
    if (this.#seek !== null) await this.#carryOutSeek();
    else if (this.#host.room() > 0) {
      if (this.#held !== null || (await this.#take())) await this.#sendHeld();
    } else if (this.#held === null || this.#held.type === "records") await this.#wake.wait(WAIT_MS);
    // What is no record costs no credit.
    else await this.#sendHeld();
  }

  async #carryOutSeek(): Promise<void> {
    const start = this.#seek;
    this.#seek = null;
    this.#held = null;
    this.#interrupt = new AbortController();
    if (start !== null) await this.#tail.seek(start);
  }

  /** Gets the next event into hand; false where there is none now. */
  async #take(): Promise<boolean> {
    const event = this.#tail.poll() ?? (await this.#tail.next(this.#interrupt.signal));
    if (event === null) {
      if (this.#seek === null) this.#closed = true;
      return false;
    }
    if (this.#closed || this.#seek !== null) return false;
    this.#held = event;
    this.#heldAt = 0;
    return true;
  }

  async #sendHeld(): Promise<void> {
    if (this.#held?.type === "records" && !this.#backlog) {
      const waitMs = this.#lastSentMs + this.#host.maxWaitMs - performance.now();
      if (waitMs >= 1) await new Promise((resolve) => setTimeout(resolve, waitMs));
    }
    const frames: string[] = [];
    const charsMax = Math.min(MESSAGE_CHARS, this.#host.roomChars());
    let [records, chars] = [0, 0];
    // Several batches that are at hand go as one message.
    while (this.#held !== null && !this.#closed && this.#seek === null) {
      const event = this.#held;
      if (event.type !== "records") {
        if (frames.length > 0) break;
        this.#held = null;
        this.#sendOther(event);
        return;
      }
      if (this.#host.filter !== null && this.#host.decoder !== null) {
        await this.#host.decoder.learn(event.records, ["key"]);
        if (this.#held !== event) break;
      }
      const room = this.#host.room() - records;
      if (room <= 0 || chars >= charsMax) break;
      const selection = this.#select(event, room, charsMax - chars);
      if (this.#host.decoder !== null) {
        // Only what is sent is decoded, so that a sample of a busy topic costs no more than itself.
        await this.#host.decoder.learn(selection.indexes.map((index) => event.records[index]!));
        if (this.#held !== event) break;
      }
      const cut = this.#cut(event, selection, charsMax - chars);
      if (cut.frame !== null) frames.push(cut.frame);
      records += cut.records;
      chars += cut.frame?.length ?? 0;
      this.#held ??= this.#tail.poll();
    }
    if (frames.length === 0) return;
    this.#lastSentMs = performance.now();
    this.#backlog = this.#held !== null || chars >= MESSAGE_CHARS / 2;
    this.#host.send(frames, records);
  }

  /** The next records of the held batch that pass the filter and the sampler, as far as the room may go. */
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

  /** Takes the selected records off the held batch, as far as `chars` goes. */
  #cut(event: RecordsEvent, selection: Selection, chars: number): { frame: string | null; records: number } {
    const texts: string[] = [];
    const from = this.#heldAt;
    let [at, used] = [selection.until, 0];
    for (const index of selection.indexes) {
      if (used >= chars) {
        at = index;
        break;
      }
      const record = event.records[index]!;
      const text = wireRecord(this.#host.decoder?.decode(record) ?? record, this.#host.previewBytes);
      texts.push(text);
      used += text.length;
    }
    const skippedFrom = selection.skippedAt < at ? event.records[selection.skippedAt]!.offset : -1;
    const done = at >= event.records.length;
    const next = done ? event.next : this.#positionAfter(event, at);
    if (skippedFrom >= 0) this.#sendSampledGap(event.partition, skippedFrom, next);
    this.#heldAt = at;
    if (done) {
      this.#held = null;
      this.#heldAt = 0;
    }
    // Records that the filter left out move the cursor once in a while, so that a resume does not read them all again.
    const quiet = texts.length === 0 && (at === from || performance.now() - this.#lastSentMs < QUIET_MS);
    return { frame: quiet ? null : this.#recordsFrame(event, texts, next), records: texts.length };
  }

  /** The epoch of the whole batch's end: never earlier than the record's own, so it cannot make a later check see a truncation that was none. */
  #positionAfter(event: RecordsEvent, at: number): Position {
    return { offset: event.records[at]!.offset, epoch: event.next.epoch };
  }

  #recordsFrame(event: RecordsEvent, texts: readonly string[], next: Position): string {
    const position = formatPosition(event.partition, next);
    this.#host.moved?.(event.partition, next);
    const lag = lagOf(next.offset, { logStart: event.logStart, end: event.highWatermark });
    return `{"t":"records",${this.#head()}"p":${event.partition},"r":[${texts.join(",")}],"next":"${position}","hw":${event.highWatermark},"lag":${lag}${this.#gen()}}`;
  }

  #sendSampledGap(partition: number, from: number, next: Position): void {
    this.#host.sendFree(
      `{"t":"gap",${this.#head()}"p":${partition},"from":${from},"to":${next.offset},"reason":"sampled","next":"${formatPosition(partition, next)}"${this.#gen()}}`,
    );
  }

  #sendOther(event: Exclude<TailEvent, RecordsEvent>): void {
    switch (event.type) {
      case "gap": {
        const { partition, from, to, reason } = event;
        const next = formatPosition(partition, event.next);
        const topicId = reason === "topic_recreated" ? `,"topic_id":"${this.#tail.topicId}"` : "";
        this.#host.moved?.(partition, event.next);
        this.#host.sendFree(
          `{"t":"gap",${this.#head()}"p":${partition},"from":${from},"to":${to},"reason":"${reason}","next":"${next}"${topicId}${this.#gen()}}`,
        );
        return;
      }
      case "caught-up":
        this.#host.sendFree(
          `{"t":"caught_up",${this.#head()}"next":"${formatCursor(this.#tail.positions())}"${this.#gen()}}`,
        );
        return;
      case "error":
        this.#closed = true;
        this.#host.failed(problemOf(event.failure));
    }
  }

  #head(): string {
    const topic = this.#host.topic === null ? "" : `"topic":${JSON.stringify(this.#host.topic)},`;
    return `"id":${JSON.stringify(this.#host.id)},${topic}`;
  }

  #gen(): string {
    const gen = this.#host.gen();
    return gen === undefined ? "" : `,"gen":${gen}`;
  }
}

/** While there is no room it is looked at again now and then: the limit of the whole process tells nobody when it falls. */
const WAIT_MS = 100;
const QUIET_MS = 1_000;
