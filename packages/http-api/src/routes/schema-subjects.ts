/** GET /schema-subjects. The gateway reads `_schemas` itself, so this does not start an idle Schema Registry. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { PageSchema } from "@vitrine/api";
import Type from "typebox";
import { registryOf, rejectUnavailable } from "../schemas/write-with-schema.ts";
import { ListQuery, page } from "./page.ts";
import { replies } from "./schemas.ts";

export const schemaSubjectRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.get("/schema-subjects", {
    schema: {
      tags: ["records"],
      operationId: "listSchemaSubjects",
      summary: "List the subjects that have a schema",
      querystring: ListQuery,
      response: replies({ 200: PageSchema(Type.Object({ subject: Type.String() })) }, [422, 501, 503]),
    },
    config: {
      permission: { checkedBy: "includes only the subjects that the caller may DESCRIBE" },
      describesCluster: true,
    },
    async handler(request, reply) {
      const subjects = await (await registryOf(request.context.schemas)).subjects();
      if ("message" in subjects) return rejectUnavailable(subjects.message);
      return page(
        request,
        reply,
        subjects.map((subject) => ({ subject })),
        (row) => row.subject,
      );
    },
  });
};
