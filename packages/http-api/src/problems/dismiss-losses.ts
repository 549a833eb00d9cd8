/** Dismisses the recorded losses or discards of a problem at the controller (PB24, PB93). */
import { describeLostOffsets, describeSpans } from "@vitrine/api";
import type { ActionChange } from "@vitrine/core";
import { recordChanges } from "@vitrine/http-server";
import type { TopicDiscards, TopicLosses } from "@vitrine/kafka-client/engine";
import { dataLossOf } from "@vitrine/monitoring";
import type { FastifyRequest } from "fastify";

const CONCURRENT_TOPICS = 50;
const AUDITED_RANGES_MAX = 10;

export function dismissLosses(request: FastifyRequest, topics: readonly TopicLosses[]): Promise<void> {
  return dismissEach(request, topics, async (entry) => {
    await request.admin.dismissLosses(entry);
    const { topic, losses } = entry;
    const ranges = losses.map(
      (loss) => `${describeLostOffsets(dataLossOf(topic, loss))} of partition ${loss.partition} (${loss.state})`,
    );
    return changeOf(topic, "recorded losses", ranges);
  });
}

export function dismissDiscards(request: FastifyRequest, topics: readonly TopicDiscards[]): Promise<void> {
  return dismissEach(request, topics, async (entry) => {
    await request.admin.dismissDiscards(entry);
    const ranges = entry.discards
      .filter(({ acknowledged }) => acknowledged > 0)
      .map(({ partition, fromOffset, toOffset, acknowledged, isExact }) => {
        const offsets = describeSpans([{ first_offset: fromOffset, last_offset: toOffset - 1 }]);
        return `${offsets} of partition ${partition} (${isExact ? "" : "up to "}${acknowledged} acknowledged)`;
      });
    return changeOf(entry.topic, "discarded writes", ranges);
  });
}

async function dismissEach<Entry>(
  request: FastifyRequest,
  topics: readonly Entry[],
  dismissOne: (topic: Entry) => Promise<ActionChange>,
): Promise<void> {
  const changes: ActionChange[] = [];
  const dismiss = async (topic: Entry) => void changes.push(await dismissOne(topic));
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
function changeOf(topic: string, field: string, ranges: readonly string[]): ActionChange {
  const audited = ranges.slice(0, AUDITED_RANGES_MAX);
  if (ranges.length > audited.length) audited.push(`and ${ranges.length - audited.length} more`);
  return { of: "topic", name: topic, field, before: audited.join("; "), after: null };
}
