/** Delivers a tail to a streamed response, as fast as the socket takes it. */
import type { Problem } from "@vitrine/api";
import type { TailEvent } from "@vitrine/kafka-client";
import type { StreamReply } from "./stream-reply.ts";
import type { RecordsEvent } from "../reading/reader/reader-state.ts";
import type { RecordDecoder } from "../schemas/decoded-records.ts";
import type { TailReader, Transport } from "../reading/shared-tail/tail-reader.ts";

export interface StreamFormat {
  /** Null if values are not decoded. */
  readonly decoder: RecordDecoder | null;
  /** Each record is an event of its own, so that a reader can resume after any. */
  readonly splitsBatches?: boolean;
  /** Text that depends on the tail's positions, and precedes the event. */
  prefix?(event: TailEvent): string;
  encode(event: TailEvent): string | Uint8Array;
}

/** Events are joined into one write up to this size. Beyond it, the pump waits for the socket. */
const UNAWAITED_BYTES = 32 * 1024;

export class StreamPump implements Transport {
  readonly #tail: TailReader;
  readonly #out: StreamReply;
  readonly #format: StreamFormat;
  readonly #ended = Promise.withResolvers<void>();
  #notice = "";

  constructor(tail: TailReader, out: StreamReply, format: StreamFormat) {
    this.#tail = tail;
    this.#out = out;
    this.#format = format;
  }

  /** Resolves when the tail and the response have ended. */
  run(): Promise<void> {
    this.#out.gone.addEventListener("abort", () => this.#tail.close());
    this.#tail.start(this);
    return this.#ended.promise;
  }

  /** Sends the text between two events. It replaces one that a stalled socket has not taken. */
  announce(text: string): void {
    this.#notice = text;
    this.#tail.notify();
  }

  deliver(): void {
    if (this.#out.ended) return this.#tail.close();
    const { decoder } = this.#format;
    let text = this.#notice;
    this.#notice = "";
    for (let event = this.#take(); event !== null; event = this.#take()) {
      text += this.#format.prefix?.(event) ?? "";
      if (event.type === "records" && decoder?.mayDecodeAny(event.records))
        return this.#tail.pauseFor(this.#writeDecoded(text, event, decoder));
      const data = this.#format.encode(event);
      if (text.length + data.length + this.#out.bufferedBytes > UNAWAITED_BYTES)
        return this.#tail.pauseFor(this.#writeAhead(text, data));
      if (typeof data === "string") text += data;
      else if (data.length > 0) {
        this.#out.write(text === "" ? data : Buffer.concat([Buffer.from(text), data]));
        text = "";
      }
    }
    if (text !== "") this.#out.write(text);
  }

  ended(problem: Problem | null): void {
    if (problem !== null) this.#out.onRevoked(problem);
    this.#out.end();
    this.#ended.resolve();
  }

  #take(): TailEvent | null {
    const event = this.#tail.peek();
    const { taken } = this.#tail;
    const isSplit = event?.type === "records" && this.#format.splitsBatches === true;
    if (event !== null) this.#tail.take(isSplit ? taken + 1 : Infinity);
    return isSplit ? { ...event, records: event.records.slice(taken, taken + 1) } : event;
  }

  async #writeDecoded(before: string, event: RecordsEvent, decoder: RecordDecoder): Promise<void> {
    await decoder.learn(event.records);
    const records = event.records.map((record) => decoder.decode(record));
    await this.#writeAhead(before, this.#format.encode({ ...event, records }));
  }

  async #writeAhead(before: string, data: string | Uint8Array): Promise<void> {
    if (before !== "") this.#out.write(before);
    if (data.length > 0) await this.#out.writeAhead(data);
  }
}
