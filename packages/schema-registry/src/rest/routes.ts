/** Confluent's REST API as a Fastify plugin. */
import { ownValue, VERSION } from "@vitrine/core";
import { requestPath } from "@vitrine/http-server";
import type { FastifyPluginCallback, FastifyReply, FastifyRequest } from "fastify";
import { budgeted } from "../budget/budgeted-registry.ts";
import { Refusal } from "../refusal.ts";
import { type Call, PlainText, type RegistryAccess, type Route } from "./exchange.ts";
import { parsePath } from "./path.ts";
import * as schemas from "./schema-routes.ts";
import * as settings from "./settings-routes.ts";
import * as subjects from "./subject-routes.ts";

export interface RegistryRoutesOptions {
  readonly registry: RegistryAccess;
  /** The id of the cluster that stores the schemas. */
  readonly clusterId: string;
}

interface RegistryRequest {
  Params: Readonly<Partial<Record<string, string>>>;
  Querystring: URLSearchParams;
  Body: string | undefined;
}

type MethodHandlers = Readonly<Partial<Record<"GET" | "POST" | "PUT" | "DELETE", Route>>>;

const nothing: Route = () => ({});

const READ_ONLY_POSTS: ReadonlySet<Route> = new Set([nothing, subjects.findSchema, settings.checkCompatibility]);

const ROUTES: readonly (readonly [path: string, handlers: MethodHandlers])[] = [
  ["/", { GET: nothing, POST: nothing }],
  ["/subjects", { GET: subjects.listSubjects }],
  ["/subjects/:subject", { POST: subjects.findSchema, DELETE: subjects.removeSubject }],
  ["/subjects/:subject/metadata", { GET: subjects.findByMetadata }],
  ["/subjects/:subject/versions", { GET: subjects.listVersions, POST: subjects.registerSchema }],
  ["/subjects/:subject/versions/:version", { GET: subjects.readVersion, DELETE: subjects.removeVersion }],
  ["/subjects/:subject/versions/:version/schema", { GET: subjects.readVersionText }],
  ["/subjects/:subject/versions/:version/referencedby", { GET: subjects.listUsers }],
  ["/schemas", { GET: schemas.listSchemas }],
  ["/schemas/types", { GET: schemas.listTypes }],
  ["/schemas/ids/:id", { GET: schemas.readById }],
  ["/schemas/ids/:id/schema", { GET: schemas.readTextById }],
  ["/schemas/ids/:id/subjects", { GET: schemas.subjectsOfId }],
  ["/schemas/ids/:id/versions", { GET: schemas.versionsOfId }],
  ["/schemas/guids/:guid", { GET: schemas.readByGuid }],
  ["/schemas/guids/:guid/ids", { GET: schemas.idsOfGuid }],
  ["/compatibility/subjects/:subject/versions", { POST: settings.checkCompatibility }],
  ["/compatibility/subjects/:subject/versions/:version", { POST: settings.checkCompatibility }],
  ["/config", { GET: settings.readSettings, PUT: settings.writeSettings, DELETE: settings.removeSettings }],
  ["/config/:subject", { GET: settings.readSettings, PUT: settings.writeSettings, DELETE: settings.removeSettings }],
  ["/mode", { GET: settings.readMode, PUT: settings.writeMode, DELETE: settings.removeMode }],
  ["/mode/:subject", { GET: settings.readMode, PUT: settings.writeMode, DELETE: settings.removeMode }],
  ["/contexts", { GET: settings.listContexts }],
  ["/contexts/:context", { DELETE: settings.removeContext }],
  [
    "/v1/metadata/id",
    { GET: ({ clusterId }) => ({ id: "", scope: { path: [], clusters: { "kafka-cluster": clusterId } } }) },
  ],
  // Confluent reports its licensing here.
  ["/v1/metadata/deployment", { GET: () => ({ attributes: [] }) }],
  ["/v1/metadata/version", { GET: () => ({ version: VERSION, commitId: "vitrine" }) }],
];

export const registryRoutes: FastifyPluginCallback<RegistryRoutesOptions> = (app, options, done) => {
  for (const [url, handlers] of ROUTES)
    for (const [method, route] of Object.entries(handlers))
      app.route<RegistryRequest>({
        // One route for both methods is cheaper to register than the HEAD route that Fastify would add.
        method: method === "GET" ? ["GET", "HEAD"] : method,
        url,
        config: { allowedWhenReadOnly: READ_ONLY_POSTS.has(route) },
        async handler(request, reply) {
          const result = await route(callOf(request, options));
          if (result instanceof Refusal) sendRefusal(reply, result);
          else void reply.send(result instanceof PlainText ? result.text : result);
          return reply;
        },
      });
  done();
};

export function sendRefusal(reply: FastifyReply, { code, message }: Refusal, status = statusOf(code)): void {
  void reply.code(status).send({ error_code: code, message });
}

function statusOf(errorCode: number): number {
  return Number(String(errorCode).slice(0, 3));
}

function callOf(request: FastifyRequest<RegistryRequest>, { registry, clusterId }: RegistryRoutesOptions): Call {
  const { principal, params, query, headers, body = "" } = request;
  const part = (name: string) => ownValue(params, name) ?? "";
  return {
    principal,
    registry: budgeted(registry, `subject ${part("subject")}`),
    clusterId,
    query,
    acceptsUnknownProperties: headers["confluent-accept-unknown-properties"] === "true",
    context: parsePath(requestPath(request)).context,
    part,
    body: () => membersOf(body),
  };
}

function membersOf(text: string): Readonly<Record<string, unknown>> | Refusal {
  try {
    const json: unknown = JSON.parse(text);
    if (typeof json === "object" && json !== null && !Array.isArray(json)) return { ...json };
    return new Refusal(400, "the body must be a JSON object");
  } catch (error) {
    return new Refusal(400, `the body is not JSON: ${error instanceof Error ? error.message : String(error)}`);
  }
}
