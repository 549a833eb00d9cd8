/** `?at=`: serves a past state of the cluster instead of the current one. */
import { httpProblem, rejectAs, rejectRequest, throwProblem } from "@vitrine/api";
import type { ClusterHistory, HistoryPoint, Engine, PastCluster, TopicInfo } from "@vitrine/kafka-client/engine";
import Type from "typebox";
import { checkName, findTopic } from "@vitrine/kafka-client";
import { requireCapability } from "../../access/attached.ts";
import type { RequestContext } from "../../options.ts";
import { durationMs, parseDateMs } from "../../http/parse-date.ts";
import { rejectParameter } from "../../http/query.ts";

export const AtQuery = {
  at: Type.Optional(
    Type.String({
      maxLength: 40,
      description: "return the state at a past time (2026-11-20T09:30:00Z), age (-10m) or metadata log offset (1042)",
    }),
  ),
};

/** The tolerated clock skew between clients and controllers. A later time is rejected as being in the future. */
const CLOCK_SKEW_MS_MAX = 60_000;

/**
 * The context at `at`, or the current one. A historical context has only metadata, without process or compaction state.
 */
export function contextAt(context: RequestContext, at: string | undefined): RequestContext {
  return at === undefined ? context : contextOf(context, clusterAt(context.engine, at));
}

export function contextOf(context: RequestContext, { engine }: PastCluster): RequestContext {
  return {
    ...context,
    engine,
    processControl: null,
    deadNodes: { read: () => new Set() },
    unavailableNodes: { read: () => new Set(engine.brokers().flatMap(({ id, fenced }) => (fenced ? id : []))) },
    compactionOf: () => null,
    damageOf: () => [],
    lastWriteOf: () => null,
  };
}

/** Finds a topic now or at `at`. A historical lookup does not wait for metadata. */
export async function topicAt({ engine }: RequestContext, name: string, at: string | undefined): Promise<TopicInfo> {
  if (at === undefined) return findTopic(engine, name);
  checkName(name);
  const topic = engine.topic(name);
  return (
    topic ??
    rejectAs("UNKNOWN_TOPIC_OR_PARTITION", `topic ${name} did not exist at that time`, {
      topic: name,
      retriable: false,
    })
  );
}

/** Rejects the request if `at` is invalid, before the retained history, or in the future. */
export function clusterAt(engine: Engine, at: string): PastCluster {
  const history = requireCapability(engine.history, "cluster history is not available to Kafka clients");
  const [first, last] = [history.first(), history.last()];
  if (first === null || last === null)
    return rejectRequest(
      "no-history",
      "cluster history is unavailable because this process has not read the metadata log yet",
    );
  const found = resolveAt(history, at, last);
  return found ?? throwProblem(beforeHistory(first));
}

function resolveAt(history: ClusterHistory, at: string, last: HistoryPoint): PastCluster | null {
  if (/^\d{1,15}$/.test(at)) {
    const offset = Number(at);
    if (offset > last.offset) throwProblem(notYet(`the metadata log ends at offset ${last.offset}`));
    return history.atOffset(offset);
  }
  const timestampMs = timeOf(at, Date.now());
  if (timestampMs === null)
    return rejectParameter(
      "?at",
      "is not a valid point in time",
      "use a time such as 2026-11-20T09:30:00Z, an age such as -10m, or a metadata log offset such as 1042",
    );
  if (timestampMs > Date.now() + CLOCK_SKEW_MS_MAX) throwProblem(notYet("that time is in the future"));
  return history.atTime(timestampMs);
}

function timeOf(text: string, nowMs: number): number | null {
  const ageMs = text.startsWith("-") ? durationMs(text.slice(1)) : null;
  if (ageMs !== null) return nowMs - ageMs;
  const timeMs = /^\d{4}-\d\d-\d\d/.test(text) ? parseDateMs(text) : Number.NaN;
  return Number.isNaN(timeMs) ? null : timeMs;
}

function notYet(detail: string) {
  return httpProblem("not-yet", detail, { hint: "omit at to get the current state" });
}

/** An earlier time is an error, because the nearest retained state could be wrong for it. */
function beforeHistory({ offset, timestampMs }: HistoryPoint) {
  const since = new Date(timestampMs).toISOString();
  return httpProblem(
    "before-history",
    `cluster history starts at ${since} (metadata offset ${offset}); earlier times predate the cluster or were ` +
      "removed by a snapshot",
    { hint: `the earliest available point is at=${offset}`, extra: { first: { at: offset, ts: timestampMs } } },
  );
}
