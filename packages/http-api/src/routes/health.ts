/** Liveness, readiness and metrics endpoints. They are cheap and never cached. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { rejectRequest } from "@vitrine/api";
import { describeDiskFault } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { FastifyRequest } from "fastify";
import Type from "typebox";
import { isCatchingUp } from "../access/catching-up.ts";
import { mayDescribeCluster, onCluster } from "../access/permissions.ts";
import { joinExpositions, metricsWithCaller } from "../metrics/caller-metrics.ts";
import { visibleSeries } from "../metrics/metrics.ts";
import type { HealthCheck, HttpContext } from "../options.ts";
import { querySchema } from "../http/query.ts";
import { ByMediaType, replies } from "./schemas.ts";

const ReadyQuery = querySchema({
  verbose: Type.Boolean({ description: "list each check on its own line" }),
  sync: Type.Enum(["broker", "cluster"], {
    description: "also require that this broker's replicas are in sync, or that any one node can be stopped",
  }),
});
const Metrics = new ByMediaType({ "application/openmetrics-text": Type.String() });
const Text = new ByMediaType({ "text/plain": Type.String() });

export const healthRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context, apiOptions: options } = app;
  for (const path of ["/livez", "/healthy"])
    app.get(path, {
      schema: {
        tags: ["health"],
        summary: path !== "/livez" ? "Same as GET /livez" : "Liveness check: this process's event loop is running",
        response: replies({ 200: Text }, []),
      },
      config: { permission: "public" },
      handler: (_request, reply) =>
        reply.header("cache-control", "no-store").type("text/plain; charset=utf-8").send("ok\n"),
    });
  for (const path of ["/readyz", "/ready", "/status/ready"])
    app.get(path, {
      schema: {
        tags: ["health"],
        summary: path !== "/readyz" ? "Same as GET /readyz" : "Readiness check: this process can serve requests",
        querystring: ReadyQuery,
        response: replies({ 200: Text, 503: Text }, [422]),
      },
      config: { permission: "public" },
      async handler(request, reply) {
        const { sync } = request.query;
        if (sync !== undefined && options.syncChecks === undefined)
          rejectSync("sync does not apply to an attached cluster; use GET /cluster");
        if (sync === "broker" && request.engine.selfId === null)
          rejectSync("sync=broker does not apply to a gateway; use a broker's port");
        const synced = sync === undefined ? [] : (await options.syncChecks!())[sync];
        // A replaced installation needs the very restart that `sync` paces.
        const own = (options.health?.() ?? []).filter(({ name }) => sync === undefined || name !== "installation");
        // The process's own checks override metadata checks with the same name.
        const known = clusterChecks(request.engine, context).filter((check) =>
          own.every(({ name }) => name !== check.name),
        );
        const checks = [...known, ...own, ...synced];
        const ready = checks.every((check) => check.ok);
        const hasDetails = mayDescribeCluster(request.identity);
        const textOf = ({ name, detail }: HealthCheck) => (hasDetails ? `${name}: ${detail}\n` : `${name}\n`);
        const lines = checks.map((check) => `[${check.ok ? "+" : "-"}] ${textOf(check)}`).join("");
        const failing = checks
          .filter((check) => !check.ok)
          .map(textOf)
          .join("");
        return reply
          .code(ready ? 200 : 503)
          .header("cache-control", "no-store")
          .type("text/plain; charset=utf-8")
          .send(
            request.query.verbose === true
              ? `${lines}${ready ? "ready" : "not ready"}\n`
              : ready
                ? "ready\n"
                : `not ready\n${failing}`,
          );
      },
    });
  const scrape = (request: FastifyRequest) =>
    joinExpositions([
      options.hasMetricsPerCaller === true
        ? metricsWithCaller(context, request.services.engine)
        : context.registry.metrics(),
      ...context.callerMetrics.map((collect) => collect(request)),
    ]);
  app.get("/metrics", {
    schema: {
      tags: ["health"],
      summary: "OpenMetrics",
      response: replies({ 200: Metrics }, []),
    },
    config: { permission: onCluster("DESCRIBE") },
    handler: async (request, reply) =>
      reply
        .header("cache-control", "no-store")
        .header("content-type", context.registry.contentType)
        .send(visibleSeries(await scrape(request), request.engine)),
  });
};

function clusterChecks(engine: Engine, { closing, role, hold }: HttpContext): HealthCheck[] {
  const active = engine.brokers().filter((broker) => !broker.fenced).length;
  const self = engine.selfId;
  const registered = self === null ? active > 0 : engine.broker(self)?.fenced === false;
  const { offset, epoch } = engine.metadataPosition();
  const outage = engine.outage();
  const faults = engine
    .brokers()
    .map(({ id, diskFault }) => (diskFault ? `; the disk of broker ${id} is ${describeDiskFault(diskFault)}` : ""))
    .join("");
  return [
    {
      name: "metadata",
      ok: offset > 0 && !isCatchingUp(engine),
      detail: `${isCatchingUp(engine) ? "catching up; " : ""}applied to offset ${offset} of epoch ${epoch}`,
    },
    {
      name: "registered",
      ok: registered,
      detail:
        self === null
          ? `${role}: ${active} of ${engine.brokers().length} brokers are active${faults}${outage === null ? "" : `; ${outage.reason}`}`
          : registered
            ? `broker ${self} is active`
            : `broker ${self} is fenced or not registered`,
    },
    ...(hold?.waitingFor ? [{ name: "init", ok: false, detail: `waiting for ${hold.waitingFor}` }] : []),
    { name: "draining", ok: !closing.aborted, detail: closing.aborted ? "this process is stopping" : "no" },
  ];
}

function rejectSync(detail: string): never {
  return rejectRequest("invalid-parameter", detail);
}
