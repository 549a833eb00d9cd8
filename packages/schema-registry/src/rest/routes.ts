/** Confluent's REST API as a Fastify plugin. */
import { ownValue, VERSION } from "@vitrine/core";
import { isObject } from "@vitrine/formats/json";
import { narrowerRoute, recordChanges, requestPath } from "@vitrine/http-server";
import type { FastifyPluginCallback, FastifyReply, FastifyRequest } from "fastify";
import { budgeted } from "../budget/budgeted-registry.ts";
import { RegistryError } from "../registry-error.ts";
import { audited } from "./audit.ts";
import { conditionOf, tagging } from "./conditions.ts";
import { type Call, PlainText, type RegistryAccess, type Route } from "./exchange.ts";
import { parsePath } from "./path.ts";
import {
  ALL_SUBJECTS,
  AUTHENTICATED,
  BY_SCHEMA,
  CHANGE_SETTINGS,
  FILTERED,
  onSubject,
  READ_SETTINGS,
  READ_VERSION,
  REGISTER,
  type RouteRule,
  withRule,
} from "./route-rules.ts";
import * as schemas from "./schema-routes.ts";
import * as settings from "./settings-routes.ts";
import { SubjectAccess } from "./subject-access.ts";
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

type Method = "GET" | "POST" | "PUT" | "DELETE";

const nothing: Route = () => ({});
const readClusterId: Route = ({ clusterId }) => ({
  id: "",
  scope: { path: [], clusters: { "kafka-cluster": clusterId } },
});

const READ_ONLY_POSTS: ReadonlySet<Route> = new Set([nothing, subjects.findSchema, settings.checkCompatibility]);
/** What a page needs to decode records. */
const PAGE_READS: ReadonlySet<Route> = new Set([
  schemas.readById,
  schemas.readTextById,
  schemas.readByGuid,
  subjects.listVersions,
  subjects.readVersion,
  subjects.readVersionText,
]);

const TAGGED: ReadonlySet<Route> = new Set([subjects.listVersions, settings.readSettings]);
const PRECONDITIONS = new Map<Route, readonly ("if-match" | "if-none-match")[]>([
  [subjects.registerSchema, ["if-match", "if-none-match"]],
  [subjects.removeSubject, ["if-match"]],
  [subjects.removeVersion, ["if-match"]],
  [settings.writeSettings, ["if-match"]],
  [settings.removeSettings, ["if-match"]],
]);

const ONE_VERSION = narrowerRoute("to delete one version, name it", "DELETE", "/subjects/:subject/versions/:version");

const DESCRIBE = onSubject("DESCRIBE");
const DELETE = onSubject("DELETE");

const ROUTES: readonly (readonly [method: Method, path: string, handler: Route, rule: RouteRule])[] = [
  ["GET", "/", nothing, AUTHENTICATED],
  ["POST", "/", nothing, AUTHENTICATED],
  ["GET", "/subjects", subjects.listSubjects, FILTERED],
  ["POST", "/subjects/:subject", subjects.findSchema, DESCRIBE],
  ["DELETE", "/subjects/:subject", subjects.removeSubject, DELETE],
  ["GET", "/subjects/:subject/metadata", subjects.findByMetadata, DESCRIBE],
  ["GET", "/subjects/:subject/versions", subjects.listVersions, DESCRIBE],
  ["POST", "/subjects/:subject/versions", subjects.registerSchema, REGISTER],
  ["GET", "/subjects/:subject/versions/:version", subjects.readVersion, READ_VERSION],
  ["DELETE", "/subjects/:subject/versions/:version", subjects.removeVersion, DELETE],
  ["GET", "/subjects/:subject/versions/:version/schema", subjects.readVersionText, READ_VERSION],
  ["GET", "/subjects/:subject/versions/:version/referencedby", subjects.listUsers, DESCRIBE],
  ["GET", "/schemas", schemas.listSchemas, FILTERED],
  ["GET", "/schemas/types", schemas.listTypes, AUTHENTICATED],
  ["GET", "/schemas/ids/:id", schemas.readById, BY_SCHEMA],
  ["GET", "/schemas/ids/:id/schema", schemas.readTextById, BY_SCHEMA],
  ["GET", "/schemas/ids/:id/subjects", schemas.subjectsOfId, BY_SCHEMA],
  ["GET", "/schemas/ids/:id/versions", schemas.versionsOfId, BY_SCHEMA],
  ["GET", "/schemas/guids/:guid", schemas.readByGuid, BY_SCHEMA],
  ["GET", "/schemas/guids/:guid/ids", schemas.idsOfGuid, BY_SCHEMA],
  ["POST", "/compatibility/subjects/:subject/versions", settings.checkCompatibility, DESCRIBE],
  ["POST", "/compatibility/subjects/:subject/versions/:version", settings.checkCompatibility, DESCRIBE],
  ["GET", "/config", settings.readSettings, READ_SETTINGS],
  ["PUT", "/config", settings.writeSettings, CHANGE_SETTINGS],
  ["DELETE", "/config", settings.removeSettings, CHANGE_SETTINGS],
  ["GET", "/config/:subject", settings.readSettings, READ_SETTINGS],
  ["PUT", "/config/:subject", settings.writeSettings, CHANGE_SETTINGS],
  ["DELETE", "/config/:subject", settings.removeSettings, CHANGE_SETTINGS],
  ["GET", "/mode", settings.readMode, READ_SETTINGS],
  ["PUT", "/mode", settings.writeMode, CHANGE_SETTINGS],
  ["DELETE", "/mode", settings.removeMode, CHANGE_SETTINGS],
  ["GET", "/mode/:subject", settings.readMode, READ_SETTINGS],
  ["PUT", "/mode/:subject", settings.writeMode, CHANGE_SETTINGS],
  ["DELETE", "/mode/:subject", settings.removeMode, CHANGE_SETTINGS],
  ["GET", "/contexts", settings.listContexts, FILTERED],
  ["DELETE", "/contexts/:context", settings.removeContext, ALL_SUBJECTS],
  ["GET", "/v1/metadata/id", readClusterId, AUTHENTICATED],
  // Confluent reports its licensing here.
  ["GET", "/v1/metadata/deployment", () => ({ attributes: [] }), AUTHENTICATED],
  ["GET", "/v1/metadata/version", () => ({ version: VERSION, commitId: "vitrine" }), AUTHENTICATED],
];

