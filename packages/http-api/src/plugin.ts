/**
 * The Fastify plugin. Registers, in order: the access guard, the routes at `/` and `/v1`, the live endpoints
 * (WebSocket, views) and the console's files.
 */
import { kafkaProblem } from "@vitrine/api";
import { ContainedErrors, NODE_PRINCIPAL, VERSION } from "@vitrine/core";
import { auditRoutes, guardRequests, lingerBeforeClose, PAGE_TOKEN_ROUTES } from "@vitrine/http-server";
import { PipelineMonitor } from "@vitrine/monitoring";
import { FaultRules } from "@vitrine/operations";
import type { FastifyInstance } from "fastify";
import { AUDIT_EXEMPTIONS } from "./access/audit-exemptions.ts";
import { reloadBeforeChanges } from "./access/current-metadata.ts";
import { watchUploads } from "./access/revocation.ts";
import { abortFailedStreams, RouteTable, sendProblem, setErrorReplies } from "./errors/error-reply.ts";
import { createControlGuard } from "./access/control-guard.ts";
import { injectRouteFaults } from "./faults/route-faults.ts";
import { openMetrics } from "./metrics/caller-metrics.ts";
import { clusterGauges, instrument, serverGauges } from "./metrics/metrics.ts";
import { queueMetrics } from "./metrics/queue-metrics.ts";
import { addOpenApi } from "./docs/openapi.ts";
import { DEFAULT_LIMITS } from "./options.ts";
import type { HttpApiOptions, HttpContext } from "./options.ts";
import { brokerMetrics, pollConnectionsMetric } from "./metrics/broker-metrics.ts";
import { memberLimit } from "./groups/member-sessions.ts";
import { rememberReply } from "./body/read-body.ts";
import { withoutCluster } from "./clusters/cluster-path.ts";
import { dispatchToClusters } from "./clusters/dispatch.ts";
import { addPrefix } from "./http/path-prefix.ts";
import { acceptFaultsParameter } from "./http/faults-parameter.ts";
import { parameterParser, type ParameterLocation } from "./http/query.ts";
import { rejectWrite } from "./access/read-only.ts";
import { preventSharedCaching } from "./read/caching.ts";
import { withPublicDeadLetterError } from "./queues/dead-letter-error.ts";
import { backupRoutes } from "./routes/backups.ts";
import { clientFileRoutes } from "./routes/client-file.ts";
import { consoleRoutes } from "./routes/console.ts";
import { documentRoutes } from "./routes/documents.ts";
import { apiRoutes, v1Index } from "./routes/index.ts";
import { acceptWebSockets, misplacedWebSocket, offersWebSocket } from "./http/upgrade.ts";
import { isCatchingUp } from "./access/catching-up.ts";
import { bindCallers } from "./access/caller.ts";
import { lagGauges } from "./metrics/lag-metrics.ts";
import { PrincipalServices } from "./access/principal-services.ts";
import { describeAuthentication } from "./security/describe-authentication.ts";
import { SharedTails } from "./shared-tail/shared-tails.ts";
import { TailGate } from "./read/tail-gate.ts";

const STOPPING = kafkaProblem("BROKER_NOT_AVAILABLE", "this server is stopping", {
  retriable: true,
  hint: "retry in a moment, or use another server of the cluster",
});
const EMPTY_QUERY = { type: "object", properties: {}, additionalProperties: false };

