/**
 * Maintains one connection to a cluster. It tries the gateways in turn with backoff, detects silence, and falls back to
 * SSE if WebSockets are blocked. `LiveSocket` manages the subscriptions on it.
 *
 * idle -> connecting -> live -> waiting -> connecting ...; `refused` until `retryNow`, `stopped` until `start`.
 */
import {
  type ClientFrame,
  CLOSE_HELLO_TIMEOUT,
  CLOSE_IDENTITY_CHANGE,
  CLOSE_SHUTDOWN,
  CLOSE_TOO_MANY,
  CLOSE_UNAUTHENTICATED,
  isReconnectable,
  type ServerFrame,
  type SubId,
  type WelcomeFrame,
} from "@vitrine/api";
import { Backoff } from "./backoff.ts";
import { FramePacer } from "./frame-pacer.ts";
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
/** Two heartbeats. With the two checks that confirm it, a dead connection is found within 15 s (PC5). */
const SILENT_MS = 13_000;
/** For a server of an earlier release, which only sends pings. */
const SILENT_WITHOUT_HEARTBEAT_MS = 60_000;
/** After a change of the network. A WebSocket requests a heartbeat, and SSE has to wait for the next one. */
const PROBE_MS = { websocket: 3_000, sse: 7_000 };
/** The timeout for the `welcome` frame. */
const WELCOME_MS = 8_000;
/** For a WebSocket, right after SSE has connected. */
const REACHABLE_WELCOME_MS = 4_000;
/** After an outage all clients queue at the gateway, so timing out early would only add handshakes. */
const RESTART_WELCOME_MS = 20_000;
/** How often a connection checks for silence, or with a token also for a newer one. */
const CHECK_MS = 900;
const TOKEN_CHECK_MS = 200;
/** The limit on known gateways. Alternatives from `goodbye` frames evict the oldest. */
const GATEWAYS_MAX = 16;

const PAGE_EVENTS = ["online", "offline", "visibilitychange"];

export type SubscriptionFrame = Exclude<
  ServerFrame,
  { t: "welcome" | "authed" | "ping" | "heartbeat" | "goodbye" | "records" }
>;

/** What a browser adds to the global scope. */
const page = globalThis as Partial<Pick<EventTarget, "addEventListener" | "removeEventListener">> & {
  readonly navigator?: { readonly onLine?: boolean };
  readonly document?: { readonly hidden: boolean };
};

/** The receiver of a connection's frames. */
export interface LiveTraffic {
  /** Called on `welcome`. The new session has no subscriptions yet. */
  welcomed(frame: WelcomeFrame): void;
  continuation?(id: SubId): ClientFrame | undefined;
  /** Receives a `records` frame unparsed, to preserve its values. `chars` is the credit that it used. */
  records(text: string, chars: number): void;
  /** `text` is the frame as it arrived, with all digits of its numbers. */
  frame(frame: SubscriptionFrame, text: string): void;
  /** Whether a view is watched, in which case the server sends a frame every second. */
  isWatching(): boolean;
}

