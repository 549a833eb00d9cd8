/** The HTTP server of the SQL service, for HTTP/1.1 and HTTP/2: ksqlDB's API, and Vitrine's own routes under `/sql`. */
import type { IncomingMessage } from "node:http";
import websocket from "@fastify/websocket";
import type { Problem } from "@vitrine/api";
import { actingFor } from "@vitrine/kafka-client/engine";
import {
  type AccessOptions,
  allowedMethods,
  auditRoutes,
  createServer,
  guardRequests,
  type HttpSecurity,
  lingerBeforeClose,
  releaseChargesAtEnd,
} from "@vitrine/http-server";
import { acceptHttp2, HTTP2_ALPN } from "@vitrine/http-server/http2";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { SqlError } from "../language/errors.ts";
import type { RestContext } from "./context.ts";
import { badRequest, ksqlError, problemOf, sendJson, statusOf, toSqlError } from "./errors.ts";
import { rejectUnknownParameters } from "./known-parameters.ts";
import { catalogRoutes } from "./routes/catalog.ts";
import { clearRoutes } from "./routes/clear.ts";
import { insertRoutes } from "./routes/inserts.ts";
import { queryRoutes } from "./routes/queries.ts";
import { scriptRoutes } from "./routes/script.ts";
import { serverInfoRoutes } from "./routes/server-info.ts";
import { statementRoutes } from "./routes/statements.ts";
import { tableChangeRoutes } from "./routes/table-changes.ts";
import { Sessions, type SessionSecurity } from "./sessions.ts";

export interface SqlServerOptions extends Omit<RestContext, "sessions"> {
  readonly access: AccessOptions;
  /** Absent for plain HTTP. */
  readonly tls?: Pick<HttpSecurity, "tls" | "nodeTls"> | undefined;
  /** Absent if every caller is anonymous and may do everything. */
  readonly security?: SessionSecurity | undefined;
}

type Routes = (app: FastifyInstance, context: RestContext) => void;

/** Served at the root, and under `/sql` for the gateway. Their errors have ksqlDB's format. */
const KSQL_ROUTES: readonly Routes[] = [statementRoutes, queryRoutes, insertRoutes, serverInfoRoutes];
/** Their errors are problem documents. */
const OWN_ROUTES: readonly Routes[] = [scriptRoutes, catalogRoutes, clearRoutes, tableChangeRoutes];

const PERMISSION = { checkedBy: "the service authorizes each topic and subject that a request uses" };
const PROBLEM_TYPE = "application/problem+json";
/** Limits a topic, source or command name in a path. */
const PARAMETER_CHARS_MAX = 4_096;
/** Clients send nothing but control frames. */
const WEBSOCKET_PAYLOAD_BYTES_MAX = 1_024;

declare module "fastify" {
  interface FastifyContextConfig {
    /** The route belongs to ksqlDB's API. */
    hasKsqlErrors?: boolean;
  }
}

/** The server is not listening yet. */
export async function createSqlServer({
  access,
  tls,
  security,
  ...options
}: SqlServerOptions): Promise<FastifyInstance> {
  const context: RestContext = { ...options, sessions: new Sessions(security) };
  const app = createServer({
    security: tls,
    // Other upgrade offers, such as `h2c` from Java's HttpClient, are served as HTTP/1.1.
    http: { ...HTTP2_ALPN, shouldUpgradeCallback: offersWebSocket },
    routerOptions: {
      ignoreDuplicateSlashes: true,
      ignoreTrailingSlash: true,
      maxParamLength: PARAMETER_CHARS_MAX,
      querystringParser: (query) => new URLSearchParams(`?${query}`) as unknown as Record<string, unknown>,
    },
    frameworkErrors: (error, _request, reply: FastifyReply) =>
      void sendJson(reply.code(400), ksqlError(badRequest(error.message))),
  });
  app.server.removeAllListeners("clientError");
  acceptHttp2(app);
  await app.register(websocket, { options: { perMessageDeflate: false, maxPayload: WEBSOCKET_PAYLOAD_BYTES_MAX } });
  guardRequests(app, { access, security, offersWebSocket, reject });
  auditRoutes(app, (actor) => actingFor(options.engine, actor));
  leaveBodiesToRoutes(app);
  releaseChargesAtEnd(app);
  lingerBeforeClose(app);
  app.setErrorHandler((error, request, reply) =>
    request.is404 ? sendNoRoute(request, reply) : sendError(reply, toSqlError(error, context.onError)),
  );
  app.setNotFoundHandler(sendNoRoute);
  app.addHook("onClose", async () => context.sessions.close());
  const register = (all: readonly Routes[], prefix: string, hasKsqlErrors: boolean) =>
    app.register(
      async (scope) => {
        scope.addHook("onRoute", ({ config }) => {
          Object.assign(config!, { permission: config!.permission ?? PERMISSION, hasKsqlErrors });
        });
        if (!hasKsqlErrors) scope.addHook("preValidation", rejectUnknownParameters);
        for (const routes of all) routes(scope, context);
      },
      { prefix },
    );
  await register(KSQL_ROUTES, "", true);
  await register(KSQL_ROUTES, "/sql", true);
  await register(OWN_ROUTES, "", false);
  return app;
}

function offersWebSocket({ method, headers, url = "" }: IncomingMessage): boolean {
  return (
    method === "GET" && headers.upgrade?.toLowerCase() === "websocket" && /^(?:\/sql)?\/ws\/query(?:\?|$)/.test(url)
  );
}

function leaveBodiesToRoutes(app: FastifyInstance): void {
  app.addHook("onRequest", ({ raw }, reply, done) => {
    // Fastify would reject a malformed type with 415.
    if (raw.headers["content-type"] !== undefined) raw.headers["content-type"] = undefined;
    reply.header("cache-control", "no-store");
    done();
  });
  app.addContentTypeParser("*", (_request, _body, done) => done(null));
}

function hasProblemErrors({ routeOptions, url }: FastifyRequest): boolean {
  return routeOptions.config.hasKsqlErrors !== true && /^(?:\/v1)?\/sql/.test(url);
}

function sendError(reply: FastifyReply, error: SqlError): void {
  const status = statusOf(error);
  if (status === 429 || status === 503) reply.header("retry-after", "1");
  if (hasProblemErrors(reply.request)) sendJson(reply.code(status), problemOf(error), PROBLEM_TYPE);
  else sendJson(reply.code(status), ksqlError(error));
}

function reject(reply: FastifyReply, problem: Problem): void {
  const { status, detail, hint } = problem;
  const error_code = status * 100;
  const message = hint === undefined ? detail : `${detail}: ${hint}`;
  if (hasProblemErrors(reply.request)) sendJson(reply.code(status), { ...problem, error_code }, PROBLEM_TYPE);
  else sendJson(reply.code(status), { "@type": "generic_error", error_code, message });
}

function sendNoRoute(request: FastifyRequest, reply: FastifyReply): void {
  const path = request.url.split("?")[0]!.slice(0, 200);
  const allow = allowedMethods(request).join(", ");
  if (allow !== "") reply.header("allow", allow);
  sendError(
    reply,
    allow === ""
      ? new SqlError(`no endpoint exists at ${path}; send statements to POST /sql or /ksql`, undefined, "notFound")
      : new SqlError(`${path} supports ${allow}, not ${request.method}`, undefined, "methodNotAllowed"),
  );
}
