/** The areas of the API, in the order of the OpenAPI document. Each is loaded at the first request for its paths. */
import type { onRequestHookHandler } from "fastify";
import { rejectIfNeverConnected } from "../access/attached.ts";
import { afterCatchingUp } from "../access/catching-up.ts";
import { afterHold } from "../access/client-hold.ts";
import type { RouteOptions, HttpContext } from "../options.ts";
import type { TailGate } from "../read/tail-gate.ts";
import type { AreaOptions, LazyRouter } from "./lazy-router.ts";
import { produceRoutes } from "./produce.ts";

function adding(router: LazyRouter, shared: AreaOptions): LazyRouter["add"] {
  return (paths, declare, options) => router.add(paths, declare, { ...shared, ...options });
}

/** These are served at `/` and under `/v1`. */
export function apiAreas(router: LazyRouter, context: HttpContext, options: RouteOptions, gate: TailGate): void {
  const services = context.serviceAddresses;
  const always = adding(router, {});
  always(/^\/clusters/, async (to) => (await import("./clusters.ts")).clusterListRoutes(to, context, options));
  always(/^\/(session|tickets)/, async (to) => (await import("./session.ts")).sessionRoutes(to, context));
  always(/^\/oidc/, async (to) => (await import("../security/oidc-routes.ts")).oidcRoutes(to, context));
  always(/^\/(page-)?tokens/, async (to) => (await import("../security/token-routes.ts")).tokenRoutes(to, context));
  always(/^\/(livez|healthy|ready|status|metrics)/, async (to) =>
    (await import("./health.ts")).healthRoutes(to, context, options),
  );
  always(/^\/services/, async (to) => (await import("../services/service-routes.ts")).serviceRoutes(to, services));

  const requireConnection: onRequestHookHandler = (request, _reply, next) => {
    if (!context.isClusterReady()) rejectIfNeverConnected(request.engine);
    next();
  };
  // Needs no metadata: it is how an operator brings back the quorum that this process waits for.
  const connected = adding(router, { onRequest: [requireConnection] });
  connected(/^\/(brokers|controllers)/, async (to) =>
    (await import("./process-control.ts")).processControlRoutes(to, context),
  );

  const waitForMetadata = afterCatchingUp();
  const add = adding(router, {
    onRequest: [
      requireConnection,
      ...(context.hold === undefined ? [] : [afterHold(context.hold)]),
      (request, reply, next) => (context.isClusterReady() ? next() : waitForMetadata(request, reply, next)),
    ],
  });
  add(/^\/topics(\/[^/]*(\/epochs)?)?$/, async (to) => (await import("./topics.ts")).topicRoutes(to, context));
  add(/^\/topics.*\/records$/, async (to) => (await import("./delete-records.ts")).deleteRecordsRoutes(to));
  add(/\/compact$/, async (to) => (await import("./compact.ts")).compactRoute(to));
  add(/\/accept-loss$/, async (to) => (await import("./accept-loss.ts")).acceptLossRoute(to));
  add(/\/config$/, async (to) => (await import("./config.ts")).configRoutes(to, context));
  add(/\/(records|values)$/, (to) => produceRoutes(to, context.limits), { isEager: true });
  add(/^\/transactions:/, async (to) => (await import("./transactions-run.ts")).transactionRunRoutes(to, gate));
  add(/^\/transactions|\/producers/, async (to) => (await import("./transactions.ts")).transactionRoutes(to));
  add(/^\/topics.*\/(records|values|read)$/, async (to) =>
    (await import("./records.ts")).recordRoutes(to, context, gate),
  );
  add(/\/records\//, async (to) => (await import("./one-record.ts")).oneRecordRoutes(to, gate));
  add(/\/batches$/, async (to) => (await import("./batches.ts")).batchRoutes(to, gate));
  add(/\/replica-logs$/, async (to) => (await import("./replica-logs.ts")).replicaLogRoutes(to, options));
  add(/\/latest$/, async (to) => (await import("./latest.ts")).latestRoute(to, gate));
  add(/\/keys\//, async (to) => (await import("./keys.ts")).keyRoutes(to, context.limits, gate));
  add(/\/(contents|ready|caught-up)$/, async (to) => (await import("./assertions.ts")).assertionRoutes(to, gate));
  add(/\/(search|serdes)$/, async (to) => (await import("./search.ts")).searchRoutes(to, context, gate));
  add(/\/(decode|encode)$/, async (to) => (await import("./schema-codec.ts")).schemaCodecRoutes(to, context));
  add(/^\/schema-subjects/, async (to) => (await import("./schema-subjects.ts")).schemaSubjectRoutes(to));
  add(/\/trace$/, async (to) => (await import("./trace.ts")).traceRoutes(to, options, gate));
  add(/^\/queues/, async (to) => (await import("./queues.ts")).queueRoutes(to, context));
  add(/^\/queues/, async (to) => (await import("./queue-jobs.ts")).queueJobRoutes(to, context, gate));
  add(/\/resend$/, async (to) => (await import("./resend.ts")).resendRoute(to));
  add(/^\/streams/, async (to) => (await import("./streams.ts")).streamsRoutes(to));
  add(/^\/cluster\/connectors/, async (to) => (await import("./connectors.ts")).connectorRoutes(to));
  add(/^\/sql/, async (to) => (await import("../services/sql-routes.ts")).sqlRoutes(to, services));
  add(/^\/(brokers|metadata|cluster$|cluster\/releases)/, async (to) =>
    (await import("./brokers.ts")).brokerRoutes(to),
  );
  add(/\/(reassignments|leader|elections)$/, async (to) =>
    (await import("./reassignments.ts")).reassignmentRoutes(to, context),
  );
  add(/^\/brokers\//, async (to) => (await import("./drain.ts")).drainRoutes(to, context));
  add(/^\/cluster\/history/, async (to) => (await import("./history.ts")).historyRoutes(to));
  add(/^\/cluster$/, async (to) => (await import("./cluster-label.ts")).clusterLabelRoutes(to, context));
  add(/^\/actions/, async (to) => (await import("./actions.ts")).actionRoutes(to));
  add(/^\/users/, async (to) =>
    (await import("../security/admin/user-routes.ts")).userRoutes(to, context, options.security),
  );
  add(/^\/users\//, async (to) =>
    (await import("../security/admin/dependent-routes.ts")).dependentRoutes(to, context, services),
  );
  add(/^\/acls/, async (to) => (await import("../security/admin/acl-routes.ts")).aclRoutes(to, context));
  add(/^\/(acls|denials)/, async (to) =>
    (await import("../security/admin/decision-routes.ts")).decisionRoutes(to, context, options.security?.local),
  );
  add(/^\/lab/, async (to) => (await import("./lab.ts")).labRoutes(to, context, options));
  add(/^\/faults/, async (to) => (await import("./faults.ts")).faultRoutes(to, context, gate));
  add(/^\/clear/, async (to) => (await import("./clear.ts")).clearRoutes(to, options));
  add(/^\/reset/, async (to) => (await import("./reset.ts")).resetRoutes(to, options));
  add(/^\/groups(?!\/.*\/members)/, async (to) => (await import("./groups.ts")).groupRoutes(to, context));
  add(/\/members/, async (to) => (await import("./group-members.ts")).groupMemberRoutes(to, context, gate));
}

/** Add these last, because the console serves any path of one segment. */
export function unversionedAreas(router: LazyRouter, context: HttpContext, options: RouteOptions): void {
  const { backups, clientFile, ownReplicas } = options;
  const add = adding(router, { isUnversioned: true });
  if (backups) add(/^\/backups/, async (to) => (await import("./backups.ts")).backupRoutes(to, backups));
  if (ownReplicas)
    add(/^\/replica-reports\//, async (to) => (await import("./replica-logs.ts")).replicaReportRoute(to, ownReplicas));
  const addWithFiles = adding(router, {
    isUnversioned: true,
    prepare: async (app) => (await import("./static-files.ts")).registerStaticFiles(app),
  });
  addWithFiles(/^\/(docs|problems)|api\.json$/, async (to) =>
    (await import("./documents.ts")).documentRoutes(to, context, options, router),
  );
  if (clientFile)
    add(/^\/\w+\.js$/, async (to) => (await import("./client-file.ts")).clientFileRoutes(to, clientFile, options));
  addWithFiles(/^\/(c\/|assets\/|[^/]*$)/, async (to) =>
    (await import("./console.ts")).consoleRoutes(to, context, options),
  );
}
