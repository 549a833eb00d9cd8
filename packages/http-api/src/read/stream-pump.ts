/** Delivers a tail to a streamed response, from the delivery queue, and as fast as the socket takes it. */
import type { TailEvent } from "@vitrine/kafka-client";
import { ProblemError } from "@vitrine/operations";
import type { StreamReply } from "../http/stream-reply.ts";
import type { RecordDecoder } from "../schemas/decoded-records.ts";
import { runSoon } from "../shared-tail/delivery-queue.ts";
import type { RecordsEvent } from "../shared-tail/state/partition-buffer.ts";
import type { TailReader } from "../shared-tail/tail-reader.ts";

interface StreamFormat {
  /** Null if values are not decoded. */
  readonly decoder: RecordDecoder | null;
  /** Takes the tail's events, if they are not sent as they are. */
  readonly source?: Pick<TailReader, "poll">;
  /** Text that depends on the tail's positions, and precedes the event. */
  prefix?(event: TailEvent): string;
  encode(event: TailEvent): string | Uint8Array;
}

/** Events are joined into one write up to this size. Beyond it, the pump waits for the socket. */
const UNAWAITED_BYTES = 32 * 1024;

export class StreamPump {
  readonly #tail: TailReader;
  readonly #out: StreamReply;
  readonly #format: StreamFormat;
  readonly #ended = Promise.withResolvers<void>();
  #isWaiting = false;

  constructor(tail: TailReader, out: StreamReply, format: StreamFormat) {
    this.#tail = tail;
    this.#out = out;
    this.#format = format;
  }

  /** Resolves when the tail or the response has ended. */
  run(): Promise<void> {
    this.#out.gone.addEventListener("abort", () => this.#tail.close());
    this.#tail.onReady = () => runSoon(this.#tail.topicName, this.#step);
    runSoon(this.#tail.topicName, this.#step);
    return this.#ended.promise;
  }

  readonly #step = (): void => {
    try {
      if (this.#out.ended) this.#tail.close();
      if (!this.#isWaiting) this.#writeAvailable();
      if (this.#tail.isClosed) this.#ended.resolve();
    } catch (error) {
      if (!(error instanceof ProblemError)) return this.#fail(error);
      this.#out.onRevoked(error.problem);
      this.#tail.close();
    }
  };

  #writeAvailable(): void {
    const { decoder, source = this.#tail } = this.#format;
    let text = "";
    for (let event = source.poll(); event !== null; event = source.poll()) {
      text += this.#format.prefix?.(event) ?? "";
      if (event.type === "records" && decoder !== null && event.records.some((record) => decoder.mayDecode(record)))
        return void this.#waitFor(this.#writeDecoded(text, event, decoder));
      const data = this.#format.encode(event);
      if (text.length + data.length + this.#out.bufferedBytes > UNAWAITED_BYTES)
        return void this.#waitFor(this.#writeAhead(text, data));
      if (typeof data === "string") text += data;
      else if (data.length > 0) {
        this.#out.write(text === "" ? data : Buffer.concat([Buffer.from(text), data]));
        text = "";
      }
    }
    if (text !== "") this.#out.write(text);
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

  async #waitFor(write: Promise<void>): Promise<void> {
    this.#isWaiting = true;
    await write.catch((error: unknown) => this.#fail(error));
    this.#isWaiting = false;
    runSoon(this.#tail.topicName, this.#step);
  }

  #fail(error: unknown): void {
    this.#tail.close();
    this.#ended.reject(error);
  }
}
