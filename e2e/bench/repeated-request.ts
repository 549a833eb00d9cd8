import { connect, type Socket } from "node:net";

/** Only the length prefix of each response frame is parsed. */
const LENGTH_BYTES = 4;

/** A connection that repeats one request. Responses are counted, not parsed, so the client uses almost no CPU. */
export class RepeatedRequest {
  responses = 0;
  readonly #socket: Socket;
  readonly #head = Buffer.alloc(LENGTH_BYTES);
  #headFilled = 0;
  #left = 0;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("data", (chunk: Buffer) => this.#take(chunk));
    socket.on("error", () => {});
  }

  static async open(address: string): Promise<RepeatedRequest> {
    const { hostname, port } = new URL(`tcp://${address}`);
    const socket = connect({ host: hostname, port: Number(port), noDelay: true });
    await new Promise<void>((resolve, reject) => {
      socket.once("connect", resolve);
      socket.once("error", reject);
    });
    return new RepeatedRequest(socket);
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  /** Called for each complete response. */
  onResponse: () => void = () => {};

  send(frame: Uint8Array): void {
    this.#socket.write(frame);
  }

  close(): void {
    this.#socket.destroy();
  }

  #take(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      if (this.#left === 0) {
        this.#head[this.#headFilled++] = chunk[at++]!;
        if (this.#headFilled < LENGTH_BYTES) continue;
        this.#headFilled = 0;
        this.#left = this.#head.readInt32BE(0);
        continue;
      }
      const count = Math.min(this.#left, chunk.length - at);
      at += count;
      this.#left -= count;
      if (this.#left > 0) continue;
      this.responses++;
      this.onResponse();
    }
  }
}
