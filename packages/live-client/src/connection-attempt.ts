/**
 * One connection, from getting its token until it is closed. Nothing in it outlives a reconnect.
 *
 * new -> opened (it has a transport) -> welcomed (frames can be sent); `close` ends any of them.
 */
import type { ClientFrame, WelcomeFrame } from "@vitrine/api";
import { FramePacer } from "./frame-pacer.ts";
import { TransitDelay } from "./lateness.ts";
import type { Transport } from "./transport.ts";

/** How often a connection checks for silence, or with a token also for a newer one. */
const CHECK_MS = 900;
const TOKEN_CHECK_MS = 200;

export class ConnectionAttempt {
  token: string | undefined;
  transport: Transport | undefined;
  welcome: WelcomeFrame | undefined;
  /** Resolves when the server has accepted the `auth` frame in progress, or the connection has ended. */
  auth: Promise<void> | undefined;
  /** The reconnect delay from `goodbye`. */
  goodbyeMs: number | undefined;
  /** The connection counts as dead unless something arrives by then. */
  probeEndMs = Infinity;
  silentChecks = 0;
  /** A late connection has requested one, and nothing has arrived since. */
  awaitsHeartbeat = false;
  /** It has requested an echo, which has not arrived yet (FR9). */
  awaitsEcho = false;
  transit = new TransitDelay();
  #onAuthed = () => {};
  #pacer: FramePacer | undefined;
  #watchdog: ReturnType<typeof setInterval> | undefined;

  opened(transport: Transport, token: string | undefined, check: (openMs: number) => void): void {
    const startMs = performance.now();
    [this.transport, this.token] = [transport, token];
    this.#watchdog = setInterval(() => check(performance.now() - startMs), token ? TOKEN_CHECK_MS : CHECK_MS);
  }

  welcomed(frame: WelcomeFrame, rateShare: number): void {
    this.welcome = frame;
    this.#pacer = new FramePacer(this.transport!, (frame.limits?.messages_per_second ?? Infinity) * rateShare);
  }

  send(frame: ClientFrame): void {
    this.#pacer?.add(frame);
  }

  useToken(token: string): Promise<void> | undefined {
    if (token !== this.token && this.welcome && !this.auth) {
      this.token = token;
      this.auth = new Promise((resolve) => (this.#onAuthed = resolve));
      this.send({ t: "auth", token });
    }
    return this.auth;
  }

  endAuth(): void {
    this.#onAuthed();
    this.auth = undefined;
  }

  close(): void {
    clearInterval(this.#watchdog);
    this.#pacer?.stop();
    this.endAuth();
    this.transport?.close();
  }
}
