/**
 * Sends text messages on a WebSocket with one write each. `ws` would encode and frame a broadcast again for every
 * socket. Writing beside it is safe because, without compression, it also writes whole frames synchronously.
 */
import type { Writable } from "node:stream";
import { WebSocket } from "ws";
import type { UnsentBytes } from "./unsent-bytes.ts";

/** Only a large record or snap is longer. Its sender waits for the socket, so such messages do not pile up. */
const LARGE_BYTES = 1024 * 1024;
const FINAL_TEXT_FRAME = 0x81;

/** RFC 6455, section 5.2. */
export function textFrame(text: string): Buffer {
  const bytes = Buffer.byteLength(text);
  const headerBytes = bytes < 126 ? 2 : bytes < 65_536 ? 4 : 10;
  const frame = Buffer.allocUnsafe(headerBytes + bytes);
  frame[0] = FINAL_TEXT_FRAME;
  frame[1] = headerBytes === 2 ? bytes : headerBytes === 4 ? 126 : 127;
  if (headerBytes === 4) frame.writeUInt16BE(bytes, 2);
  if (headerBytes === 10) frame.writeBigUInt64BE(BigInt(bytes), 2);
  frame.write(text, headerBytes);
  return frame;
}

/** The subscribers of a broadcast get the same text one after another. */
const previous = { first: "", second: null as string | null, frames: textFrame("") };

export class SocketWriter {
  readonly #socket: WebSocket;
  readonly #stream: Writable;
  readonly #unsent: UnsentBytes;
  #largeBytes = 0;

  /** `stream` is the TCP or TLS socket beneath `socket`. */
  constructor(socket: WebSocket, stream: Writable, unsent: UnsentBytes) {
    this.#socket = socket;
    this.#stream = stream;
    this.#unsent = unsent;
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
    this.#write(framesOf(text, null), onUnsent);
  }

  sendBoth(first: string, second: string): void {
    this.#write(framesOf(first, second), undefined);
  }

  #write(shared: Uint8Array, onUnsent: (() => void) | undefined): void {
    if (this.#socket.readyState !== WebSocket.OPEN) return onUnsent?.();
    const stream = this.#stream;
    let frame = shared;
    // A small frame that has to wait would retain a whole slab of Node's buffer pool.
    if (stream.writableLength > 0 && frame.length < frame.buffer.byteLength) frame = new Uint8Array(frame);
    // A callback costs a closure and a tick.
    if (onUnsent === undefined && frame.length <= LARGE_BYTES) stream.write(frame);
    else this.#writeTracked(frame, onUnsent);
    if (stream.writableLength > 0) this.#unsent.add(stream, frame.length);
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

function framesOf(first: string, second: string | null): Buffer {
  if (first === previous.first && second === previous.second) return previous.frames;
  const frames = second === null ? textFrame(first) : Buffer.concat([textFrame(first), textFrame(second)]);
  if (frames.length <= LARGE_BYTES) Object.assign(previous, { first, second, frames });
  return frames;
}
