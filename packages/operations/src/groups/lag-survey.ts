/** The lag of all consumer groups, within limits on the number of groups, partitions and time. */
import type { PartitionLag } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, KafkaError } from "@vitrine/kafka-client";
import type { GroupTimes } from "./group-times.ts";
import { groupLag, type LiveLagFacts } from "./group-lag.ts";
import { type Survey, surveyGroups, type SurveyOptions } from "./group-survey.ts";

/** `withinMs` is half of Prometheus's default scrape timeout. */
export const LAG_SURVEY_LIMITS = { groupsMax: 1_000, partitionsMax: 10_000, withinMs: 5_000 };
/** A group that only commits offsets has no protocol type. Kafka Connect's worker groups have no offsets. */
const CONSUMER_PROTOCOLS: ReadonlySet<string> = new Set(["consumer", "streams", ""]);

export interface LagSurvey extends Survey {
  /** In `surveyOrder`, and then by topic and partition. */
  readonly partitions: readonly (PartitionLag & { readonly group: string })[];
}

export async function surveyLag(
  engine: Engine,
  times: GroupTimes,
  options: SurveyOptions,
  facts?: LiveLagFacts,
): Promise<LagSurvey> {
  const admin = new Admin(engine);
  const { groups, ...survey } = await surveyGroups<{ readonly partitions: readonly PartitionLag[] }>(admin, options, {
    includes: ({ protocolType }) => CONSUMER_PROTOCOLS.has(protocolType),
    read: (group) => lagOfGroup(admin, times, group, facts),
    hasUnknownValues: ({ partitions }) =>
      partitions.some(({ lag, topic }) => lag === null && engine.topic(topic) !== undefined),
  });
  const partitions = groups.flatMap(({ group, result, includedCount }) =>
    result.partitions.slice(0, includedCount).map((row) => ({ ...row, group })),
  );
  return { partitions, ...survey };
}

async function lagOfGroup(admin: Admin, times: GroupTimes, id: string, facts?: LiveLagFacts) {
  try {
    const group = await admin.findGroup(id);
    return group === null ? null : await groupLag(admin, group, times, Date.now, facts);
  } catch (error) {
    if (error instanceof KafkaError) return "error";
    throw error;
  }
}
