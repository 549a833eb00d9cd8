/** `/client.js`, `/stores.js` and `/queues.js`: the browser code as single modules, served by the cluster. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { httpProblem, throwProblem } from "@vitrine/api";
import { PUBLIC } from "../access/permissions.ts";
import { isNotModified } from "../http/etag.ts";
import type { ApiOptions } from "../options.ts";
import { rejectIfUninstalled } from "./installed-files.ts";
import type { RouteScope } from "./scopes.ts";

export const clientFileRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { apiOptions: options } = app;
  const { clientFile } = app.apiOptions;
  if (clientFile === undefined) return;
  serveFile(app, "client.js", clientFile, options);
  for (const name of ["stores.js", "queues.js"]) serveFile(app, name, join(dirname(clientFile), name), options);
};

/** The file is read once, because a rebuild restarts the process. */
function serveFile(app: RouteScope, name: string, path: string, options: ApiOptions): void {
  let file: { readonly bytes: Buffer; readonly etag: string } | null = null;
  app.get(`/${name}`, { config: PUBLIC, schema: { hide: true } }, async (request, reply) => {
    if (file === null) {
      const bytes = await readFile(path).catch(() => {
        rejectIfUninstalled(request, options);
        return throwProblem(notBuilt(name));
      });
      file = { bytes, etag: `"${createHash("sha256").update(bytes).digest("base64url").slice(0, 16)}"` };
    }
    reply.headers({ etag: file.etag, "cache-control": "no-cache" });
    if (isNotModified(request, reply)) return reply.code(304).send();
    return reply.type("text/javascript; charset=utf-8").send(file.bytes);
  });
}

function notBuilt(name: string) {
  const detail = `${name} is not built because this server runs from source; start it with pnpm start`;
  return httpProblem("not-built", detail);
}
