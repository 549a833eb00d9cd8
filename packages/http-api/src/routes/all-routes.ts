/** Every route of the API, in the order of the OpenAPI document. A new resource's plugin is added here. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { takeTurn } from "../http/take-turn.ts";
import { unversioned, whenConnected, whenReady } from "./scopes.ts";

interface Options {
  /** The routes of the `live` option. */
  readonly liveRoutes: (() => Promise<FastifyPluginAsyncTypebox>) | undefined;
}

/**
 * Loads and registers a plugin in an event loop turn of its own. Loading all at once would block the process for so
 * long that, on a busy machine, it could miss the controller's responses and report that the quorum is lost.
 */
function inTurn(load: () => Promise<FastifyPluginAsyncTypebox>): FastifyPluginAsyncTypebox {
  return async (app) => {
    await takeTurn();
    app.register(await load());
  };
}

export const allRoutes: FastifyPluginAsyncTypebox<Options> = async (app, { liveRoutes }) => {
  app.register(inTurn(async () => (await import("./clusters.ts")).clusterListRoutes));
  app.register(inTurn(async () => (await import("./security/session.ts")).sessionRoutes));
  app.register(inTurn(async () => (await import("./security/oidc.ts")).oidcRoutes));
  app.register(inTurn(async () => (await import("./security/tokens.ts")).tokenRoutes));
  app.register(inTurn(async () => (await import("./health.ts")).healthRoutes));
  app.register(inTurn(async () => (await import("./services.ts")).serviceRoutes));
  app.register(inTurn(async () => (await import("./documents.ts")).apiDocumentRoutes));
  // It needs no metadata, because it is how an operator brings back the quorum that this process waits for.
  app.register(whenConnected(inTurn(async () => (await import("./process-control.ts")).processControlRoutes)));
  app.register(
    whenReady(
      inTurn(async () => (await import("./topics.ts")).topicRoutes),
      inTurn(async () => (await import("./delete-records.ts")).deleteRecordsRoutes),
      inTurn(async () => (await import("./compact.ts")).compactRoutes),
      inTurn(async () => (await import("./accept-loss.ts")).acceptLossRoutes),
      inTurn(async () => (await import("./config.ts")).configRoutes),
      inTurn(async () => (await import("./produce.ts")).produceRoutes),
      inTurn(async () => (await import("./transactions-run.ts")).transactionRunRoutes),
      inTurn(async () => (await import("./transactions.ts")).transactionRoutes),
      inTurn(async () => (await import("./records.ts")).recordRoutes),
      inTurn(async () => (await import("./one-record.ts")).oneRecordRoutes),
      inTurn(async () => (await import("./batches.ts")).batchRoutes),
      inTurn(async () => (await import("./replica-logs.ts")).replicaLogRoutes),
      inTurn(async () => (await import("./latest.ts")).latestRoutes),
      inTurn(async () => (await import("./keys.ts")).keyRoutes),
      inTurn(async () => (await import("./assertions.ts")).assertionRoutes),
      inTurn(async () => (await import("./search.ts")).searchRoutes),
      inTurn(async () => (await import("./schema-codec.ts")).schemaCodecRoutes),
      inTurn(async () => (await import("./schema-subjects.ts")).schemaSubjectRoutes),
      inTurn(async () => (await import("./trace.ts")).traceRoutes),
      inTurn(async () => (await import("./queues.ts")).queueRoutes),
      inTurn(async () => (await import("./queue-jobs.ts")).queueJobRoutes),
      inTurn(async () => (await import("./resend.ts")).resendRoutes),
      inTurn(async () => (await import("./streams.ts")).streamsRoutes),
      inTurn(async () => (await import("./connectors.ts")).connectorRoutes),
      inTurn(async () => (await import("./sql.ts")).sqlRoutes),
      inTurn(async () => (await import("./brokers.ts")).brokerRoutes),
      inTurn(async () => (await import("./reassignments.ts")).reassignmentRoutes),
      inTurn(async () => (await import("./drain.ts")).drainRoutes),
      inTurn(async () => (await import("./history.ts")).historyRoutes),
      inTurn(async () => (await import("./cluster-label.ts")).clusterLabelRoutes),
      inTurn(async () => (await import("./actions.ts")).actionRoutes),
      inTurn(async () => (await import("./security/users.ts")).userRoutes),
      inTurn(async () => (await import("./security/dependents.ts")).dependentRoutes),
      inTurn(async () => (await import("./security/acls.ts")).aclRoutes),
      inTurn(async () => (await import("./security/decisions.ts")).decisionRoutes),
      inTurn(async () => (await import("./lab.ts")).labRoutes),
      inTurn(async () => (await import("./faults.ts")).faultRoutes),
      inTurn(async () => (await import("./clear.ts")).clearRoutes),
      inTurn(async () => (await import("./reset.ts")).resetRoutes),
      inTurn(async () => (await import("./groups.ts")).groupRoutes),
      inTurn(async () => (await import("./group-members.ts")).groupMemberRoutes),
    ),
  );
  if (liveRoutes !== undefined) app.register(inTurn(liveRoutes));
  await takeTurn();
  await (await import("./static-files.ts")).registerStaticFiles(app);
  app.register(
    unversioned(
      inTurn(async () => (await import("./backups.ts")).backupRoutes),
      inTurn(async () => (await import("./replica-reports.ts")).replicaReportRoutes),
      inTurn(async () => (await import("./documents.ts")).manualRoutes),
      inTurn(async () => (await import("./client-file.ts")).clientFileRoutes),
      inTurn(async () => (await import("./console.ts")).consoleRoutes),
    ),
  );
};
