/** GET /topics/{topic}/replica-logs: one snapshot of each replica's own log. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { type PartitionLogs, REPLICA_LOGS_PARTITIONS_MAX, ReplicaLogsReply } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { type BrokerReport, kafkaReport, mergePartition, SilentBrokers, withoutMarkerLag } from "@vitrine/operations";
import type { FastifyRequest } from "fastify";
import { mayDescribeCluster, onTopic } from "../access/permissions.ts";
import type { RequestContext } from "../options.ts";
import { findTopicToRead, listedPartitions } from "../reading/records/read-options.ts";
import { ownReport, subscribersOf } from "../replica-logs/own-report.ts";
import { ReplicaLogsQuery, reportQueryOf } from "../replica-logs/report-query.ts";
import { requestReport } from "../replica-logs/request-report.ts";
import { replies, TopicParams } from "./schemas.ts";

/** How long a broker may take before it counts as silent. An attached cluster may be far away. */
const RESPONSE_TIMEOUT_MS = { own: 1_000, attached: 3_000 };

export const replicaLogRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { ownReplicas, live } = app.apiOptions;
  let silentBrokers: SilentBrokers | undefined;
  app.get("/topics/:topic/replica-logs", {
    schema: {
      tags: ["records"],
      operationId: "describeReplicaLogs",
      summary: "Describe each replica's own log, where it diverges, and who writes and reads it, as one snapshot",
      description:
        "Outlines, writers and readers need READ on the topic, and are null without it. The client ids of writers " +
        "and readers need DESCRIBE on the cluster, and are empty without it.",
      params: TopicParams,
      querystring: ReplicaLogsQuery,
      response: replies({ 200: ReplicaLogsReply }, [404, 422, 503]),
    },
    config: { permission: onTopic("DESCRIBE") },
    async handler(request, reply): Promise<ReplicaLogsReply> {
      const { context, engine, identity } = request;
      const topic = await findTopicToRead(engine, request);
      const listed = listedPartitions(topic, request.query.partitions);
      const partitions = request.query.partitions ? listed : listed.slice(0, REPLICA_LOGS_PARTITIONS_MAX);
      const mayRead = identity.permissions.allows("READ", "TOPIC", topic.name);
      const parameters = { ...request.query, partitions: partitions.join(","), ...(!mayRead && { outline: "none" }) };
      const query = reportQueryOf(partitions, parameters);
      // The merge relies on these being read before the logs.
      const groups = live ? request.live.groupsOf(topic.name) : [];
      const subscribers = ownReplicas ? [] : subscribersOf(context, topic.topicId, query);
      const silent = (silentBrokers ??= new SilentBrokers(
        engine.connections === null ? RESPONSE_TIMEOUT_MS.own : RESPONSE_TIMEOUT_MS.attached,
      ));
      const reports = new Map<NodeId, BrokerReport>();
      const requests = brokersToAsk(context, topic, partitions).map(async (broker) => {
        const report = await silent.ask(broker.id, async () => {
          if (ownReplicas && broker.id === engine.selfId) return ownReport(context, ownReplicas, topic.topicId, query);
          const sent = await requestReport(context.security?.nodeCalls, broker, topic, parameters);
          return sent === "unsupported" ? kafkaReport(engine, broker.id, topic, query) : sent;
        });
        if (report !== null) reports.set(broker.id, report);
      });
      await Promise.all(requests);
      const times = (live && request.live.groupTimes) ?? request.services.times;
      const merged = partitions.map((partition) => {
        const memberStartOf = (group: string, member: string) =>
          context.startOffsetOf?.(group, { topic: topic.name, partition, member }) ?? null;
        const metadata = topic.partitions[partition]!;
        const logs = mergePartition({ metadata, reports, groups, memberStartOf, subscribers });
        return withoutMarkerLag(times, topic.name, permittedPart(logs, request, mayRead));
      });
      reply.header("cache-control", "no-store");
      return {
        topic: topic.name,
        topic_id: topic.topicId,
        min_isr: topic.minInsyncReplicas,
        partitions: await Promise.all(merged),
      };
    },
  });
};

/** The brokers with a replica, and this one for its subscribers. A broker that is known to be frozen is left out. */
function brokersToAsk({ engine, processControl }: RequestContext, topic: TopicInfo, partitions: readonly number[]) {
  const hosts = new Set(partitions.flatMap((partition) => topic.partitions[partition]!.replicas));
  for (const { id, state } of processControl?.rows() ?? []) if (state === "frozen") hosts.delete(id);
  // A fenced Vitrine broker may be isolated, and still has a log to show. Apache Kafka does not even list its address.
  return engine
    .brokers()
    .filter(({ id, fenced }) => id === engine.selfId || (hosts.has(id) && (!fenced || engine.connections === null)));
}

/** As in the data flow and in a trace, only a caller who may describe the cluster learns the names of other clients. */
function permittedPart(logs: PartitionLogs, { identity }: FastifyRequest, mayRead: boolean): PartitionLogs {
  const seesNames = mayDescribeCluster(identity);
  const permitted = <Client extends { client_id: string }>(clients: Client[] | null) =>
    mayRead && clients ? clients.map((client) => (seesNames ? client : { ...client, client_id: "" })) : null;
  return {
    ...logs,
    replicas: logs.replicas.map((replica) => ({ ...replica, writers: permitted(replica.writers) })),
    readers: permitted(logs.readers),
    readers_omitted: mayRead ? logs.readers_omitted : 0,
  };
}
