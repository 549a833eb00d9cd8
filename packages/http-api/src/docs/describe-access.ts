/** Adds to a route's OpenAPI description who may call it. */
import { PROCESS_CONTROL, type RoutePermission } from "@vitrine/http-server";
import type { FastifyContextConfig, FastifySchema } from "fastify";
import { replies } from "../routes/schemas.ts";

/** The credentials that a secured server accepts on most routes. The document states them once. */
export const USUAL_SECURITY = [{ password: [] }, { bearer: [] }];

/** A secured server also lists the accepted credentials, and the responses to a failed authentication. */
export function describeAccess(schema: FastifySchema, config: FastifyContextConfig, isSecured: boolean): FastifySchema {
  const { permission, openTo = [] } = config;
  const limit = openTo.includes("key-limited-token") ? "" : " without keys or a subject";
  const forPages = openTo.includes("page-token") ? ` Accepts page tokens${limit}.` : "";
  const needs = `Permission: ${permissionText(permission!)}.${forPages}`;
  const description = schema.description === undefined ? needs : `${schema.description}\n\n${needs}`;
  if (!isSecured) return { ...schema, description };
  if (permission === "public") return { ...schema, description, security: [] };
  const startupToken = permission === PROCESS_CONTROL ? [{ token: [] }] : [];
  const urlToken = openTo.includes("url-token") ? [{ url: [] }] : [];
  const { security: _withoutUsers, ...rest } = schema;
  const further = [...startupToken, ...urlToken];
  return {
    ...rest,
    description,
    ...(further.length > 0 && { security: [...USUAL_SECURITY, ...further] }),
    response: { ...replies({}, [401, 403, 429, 503]), ...(schema.response as object) },
  };
}

function permissionText(permission: RoutePermission): string {
  if (permission === "public") return "none; no credentials are needed";
  if ("checkedBy" in permission) return `any authenticated caller; ${permission.checkedBy}`;
  return Array.from(
    Map.groupBy(permission, ({ on }) => on),
    ([on, needs]) => {
      return `${needs.map(({ operation }) => operation).join(" and ")} on the ${on.toLowerCase().replace("_", " ")}`;
    },
  ).join(" and ");
}
