/**
 * A transport for proxies that block WebSockets. All subscriptions share one `POST /frames` request, because a browser
 * opens only six connections to a server. When they change, it repeats the request from their positions (PC4).
 */
import {
  type ClientFrame,
  clientProblem,
  CLOSE_IDENTITY_CHANGE,
  CLOSE_UNAUTHENTICATED,
  type SubId,
  type WelcomeFrame,
} from "@vitrine/api";
import { requestFrames } from "./frames-request.ts";
import type { ProblemError } from "./problem-error.ts";
import { joinTabRanking } from "./tab-ranking.ts";
import { deliverMessage, type Transport, type TransportEvents } from "./transport.ts";

/** Changes within this period repeat the request only once. */
const DEBOUNCE_MS = 30;
/** How long a request may take to confirm its subscriptions before a change replaces it. */
const CONFIRM_MS = 5_000;
/** A tab that may not keep its stream reads for at least the first period, and then waits for the second. */
const POLL_MS = 500;
const POLL_PAUSE_MS = 2_000;
/** A timer that is this late may have seen the page's clock jump. */
const JUMP_MS = 1_500;

const NO_GROUPS = clientProblem(
  "no-groups",
  "this connection fell back to SSE, which does not support consumer groups; join with " +
    "POST /groups/{group}/members and poll",
);

interface Subscribed {
  readonly isView: boolean;
  creditBytes: number;
  isPaused?: boolean;
  /** It is part of the current request, and none of its messages were dropped. */
  isStreamed?: boolean;
  isConfirmed?: boolean;
}

