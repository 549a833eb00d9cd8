/** A client that sends SASL frames one at a time, including ones that no real client would send. */
import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { connect, type Socket } from "node:net";
import { connect as connectTls, type ConnectionOptions } from "node:tls";
import { FrameDecoder } from "@vitrine/kafka-connections";
import { ApiKey, type ApiKeyNumber, decodeResponse, encodeRequest } from "@vitrine/protocol";
import type { RequestOf, ResponseOf } from "@vitrine/protocol";

export const CLIENT_NONCE = "clientnonce";

export class SaslPeer {
  readonly socket: Socket;
  readonly closed: Promise<void>;
  readonly #decoder = new FrameDecoder();
  #wake = () => {};

  constructor(port: number, tls?: ConnectionOptions) {
    const address = { host: "127.0.0.1", port };
    this.socket = tls ? connectTls({ ...address, ...tls }) : connect(address);
    this.socket.on("error", () => {});
    this.socket.on("data", (chunk: Buffer) => {
      this.#decoder.push(chunk);
      this.#wake();
    });
    this.closed = new Promise((resolve) => this.socket.on("close", () => resolve()));
    this.socket.on("close", () => this.#wake());
  }

  /** null if the connection closes instead. */
  async request<K extends ApiKeyNumber>(
    apiKey: K,
    apiVersion: number,
    body: RequestOf<K>,
  ): Promise<ResponseOf<K> | null> {
    this.socket.write(encodeRequest({ apiKey, apiVersion, correlationId: 1, clientId: "sasl-peer" }, body));
    const frame = await this.#next();
    return frame && decodeResponse(apiKey, apiVersion, frame).body;
  }

  handshake(mechanism: string, apiVersion = 1) {
    return this.request(ApiKey.SaslHandshake, apiVersion, { mechanism });
  }

  async authenticate(message: string, apiVersion = 2) {
    const response = await this.request(ApiKey.SaslAuthenticate, apiVersion, { authBytes: Buffer.from(message) });
    return response && { ...response, text: Buffer.from(response.authBytes).toString() };
  }

  /** Sends a token without a request header, as after version 0 of the handshake. */
  async bare(message: string): Promise<string | null> {
    const token = Buffer.from(`\0\0\0\0${message}`);
    token.writeInt32BE(token.length - 4);
    this.socket.write(token);
    const frame = await this.#next();
    return frame && Buffer.from(frame).toString();
  }

  /** A whole exchange. Returns its last response. */
  async logIn(mechanism: string, user: string, password: string) {
    await this.handshake(mechanism);
    if (mechanism === "PLAIN") return this.authenticate(`\0${user}\0${password}`);
    const first = await this.authenticate(scramFirst(user));
    return first?.errorCode === 0 ? this.authenticate(scramFinal(mechanism, user, password, first.text)) : first;
  }

  async #next(): Promise<Uint8Array | null> {
    for (;;) {
      const frame = this.#decoder.next(1 << 25);
      if (frame !== null || this.socket.closed) return frame;
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }
}

export const scramFirst = (user: string) => `n,,n=${user},r=${CLIENT_NONCE}`;
export const bearer = (token: string) => `n,,\u0001auth=Bearer ${token}\u0001\u0001`;

export function scramFinal(
  mechanism: string,
  user: string,
  password: string,
  serverFirst: string,
  changeNonce = (nonce: string) => nonce,
): string {
  const [nonce, salt, iterations] = serverFirst.split(",").map((field) => field.slice(2));
  const [hash, sizeBytes] = mechanism === "SCRAM-SHA-256" ? ["sha256", 32] : ["sha512", 64];
  const hmac = (key: Uint8Array, text: string) => createHmac(hash, key).update(text).digest();
  const clientKey = hmac(
    pbkdf2Sync(password, Buffer.from(salt!, "base64"), Number(iterations), sizeBytes, hash),
    "Client Key",
  );
  const bare = `c=biws,r=${changeNonce(nonce!)}`;
  const signature = hmac(
    createHash(hash).update(clientKey).digest(),
    `${scramFirst(user).slice(3)},${serverFirst},${bare}`,
  );
  return `${bare},p=${Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!)).toString("base64")}`;
}
