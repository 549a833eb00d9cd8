/**
 * The sessions of this process: WebSockets at `/v1/ws`, and `/frames` requests. A page uses one for all of its views
 * and records.
 */
import { randomInt } from "node:crypto";
import { httpProblem, type Problem, WS_LIMITS, WS_SUBPROTOCOL } from "@vitrine/api";
import { everySecond } from "@vitrine/monitoring/live-state";
// Imported for the `hide` field that it adds to a route's schema.
import type {} from "@fastify/swagger";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { errorCounterOf } from "@vitrine/http-server";
import { actorOf } from "../access/caller.ts";
import { SharedLimit } from "../access/shared-limit.ts";
import { sendProblem } from "../errors/error-reply.ts";
import { onDisconnectRule } from "../faults/injected-fault.ts";
import type { HttpContext } from "../options.ts";
import type { TailGate } from "../read/tail-gate.ts";
import { parseMessage } from "../subscriptions/client-frames.ts";
import { GroupMemberships } from "../subscriptions/group-memberships.ts";
import { Session, type SessionHost, type SessionTiming } from "../subscriptions/session.ts";
import { processCapacity } from "../http/capacity.ts";
import { releaseRequest, releaseResponse, WS_PATHS } from "../http/upgrade.ts";
import { countersIn, gaugesIn } from "../metrics/metrics.ts";
import { framesRoute } from "./frames-route.ts";
import type { MessageWriter } from "./message-writer.ts";
import { SocketWriter } from "./socket-writer.ts";
import { UnsentBytes } from "./unsent-bytes.ts";

export interface LiveEndpointsOptions {
  /** Alternative gateways that clients are offered at shutdown, as `ws://host:port/v1/ws`. */
  readonly alt?: () => readonly string[];
  readonly timing?: Partial<SessionTiming>;
  readonly socketsMax?: number;
  readonly subscriptionsMax?: number;
  readonly unsent?: ConstructorParameters<typeof UnsentBytes>[0];
}

const RECONNECT_MS = 2_000;
/** A record subscription needs about a quarter of the memory of a connection. */
const SUBSCRIPTIONS_PER_SOCKET = 4;

