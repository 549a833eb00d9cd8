import type { Socket } from "node:net";
import type { RequestContext } from "@vitrine/broker";
import { ANONYMOUS, principalText, type ConnectedClient } from "@vitrine/core";
import { FrameCutter, FrameError, type FrameMemory, FrameTooLarge, type Logger } from "@vitrine/kafka-connections";
import {
  ApiKey,
  apiName,
  decodeRequest,
  encodeResponseParts,
  encodeUnknownApiVersions,
  isServed,
  peekRequest,
  ProtocolError,
  type Advertised,
  type RequestNumbers,
  type FetchRequest,
  type SaslAuthenticateRequest,
  type SaslHandshakeRequest,
} from "@vitrine/protocol";
import { ClientRecord } from "./client-record.ts";
import { remoteOf } from "./connected-client.ts";
import type { BorrowedReads } from "./borrowed-reads.ts";
import type { IncomingRequests } from "./incoming-requests.ts";
import type { Receiver } from "./receiving-memory.ts";
import { otherProtocol } from "./other-protocols.ts";
import { Outgoing } from "./outgoing.ts";
import type { Slot } from "./reply-queue.ts";
import type { SaslServer, SaslStep } from "./sasl.ts";
import { FETCH_BYTES_WHEN_FULL, type ListenerLimits, type ReplyBody, type RequestHandler } from "./types.ts";

/** State shared by all connections of a listener. */
export interface ConnectionSettings {
  readonly listener: "client" | "peer";
  readonly advertised: Advertised;
  readonly handler: RequestHandler;
  readonly logger: Logger;
  readonly limits: ListenerLimits;
  readonly reads: BorrowedReads;
  readonly frameMemory: FrameMemory;
  readonly incoming: IncomingRequests;
  /** Whether produce requests must wait, because the disk is behind (T12). */
  readonly shouldPauseProduce: () => boolean;
  /** Schedules another run of a connection that is blocked by shouldPauseProduce. */
  readonly retryLater: (connection: Connection) => void;
  /** Whether unread responses across all connections exceed their limit. */
  readonly isOutputHigh: () => boolean;
  readonly onClosed: (connection: Connection) => void;
}

/** A refusal waits this long, so that guessing a secret is slow. */
const REFUSAL_DELAY_MS = 100;
const LEAVE_TIMEOUT_MS = 1_000;

/** One accepted connection: reads request frames and writes responses in the same order, with bounded buffers. */
export class Connection implements Receiver {
  readonly id: string;
  readonly remote: string;
  readonly #socket: Socket;
  readonly #settings: ConnectionSettings;
  readonly #cutter: FrameCutter;
  readonly #outgoing: Outgoing;
  readonly #context: RequestContext;
  readonly #client = new ClientRecord();
  /** null once the other side is known, or when nobody asks. */
  #sasl: SaslServer | null;
  #authTimer: NodeJS.Timeout | null = null;
  /** A frame that was read and must wait. */
  #held: Uint8Array | null = null;
  /** The request that is coming in has asked for memory of the listener. */
  #hasAsked = false;
  #isReading = false;
  /** Runs while a quota of the client is used up: nothing is read. */
  #muteTimer: NodeJS.Timeout | null = null;
  #muteEndMs = 0;
  #silent = false;
  #closed = false;
  #ending = false;

