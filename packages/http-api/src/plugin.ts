/**
 * Creates the state of the HTTP API, and sets the order of its hooks.
 *
 * Fastify accepts no routes once it has started, so there are two instances with the same hooks. The listening one has
 * only `startRoutes`. It passes any other request to the complete one, which the first such request creates.
 */
import type { IncomingMessage, RequestListener } from "node:http";
import { httpProblem, kafkaProblem } from "@vitrine/api";
import { ContainedErrors, NODE_PRINCIPAL, VERSION } from "@vitrine/core";
import { auditRoutes, guardBodies, guardRequests, lingerBeforeClose } from "@vitrine/http-server";
import { PipelineMonitor } from "@vitrine/monitoring";
import { FaultRules } from "@vitrine/operations";
import type { FastifyInstance, RouteOptions } from "fastify";
import type { VisibilityCache } from "./access/acl-visibility.ts";
import { reloadBeforeChanges } from "./access/current-metadata.ts";
import { watchUploads } from "./access/revocation.ts";
import { requireStartupToken } from "./access/startup-token.ts";
import { abortFailedStreams, problemText, sendProblem, setErrorReplies } from "./errors/error-reply.ts";
import { RouteTable } from "./errors/route-table.ts";
import { createControlGuard } from "./access/control-guard.ts";
import { disconnectTails, injectRouteFaults } from "./faults/route-faults.ts";
import { openMetrics } from "./metrics/caller-metrics.ts";
import { clusterGauges, instrument, serverGauges } from "./metrics/metrics.ts";
import { queueMetrics } from "./metrics/queue-metrics.ts";
import { DEFAULT_LIMITS } from "./options.ts";
import type { ApiOptions, HttpApiOptions, HttpContext } from "./options.ts";
import { brokerMetrics, pollConnectionsMetric } from "./metrics/broker-metrics.ts";
import { memberLimit } from "./groups/member-sessions.ts";
import { acceptJsonBodies } from "./body/json-bodies.ts";
import { hasBody, rememberReply } from "./body/read-body.ts";
import { readStrayText } from "./body/read-json.ts";
import { withoutCluster } from "./clusters/cluster-path.ts";
import { dispatchToClusters } from "./clusters/dispatch.ts";
import { exposeClientUrl } from "./http/client-url.ts";
import { addPrefix } from "./http/path-prefix.ts";
import { acceptFaultsParameter } from "./http/faults-parameter.ts";
import { rejectWrite } from "./access/read-only.ts";
import { preventSharedCaching } from "./http/caching.ts";
import { withPublicDeadLetterError } from "./queues/dead-letter-error.ts";
import { startRoutes } from "./routes/start-routes.ts";
import { chargeResponses } from "./http/response-memory.ts";
import { UnsentBytes } from "./live/unsent-bytes.ts";
import { OnDemand } from "./on-demand.ts";
import { acceptWebSockets, misplacedWebSocket, offersWebSocket } from "./http/upgrade.ts";
import { isCatchingUp } from "./access/catching-up.ts";
import { bindCallers } from "./access/caller.ts";
import { lagGauges } from "./metrics/lag-metrics.ts";
import { PrincipalServices } from "./access/principal-services.ts";
import { SharedTails } from "./reading/shared-tail/shared-tails.ts";
import { TailGate } from "./http/tail-gate.ts";

const STOPPING = kafkaProblem("BROKER_NOT_AVAILABLE", "this server is stopping", {
  retriable: true,
  hint: "retry in a moment, or use another server of the cluster",
});
const LOAD_FAILED = httpProblem(
  "internal-error",
  "the server could not load the code for this route; its log has the reason",
  { hint: "retry, or restart Vitrine if its installation was updated or moved", retriable: true },
);
const EMPTY_QUERY = { type: "object", properties: {}, additionalProperties: false };

declare module "fastify" {
  interface FastifyInstance {
    readonly context: HttpContext;
    readonly apiOptions: ApiOptions;
    /** Limits the requests that wait for records. */
    readonly gate: TailGate;
    /** The `routes` of the complete instance. */
    allRoutes(): Promise<FastifyInstance["routes"]>;
    routeTable(): Promise<RouteTable>;
  }
}

