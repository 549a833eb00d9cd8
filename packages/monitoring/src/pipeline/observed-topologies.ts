/** Streams applications and SQL queries, from their status reports (PL6, PL7). */
import type { ObservedApplication, ObservedQuery, QueryReport, StreamsDetail } from "@vitrine/api";

export const STATUS_SUFFIX = "-streams-status";
export const SQL_PREFIX = "_vitrine-sql-";

export function applicationOf(detail: StreamsDetail, hasTopic: (name: string) => boolean): ObservedApplication {
  const { application_id: group, repartition_topics: repartitions, state, instances } = detail;
  const operators = detail.subtopologies.flatMap((subtopology) => subtopology.operators);
  const external = operators.filter(({ topics }) => !topics.some((topic) => repartitions.includes(topic)));
  const sources = external.filter(({ kind }) => kind === "source");
  const sinks = external.filter(({ kind }) => kind === "sink");
  const changelogs = operators.flatMap(({ stores }) => stores.map((store) => `${group}-${store}-changelog`));
  const drops = Map.groupBy(
    operators.flatMap(({ dropped }) => dropped),
    ({ reason }) => reason,
  );
  const [failed] = instances
    .filter(({ status, last_error: error }) => error !== null && (state === "failed" || status === "live"))
    .toSorted((a, b) => a.report_age_ms - b.report_age_ms);
  const misplacedKeys = instances.find((instance) => instance.misplaced_keys)?.misplaced_keys;
  return {
    group,
    state,
    isStale: false,
    error: failed?.last_error?.split("\n", 1)[0] ?? null,
    liveInstances: detail.live_instances,
    lag: detail.lag,
    sourceTopics: [...new Set(sources.flatMap(({ topics }) => topics))],
    sinkTopics: [...new Set(sinks.flatMap(({ topics }) => topics))],
    internalTopics: [...repartitions, ...new Set(changelogs.filter(hasTopic)), group + STATUS_SUFFIX],
    processed: sources.reduce((sum, { processed }) => sum + processed, 0),
    skipped: Array.from(drops, ([reason, all]) => ({
      reason,
      count: all.reduce((sum, { count }) => sum + count, 0),
      last: all.find(({ last }) => last !== null)?.last ?? null,
      message: null,
    })),
    ...(misplacedKeys && { misplacedKeys }),
  };
}

/** A query has no application until it has started. */
export function reportedQuery(
  { notices, ...query }: QueryReport,
  application: ObservedApplication | undefined,
): ObservedQuery {
  const { internalTopics = [], processed = 0, skipped = [], isStale = false, misplacedKeys } = application ?? {};
  const messageOf = (reason: string) => notices.find((notice) => notice.reason === reason)?.message ?? null;
  return {
    ...query,
    isStale: isStale && query.state === "RUNNING",
    internalTopics,
    processed,
    skipped: skipped.map((one) => ({ ...one, message: messageOf(one.reason) })),
    ...(misplacedKeys && { misplacedKeys }),
  };
}

/** Its application id is `prefix`, its query id, a hyphen and a random suffix. */
export function remoteQuery(application: ObservedApplication, prefix: string): ObservedQuery {
  const { state, liveInstances, lag: _lag, ...topology } = application;
  const hasFailed = state === "failed";
  return {
    ...topology,
    id: topology.group.slice(prefix.length, topology.group.lastIndexOf("-")),
    state: hasFailed ? "ERROR" : "RUNNING",
    error: hasFailed ? topology.error : null,
    isStale: topology.isStale || (liveInstances === 0 && !hasFailed),
  };
}
