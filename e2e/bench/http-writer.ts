import { connect, type Socket } from "node:net";

const HEAD_END = "\r\n\r\n";
const CONTENT_LENGTH = /\r\ncontent-length: (\d+)/i;

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
}

/**
 * Repeats one HTTP request over one connection. A full HTTP client needs up to twice the CPU time, which it would take
 * from the server on the same cores.
 */
export class HttpWriter {
  readonly #socket: Socket;
  readonly #request: Buffer;
  #received = "";
  #pending: { resolve(response: HttpResponse): void; reject(error: Error): void } | null = null;

  private constructor(socket: Socket, request: Buffer) {
    this.#socket = socket;
    this.#request = request;
    socket.on("data", (chunk: Buffer) => this.#take(chunk));
    socket.on("close", () => this.#pending?.reject(new Error("the server closed the connection")));
    socket.on("error", () => {});
  }

  /** A connection to the server of `url` for requests that POST `body` to `path`. */
  static async open(
    url: string,
    path: string,
    body: Uint8Array,
    headers: Readonly<Record<string, string>>,
  ): Promise<HttpWriter> {
    const { hostname, port, host } = new URL(url);
    const socket = connect({ host: hostname, port: Number(port), noDelay: true });
    await new Promise<void>((resolve, reject) => {
      socket.once("connect", resolve);
      socket.once("error", reject);
    });
    const fields = Object.entries({ host, "content-length": body.length, ...headers });
    const head = [`POST ${path} HTTP/1.1`, ...fields.map(([name, value]) => `${name}: ${value}`)].join("\r\n");
    return new HttpWriter(socket, Buffer.concat([Buffer.from(head + HEAD_END), body]));
  }

  /** Rejects if the connection closes before the response. */
  send(): Promise<HttpResponse> {
    return new Promise((resolve, reject) => {
      this.#pending = { resolve, reject };
      this.#socket.write(this.#request);
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #take(chunk: Buffer): void {
    this.#received += chunk.toString("latin1");
    const headEnd = this.#received.indexOf(HEAD_END);
    if (headEnd === -1) return;
    const bodyStart = headEnd + HEAD_END.length;
    const length = Number(CONTENT_LENGTH.exec(this.#received)?.[1] ?? 0);
    if (this.#received.length < bodyStart + length) return;
    const response = {
      status: Number(this.#received.slice(9, 12)),
      body: this.#received.slice(bodyStart, bodyStart + length),
    };
    this.#received = this.#received.slice(bodyStart + length);
    const pending = this.#pending;
    this.#pending = null;
    pending?.resolve(response);
  }
}
