/** `POST /sql` runs a script, whose last statement may be a query. `POST /sql/check` only finds its errors. */
import { closest } from "@vitrine/core";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { SqlError } from "../../language/errors.ts";
import { splitScript } from "../../language/parse.ts";
import { isQuery, type StatementText } from "../../language/statement.ts";
import type { Session } from "../../server/caller.ts";
import type { RestContext } from "../context.ts";
import { badRequest, problemOf, sendJson, toSqlError } from "../errors.ts";
import { negotiate } from "../media-types.ts";
import { configureSession, parseFields, readText, requiredText } from "../request-body.ts";
import { ResponseStream } from "../response-stream.ts";
import { sendResult } from "../result-encoding.ts";
import { ScriptRun } from "../run-script.ts";
import { csvEncoding, ndjsonEncoding, SSE_STREAM, sseEncoding, sseEvent } from "../sql-encodings.ts";
import { startQuery } from "../start-query.ts";
import { FOR_PAGES } from "./for-pages.ts";

const FORMATS = {
  ndjson: { stream: { type: "application/x-ndjson" }, encode: ndjsonEncoding },
  sse: { stream: SSE_STREAM, encode: sseEncoding },
  csv: { stream: { type: "text/csv; charset=utf-8" }, encode: csvEncoding },
};
type Format = keyof typeof FORMATS;

/** Many HTTP libraries accept JSON by default, and one line of NDJSON is JSON. */
const FORMAT_BY_TYPE: ReadonlyMap<string, Format> = new Map([
  ["application/x-ndjson", "ndjson"],
  ["text/event-stream", "sse"],
  ["text/csv", "csv"],
  ["application/json", "ndjson"],
]);
const BODY_FIELDS = ["sql", "properties", "variables"];

export function scriptRoutes(app: FastifyInstance, context: RestContext): void {
  const run = async (request: FastifyRequest, reply: FastifyReply) => {
    const format = parameter(request, "format", ["ndjson", "sse", "csv"]) ?? negotiateFormat(request);
    const from = parameter(request, "from", ["earliest", "latest", "current"]);
    const session = { ...context.sessions.open(request, reply.raw), startsWithRows: from === "current" };
    if (from === "earliest" || from === "latest") session.properties.set("auto.offset.reset", from);
    const statements = splitScript(await readScript(request, session, context));
    checkOrder(statements, format);
    await runScript(reply, context, { session, statements, format, from });
  };
  app.post("/sql", FOR_PAGES, run);
  // As on the gateway, so that `vitrine sql` also works with this server's own address.
  app.post("/v1/sql", FOR_PAGES, run);

  app.post("/sql/check", FOR_PAGES, async (request, reply) => {
    const session = context.sessions.open(request, reply.raw);
    const script = await readScript(request, session, context);
    const errors = await context.service.check(script, session);
    const start = { line: 1, column: 1, offset: 0 };
    return sendJson(reply, { errors: errors.map(({ reason, at }) => ({ message: reason, ...(at ?? start) })) });
  });
}

interface Script {
  readonly from: "earliest" | "latest" | "current" | undefined;
  readonly session: Session;
  readonly statements: readonly StatementText[];
  readonly format: Format;
}

/** SSE reports each result at once. The other formats wait for all of them, so that a failure gets an error status. */
async function runScript(reply: FastifyReply, context: RestContext, script: Script): Promise<void> {
  const { session, statements, format, from } = script;
  const { signal } = session;
  const { stream, encode } = FORMATS[format];
  const run = new ScriptRun(context, session);
  const last = statements.at(-1)!;
  let out: ResponseStream | undefined;
  const open = () => (out ??= new ResponseStream(reply, signal, stream));
  const resultLines = () => (format === "ndjson" ? run.entities.map((entity) => `${JSON.stringify(entity)}\n`) : []);
  try {
    for (const statement of statements) {
      const entity = isQuery(statement) ? null : await run.run(statement);
      if (entity !== null && format === "sse") await open().send([sseEvent("result", JSON.stringify(entity))]);
    }
    if (!isQuery(last)) return open().end(format === "sse" ? sseEvent("end", '{"rows":0}') : resultLines().join(""));
    const options = { printsFromBeginning: from === "earliest" };
    const { result } = await startQuery(context, last, session, options).catch((error: unknown) => {
      throw run.failure(error, last);
    });
    const encoding = encode(result);
    const header = resultLines().join("") + encoding.header;
    await sendResult(result, { ...encoding, header }, open(), { signal, onError: context.onError });
  } catch (error) {
    if (out === undefined) throw error;
    out.end(sseEvent("error", JSON.stringify(problemOf(toSqlError(error, context.onError)))));
  }
}

/** No statement begins with a brace, so the content type is not needed. */
async function readScript(request: FastifyRequest, session: Session, { service }: RestContext) {
  const text = await readText(request.raw, session.signal);
  if (!/^\s*\{/.test(text)) return text;
  const fields = parseFields(text);
  for (const name of fields.keys()) {
    if (BODY_FIELDS.includes(name)) continue;
    const near = closest(name, BODY_FIELDS);
    const fix = near === undefined ? `use ${BODY_FIELDS.join(", ")}` : `did you mean "${near}"?`;
    throw badRequest(`unknown field ${JSON.stringify(name.slice(0, 100))}; ${fix}`);
  }
  configureSession(session, fields, service);
  return requiredText(fields, "sql");
}

function checkOrder(statements: readonly StatementText[], format: Format): void {
  const last = statements.at(-1);
  if (last === undefined) throw badRequest("the request has no statement; send one as the body, such as SHOW STREAMS");
  const early = statements.slice(0, -1).find(isQuery);
  if (early !== undefined)
    throw new SqlError("only the last statement may be a query; send each query in its own request", early.at);
  if (format === "csv" && !isQuery(last))
    throw new SqlError("CSV can hold only the rows of a query; end with a SELECT, or use format=ndjson", last.at);
}

function negotiateFormat(request: FastifyRequest): Format {
  return FORMAT_BY_TYPE.get(negotiate(request, [...FORMAT_BY_TYPE.keys()]))!;
}

function parameter<Value extends string>(request: FastifyRequest, name: string, values: readonly Value[]) {
  const text = (request.query as URLSearchParams).get(name);
  const value = values.find((known) => known === text);
  if (text === null || value !== undefined) return value;
  throw badRequest(`${name} must be one of ${values.join(", ")}, not ${JSON.stringify(text.slice(0, 100))}`);
}
