/** Serves the problem list, and dismisses the problems that report a past loss. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { ProblemList, rejectRequest } from "@vitrine/api";
import { CLUSTER_RESOURCE } from "@vitrine/core";
import { asAdvice, isDismissible, type ProblemMonitor } from "@vitrine/monitoring";
import type { FastifyRequest } from "fastify";
import Type from "typebox";
import { authorize } from "../access/permissions.ts";
import { replies } from "./schemas.ts";
import { dismissDiscards, dismissLosses } from "../problems/dismiss-losses.ts";

interface Options {
  readonly monitorOf: (request: FastifyRequest) => ProblemMonitor | undefined;
}

export const problemRoutes: FastifyPluginAsyncTypebox<Options> = async (app, { monitorOf }) => {
  app.get("/cluster/problems", {
    schema: {
      tags: ["cluster"],
      operationId: "clusterProblems",
      summary: "List what is wrong in the cluster and its pipelines",
      response: replies({ 200: ProblemList }, []),
    },
    config: { permission: { checkedBy: "includes only the problems of resources that the caller may DESCRIBE" } },
    handler: async (request, reply) => reply.header("cache-control", "no-store").send(await request.live.problems()),
  });
  app.delete("/cluster/problems/:id", {
    schema: {
      tags: ["cluster"],
      operationId: "dismissProblem",
      summary: "Dismiss a problem until it happens again",
      params: Type.Object({ id: Type.String({ description: "id of a dismissible problem" }) }),
      response: replies({ 204: Type.Null() }, [404, 409, 501, 503, 504]),
    },
    config: {
      permission: { checkedBy: "needs READ on the problem's group or queue, or else ALTER on the cluster" },
      deletesNoData: true,
      skipsMetadataReload: true,
    },
    async handler(request, reply) {
      const {
        identity,
        engine,
        params: { id },
      } = request;
      const monitor = monitorOf(request);
      // A broker evaluates the rules only while its list is in use.
      monitor?.watch()();
      const finding =
        monitor?.find(id, engine.visibility) ??
        rejectRequest("unknown-problem", `there is no problem with the id ${id}; it may have cleared`, {
          hint: "GET /cluster/problems lists the current problems",
        });
      const { type, name } = finding.resource;
      const isGroup = type === "group" || type === "queue" || type === "streams";
      if (!isGroup || !identity.permissions.allows("READ", "GROUP", name))
        authorize(identity, "ALTER", "CLUSTER", [CLUSTER_RESOURCE]);
      // The finding may be seconds old, and may include topics that the caller cannot see.
      const names = new Set(finding.losses?.map(({ topic }) => topic));
      const topics = engine.losses?.list().filter(({ topic }) => names.has(topic)) ?? [];
      const isOffline = topics.some(({ losses }) => losses.some(({ state }) => state === "offline"));
      if (isOffline || !isDismissible(finding))
        rejectRequest(
          "not-dismissible",
          finding.losses
            ? "a loss cannot be dismissed while it keeps a partition offline"
            : `a problem of the kind ${finding.kind} clears only when it is repaired`,
          { hint: asAdvice(finding.nextStep).text },
        );
      if (topics.length > 0) await dismissLosses(request, topics);
      const discardedIn = new Set(finding.discardedIn);
      const discarded = engine.discards?.list().filter(({ topicId }) => discardedIn.has(topicId)) ?? [];
      if (discarded.length > 0) await dismissDiscards(request, discarded);
      monitor?.dismiss(finding);
      return reply.code(204).send();
    },
  });
};
