/** What this process knows of a topic: its own replicas, and its subscribers. */
import type { Uuid } from "@vitrine/core";
import {
  type BrokerReport,
  CONSUMERS_LISTED_MAX,
  type OwnReplicaSource,
  ownReports,
  type ReportQuery,
} from "@vitrine/operations";
import type { RequestContext } from "../options.ts";

export async function ownReport(
  context: RequestContext,
  source: OwnReplicaSource,
  topicId: Uuid,
  query: ReportQuery,
): Promise<BrokerReport> {
  const subscribers = subscribersOf(context, topicId, query);
  return { replicas: await ownReports(source, topicId, query), logEnds: [], subscribers };
}

export function subscribersOf({ engine, tails }: RequestContext, topicId: Uuid, { partitions }: ReportQuery) {
  const topic = engine.topicById(topicId);
  return topic ? tails.all.subscribers.positions(topic.name, partitions, CONSUMERS_LISTED_MAX) : [];
}
