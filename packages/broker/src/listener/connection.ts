import type { Socket } from "node:net";
import { type ConnectedClient, isNode, type Logger, type OutageMode, OWN_SOFTWARE, principalText } from "@vitrine/core";
import { FrameDecoder, FrameError, type FrameMemory, FrameTooLarge } from "@vitrine/kafka-connections";
import { ApiKey, peekRequest, ProtocolError } from "@vitrine/protocol";
import { ClientRecord } from "./client-record.ts";
import type { SharedReadBuffer } from "./shared-read-buffer.ts";
import { startIdleTimer } from "./idle-timer.ts";
import type { IncomingRequests } from "./incoming-requests.ts";
import type { Receiver } from "./receiving-memory.ts";
import { otherProtocol } from "./other-protocols.ts";
import { Outgoing } from "./outgoing.ts";
import { isFetch, RequestDispatcher } from "./request-dispatcher.ts";
import { type ListenerSecurity, protocolName } from "./security/listener-security.ts";
import type { Accepted, DispatchSettings, ListenerLimits } from "./types.ts";

/** State shared by all connections of a listener. */
export interface ConnectionSettings extends DispatchSettings {
  readonly logger: Logger;
  readonly limits: ListenerLimits;
  readonly reads: SharedReadBuffer;
  readonly frameMemory: FrameMemory;
  readonly incoming: IncomingRequests;
  /** Whether produce requests must wait, because the disk is behind (T12). */
  readonly shouldPauseProduce: () => boolean;
  /** Schedules another run of a connection that is blocked by shouldPauseProduce, or waits for `requestMemory`. */
  readonly retryLater: (connection: Connection) => void;
  /** The connection is about to be closed, for the reason in `refusal`. */
  readonly onRejected: (client: ConnectedClient) => void;
  readonly onClosed: (connection: Connection) => void;
}

const CLOSE_TIMEOUT_MS = 1_000;
/** Not below a socket's high-water mark, or no `drain` event would resume reading. */
const PRE_AUTH_OUTPUT_BYTES_MAX = 64 * 1024;

/** One accepted connection: reads request frames and writes responses in the same order, with bounded buffers. */
export class Connection implements Receiver {
  readonly id: string;
  readonly remote: string;
  readonly #socket: Socket;
  readonly #settings: ConnectionSettings;
  readonly #decoder: FrameDecoder;
  readonly #outgoing: Outgoing;
  readonly #security: ListenerSecurity;
  readonly #caller: Accepted["caller"];
  readonly #dispatcher: RequestDispatcher;
  readonly #idleTimer: NodeJS.Timeout;
  readonly #client = new ClientRecord();
  /** False until the first SASL exchange has succeeded. */
  #isAuthenticated: boolean;
  #authTimer: NodeJS.Timeout | null = null;
  /** A complete frame that cannot be dispatched yet. */
  #held: Uint8Array | null = null;
  /** Whether the incoming request has or awaits a reservation of the listener's memory. */
  #hasReservation = false;
  #isReading = false;
  /** Set while the connection is muted because a quota is exceeded. */
  #muteTimer: NodeJS.Timeout | null = null;
  #muteEndMs = 0;
  #silent = false;
  #isHanging = false;
  #closed = false;
  #ending = false;

