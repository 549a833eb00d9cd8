/** Writes a connection's messages, and accounts for the bytes that its client has not read yet. */
import type { Writable } from "node:stream";
import { CLOCK_INTERVAL_MS } from "@vitrine/api";
import type { UnsentBytes } from "./unsent-bytes.ts";

/** Only a large record or snap is longer. Its sender waits for the socket, so such messages do not pile up. */
const LARGE_BYTES = 1024 * 1024;

type Encode = (text: string) => Buffer;

/** The subscribers of a broadcast get the same text one after another. */
const previous = { first: "", second: null as string | null, encode: null as Encode | null, bytes: Buffer.alloc(0) };

export abstract class MessageWriter {
  /** Adds the transport's framing. Equal functions share their results. */
  abstract readonly encode: Encode;
  abstract readonly isOpen: boolean;
  /** The client cannot send anything further, not even a `pong`. */
  abstract readonly isOneWay: boolean;
  readonly #stream: Writable;
  readonly #unsent: UnsentBytes;
  #largeBytes = 0;
  /** A message that is written from then on needs a new clock before it. */
  #clockDueMs = Infinity;

  constructor(stream: Writable, unsent: UnsentBytes) {
    this.#stream = stream;
    this.#unsent = unsent;
  }

  /** `code` is a WebSocket close code. */
  abstract close(code: number, reason: string): void;

  /** Cuts the connection without a close frame. */
  destroy(): void {
    this.#stream.destroy();
  }

  /** From now on, a client on a slow network can see that a long message is arriving. */
  showProgress(): void {}

  /**
   * From now on, each message is written less than `CLOCK_INTERVAL_MS` after a heartbeat with this process's clock. The
   * client can then tell how long a message was in transit, which no notice could, because it would queue too (AV11).
   */
  showClock(): void {
    if (this.#clockDueMs === Infinity) this.#clockDueMs = 0;
  }

  get unsentBytes(): number {
    return this.#stream.writableLength;
  }

  /** The size of the next message that the limit on all sockets allows. */
  get roomBytes(): number {
    return this.#unsent.roomBytes(this.#stream.writableLength);
  }

  /** Unsent bytes, excluding large messages. */
  get piledUpBytes(): number {
    return this.#stream.writableLength - this.#largeBytes;
  }

  /** Called when a socket that exceeded its high-water mark has sent everything. */
  onDrain(listener: () => void): void {
    this.#stream.on("drain", listener);
  }

  /** `onUnsent` is called if the connection ends before the whole text is written. */
  send(text: string, onUnsent?: () => void): void {
    this.#write(bytesOf(text, null, this.encode), onUnsent);
  }

  sendBoth(first: string, second: string): void {
    this.#write(bytesOf(first, second, this.encode), undefined);
  }

  #write(shared: Uint8Array, onUnsent: (() => void) | undefined): void {
    if (!this.isOpen) return onUnsent?.();
    const stream = this.#stream;
    let frame = this.#withClock(shared);
    // A small frame that has to wait would retain a whole slab of Node's buffer pool.
    if (stream.writableLength > 0 && frame.length < frame.buffer.byteLength) frame = new Uint8Array(frame);
    // A callback costs a closure and a tick.
    if (onUnsent === undefined && frame.length <= LARGE_BYTES) stream.write(frame);
    else this.#writeTracked(frame, onUnsent);
    if (stream.writableLength > 0) this.#unsent.add(stream, frame.length);
  }

  /** The clock shares the message's write, so it costs no system call, and an idle connection nothing. */
  #withClock(message: Uint8Array): Uint8Array {
    if (this.#clockDueMs === Infinity) return message;
    const nowMs = Math.floor(performance.now());
    if (nowMs < this.#clockDueMs) return message;
    this.#clockDueMs = nowMs + CLOCK_INTERVAL_MS;
    const clock = this.encode(`{"t":"heartbeat","clock_ms":${nowMs}}`);
    if (message.length <= LARGE_BYTES) return Buffer.concat([clock, message]);
    this.#stream.write(clock);
    return message;
  }

  #writeTracked(frame: Uint8Array, onUnsent: (() => void) | undefined): void {
    const largeBytes = frame.length > LARGE_BYTES ? frame.length : 0;
    this.#largeBytes += largeBytes;
    this.#stream.write(frame, (error) => {
      this.#largeBytes -= largeBytes;
      if (error) onUnsent?.();
    });
  }
}

function bytesOf(first: string, second: string | null, encode: Encode): Buffer {
  if (first === previous.first && second === previous.second && encode === previous.encode) return previous.bytes;
  const bytes = second === null ? encode(first) : Buffer.concat([encode(first), encode(second)]);
  if (bytes.length <= LARGE_BYTES) Object.assign(previous, { first, second, encode, bytes });
  return bytes;
}