/** Sets up the listening instance. Returns the handler of the requests that it has no route for. */
export async function httpApi(
  app: FastifyInstance,
  createInstance: () => FastifyInstance,
  { cluster, schemas, ...options }: HttpApiOptions,
): Promise<RequestListener> {
  const closing = new AbortController();
  const errors = options.errors ?? new ContainedErrors({ nowMs: () => performance.now() });
  const { internal } = cluster;
  const context: HttpContext = {
    role: options.role,
    guard: createControlGuard(options.guard, options.pathPrefix),
    serviceAddresses: options.services ?? (() => ({})),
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
    longestWaitS: options.longestWaitS,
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
    unavailableNodes: { read: () => new Set() },
    isClusterReady: () => internal.connections === null && internal.clusterId !== "" && !isCatchingUp(internal),
  };
  const services = new PrincipalServices(cluster, context, schemas);
  const visibilities: VisibilityCache = new WeakMap();
  const sharedTails = new SharedTails(context);
  app.addHook("preClose", (done) => {
    closing.abort();
    done();
  });
  const countRequest = instrument(app, context);
  if (options.pollConnections) pollConnectionsMetric(context.registry, options.pollConnections);
  if (options.brokerMetrics !== undefined) brokerMetrics(context.registry, options.brokerMetrics, context.errors);

  const unsent = new UnsentBytes(context.limits.unsent);
  app.decorate("unsent", unsent);
  const gate = new TailGate(context.limits.tailsMax, context.closing);
  if (options.faults !== undefined) disconnectTails(options.faults, gate, context.closing);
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

  const live = options.live?.(app, context, gate);
  const complete = new OnDemand(async () => {
    const instance = Object.assign(createInstance(), { errorCounts: app.errorCounts, unsent });
    await addHooks(instance);
    const { allRoutes } = await import("./routes/all-routes.ts");
    await instance.register(allRoutes, { liveRoutes: live?.routes });
    await instance.ready();
    return { instance, table: new RouteTable(instance.routes) };
  });

  const loadRoutes = async () => (await complete.load()).instance.routes;

  async function addHooks(instance: FastifyInstance): Promise<void> {
    instance.decorate("context", context);
    instance.decorate("gate", gate);
    instance.decorate("apiOptions", options);
    instance.decorate("allRoutes", loadRoutes);
    instance.decorate("routeTable", async () => (await complete.load()).table);
    instance.addHook("onRoute", completeDeclaration);
    exposeClientUrl(instance, context.pathPrefix);
    bindCallers(instance, cluster, context, services, sharedTails, visibilities);

    acceptJsonBodies(instance);
    instance.setSerializerCompiler(() => (data) => `${JSON.stringify(data)}\n`);
    instance.setReplySerializer((data) => `${JSON.stringify(data)}\n`);
    setErrorReplies(instance, context.errors);
    abortFailedStreams(instance, context.errors);

    addPrefix(instance, context.pathPrefix);
    if (options.clusters !== undefined) dispatchToClusters(instance, options.clusters, app);
    // Before the guard, which may reject an upgrade: the code that closes the socket must know about the upgrade.
    await acceptWebSockets(instance);
    instance.addHook("onRequest", (request, reply, done) => {
      if (!request.ws) rememberReply(request.raw.socket, reply.raw);
      // No further requests are read from the connection of a rejected upgrade.
      if (offersWebSocket(request.raw)) reply.header("connection", "close");
      // Go's `http.Post(url, "", nil)` sends an empty type, which Fastify would reject with 415.
      if (request.raw.headers["content-type"] === "") delete request.raw.headers["content-type"];
      acceptFaultsParameter(request);
      done();
    });
    guardRequests(instance, {
      access: options.guard,
      security: options.security,
      hasStartupToken: (headers) => context.guard.mayControl(headers),
      reject: sendProblem,
      rejectWrite: cluster.internal.isReadOnly ? rejectWrite : undefined,
      offersWebSocket,
    });
    instance.addHook("onRequest", (request, reply, done) => {
      const problem = closing.signal.aborted ? STOPPING : misplacedWebSocket(request.raw);
      if (problem === null) done();
      else void sendProblem(reply, problem);
    });
    if (options.security !== undefined) {
      watchUploads(instance);
      preventSharedCaching(instance);
    }
    guardBodies(instance, {
      readText: ({ raw }) => (hasBody(raw) ? readStrayText(raw, context.limits.bufferedBodyIdleMs) : null),
      reject(reply, problem) {
        // These routes check the token in their handlers, and a caller without it must learn that first.
        const { security } = (reply.request.routeOptions.schema ?? {}) as { readonly security?: readonly object[] };
        if (security?.some((scheme) => "token" in scheme)) requireStartupToken(reply.request, context);
        sendProblem(reply, problem);
      },
      // That of a second cluster is /clusters/NAME, without which a request would reach the first.
      rootOf: () => context.pathPrefix,
    });
    auditRoutes(instance, (actor) => cluster.engineFor({ principal: NODE_PRINCIPAL, actor }));
    reloadBeforeChanges(instance);
    lingerBeforeClose(instance);
    chargeResponses(instance);
    instance.addHook("onResponse", countRequest);
    if (options.faults !== undefined) injectRouteFaults(instance, options.faults);
    live?.decorate(instance);
  }

  await addHooks(app);
  await app.register(startRoutes, { socketRoutes: live?.socketRoutes });
  // A proxy may already have stripped the prefix, so a prefix that matches an API path would be stripped twice.
  const [, first = ""] = withoutCluster(`${context.pathPrefix}/`).split("/");
  if (first !== "" && (await app.routeTable()).hasSegment(first))
    throw new Error(`the path prefix ${context.pathPrefix} conflicts with an API path; choose a different prefix`);

  return function passOn(request: IncomingMessage & { originalUrl?: string }, response): void {
    if (closing.signal.aborted) response.setHeader("connection", "close");
    if (complete.value !== undefined) {
      // That instance rewrites the URL again.
      request.url = request.originalUrl;
      return complete.value.instance.routing(request, response);
    }
    complete
      .load()
      // A handler would wait for the `close` event of a connection that has closed in the meantime.
      .then(() => request.socket.destroyed || passOn(request, response))
      .catch((error: unknown) => {
        errors.take("answer", "loading the routes of the HTTP API", error);
        response.writeHead(500, { "content-type": "application/problem+json", connection: "close" });
        response.end(problemText(LOAD_FAILED), () => request.socket.end?.());
      });
  };
}

/** A route must name its permission, and takes no query parameters unless it declares them. */
function completeDeclaration(route: RouteOptions): void {
  if (route.config?.permission === undefined)
    throw new Error(`the route ${String(route.method)} ${route.url} has no permission; set config.permission`);
  route.schema ??= {};
  route.schema.querystring ??= EMPTY_QUERY;
}
