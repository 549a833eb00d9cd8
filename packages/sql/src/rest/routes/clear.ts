/** For the gateway's POST /clear, which empties the topics between `begin` and `end` (XC28). */
import type { FastifyInstance } from "fastify";
import type { RestContext } from "../context.ts";
import { sendJson } from "../errors.ts";

export function clearRoutes(app: FastifyInstance, { service, sessions }: RestContext): void {
  const { serviceId } = service;
  for (const step of ["begin", "end"] as const)
    app.post(`/sql/clear/${step}`, async (request, reply) => {
      await service.clear(step, sessions.open(request, reply.raw));
      return sendJson(reply, { service_id: serviceId });
    });
}
