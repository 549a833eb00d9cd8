/** What an editor needs for completion, and the columns that a topic would have. */
import type { FastifyInstance } from "fastify";
import type { Column, TopicLayout } from "../../catalog/definitions.ts";
import { formatName, formatString } from "../../language/names.ts";
import { formatType } from "../../language/types.ts";
import type { RestContext } from "../context.ts";
import { badRequest, sendJson } from "../errors.ts";
import { FOR_PAGES } from "./for-pages.ts";

export function catalogRoutes(app: FastifyInstance, { service, sessions }: RestContext): void {
  app.get("/sql/catalog", FOR_PAGES, async ({ identity }, reply) => {
    const { sources, types, functions, queries } = await service.overview(identity);
    return sendJson(reply, {
      sources: sources.map(({ name, kind, topic, window, columns }) => ({
        name,
        kind,
        topic,
        is_windowed: window !== null,
        columns: columns.map(columnInfo),
      })),
      types: types.map(({ name, type }) => ({ name, type: formatType(type) })),
      functions,
      queries: queries.map(
        ({ id, sql, creator, state, error, applicationId, sources: read, sink, mayControl, notices, metrics }) => ({
          id,
          sql,
          creator,
          state,
          error,
          application_id: applicationId,
          sources: read,
          sink: sink?.name ?? null,
          may_control: mayControl,
          notices,
          metrics,
        }),
      ),
    });
  });

  // For the gateway's /users/{name}/dependents and /users/{name}/transfer.
  app.route<{ Querystring: URLSearchParams }>({
    method: ["GET", "POST"],
    url: "/sql/ownership",
    async handler(request, reply) {
      const session = sessions.open(request, reply.raw);
      const required = (name: string) => {
        const value = request.query.get(name);
        if (!value) throw badRequest(`the query parameter ${name} is missing; set it to a user name`);
        return value;
      };
      const [user, to] = [required("user"), request.method === "POST" ? required("to") : null];
      return sendJson(reply, { queries: await service.ownedQueries(user, to, session) });
    },
  });

  app.get<{ Params: { topic: string } }>("/sql/topics/:topic/columns", FOR_PAGES, async (request, reply) => {
    const layout = await service.inferTopic(request.params.topic, sessions.open(request, reply.raw));
    return sendJson(reply, { columns: layout.columns.map(columnInfo), create_statement: createStatement(layout) });
  });
}

function columnInfo({ name, type, role }: Column) {
  return { name, type: formatType(type), is_key: role === "key" };
}

function createStatement({ topic, columns, keyFormat, valueFormat }: TopicLayout): string {
  const name = topic
    .toUpperCase()
    .replaceAll(/\W/g, "_")
    .replace(/^(?=\d)/, "_");
  const declarations = columns.map(
    (column) => `  ${formatName(column.name)} ${formatType(column.type)}${column.role === "key" ? " KEY" : ""}`,
  );
  const canWrap = !["KAFKA", "DELIMITED", "NONE"].includes(valueFormat.name);
  const properties = [
    `KAFKA_TOPIC = ${formatString(topic)}`,
    ...(columns.some(({ role }) => role === "key") ? [`KEY_FORMAT = '${keyFormat.name}'`] : []),
    `VALUE_FORMAT = '${valueFormat.name}'`,
    ...(canWrap && !valueFormat.isWrapped ? ["WRAP_SINGLE_VALUE = false"] : []),
  ];
  return `CREATE STREAM ${formatName(name)} (\n${declarations.join(",\n")}\n) WITH (${properties.join(", ")});`;
}
