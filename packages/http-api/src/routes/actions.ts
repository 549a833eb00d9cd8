/** GET /actions: the audit log, newest first. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { ActionList } from "@vitrine/api";
import type { ActionRow } from "@vitrine/api";
import { ACTION_TYPES } from "@vitrine/core";
import type { Action } from "@vitrine/core";
import Type from "typebox";
import { querySchema } from "../http/query.ts";
import { ListQuery, page } from "./page.ts";
import { replies } from "./schemas.ts";

const Contained = (description: string) => Type.Optional(Type.String({ maxLength: 1_000, description }));
const ActionsQuery = querySchema({
  ...ListQuery.properties,
  action: Type.String({ enum: [...ACTION_TYPES], description: "filter by action type" }),
  name: Contained("filter by a substring of the resource name (topic, group or broker)"),
  by: Contained("filter by a substring of the principal, address, software or interface (kafka, http, console)"),
});

export const actionRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.get("/actions", {
    schema: {
      tags: ["cluster"],
      operationId: "listActions",
      summary: "Read the audit log, newest first, with values before and after each change",
      description:
        "The last 1,000 changes requested over HTTP, in the console or through Kafka admin requests. They are " +
        "stored with the cluster metadata, so they survive restarts and every broker returns the same list.",
      querystring: ActionsQuery,
      response: replies({ 200: ActionList }, [422]),
    },
    config: {
      permission: { checkedBy: "includes only the changes to resources that the caller may DESCRIBE" },
      describesCluster: true,
    },
    handler(request, reply) {
      const { action: type, name = "", by = "" } = request.query;
      const rows = (request.engine.auditLog?.entries() ?? []).filter(
        (action) =>
          (type === undefined || action.type === type) &&
          (name === "" || action.changes.some((change) => change.name.includes(name))) &&
          (by === "" || isBy(action, by.toLowerCase())),
      );
      return page(request, reply, rows.map(rowOf), latestFirst);
    },
  });
};

function isBy({ by }: Action, text: string): boolean {
  return [by.principal, by.via, by.address ?? "", by.software ?? ""].some((word) => word.toLowerCase().includes(text));
}

function latestFirst({ id }: ActionRow): string {
  return String(Number.MAX_SAFE_INTEGER - id).padStart(16, "0");
}

function rowOf({ id, timeMs, type, by, changes, more }: Action): ActionRow {
  return {
    id,
    time_ms: timeMs,
    action: type,
    ...by,
    changes: changes.map(({ isCut = false, ...change }) => ({ ...change, is_cut: isCut })),
    more,
  };
}