export const registryRoutes: FastifyPluginCallback<RegistryRoutesOptions> = (app, options, done) => {
  for (const [method, url, route, rule] of ROUTES)
    app.route<RegistryRequest>({
      // One route for both methods is cheaper to register than the HEAD route that Fastify would add.
      method: method === "GET" ? ["GET", "HEAD"] : method,
      url,
      config: {
        permission: { checkedBy: rule.description },
        allowedWhenReadOnly: READ_ONLY_POSTS.has(route),
        ...(READ_ONLY_POSTS.has(route) && { audit: "none" }),
        openTo: PAGE_READS.has(route) ? ["page-token"] : [],
        skipsBodyGuard: method !== "DELETE",
        narrower: route === subjects.removeSubject ? [ONE_VERSION] : [],
        preconditions: PRECONDITIONS.get(route) ?? [],
      },
      async handler(request, reply) {
        const call = callOf(request, options);
        const condition = TAGGED.has(route) ? tagging(reply) : PRECONDITIONS.has(route) ? conditionOf(request) : {};
        // The permission is checked first.
        const result = rule.before?.(call) ?? (await route(withRule(withRule(call, rule), condition)));
        if (result instanceof RegistryError) sendError(reply, result);
        else void reply.send(result instanceof PlainText ? result.text : result);
        return reply;
      },
    });
  done();
};

export function sendError(reply: FastifyReply, { code, message }: RegistryError, status = statusOf(code)): void {
  void reply.code(status).send({ error_code: code, message });
}

function statusOf(errorCode: number): number {
  return Number(String(errorCode).slice(0, 3));
}

function callOf(request: FastifyRequest<RegistryRequest>, { registry, clusterId }: RegistryRoutesOptions): Call {
  const { identity, params, query, headers, body = "" } = request;
  const part = (name: string) => ownValue(params, name) ?? "";
  return {
    access: new SubjectAccess(identity),
    registry: audited(budgeted(registry, `subject ${part("subject")}`), (changes) =>
      recordChanges(request, "alter-schemas", changes),
    ),
    clusterId,
    query,
    acceptsUnknownProperties: headers["confluent-accept-unknown-properties"] === "true",
    context: parsePath(requestPath(request)).context,
    part,
    body: () => membersOf(body),
  };
}

function membersOf(text: string): Readonly<Record<string, unknown>> | RegistryError {
  try {
    const json: unknown = JSON.parse(text);
    if (isObject(json)) return { ...json };
    return new RegistryError(400, "the body must be a JSON object");
  } catch (error) {
    return new RegistryError(400, `the body is not JSON: ${error instanceof Error ? error.message : String(error)}`);
  }
}
