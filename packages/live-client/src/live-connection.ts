/**
 * Maintains one connection to a cluster. It tries the gateways in turn with backoff, detects silence, and falls back to
 * SSE if WebSockets are blocked. `LiveSocket` manages the subscriptions on it.
 *
 * idle -> connecting -> live -> waiting -> connecting ...; `refused` until `retryNow`, `stopped` until `start`.
 * `#enter` leaves a state, and ends what it owned: an attempt (`connecting`, `live`) or a retry timer (`waiting`).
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
  type WelcomeFrame,
} from "@vitrine/api";
import { Backoff } from "./backoff.ts";
import type { ConnectionStatus } from "./browser-types.ts";
import { ConnectionAttempt } from "./connection-attempt.ts";
import { TransitDelay } from "./lateness.ts";
import type { LiveSocketOptions, LiveStatus } from "./live-types.ts";
import { openSse } from "./sse-transport.ts";
import { notifyAll } from "./notify-listeners.ts";
import type { TransportEvents } from "./transport.ts";
import { TransportChoice } from "./transport-choice.ts";
import { openWebSocket } from "./ws-transport.ts";

/** The close code for a connection that ended without a close frame (RFC 6455). */
const LOST = 1006;
/** The server sends a frame every second while a view is watched, so this much silence means a dead connection. */
const SILENT_WATCHED_MS = 10_000;
/** Two heartbeats. With the two checks that confirm it, a dead connection is found within 15 s (PC5). */
const SILENT_MS = 13_000;
/** After a change of the network. A WebSocket requests a heartbeat, and SSE has to wait for the next one. */
const PROBE_MS = { websocket: 3_000, sse: 7_000 };
/** A late connection that is silent for this long may have emptied its backlog. A heartbeat then finds out. */
const DRAINED_MS = 500;
/** The timeout for the `welcome` frame. */
const WELCOME_MS = 8_000;
/** For a WebSocket, right after SSE has connected. */
const REACHABLE_WELCOME_MS = 4_000;
/** After an outage all clients queue at the gateway, so timing out early would only add handshakes. */
const RESTART_WELCOME_MS = 20_000;
/** The limit on known gateways. Alternatives from `goodbye` frames evict the oldest. */
const GATEWAYS_MAX = 16;

const TRANSPORTS = { websocket: openWebSocket, sse: openSse };
const UNCONNECTED = { transport: null, retryInMs: null };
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
export interface LiveTraffic extends Pick<TransportEvents, "continuation" | "stalled"> {
  /** Called on `welcome`. The new session has no subscriptions yet. */
  welcomed(frame: WelcomeFrame, previous: WelcomeFrame | undefined): void;
  /** Receives a `records` frame unparsed, to preserve its values. `chars` is the credit that it used. */
  records(text: string, chars: number): void;
  /** `text` is the frame as it arrived, with all digits of its numbers. */
  frame(frame: SubscriptionFrame, text: string): void;
  /** Called when `isLate` has changed. */
  lateness?(): void;
  /** Whether a view is watched, in which case the server sends a frame every second. */
  isWatching(): boolean;
}

export class LiveConnection {
  /** The wall clock at the last frame, or 0 before the first. */
  contactMs = 0;
  readonly #options: LiveSocketOptions;
  readonly #traffic: LiveTraffic;
  readonly #backoff: Backoff;
  readonly #choice = new TransportChoice();
  readonly #listeners = new Set<(status: LiveStatus) => void>();
  #status: LiveStatus;
  #attempt: ConnectionAttempt | undefined;
  #retryTimer: ReturnType<typeof setTimeout> | undefined;
  #gateways: readonly string[];
  /** The next connection sends its session id, to resume its group members. */
  #lastWelcome: WelcomeFrame | undefined;
  #lastFrameAt: number | null = null;
  /** Less than half of the server's rate limit, because one of its periods can span two of the pacer's. */
  #rateShare = 0.45;
  #tokenFailures = 0;

