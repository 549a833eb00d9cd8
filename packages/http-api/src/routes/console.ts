/**
 * Serves the console's files and the front page (HTML for browsers, the JSON index for other clients), and exchanges
 * tickets for sessions.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { FastifyReply, FastifyRequest } from "fastify";
import Type from "typebox";
import { PUBLIC } from "../access/permissions.ts";
import { sendProblem } from "../errors/error-reply.ts";
import type { ApiOptions } from "../options.ts";
import { COMPRESSIBLE_FILE } from "../http/compression.ts";
import { querySchema } from "../http/query.ts";
import { indexDocument } from "./index-document.ts";
import { rejectIfUninstalled } from "./installed-files.ts";
import { sendFile } from "./static-files.ts";

/** An asset's name contains a hash of its content. */
const IMMUTABLE = "public, max-age=31536000, immutable";

const RootQuery = querySchema({ ticket: Type.String({ maxLength: 100 }) });

export const consoleRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context, apiOptions: options } = app;
  const { consoleDir } = options;
  app.get<{ Querystring: { ticket?: string } }>(
    "/",
    { config: PUBLIC, schema: { hide: true, querystring: RootQuery } },
    async (request, reply) => {
      const { ticket } = request.query;
      if (ticket !== undefined) {
        const authenticator = context.security?.authenticator;
        const cookie = authenticator
          ? authenticator.redeemTicket(request.headers, ticket)
          : context.guard.redeem(ticket);
        if (cookie !== null) reply.header("set-cookie", cookie);
        // The ticket must not stay in the address bar, used or not. The console explains the fragment.
        const location = cookie === null ? "/#link-rejected" : "/";
        return reply.code(303).headers({ location, "cache-control": "no-store" }).send("");
      }
      reply.header("vary", "Accept, Origin");
      if (consoleDir !== undefined && wantsHtml(request)) return sendShell(reply, consoleDir, options);
      // Only the console's page is public: the index names the cluster and the version.
      const failure = request.authenticationFailure;
      if (failure !== null) return sendProblem(reply, failure.problem, failure.headers);
      return reply.header("cache-control", "no-store").send(indexDocument(request.context));
    },
  );
  const permission = { checkedBy: "shows only the cluster id, the version and links" };
  app.get("/v1", { config: { permission }, schema: { hide: true } }, (request, reply) =>
    reply.header("cache-control", "no-store").send(indexDocument(request.context)),
  );
  if (consoleDir === undefined) return;
  for (const path of ["/c/*", "/settings", "/about"])
    app.get(
      path,
      {
        config: PUBLIC,
        schema: { hide: true, querystring: Type.Object({}, { additionalProperties: true }) },
      },
      (_request, reply) => sendShell(reply, consoleDir, options),
    );
  app.get<{ Params: { "*": string } }>(
    "/assets/*",
    { config: PUBLIC, schema: { hide: true }, ...COMPRESSIBLE_FILE },
    (request, reply) => sendFile(reply, join(consoleDir, "assets"), request.params["*"], IMMUTABLE),
  );
  app.get<{ Params: { file: string } }>("/:file", { config: PUBLIC, schema: { hide: true } }, (request, reply) =>
    sendFile(reply, consoleDir, request.params.file),
  );
};

function wantsHtml(request: FastifyRequest): boolean {
  return request.headers.accept?.includes("text/html") === true;
}

async function sendShell(reply: FastifyReply, consoleDir: string, options: ApiOptions): Promise<FastifyReply> {
  const html = await readFile(join(consoleDir, "index.html"), "utf8").catch(() =>
    rejectIfUninstalled(reply.request, options),
  );
  if (html === undefined)
    return reply
      .code(503)
      .type("text/html; charset=utf-8")
      .header("retry-after", "2")
      .send(
        "<!doctype html><title>Vitrine</title><p>The console is not built yet. The API is already available; " +
          "reload in a moment.</p>\n",
      );
  return reply.type("text/html; charset=utf-8").header("cache-control", "no-cache").send(fromRoot(html));
}

/** The built page has relative links, but is served at many paths, so they are made absolute. */
function fromRoot(html: string): string {
  return html.replaceAll('="./', '="/');
}
