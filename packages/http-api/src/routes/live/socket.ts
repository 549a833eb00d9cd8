/** The routes that open a session: the WebSocket and `/frames`. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { httpProblem, type Problem, WS_SUBPROTOCOL } from "@vitrine/api";
// Imported for the `hide` field that it adds to a route's schema.
import type {} from "@fastify/swagger";
import type { FastifyRequest } from "fastify";
import { errorCounterOf, KEY_LIMITED_PAGES } from "@vitrine/http-server";
import { actorOf } from "../../access/caller.ts";
import type { SharedLimit } from "../../access/shared-limit.ts";
import { sendProblem } from "../../errors/error-reply.ts";
import type { HttpContext } from "../../options.ts";
import { readMessages } from "../../live/message-reader.ts";
import { GroupMemberships } from "../../reading/subscriptions/group-memberships.ts";
import { Session, type SessionHost } from "../../reading/subscriptions/session.ts";
import { onwardCallerOf } from "../../http/proxy.ts";
import { tableStream } from "../../services/table-stream.ts";
import { releaseRequest, releaseResponse } from "../../http/upgrade.ts";
import { framesRoute } from "./frames.ts";
import type { MessageWriter } from "../../live/message-writer.ts";
import { SocketWriter } from "../../live/socket-writer.ts";
import type { UnsentBytes } from "../../live/unsent-bytes.ts";

export interface SessionState extends Pick<SessionHost, "subscriptions" | "timing" | "gate"> {
  readonly sessions: Set<Session>;
  readonly sockets: SharedLimit;
  readonly unsent: UnsentBytes;
  /** The group members of the sessions. It is created with the routes, whose code a start may not need. */
  groups?: GroupMemberships;
}

export const socketRoutes =
  (state: SessionState): FastifyPluginAsyncTypebox =>
  async (app) => {
    const { context } = app;
    const { sessions, sockets, unsent, subscriptions, timing, gate } = state;
    const groups = (state.groups ??= new GroupMemberships(context.members));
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
        tables: tableStream(onwardCallerOf(request), context.serviceAddresses),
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
    app.route({
      method: "GET",
      url: "/ws",
      config: { permission: { checkedBy: "each frame has its own permission" }, openTo: KEY_LIMITED_PAGES },
      schema: { hide: true },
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
        readMessages(socket, session);
        socket.on("close", () => session.end());
      },
    });
  };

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
    return httpProblem("unknown-subprotocol", detail);
  }
  return sockets.problemFor(principal);
}

function upgradeNeeded(): Problem {
  return httpProblem(
    "upgrade-needed",
    `/v1/ws is a WebSocket endpoint (subprotocol ${WS_SUBPROTOCOL}); POST /v1/frames takes the same frames over plain HTTP`,
  );
}