  constructor(options: LiveSocketOptions, traffic: LiveTraffic) {
    this.#options = options;
    this.#traffic = traffic;
    this.#gateways = [...options.gateways];
    this.#backoff = new Backoff(options.random ?? Math.random);
    const gateway = this.#gateways[0] ?? "";
    this.#status = { ...UNCONNECTED, state: "idle", gateway, attempt: 0, reason: null, paused: false, broker: null };
  }

  get status(): LiveStatus {
    return this.#status;
  }

  /** The status as `onStatus` of a page's client reports it. */
  get pageStatus(): ConnectionStatus {
    const { state, reason, isUnauthorized } = this.#status;
    if (isUnauthorized && (state === "waiting" || state === "connecting")) return { state: "unauthorized", reason };
    return { state: state === "idle" ? "connecting" : state === "stopped" ? "closed" : state, reason };
  }

  /** Whether `welcome` has arrived, so that frames can be sent. */
  get isWelcomed(): boolean {
    return this.#attempt?.welcome !== undefined;
  }

  /** Whether a server is connected and has the feature. SSE has none, and 0.6.0 lacks `echo` and `replaces`. */
  offers(feature: string): boolean {
    return this.#attempt?.welcome?.features?.includes(feature) === true;
  }

  /** Whether messages arrive several seconds after they were sent (FR1). */
  get isLate(): boolean {
    return this.#attempt?.transit.isLate === true;
  }

  /** The user of the latest `welcome`. */
  get caller(): string | undefined {
    return this.#lastWelcome?.caller;
  }

  get canRenew(): boolean {
    return this.#options.tokens?.isRenewable === true;
  }

