/** Resends the dead letters of sink connectors. It needs no Connect worker. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { rejectRequest, ResendReply } from "@vitrine/api";
import { recordChanges } from "@vitrine/http-server";
import { findTopic } from "@vitrine/kafka-client";
import { type LetterPosition, previewResend, resendLetters } from "@vitrine/queues";
import Type from "typebox";
import { onTopic } from "../access/permissions.ts";
import { querySchema, rejectParameter } from "../http/query.ts";
import { replies, TopicParams } from "./schemas.ts";

const POSITIONS_MAX = 100;

const ResendQuery = querySchema({
  positions: Type.String({ description: `up to ${POSITIONS_MAX}, as in 0:4,0:7` }),
  topic_id: Type.String(),
  dry_run: Type.Boolean(),
});

export const resendRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.post("/topics/:topic/resend", {
    schema: {
      tags: ["records"],
      operationId: "resendLetters",
      summary: "Write a sink connector's dead letters to their original topics, each once",
      description: "Needs WRITE on those, and READ on the groups TOPIC.redrive*.",
      params: TopicParams,
      querystring: ResendQuery,
      response: replies({ 200: ResendReply }, [404, 409, 412, 422, 503]),
    },
    config: { permission: onTopic("READ") },
    async handler(request): Promise<ResendReply> {
      const { engine, params, query } = request;
      const positions = parsePositions(query.positions ?? "");
      const topic = await findTopic(engine, params.topic);
      if (query.topic_id !== undefined && query.topic_id !== topic.topicId) {
        const detail = `${topic.name} was recreated, so these positions may hold other records; read it again`;
        rejectRequest("precondition-failed", detail);
      }
      if (query.dry_run !== true) return resendLetters(engine, topic, positions);
      // The console polls it, which would fill the audit log.
      recordChanges(request, "http-request", []);
      return previewResend(engine, topic, positions);
    },
  });
};

function parsePositions(text: string): LetterPosition[] {
  const items = [...new Set(text.split(","))];
  if (items.length > POSITIONS_MAX || !items.every((item) => /^\d{1,9}:\d{1,15}$/.test(item)))
    rejectParameter(
      "?positions",
      `must list 1 to ${POSITIONS_MAX} dead letters`,
      "write PARTITION:OFFSET, as in 0:4,0:7",
    );
  return items.map((item) => {
    const [partition, offset] = item.split(":").map(Number);
    return { partition: partition!, offset: offset! };
  });
}
