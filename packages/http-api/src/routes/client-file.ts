/** `/client.js`: the browser client as a single module, served by the cluster it connects to. */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { FastifyInstance } from "fastify";
import { httpProblem } from "@vitrine/api";
import { refuse } from "@vitrine/operations";
import { PUBLIC } from "../access/permissions.ts";
import { isNotModified } from "../http/etag.ts";

/** Serves the built file; it is read once, for a process outlives no build of its own. */
export function clientFileRoute(app: FastifyInstance, path: string): void {
  let file: { readonly bytes: Buffer; readonly etag: string } | null = null;
  app.get("/client.js", { config: PUBLIC, schema: { hide: true } }, async (request, reply) => {
    if (file === null) {
      const bytes = await readFile(path).catch(() => refuse(notBuilt()));
      file = { bytes, etag: `"${createHash("sha256").update(bytes).digest("base64url").slice(0, 16)}"` };
    }
    reply.headers({ etag: file.etag, "cache-control": "no-cache" });
    if (isNotModified(request, reply)) return reply.code(304).send();
    return reply.type("text/javascript; charset=utf-8").send(file.bytes);
  });
}

function notBuilt() {
  const detail = "client.js is not built because this server runs from source; start it with pnpm start";
  return httpProblem({ status: 404, slug: "not-built", title: "Not built", detail });
}