/** All routes of the HTTP API. `createHttpServer` registers it. */
export async function httpApi(app: FastifyInstance, { cluster, schemas, ...options }: HttpApiOptions): Promise<void> {
  const closing = new AbortController();
  const errors = options.errors ?? new ContainedErrors({ nowMs: () => performance.now() });
  const { internal } = cluster;
  const context: HttpContext = {
    role: options.role,
    guard: createControlGuard(options.guard, options.pathPrefix),
    security: options.security,
    limits: { ...DEFAULT_LIMITS, ...options.limits },
    processControl: options.processControl ?? null,
    faults: options.faults ?? null,
    faultRules:
      options.faults && options.processControl
        ? new FaultRules(
            cluster.engineFor({ principal: NODE_PRINCIPAL }),
            options.faults,
            options.processControl,
            closing.signal,
          )
        : null,
    closing: closing.signal,
    damageOf: options.damageOf ?? (() => []),
    startOffsetOf: options.startOffsetOf,
    lastWriteOf: options.lastWriteOf ?? (() => null),
    compactionOf: options.compactionOf ?? (() => null),
    registry: options.metrics ?? openMetrics(),
    version: options.version ?? VERSION,
    pathPrefix: options.pathPrefix ?? "",
    members: memberLimit(),
    errors,
    pipeline: new PipelineMonitor(options.hasMetricsPerCaller === true ? null : cluster.internal, {
      isGateway: options.role === "gateway",
      serviceReports: options.serviceReports,
      withDeadLetterError: (engine, queue) => withPublicDeadLetterError(options.security, engine, queue),
      closing: closing.signal,
      errors,
    }),
    hold: options.hold,
    callerMetrics: [],
    deadNodes: { read: () => new Set() },
    isClusterReady: () => internal.isAttached !== true && internal.clusterId !== "" && !isCatchingUp(internal),
  };
  const table = new RouteTable();
  const services = new PrincipalServices(cluster, context, schemas);
  const sharedTails = new SharedTails(context);
  bindCallers(app, cluster, context, services, sharedTails);

  // Routes validate their own bodies and headers. Those schemas are only for OpenAPI here. If a validator returned
  // the headers, Fastify would copy them at each later access.
  app.setValidatorCompiler(({ schema, httpPart }) =>
    httpPart === "body" || httpPart === "headers"
      ? () => true
      : parameterParser(schema, (httpPart ?? "querystring") as ParameterLocation),
  );
  app.setSerializerCompiler(() => (data) => `${JSON.stringify(data)}\n`);
  app.setReplySerializer((data) => `${JSON.stringify(data)}\n`);
  // Bodies are passed as streams, which each route reads with its own limit.
  app.addContentTypeParser("*", (_request, payload, done) => done(null, payload));
  setErrorReplies(app, table, context.errors);
  abortFailedStreams(app, context.errors);

  app.addHook("onRoute", (route) => {
    if (route.url !== "/:file") table.add(route.url, Array.isArray(route.method) ? route.method : [route.method]);
    route.schema ??= {};
    route.schema.querystring ??= EMPTY_QUERY;
  });
  addPrefix(app, context.pathPrefix);
  if (options.clusters !== undefined) dispatchToClusters(app, options.clusters);
  // Before the guard, which may reject an upgrade: the code that closes the socket must know about the upgrade.
  await acceptWebSockets(app);
  app.addHook("onRequest", (request, reply, done) => {
    if (!request.ws) rememberReply(request.raw.socket, reply.raw);
    // No further requests are read from the connection of a rejected upgrade.
    if (offersWebSocket(request.raw)) reply.header("connection", "close");
    // Go's `http.Post(url, "", nil)` sends an empty type, which Fastify would reject with 415.
    if (request.raw.headers["content-type"] === "") delete request.raw.headers["content-type"];
    acceptFaultsParameter(request);
    done();
  });
  guardRequests(app, {
    access: options.guard,
    security: options.security,
    pageTokenRoutes: PAGE_TOKEN_ROUTES.api,
    hasStartupToken: (headers) => context.guard.mayControl(headers),
    reject: sendProblem,
    rejectWrite: cluster.internal.isReadOnly === true ? rejectWrite : undefined,
    offersWebSocket,
  });
  app.addHook("onRequest", (request, reply, done) => {
    const problem = closing.signal.aborted ? STOPPING : misplacedWebSocket(request.raw);
    if (problem === null) done();
    else void sendProblem(reply, problem);
  });
  if (options.security !== undefined) {
    watchUploads(app);
    preventSharedCaching(app);
  }
  app.addHook("preClose", (done) => {
    closing.abort();
    done();
  });
  auditRoutes(app, (actor) => cluster.engineFor({ principal: NODE_PRINCIPAL, actor }), AUDIT_EXEMPTIONS);
  reloadBeforeChanges(app);
  lingerBeforeClose(app);
  instrument(app, context);
  if (options.pollConnections) pollConnectionsMetric(context.registry, options.pollConnections);
  if (options.brokerMetrics !== undefined) brokerMetrics(context.registry, options.brokerMetrics, context.errors);
  if (options.security?.authenticator !== undefined) describeAuthentication(app);
  await addOpenApi(app, context);

  const gate = new TailGate(context.limits.tailsMax, context.closing);
  if (options.faults !== undefined) injectRouteFaults(app, options.faults, gate, context.closing);
  if (options.hasMetricsPerCaller !== true) clusterGauges(context, cluster.internal);
  serverGauges(context, {
    produceQueueBytes: () => services.produceBudget.usedBytes,
    openTails: () => gate.open,
    sharedTails,
  });
  if (options.hasMetricsPerCaller !== true) {
    lagGauges(context, cluster.internal);
    queueMetrics(context, cluster.internal);
  }
  // Members leave before the connections close, so that their partitions are reassigned immediately.
  app.addHook("preClose", async () => {
    await Promise.all(services.all().flatMap(({ sessions, queues }) => [sessions.closeAll(), queues.close()]));
  });
  await app.register((root, _options, done) => {
    // OpenAPI lists only the /v1 routes.
    root.addHook("onRoute", (route) => {
      route.schema = { ...route.schema, hide: true };
    });
    apiRoutes(root, context, options, gate);
    done();
  });
  await app.register(
    (v1, _options, done) => {
      apiRoutes(v1, context, options, gate);
      v1Index(v1);
      done();
    },
    { prefix: "/v1" },
  );
  if (options.backups !== undefined) backupRoutes(app, options.backups);
  documentRoutes(app, options);
  if (options.clientFile !== undefined) clientFileRoutes(app, options.clientFile);
  if (options.live !== undefined) await options.live(app, context, gate);
  consoleRoutes(app, context, options, table);
  // A proxy may already have stripped the prefix, so a prefix that matches an API path would be stripped twice.
  const [, first = ""] = withoutCluster(`${context.pathPrefix}/`).split("/");
  if (table.hasSegment(first))
    throw new Error(`the path prefix ${context.pathPrefix} conflicts with an API path; choose a different prefix`);
}

// Disables Fastify's plugin encapsulation, so that the hooks and error handlers apply to the whole instance.
Object.assign(httpApi, { [Symbol.for("skip-override")]: true });
