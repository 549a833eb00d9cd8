/**
 * Maintains one connection to a cluster. It tries the gateways in turn with backoff, detects silence, and falls back to
 * SSE if WebSockets are blocked. `LiveSocket` manages the subscriptions on it.
 *
 * idle -> connecting -> live -> waiting -> connecting ...; `refused` until `retryNow`, `stopped` until `start`.
 */
import {
  type ClientFrame,
  CLOSE_HELLO_TIMEOUT,
  CLOSE_SHUTDOWN,
  CLOSE_UNAUTHENTICATED,
  isReconnectable,
  type ServerFrame,
} from "@vitrine/api";
import { Backoff } from "./backoff.ts";
import type { LiveSocketOptions, LiveStatus } from "./live-types.ts";
import { openSse } from "./sse-transport.ts";
import { notifyAll } from "./notify-listeners.ts";
import type { Transport } from "./transport.ts";
import { TransportChoice } from "./transport-choice.ts";
import { openWebSocket } from "./ws-transport.ts";

/** The close code for a connection that ended without a close frame (RFC 6455). */
const LOST = 1006;
/** The server sends a frame every second while a view is watched, so this much silence means a dead connection. */
const SILENT_WATCHED_MS = 10_000;
const SILENT_IDLE_MS = 60_000;
/** The timeout for the `welcome` frame. */
const WELCOME_MS = 8_000;
/** After an outage all clients queue at the gateway, so timing out early would only add handshakes. */
const RESTART_WELCOME_MS = 20_000;
/** How often a connection with a token checks for a newer one. */
const TOKEN_CHECK_MS = 200;
/** The limit on known gateways. Alternatives from `goodbye` frames evict the oldest. */
const GATEWAYS_MAX = 16;

export type SubscriptionFrame = Exclude<ServerFrame, { t: "welcome" | "authed" | "ping" | "goodbye" | "records" }>;

/** The receiver of a connection's frames. */
export interface LiveTraffic {
  /** Called on `welcome`. The new session has no subscriptions yet. */
  welcomed(): void;
  /** Receives a `records` frame unparsed, to preserve its values. `chars` is the credit that it used. */
  records(text: string, chars: number): void;
  /** `text` is the frame as it arrived, with all digits of its numbers. */
  frame(frame: SubscriptionFrame, text: string): void;
  /** Whether a view is watched, in which case the server sends a frame every second. */
  isWatching(): boolean;
}

export class LiveConnection {
  readonly #options: LiveSocketOptions;
  readonly #traffic: LiveTraffic;
  readonly #backoff: Backoff;
  #gateways: string[];
  #transport: Transport | null = null;
  #welcomed = false;
  /** The `welcome` of the SSE transport has none. */
  #features: readonly string[] | undefined;
  /** The last session id, which the next connection sends to resume its group members. */
  #session: string | undefined;
  readonly #listeners = new Set<(status: LiveStatus) => void>();
  #status: LiveStatus;
  readonly #choice = new TransportChoice();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #watchdog: ReturnType<typeof setInterval> | undefined;
  #lastFrameAt: number | null = null;
  #goodbyeMs: number | null = null;
  #token: string | undefined;
  /** Counts dropped connections, so that a token that arrives too late opens nothing. */
  #drops = 0;

