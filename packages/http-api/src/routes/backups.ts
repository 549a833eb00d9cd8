/** How `vitrine backup` reaches the files of a bundle's host. It is internal: only the cluster secret gives access. */
import { Readable } from "node:stream";
import { rejectAs, rejectRequest } from "@vitrine/api";
import { errorMessageOf, isNode } from "@vitrine/core";
import type { FastifyRequest } from "fastify";
import Type from "typebox";
import { onCluster } from "../access/permissions.ts";
import type { BackupSource } from "../options.ts";
import { addRoute } from "./add-route.ts";
import type { RouteList } from "./route-list.ts";

export function backupRoutes(routes: RouteList, source: BackupSource): void {
  const internal = { permission: onCluster("CLUSTER_ACTION"), hide: true };
  addRoute(routes, "POST", "/backups", {
    ...internal,
    handler: (request) => asNode(request, async () => ({ id: await source.open() })),
  });
  addRoute(routes, "POST", "/backups/:id/:step", {
    ...internal,
    params: Type.Object({ id: Type.String(), step: Type.String() }),
    async handler(request, reply) {
      const result = await asNode(request, () => source.run(request.params.id, request.params.step));
      return result instanceof Readable ? reply.type("application/octet-stream").send(result) : { result };
    },
  });
}

/** The files bypass every ACL, so even an administrator is rejected. */
function asNode<Result>({ principal }: FastifyRequest, work: () => Promise<Result>): Promise<Result> {
  if (!isNode(principal))
    rejectAs("CLUSTER_AUTHORIZATION_FAILED", "a backup needs the cluster secret; use vitrine backup");
  return work().catch((error: unknown) =>
    rejectRequest({ status: 409, slug: "backup-failed", title: "Backup failed", detail: errorMessageOf(error) }),
  );
}
