/** Forwards `/sql` and everything below it to the SQL service, which authorizes each statement as the caller. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { IncomingMessage } from "node:http";
import { kafkaProblem, throwProblem } from "@vitrine/api";
import { clientHeaders, PAGES } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import Type from "typebox";
import { onTopic } from "../access/permissions.ts";
import { isEventSource } from "../errors/error-reply.ts";
import { sendUpstream } from "../http/proxy.ts";
import { querySchema } from "../http/query.ts";
import { bodies, ByMediaType, replies, TopicParams } from "./schemas.ts";
import { CREDENTIALS_ENDED } from "../accounts/rejections.ts";
import { callService, type ServiceAddresses } from "./services.ts";

const SERVICE = "ksql";
/** Until the response begins. It covers the longest ASSERT. */
const RESPONSE_MS = 330_000;
/** How long a client may take to read the last event of a revoked stream. */
const FINAL_OUTPUT_MS = 2_000;
const REQUEST_HEADERS = ["last-event-id", "cache-control"] as const;
const RESPONSE_HEADERS = [
  "content-type",
  "content-length",
  "cache-control",
  "retry-after",
  "allow",
  "vitrine-incomplete",
  "vitrine-upstream",
  "vitrine-stale",
] as const;
const LF = 0x0a;

/** The service also rejects changes on a read-only cluster, and those of a page token (XC18). */
const permission = { checkedBy: "the SQL service authorizes each topic and subject that a statement uses" };

const Text = Type.String();
const Strings = Type.Record(Text, Text);
const Objects = Type.Array(Type.Object({}, { additionalProperties: true }));
const Columns = Type.Array(Type.Object({ name: Text, type: Text, is_key: Type.Boolean() }));
const SCRIPT_BODY = bodies({
  "text/plain": Type.String({ description: "statements separated by semicolons, with any content type" }),
  "application/json": Type.Object({ sql: Text, properties: Type.Optional(Strings), variables: Type.Optional(Strings) }),
});

export const sqlRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const addresses = app.context.serviceAddresses;
  const handler = (request: FastifyRequest, reply: FastifyReply) => forward(request, reply, addresses());
  app.post("/sql", {
    schema: {
      tags: ["sql"],
      operationId: "runSql",
      summary: "Run SQL statements; the last one may be a push or pull query",
      description: "The problem document of an invalid statement has `line`, `column`, `offset` and `error_code`.",
      querystring: querySchema({
        format: Type.String({ description: "ndjson (default), sse or csv; replaces the Accept header" }),
        from: Type.String({
          description: "where a push query starts: earliest, latest, or current for a table's rows and a stream's end",
        }),
      }),
      body: SCRIPT_BODY,
      response: replies(
        { 200: new ByMediaType({ "application/x-ndjson": Text, "text/event-stream": Text, "text/csv": Text }) },
        [400, 403, 406, 413, 429, 503],
      ),
    },
    config: { permission, allowedWhenReadOnly: true, openTo: ["page-token"], audit: "none" },
    handler,
  });
  app.post("/sql/check", {
    schema: {
      tags: ["sql"],
      operationId: "checkSql",
      summary: "Find the errors in SQL statements without running them",
      body: SCRIPT_BODY,
      response: replies({ 200: Type.Object({ errors: Objects }) }, [400, 413, 503]),
    },
    config: { permission, allowedWhenReadOnly: true, openTo: ["page-token"], audit: "none" },
    handler,
  });
  app.get("/sql/catalog", {
    schema: {
      tags: ["sql"],
      operationId: "sqlCatalog",
      summary: "List streams, tables, types, functions and queries",
      response: replies(
        { 200: Type.Object({ sources: Objects, types: Objects, functions: Objects, queries: Objects }) },
        [503],
      ),
    },
    config: { permission, allowedWhenReadOnly: true, openTo: ["page-token"] },
    handler,
  });
  app.get("/sql/topics/:topic/columns", {
    schema: {
      tags: ["sql"],
      operationId: "inferSqlColumns",
      summary: "Infer the columns of a topic from its schemas or records",
      params: TopicParams,
      response: replies({ 200: Type.Object({ columns: Columns, create_statement: Text }) }, [400, 404, 503]),
    },
    config: { permission: onTopic("READ"), allowedWhenReadOnly: true, openTo: ["page-token"] },
    handler,
  });
  app.get("/sql/tables/:name/changes", {
    schema: {
      tags: ["sql"],
      operationId: "watchSqlTable",
      summary: "Stream a table's rows and then its changes, as server-sent events",
      params: Type.Object({ name: Text }),
      querystring: querySchema({
        cursor: Type.String({ description: "the id of the last event received; Last-Event-ID takes precedence" }),
      }),
      response: replies({ 200: new ByMediaType({ "text/event-stream": Text }) }, [400, 403, 404, 429, 503]),
    },
    // Without security, the service would run any statement, so a records-only origin can only watch tables (HS11).
    config: { permission, allowedWhenReadOnly: true, openTo: [...PAGES, "url-token"] },
    handler,
  });
  // ksqlDB's API.
  app.route({
    method: ["GET", "POST"],
    url: "/sql/*",
    config: { permission, allowedWhenReadOnly: true, skipsBodyGuard: true, openTo: ["page-token"], audit: "none" },
    schema: { hide: true, querystring: Type.Object({}, { additionalProperties: true }) },
    handler,
  });
};

