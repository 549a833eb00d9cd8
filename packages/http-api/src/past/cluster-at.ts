/** `?at=`: the cluster as it was at a moment, in place of the present one. */
import { httpProblem, kafkaProblem } from "@vitrine/api";
import type { ClusterHistory, ClusterMoment, Engine, PastCluster, TopicInfo } from "@vitrine/engine";
import Type from "typebox";
import { checkName, findTopic } from "@vitrine/kafka-client";
import { refuseWhereAttached } from "../attached.ts";
import type { HttpContext } from "../options.ts";
import { durationMs, parameterProblem } from "../query.ts";
import { refuse } from "../problem-error.ts";

export const AtQuery = {
  at: Type.Optional(
    Type.String({
      maxLength: 40,
      description:
        "as it was then: a time (2026-11-20T09:30:00Z), an age (-10m), or a position in the metadata log (1042)",
    }),
  ),
};

/** Clocks of pages and controllers may differ by this much; a later time has not come yet. */
const CLOCKS_DIFFER_MS = 60_000;

/** The context of a read: the present one without `at`. Of the past there is metadata only: no processes, no compaction. */
export function contextAt(context: HttpContext, at: string | undefined): HttpContext {
  return at === undefined ? context : contextOf(context, clusterAt(context.engine, at));
}

export function contextOf(context: HttpContext, { engine }: PastCluster): HttpContext {
  return { ...context, engine, processControl: null, compactionOf: () => null };
}

/** A topic as it is, or as it was; nothing is waited for in the past. */
export async function topicAt({ engine }: HttpContext, name: string, at: string | undefined): Promise<TopicInfo> {
  if (at === undefined) return findTopic(engine, name);
  checkName(name);
  const topic = engine.topic(name);
  return (
    topic ??
    refuse(
      kafkaProblem("UNKNOWN_TOPIC_OR_PARTITION", `there was no topic ${name} then`, { topic: name, retriable: false }),
    )
  );
}

/** Refuses with a reason what is no moment, what is not known any more, and what has not happened yet. */
export function clusterAt(engine: Engine, at: string): PastCluster {
  refuseWhereAttached(engine, "what the cluster was is told to no client");
  const { history } = engine;
  const [first, last] = [history?.first() ?? null, history?.last() ?? null];
  if (history === undefined || first === null || last === null)
    return refuse(
      httpProblem({
        status: 503,
        slug: "no-history",
        title: "No history",
        detail: "this process has not read the metadata log yet: what the cluster was is not known here",
        retriable: true,
      }),
    );
  const found = momentOf(history, at, last);
  return found ?? refuse(beforeHistory(first));
}

function momentOf(history: ClusterHistory, at: string, last: ClusterMoment): PastCluster | null {
  if (/^\d{1,15}$/.test(at)) {
    const offset = Number(at);
    if (offset > last.offset) refuse(notYet(`the metadata log ends at position ${last.offset}`));
    return history.atOffset(offset);
  }
  const timestampMs = timeOf(at, Date.now());
  if (timestampMs === null)
    return refuse(
      parameterProblem([
        {
          pointer: "?at",
          detail: "is no moment",
          hint: "a time such as 2026-11-20T09:30:00Z, an age such as -10m, or a position in the metadata log such as 1042",
        },
      ]),
    );
  if (timestampMs > Date.now() + CLOCKS_DIFFER_MS) refuse(notYet("that time has not come yet"));
  return history.atTime(timestampMs);
}

function timeOf(text: string, nowMs: number): number | null {
  const ageMs = text.startsWith("-") ? durationMs(text.slice(1)) : null;
  if (ageMs !== null) return nowMs - ageMs;
  const timeMs = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN;
  return Number.isNaN(timeMs) ? null : timeMs;
}

function notYet(detail: string) {
  return httpProblem({
    status: 422,
    slug: "not-yet",
    title: "Not yet",
    detail,
    hint: "without at the answer is of now",
  });
}

/** Nothing is shown of what lies before: the nearest moment would be a wrong answer. */
function beforeHistory({ offset, timestampMs }: ClusterMoment) {
  const since = new Date(timestampMs).toISOString();
  return httpProblem({
    status: 410,
    slug: "before-history",
    title: "Before what is kept",
    detail: `what the cluster was is known here since ${since}, position ${offset} of the metadata log: what lies before was before the cluster, or went with a snapshot`,
    hint: `at=${offset} is the first moment`,
    extra: { first: { at: offset, ts: timestampMs } },
  });
}
