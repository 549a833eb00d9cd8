/** Creates a Fastify instance with the limits that all HTTP servers share. */
import type { Server } from "node:http";
import Fastify, { type FastifyContextConfig, type FastifyHttpOptions, type FastifyInstance } from "fastify";

declare module "fastify" {
  interface FastifyInstance {
    /** Every registered route, so that a test can check a rule for all of them. */
    readonly routes: readonly RegisteredRoute[];
  }
}

export interface RegisteredRoute {
  readonly method: string;
  /** The pattern, such as `/subjects/:subject`. */
  readonly url: string;
  readonly config: FastifyContextConfig;
}

export const CONNECTIONS_MAX = 10_000;
export const HEADER_BYTES_MAX = 16 * 1024;
/** Longer than a load balancer's usual 60 s, so that the load balancer is the one that closes idle connections. */
export const KEEP_ALIVE_MS = 75_000;

type ServerOptions = FastifyHttpOptions<Server>;
type Compilers = NonNullable<NonNullable<ServerOptions["schemaController"]>["compilersFactory"]>;

/** Without these, Fastify loads Ajv and its serializer compiler at start-up. No server uses either. */
const NO_COMPILERS = {
  buildValidator: () => () => () => true,
  buildSerializer: () => () => JSON.stringify,
} as unknown as Compilers;

/** The instance has no content type parsers and no guard; call `guardRequests` before adding routes. */
export function createServer(options: ServerOptions): FastifyInstance {
  const app = Fastify({
    logger: false,
    // `tail -f | curl -T -` may run for days, so each server limits the idle time within a body instead.
    requestTimeout: 0,
    keepAliveTimeout: KEEP_ALIVE_MS,
    forceCloseConnections: "idle",
    schemaController: { compilersFactory: NO_COMPILERS },
    ...options,
    http: { headersTimeout: 10_000, maxHeaderSize: HEADER_BYTES_MAX, ...options.http },
  });
  app.server.maxConnections = CONNECTIONS_MAX;
  app.removeAllContentTypeParsers();
  const routes: RegisteredRoute[] = [];
  app.decorate("routes", routes);
  app.addHook("onRoute", ({ method: methods, url, config = {} }) => {
    for (const method of [methods].flat()) routes.push({ method, url, config });
  });
  return app;
}
