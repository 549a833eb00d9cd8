/**
 * Sends text messages on a WebSocket with one write each. `ws` would encode and frame a broadcast again for every
 * socket. Writing beside it is safe because, without compression, it also writes whole frames synchronously.
 */
import type { Writable } from "node:stream";
import { WS_PART } from "@vitrine/api";
import { WebSocket } from "ws";
import { MessageWriter } from "./message-writer.ts";
import type { UnsentBytes } from "./unsent-bytes.ts";

/** A client that checks for silence every few seconds then works down to about 10 kbit/s. */
const PART_CHARS = 8 * 1024;
/** The maximum size of a close reason (RFC 6455, section 5.5). */
const REASON_BYTES_MAX = 123;
/** The socket is terminated if the close handshake takes longer than this. */
const CLOSE_WAIT_MS = 2_000;
const FINAL_TEXT_FRAME = 0x81;

/** RFC 6455, section 5.2. */
function textFrame(text: string): Buffer {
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

/** Browsers report nothing until a whole message has arrived, so a long one is sent as several. */
function textParts(text: string): Buffer {
  if (text.length <= PART_CHARS) return textFrame(text);
  const parts: Buffer[] = [];
  let from = 0;
  while (text.length - from > PART_CHARS) {
    // A cut must not separate the halves of a surrogate pair.
    const until = from + PART_CHARS - (text.codePointAt(from + PART_CHARS - 1)! > 0xffff ? 1 : 0);
    parts.push(textFrame(WS_PART.more + text.slice(from, until)));
    from = until;
  }
  return Buffer.concat([...parts, textFrame(WS_PART.last + text.slice(from))]);
}

export class SocketWriter extends MessageWriter {
  encode = textFrame;
  readonly isOneWay = false;
  readonly #socket: WebSocket;

  /** `stream` is the TCP or TLS socket beneath `socket`. */
  constructor(socket: WebSocket, stream: Writable, unsent: UnsentBytes) {
    super(stream, unsent);
    this.#socket = socket;
  }

  get isOpen(): boolean {
    return this.#socket.readyState === WebSocket.OPEN;
  }

  override showProgress(): void {
    this.encode = textParts;
  }

  close(code: number, reason: string): void {
    const socket = this.#socket;
    // `ws` throws if the reason is too long. This cuts it at a character boundary.
    const { read } = new TextEncoder().encodeInto(reason, new Uint8Array(REASON_BYTES_MAX));
    socket.close(code, reason.slice(0, read));
    // A client that does not read never completes the close handshake.
    const timer = setTimeout(() => socket.terminate(), CLOSE_WAIT_MS).unref();
    socket.once("close", () => clearTimeout(timer));
  }
}
