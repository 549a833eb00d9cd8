/** Dismisses the recorded losses of a problem at the controller (PB24). */
import { describeLostOffsets } from "@vitrine/api";
import type { ActionChange } from "@vitrine/core";
import { recordChanges } from "@vitrine/http-server";
import type { TopicLosses } from "@vitrine/kafka-client/engine";
import { dataLossOf } from "@vitrine/monitoring";
import type { FastifyRequest } from "fastify";

const CONCURRENT_TOPICS = 50;
const AUDITED_RANGES_MAX = 10;

export async function dismissLosses(request: FastifyRequest, topics: readonly TopicLosses[]): Promise<void> {
  const changes: ActionChange[] = [];
  const dismiss = async (topic: TopicLosses) => {
    await request.admin.dismissLosses(topic);
    changes.push(changeOf(topic));
  };
  try {
    for (let at = 0; at < topics.length; at += CONCURRENT_TOPICS) {
      // All must have ended before the audit log entry is written.
      const results = await Promise.allSettled(topics.slice(at, at + CONCURRENT_TOPICS).map(dismiss));
      for (const result of results) if (result.status === "rejected") throw result.reason;
    }
  } finally {
    recordChanges(request, "dismiss-loss", changes);
  }
}

/** After the dismissal, only the audit log has the offsets. */
function changeOf({ topic, losses }: TopicLosses): ActionChange {
  const ranges = losses
    .slice(0, AUDITED_RANGES_MAX)
    .map((loss) => `${describeLostOffsets(dataLossOf(topic, loss))} of partition ${loss.partition} (${loss.state})`);
  if (losses.length > ranges.length) ranges.push(`and ${losses.length - ranges.length} more`);
  return { of: "topic", name: topic, field: "recorded losses", before: ranges.join("; "), after: null };
}
