/**
 * An administrative change starts from current metadata. The previous change may have gone through another server, and
 * a stale image would make this one look unnecessary or impossible.
 */
import { checkTopicName } from "@vitrine/core";
import { routeName } from "@vitrine/http-server";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { NOT_ADMINISTRATIVE } from "./audit-exemptions.ts";

/** The other routes control processes, faults and services, and must not wait for a controller. */
const CHANGES_RESOURCE =
  /^(?:PUT|POST|PATCH|DELETE) \/(?:topics|groups|queues|users|acls|tokens|reassignments|reset)\b/;

export function reloadBeforeChanges(app: FastifyInstance): void {
  app.addHook("onRoute", (route) => {
    const names = [route.method].flat().map((method) => routeName(method, route.url));
    if (names.some((name) => CHANGES_RESOURCE.test(name) && !NOT_ADMINISTRATIVE.includes(name)))
      route.preHandler = [route.preHandler ?? [], reload].flat();
  });
}

async function reload({ admin, engine, params }: FastifyRequest): Promise<void> {
  const { topic = "" } = params as { topic?: string };
  if (!engine.isAttached) await admin.reloadMetadata();
  // Of an attached cluster only topics are cached.
  else if (checkTopicName(topic) === null) await admin.reloadMetadata([topic]);
}
