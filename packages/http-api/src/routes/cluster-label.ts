/** PATCH /cluster: the name and colour by which people tell this cluster from others. */
import { ClusterReply, LabelClusterBody, httpProblem } from "@vitrine/api";
import type { FastifyInstance } from "fastify";
import { newIncrementalAlterConfigsRequest } from "@vitrine/protocol/types";
import { acting } from "../acting.ts";
import { refuseWhereAttached } from "../attached.ts";
import { check, controllerCall, echo, passing } from "@vitrine/kafka-client";
import { readJson } from "../body/read-json.ts";
import type { HttpContext } from "../options.ts";
import { clusterReply } from "./brokers.ts";
import { bodies, replies } from "./schemas.ts";
import { refuse } from "../problem-error.ts";

const INCREMENTAL_ALTER_CONFIGS = 44;
const BROKER = 4;
const SET = 0;
const DELETE = 1;

function notSeen() {
  return httpProblem({
    status: 504,
    slug: "not-kept",
    title: "The cluster does not tell it back",
    detail: "the settings were sent, and this process has not seen them come back: read /cluster in a moment",
    sideEffects: "applied",
  });
}

export function clusterLabelRoutes(app: FastifyInstance, context: HttpContext): void {
  const { engine } = context;
  app.patch(
    "/cluster",
    {
      schema: {
        tags: ["cluster"],
        operationId: "labelCluster",
        summary: "Name the cluster and give it a colour, for everybody; null takes one away",
        description: "They are settings of all brokers: `vitrine.cluster.name` and `vitrine.cluster.colour`.",
        body: bodies({ "application/json": LabelClusterBody }),
        response: replies({ 200: ClusterReply }, [400, 415, 422, 501, 503, 504]),
      },
    },
    async (request, reply) => {
      refuseWhereAttached(engine, "name and colour are kept by the brokers");
      const body = await readJson(request.raw, LabelClusterBody, { idleMs: context.limits.closedBodyIdleMs });
      const wanted = Object.entries(body).map(
        ([word, value]) => [`vitrine.cluster.${word}`, typeof value === "string" ? value.trim() : null] as const,
      );
      const configs = wanted.map(([name, value]) => ({ name, configOperation: value === null ? DELETE : SET, value }));
      const change = newIncrementalAlterConfigsRequest({
        resources: [{ resourceType: BROKER, resourceName: "", configs }],
      });
      const answer = await controllerCall(acting(engine, request), INCREMENTAL_ALTER_CONFIGS, change, (r) =>
        passing(r.responses[0]?.errorCode ?? 0),
      );
      const result = answer.responses[0];
      check(result?.errorCode ?? -1, result?.errorMessage ?? null, "the cluster cannot be called so");
      const isSeen = await echo(engine, () => wanted.every(([name, value]) => engine.clusterSetting(name) === value));
      if (!isSeen) refuse(notSeen());
      return reply.header("cache-control", "no-store").send(clusterReply(context));
    },
  );
}