/** Serves sessions on the instance's server until it closes. */
export function serveSessions(
  app: FastifyInstance,
  context: HttpContext,
  gate: TailGate,
  options: LiveEndpointsOptions,
): void {
  const sessions = new Set<Session>();
  const { subscribersMax, advice } = processCapacity();
  const { socketsMax = subscribersMax } = options;
  const sockets = new SharedLimit(socketsMax, {
    slug: "too-many-sockets",
    title: "Too many sockets",
    detail: `this process has reached its limit of ${socketsMax} WebSockets; retry later, or ${advice}`,
  });
  gaugesIn(context)("vitrine_http_open_websockets", "Open WebSocket connections", () => sockets.open);
  const subscriptionsMax = options.subscriptionsMax ?? subscribersMax * SUBSCRIPTIONS_PER_SOCKET;
  const subscriptions = new SharedLimit(subscriptionsMax, {
    slug: "too-many-subscriptions",
    title: "Too many subscriptions",
    detail: `this process has reached its limit of ${subscriptionsMax} subscriptions; retry later, or ${advice}`,
  });
  gaugesIn(context)("vitrine_http_open_subscriptions", "Open record subscriptions", () => subscriptions.open);
  const unsent = new UnsentBytes(options.unsent);
  gaugesIn(context)("vitrine_http_websocket_unsent_bytes", "Data that waits for slow readers", () => unsent.total);
  const stalledHelp = "WebSockets that were closed because they had stopped reading while memory was short";
  countersIn(context)("vitrine_http_stalled_websockets", stalledHelp, () => unsent.closedCount);
  const timing = {
    helloMs: WS_LIMITS.hello_ms,
    pingMs: WS_LIMITS.ping_ms,
    heartbeatMs: WS_LIMITS.heartbeat_ms,
    reconnectMs: RECONNECT_MS,
    ...options.timing,
  };
  const groups = new GroupMemberships(context.members);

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
  app.addHook("preClose", () => groups.closeAll("its server is stopping"));
  app.addHook("onClose", (_app, done) => {
    stopClock();
    done();
  });
  // No closure in here may use `request`, or each connection would retain it.
  const open = (request: FastifyRequest, writer: MessageWriter, release: () => void): Session => {
    const { engine, identity, live, context: caller, currentServices: services } = request;
    const authenticateToken = tokenCheck(context, request);
    const address = actorOf(request).address ?? "";
    const closed = (ended: Session) => {
      sessions.delete(ended);
      release();
    };
    const session = new Session(writer, {
      groups,
      subscriptions,
      timing,
      faults: caller.faults,
      countError: errorCounterOf(request),
      gate,
      closed,
      engine,
      identity,
      authenticateToken,
      live,
      context: caller,
      services,
      address,
      writerName: request.writerName,
    });
    sessions.add(session);
    return session;
  };
  framesRoute(app, { limits: context.limits, gate, unsent, open });
  for (const url of WS_PATHS)
    app.route({
      method: "GET",
      url,
      config: { permission: { checkedBy: "each frame has its own permission" } },
      // Query parameters of a WebSocket URL are ignored, except `faults`.
      schema: { hide: true, querystring: { type: "object", additionalProperties: true } },
      preHandler(request, reply, done) {
        const problem = request.ws ? upgradeProblem(request, sockets) : null;
        if (problem !== null) return void sendProblem(reply, problem);
        if (request.ws) releaseResponse(reply);
        done();
      },
      handler: (_request, reply) =>
        sendProblem(reply, upgradeNeeded(), { upgrade: "websocket", connection: "Upgrade" }),
      // No closure in here may use `request`, or each connection would retain it.
      wsHandler(socket, request) {
        releaseRequest(socket);
        const session = open(request, new SocketWriter(socket, request.socket, unsent), sockets.add(request.principal));
        socket.on("message", (data: Buffer, isBinary) =>
          session.receive(isBinary ? null : parseMessage(data.toString())),
        );
        socket.on("close", () => session.end());
      },
    });
}

function tokenCheck({ security }: HttpContext, request: FastifyRequest): SessionHost["authenticateToken"] {
  const { identity, method, headers, socket } = request;
  const connection = security && { method, headers, socket };
  return (token) => (connection && security?.authenticateToken?.(token, connection)) ?? identity;
}

/** Why an upgrade that passed the guard is rejected, or null. */
function upgradeProblem({ headers, principal }: FastifyRequest, sockets: SharedLimit): Problem | null {
  const offered = (headers["sec-websocket-protocol"] ?? "").split(",").map((name) => name.trim());
  if (!offered.includes(WS_SUBPROTOCOL)) {
    const detail = `this endpoint requires the subprotocol ${WS_SUBPROTOCOL}; send it in Sec-WebSocket-Protocol`;
    return httpProblem({ status: 400, slug: "unknown-subprotocol", title: "Unknown subprotocol", detail });
  }
  return sockets.problemFor(principal);
}

function upgradeNeeded(): Problem {
  return httpProblem({
    status: 426,
    slug: "upgrade-needed",
    title: "Upgrade required",
    detail: `/v1/ws is a WebSocket endpoint (subprotocol ${WS_SUBPROTOCOL}); POST /v1/frames takes the same frames over plain HTTP`,
  });
}

/** The `clock` frame has the server's time and the age of each node's data, and reports an outage (AV6). */
function sendClock(sessions: ReadonlySet<Session>): void {
  let fields: string | undefined;
  const textOf = ({ live, engine, context }: SessionHost) => {
    const hasOutage = !engine.hasQuorum() || engine.outage?.() || context.faults?.hasHttpOutage;
    fields ??= `"t":"clock","ts":${Date.now()},"ages":${JSON.stringify(live.ages())}`;
    return `{${fields}${hasOutage ? ',"outage":true' : ""}}`;
  };
  for (const session of sessions) session.sendClock(textOf);
}