export function openSse(baseUrl: string, events: TransportEvents, token?: string, faults?: boolean): Transport {
  const subs = new Map<SubId | undefined, Subscribed>();
  let request: AbortController | undefined;
  let requestedMs = 0;
  let timer: ReturnType<typeof setTimeout> | undefined;
  /** Of the first `welcome`. */
  let identity: string | undefined;
  let isClosed = false;
  /** The last chunk completed no message, so ending the request could prevent all progress on a slow network. */
  let isInMessage = true;
  let pauseEndMs = Infinity;
  let polledMs = performance.now();
  let mayHaveJumped = false;
  const ranking = joinTabRanking(baseUrl);

  const emit = (frame: object) => isClosed || events.frame(JSON.stringify(frame), 0);
  const isWanted = (sub: Subscribed) => !sub.isPaused && sub.creditBytes > 0;

  const isStarting = () =>
    performance.now() - requestedMs < CONFIRM_MS &&
    [...subs.values()].some((sub) => sub.isStreamed && !sub.isConfirmed);

  const pollTimer = setInterval(() => {
    const nowMs = performance.now();
    // A stream cannot request an echo, so only a new request shows whether its messages are really late (FR9).
    mayHaveJumped ||= nowMs - polledMs > JUMP_MS;
    polledMs = nowMs;
    if (mayHaveJumped && !isInMessage && pauseEndMs === Infinity) repeatSoon();
    if (nowMs - requestedMs >= CONFIRM_MS)
      for (const [id, sub] of subs) if (sub.isStreamed && !sub.isConfirmed) events.stalled?.(id!);
    if (pauseEndMs !== Infinity) {
      if (nowMs >= pauseEndMs || ranking.mayStream()) repeatSoon();
    } else if (!ranking.mayStream() && nowMs - requestedMs >= POLL_MS && !isInMessage && !isStarting()) {
      request!.abort();
      pauseEndMs = nowMs + POLL_PAUSE_MS;
    }
  }, POLL_MS / 2);

  const close = () => {
    if (!isClosed) ranking.leave();
    isClosed = true;
    clearInterval(pollTimer);
    clearTimeout(timer);
    request?.abort();
  };

  const fail = (code: number, reason: string) => {
    close();
    events.closed(code, reason);
  };

  const repeatSoon = () => {
    timer ??= setTimeout(() => {
      timer = undefined;
      // Otherwise frequent changes would keep a new subscription from ever starting.
      if (isStarting()) repeatSoon();
      else void stream();
    }, DEBOUNCE_MS);
  };

  const onWelcome = (frame: WelcomeFrame) => {
    const earlier = identity;
    identity = JSON.stringify([frame.caller, frame.key_ids, frame.subject_key_ids]);
    if (earlier === undefined) emit({ ...frame, features: [], limits: undefined });
    else if (earlier === identity) emit({ t: "authed", expires_in_ms: frame.expires_in_ms });
    else fail(CLOSE_IDENTITY_CHANGE, "the token has another user or scope");
  };

  const onMessage = (text: string) => {
    const [, type, id] = /^\[?\{"t":"(\w+)"(?:,"id":(\d+))?/.exec(text) ?? [];
    if (type === "welcome") return onWelcome(JSON.parse(text) as WelcomeFrame);
    const sub = subs.get(Number(id));
    if (id !== undefined && !sub?.isStreamed) return;
    if (sub) sub.isConfirmed = true;
    if (type === "error") subs.delete(Number(id));
    if (sub && type === "records") {
      // The server has no credit limit here. The subscription continues in a later request, once it has credit.
      if (!isWanted(sub)) {
        sub.isStreamed = false;
        return repeatSoon();
      }
      sub.creditBytes -= text.length;
    }
    deliverMessage(text, events);
  };

  const stream = async () => {
    request?.abort();
    const { signal } = (request = new AbortController());
    [requestedMs, pauseEndMs, isInMessage, mayHaveJumped] = [performance.now(), Infinity, true, false];
    const frames: ClientFrame[] = [{ t: "heartbeat" }];
    for (const [id, sub] of subs) {
      const frame = isWanted(sub) ? events.continuation?.(id!) : undefined;
      sub.isStreamed = frame !== undefined;
      sub.isConfirmed = false;
      if (frame) frames.push(frame);
    }
    events.repeated?.();
    try {
      for await (const batch of requestFrames(baseUrl, token, { frames }, signal, faults)) {
        isInMessage = batch.length === 0;
        for (const { type, data } of batch) {
          if (signal.aborted) return;
          if (type !== "close") onMessage(data);
          else {
            const { code, reason } = JSON.parse(data) as { code: number; reason: string };
            fail(code, reason);
          }
        }
        // After the messages, because one of them may be the clock by which this chunk's delay is measured.
        if (!signal.aborted) events.progress?.();
      }
      throw new Error("the stream ended");
    } catch (error) {
      const { problem, message } = error as ProblemError;
      if (!signal.aborted) fail(token !== undefined && problem?.status === 401 ? CLOSE_UNAUTHENTICATED : 1006, message);
    }
  };

  const send = (frame: ClientFrame): void => {
    const sub = subs.get("id" in frame ? frame.id : undefined);
    if (frame.t === "hello") return void stream();
    if (frame.t === "auth") token = frame.token;
    else if (frame.t === "sub") {
      // Like a server's response, the error arrives after `send` returns.
      if ("group" in frame) return queueMicrotask(() => emit({ t: "error", id: frame.id, problem: NO_GROUPS }));
      const creditBytes = "topics" in frame && typeof frame.credit === "object" ? frame.credit.bytes : Infinity;
      subs.set(frame.id, { isView: "view" in frame, creditBytes });
    } else if (frame.t === "unsub") subs.delete(frame.id);
    else if (frame.t === "pause" || frame.t === "resume") {
      for (const one of subs.values())
        if (one === sub || (frame.id === undefined && one.isView)) one.isPaused = frame.t === "pause";
    } else if (frame.t === "credit" && sub) {
      sub.creditBytes += frame.bytes ?? 0;
      if (sub.isStreamed || !isWanted(sub)) return;
    } else return;
    repeatSoon();
  };

  queueMicrotask(() => isClosed || events.open());
  return { kind: "sse", send, close };
}
