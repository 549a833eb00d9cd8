/** How `vitrine backup` reaches the files of a bundle's host. It is internal: only the cluster secret gives access. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { Readable } from "node:stream";
import { rejectAs, rejectRequest } from "@vitrine/api";
import { errorMessageOf, isNode } from "@vitrine/core";
import type { FastifyRequest } from "fastify";
import Type from "typebox";
import { onCluster } from "../access/permissions.ts";

export const backupRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const source = app.apiOptions.backups;
  if (source === undefined) return;
  app.post("/backups", {
    schema: {
      hide: true,
    },
    config: { permission: onCluster("CLUSTER_ACTION"), skipsMetadataReload: true },
    handler: (request) => asNode(request, async () => ({ id: await source.open() })),
  });
  app.post("/backups/:id/:step", {
    schema: {
      hide: true,
      params: Type.Object({ id: Type.String(), step: Type.String() }),
    },
    config: { permission: onCluster("CLUSTER_ACTION"), audit: "none" },
    async handler(request, reply) {
      const result = await asNode(request, () => source.run(request.params.id, request.params.step));
      return result instanceof Readable ? reply.type("application/octet-stream").send(result) : { result };
    },
  });
};

/** The files bypass every ACL, so even an administrator is rejected. */
function asNode<Result>({ principal }: FastifyRequest, work: () => Promise<Result>): Promise<Result> {
  if (!isNode(principal))
    rejectAs("CLUSTER_AUTHORIZATION_FAILED", "a backup needs the cluster secret; use vitrine backup");
  return work().catch((error: unknown) => rejectRequest("backup-failed", errorMessageOf(error)));
}