  /** The accepted socket must not have been read from. */
  constructor(accepted: Accepted, settings: ConnectionSettings) {
    const { sasl } = accepted.security;
    this.#settings = settings;
    this.#security = accepted.security;
    this.#caller = accepted.caller;
    this.#isAuthenticated = sasl === null;
    this.#decoder = new FrameDecoder(
      (sizeBytes, apiKey) => settings.frameMemory(sizeBytes, this.#isAuthenticated ? apiKey : -1),
      (sizeBytes, apiKey) => this.#mayReceive(sizeBytes, apiKey),
    );
    const socket = settings.reads.attach(accepted.socket, (chunk) => {
      this.#decoder.push(chunk);
      this.run();
      this.#decoder.copyRemainder();
    });
    this.#socket = socket;
    this.#outgoing = new Outgoing(socket, {
      isOpen: () => !this.#closed && !this.#silent && !this.#isHanging,
      flushed: () => {
        if (!this.#ending) this.run();
      },
      ended: () => this.#end("sent a request that has no valid response"),
    });
    this.id = accepted.id;
    this.remote = accepted.remote;
    this.#dispatcher = new RequestDispatcher(accepted, settings, {
      outgoing: this.#outgoing,
      client: this.#client,
      isClosed: () => this.#closed || this.#silent,
      authenticated: () => {
        this.#isAuthenticated = true;
        if (this.#authTimer) clearTimeout(this.#authTimer);
      },
      mute: (forMs) => this.#mute(forMs),
      reject: (reason, delayMs, respond) => this.#rejectAfterDelay(reason, delayMs, respond),
      log: (level, what) => this.#logger(level, what),
    });
    this.#idleTimer = startIdleTimer(socket, settings.limits.idleTimeoutMs, () => this.#onIdle());
    socket.on("drain", () => this.run());
    socket.on("error", (error: NodeJS.ErrnoException) =>
      this.#logger("debug", `failed: ${error.code ?? error.message}`),
    );
    socket.on("close", () => this.#onClosed());
    if (sasl !== null)
      this.#authTimer = setTimeout(
        () => this.#end(`did not send ${sasl.requirement} in time`),
        settings.limits.authTimeoutMs,
      );
    socket.resume();
  }

  /** Reads and handles requests until a limit is reached. */
  run(): void {
    const { sasl } = this.#dispatcher;
    try {
      while (!this.#closed && !this.#silent && !this.#ending) {
        if (this.#isHanging || this.#isFull() || this.#muteTimer !== null || sasl?.isBlocked) break;
        const frame = this.#held ?? this.#decoder.next(this.#frameBytesMax());
        this.#held = null;
        if (frame === null) {
          if (this.#decoder.isWaiting) break;
          if (!this.#isReading) this.#socket.resume();
          this.#isReading = true;
          return;
        }
        if (sasl?.session.expectsBareToken) sasl.receiveBare(frame);
        else {
          const numbers = peekRequest(frame);
          if (this.#isAuthenticated && !this.#mayHandle(numbers.apiKey)) {
            this.#held = frame;
            break;
          }
          this.#dispatcher.dispatch(frame, numbers);
          if (this.#dispatcher.isWaiting) {
            this.#held = frame;
            this.#settings.retryLater(this);
            break;
          }
        }
        if (this.#hasReservation) this.#releaseMemory();
      }
      this.#isReading = false;
      this.#socket.pause();
    } catch (error) {
      if (error instanceof FrameTooLarge) this.#reject(this.#explain(error));
      else if (error instanceof FrameError || error instanceof ProtocolError)
        this.#reject(`sent an invalid request: ${error.message}`, "info");
      else {
        // The position in the stream is now unknown.
        this.#reject("sent a request that caused an internal error");
        throw error;
      }
    }
  }

  /** Stops reading and writing without notifying the remote side (isolation). */
  silence(): void {
    this.#silent = true;
    this.#socket.pause();
    clearInterval(this.#idleTimer);
    if (this.#authTimer) clearTimeout(this.#authTimer);
  }

  /** Unlike `silence`, a hang loses no bytes. The cluster's own processes keep their connections (FO4). */
  setOutage(mode: OutageMode | null): void {
    const isOwn = isNode(this.#dispatcher.principal) || OWN_SOFTWARE.has(this.#client.software.name);
    if (this.#socket.destroyed || (isOwn && !this.#isHanging)) return;
    this.#isHanging = mode !== null;
    if (mode === "refuse") return this.destroy();
    this.#outgoing.flush();
    this.resume();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /** Sends pending responses, then closes the connection. */
  end(): void {
    this.#ending = true;
    this.#outgoing.flush();
    this.#closeSocket();
  }

  /** Closes the connection to free resources; the console shows the reason. */
  evict(reason: string): void {
    this.#reject(`was evicted: ${reason}`, "info");
  }

  /** Closes the connection if its login is no longer valid. */
  endIfRevoked(reason: string): void {
    if (!this.#ending && (this.#dispatcher.sasl?.isRevoked || this.#caller.isCurrent?.() === false))
      this.#reject(`lost its login: ${reason}`, "info");
  }

  get client(): ClientRecord {
    return this.#client;
  }

  /** A snapshot of the connection's details. */
  describe(): ConnectedClient {
    return this.#client.describe({
      connectionId: this.id,
      remote: this.remote,
      principal: principalText(this.#dispatcher.principal),
      bytesIn: this.#socket.bytesRead,
      bytesOut: this.#socket.bytesWritten,
      closedMs: this.#closed ? Date.now() : null,
    });
  }

  /** Bytes of responses that the remote side has not read. */
  get outputBytes(): number {
    return this.#socket.writableLength;
  }

  get receivedBytes(): number | null {
    const isWaitingForSender = this.#isReading || this.#socket.writableLength > this.#settings.limits.outputBytesMax;
    return isWaitingForSender ? this.#socket.bytesRead : null;
  }

  /** Deferred, because another connection is running now. */
  resume(): void {
    setImmediate(() => this.run());
  }

  abort(): void {
    this.#reject("stalled during a large request while other connections were waiting for memory");
  }

  #mayReceive(sizeBytes: number, apiKey: number): boolean {
    const { advertised, incoming } = this.#settings;
    if (this.#isAuthenticated && !advertised.has(apiKey))
      throw new FrameError(`${sizeBytes} bytes that start with an unknown API key`);
    this.#hasReservation = true;
    return incoming.take(this, sizeBytes, this.#isAuthenticated);
  }

  #releaseMemory(): void {
    this.#hasReservation = false;
    this.#settings.incoming.release(this);
  }

  #explain(error: FrameTooLarge): string {
    const bound = this.#isAuthenticated ? "(socket.request.max.bytes)" : `before ${this.#security.sasl?.requirement}`;
    return otherProtocol(error.sizeBytes, protocolName(this.#security)) ?? `sent ${error.message} ${bound}`;
  }

  #frameBytesMax(): number {
    const { limits } = this.#settings;
    if (this.#isAuthenticated) return limits.frameBytesMax;
    return this.#security.sasl?.frameBytesMax ?? limits.preAuthFrameBytesMax;
  }

  #isFull(): boolean {
    const { limits } = this.#settings;
    return (
      this.#outgoing.count >= limits.inFlightMax ||
      this.#outgoing.requestBytes >= limits.inFlightBytesMax ||
      this.#socket.writableLength > (this.#isAuthenticated ? limits.outputBytesMax : PRE_AUTH_OUTPUT_BYTES_MAX)
    );
  }

  /** Whether the request can be dispatched now. If not, a fetch response or the retry timer calls `run` again. */
  #mayHandle(apiKey: number): boolean {
    if (isFetch(apiKey)) return this.#outgoing.fetches < this.#settings.limits.inFlightFetchesMax;
    if (apiKey !== ApiKey.Produce || !this.#settings.shouldPauseProduce()) return true;
    this.#settings.retryLater(this);
    return false;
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

  /** Closes the connection and records the reason for the console. */
  #reject(reason: string, level: "info" | "warn" = "warn"): void {
    this.#client.recordRejection(reason);
    if (!this.#ending) this.#settings.onRejected(this.describe());
    this.#end(reason, level);
  }

  /** Stops reading at once, but responds and closes only after the delay, which slows down guessing (SA8). */
  #rejectAfterDelay(reason: string, delayMs = 0, respond?: () => void): void {
    if (this.#closed || this.#silent || this.#ending) return;
    if (delayMs === 0 && respond === undefined) return this.#reject(reason);
    this.#ending = true;
    this.#client.recordRejection(reason);
    this.#settings.onRejected(this.describe());
    this.#logger("warn", `was disconnected: it ${reason}`);
    setTimeout(() => {
      respond?.();
      this.end();
    }, delayMs).unref();
  }

  /** Logs the reason and closes the connection, as Kafka does when it cannot respond. */
  #end(reason: string, level: "info" | "warn" = "info"): void {
    if (this.#closed || this.#silent || this.#ending) return;
    this.#ending = true;
    this.#logger(level, `was disconnected: it ${reason}`);
    this.#closeSocket();
  }

  /** Flushes buffered output first, but waits only briefly for a remote side that does not read. */
  #closeSocket(): void {
    this.#socket.destroySoon();
    setTimeout(() => this.#socket.destroy(), CLOSE_TIMEOUT_MS).unref();
  }

  #onIdle(): void {
    // A connection that the listener has paused, or that waits for a response, is not idle.
    if (this.#isHanging || this.#muteTimer !== null || this.#decoder.isWaiting || this.#outgoing.count > 0) return;
    this.#end(`was idle for ${this.#settings.limits.idleTimeoutMs} ms`);
  }

  #onClosed(): void {
    this.#closed = true;
    this.#held = null;
    this.#releaseMemory();
    clearInterval(this.#idleTimer);
    if (this.#muteTimer) clearTimeout(this.#muteTimer);
    if (this.#authTimer) clearTimeout(this.#authTimer);
    this.#dispatcher.onClosed();
    this.#settings.onClosed(this);
  }

  #logger(level: "debug" | "info" | "warn" | "error", what: string): void {
    const who = this.#settings.listener === "client" ? "the client" : "the peer";
    this.#settings.logger(level, `${who} at ${this.remote} ${what}`, { connection: this.id });
  }
}
