/** Groups of route plugins that share what they wait for. Each is a Fastify scope, whose hooks run after the guard. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { rejectIfNeverConnected } from "../access/attached.ts";
import { afterCatchingUp } from "../access/catching-up.ts";
import { afterHold } from "../access/client-hold.ts";

declare module "fastify" {
  interface FastifyContextConfig {
    /** Set by `unversioned`. */
    isUnversioned?: true;
  }
}

/** The instance that a route plugin receives. */
export type RouteScope = Parameters<FastifyPluginAsyncTypebox>[0];

/** These routes report the outage of an attached cluster that has never responded, instead of showing it as empty. */
export function whenConnected(...plugins: FastifyPluginAsyncTypebox[]): FastifyPluginAsyncTypebox {
  return async (app) => {
    const { isClusterReady } = app.context;
    app.addHook("onRequest", (request, _reply, done) => {
      if (!isClusterReady()) rejectIfNeverConnected(request.engine);
      done();
    });
    for (const plugin of plugins) app.register(plugin);
  };
}

/** These routes also wait for the state that the start declares, and for the cluster's metadata. */
export function whenReady(...plugins: FastifyPluginAsyncTypebox[]): FastifyPluginAsyncTypebox {
  return whenConnected(async (app) => {
    const { hold, isClusterReady } = app.context;
    if (hold !== undefined) app.addHook("onRequest", afterHold(hold));
    const waitForMetadata = afterCatchingUp();
    app.addHook("onRequest", (request, reply, done) =>
      isClusterReady() ? done() : waitForMetadata(request, reply, done),
    );
    for (const plugin of plugins) app.register(plugin);
  });
}

/** These routes are not part of the API, so a proxy that exposes only `/v1` does not expose them. */
export function unversioned(...plugins: FastifyPluginAsyncTypebox[]): FastifyPluginAsyncTypebox {
  return async (app) => {
    app.addHook("onRoute", (route) => {
      (route.config ??= {}).isUnversioned = true;
      // Links to pages and files collect parameters that are not meant for us, such as `?utm_source=` or `?v=2`.
      if (route.config.permission === "public")
        route.schema = {
          ...route.schema,
          querystring: { ...(route.schema!.querystring as object), additionalProperties: true },
        };
    });
    app.addHook("onRequest", (request, reply, done) => (request.isVersioned ? reply.callNotFound() : done()));
    for (const plugin of plugins) app.register(plugin);
  };
}
