/** Creates a Fastify instance with the limits that all HTTP servers share. */
import type { Server } from "node:http";
import type { Server as HttpsServer } from "node:https";
import { createSecureContext, type SecureContext, type TlsOptions } from "node:tls";
import type { TlsSource } from "@vitrine/security/certificates";
import { INTERNAL_SERVER_NAME } from "@vitrine/core";
import Fastify, {
  type FastifyContextConfig,
  type FastifyHttpOptions,
  type FastifyInstance,
  type FastifySchema,
} from "fastify";
import { countErrorResponses } from "./count-errors.ts";
import { hideUrlToken } from "./credentials.ts";
import type { HttpSecurity } from "./security.ts";
import { guardTlsPort, HANDSHAKE_MS } from "./tls-port.ts";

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
  readonly schema: FastifySchema | undefined;
}

export const CONNECTIONS_MAX = 10_000;
export const HEADER_BYTES_MAX = 16 * 1024;
/** Longer than a load balancer's usual 60 s, so that the load balancer is the one that closes idle connections. */
export const KEEP_ALIVE_MS = 75_000;

type ServerTls = Pick<HttpSecurity, "tls" | "nodeTls">;
type ServerOptions = FastifyHttpOptions<Server>;
type Compilers = NonNullable<NonNullable<ServerOptions["schemaController"]>["compilersFactory"]>;

/** Without these, Fastify loads Ajv and its serializer compiler at start-up. No server uses either. */
const NO_COMPILERS = {
  buildValidator: () => () => () => true,
  buildSerializer: () => () => JSON.stringify,
} as unknown as Compilers;

/** The instance has no content type parsers and no guard; call `guardRequests` before adding routes. */
export function createServer({
  security,
  ...options
}: ServerOptions & { readonly security?: ServerTls | undefined }): FastifyInstance {
  const { tls, nodeTls } = security ?? {};
  const http = { headersTimeout: 10_000, maxHeaderSize: HEADER_BYTES_MAX, ...options.http };
  const app = Fastify({
    logger: false,
    // `tail -f | curl -T -` may run for days, so each server limits the idle time within a body instead.
    requestTimeout: 0,
    keepAliveTimeout: KEEP_ALIVE_MS,
    forceCloseConnections: "idle",
    schemaController: { compilersFactory: NO_COMPILERS },
    ...options,
    rewriteUrl(request) {
      hideUrlToken(request);
      return options.rewriteUrl?.call(this, request) ?? request.url ?? "/";
    },
    // An HTTPS server has the same interface, so routes need no second type.
    ...(tls === undefined
      ? { http }
      : ({
          https: { ...http, ...tls.options, ...nodeCertificate(nodeTls), handshakeTimeout: HANDSHAKE_MS },
        } as object)),
  });
  if (tls !== undefined) {
    const server = app.server as unknown as HttpsServer;
    guardTlsPort(server);
    const stopWatching = tls.onChange(() => server.setSecureContext(tls.options));
    app.addHook("onClose", async () => stopWatching());
  }
  // Closing ends only the connections that are idle at that moment. One whose response ends later, such as a stream's,
  // would delay the shutdown for the whole keep-alive time. Node adds a second to this value, and 0 means no limit.
  app.addHook("preClose", (done) => {
    app.server.keepAliveTimeout = 1;
    done();
  });
  app.server.maxConnections = CONNECTIONS_MAX;
  app.removeAllContentTypeParsers();
  countErrorResponses(app);
  const routes: RegisteredRoute[] = [];
  app.decorate("routes", routes);
  app.addHook("onRoute", (route) => {
    // Later hooks add to this copy. Routes may share the original.
    const { method: methods, url, schema } = route;
    const config = (route.config = { ...route.config });
    for (const method of [methods].flat()) routes.push({ method, url, config, schema });
  });
  return app;
}

function nodeCertificate(nodeTls: TlsSource | undefined): TlsOptions {
  if (nodeTls === undefined) return {};
  const contexts = new WeakMap<object, SecureContext>();
  return {
    SNICallback(name, select) {
      if (name !== INTERNAL_SERVER_NAME) return select(null);
      const { options } = nodeTls;
      if (!contexts.has(options)) contexts.set(options, createSecureContext(options));
      select(null, contexts.get(options));
    },
  };
}
