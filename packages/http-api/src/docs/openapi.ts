/** Generates OpenAPI 3.1 from the route schemas, so the document matches what the validators check. */
import swagger from "@fastify/swagger";
import { createServer } from "@vitrine/http-server";
import type { FastifyInstance } from "fastify";
import type { HttpContext } from "../options.ts";
import { describeAccess, USUAL_SECURITY } from "./describe-access.ts";
import { pascalCase } from "./named-schemas.ts";
import { type OpenApi, operationsOf } from "./openapi-document.ts";
import { shareComponents } from "./shared-components.ts";

async function addOpenApi(app: FastifyInstance, context: HttpContext, isSecured: boolean): Promise<void> {
  await app.register(swagger, {
    hideUntagged: true,
    openapi: {
      openapi: "3.1.0",
      info: {
        title: "Vitrine",
        version: context.version,
        description:
          "Apache Kafka's semantics over HTTP. Every path is also served without /v1. Permissions apply on a secured cluster. Errors are problem documents (RFC 9457) with Kafka's code, `retriable` and `side_effects`. Streams (SSE, NDJSON) carry the frames of /asyncapi.json.",
        license: { name: "Apache-2.0", identifier: "Apache-2.0" },
      },
      servers: [{ url: context.pathPrefix || "/" }],
      ...(isSecured && { security: USUAL_SECURITY }),
      tags: [
        { name: "records", description: "Produce and consume records" },
        { name: "transactions", description: "Atomic writes and open transactions" },
        { name: "groups", description: "Consumer groups, their members and offsets" },
        { name: "queues", description: "Job queues, which are share groups" },
        { name: "streams", description: "Applications of vitrine/streams" },
        { name: "sql", description: "Streaming SQL; ksqlDB's API is also served under /sql/" },
        { name: "topics", description: "Topics and their configuration" },
        { name: "cluster", description: "Brokers, controller, metadata" },
        {
          name: "process control",
          description: "Stop, kill, freeze, isolate and restart processes; requires the start-up token",
        },
        { name: "faults", description: "Fail, delay or disconnect single requests; requires the start-up token" },
        { name: "lab", description: "Guided failure scenarios; requires the start-up token" },
        { name: "live", description: "Live views and events as SSE" },
        { name: "security", description: "Sign-in, users, ACLs and tokens" },
        { name: "health", description: "Health and metrics" },
      ],
      components: {
        securitySchemes: {
          token: { type: "http", scheme: "bearer", description: "start-up token, printed by `vitrine up`" },
          password: { type: "http", scheme: "basic", description: "a user's name and password, on a secured cluster" },
          url: {
            type: "apiKey",
            in: "query",
            name: "access_token",
            description: "a URL token or read-only page token",
          },
          bearer: {
            type: "http",
            scheme: "bearer",
            description: "an API token, a page token or an OIDC provider's JWT",
          },
        },
      },
    },
  });
}

export async function openApiText(routes: FastifyInstance["routes"], context: HttpContext): Promise<string> {
  // The plugin must be registered before the routes. With an instance of its own, it is loaded only when needed.
  const app = createServer({ exposeHeadRoutes: false });
  const isSecured = context.security?.authenticator !== undefined;
  await addOpenApi(app, context, isSecured);
  for (const { method, url, schema, config } of routes) {
    if (method === "HEAD" || schema?.tags === undefined) continue;
    // A body that only offers another way to send the query would give generated clients each option twice.
    const { body, "x-optional-body": _isOptional, ...withoutBody } = schema;
    const described = describeAccess(body === schema.querystring ? withoutBody : schema, config, isSecured);
    app.route({ method, url: `/v1${url}`, schema: described, handler: () => null });
  }
  await app.ready();
  // The copy shares no objects with the routes, or between operations.
  const document = JSON.parse(JSON.stringify(app.swagger())) as OpenApi;
  for (const { method, path, operation } of operationsOf(document)) {
    // Some generators require an id, which the health checks lack.
    operation.operationId ??= method + pascalCase(path.replace("/v1/", ""));
    // The plugin marks every request body as required.
    if (operation["x-optional-body"]) operation.requestBody!.required = false;
    delete operation["x-optional-body"];
  }
  shareComponents(document);
  return `${JSON.stringify(document)}\n`;
}
