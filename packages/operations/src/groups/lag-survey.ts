/** The lag of all consumer groups, within limits on the number of groups, partitions and time. */
import type { PartitionLag } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { Admin, KafkaError } from "@vitrine/kafka-client";
import { waitAtMost } from "../wait-at-most.ts";
import type { CommittedTimes } from "./committed-times.ts";
import { groupLag } from "./group-lag.ts";

/** `withinMs` is half of Prometheus's default scrape timeout. */
export const LAG_SURVEY_LIMITS = { groupsMax: 1_000, partitionsMax: 10_000, withinMs: 5_000 };
const CONCURRENT_GROUPS = 16;
/** A group that only commits offsets has no protocol type. Kafka Connect's worker groups have no offsets. */
const CONSUMER_PROTOCOLS: ReadonlySet<string> = new Set(["consumer", "streams", ""]);

export interface LagSurveyOptions extends Readonly<typeof LAG_SURVEY_LIMITS> {
  /** Only the groups that this broker coordinates; null for all groups. */
  readonly coordinator: NodeId | null;
}

export interface LagSurvey {
  /** Ordered by group, topic and partition. */
  readonly partitions: readonly (PartitionLag & { readonly group: string })[];
  /** The number of groups that are missing entirely or in part, by reason. */
  readonly omitted: Readonly<Record<"limit" | "timeout" | "error", number>>;
  /** No group is omitted, and every coordinator listed its groups. */
  readonly isComplete: boolean;
}

/** Limits are applied in the order of group names, so that successive surveys cover the same groups. */
export async function surveyLag(engine: Engine, times: CommittedTimes, options: LagSurveyOptions): Promise<LagSurvey> {
  const { groupsMax, partitionsMax, withinMs, coordinator } = options;
  const deadlineMs = performance.now() + withinMs;
  const admin = new Admin(engine);
  const listed = await admin.listGroups();
  const isWanted = (node: NodeId) => coordinator === null || node === coordinator;
  const wanted = listed.groups.filter((row) => isWanted(row.coordinator) && CONSUMER_PROTOCOLS.has(row.protocolType));
  // Two brokers can list a group while its coordinator moves.
  const groups = [...new Set(wanted.map(({ group }) => group))].toSorted();
  const results = new Map<string, readonly PartitionLag[] | "error">();
  let partitionCount = 0;
  let started = 0;
  const hasCapacity = () => started < groupsMax && partitionCount < partitionsMax;
  const work = async () => {
    while (started < groups.length && hasCapacity() && performance.now() < deadlineMs) {
      const group = groups[started++]!;
      const result = await lagOfGroup(admin, times, group);
      results.set(group, result);
      if (result !== "error") partitionCount += result.length;
    }
  };
  const workers = Array.from({ length: CONCURRENT_GROUPS }, work);
  await waitAtMost(Math.max(0, deadlineMs - performance.now()), Promise.all(workers));

  const partitions: LagSurvey["partitions"][number][] = [];
  const omitted = { limit: 0, timeout: 0, error: 0 };
  for (const [index, group] of groups.entries()) {
    const result = results.get(group);
    if (result === undefined) omitted[index >= started && !hasCapacity() ? "limit" : "timeout"]++;
    else if (result === "error") omitted.error++;
    else {
      const included = result.slice(0, partitionsMax - partitions.length);
      for (const row of included) partitions.push({ ...row, group });
      if (included.length < result.length) omitted.limit++;
      else if (included.some(({ lag, topic }) => lag === null && engine.topic(topic) !== undefined)) omitted.error++;
    }
  }
  const isComplete = !listed.unavailable.some(isWanted) && Object.values(omitted).every((count) => count === 0);
  return { partitions, omitted, isComplete };
}

async function lagOfGroup(admin: Admin, times: CommittedTimes, id: string): Promise<PartitionLag[] | "error"> {
  try {
    const group = await admin.findGroup(id);
    return group === null ? [] : (await groupLag(admin, group, times, Date.now)).partitions;
  } catch (error) {
    if (error instanceof KafkaError) return "error";
    throw error;
  }
}
