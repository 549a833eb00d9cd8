/** `/client.js`, `/stores.js` and `/queues.js`: the browser code as single modules, served by the cluster. */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { httpProblem, throwProblem } from "@vitrine/api";
import { PUBLIC } from "../access/permissions.ts";
import { isNotModified } from "../http/etag.ts";
import type { RouteOptions } from "../options.ts";
import { rejectIfUninstalled } from "./installed-files.ts";
import type { RouteList } from "./route-list.ts";

export function clientFileRoutes(routes: RouteList, clientFile: string, options: RouteOptions): void {
  serveFile(routes, "client.js", clientFile, options);
  for (const name of ["stores.js", "queues.js"]) serveFile(routes, name, join(dirname(clientFile), name), options);
}

/** The file is read once, because a rebuild restarts the process. */
function serveFile(routes: RouteList, name: string, path: string, options: RouteOptions): void {
  let file: { readonly bytes: Buffer; readonly etag: string } | null = null;
  routes.get(`/${name}`, { config: PUBLIC, schema: { hide: true } }, async (request, reply) => {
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
  return httpProblem({ status: 404, slug: "not-built", title: "Not built", detail });
}
