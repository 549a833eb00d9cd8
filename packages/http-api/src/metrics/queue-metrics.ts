/** Job counts of queues for /metrics. Every count has a topic label, by which `visibleSeries` authorizes it. */
import { expectedProblem, type QueueDetail } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin } from "@vitrine/kafka-client";
import { surveyGroups, type SurveyOptions } from "@vitrine/operations";
import { Queues, totalOf } from "@vitrine/queues";
import type { HttpContext } from "../options.ts";
import { surveyMetrics } from "./survey-metrics.ts";

const LABELS = ["queue", "topic"];
const COUNTS = [
  ["gauge", "waiting", "Jobs that can be received, counted in offsets"],
  ["gauge", "in_flight", "Jobs that a worker has locked"],
  ["gauge", "delayed", "Released jobs whose delay has not ended"],
  ["gauge", "lag", "Jobs that are not complete, counted in offsets"],
  ["counter", "accepted", "Accepted jobs"],
  ["counter", "failed", "Jobs that were rejected or reached the delivery limit"],
  ["counter", "lost", "Offsets that were deleted before they were processed"],
  ["counter", "failed_attempts", "Releases, rejections and expired locks"],
] as const;

export function queueMetrics(context: HttpContext, engine: Engine): void {
  const queues = new Queues(engine);
  const add = surveyMetrics(context, engine, "queues", (options) => surveyQueues(engine, queues, options));
  for (const [type, count, help] of COUNTS)
    add[type](`vitrine_queue_${count}${count === "failed_attempts" ? "" : "_jobs"}`, help, LABELS, (series, survey) => {
      for (const { labels, partitions } of survey?.topics ?? []) {
        const value = totalOf(partitions, count);
        if (value !== null) series.inc(labels, value);
      }
    });
  add.gauge("vitrine_queue_oldest_age_seconds", "Age of the oldest waiting job", LABELS, (series, survey) => {
    for (const { labels, partitions } of survey?.topics ?? []) {
      const ageMs = totalOf(partitions, "oldest_age_ms", Math.max);
      if (ageMs !== null) series.set(labels, ageMs / 1_000);
    }
  });
  add.gauge("vitrine_queue_dead_jobs", "Dead letters that have not been redriven", LABELS, (series, survey) => {
    for (const { queue, dead, settings } of survey?.details ?? [])
      if (dead !== null && settings.dead_letter_topic !== null)
        series.set({ queue, topic: settings.dead_letter_topic }, dead);
  });
  add.gauge(
    "vitrine_queue_omitted_queues",
    "Queues whose counts are missing from this scrape, entirely or in part",
    ["reason"],
    (series, survey) => {
      for (const [reason, count] of Object.entries(survey?.omitted ?? {})) series.set({ reason }, count);
    },
  );
  add.gauge(
    "vitrine_queue_metrics_complete",
    "1 if this scrape covers every queue, otherwise 0",
    [],
    (series, survey) => series.set(survey?.isComplete === true ? 1 : 0),
  );
}

async function surveyQueues(engine: Engine, queues: Queues, options: SurveyOptions) {
  const { groups, ...survey } = await surveyGroups<QueueDetail>(new Admin(engine), options, {
    includes: ({ type, group }) => type === "share" && engine.visibility?.canSee("group", group) !== false,
    read: (queue) =>
      queues.describe(queue).catch((error: unknown) => {
        const status = expectedProblem(error)?.status;
        if (status === undefined) throw error;
        return status === 404 ? null : "error";
      }),
    hasUnknownValues: ({ partitions, dead, settings }) =>
      totalOf(partitions, "lag") === null || (dead === null && settings.dead_letter_topic !== null),
  });
  // A sum over some of the partitions would be wrong, so a queue at the limit is omitted entirely.
  const details = groups.flatMap(({ result, includedCount }) =>
    includedCount < result.partitions.length ? [] : result,
  );
  const topics = details.flatMap(({ queue, partitions: all }) =>
    Array.from(
      Map.groupBy(all, ({ topic }) => topic),
      ([topic, partitions]) => ({ labels: { queue, topic }, partitions }),
    ),
  );
  return { ...survey, details, topics };
}
