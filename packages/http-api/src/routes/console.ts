/**
 * Serves the console's files and the front page (HTML for browsers, the JSON index for other clients), and exchanges
 * tickets for sessions.
 */
import { createReadStream } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { extname, join } from "node:path";
import { pipeline } from "node:stream";
import { createGzip } from "node:zlib";
import type { FastifyReply, FastifyRequest } from "fastify";
import { httpProblem } from "@vitrine/api";
import type { Problem } from "@vitrine/api";
import Type from "typebox";
import { acceptsGzip } from "@vitrine/http-server";
import { PUBLIC } from "../access/permissions.ts";
import { sendProblem, type RouteTable } from "../errors/error-reply.ts";
import { isNotModified } from "../http/etag.ts";
import type { RouteOptions, HttpContext } from "../options.ts";
import { querySchema } from "../http/query.ts";
import { indexDocument } from "./index-document.ts";
import { rejectIfUninstalled } from "./installed-files.ts";
import type { RouteList } from "./route-list.ts";

const TYPES = new Map(
  Object.entries({
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".mjs": "text/javascript; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".json": "application/json; charset=utf-8",
    ".map": "application/json; charset=utf-8",
    ".svg": "image/svg+xml",
    ".png": "image/png",
    ".ico": "image/x-icon",
    ".webp": "image/webp",
    ".woff2": "font/woff2",
    ".txt": "text/plain; charset=utf-8",
    ".webmanifest": "application/manifest+json",
  }),
);

/**
 * For files that a browser fetches once and caches. Compressing on each request takes about 20 ms and saves two thirds
 * of the bytes.
 */
const COMPRESSED = new Set([".html", ".js", ".mjs", ".css", ".json", ".map", ".svg", ".txt"]);
const COMPRESS_BYTES_MIN = 1_000;

/** Excludes dotfiles and path traversal. */
const SAFE = /^(?:[\w-][\w.-]*\/)*[\w-][\w.-]*$/;

const RootQuery = querySchema({ ticket: Type.String({ maxLength: 100 }) });

export function consoleRoutes(
  routes: RouteList,
  context: HttpContext,
  options: RouteOptions,
  table: () => Promise<RouteTable>,
): void {
  const { consoleDir } = options;
  routes.get<{ Querystring: { ticket?: string } }>(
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
  routes.get("/v1", { config: { permission }, schema: { hide: true } }, (request, reply) =>
    reply.header("cache-control", "no-store").send(indexDocument(request.context)),
  );
  if (consoleDir === undefined) return;
  for (const path of ["/c/*", "/settings", "/about"])
    routes.get(
      path,
      {
        config: PUBLIC,
        schema: { hide: true, querystring: Type.Object({}, { additionalProperties: true }) },
      },
      (_request, reply) => sendShell(reply, consoleDir, options),
    );
  routes.get<{ Params: { "*": string } }>("/assets/*", { config: PUBLIC, schema: { hide: true } }, (request, reply) =>
    sendFile(
      request,
      reply,
      { dir: join(consoleDir, "assets"), name: request.params["*"], cache: "public, max-age=31536000, immutable" },
      table,
    ),
  );
  routes.get<{ Params: { file: string } }>("/:file", { config: PUBLIC, schema: { hide: true } }, (request, reply) =>
    sendFile(request, reply, { dir: consoleDir, name: request.params.file, cache: "no-cache" }, table),
  );
}

function wantsHtml(request: FastifyRequest): boolean {
  return request.headers.accept?.includes("text/html") === true;
}

async function sendShell(reply: FastifyReply, consoleDir: string, options: RouteOptions): Promise<FastifyReply> {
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

async function sendFile(
  request: FastifyRequest,
  reply: FastifyReply,
  file: { dir: string; name: string; cache: string },
  table: () => Promise<RouteTable>,
): Promise<FastifyReply> {
  const type = TYPES.get(extname(file.name));
  const path = join(file.dir, file.name);
  const info = SAFE.test(file.name) && type !== undefined ? await stat(path).catch(() => null) : null;
  if (info === null || !info.isFile()) return sendProblem(reply, await missingFile(request, file.name, table));
  const isCompressed = COMPRESSED.has(extname(file.name)) && info.size >= COMPRESS_BYTES_MIN && acceptsGzip(request);
  const etag = `"${info.size.toString(36)}-${Math.trunc(info.mtimeMs).toString(36)}${isCompressed ? "-gz" : ""}"`;
  reply.headers({ etag, "cache-control": file.cache, vary: "Accept-Encoding, Origin" });
  if (isNotModified(request, reply)) return reply.code(304).send();
  reply.type(type!);
  if (!isCompressed) return reply.header("content-length", info.size).send(createReadStream(path));
  // A client disconnect destroys both streams.
  const compressed = pipeline(createReadStream(path), createGzip(), () => {});
  return reply.header("content-encoding", "gzip").send(compressed);
}

async function missingFile(request: FastifyRequest, name: string, table: () => Promise<RouteTable>): Promise<Problem> {
  if (!request.url.startsWith("/assets/")) return (await table()).missing(request)[0];
  const detail = `the console has no file ${JSON.stringify(name.slice(0, 100))}; it was rebuilt, so reload the page`;
  return httpProblem({ status: 404, slug: "unknown-file", title: "Unknown file", detail });
}
