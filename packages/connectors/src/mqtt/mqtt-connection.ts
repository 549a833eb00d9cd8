/**
 * An MQTT 3.1.1 connection on which the caller sends the acknowledgements. `mqtt.js` delivers the next message only
 * after it has acknowledged the previous one, which would cost one write per message.
 */
import { type Socket, connect, isIP } from "node:net";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { type IPublishPacket, type Packet, generate, parser } from "mqtt-packet";
import { firstOf } from "../pause.ts";

export interface MqttEndpoint {
  /** mqtt://host:1883 or mqtts://host:8883 */
  readonly url: string;
  readonly username: string | null;
  readonly password: string | null;
  readonly clientId: string;
  /** The broker forgets subscriptions and messages when the connection ends. */
  readonly isClean: boolean;
  readonly keepaliveS: number;
  readonly timeoutMs: number;
}

/** Messages that were received and not taken; the socket is not read beyond that. */
const QUEUE_MAX = 1000;
/** More than a broker can have in flight, because message ids have 16 bits. */
const BACKLOG_MAX = 70_000;
const MESSAGE_ID_MAX = 0xffff;

const CONNACK_ERRORS = [
  "",
  "it does not support MQTT 3.1.1",
  "it rejected the client id",
  "it is not available",
  "the user name or password is wrong",
  "the user is not authorized to connect",
];

class MqttError extends Error {
  /** Whether a retry may succeed. */
  readonly isTransient: boolean;

  constructor(message: string, isTransient: boolean) {
    super(message);
    this.isTransient = isTransient;
  }
}

export class MqttConnection {
  /** The broker had a session for this client id, with its subscriptions and queued messages. */
  isResumed = false;
  readonly #socket: Socket;
  readonly #endpoint: MqttEndpoint;
  readonly #queue: IPublishPacket[] = [];
  /** Pending acknowledgements by message id. */
  readonly #waiting = new Map<number, { resolve: (packet: Packet) => void; reject: (error: Error) => void }>();
  #failure: MqttError | null = null;
  #wake: (() => void) | null = null;
  #lastId = 0;
  #awaitedResponses = 0;
  #lastReceivedMs = performance.now();
  #timer: NodeJS.Timeout | null = null;

  private constructor(socket: Socket, endpoint: MqttEndpoint) {
    this.#socket = socket;
    this.#endpoint = endpoint;
  }

  static async open(endpoint: MqttEndpoint): Promise<MqttConnection> {
    const { protocol, hostname, port } = new URL(endpoint.url);
    const isTls = protocol === "mqtts:";
    const options: ConnectionOptions = {
      host: hostname.replaceAll(/[[\]]/g, ""),
      port: Number(port || (isTls ? 8883 : 1883)),
    };
    const socket = isTls
      ? connectTls({ ...options, ...(isIP(options.host!) === 0 && { servername: hostname }) })
      : connect(options as { port: number });
    const connection = new MqttConnection(socket, endpoint);
    try {
      await connection.#begin(isTls ? "secureConnect" : "connect");
      return connection;
    } catch (error) {
      socket.destroy();
      throw error;
    }
  }

  async subscribe(topics: readonly string[], qos: 0 | 1): Promise<void> {
    const subscriptions = topics.map((topic) => ({ topic, qos }));
    const response = await this.#requestWithTimeout((messageId) => ({ cmd: "subscribe", messageId, subscriptions }));
    const granted = response.cmd === "suback" ? response.granted : [];
    const rejected = topics.filter((_, i) => Number(granted[i]) > 2);
    if (rejected.length > 0) throw new MqttError(`it rejected the subscription to ${rejected.join(", ")}`, false);
  }

  async unsubscribe(filters: readonly string[]): Promise<void> {
    await this.#requestWithTimeout((messageId) => ({ cmd: "unsubscribe", messageId, unsubscriptions: [...filters] }));
  }

