import { PROCESS_CONTROL, routeName, URL_TOKEN_ROUTES } from "@vitrine/http-server";
import type { FastifyInstance } from "fastify";
import { replies } from "../routes/schemas.ts";

/** Adds the accepted credentials and the responses of failed authentication to each route's OpenAPI description. */
export function describeAuthentication(app: FastifyInstance): void {
  app.addHook("onRoute", (route) => {
    const { schema, config } = route;
    if (schema?.response === undefined || config?.permission === "public") return;
    const startupToken = config?.permission === PROCESS_CONTROL ? [{ token: [] }] : [];
    const urlToken = URL_TOKEN_ROUTES.has(routeName(String(route.method), route.url)) ? [{ url: [] }] : [];
    route.schema = {
      ...schema,
      security: [{ password: [] }, { bearer: [] }, ...startupToken, ...urlToken],
      response: { ...replies({}, [401, 403, 429, 503]), ...(schema.response as object) },
    };
  });
}
