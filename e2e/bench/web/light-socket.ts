/**
 * The part of the browser's WebSocket that the client uses, directly on TCP. One process stands in for thousands of
 * machines, and with a complete implementation it needs longer to connect than the gateway needs to accept.
 */
import { connect, type Socket } from "node:net";

const FINAL_TEXT_FRAME = 0x81;
const MASKED = 0x80;
/** The length value that announces a 16-bit extended length. */
const LONG = 126;
const LOST = 1006;

export class LightSocket {
  static readonly OPEN = 1;
  readyState = 0;
  readonly #socket: Socket;
  readonly #listeners = new Map<string, (event: object) => void>();
  #rest: Buffer = Buffer.alloc(0);

  constructor(url: string, protocols: readonly string[]) {
    const { host, hostname, port, pathname } = new URL(url);
    this.#socket = connect(
      { host: hostname === "localhost" ? "127.0.0.1" : hostname, port: Number(port), noDelay: true },
      () =>
        this.#socket.write(
          `GET ${pathname} HTTP/1.1\r\nHost: ${host}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n` +
            "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n" +
            `Sec-WebSocket-Protocol: ${protocols.join()}\r\n\r\n`,
        ),
    );
    this.#socket.on("data", (chunk: Buffer) => this.#read(chunk)).on("error", () => this.close());
    this.#socket.on("close", () => this.#listeners.get("close")?.({ code: LOST, reason: "" }));
  }

  addEventListener(type: string, listener: (event: object) => void): void {
    this.#listeners.set(type, listener);
  }

  /** Up to 64 KiB. A mask of zeros leaves the payload unchanged. */
  send(text: string): void {
    const bytes = Buffer.byteLength(text);
    const length = bytes < LONG ? [MASKED | bytes] : [MASKED | LONG, bytes >> 8, bytes & 0xff];
    this.#socket.write(Buffer.concat([Buffer.from([FINAL_TEXT_FRAME, ...length, 0, 0, 0, 0]), Buffer.from(text)]));
  }

  close(): void {
    this.#socket.destroy();
  }

  /** Anything but a text frame of up to 64 KiB ends the connection. */
  #read(chunk: Buffer): void {
    this.#rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    if (this.readyState !== LightSocket.OPEN) {
      const end = this.#rest.indexOf("\r\n\r\n");
      if (end === -1) return;
      if (this.#rest.indexOf("HTTP/1.1 101") !== 0) return this.close();
      this.#rest = this.#rest.subarray(end + 4);
      this.readyState = LightSocket.OPEN;
      this.#listeners.get("open")?.({});
    }
    for (let frame = this.#rest; frame.length >= 4; frame = this.#rest) {
      const length = frame[1]!;
      if (frame[0] !== FINAL_TEXT_FRAME || length > LONG) return this.close();
      const start = length === LONG ? 4 : 2;
      const end = start + (length === LONG ? frame.readUInt16BE(2) : length);
      if (frame.length < end) return;
      this.#rest = frame.subarray(end);
      this.#listeners.get("message")?.({ data: frame.toString("utf8", start, end) });
    }
  }
}