  /** `accepted` has read nothing yet. */
  constructor(
    accepted: Socket,
    id: string,
    sasl: SaslServer | null,
    settings: ConnectionSettings,
    listenerName?: string,
  ) {
    this.#settings = settings;
    this.#cutter = new FrameCutter(settings.frameMemory, (sizeBytes, apiKey) => this.#mayReceive(sizeBytes, apiKey));
    const socket = settings.reads.attach(accepted, (chunk) => {
      this.#cutter.push(chunk);
      this.run();
      this.#cutter.keep();
    });
    this.#socket = socket;
    this.#outgoing = new Outgoing(socket, {
      isOpen: () => !this.#closed && !this.#silent,
      flushed: () => {
        if (!this.#ending) this.run();
      },
      ended: () => this.#end("sent a request that has no valid response"),
    });
    this.#sasl = sasl;
    this.id = id;
    this.remote = remoteOf(socket);
    const noteRefusal = (reason: string) => this.#client.noteRefusal(reason);
    const { listener } = settings;
    const software = () => this.#client.software;
    this.#context = {
      listener,
      listenerName,
      connectionId: id,
      remote: this.remote,
      principal: ANONYMOUS,
      software,
      noteRefusal,
      takesPieces: true,
    };
    socket.setTimeout(settings.limits.idleTimeoutMs, () => this.#onIdle());
    socket.on("drain", () => this.run());
    socket.on("error", (error: NodeJS.ErrnoException) =>
      this.#logger("debug", `failed: ${error.code ?? error.message}`),
    );
    socket.on("close", () => this.#onClosed());
    if (sasl !== null)
      this.#authTimer = setTimeout(
        () => this.#end("did not send the cluster secret in time"),
        settings.limits.authTimeoutMs,
      );
    socket.resume();
  }

  /** Reads and handles requests until a limit is reached. */
  run(): void {
    try {
      while (!this.#closed && !this.#silent && !this.#ending) {
        if (this.#isFull() || this.#muteTimer !== null) break;
        const frame = this.#held ?? this.#cutter.next(this.#frameBytesMax());
        this.#held = null;
        if (frame === null) {
          if (this.#cutter.isWaiting) break;
          this.#isReading = true;
          this.#socket.resume();
          return;
        }
        const numbers = peekRequest(frame);
        if (!this.#mayHandle(numbers.apiKey)) {
          this.#held = frame;
          break;
        }
        this.#handle(frame, numbers);
        if (this.#hasAsked) this.#leaveMemory();
      }
      this.#isReading = false;
      this.#socket.pause();
    } catch (error) {
      if (error instanceof FrameTooLarge)
        this.#refuse(otherProtocol(error.sizeBytes) ?? `sent ${error.message}${this.#boundSetting()}`);
      else if (error instanceof FrameError || error instanceof ProtocolError)
        this.#refuse(`sent an invalid request: ${error.message}`, "info");
      else {
        // Where it stands in its stream is not known any more.
        this.#refuse("sent a request that caused an internal error");
        throw error;
      }
    }
  }

  /** Stops reading and writing without notifying the remote side (isolation). */
  silence(): void {
    this.#silent = true;
    this.#socket.pause();
    this.#socket.setTimeout(0);
    if (this.#authTimer) clearTimeout(this.#authTimer);
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /** Sends pending responses, then closes the connection. */
  end(): void {
    this.#ending = true;
    this.#outgoing.flush();
    this.#leave();
  }

  /** Closes the connection to free resources; the console shows the reason. */
  refuseToKeep(reason: string): void {
    this.#refuse(`was disconnected: ${reason}`, "info");
  }

  /** The client's details. */
  get client(): ClientRecord {
    return this.#client;
  }

  /** A snapshot of the connection's details. */
  describe(): ConnectedClient {
    return this.#client.describe({
      connectionId: this.id,
      remote: this.remote,
      principal: principalText(this.#context.principal),
      bytesIn: this.#socket.bytesRead,
      bytesOut: this.#socket.bytesWritten,
      closedMs: this.#closed ? Date.now() : null,
    });
  }

  /** Bytes of responses that the remote side has not read. */
  get outputBytes(): number {
    return this.#socket.writableLength;
  }

  // ---- memory for what is coming in ----------------------------------------------------------------------------------------------

  get receivedBytes(): number | null {
    const isTheirs = this.#isReading || this.#socket.writableLength > this.#settings.limits.outputBytesMax;
    return isTheirs ? this.#socket.bytesRead : null;
  }

  /** Deferred, because another connection is running now. */
  goOn(): void {
    setImmediate(() => this.run());
  }

  giveUp(): void {
    this.#refuse("stalled during a large request while other connections were waiting for memory");
  }

  #mayReceive(sizeBytes: number, apiKey: number): boolean {
    const { advertised, incoming } = this.#settings;
    if (!advertised.has(apiKey)) throw new FrameError(`${sizeBytes} bytes that start with an unknown API key`);
    this.#hasAsked = true;
    return incoming.take(this, sizeBytes);
  }

  #leaveMemory(): void {
    this.#hasAsked = false;
    this.#settings.incoming.leave(this);
  }

  #boundSetting(): string {
    return this.#sasl === null ? " (socket.request.max.bytes)" : " before the cluster secret";
  }

  #frameBytesMax(): number {
    const { limits } = this.#settings;
    return this.#sasl === null ? limits.frameBytesMax : limits.preAuthFrameBytesMax;
  }

  #isFull(): boolean {
    const { limits } = this.#settings;
    return (
      this.#outgoing.count >= limits.inFlightMax ||
      this.#outgoing.requestBytes >= limits.inFlightBytesMax ||
      this.#socket.writableLength > limits.outputBytesMax
    );
  }

  /** Whether this very request may be handled now; if not, something will run the connection again. */
  #mayHandle(apiKey: number): boolean {
    if (apiKey === ApiKey.Fetch) return this.#outgoing.fetches < this.#settings.limits.inFlightFetchesMax;
    if (apiKey !== ApiKey.Produce || !this.#settings.shouldPauseProduce()) return true;
    this.#settings.retryLater(this);
    return false;
  }

  #handle(frame: Uint8Array, numbers: RequestNumbers): void {
    const { apiKey, apiVersion, correlationId } = numbers;
    const { advertised, handler } = this.#settings;
    this.#client.noteRequest(numbers);
    if (!isServed(advertised, apiKey, apiVersion)) {
      if (apiKey !== ApiKey.ApiVersions || !advertised.has(apiKey)) {
        this.#refuse(
          `sent ${apiName(apiKey)} version ${apiVersion}, which this listener does not support` +
            hintFor(apiKey, apiVersion),
        );
        return;
      }
      const slot = this.#outgoing.open(frame.length, false);
      slot.frame = [encodeUnknownApiVersions(correlationId, advertised)];
      this.#outgoing.finish(slot);
      return;
    }
    const isSasl = apiKey === ApiKey.SaslHandshake || apiKey === ApiKey.SaslAuthenticate;
    if (this.#sasl !== null && !isSasl && apiKey !== ApiKey.ApiVersions) {
      this.#refuse(`sent ${apiName(apiKey)} before the cluster secret`);
      return;
    }
    const { header, body } = decodeRequest(frame);
    this.#client.introduce(header.clientId, apiKey, apiVersion, body);
    if (apiKey === ApiKey.Fetch && this.#settings.isOutputHigh()) {
      const fetch = body as FetchRequest;
      fetch.maxBytes = Math.min(fetch.maxBytes, FETCH_BYTES_WHEN_FULL);
    }
    const slot = this.#outgoing.open(frame.length, apiKey === ApiKey.Fetch);
    const reply = (answer: ReplyBody, muteMs = 0) => {
      this.#reply(slot, apiKey, apiVersion, correlationId, answer);
      if (muteMs > 0) this.#mute(muteMs);
    };
    if (isSasl && this.#sasl !== null) this.#authenticate(this.#sasl, apiKey, body, reply);
    else handler.submit({ apiKey, apiVersion, clientId: header.clientId, body }, this.#context, reply);
  }

  #authenticate(sasl: SaslServer, apiKey: number, body: unknown, reply: (body: ReplyBody) => void): void {
    const step: SaslStep =
      apiKey === ApiKey.SaslHandshake
        ? sasl.handshake(body as SaslHandshakeRequest)
        : sasl.authenticate(body as SaslAuthenticateRequest);
    if (step.outcome === "refused") {
      this.#logger("warn", "was rejected: wrong cluster secret");
      this.#ending = true;
      setTimeout(() => {
        reply(step.body);
        process.nextTick(() => this.#leave());
      }, REFUSAL_DELAY_MS);
      return;
    }
    if (step.outcome === "done") {
      this.#sasl = null;
      if (this.#authTimer) clearTimeout(this.#authTimer);
      this.#authTimer = null;
    }
    reply(step.body);
  }

  /** The answer is encoded at once, but for its record batches: those go out from where they lie. */
  #reply(slot: Slot, apiKey: number, apiVersion: number, correlationId: number, body: ReplyBody): void {
    if (slot.done || this.#closed || this.#silent) return;
    if (body === "close") slot.close = true;
    else if (body !== null) {
      try {
        slot.frame = encodeResponseParts(apiKey, apiVersion, correlationId, body);
      } catch (error) {
        if (!(error instanceof ProtocolError)) throw error;
        this.#logger(
          "error",
          `was disconnected: cannot encode the ${apiName(apiKey)} v${apiVersion} response: ${error.message}`,
        );
        slot.close = true;
      }
    }
    this.#outgoing.finish(slot);
  }

  #mute(forMs: number): void {
    const endMs = performance.now() + forMs;
    if (this.#closed || this.#silent || endMs <= this.#muteEndMs) return;
    this.#muteEndMs = endMs;
    if (this.#muteTimer) clearTimeout(this.#muteTimer);
    this.#muteTimer = setTimeout(() => {
      this.#muteTimer = null;
      this.run();
    }, forMs);
  }

  /** Ends the connection and remembers the reason for the console. */
  #refuse(reason: string, level: "info" | "warn" = "warn"): void {
    this.#client.noteRefusal(reason);
    this.#end(reason, level);
  }

  /** Ends the connection, as Kafka does with what it cannot answer, and says why. */
  #end(reason: string, level: "info" | "warn" = "info"): void {
    if (this.#closed || this.#silent || this.#ending) return;
    this.#ending = true;
    this.#logger(level, `was disconnected: it ${reason}`);
    this.#leave();
  }

  /** What is written goes out first, but nobody waits long for a side that does not read. */
  #leave(): void {
    this.#socket.destroySoon();
    setTimeout(() => this.#socket.destroy(), LEAVE_TIMEOUT_MS).unref();
  }

  #onIdle(): void {
    // A connection that is not read is silent for our sake.
    if (this.#muteTimer !== null || this.#cutter.isWaiting)
      this.#socket.setTimeout(this.#settings.limits.idleTimeoutMs);
    else if (this.#outgoing.count === 0) this.#end(`was idle for ${this.#settings.limits.idleTimeoutMs} ms`);
  }

  #onClosed(): void {
    this.#closed = true;
    this.#held = null;
    this.#leaveMemory();
    if (this.#muteTimer) clearTimeout(this.#muteTimer);
    if (this.#authTimer) clearTimeout(this.#authTimer);
    this.#settings.onClosed(this);
  }

  #logger(level: "debug" | "info" | "warn" | "error", what: string): void {
    const who = this.#settings.listener === "client" ? "the client" : "the peer";
    this.#settings.logger(level, `${who} at ${this.remote} ${what}`, { connection: this.id });
  }
}

/** What a person can do about it, where the reason is a known one. */
function hintFor(apiKey: number, apiVersion: number): string {
  if (apiKey === ApiKey.Produce && apiVersion < 3)
    return ": it uses a record format older than Kafka 0.11; upgrade the client to 0.11 or later";
  return "";
}
