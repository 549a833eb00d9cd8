/** Registers all routes of this package: those served at both `/` and `/v1`, and those served at one path only. */
import type { FastifyInstance } from "fastify";
import type { RouteOptions, HttpContext } from "../options.ts";
import type { TailGate } from "../read/tail-gate.ts";
import { dependentRoutes } from "../security/admin/dependent-routes.ts";
import { acceptLossRoute } from "./accept-loss.ts";
import { actionRoutes } from "./actions.ts";
import { assertionRoutes } from "./assertions.ts";
import { batchRoutes } from "./batches.ts";
import { brokerRoutes } from "./brokers.ts";
import { rejectIfNeverConnected } from "../access/attached.ts";
import { afterCatchingUp } from "../access/catching-up.ts";
import { afterHold } from "../access/client-hold.ts";
import { clusterListRoutes } from "./clusters.ts";
import { clusterLabelRoutes } from "./cluster-label.ts";
import { configRoutes } from "./config.ts";
import { connectorRoutes } from "./connectors.ts";
import { deleteRecordsRoutes } from "./delete-records.ts";
import { faultRoutes } from "./faults.ts";
import { explainShareGroups } from "../groups/share-groups.ts";
import { groupMemberRoutes } from "./group-members.ts";
import { groupRoutes } from "./groups.ts";
import { healthRoutes } from "./health.ts";
import { historyRoutes } from "./history.ts";
import { indexDocument } from "./index-document.ts";
import { labRoutes } from "./lab.ts";
import { processControlRoutes } from "./process-control.ts";
import { produceRoutes } from "./produce.ts";
import { queueJobRoutes } from "./queue-jobs.ts";
import { queueRoutes } from "./queues.ts";
import { drainRoutes } from "./drain.ts";
import { reassignmentRoutes } from "./reassignments.ts";
import { oneRecordRoutes } from "./one-record.ts";
import { recordRoutes } from "./records.ts";
import { clearRoutes } from "./clear.ts";
import { resetRoutes } from "./reset.ts";
import { schemaCodecRoutes } from "./schema-codec.ts";
import { schemaSubjectRoutes } from "./schema-subjects.ts";
import { latestRoute } from "./latest.ts";
import { searchRoutes } from "./search.ts";
import { sessionRoutes } from "./session.ts";
import { streamsRoutes } from "./streams.ts";
import { oidcRoutes } from "../security/oidc-routes.ts";
import { tokenRoutes } from "../security/token-routes.ts";
import { topicRoutes } from "./topics.ts";
import { aclRoutes } from "../security/admin/acl-routes.ts";
import { decisionRoutes } from "../security/admin/decision-routes.ts";
import { userRoutes } from "../security/admin/user-routes.ts";
import { serviceRoutes } from "../services/service-routes.ts";
import { sqlRoutes } from "../services/sql-routes.ts";
import { traceRoutes } from "./trace.ts";
import { transactionRoutes } from "./transactions.ts";
import { transactionRunRoutes } from "./transactions-run.ts";

/** Topics, records, groups, settings, cluster, live views and the rest; registered at `/` and under `/v1`. */
export function apiRoutes(app: FastifyInstance, context: HttpContext, options: RouteOptions, gate: TailGate): void {
  clusterListRoutes(app, context, options);
  sessionRoutes(app, context);
  oidcRoutes(app, context);
  tokenRoutes(app, context);
  healthRoutes(app, context, options);
  serviceRoutes(app, options.services ?? (() => ({})));
  // Routes that need a connection to the cluster.
  void app.register((connected, _options, done) => {
    connected.addHook("onRequest", (request, _reply, next) => {
      if (!context.isClusterReady()) rejectIfNeverConnected(request.engine);
      next();
    });
    // Needs no metadata: it is how an operator brings back the quorum that this process waits for.
    processControlRoutes(connected, context);
    void connected.register((caughtUp, _caughtUpOptions, registered) => {
      if (context.hold !== undefined) caughtUp.addHook("onRequest", afterHold(context.hold));
      const waitForMetadata = afterCatchingUp();
      caughtUp.addHook("onRequest", (request, reply, next) =>
        context.isClusterReady() ? next() : waitForMetadata(request, reply, next),
      );
      clusterRoutes(caughtUp, context, options, gate);
      registered();
    });
    done();
  });
}

function clusterRoutes(app: FastifyInstance, context: HttpContext, options: RouteOptions, gate: TailGate): void {
  topicRoutes(app, context);
  deleteRecordsRoutes(app);
  acceptLossRoute(app);
  configRoutes(app, context);
  produceRoutes(app, context.limits);
  transactionRunRoutes(app, gate);
  transactionRoutes(app);
  recordRoutes(app, context, gate);
  oneRecordRoutes(app, gate);
  batchRoutes(app, gate);
  latestRoute(app, gate);
  assertionRoutes(app, gate);
  searchRoutes(app, context, gate);
  schemaCodecRoutes(app, context);
  schemaSubjectRoutes(app);
  traceRoutes(app, options, gate);
  void app.register((groups, _options, done) => {
    explainShareGroups(groups);
    groupRoutes(groups, context);
    groupMemberRoutes(groups, context, gate);
    done();
  });
  queueRoutes(app, context);
  queueJobRoutes(app, context, gate);
  streamsRoutes(app);
  connectorRoutes(app);
  sqlRoutes(app, options.services ?? (() => ({})));
  brokerRoutes(app);
  reassignmentRoutes(app, context);
  drainRoutes(app, context);
  historyRoutes(app);
  clusterLabelRoutes(app, context);
  actionRoutes(app);
  userRoutes(app, context, options.security);
  dependentRoutes(app, context, options.services ?? (() => ({})));
  aclRoutes(app, context);
  decisionRoutes(app, context, options.security?.local);
  labRoutes(app, context, options);
  faultRoutes(app, context, gate);
  clearRoutes(app, options);
  resetRoutes(app, options);
}

/** Serves the JSON index at /v1. */
export function v1Index(app: FastifyInstance): void {
  const permission = { checkedBy: "shows only the cluster id, the version and links" };
  app.get("", { config: { permission }, schema: { hide: true } }, (request, reply) =>
    reply.header("cache-control", "no-store").send(indexDocument(request.context)),
  );
}