async function forward(request: FastifyRequest, reply: FastifyReply, addresses: ServiceAddresses): Promise<void> {
  const headers: Record<string, string> = clientHeaders(request, request.context.pathPrefix);
  for (const name of REQUEST_HEADERS)
    if (request.headers[name] !== undefined) headers[name] = String(request.headers[name]);
  const path = request.url.replace(/^\/[^/?]*/, "/sql");
  const disconnected = new AbortController();
  const { raw } = reply;
  raw.once("close", () => raw.writableFinished || disconnected.abort());
  const onward = { path, headers, signal: disconnected.signal, idleTimeoutMs: RESPONSE_MS, isEndless: true };
  const response = await callService(request, addresses, SERVICE, (target) =>
    sendUpstream(request, { ...target, ...onward }),
  );
  if (response.statusCode !== 503 || !isEventSource(request)) return relay(response, reply);
  // A service that is starting or stopping responds before its route can turn the error into an event.
  response.destroy();
  throwProblem(kafkaProblem("BROKER_NOT_AVAILABLE", "the SQL service is not available", { retriable: true }));
}

/** Fastify would hold back the headers until the first row, which a push query may never produce. */
function relay(response: IncomingMessage, reply: FastifyReply): void {
  const { raw, request } = reply;
  for (const name of RESPONSE_HEADERS)
    if (response.headers[name] !== undefined) reply.header(name, response.headers[name]);
  const isStream = response.headers["content-length"] === undefined;
  if (isStream) reply.header("x-accel-buffering", "no");
  reply.hijack();
  raw.writeHead(response.statusCode ?? 502, reply.getHeaders() as Record<string, string>);
  // A trailer reports an incomplete result.
  response.once("end", () => raw.addTrailers(response.trailers));
  response.pipe(raw);
  if (!isStream) return void response.once("error", () => raw.destroy());
  raw.flushHeaders();
  let isBetweenLines = true;
  response.on("data", (chunk: Buffer) => (isBetweenLines = chunk.at(-1) === LF));
  const { closing } = request.context;
  const close = () => void raw.destroy();
  closing.addEventListener("abort", close);
  raw.once("close", () => closing.removeEventListener("abort", close));
  response.once("error", () => {
    const last = isBetweenLines && !request.identity.isValid() ? revocationText(response) : null;
    // A response without its regular end cannot be mistaken for a complete result.
    if (last === null) return close();
    raw.end(last);
    setTimeout(() => raw.writableFinished || close(), FINAL_OUTPUT_MS).unref();
  });
}

function revocationText({ headers }: IncomingMessage): string | null {
  const problem = JSON.stringify(CREDENTIALS_ENDED.problem);
  if (headers["content-type"] === "text/event-stream") return `\nevent: error\ndata: ${problem}\n\n`;
  return headers["content-type"] === "application/x-ndjson" ? `{"@error":${problem}}\n` : null;
}
