/** ksqlDB's endpoints about the server itself. */
import { objectOf, VERSION } from "@vitrine/core";
import type { StreamsMetrics } from "@vitrine/streams";
import type { FastifyInstance } from "fastify";
import { SqlError } from "../../language/errors.ts";
import type { RestContext } from "../context.ts";
import { sendKsqlJson } from "../media-types.ts";
import { FOR_PAGES } from "./for-pages.ts";

/** The ksqlDB release whose API is served. Clients choose features by it. */
const API_VERSION = "0.29.0";

export function serverInfoRoutes(app: FastifyInstance, { service, engine }: RestContext): void {
  app.get("/info", FOR_PAGES, (_request, reply) => {
    const { state } = service.health();
    const ids = { kafkaClusterId: engine.clusterId, ksqlServiceId: service.serviceId };
    const serverStatus = state === "STARTING" ? "RUNNING" : state;
    return sendKsqlJson(reply, {
      KsqlServerInfo: { version: API_VERSION, ...ids, serverStatus, vitrineVersion: VERSION },
    });
  });

  app.get("/healthcheck", { config: { permission: "public" } }, (_request, reply) => {
    const { state } = service.health();
    const details = {
      metastore: { isHealthy: state !== "TERMINATED" },
      kafka: { isHealthy: engine.outage() === null },
      commandRunner: { isHealthy: state === "RUNNING" || state === "STARTING" },
    };
    const isHealthy = Object.values(details).every((detail) => detail.isHealthy);
    return sendKsqlJson(reply.code(isHealthy ? 200 : 503), { isHealthy, details });
  });

  const clusterId = () => ({
    id: "",
    scope: { path: [], clusters: { "kafka-cluster": engine.clusterId, "ksql-cluster": service.serviceId } },
  });
  app.get("/v1/metadata", (_request, reply) => sendKsqlJson(reply, { version: API_VERSION, clusterId: clusterId() }));
  app.get("/v1/metadata/id", (_request, reply) => sendKsqlJson(reply, clusterId()));

  app.get("/clusterStatus", async ({ identity, host }, reply) => {
    const { queries } = await service.overview(identity);
    const tasks = queries.flatMap(({ id, metrics }) =>
      metrics === null ? [] : [[id, assignmentOf(metrics)] as const],
    );
    const nowMs = Date.now();
    const status = {
      hostAlive: true,
      lastStatusUpdateMs: nowMs,
      activeStandbyPerQuery: objectOf(tasks),
      hostStoreLags: { stateStoreLags: {}, updateTimeMs: nowMs },
    };
    return sendKsqlJson(reply, { clusterStatus: objectOf([[host, status]]) });
  });

  for (const path of ["/heartbeat", "/lag"])
    app.post(path, () => {
      const reason = `${path} is not supported: servers coordinate only through Kafka, and each serves every table`;
      throw new SqlError(reason, undefined, "notFound");
    });
}

function assignmentOf({ tasks, subtopologies }: StreamsMetrics) {
  const [active, standby] = [false, true].map((isStandby) => {
    const own = tasks.filter(({ state }) => (state === "standby") === isStandby);
    const nodes = subtopologies.flatMap(({ id, nodes: all }) =>
      own.some((task) => task.subtopology === id) ? all : [],
    );
    return {
      stores: [...new Set(nodes.flatMap(({ stores }) => stores))],
      partitions: own.flatMap(({ inputs }) => inputs.map(({ topic, partition }) => ({ topic, partition }))),
    };
  });
  return {
    activeStores: active!.stores,
    activePartitions: active!.partitions,
    standByStores: standby!.stores,
    standByPartitions: standby!.partitions,
  };
}
