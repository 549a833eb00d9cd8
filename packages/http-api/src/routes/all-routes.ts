/** Every route of the API, in the order of the OpenAPI document. A new resource's plugin is added here. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { aclRoutes } from "./security/acls.ts";
import { decisionRoutes } from "./security/decisions.ts";
import { dependentRoutes } from "./security/dependents.ts";
import { userRoutes } from "./security/users.ts";
import { oidcRoutes } from "./security/oidc.ts";
import { tokenRoutes } from "./security/tokens.ts";
import { serviceRoutes } from "./services.ts";
import { sqlRoutes } from "./sql.ts";
import { acceptLossRoutes } from "./accept-loss.ts";
import { actionRoutes } from "./actions.ts";
import { assertionRoutes } from "./assertions.ts";
import { backupRoutes } from "./backups.ts";
import { batchRoutes } from "./batches.ts";
import { brokerRoutes } from "./brokers.ts";
import { clearRoutes } from "./clear.ts";
import { clientFileRoutes } from "./client-file.ts";
import { clusterLabelRoutes } from "./cluster-label.ts";
import { clusterListRoutes } from "./clusters.ts";
import { compactRoutes } from "./compact.ts";
import { configRoutes } from "./config.ts";
import { connectorRoutes } from "./connectors.ts";
import { consoleRoutes } from "./console.ts";
import { deleteRecordsRoutes } from "./delete-records.ts";
import { apiDocumentRoutes, manualRoutes } from "./documents.ts";
import { drainRoutes } from "./drain.ts";
import { faultRoutes } from "./faults.ts";
import { groupMemberRoutes } from "./group-members.ts";
import { groupRoutes } from "./groups.ts";
import { healthRoutes } from "./health.ts";
import { historyRoutes } from "./history.ts";
import { keyRoutes } from "./keys.ts";
import { labRoutes } from "./lab.ts";
import { latestRoutes } from "./latest.ts";
import { oneRecordRoutes } from "./one-record.ts";
import { processControlRoutes } from "./process-control.ts";
import { produceRoutes } from "./produce.ts";
import { queueJobRoutes } from "./queue-jobs.ts";
import { queueRoutes } from "./queues.ts";
import { reassignmentRoutes } from "./reassignments.ts";
import { recordRoutes } from "./records.ts";
import { replicaLogRoutes } from "./replica-logs.ts";
import { replicaReportRoutes } from "./replica-reports.ts";
import { resendRoutes } from "./resend.ts";
import { resetRoutes } from "./reset.ts";
import { schemaCodecRoutes } from "./schema-codec.ts";
import { schemaSubjectRoutes } from "./schema-subjects.ts";
import { unversioned, whenConnected, whenReady } from "./scopes.ts";
import { searchRoutes } from "./search.ts";
import { sessionRoutes } from "./security/session.ts";
import { registerStaticFiles } from "./static-files.ts";
import { streamsRoutes } from "./streams.ts";
import { topicRoutes } from "./topics.ts";
import { traceRoutes } from "./trace.ts";
import { transactionRunRoutes } from "./transactions-run.ts";
import { transactionRoutes } from "./transactions.ts";

interface Options {
  /** The routes of the `live` option. */
  readonly liveRoutes: FastifyPluginAsyncTypebox | undefined;
}

export const allRoutes: FastifyPluginAsyncTypebox<Options> = async (app, { liveRoutes }) => {
  app.register(clusterListRoutes);
  app.register(sessionRoutes);
  app.register(oidcRoutes);
  app.register(tokenRoutes);
  app.register(healthRoutes);
  app.register(serviceRoutes);
  app.register(apiDocumentRoutes);
  // It needs no metadata, because it is how an operator brings back the quorum that this process waits for.
  app.register(whenConnected(processControlRoutes));
  app.register(
    whenReady(
      topicRoutes,
      deleteRecordsRoutes,
      compactRoutes,
      acceptLossRoutes,
      configRoutes,
      produceRoutes,
      transactionRunRoutes,
      transactionRoutes,
      recordRoutes,
      oneRecordRoutes,
      batchRoutes,
      replicaLogRoutes,
      latestRoutes,
      keyRoutes,
      assertionRoutes,
      searchRoutes,
      schemaCodecRoutes,
      schemaSubjectRoutes,
      traceRoutes,
      queueRoutes,
      queueJobRoutes,
      resendRoutes,
      streamsRoutes,
      connectorRoutes,
      sqlRoutes,
      brokerRoutes,
      reassignmentRoutes,
      drainRoutes,
      historyRoutes,
      clusterLabelRoutes,
      actionRoutes,
      userRoutes,
      dependentRoutes,
      aclRoutes,
      decisionRoutes,
      labRoutes,
      faultRoutes,
      clearRoutes,
      resetRoutes,
      groupRoutes,
      groupMemberRoutes,
    ),
  );
  if (liveRoutes !== undefined) app.register(liveRoutes);
  await registerStaticFiles(app);
  app.register(unversioned(backupRoutes, replicaReportRoutes, manualRoutes, clientFileRoutes, consoleRoutes));
};
