/**
 * Routes requests when one server serves several clusters: paths under `/clusters/NAME` go to that cluster's instance,
 * and all others to the first cluster.
 */
import type { ServedCluster } from "@vitrine/api";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { markCounted } from "@vitrine/http-server";
import { readClusterPath } from "./cluster-path.ts";

/** The clusters that share one server. */
export interface ServedClusters {
  rows(): readonly ServedCluster[];
  /** The instance that serves `/clusters/NAME`, or null for an unknown name. It need not be listening. */
  instanceOf(name: string): FastifyInstance | null;
}

const dispatched = new WeakSet<FastifyRequest>();

/** Whether the request was dispatched to a cluster's instance, which then counts it in its own metrics. */
export function isDispatched(request: FastifyRequest): boolean {
  return dispatched.has(request);
}

/** Must precede every other hook: the target cluster's instance applies its own guard and hooks. */
export function dispatchToClusters(app: FastifyInstance, clusters: ServedClusters, own: FastifyInstance): void {
  app.addHook("onRequest", (request, reply, done) => {
    const path = readClusterPath(request.clientUrl);
    const instance = path === null ? null : clusters.instanceOf(path.name);
    if (path === null || instance === null) return done();
    // The first cluster's console works only at the root path.
    if (instance === own && request.headers.accept?.includes("text/html") === true) {
      // Two leading slashes would redirect to another host.
      void reply.redirect(path.rest.replace(/^[/\\]+/, "/"), 307);
      return;
    }
    dispatched.add(request);
    markCounted(request);
    reply.hijack();
    request.raw.url = path.rest;
    instance.routing(request.raw, reply.raw);
  });
}
