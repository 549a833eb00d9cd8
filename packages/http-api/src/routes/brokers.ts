/** Broker and cluster state as this process knows it, and routing metadata for leader-aware clients. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { BrokerList, BrokerSummary, ClusterReleases, ClusterReply, countTopics, rejectAs } from "@vitrine/api";
import type { ProcessRow } from "@vitrine/api";
import { CLUSTER_COLOUR, CLUSTER_NAME } from "@vitrine/core";
import type { BrokerInfo, Engine } from "@vitrine/kafka-client/engine";
import Type from "typebox";
import { readReleases } from "@vitrine/kafka-client";
import { VISIBLE_TOPICS, onCluster } from "../access/permissions.ts";
import type { RequestContext } from "../options.ts";
import { AtQuery, clusterAt, contextAt, contextOf } from "../reading/past/cluster-at.ts";
import { querySchema } from "../http/query.ts";
import { ListQuery, page } from "./page.ts";
import { replies } from "./schemas.ts";

export const NodeParams = Type.Object({ id: Type.Integer({ minimum: 0, maximum: 2_147_483_647 }) });

const PageQuery = querySchema({ ...ListQuery.properties, ...AtQuery });
const PointInTimeQuery = querySchema(AtQuery);

export const brokerRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.get("/brokers", {
    schema: {
      tags: ["cluster"],
      operationId: "listBrokers",
      summary: "List brokers with state, epoch, leader count and, if this server manages it, the process",
      querystring: PageQuery,
      response: replies({ 200: BrokerList }, [410, 422, 503]),
    },
    config: { permission: VISIBLE_TOPICS, describesCluster: true },
    handler: (request, reply) =>
      page(request, reply, brokerRows(contextAt(request.context, request.query.at)), (row) =>
        String(row.id).padStart(10, "0"),
      ),
  });

  app.get("/brokers/:id", {
    schema: {
      tags: ["cluster"],
      operationId: "describeBroker",
      summary: "Describe a broker",
      params: NodeParams,
      querystring: PointInTimeQuery,
      response: replies({ 200: BrokerSummary }, [404, 410, 422, 503]),
    },
    config: { permission: VISIBLE_TOPICS, describesCluster: true },
    handler(request, reply) {
      const { id } = request.params;
      const rows = brokerRows(contextAt(request.context, request.query.at));
      const row = rows.find((broker) => broker.id === id);
      if (row === undefined)
        rejectAs(
          "BROKER_ID_NOT_REGISTERED",
          `broker ${id} does not exist; known brokers: ${rows.map((broker) => broker.id).join(", ") || "none"}`,
        );
      return reply.header("cache-control", "no-store").send(row);
    },
  });

  app.get("/cluster", {
    schema: {
      tags: ["cluster"],
      operationId: "describeCluster",
      summary: "Describe the cluster",
      querystring: PointInTimeQuery,
      response: replies({ 200: ClusterReply }, [410, 422, 503]),
    },
    config: { permission: VISIBLE_TOPICS, describesCluster: true },
    handler({ query: { at }, context }, reply) {
      const past = at === undefined ? null : clusterAt(context.engine, at);
      const faultRules = context.faults?.ruleCount ?? 0;
      const removed = context.engine.membership?.removedBrokers() ?? [];
      const body =
        past === null
          ? {
              ...clusterReply(context),
              ...(faultRules > 0 && { fault_rules: faultRules }),
              ...(removed.length > 0 && { removed_brokers: removed }),
            }
          : { ...clusterReply(contextOf(context, past)), quorum: past.hasQuorum };
      return reply.header("cache-control", "no-store").send(body);
    },
  });

  app.get("/cluster/releases", {
    schema: {
      tags: ["cluster"],
      operationId: "listReleases",
      summary: "List the release of every node, and of the gateways and services that are connected to them",
      response: replies({ 200: ClusterReleases }, [503]),
    },
    config: { permission: onCluster("DESCRIBE"), describesCluster: true },
    async handler({ engine }, reply) {
      const releases = (await readReleases(engine)) ?? { level: null, mixed: false, processes: [] };
      return reply.header("cache-control", "no-store").send(releases);
    },
  });

  app.get("/metadata", {
    schema: {
      tags: ["cluster"],
      operationId: "metadata",
      summary: "Get routing metadata: partition leaders and broker addresses",
      response: replies({ 200: Type.Object({}, { additionalProperties: true }) }, []),
    },
    config: { permission: VISIBLE_TOPICS, describesCluster: true },
    handler: (request, reply) => reply.header("cache-control", "no-store").send(metadata(request.engine)),
  });
};

function brokerRows(context: RequestContext): BrokerSummary[] {
  const { engine } = context;
  const counts = new Map<number, { leaders: number; replicas: number; outOfSync: number }>();
  const at = (id: number) => {
    return counts.getOrInsertComputed(id, () => ({ leaders: 0, replicas: 0, outOfSync: 0 }));
  };
  for (const topic of engine.topics())
    for (const partition of topic.partitions) {
      if (partition.leader !== -1) at(partition.leader).leaders += 1;
      for (const id of partition.replicas) {
        at(id).replicas += 1;
        if (!partition.isr.includes(id)) at(id).outOfSync += 1;
      }
    }
  const ages = engine.ages();
  const scheme = context.security?.nodeCalls?.isHttps === true ? "https" : "http";
  const processes = new Map<number, ProcessRow>();
  for (const row of processRows(context)) if (row.kind === "broker") processes.set(row.id, row);
  return engine.brokers().map((broker) => ({
    id: broker.id,
    state: stateOf(broker),
    ...(broker.cordoned && { cordoned: true as const }),
    epoch: broker.epoch,
    host: broker.host,
    kafka: `${broker.host}:${broker.kafkaPort}`,
    http: broker.httpPort === 0 ? null : `${scheme}://${broker.httpHost ?? broker.host}:${broker.httpPort}`,
    rack: broker.rack,
    controller: engine.controllerId() === broker.id,
    leaders: at(broker.id).leaders,
    replicas: at(broker.id).replicas,
    not_in_sync: at(broker.id).outOfSync,
    heard_ms_ago: ages.has(broker.id) ? Math.round(ages.get(broker.id)!) : null,
    process: processes.get(broker.id) ?? null,
  }));
}

function processRows({ engine, processControl }: RequestContext): readonly ProcessRow[] {
  return engine.visibility?.seesCluster === false ? [] : (processControl?.rows() ?? []);
}

function stateOf(broker: BrokerInfo): BrokerSummary["state"] {
  if (broker.fenced) return "fenced";
  return broker.inControlledShutdown ? "shutting_down" : "active";
}

export function clusterReply(context: RequestContext): ClusterReply {
  const { engine } = context;
  const dead = context.deadNodes.read();
  const topics = [...engine.topics()];
  const counts = countTopics(topics, context.unavailableNodes.read());
  const brokers = engine.brokers();
  return {
    cluster_id: engine.clusterId,
    name: engine.clusterSetting(CLUSTER_NAME),
    colour: engine.clusterSetting(CLUSTER_COLOUR),
    controller: engine.controllerId(),
    quorum: engine.hasQuorum(),
    metadata: { ...engine.metadataPosition() },
    brokers: brokers.length,
    brokers_active: brokers.filter(({ id, fenced }) => !fenced && !dead.has(id)).length,
    topics: topics.length,
    partitions: counts.partitions,
    under_replicated: counts.underReplicated,
    leaderless: counts.offline,
    processes: [...processRows(context)],
  };
}

function metadata(engine: Engine) {
  return {
    cluster_id: engine.clusterId,
    controller: engine.controllerId(),
    position: { ...engine.metadataPosition() },
    brokers: engine.brokers().map(({ id, host, kafkaPort, httpPort, rack, fenced }) => ({
      id,
      host,
      kafka_port: kafkaPort,
      http_port: httpPort,
      rack,
      fenced,
    })),
    topics: [...engine.topics()].map((topic) => ({
      name: topic.name,
      topic_id: topic.topicId,
      partitions: topic.partitions.map(({ partition, leader, leaderEpoch }) => ({
        partition,
        leader,
        leader_epoch: leaderEpoch,
      })),
    })),
  };
}
