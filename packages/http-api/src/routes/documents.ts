/** Documentation routes: OpenAPI, AsyncAPI, the API reference page, problem types and the manual. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { FastifyInstance, FastifyReply } from "fastify";
import { problemSlug } from "@vitrine/api";
import { ERRORS } from "@vitrine/core";
import { rejectRequest } from "@vitrine/operations";
import Type from "typebox";
import { PUBLIC } from "../access/permissions.ts";
import { apiPage } from "../docs/api-page.ts";
import { QUERY_CHARS_MAX } from "../docs/html.ts";
import type { Manual } from "../docs/manual.ts";
import { openApiText } from "../docs/openapi.ts";
import type { RouteOptions } from "../options.ts";

const hidden = { config: PUBLIC, schema: { hide: true } };
const IMAGE = /^[\w-]+\.(png|jpg|svg|webp)$/;
const IMAGE_TYPES = new Map(
  Object.entries({
    png: "image/png",
    jpg: "image/jpeg",
    svg: "image/svg+xml",
    webp: "image/webp",
  }),
);

export function documentRoutes(app: FastifyInstance, options: RouteOptions): void {
  let openapi: string | null = null;
  const openapiText = () => (openapi ??= openApiText(app));
  const asyncapi = () => options.asyncapi?.() ?? null;

  for (const path of ["/openapi.json", "/v1/openapi.json"])
    app.get(path, hidden, (_request, reply) => reply.type("application/json; charset=utf-8").send(openapiText()));
  if (options.asyncapi !== undefined)
    for (const path of ["/asyncapi.json", "/v1/asyncapi.json"])
      app.get(path, hidden, (_request, reply) =>
        reply.type("application/json; charset=utf-8").send(`${JSON.stringify(asyncapi())}\n`),
      );

  app.get("/docs/api", hidden, (_request, reply) =>
    reply.type("text/html; charset=utf-8").send(apiPage(JSON.parse(openapiText()) as object, asyncapi())),
  );

  app.get<{ Params: { slug: string } }>(
    "/problems/:slug",
    { config: PUBLIC, schema: { hide: true, params: Type.Object({ slug: Type.String({ maxLength: 100 }) }) } },
    (request) => {
      const { slug } = request.params;
      const error = ERRORS.find((row) => problemSlug(row.name) === slug);
      return error === undefined
        ? { type: `/problems/${slug}`, about: "an HTTP API error without a Kafka error code; see its detail field" }
        : {
            type: `/problems/${slug}`,
            about: error.message,
            kafka_code: error.code,
            kafka_error: error.name,
            retriable: error.retriable,
            status: error.httpStatus,
          };
    },
  );

  if (options.docsDir !== undefined) manualRoutes(app, options.docsDir);
}

function manualRoutes(app: FastifyInstance, docsDir: string): void {
  // Loaded on first use: the Markdown parser would cost every start more than all the routes do.
  let loading: Promise<Manual> | null = null;
  const manual = () => (loading ??= import("../docs/manual.ts").then((module) => new module.Manual(docsDir)));
  const sendPage = (reply: FastifyReply, html: string) =>
    reply.type("text/html; charset=utf-8").header("cache-control", "no-cache").send(html);

  const querystring = Type.Object({ q: Type.Optional(Type.String({ maxLength: QUERY_CHARS_MAX })) });
  app.get<{ Querystring: { q?: string } }>(
    "/docs",
    { config: PUBLIC, schema: { hide: true, querystring } },
    async (request, reply) => {
      const query = request.query.q?.trim() ?? "";
      const site = await manual();
      return sendPage(reply, await (query === "" ? site.home() : site.search(query)));
    },
  );
  app.get<{ Params: { page: string } }>(
    "/docs/:page",
    { config: PUBLIC, schema: { hide: true, params: Type.Object({ page: Type.String({ maxLength: 100 }) }) } },
    async (request, reply) => {
      const name = request.params.page.replace(/\.md$/, "");
      if (name === "") return sendPage(reply, await (await manual()).home());
      if (!IMAGE.test(name)) return sendPage(reply, (await (await manual()).page(name)) ?? noPage(name));
      const bytes = await readFile(join(docsDir, "images", name)).catch(() => noPage(name));
      return reply
        .type(IMAGE_TYPES.get(name.split(".").at(-1)!)!)
        .header("cache-control", "no-cache")
        .send(bytes);
    },
  );
}

function noPage(name: string): never {
  return rejectRequest({
    status: 404,
    slug: "unknown-page",
    title: "Unknown page",
    detail: `the manual has no page ${JSON.stringify(name.slice(0, 100))}`,
    hint: "GET /docs lists the pages",
  });
}
