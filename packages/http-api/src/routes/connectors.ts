/** Connector statuses from the observed pipeline, so the request does not start Kafka Connect. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { ConnectorList, type ConnectorSummary, type ObservedConnector } from "@vitrine/api";
import { onCluster } from "../access/permissions.ts";
import { replies } from "./schemas.ts";

export const connectorRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.get("/cluster/connectors", {
    schema: {
      tags: ["cluster"],
      operationId: "listConnectorStatuses",
      summary: "List the status of connectors, without their configuration",
      description: "It includes the connectors whose topics the caller may DESCRIBE. Their errors need READ.",
      response: replies({ 200: ConnectorList }, [403, 422]),
    },
    config: { permission: onCluster("DESCRIBE"), describesCluster: true },
    async handler({ context, engine }, reply): Promise<ConnectorList> {
      const { connectors, services, gaps } = await context.pipeline.read(engine);
      const outage = services.find(({ name }) => name === "connect")?.reason;
      const gap = gaps.find(({ list }) => list === "connectors")?.reason ?? null;
      reply.header("cache-control", "no-store");
      return {
        connectors: connectors.map(summaryOf),
        warning: outage ? `Kafka Connect is unavailable: ${outage}` : gap,
      };
    },
  });
};

function summaryOf(connector: ObservedConnector): ConnectorSummary {
  const { name, type, state, error, tasks, counts, group } = connector;
  return {
    name,
    type,
    stale: connector.isStale,
    state,
    error,
    tasks: tasks.map((task) => ({ id: task.id, state: task.state, error: task.error ?? task.retryError })),
    counts,
    last_error: connector.lastError,
    last_failed_record: connector.lastFailedRecord,
    topics: [...connector.topics],
    dead_letter_topic: connector.deadLetterTopic,
    group,
  };
}
