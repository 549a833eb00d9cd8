/** Routes that drain a broker and remove it from the cluster. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { BrokerDrain, CancelledReassignments, DrainBody, ReassignmentPlan } from "@vitrine/api";
import { BrokerDrains } from "@vitrine/operations";
import type { FastifyRequest } from "fastify";
import Type from "typebox";
import { requireCapability } from "../access/attached.ts";
import { onCluster } from "../access/permissions.ts";
import { IfMatchHeaders } from "../http/if-match.ts";
import { querySchema } from "../http/query.ts";
import { NodeParams } from "./brokers.ts";
import { checkPlan, withPlanTag } from "./plan-condition.ts";
import { resize } from "./process-control.ts";
import { DryRunQuery, replies } from "./schemas.ts";

const ERRORS = [404, 422, 501, 503, 504] as const;

export const drainRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context } = app;
  const permission = [...onCluster("ALTER"), ...onCluster("ALTER_CONFIGS")];
  let lastRemoval: Promise<unknown> = Promise.resolve();

  app.put("/brokers/:id/drain", {
    schema: {
      tags: ["cluster"],
      params: NodeParams,
      operationId: "drainBroker",
      summary: "Move all replicas off a broker, and keep new ones away from it",
      description: "The broker may be down. Repeat the request to change the throttle, or if the drain is stalled.",
      headers: IfMatchHeaders,
      querystring: DryRunQuery,
      body: DrainBody,
      response: replies({ 200: ReassignmentPlan }, [400, 409, 412, 415, ...ERRORS]),
    },
    config: { permission, audit: "detailed", skipsMetadataReload: true },
    async handler(request) {
      const { body } = request;
      const drains = drainsOf(request);
      const plan = () => drains.plan(request.params.id, body);
      if (request.query.dry_run === true) return withPlanTag(await plan());
      await checkPlan(request, plan);
      return drains.start(request.params.id, body);
    },
  });

  app.get("/brokers/:id/drain", {
    schema: {
      tags: ["cluster"],
      params: NodeParams,
      operationId: "describeDrain",
      summary: "Get the progress of a broker's drain; it is stalled if replicas remain and none is moving",
      response: replies({ 200: BrokerDrain }, ERRORS),
    },
    config: { permission: onCluster("DESCRIBE"), describesCluster: true },
    handler: async (request, reply) =>
      reply.header("cache-control", "no-store").send(await drainsOf(request).status(request.params.id)),
  });

  app.delete("/brokers/:id/drain", {
    schema: {
      tags: ["cluster"],
      params: NodeParams,
      operationId: "cancelDrain",
      summary: "Cancel a broker's drain, so that it accepts replicas again",
      querystring: querySchema({ force: DrainBody.properties.force }),
      response: replies({ 200: CancelledReassignments }, [409, ...ERRORS]),
    },
    config: { permission, deletesNoData: true, audit: "detailed", skipsMetadataReload: true },
    handler: (request) => drainsOf(request).cancel(request.params.id, request.query.force),
  });

  app.delete("/brokers/:id", {
    schema: {
      tags: ["cluster"],
      params: NodeParams,
      operationId: "removeBroker",
      summary: "Unregister a drained broker that is not a voter; its data directory cannot join again",
      description:
        "The gateway of `vitrine up` also ends the process and deletes its directory, which needs process control. " +
        "`?dry_run=1` only checks whether the broker could be removed after a drain.",
      querystring: DryRunQuery,
      response: replies({ 204: Type.Null() }, [401, 409, ...ERRORS]),
    },
    config: { permission, runsAsNode: true, audit: "detailed", skipsMetadataReload: true },
    async handler(request, reply) {
      const { id } = request.params;
      const drains = drainsOf(request);
      const remove = async () => {
        const process = context.processControl
          ?.rows()
          .find((row) => row.id === id && !row.roles.includes("controller"));
        if (process) await resize(request, context, { remove: id, dryRun: true });
        const isDryRun = request.query.dry_run === true;
        if (!process || !(await drains.isUnknown(id))) await drains[isDryRun ? "checkRemovable" : "unregister"](id);
        if (process && !isDryRun) await resize(request, context, { remove: id });
      };
      // The supervisor makes one change at a time (UR1), and must count the brokers after the previous removal.
      await (lastRemoval = context.processControl ? lastRemoval.then(remove, remove) : remove());
      return reply.code(204).send();
    },
  });
};

function drainsOf({ admin, services }: Pick<FastifyRequest, "admin" | "services">): BrokerDrains {
  requireCapability(
    admin.engine.extensions.has("drains"),
    "a broker can be emptied with a reassignment, but not cordoned or removed",
  );
  return new BrokerDrains(admin, services.reassignments);
}