export class LiveConnection {
  /** The wall clock at the last frame, or 0 before the first. */
  contactMs = 0;
  readonly #options: LiveSocketOptions;
  readonly #traffic: LiveTraffic;
  readonly #backoff: Backoff;
  #gateways: string[];
  #transport: Transport | null = null;
  #welcomed = false;
  /** The last one. The next connection sends its session id, to resume its group members. */
  #welcome: WelcomeFrame | undefined;
  readonly #pacer = new FramePacer((frame) => this.#transport?.send(frame));
  /** Less than half of the server's rate limit, because one of its periods can span two of the pacer's. */
  #rateShare = 0.45;
  readonly #listeners = new Set<(status: LiveStatus) => void>();
  #status: LiveStatus;
  readonly #choice = new TransportChoice();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #watchdog: ReturnType<typeof setInterval> | undefined;
  #lastFrameAt: number | null = null;
  /** The connection counts as dead unless something arrives by then. */
  #probeEndMs = Infinity;
  #wasSilent = false;
  #goodbyeMs: number | null = null;
  #token: string | undefined;
  #tokenFailures = 0;
  /** Resolves when the server has accepted the `auth` frame in progress, or the connection has ended. */
  #authed: Promise<void> | undefined;
  #onAuthed = () => {};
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
    return this.#welcomed && this.#welcome!.features?.includes(feature);
  }

  /** The user of the latest `welcome`. */
  get caller(): string | undefined {
    return this.#welcome?.caller;
  }

  get canRenew(): boolean {
    return this.#options.tokens?.isRenewable === true;
  }

  /** Gets a new token. Frames that are sent after this resolves are authorized with it. Never rejects. */
  async renew(): Promise<void> {
    const { tokens } = this.#options;
    try {
      await tokens!.renew();
      await this.#authed;
      const token = await tokens!.get();
      if (this.#welcomed) await this.#useToken(token);
      else if (this.#token !== undefined && this.#token !== token) this.#connect();
    } catch {
      // The caller's retry is rejected again, and reports that.
    }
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
    if (this.#status.state !== "idle" && this.#status.state !== "stopped") return;
    for (const type of PAGE_EVENTS) page.addEventListener?.(type, this.#onPageEvent);
    this.#connect();
  }

  /** Replaces the connection at once, unless it is not started. */
  reconnect(): void {
    if (this.#status.state === "idle" || this.#status.state === "stopped") return;
    if (this.#welcomed) this.#choice.keep(this.#status.transport);
    this.#connect();
  }

  /** Closes the connection without reconnecting, until `start` is called. */
  stop(): void {
    for (const type of PAGE_EVENTS) page.removeEventListener?.(type, this.#onPageEvent);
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
    if (this.#welcomed) this.#pacer.add(frame);
  }

  /** Sends the frames in one message, so that the server handles them in one turn. Needs a WebSocket. */
  sendAll(frames: readonly ClientFrame[]): void {
    if (this.#welcomed) this.#transport?.sendAll?.(frames);
  }

  /** These events are only hints: a server on the same host is reachable while the browser is offline. */
  readonly #onPageEvent = ({ type }: Event): void => {
    const { state, transport } = this.#status;
    if (type === "visibilitychange" && page.document?.hidden) return;
    if (this.offers("heartbeat")) {
      this.#probeEndMs = Math.min(this.#probeEndMs, performance.now() + PROBE_MS[transport!]);
      this.send({ t: "heartbeat" });
    } else if (state === "waiting" ? type !== "offline" : state === "connecting" && type === "online") {
      this.#backoff.reset();
      this.#connect();
    }
  };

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
          const resume = this.#welcome === undefined ? {} : { resume: this.#welcome.session };
          transport.send({ t: "hello", client: this.#options.client ?? "vitrine-client", ...resume });
        },
        frame: (text, chars) => {
          if (this.#transport === transport) this.#onText(text, chars);
        },
        progress: () => this.#onProgress(),
        continuation: (id) => this.#traffic.continuation?.(id),
        closed: (code, reason) => {
          if (this.#transport === transport) this.#lost(code, reason);
        },
      },
      token,
      this.#options.faults,
    );
    this.#transport = transport;
    this.#watchdog = setInterval(() => this.#watch(startedAt), token === undefined ? CHECK_MS : TOKEN_CHECK_MS);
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

  #lost(code: number, reason: string, isTimeout = false): void {
    // A token with another scope needs another connection, and nothing is wrong.
    if (code === CLOSE_IDENTITY_CHANGE && this.#authed !== undefined) return this.reconnect();
    const { transport } = this.#status;
    // Vitrine's close codes start at 4000. A lower one means that a proxy intervened or the server is unreachable.
    if (!this.#welcomed && transport !== null && code < CLOSE_SHUTDOWN) this.#choice.failed(transport, isTimeout);
    const needsToken = code === CLOSE_UNAUTHENTICATED && this.canRenew;
    if (needsToken) this.#options.tokens!.rejected(this.#token);
    // A token that has expired is routine, unless it cannot be replaced although the network works.
    const hasNoToken = needsToken && !this.#welcomed && page.navigator?.onLine !== false;
    const unauthorized = hasNoToken && ++this.#tokenFailures > 1 && { isUnauthorized: true };
    // A stalled network can deliver the frames of several seconds at once.
    if (code === CLOSE_TOO_MANY) this.#rateShare = Math.max(0.1, this.#rateShare / 2);
    this.#drop();
    const attempt = this.#status.attempt + 1;
    // This client always sends hello, so a timeout means a suspended page or an overloaded server.
    if (!needsToken && !isReconnectable(code) && code !== CLOSE_HELLO_TIMEOUT && code !== CLOSE_TOO_MANY) {
      this.#set({ state: "refused", attempt, reason, retryInMs: null, transport: null });
      return;
    }
    const isImmediate = this.#choice.isBlocked && !needsToken;
    const retryInMs = isImmediate ? 0 : (this.#goodbyeMs ?? this.#backoff.nextMs());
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
      const firstMs = this.#choice.isReachable ? REACHABLE_WELCOME_MS : WELCOME_MS;
      const welcomeMs = this.#welcome && this.#status.attempt > 1 ? RESTART_WELCOME_MS : firstMs;
      if (now - startedAt > welcomeMs) this.#lost(LOST, "the gateway did not respond", true);
      return;
    }
    const idleMs = this.offers("heartbeat") ? SILENT_MS : SILENT_WITHOUT_HEARTBEAT_MS;
    const isSilent =
      now > this.#probeEndMs || this.ageMs()! > (this.#traffic.isWatching() ? SILENT_WATCHED_MS : idleMs);
    // After the page was blocked or suspended, this timer can run before the messages that have arrived meanwhile.
    if (isSilent && this.#wasSilent) return this.#lost(LOST, "the gateway stopped responding");
    this.#wasSilent = isSilent;
    // If there is no new token in time, the server closes the connection.
    this.#options.tokens?.get().then(
      (token) => void this.#useToken(token),
      () => {},
    );
  }

  #useToken(token: string): Promise<void> | undefined {
    if (token !== this.#token && this.#welcomed && this.#authed === undefined) {
      this.#token = token;
      this.#authed = new Promise((resolve) => (this.#onAuthed = resolve));
      this.send({ t: "auth", token });
    }
    return this.#authed;
  }

  #endAuth(): void {
    this.#authed = undefined;
    this.#onAuthed();
  }

  #onProgress(): void {
    this.#lastFrameAt = performance.now();
    this.contactMs = Date.now();
    this.#probeEndMs = Infinity;
    this.#wasSilent = false;
  }

  #onText(text: string, chars: number): void {
    this.#onProgress();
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
        this.#welcome = frame;
        this.#tokenFailures = 0;
        this.#pacer.restart((frame.limits?.messages_per_second ?? Infinity) * this.#rateShare);
        this.#welcomed = true;
        this.#backoff.reset();
        this.#options.tokens?.expiresIn(this.#token, frame.expires_in_ms);
        if (this.offers("heartbeat")) this.send({ t: "heartbeat" });
        this.#traffic.welcomed(frame);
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
        this.#endAuth();
        return;
      case "heartbeat":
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
    this.#pacer.restart();
    this.#endAuth();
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