  constructor(options: LiveSocketOptions, traffic: LiveTraffic) {
    this.#options = options;
    this.#traffic = traffic;
    this.#gateways = [...options.gateways];
    this.#backoff = new Backoff(options.random ?? Math.random);
    const gateway = this.#gateways[0] ?? "";
    this.#status = {
      state: "idle",
      transport: null,
      gateway,
      attempt: 0,
      retryInMs: null,
      reason: null,
      paused: false,
      broker: null,
    };
  }

  get status(): LiveStatus {
    return this.#status;
  }

  /** Whether `welcome` has arrived, so that frames can be sent. */
  get isWelcomed(): boolean {
    return this.#welcomed;
  }

  /** Whether a server is connected, and its `welcome` listed the feature. */
  offers(feature: string): boolean {
    return this.#welcomed && this.#features?.includes(feature) === true;
  }

  /** Returns a function that removes the listener. */
  onStatus(listener: (status: LiveStatus) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Milliseconds since the last frame, or null before the first. */
  ageMs(): number | null {
    return this.#lastFrameAt === null ? null : performance.now() - this.#lastFrameAt;
  }

  start(): void {
    if (this.#status.state === "idle" || this.#status.state === "stopped") this.#connect();
  }

  /** Closes the connection without reconnecting, until `start` is called. */
  stop(): void {
    this.#drop();
    this.#set({ state: "stopped", retryInMs: null, transport: null });
  }

  /** Reconnects immediately if the state is `waiting` or `refused`. */
  retryNow(): void {
    if (this.#status.state !== "waiting" && this.#status.state !== "refused") return;
    this.#connect();
  }

  /** Reconnects if a welcomed connection has been silent for this long. */
  checkSilence(limitMs: number): void {
    if (this.#welcomed && this.ageMs()! > limitMs) this.#lost(LOST, "the gateway stopped responding");
  }

  setPaused(paused: boolean): void {
    this.#set({ paused });
  }

  /** Frames before `welcome` are dropped. The owner resends its subscriptions when it arrives. */
  send(frame: ClientFrame): void {
    if (this.#welcomed) this.#transport?.send(frame);
  }

  /** Sends the frames in one message, so that the server handles them in one turn. Needs a WebSocket. */
  sendAll(frames: readonly ClientFrame[]): void {
    if (this.#welcomed) this.#transport?.sendAll?.(frames);
  }

  #connect(): void {
    this.#drop();
    this.#goodbyeMs = null;
    const gateway = this.#gateways[this.#status.attempt % this.#gateways.length] ?? "";
    const kind = this.#kind();
    const drops = this.#drops;
    this.#set({ state: "connecting", gateway, transport: kind, retryInMs: null, broker: null });
    if (drops !== this.#drops) return;
    const { tokens } = this.#options;
    if (tokens === undefined) return this.#open(gateway, kind);
    tokens.get().then(
      (token) => drops === this.#drops && this.#open(gateway, kind, token),
      (error: Error) => drops === this.#drops && this.#lost(CLOSE_UNAUTHENTICATED, error.message),
    );
  }

  #open(gateway: string, kind: "websocket" | "sse", token?: string): void {
    this.#token = token;
    const open =
      kind === "websocket" ? (this.#options.open?.websocket ?? openWebSocket) : (this.#options.open?.sse ?? openSse);
    const startedAt = performance.now();
    const transport: Transport = open(
      gateway,
      {
        open: () => {
          const resume = this.#session === undefined ? {} : { resume: this.#session };
          transport.send({ t: "hello", client: this.#options.client ?? "vitrine-client", ...resume });
        },
        frame: (text, chars) => {
          if (this.#transport === transport) this.#onText(text, chars);
        },
        closed: (code, reason) => {
          if (this.#transport === transport) this.#lost(code, reason);
        },
      },
      token,
    );
    this.#transport = transport;
    this.#watchdog = setInterval(() => this.#watch(startedAt), token === undefined ? 1_000 : TOKEN_CHECK_MS);
  }

  #kind(): "websocket" | "sse" {
    const requested = this.#options.transport ?? "auto";
    return requested === "auto" ? this.#choice.next(this.#backoff.attempt) : requested;
  }

  /** Whether to continue with the transport that just connected. */
  #acceptsTransport(): boolean {
    const { transport } = this.#status;
    const isChosen = (this.#options.transport ?? "auto") === "auto" && transport !== null;
    return !isChosen || this.#choice.welcomed(transport);
  }

  #lost(code: number, reason: string): void {
    const { transport } = this.#status;
    // Vitrine's close codes start at 4000. A lower one means that a proxy intervened or the server is unreachable.
    if (!this.#welcomed && transport !== null && code < CLOSE_SHUTDOWN) this.#choice.failed(transport);
    const { tokens } = this.#options;
    const needsToken = code === CLOSE_UNAUTHENTICATED && tokens?.isRenewable === true;
    if (needsToken) tokens.rejected(this.#token);
    // A token that expires on an open connection is routine, unless it cannot be replaced.
    const unauthorized = needsToken && !this.#welcomed && { isUnauthorized: true };
    this.#drop();
    const attempt = this.#status.attempt + 1;
    // This client always sends hello, so a timeout means a suspended page or an overloaded server.
    if (!needsToken && !isReconnectable(code) && code !== CLOSE_HELLO_TIMEOUT) {
      this.#set({ state: "refused", attempt, reason, retryInMs: null, transport: null });
      return;
    }
    const retryInMs = this.#choice.isBlocked ? 0 : (this.#goodbyeMs ?? this.#backoff.nextMs());
    this.#timer = setTimeout(() => this.#connect(), retryInMs);
    this.#set({
      state: "waiting",
      attempt,
      reason: reason === "" ? "the connection was lost" : reason,
      retryInMs,
      transport: null,
      ...unauthorized,
    });
  }

  #watch(startedAt: number): void {
    const now = performance.now();
    if (!this.#welcomed) {
      const welcomeMs = this.#session && this.#status.attempt > 1 ? RESTART_WELCOME_MS : WELCOME_MS;
      if (now - startedAt > welcomeMs) this.#lost(LOST, "the gateway did not respond");
      return;
    }
    this.checkSilence(this.#traffic.isWatching() ? SILENT_WATCHED_MS : SILENT_IDLE_MS);
    // If there is no new token in time, the server closes the connection.
    this.#options.tokens?.get().then(
      (token) => this.#useToken(token),
      () => {},
    );
  }

  #useToken(token: string): void {
    if (token === this.#token || !this.#welcomed) return;
    this.#token = token;
    this.send({ t: "auth", token });
    // A stream's token cannot be replaced, so the transport has closed its streams.
    if (this.#transport?.kind === "sse") this.#traffic.welcomed();
  }

  #onText(text: string, chars: number): void {
    this.#lastFrameAt = performance.now();
    if (text.startsWith('{"t":"records"')) this.#traffic.records(text, chars);
    else this.#onFrame(JSON.parse(text) as Exclude<ServerFrame, { t: "records" }>, text);
  }

  #onFrame(frame: Exclude<ServerFrame, { t: "records" }>, text: string): void {
    switch (frame.t) {
      case "welcome":
        if (!this.#acceptsTransport()) {
          this.#connect();
          return;
        }
        this.#session = frame.session;
        this.#features = frame.features;
        this.#welcomed = true;
        this.#backoff.reset();
        this.#options.tokens?.expiresIn(this.#token, frame.expires_in_ms);
        this.#traffic.welcomed();
        this.#set({
          state: "live",
          attempt: 0,
          retryInMs: null,
          reason: null,
          broker: frame.broker,
          ...(this.#status.isUnauthorized && { isUnauthorized: false }),
        });
        return;
      case "authed":
        this.#options.tokens?.expiresIn(this.#token, frame.expires_in_ms);
        return;
      case "ping":
        this.send({ t: "pong", ts: frame.ts });
        return;
      case "goodbye":
        this.#goodbyeMs = frame.reconnect_ms;
        for (const url of frame.alt) this.#addGateway(url);
        return;
      default:
        this.#traffic.frame(frame, text);
    }
  }

  #addGateway(url: string): void {
    const base = url.replace(/^ws/, "http").replace(/\/v1\/ws$/, "");
    if (!this.#gateways.includes(base)) this.#gateways = [...this.#gateways, base].slice(-GATEWAYS_MAX);
  }

  #drop(): void {
    clearTimeout(this.#timer);
    clearInterval(this.#watchdog);
    this.#drops++;
    this.#token = undefined;
    this.#transport?.close();
    this.#transport = null;
    this.#welcomed = false;
  }

  /** Listeners may subscribe, stop or retry, so call this last, or check `#drops` afterwards. */
  #set(change: Partial<LiveStatus>): void {
    this.#status = { ...this.#status, ...change };
    notifyAll(this.#listeners, (listener) => listener(this.#status));
  }
}