  /** Resolves when the broker has acknowledged it; with QoS 0, when the socket has taken it. */
  async publish(topic: string, payload: Buffer, qos: 0 | 1 | 2, retain: boolean): Promise<void> {
    if (qos > 0)
      await this.#request((messageId) => ({ cmd: "publish", messageId, topic, payload, qos, retain, dup: false }));
    else {
      const bytes = generate({ cmd: "publish", topic, payload, qos, retain, dup: false });
      const error = await new Promise<Error | null | undefined>((resolve) => this.#socket.write(bytes, resolve));
      if (error) throw this.#failure ?? new MqttError(error.message, true);
    }
  }

  /** Returns up to `max` messages. Waits for the first until `signal` aborts. */
  async read(max: number, signal: AbortSignal): Promise<IPublishPacket[]> {
    if (this.#queue.length === 0 && this.#failure === null && !signal.aborted) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#wake = resolve;
      await firstOf([promise], signal);
    }
    const taken = this.#queue.splice(0, max);
    if (taken.length === 0 && this.#failure !== null) throw this.#failure;
    if (this.#queue.length < QUEUE_MAX) this.#socket.resume();
    return taken;
  }

  acknowledge(messageId: number): void {
    if (this.#failure === null) this.#send({ cmd: "puback", messageId });
  }

  get isOpen(): boolean {
    return this.#failure === null;
  }

  async close(): Promise<void> {
    if (this.#timer !== null) clearInterval(this.#timer);
    if (this.#failure !== null) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#socket.once("close", () => resolve());
    this.#socket.end(generate({ cmd: "disconnect" }));
    const timer = setTimeout(() => this.#socket.destroy(), 1000);
    this.#socket.resume();
    await promise;
    clearTimeout(timer);
  }

  async #begin(connected: string): Promise<void> {
    const { clientId, isClean: clean, keepaliveS: keepalive, username, password, timeoutMs } = this.#endpoint;
    const accepted = Promise.withResolvers<Packet>();
    // CONNACK has no message id.
    this.#waiting.set(0, accepted);
    const late = setTimeout(() => this.#fail(new MqttError(`no response within ${timeoutMs} ms`, true)), timeoutMs);
    const reader = parser({ protocolVersion: 4 });
    reader.on("packet", (packet) => this.#take(packet));
    reader.on("error", (error) => this.#fail(new MqttError(`it sent an invalid MQTT packet: ${error.message}`, false)));
    this.#socket.on("data", (chunk: Buffer) => void reader.parse(chunk));
    this.#socket.on("error", (error) => this.#fail(new MqttError(error.message || String(error), true)));
    this.#socket.on("close", () => this.#fail(new MqttError("the connection ended", true)));
    this.#socket.once(connected, () =>
      this.#send({
        cmd: "connect",
        protocolId: "MQTT",
        protocolVersion: 4,
        clientId,
        clean,
        keepalive,
        ...(username === null ? {} : { username }),
        ...(password === null ? {} : { password: Buffer.from(password) }),
      }),
    );
    try {
      const response = await accepted.promise;
      const code = response.cmd === "connack" ? (response.returnCode ?? 0) : 0;
      this.isResumed = response.cmd === "connack" && response.sessionPresent;
      if (code !== 0)
        throw new MqttError(CONNACK_ERRORS[code] ?? `it rejected the connection with code ${code}`, code === 3);
    } finally {
      clearTimeout(late);
    }
    this.#timer = setInterval(() => this.#keepAlive(), (keepalive * 1000) / 2);
  }

  #keepAlive(): void {
    // The socket is paused while the queue is full, which must not count as broker silence.
    if (this.#socket.isPaused()) this.#lastReceivedMs = performance.now();
    if (performance.now() - this.#lastReceivedMs > this.#endpoint.keepaliveS * 1500)
      this.#fail(new MqttError(`it has been silent for ${this.#endpoint.keepaliveS * 1.5} s`, true));
    else this.#send({ cmd: "pingreq" });
  }

  /** The response may follow a backlog of queued messages, so the socket is read until it arrives. */
  async #requestWithTimeout(packetOf: (messageId: number) => Packet): Promise<Packet> {
    const { timeoutMs } = this.#endpoint;
    const late = setTimeout(() => this.#fail(new MqttError(`no response within ${timeoutMs} ms`, true)), timeoutMs);
    this.#awaitedResponses++;
    this.#socket.resume();
    try {
      return await this.#request(packetOf);
    } finally {
      this.#awaitedResponses--;
      clearTimeout(late);
    }
  }

  #request(packetOf: (messageId: number) => Packet): Promise<Packet> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    do this.#lastId = (this.#lastId % MESSAGE_ID_MAX) + 1;
    while (this.#waiting.has(this.#lastId));
    const response = Promise.withResolvers<Packet>();
    this.#waiting.set(this.#lastId, response);
    this.#send(packetOf(this.#lastId));
    return response.promise;
  }

  #send(packet: Packet): void {
    this.#socket.write(generate(packet));
  }

  #take(packet: Packet): void {
    this.#lastReceivedMs = performance.now();
    if (packet.cmd === "publish") {
      this.#queue.push(packet);
      if (this.#queue.length >= (this.#awaitedResponses > 0 ? BACKLOG_MAX : QUEUE_MAX)) this.#socket.pause();
      this.#wake?.();
    } else if (packet.cmd === "pubrec") this.#send({ cmd: "pubrel", messageId: packet.messageId! });
    else if (["connack", "suback", "unsuback", "puback", "pubcomp"].includes(packet.cmd)) {
      const id = packet.messageId ?? 0;
      this.#waiting.get(id)?.resolve(packet);
      this.#waiting.delete(id);
    }
  }

  #fail(error: MqttError): void {
    if (this.#failure !== null) return;
    this.#failure = error;
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#socket.destroy();
    for (const { reject } of this.#waiting.values()) reject(error);
    this.#waiting.clear();
    this.#wake?.();
  }
}
