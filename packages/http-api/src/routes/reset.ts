/** POST /reset: returns an ephemeral cluster to its initial state in milliseconds, without a restart. */
import { ADMINISTRATOR_ONLY } from "@vitrine/http-server";
import type { FastifyInstance } from "fastify";
import { rejectRequest, resetCluster, withSideEffects } from "@vitrine/operations";
import type { RouteOptions } from "../options.ts";
import { addRoute } from "./add-route.ts";
import { removeFaults } from "./faults.ts";
import { NO_CONTENT_SCHEMA, replies } from "./schemas.ts";

export function resetRoutes(app: FastifyInstance, options: RouteOptions): void {
  const { ephemeral, aroundReset } = options;
  addRoute(app, "POST", "/reset", {
    tags: ["cluster"],
    operationId: "resetCluster",
    permission: ADMINISTRATOR_ONLY,
    summary: "Delete all topics, records, groups, settings, quotas, user accounts, ACLs and fault rules",
    description:
      "Only for ephemeral clusters (`vitrine up --ephemeral`), on the gateway. State declared with " +
      "`--topic` or `--init` is restored. Topics created during the reset " +
      "may survive it. A recreated topic has a new id. Producers keep working, including transactional ones. " +
      "On a secured cluster, the caller and the super users keep their passwords and ACLs.",
    options: { config: { runsAsNode: true } },
    response: replies({ 204: NO_CONTENT_SCHEMA }, [403, 503]),
    async handler(request, reply) {
      if (ephemeral !== true)
        rejectRequest({
          status: 403,
          slug: "not-ephemeral",
          title: "Cluster is not ephemeral",
          detail:
            "only a cluster started with --ephemeral can be reset, and only on its gateway; delete topics " +
            "individually with DELETE /topics/NAME",
        });
      // First, so that a delayed write cannot reach a recreated topic, and no rule fails the seed records.
      const { faultRules } = request.context;
      if (faultRules !== null) await removeFaults(request, faultRules, undefined, { dropsRequests: true });
      const local = options.security?.local;
      const keepsUser = (name: string) =>
        name === request.principal.name || local!.authorizer.isSuperUser({ type: "User", name });
      const reset = () => withSideEffects("possible", resetCluster(request.admin, local?.isEnabled ? keepsUser : null));
      const detail = await (aroundReset?.(reset) ?? reset().then(() => null));
      if (detail !== null)
        rejectRequest({
          status: 503,
          slug: "init-failed",
          title: "Declared state was not restored",
          detail,
          sideEffects: "applied",
        });
      return reply.code(204).send();
    },
  });
}
