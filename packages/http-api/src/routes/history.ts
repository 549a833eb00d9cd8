/** Cluster history step by step: the points in time that `?at=` accepts. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { describeEvent, HistoryReply, type HistoryStep } from "@vitrine/api";
import type { HistoryPoint } from "@vitrine/kafka-client/engine";
import { isEventVisible } from "@vitrine/monitoring/live-state";
import Type from "typebox";
import { stepEvents } from "../reading/past/step-events.ts";
import { querySchema } from "../http/query.ts";
import { replies } from "./schemas.ts";

const STEPS_DEFAULT = 500;
/** The limit on events listed per step. A broker failure can move thousands of partitions in one. */
const EVENTS_NAMED = 20;

const HistoryQuery = querySchema({
  before: Type.Integer({
    minimum: 0,
    maximum: Number.MAX_SAFE_INTEGER,
    description: "`next` from the previous response",
  }),
  limit: Type.Integer({ minimum: 1, maximum: 2_000, description: "number of steps to examine; default 500" }),
});

export const historyRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.get("/cluster/history", {
    schema: {
      tags: ["cluster"],
      operationId: "clusterHistory",
      summary: "List cluster history: points in time for ?at= and the changes at each",
      querystring: HistoryQuery,
      response: replies({ 200: HistoryReply }, [422]),
    },
    config: {
      permission: { checkedBy: "includes only the events that the caller may see in the live views" },
      describesCluster: true,
    },
    handler(request, reply) {
      const { before = Number.MAX_SAFE_INTEGER, limit = STEPS_DEFAULT } = request.query;
      const { history, visibility } = request.engine;
      const steps = history?.steps(before, limit) ?? [];
      const body: HistoryReply = {
        first: historyPoint(history?.first() ?? null),
        last: historyPoint(history?.last() ?? null),
        data: steps.flatMap((step): HistoryStep[] => {
          const events = stepEvents(step).filter((event) => isEventVisible(visibility, event));
          if (events.length === 0) return [];
          const named = events.slice(0, EVENTS_NAMED).map((e) => ({ text: describeEvent(e), e }));
          return [{ at: step.offset, ts: step.timestampMs, changes: events.length, events: named }];
        }),
        quorum_losses: (history?.quorumLosses() ?? [])
          .filter(({ offset }) => offset < before && (steps.length < limit || offset >= steps[0]!.offset))
          .map(({ offset, fromMs, toMs }) => ({ at: offset, from: fromMs, to: toMs })),
        next: steps.length < limit ? null : steps[0]!.offset,
      };
      return reply.header("cache-control", "no-store").send(body);
    },
  });
};

function historyPoint(pointInTime: HistoryPoint | null): { at: number; ts: number } | null {
  return pointInTime === null ? null : { at: pointInTime.offset, ts: pointInTime.timestampMs };
}
