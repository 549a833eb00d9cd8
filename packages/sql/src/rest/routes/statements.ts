/** ksqlDB's endpoints for statements other than queries. */
import { objectOf } from "@vitrine/core";
import type { FastifyInstance } from "fastify";
import { SqlError } from "../../language/errors.ts";
import { splitScript } from "../../language/parse.ts";
import { isQuery } from "../../language/statement.ts";
import { requireAdministrator } from "../../server/authorization.ts";
import type { RestContext } from "../context.ts";
import { commandStatusOf } from "../entities.ts";
import { badRequest, StatementError, toSqlError } from "../errors.ts";
import { sendKsqlJson } from "../media-types.ts";
import { awaitSequenceNumber, configureSession, parseFields, readText, requiredText } from "../request-body.ts";
import { ScriptRun } from "../run-script.ts";
import { FOR_PAGES } from "./for-pages.ts";

export function statementRoutes(app: FastifyInstance, context: RestContext): void {
  const { service, sessions } = context;

  app.post("/ksql", FOR_PAGES, async (request, reply) => {
    const session = sessions.open(request, reply.raw);
    const fields = parseFields(await readText(request.raw, session.signal));
    const statements = splitStatements(requiredText(fields, "ksql"), context);
    configureSession(session, fields, service);
    const run = new ScriptRun(context, session);
    const query = statements.find(isQuery);
    if (query !== undefined) {
      const reason = "SELECT and PRINT need a streaming endpoint; send them to /query, /query-stream or /sql";
      throw run.failure(new SqlError(reason, query.at, "wrongEndpoint"), query);
    }
    await awaitSequenceNumber(fields, session, service);
    for (const statement of statements) await run.run(statement);
    return sendKsqlJson(
      reply,
      run.entities.filter((entity) => entity["@type"] !== "inserted"),
    );
  });

  app.post("/ksql/terminate", async (request, reply) => {
    const session = sessions.open(request, reply.raw);
    requireAdministrator(session.caller, "terminate the SQL cluster");
    // The body is required, so that an empty POST cannot terminate the service by accident.
    const patterns = parseFields(await readText(request.raw, session.signal)).get("deleteTopicList") ?? [];
    if (!Array.isArray(patterns) || !patterns.every((pattern) => typeof pattern === "string"))
      throw badRequest("deleteTopicList must be an array of topic names or regular expressions");
    await service.terminateCluster(patterns, session);
    const commandStatus = { status: "SUCCESS", message: "The SQL service was terminated.", queryId: null };
    const command = { commandId: "terminate/CLUSTER/execute", commandStatus, commandSequenceNumber: -1 };
    return sendKsqlJson(reply, [
      { "@type": "currentStatus", statementText: "TERMINATE CLUSTER;", ...command, warnings: [] },
    ]);
  });

  app.get("/status", async ({ identity }, reply) => {
    const statuses = await service.commandStatuses(identity);
    return sendKsqlJson(reply, { commandStatuses: objectOf(Array.from(statuses, ([id, { status }]) => [id, status])) });
  });

  app.get<{ Params: { "*": string } }>("/status/*", async ({ identity, params: { "*": id } }, reply) => {
    const statuses = await service.commandStatuses(identity);
    const status = statuses.get(id) ?? statuses.get(id.replaceAll("`", ""));
    if (status === undefined)
      throw new SqlError(`command ${id} was not found; GET /status lists the commands`, undefined, "notFound");
    return sendKsqlJson(reply, commandStatusOf(status));
  });

  app.get<{ Params: { property: string } }>("/is_valid_property/:property", ({ params }, reply) => {
    try {
      service.checkProperties(new Map([[params.property, null]]));
    } catch (error) {
      throw error instanceof SqlError ? badRequest(error.reason) : error;
    }
    return sendKsqlJson(reply, true);
  });
}

function splitStatements(script: string, { onError }: RestContext) {
  try {
    return splitScript(script);
  } catch (error) {
    throw new StatementError(toSqlError(error, onError), script, []);
  }
}
