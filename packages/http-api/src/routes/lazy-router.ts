/**
 * Loads each area of the API at its first request. Fastify accepts no routes once it has started, so an area gets an
 * instance of its own, with the same hooks. The listening instance passes on the requests that it has no route for.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { httpProblem, type Problem, ProblemError } from "@vitrine/api";
import type { ContainedErrors } from "@vitrine/core";
import type { FastifyInstance, onRequestHookHandler, RouteOptions } from "fastify";
import { problemText, RouteTable } from "../errors/error-reply.ts";
import { takeTurn } from "../http/take-turn.ts";
import { RouteList } from "./route-list.ts";

const LOAD_FAILED = httpProblem({
  status: 500,
  slug: "internal-error",
  title: "Internal error",
  detail: "the server could not load the code for this route; its log has the reason",
  hint: "retry, or restart Vitrine if its installation was updated or moved",
  retriable: true,
});

export interface AreaOptions {
  /** Its routes are not also served under `/v1`, and OpenAPI omits them. */
  readonly isUnversioned?: boolean;
  /** Registered with the listening instance at start-up, so its requests are routed only once. */
  readonly isEager?: boolean;
  /** These run after the guard, and before a route's own hooks. */
  readonly onRequest?: readonly onRequestHookHandler[];
  /** Registers the plugins that its handlers need. An eager area cannot have any. */
  readonly prepare?: (app: FastifyInstance) => Promise<void>;
}

/** An area at one prefix. */
interface Mount extends AreaOptions {
  readonly prefix: string;
  readonly paths: RegExp;
  readonly routes: () => Promise<RouteOptions[]>;
  readonly instance: OnDemand<FastifyInstance>;
}

/** Concurrent callers share one attempt. After a failure, the next caller retries. */
export class OnDemand<Value> {
  value: Value | undefined;
  readonly load: () => Promise<Value>;

  constructor(create: () => Promise<Value>) {
    let attempt: Promise<Value> | null = null;
    const createAndStore = async () => (this.value = await create());
    this.load = async () => this.value ?? (attempt ??= createAndStore().finally(() => (attempt = null)));
  }
}

export class LazyRouter {
  readonly #mounts: Mount[] = [];
  readonly #createInstance: () => Promise<FastifyInstance>;
  readonly #errors: ContainedErrors;
  /** Responds to unknown paths and methods, and to preflight requests. */
  readonly #fallback = new OnDemand(() => this.#instanceWith([]));

  /** Loads the declarations of all areas. */
  readonly table = new OnDemand(async () => {
    const table = new RouteTable();
    const routes = await Array.fromAsync(routesOf(this.#mounts)).catch((error: unknown) => {
      throw new ProblemError(this.#reportFailure(error));
    });
    for (const { url, method, exposeHeadRoute = true } of routes) {
      const methods = [method].flat();
      if (url !== "/:file") table.add(url, exposeHeadRoute && methods.includes("GET") ? [...methods, "HEAD"] : methods);
    }
    return table;
  });

  constructor(createInstance: () => Promise<FastifyInstance>, errors: ContainedErrors) {
    this.#createInstance = createInstance;
    this.#errors = errors;
  }

  /** `paths` must match the area's paths without `/v1`, and may match others. The first area with a route serves it. */
  add(paths: RegExp, declare: (routes: RouteList) => Promise<void> | void, options: AreaOptions = {}): void {
    const declarations = new OnDemand(async () => {
      const list = new RouteList();
      await declare(list);
      return list.declared.map((route) => {
        if (!paths.test(route.url)) throw new Error(`the route ${route.url} is outside its area's paths, ${paths}`);
        return { ...list.shared, ...route, onRequest: [options.onRequest ?? [], route.onRequest ?? []].flat() };
      });
    });
    for (const prefix of options.isUnversioned ? [""] : ["", "/v1"]) {
      const routes = async () => (await declarations.load()).map((route) => ({ ...route, url: prefix + route.url }));
      const instance = new OnDemand(async () => this.#instanceWith(await routes(), options.prepare));
      this.#mounts.push({ ...options, prefix, paths, routes, instance });
    }
  }

  async registerEager(app: FastifyInstance): Promise<void> {
    for (const { isEager, routes } of this.#mounts) if (isEager) for (const route of await routes()) app.route(route);
  }

  /** An instance with every route, or those of one prefix, for inspection. It serves no requests. */
  async inspect(prefix?: string, prepare?: (app: FastifyInstance) => Promise<void>): Promise<FastifyInstance> {
    const mounts = this.#mounts.filter((mount) => prefix === undefined || mount.prefix === prefix);
    return this.#instanceWith(routesOf(mounts), prepare);
  }

  route(request: IncomingMessage & { originalUrl?: string }, response: ServerResponse): void {
    const { value: app, load } = this.#instanceFor(request);
    if (app !== undefined) {
      // Each instance strips the path prefix itself.
      request.url = request.originalUrl;
      return app.routing(request, response);
    }
    load()
      // A handler would wait for the `close` event of a connection that has closed in the meantime.
      .then(() => request.socket.destroyed || this.route(request, response))
      .catch((error: unknown) => {
        response.writeHead(500, { "content-type": "application/problem+json", connection: "close" });
        response.end(problemText(this.#reportFailure(error)), () => request.socket.end?.());
      });
  }

  #reportFailure(error: unknown): Problem {
    this.#errors.take("answer", "loading an area of the HTTP API", error);
    return LOAD_FAILED;
  }

  /** The instance that serves the request, or the next one that must be loaded to find out. */
  #instanceFor({ method = "GET", url = "/" }: IncomingMessage): OnDemand<FastifyInstance> {
    const path = routedPath(url);
    const unversioned = path.startsWith("/v1/") ? path.slice(3) : null;
    for (const { prefix, paths, instance, isEager, isUnversioned } of this.#mounts) {
      if (isEager || !(isUnversioned || (prefix === "") === (unversioned === null))) continue;
      if (paths.test(prefix === "" ? path : unversioned!) && instance.value?.findRoute({ method, url }) !== null)
        return instance;
    }
    return this.#fallback;
  }

  async #instanceWith(
    routes: Iterable<RouteOptions> | AsyncIterable<RouteOptions>,
    prepare?: (app: FastifyInstance) => Promise<void>,
  ): Promise<FastifyInstance> {
    const app = await this.#createInstance();
    await prepare?.(app);
    for await (const route of routes) app.route(route);
    await app.ready();
    return app;
  }
}

/** Other work runs between two areas. */
async function* routesOf(mounts: readonly Mount[]): AsyncGenerator<RouteOptions> {
  for (const { routes } of mounts) {
    await takeTurn();
    yield* await routes();
  }
}

/** Like Fastify's router, this accepts an absolute URL and escaped letters. */
function routedPath(url: string): string {
  const path = /^(?:https?:\/\/[^/?#]*)?([^?#]*)/i.exec(url)![1]!;
  return `/${path.slice(1).replaceAll(/%[2-7][\da-f]/gi, (escape) => decodeURI(escape))}`;
}
