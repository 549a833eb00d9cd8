/** Browser session routes: check process control access, issue a single-use ticket for another window, and sign out. */
import { SessionReply } from "@vitrine/api";
import { PROCESS_CONTROL } from "@vitrine/http-server";
import type { FastifyInstance } from "fastify";
import Type from "typebox";
import { refuse, rejectRequest } from "@vitrine/operations";
import type { HttpContext } from "../options.ts";
import { addRoute } from "./add-route.ts";
import { replies } from "./schemas.ts";

const TICKET_MS = 30_000;
const TicketReply = Type.Object({
  ticket: Type.String({ description: "single-use; open /?ticket=... within 30 s" }),
  expires_ms: Type.Integer(),
});

export function sessionRoutes(app: FastifyInstance, context: HttpContext): void {
  const { guard } = context;
  addRoute(app, "POST", "/tickets", {
    tags: ["process control"],
    operationId: "createTicket",
    permission: PROCESS_CONTROL,
    summary: "Create a single-use ticket for a browser session",
    security: [{ token: [] }],
    response: replies({ 201: TicketReply }, [401, 501]),
    options: { config: { allowedWhenReadOnly: true } },
    handler(request, reply) {
      if (!guard.mayControl(request.headers)) refuse(guard.controlProblem());
      const ticket = guard.issueTicket(TICKET_MS);
      if (ticket === null)
        rejectRequest({
          status: 501,
          slug: "no-token",
          title: "Tickets not available",
          detail: "this server has no start-up token; use the gateway",
        });
      return reply.code(201).header("cache-control", "no-store").send({ ticket, expires_ms: TICKET_MS });
    },
  });
  addRoute(app, "GET", "/session", {
    tags: ["process control"],
    operationId: "session",
    permission: "public",
    summary: "Check whether the caller may control processes",
    response: replies({ 200: SessionReply }, []),
    handler: (request, reply) =>
      reply
        .header("cache-control", "no-store")
        .send({ control: context.processControl !== null && guard.mayControl(request.headers) }),
  });
  addRoute(app, "DELETE", "/session", {
    tags: ["process control"],
    operationId: "logout",
    permission: "public",
    summary: "End the browser session",
    response: replies({ 204: Type.Null() }, []),
    options: { config: { allowedWhenReadOnly: true } },
    handler: (request, reply) => reply.code(204).header("set-cookie", guard.logout(request.headers)).send(),
  });
}
