/** The routes of a secured cluster's servers, and requests to them that name planted resources. */

export interface Route {
  readonly method: string;
  readonly url: string;
  readonly config: { readonly permission?: unknown; readonly hasDefaultAudit?: true };
}

const HEALTH = ["/livez", "/healthy", "/readyz", "/ready", "/status/ready"].map((path) => `GET ${path}`);
const SIGN_IN = ["GET /session", "POST /session", "DELETE /session", "GET /oidc/login", "GET /oidc/callback"];
const gets = (paths: string) => paths.split(" ").map((path) => `GET ${path}`);
const STATIC = gets("/ /client.js /stores.js /queues.js /openapi.json /asyncapi.json /docs/api /problems/:slug");
const CONSOLE = gets("/c/* /settings /about /assets/* /:file /docs /docs/:page /docs/:folder/:page");

/** `has` identifies the server's list of routes. Only the routes in `open` serve anonymous callers. */
export const SERVERS = [
  { name: "gateway", has: "/assets/*", open: [...HEALTH, ...SIGN_IN, ...STATIC, ...CONSOLE] },
  { name: "broker", has: "/topics", open: [...HEALTH, ...SIGN_IN, ...STATIC] },
  { name: "Schema Registry", has: "/subjects", open: [] },
  { name: "Connect", has: "/connectors", open: ["GET /health"] },
  { name: "SQL", has: "/query-stream", open: gets("/healthcheck /sql/healthcheck") },
] as const;
export type ServerName = (typeof SERVERS)[number]["name"];

/** Every name and value that the administrator creates contains this. */
export const PLANTED = /planted/;
const PARAMETERS = new Map(
  Object.entries({
    topic: "planted-topic",
    group: "planted-group",
    queue: "planted-queue",
    application: "planted-application",
    transaction: "vitrine-http-planted-user:0",
    subject: "planted-topic-value",
    name: "planted-user",
    id: "1",
    version: "1",
    verb: "kill",
  }),
);
export const VIEWS = [
  ..."clusters cluster metrics events topics topic:* quorum groups clients transactions node".split(" "),
  ..."topic:planted-topic partition:planted-topic/0 group:planted-group client-metrics:planted-client".split(" "),
];

/** Where the gateway forwards a service's routes. */
export const PROXIES = new Map<ServerName, string>([
  ["Schema Registry", "/services/schema_registry"],
  ["Connect", "/services/connect"],
  ["SQL", "/sql"],
]);

/** HEAD and /v1 are variants of another route. */
export function nameOf({ method, url }: Route): string {
  return `${method.replace("HEAD", "GET")} ${url.replace(/^\/v1(?=\/)/, "")}`;
}

export function pathOf({ url }: Route): string {
  if (url.includes("/services/")) return url.replace(":name/*", "connect/connectors");
  // A hidden table is reported as unknown, with its name. A suggestion for this misspelling would reveal the stream.
  if (url.includes("/sql/tables/")) return url.replace(":name", "plantet-stream");
  return url.replaceAll(/::|:(\w+)|\*/g, (match, name = "") => (match === "::" ? ":" : (PARAMETERS.get(name) ?? "0")));
}

/** An error may repeat what the request named. */
export function withoutEchoes(text: string, request: string): string {
  return [...request.matchAll(/[\w:-]*planted[\w:-]*/g)]
    .flatMap(([name]) => [name, name.replace(/^[\w-]+:(?=planted)/, "")])
    .reduce((rest, name) => rest.replaceAll(name, ""), text);
}

/** In small batches, because each concurrent request needs a TLS handshake. */
export async function mapRoutes<Item, Result>(items: readonly Item[], run: (item: Item) => Promise<Result>) {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += 8) results.push(...(await Promise.all(items.slice(at, at + 8).map(run))));
  return results;
}
