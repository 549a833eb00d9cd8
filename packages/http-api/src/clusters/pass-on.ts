/**
 * Routes requests when one server serves several clusters: paths under `/clusters/NAME` go to that cluster's instance,
 * and all others to the first cluster.
 */
import type { ServedCluster } from "@vitrine/api";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { readClusterPath } from "./cluster-path.ts";

/** The clusters that one server serves side by side. */
export interface ServedClusters {
  rows(): readonly ServedCluster[];
  /** Who answers below `/clusters/NAME`; null: there is none of the name. It need not listen. */
  instanceOf(name: string): FastifyInstance | null;
}

const passedOn = new WeakSet<FastifyRequest>();

/** Whether another instance answers it, and counts it. */
export function isPassedOn(request: FastifyRequest): boolean {
  return passedOn.has(request);
}

/** Must precede every other hook: the target cluster's instance applies its own guard and hooks. */
export function passOnToClusters(app: FastifyInstance, clusters: ServedClusters): void {
  app.addHook("onRequest", (request, reply, done) => {
    const path = readClusterPath(request.url);
    const instance = path === null ? null : clusters.instanceOf(path.name);
    if (path === null || instance === null) return done();
    // The console of the first is at the root, and knows no other place of itself.
    if (instance === app && request.headers.accept?.includes("text/html") === true) {
      // Two slashes would lead to another host.
      void reply.redirect(path.rest.replace(/^[/\\]+/, "/"), 307);
      return;
    }
    passedOn.add(request);
    reply.hijack();
    request.raw.url = path.rest;
    instance.routing(request.raw, reply.raw);
  });
}
