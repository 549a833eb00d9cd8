/**
 * The sessions of this process: WebSockets at `/v1/ws`, and `/frames` requests. A page uses one for all of its views
 * and records.
 */
import { randomInt } from "node:crypto";
import { WS_LIMITS } from "@vitrine/api";
import { everySecond } from "@vitrine/monitoring/live-state";
import type { FastifyInstance } from "fastify";
import { SharedLimit } from "../access/shared-limit.ts";
import { onDisconnectRule } from "../faults/injected-fault.ts";
import type { HttpContext } from "../options.ts";
import type { TailGate } from "../http/tail-gate.ts";
import type { Session, SessionHost, SessionTiming } from "../reading/subscriptions/session.ts";
import { processCapacity } from "../http/capacity.ts";
import { countersIn, gaugesIn } from "../metrics/metrics.ts";
import type { SessionState } from "../routes/live/socket.ts";

export interface LiveEndpointsOptions {
  /** Alternative gateways that clients are offered at shutdown, as `ws://host:port/v1/ws`. */
  readonly alt?: () => readonly string[];
  readonly timing?: Partial<SessionTiming>;
  readonly socketsMax?: number;
  readonly subscriptionsMax?: number;
}

const RECONNECT_MS = 2_000;
/** A record subscription needs about a quarter of the memory of a connection. */
const SUBSCRIPTIONS_PER_SOCKET = 4;

/** Creates the state of `socketRoutes`, and ends the sessions when the instance closes. */
export function serveSessions(
  app: FastifyInstance,
  context: HttpContext,
  gate: TailGate,
  options: LiveEndpointsOptions,
): SessionState {
  const sessions = new Set<Session>();
  const { subscribersMax, advice } = processCapacity();
  const { socketsMax = subscribersMax } = options;
  const sockets = new SharedLimit(
    socketsMax,
    "too-many-sockets",
    `this process has reached its limit of ${socketsMax} WebSockets; retry later, or ${advice}`,
  );
  gaugesIn(context)("vitrine_http_open_websockets", "Open WebSocket connections", () => sockets.open);
  const subscriptionsMax = options.subscriptionsMax ?? subscribersMax * SUBSCRIPTIONS_PER_SOCKET;
  const subscriptions = new SharedLimit(
    subscriptionsMax,
    "too-many-subscriptions",
    `this process has reached its limit of ${subscriptionsMax} subscriptions; retry later, or ${advice}`,
  );
  gaugesIn(context)("vitrine_http_open_subscriptions", "Open record subscriptions", () => subscriptions.open);
  const { unsent } = app;
  gaugesIn(context)("vitrine_http_websocket_unsent_bytes", "Data that waits for slow readers", () => unsent.total);
  const stalledHelp = "WebSockets that were closed because they had stopped reading while memory was short";
  countersIn(context)("vitrine_http_stalled_websockets", stalledHelp, () => unsent.closedCount);
  const responsesHelp = "Responses that were aborted because their client had stopped reading while memory was short";
  countersIn(context)("vitrine_http_stalled_responses", responsesHelp, () => unsent.closedResponseCount);
  const timing = {
    helloMs: WS_LIMITS.hello_ms,
    pingMs: WS_LIMITS.ping_ms,
    heartbeatMs: WS_LIMITS.heartbeat_ms,
    reconnectMs: RECONNECT_MS,
    ...options.timing,
  };
  const state: SessionState = { sessions, sockets, unsent, subscriptions, timing, gate };

  const stopClock = everySecond(() => sendClock(sessions));
  context.closing.addEventListener("abort", () => {
    for (const session of sessions)
      session.drain("restart", randomInt(timing.reconnectMs / 8, timing.reconnectMs), options.alt?.() ?? []);
  });
  if (context.faults !== null)
    onDisconnectRule(context.faults, context.closing, (rule) => {
      for (const session of sessions) session.offerSubscriptions(rule);
    });
  // Members in their reconnection grace period must leave too.
  app.addHook("preClose", async () => state.groups?.closeAll("its server is stopping"));
  app.addHook("onClose", (_app, done) => {
    stopClock();
    done();
  });
  return state;
}

/** The `clock` frame has the server's time and the age of each node's data, and reports an outage (AV6). */
function sendClock(sessions: ReadonlySet<Session>): void {
  let fields: string | undefined;
  const textOf = ({ live, engine, context }: SessionHost) => {
    const hasOutage = !engine.hasQuorum() || engine.outage() || context.faults?.hasHttpOutage;
    fields ??= `"t":"clock","ts":${Date.now()},"ages":${JSON.stringify(live.ages())}`;
    return `{${fields}${hasOutage ? ',"outage":true' : ""}}`;
  };
  for (const session of sessions) session.sendClock(textOf);
}
