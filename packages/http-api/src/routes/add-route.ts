/** Registers a route whose handler is typed by its own parameter schemas. */
import { PAGE_TOKEN_ROUTES, routeName, type RoutePermission } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest, FastifySchema, RouteShorthandOptions } from "fastify";
import type { Static, TSchema } from "typebox";
import { permissionText } from "../access/permissions.ts";
import type { RouteList } from "./route-list.ts";

type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

/** The route's OpenAPI description and its handler. */
interface Route<Params extends TSchema, Query extends TSchema> extends FastifySchema {
  readonly permission: RoutePermission;
  readonly params?: Params;
  readonly querystring?: Query;
  /** Fastify's route options, such as hooks. */
  readonly options?: RouteShorthandOptions;
  readonly handler: (
    request: FastifyRequest<{ Params: Static<Params>; Querystring: Static<Query> }>,
    reply: FastifyReply,
  ) => unknown;
}

export function addRoute<Params extends TSchema, Query extends TSchema>(
  routes: RouteList,
  method: Method,
  url: string,
  { permission, options, handler, ...schema }: Route<Params, Query>,
): void {
  const config = { ...options?.config, permission };
  const name = routeName(method, url);
  const limit = PAGE_TOKEN_ROUTES.keyLimited.has(name) ? "" : " without keys or a subject";
  const forPages = PAGE_TOKEN_ROUTES.api.has(name) ? ` Accepts page tokens${limit}.` : "";
  const needs = `Permission: ${permissionText(permission)}.${forPages}`;
  const description = schema.description === undefined ? needs : `${schema.description}\n\n${needs}`;
  routes.route<{ Params: Static<Params>; Querystring: Static<Query> }>({
    ...options,
    config,
    method,
    url,
    schema: { ...schema, description },
    handler,
  });
}
