/** Documentation routes: OpenAPI, AsyncAPI, the API reference page, problem types and the manual. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { FastifyReply, FastifyRequest } from "fastify";
import { rejectRequest } from "@vitrine/api";
import Type from "typebox";
import { PUBLIC } from "../access/permissions.ts";
import { apiPage } from "../docs/api-page.ts";
import { explainProblem } from "../docs/explain-problem.ts";
import { QUERY_CHARS_MAX } from "../docs/html.ts";
import { asyncApiDocument } from "../docs/asyncapi.ts";
import { rejectIfUninstalled } from "./installed-files.ts";
import { OnDemand } from "../on-demand.ts";
import { sendFile } from "./static-files.ts";

const hidden = { config: PUBLIC, schema: { hide: true } };
const IMAGE = /^[\w-]+\.(png|jpg|svg|webp)$/;

/** The descriptions of the API. Like its routes, they are also served under `/v1`. */
export const apiDocumentRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context } = app;
  const openapi = new OnDemand(async () => (await import("../docs/openapi.ts")).openApiText(app.routes, context));
  const hasLive = app.apiOptions.live !== undefined;
  const asyncapi = () => (hasLive ? asyncApiDocument(context.version, context.pathPrefix) : null);

  app.get("/openapi.json", hidden, async (_request, reply) =>
    reply.type("application/json; charset=utf-8").send(await openapi.load()),
  );
  if (hasLive)
    app.get("/asyncapi.json", hidden, (_request, reply) =>
      reply.type("application/json; charset=utf-8").send(`${JSON.stringify(asyncapi())}\n`),
    );

  app.get("/docs/api", hidden, async (_request, reply) =>
    reply.type("text/html; charset=utf-8").send(apiPage(JSON.parse(await openapi.load()) as object, asyncapi())),
  );

  app.get<{ Params: { slug: string } }>(
    "/problems/:slug",
    { config: PUBLIC, schema: { hide: true, params: Type.Object({ slug: Type.String({ maxLength: 100 }) }) } },
    (request) => explainProblem(request.params.slug),
  );
};

export const manualRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { apiOptions: options } = app;
  const { docsDir } = options;
  if (docsDir === undefined) return;
  const onRequest = async (request: FastifyRequest) => {
    if (!existsSync(docsDir)) rejectIfUninstalled(request, options);
  };
  const manual = new OnDemand(async () => new (await import("../docs/manual.ts")).Manual(docsDir)).load;
  const sendPage = (reply: FastifyReply, html: string) =>
    reply.type("text/html; charset=utf-8").header("cache-control", "no-cache").send(html);

  const querystring = Type.Object({ q: Type.Optional(Type.String({ maxLength: QUERY_CHARS_MAX })) });
  app.get<{ Querystring: { q?: string } }>(
    "/docs",
    { config: PUBLIC, schema: { hide: true, querystring }, onRequest },
    async (request, reply) => {
      const query = request.query.q?.trim() ?? "";
      const site = await manual();
      return sendPage(reply, await (query === "" ? site.home() : site.search(query)));
    },
  );
  const segment = Type.String({ maxLength: 100 });
  // A page's path in the repository, such as start/testing.md. Page names are unique, so the folder does not matter.
  app.get<{ Params: { folder: string; page: string } }>(
    "/docs/:folder/:page",
    { config: PUBLIC, schema: { hide: true, params: Type.Object({ folder: segment, page: segment }) } },
    ({ params: { folder, page } }, reply) => reply.redirect(`../${encodeURIComponent(page || folder)}`),
  );
  app.get<{ Params: { page: string } }>(
    "/docs/:page",
    { config: PUBLIC, schema: { hide: true, params: Type.Object({ page: segment }) }, onRequest },
    async (request, reply) => {
      const name = request.params.page.replace(/\.md$/, "");
      if (name === "") return sendPage(reply, await (await manual()).home());
      if (IMAGE.test(name)) return sendFile(reply, join(docsDir, "images"), name);
      return sendPage(reply, (await (await manual()).page(name)) ?? noPage(name));
    },
  );
};

function noPage(name: string): never {
  return rejectRequest("unknown-page", `the manual has no page ${JSON.stringify(name.slice(0, 100))}`, {
    hint: "GET /docs lists the pages",
  });
}
