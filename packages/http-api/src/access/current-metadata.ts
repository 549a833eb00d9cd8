/**
 * An administrative change starts from current metadata. The previous change may have gone through another server, and
 * a stale image would make this one look unnecessary or impossible.
 */
import { checkTopicName } from "@vitrine/core";
import { READ_METHODS } from "@vitrine/http-server";
import type { FastifyInstance, FastifyRequest } from "fastify";

declare module "fastify" {
  interface FastifyContextConfig {
    /** For a change that must not wait for a controller, such as one to processes, faults or services. */
    readonly skipsMetadataReload?: true;
  }
}

export function reloadBeforeChanges(app: FastifyInstance): void {
  app.addHook("onRoute", (route) => {
    const isChange = [route.method].flat().some((method) => !READ_METHODS.has(method));
    if (isChange && route.config?.audit !== "none" && !route.config?.skipsMetadataReload)
      route.preHandler = [route.preHandler ?? [], reload].flat();
  });
}

async function reload({ admin, engine, params }: FastifyRequest): Promise<void> {
  const { topic = "" } = params as { topic?: string };
  if (engine.cache === null) await admin.reloadMetadata();
  // A cache holds only topics.
  else if (checkTopicName(topic) === null) await admin.reloadMetadata([topic]);
}
