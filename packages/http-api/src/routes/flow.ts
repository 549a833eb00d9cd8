/** The data-flow graph. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { FLOW_KINDS, FlowGraph, rejectRequest } from "@vitrine/api";
import { buildGraph, gapsOf, QueueReads, selectGraph } from "@vitrine/monitoring";
import Type from "typebox";
import { rejectIfNeverConnected } from "../access/attached.ts";
import { afterCatchingUp } from "../access/catching-up.ts";
import { readFlow } from "./read-flow.ts";
import { querySchema } from "../http/query.ts";
import { replies } from "./schemas.ts";

const FlowQuery = querySchema({
  focus: Type.String({ description: "a node id, such as topic:orders; returns only what is upstream or downstream" }),
  depth: Type.Integer({ minimum: 0, description: "the most edges from the focus; default unlimited" }),
  internal: Type.Boolean({ description: "include internal topics and groups" }),
  http_names: Type.Boolean({ description: "name HTTP producers by their user, origin or User-Agent" }),
  readers: Type.Boolean({ description: "include clients without a group" }),
});

export const flowRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const queues = new QueueReads();
  app.get("/cluster/flow", {
    schema: {
      tags: ["cluster"],
      operationId: "describeFlow",
      summary: "Get the data-flow graph: what writes to and reads each topic, with rates, lag and problems",
      querystring: FlowQuery,
      response: replies({ 200: FlowGraph }, [422, 503]),
    },
    config: { permission: { checkedBy: "includes only what the caller may DESCRIBE" } },
    onRequest: afterCatchingUp(),
    async handler(request, reply): Promise<FlowGraph> {
      const { query } = request;
      const { focus } = query;
      if (focus !== undefined && !FLOW_KINDS.some((kind) => focus.startsWith(`${kind}:`))) {
        const detail = `focus ${JSON.stringify(focus)} is not a node id; use KIND:NAME with one of ${FLOW_KINDS.join(", ")}`;
        rejectRequest("invalid-parameter", detail);
      }
      rejectIfNeverConnected(request.engine);
      const input = await readFlow(request, queues);
      reply.header("cache-control", "no-store");
      return { ...selectGraph(buildGraph(input, query), query), missing: gapsOf(input) };
    },
  });
};