  /** Gets a new token. Frames that are sent after this resolves are authorized with it. Never rejects. */
  async renew(): Promise<void> {
    const { tokens } = this.#options;
    try {
      await tokens!.renew();
      await this.#attempt?.auth;
      const token = await tokens!.get();
      if (this.#attempt?.welcome) await this.#attempt.useToken(token);
      else if (this.#attempt?.transport && this.#attempt.token !== token) this.#connect();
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
    if (!this.isWelcomed) return this.#connect();
    this.#choice.keep(this.#status.transport);
    this.#connect("the client has replaced the connection");
  }

  /** Closes the connection without reconnecting, until `start` is called. */
  stop(): void {
    for (const type of PAGE_EVENTS) page.removeEventListener?.(type, this.#onPageEvent);
    this.#enter({ state: "stopped" });
  }

  /** Reconnects immediately if the state is `waiting` or `refused`. */
  retryNow(): void {
    if (this.#status.state !== "waiting" && this.#status.state !== "refused") return;
    this.#connect();
  }

  setPaused(paused: boolean): void {
    this.#set({ paused });
  }

  /** Frames before `welcome` are dropped. The owner resends its subscriptions when it arrives. */
  send(frame: ClientFrame): void {
    this.#attempt?.send(frame);
  }

  /** Sends the frames in one message, so that the server handles them in one turn. Needs a WebSocket. */
  sendAll(frames: readonly ClientFrame[]): void {
    if (this.#attempt?.welcome) this.#attempt.transport!.sendAll?.(frames);
  }

  /** These events are only hints: a server on the same host is reachable while the browser is offline. */
  readonly #onPageEvent = ({ type }: Event): void => {
    const { state, transport } = this.#status;
    if (type === "visibilitychange" && page.document?.hidden) return;
    if (this.isWelcomed) {
      this.#attempt!.probeEndMs = Math.min(this.#attempt!.probeEndMs, performance.now() + PROBE_MS[transport!]);
      this.send({ t: "heartbeat" });
    } else if (state === "waiting" ? type !== "offline" : state === "connecting" && type === "online") {
      this.#backoff.reset();
      this.#connect();
    }
  };

  #connect(reason = this.#status.reason): void {
    const { tokens, transport: requested = "auto" } = this.#options;
    const gateway = this.#gateways[this.#status.attempt % this.#gateways.length] ?? "";
    const transport = requested === "auto" ? this.#choice.next(this.#backoff.attempt) : requested;
    const attempt = new ConnectionAttempt();
    const isCurrent = () => attempt === this.#attempt;
    const hello = { t: "hello", client: this.#options.client ?? "vitrine-client" } as const;
    const events: TransportEvents = {
      open: () =>
        attempt.transport!.send({ ...hello, ...(this.#lastWelcome && { resume: this.#lastWelcome.session }) }),
      frame: (text, chars) => isCurrent() && this.#onText(attempt, text, chars),
      progress: () => this.#onProgress(attempt),
      continuation: (id) => this.#traffic.continuation?.(id),
      repeated: () => this.#measure(attempt, () => (attempt.transit = new TransitDelay())),
      stalled: (id) => this.#traffic.stalled?.(id),
      closed: (code, reason) => isCurrent() && this.#lost(code, reason),
    };
    const open = (token?: string) => {
      if (!isCurrent()) return;
      const opened = (this.#options.open ?? TRANSPORTS)[transport](gateway, events, token, this.#options.faults);
      attempt.opened(opened, token, (openMs) => this.#check(attempt, openMs));
    };
    this.#enter({ state: "connecting", gateway, transport, reason, broker: null }, attempt);
    if (tokens === undefined) open();
    else if (isCurrent())
      tokens.get().then(open, (error: Error) => events.closed(CLOSE_UNAUTHENTICATED, error.message));
  }

  #lost(code: number, reason: string, isTimeout = false): void {
    const { auth, welcome, token, goodbyeMs } = this.#attempt!;
    // A token with another scope needs another connection, and nothing is wrong.
    if (code === CLOSE_IDENTITY_CHANGE && auth) return this.reconnect();
    // Vitrine's close codes start at 4000. A lower one means that a proxy intervened or the server is unreachable.
    if (!welcome && code < CLOSE_SHUTDOWN) this.#choice.failed(this.#status.transport!, isTimeout);
    const needsToken = code === CLOSE_UNAUTHENTICATED && this.canRenew;
    if (needsToken) this.#options.tokens!.rejected(token);
    // A token that has expired is routine, unless it cannot be replaced although the network works.
    const hasNoToken = needsToken && !welcome && page.navigator?.onLine !== false;
    const unauthorized = hasNoToken && ++this.#tokenFailures > 1 && { isUnauthorized: true };
    // A stalled network can deliver the frames of several seconds at once.
    if (code === CLOSE_TOO_MANY) this.#rateShare = Math.max(0.1, this.#rateShare / 2);
    const attempt = this.#status.attempt + 1;
    // This client always sends hello, so a timeout means a suspended page or an overloaded server.
    if (!needsToken && !isReconnectable(code) && code !== CLOSE_HELLO_TIMEOUT && code !== CLOSE_TOO_MANY)
      return this.#enter({ state: "refused", attempt, reason });
    const retryInMs = this.#choice.isBlocked && !needsToken ? 0 : (goodbyeMs ?? this.#backoff.nextMs());
    this.#enter({ state: "waiting", attempt, reason: reason || "the connection was lost", retryInMs, ...unauthorized });
  }

  #check(attempt: ConnectionAttempt, openMs: number): void {
    if (!attempt.welcome) {
      const firstMs = this.#choice.isReachable ? REACHABLE_WELCOME_MS : WELCOME_MS;
      const welcomeMs = this.#lastWelcome && this.#status.attempt > 1 ? RESTART_WELCOME_MS : firstMs;
      if (openMs > welcomeMs) this.#lost(LOST, "the gateway did not respond", true);
      return;
    }
    const isSilent = this.ageMs()! > (this.#traffic.isWatching() ? SILENT_WATCHED_MS : SILENT_MS);
    attempt.silentChecks = isSilent || performance.now() > attempt.probeEndMs ? attempt.silentChecks + 1 : 0;
    // After the page was blocked or suspended, this timer can run before the messages that have arrived meanwhile.
    if (attempt.silentChecks > 1) return this.#lost(LOST, "the gateway stopped responding");
    // The silence may only be a jump of the page's clock, and a working connection then responds before the next check.
    const isInDoubt = (isSilent && this.offers("echo")) || (this.isLate && this.ageMs()! > DRAINED_MS);
    if (isInDoubt && !attempt.awaitsHeartbeat) {
      attempt.awaitsHeartbeat = true;
      this.send({ t: "heartbeat" });
    }
    // If there is no new token in time, the server closes the connection.
    this.#options.tokens?.get().then(
      (token) => void this.#attempt?.useToken(token),
      () => {},
    );
  }

  #measure(attempt: ConnectionAttempt, change: () => void): void {
    const wasLate = attempt.transit.isLate;
    change();
    if (attempt.transit.isLate !== wasLate) this.#traffic.lateness?.();
  }

  #onProgress(attempt: ConnectionAttempt, heartbeat?: Extract<ServerFrame, { t: "heartbeat" }>): void {
    const { clock_ms: clockMs, echo } = heartbeat ?? {};
    const nowMs = (this.#lastFrameAt = performance.now());
    this.contactMs = Date.now();
    attempt.probeEndMs = Infinity;
    attempt.silentChecks = 0;
    attempt.awaitsHeartbeat = false;
    const { transit } = attempt;
    this.#measure(attempt, () =>
      clockMs === undefined ? transit.onMessage(nowMs) : transit.onClock(clockMs, nowMs, echo),
    );
    if (echo !== undefined) attempt.awaitsEcho = false;
    else if (transit.isSuspect && !attempt.awaitsEcho && this.offers("echo")) {
      attempt.awaitsEcho = true;
      attempt.send({ t: "heartbeat", echo: nowMs });
    }
  }

  #onText(attempt: ConnectionAttempt, text: string, chars: number): void {
    const isRecords = text.startsWith('{"t":"records"');
    const frame = isRecords ? undefined : (JSON.parse(text) as Exclude<ServerFrame, { t: "records" }>);
    this.#onProgress(attempt, frame?.t === "heartbeat" ? frame : undefined);
    if (frame === undefined) return this.#traffic.records(text, chars);
    switch (frame.t) {
      case "welcome":
        return this.#onWelcome(attempt, frame);
      case "authed":
        this.#options.tokens?.expiresIn(attempt.token, frame.expires_in_ms);
        return attempt.endAuth();
      case "heartbeat":
        return;
      case "ping":
        return this.send({ t: "pong", ts: frame.ts });
      case "goodbye":
        attempt.goodbyeMs = frame.reconnect_ms;
        return frame.alt.forEach((url) => this.#addGateway(url));
      default:
        this.#traffic.frame(frame, text);
    }
  }

  #onWelcome(attempt: ConnectionAttempt, frame: WelcomeFrame): void {
    const { tokens, transport = "auto" } = this.#options;
    if (transport === "auto" && !this.#choice.welcomed(this.#status.transport!)) return this.#connect();
    const previous = this.#lastWelcome;
    this.#lastWelcome = frame;
    this.#tokenFailures = 0;
    this.#backoff.reset();
    attempt.welcomed(frame, this.#rateShare);
    tokens?.expiresIn(attempt.token, frame.expires_in_ms);
    this.send({ t: "heartbeat" });
    this.#traffic.welcomed(frame, previous);
    const authorized = this.#status.isUnauthorized && { isUnauthorized: false };
    this.#set({ state: "live", attempt: 0, reason: null, broker: frame.broker, ...authorized });
  }

  #addGateway(url: string): void {
    const base = url.replace(/^ws/, "http").replace(/\/v1\/ws$/, "");
    if (!this.#gateways.includes(base)) this.#gateways = [...this.#gateways, base].slice(-GATEWAYS_MAX);
  }

  #enter(status: Partial<LiveStatus>, attempt?: ConnectionAttempt): void {
    clearTimeout(this.#retryTimer);
    this.#attempt?.close();
    this.#attempt = attempt;
    if (status.state === "waiting") this.#retryTimer = setTimeout(() => this.#connect(), status.retryInMs!);
    this.#set({ ...UNCONNECTED, ...status });
  }

  /** Listeners may subscribe, stop or retry, so call this last, or check `#attempt` afterwards. */
  #set(change: Partial<LiveStatus>): void {
    this.#status = { ...this.#status, ...change };
    notifyAll(this.#listeners, (listener) => listener(this.#status));
  }
}
