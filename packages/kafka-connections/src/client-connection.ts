import { encodeRequest, type ApiKeyNumber, type RequestOf, type ResponseOf } from "@vitrine/protocol";
import { RequestChannel, type ChannelAuth, type Software, type TlsChoice } from "./request-channel.ts";

export interface ClientOptions {
  readonly host: string;
  readonly port: number;
  readonly clientId?: string;
  readonly software?: Software;
  /** Credentials for a peer listener. */
  readonly auth?: ChannelAuth;
  readonly tls?: TlsChoice;
  readonly connectTimeoutMs?: number;
}

/**
 * One connection to a Kafka listener, for tests and tools. Sends typed requests and returns promises, without retries
 * or metadata.
 */
export class ClientConnection {
  readonly #channel: RequestChannel;
  readonly #clientId: string;
  /** Why the connection closed; null while it is open. */
  ended: string | null = null;
  readonly #onEnded: Promise<void>;

  private constructor(channel: RequestChannel, clientId: string, onEnded: Promise<void>) {
    this.#channel = channel;
    this.#clientId = clientId;
    this.#onEnded = onEnded;
  }

  /** Rejects if the connection fails. */
  static open(options: ClientOptions): Promise<ClientConnection> {
    const clientId = options.clientId ?? "vitrine";
    return new Promise((resolve, reject) => {
      let connection: ClientConnection | null = null;
      const ended = Promise.withResolvers<void>();
      const channel = new RequestChannel({
        host: options.host,
        port: options.port,
        clientId,
        software: options.software ?? null,
        auth: options.auth ?? null,
        tls: options.tls ?? null,
        connectTimeoutMs: options.connectTimeoutMs ?? 5_000,
        frameBytesMax: 0x7fff_ffff,
        onOpen: () => {
          connection = new ClientConnection(channel, clientId, ended.promise);
          resolve(connection);
        },
        onEnd: (end, detail) => {
          if (connection === null) reject(new Error(`${options.host}:${options.port} ${end}: ${detail}`));
          else connection.ended = `${end}: ${detail}`;
          ended.resolve();
        },
      });
    });
  }

  /** Sends immediately, without waiting for earlier responses. Rejects if the connection closes first. */
  request<K extends ApiKeyNumber>(apiKey: K, apiVersion: number, body: RequestOf<K>): Promise<ResponseOf<K>> {
    if (this.ended !== null) return Promise.reject(new Error(this.ended));
    const frame = encodeRequest({ apiKey, apiVersion, correlationId: 0, clientId: this.#clientId }, body);
    return new Promise((resolve, reject) => {
      const onResponse = (response: object | null) => {
        if (response === null) reject(new Error("the connection closed before the response arrived"));
        else resolve(response as ResponseOf<K>);
      };
      const expectsResponse = !(apiKey === 0 && (body as RequestOf<0>).acks === 0);
      this.#channel.send({ apiKey, apiVersion, frame, expectsResponse, onResponse });
    });
  }

  /** Resolves when either side has closed the connection. */
  whenEnded(): Promise<void> {
    return this.#onEnded;
  }

  close(): void {
    this.#channel.end();
  }
}
