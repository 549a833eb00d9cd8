/** Confluent's REST API as one function that routes a request to its handler. */
import { VERSION } from "@vitrine/core";
import { KafkaError } from "@vitrine/kafka-client";
import { Refusal } from "../refusal.ts";
import { budgeted } from "../budget/budgeted-registry.ts";
import {
  type Call,
  PlainText,
  type RegistryAccess,
  type RegistryReply,
  type RegistryRequest,
  type Route,
} from "./exchange.ts";
import * as schemas from "./schema-routes.ts";
import * as settings from "./settings-routes.ts";
import * as subjects from "./subject-routes.ts";

type MethodHandlers = Readonly<Partial<Record<"GET" | "POST" | "PUT" | "DELETE", Route>>>;

const nothing: Route = () => ({});

const READING_POSTS: ReadonlySet<Route> = new Set([subjects.findSchema, settings.checkCompatibility]);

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
  // Confluent's names for how it is licensed.
  ["/v1/metadata/deployment", { GET: () => ({ attributes: [] }) }],
  ["/v1/metadata/version", { GET: () => ({ version: VERSION, commitId: "vitrine" }) }],
];

/** Never rejects. `clusterId`: of the cluster that keeps the schemas. */
export async function answerRegistry(
  registry: RegistryAccess,
  clusterId: string,
  request: RegistryRequest,
): Promise<RegistryReply> {
  const split = request.path.split("/").slice(1).map(decode);
  if (split.at(-1) === "" && split.length > 1) split.pop();
  // /contexts/.staging/subjects is /subjects there.
  const isInContext = split[0] === "contexts" && split.length > 2;
  const context = isInContext ? split[1]!.replaceAll(":", "") : ".";
  const parts = isInContext ? split.slice(2) : split;
  const found = ROUTES.map(([path, handlers]) => ({ names: match(path, parts), handlers })).find(
    ({ names }) => names !== null,
  );
  if (!found) return refused(new Refusal(404, `path ${request.path} not found`));
  const route = new Map(Object.entries(found.handlers)).get(request.method === "HEAD" ? "GET" : request.method);
  if (route === undefined)
    return refused(new Refusal(405, `${request.path} supports only ${Object.keys(found.handlers).join(", ")}`));
  if (request.isReadOnly === true && route !== found.handlers.GET && !READING_POSTS.has(route))
    return refused(
      new Refusal(40301, `${request.method} ${request.path} is not allowed: the cluster is attached with --read-only`),
    );
  const { query, acceptsUnknownProperties, body } = request;
  const call: Call = {
    registry: budgeted(registry, `subject ${found.names?.get("subject") ?? ""}`),
    clusterId,
    query,
    acceptsUnknownProperties,
    context: context.startsWith(".") ? context : `.${context}`,
    part: (name) => found.names?.get(name) ?? "",
    body: () => membersOf(body),
  };
  try {
    const answer = await route(call);
    if (answer instanceof Refusal) return refused(answer);
    return answer instanceof PlainText
      ? { status: 200, body: answer.text, isText: true }
      : { status: 200, body: answer };
  } catch (error) {
    // The cluster is told in its own words; whatever else is thrown is a fault of ours.
    const why = error instanceof KafkaError ? error.message : "internal error in the schema registry; see its log";
    if (!(error instanceof KafkaError))
      process.stderr.write(`${error instanceof Error ? error.stack : String(error)}\n`);
    return refused(new Refusal(50001, why));
  }
}

function refused({ code, message }: Refusal): RegistryReply {
  return { status: Number(String(code).slice(0, 3)), body: { error_code: code, message } };
}

/** The parts that have names, or null. */
function match(path: string, parts: readonly string[]): ReadonlyMap<string, string> | null {
  const pattern = path.split("/").slice(1);
  if (pattern.length !== parts.length) return null;
  const names = new Map<string, string>();
  for (const [at, part] of pattern.entries())
    if (part.startsWith(":")) names.set(part.slice(1), parts[at]!);
    else if (part !== parts[at]) return null;
  return names;
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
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
