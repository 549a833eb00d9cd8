/** POST /reset: an ephemeral cluster as new, in milliseconds instead of a start. */
import { httpProblem } from "@vitrine/api";
import type { FastifyInstance } from "fastify";
import { acting } from "../acting.ts";
import { refuse, withSideEffects } from "../problem-error.ts";
import type { HttpApiOptions, HttpContext } from "../options.ts";
import { resetCluster } from "../reset-cluster.ts";
import { NO_CONTENT_SCHEMA, replies } from "./schemas.ts";

export function resetRoutes(app: FastifyInstance, { engine }: HttpContext, { ephemeral }: HttpApiOptions): void {
  app.post(
    "/reset",
    {
      schema: {
        tags: ["cluster"],
        operationId: "resetCluster",
        summary: "Take away all topics, records, groups, settings, quotas and accounts",
        description:
          "Only for clusters that keep nothing (`vitrine up --ephemeral`), at the gateway. Topics made while it runs may stay. A topic made again has a new id. Producers go on, those with a transactional id too.",
        response: replies({ 204: NO_CONTENT_SCHEMA }, [403, 503]),
      },
    },
    async (request, reply) => {
      if (ephemeral !== true)
        refuse(
          httpProblem({
            status: 403,
            slug: "not-ephemeral",
            title: "This cluster keeps its data",
            detail:
              "only a cluster that was started with --ephemeral can be reset, and only at its gateway; delete topics one by one with DELETE /topics/NAME",
          }),
        );
      await withSideEffects("possible", resetCluster(acting(engine, request)));
      return reply.code(204).send();
    },
  );
}
