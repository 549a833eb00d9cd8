/** Registers all routes of this package: those served at both `/` and `/v1`, and those served at one path only. */
import type { FastifyInstance } from "fastify";
import { seededRandom } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { brokerSettings, Producer, TransactionalProducers } from "@vitrine/kafka-client";
import { CommittedTimes } from "@vitrine/operations";
import { lagGauges } from "../lag-metrics.ts";
import { clusterGauges } from "../metrics.ts";
import type { HttpApiOptions, HttpContext } from "../options.ts";
import { TopicMaker } from "../produce/auto-create.ts";
import { Reassignments } from "../reassignments/reassignments.ts";
import { TailGate } from "../tail-gate.ts";
import { actionRoutes } from "./actions.ts";
import { brokerRoutes } from "./brokers.ts";
import { refuseUnattached } from "../attached.ts";
import { afterCatchingUp } from "../catching-up.ts";
import { clusterListRoutes } from "./clusters.ts";
import { clusterLabelRoutes } from "./cluster-label.ts";
import { configRoutes } from "./config.ts";
import { MemberSessions } from "../groups/member-sessions.ts";
import { deleteRecordsRoutes } from "./delete-records.ts";
import { groupMemberRoutes } from "./group-members.ts";
import { groupRoutes } from "./groups.ts";
import { healthRoutes } from "./health.ts";
import { historyRoutes } from "./history.ts";
import { indexDocument } from "./index-document.ts";
import { labRoutes } from "./lab.ts";
import { processControlRoutes } from "./process-control.ts";
import type { TopicDefaults } from "./process-control.ts";
import { produceRoutes } from "./produce.ts";
import { reassignmentRoutes } from "./reassignments.ts";
import { oneRecordRoutes } from "./one-record.ts";
import { recordRoutes } from "./records.ts";
import { resetRoutes } from "./reset.ts";
import { schemaCodecRoutes } from "./schema-codec.ts";
import { searchRoutes } from "./search.ts";
import { sessionRoutes } from "./session.ts";
import { topicRoutes } from "./topics.ts";
import { serviceRoutes } from "../services/service-routes.ts";
import { traceRoutes } from "./trace.ts";
import { transactionRoutes } from "./transactions.ts";
import { transactionRunRoutes, type TransactionRunServices } from "./transactions-run.ts";

/** What the two sets of routes share, so that `/` and `/v1` meet in the same lanes and limits. */
export interface Services extends TransactionRunServices {
  readonly gate: TailGate;
  readonly times: CommittedTimes;
  readonly sessions: MemberSessions;
  readonly reassignments: Reassignments;
}

export function createServices(context: HttpContext): Services {
  // Sticky choices spread load; nothing secret hangs on them.
  const random = seededRandom(Math.floor(Math.random() * 0x1_0000_0000));
  const producer = new Producer({ engine: context.engine, queueBytesMax: context.limits.produceQueueBytes, random });
  const gate = new TailGate(context.limits.tailsMax, context.closing);
  clusterGauges(context, { produceQueueBytes: () => producer.queuedBytes, openTails: () => gate.open });
  const sessions = new MemberSessions(context, context.members);
  const times = new CommittedTimes(context.engine);
  lagGauges(context, times);
  return {
    producer,
    topics: new TopicMaker(context.engine),
    transactionalProducers: new TransactionalProducers(context.engine),
    gate,
    times,
    sessions,
    reassignments: new Reassignments(context.engine, context.closing),
  };
}

/** Topics, records, groups, settings, cluster, live views and the rest; registered at `/` and under `/v1`. */
export function apiRoutes(
  app: FastifyInstance,
  context: HttpContext,
  options: HttpApiOptions,
  services: Services,
): void {
  clusterListRoutes(app, context, options);
  sessionRoutes(app, context);
  healthRoutes(app, context, options);
  serviceRoutes(app, options.services ?? (() => ({})));
  // What needs the cluster.
  void app.register((asking, _options, done) => {
    asking.addHook("onRequest", (_request, _reply, next) => {
      refuseUnattached(context.engine);
      next();
    });
    // Needs no metadata: it is how an operator brings back the quorum that this process waits for.
    processControlRoutes(asking, context, () => topicDefaults(context.engine));
    void asking.register((informed, _informedOptions, registered) => {
      informed.addHook("onRequest", afterCatchingUp(context.engine));
      clusterRoutes(informed, context, options, services);
      registered();
    });
    done();
  });
}

function clusterRoutes(app: FastifyInstance, context: HttpContext, options: HttpApiOptions, services: Services): void {
  topicRoutes(app, context);
  deleteRecordsRoutes(app, context);
  configRoutes(app, context);
  produceRoutes(app, context, services);
  transactionRunRoutes(app, context, services);
  transactionRoutes(app, context);
  recordRoutes(app, context, services.gate);
  oneRecordRoutes(app, context, services.gate);
  searchRoutes(app, context, services.gate);
  schemaCodecRoutes(app, context);
  traceRoutes(app, context, options, services.gate);
  groupRoutes(app, context, services);
  groupMemberRoutes(app, context, services);
  brokerRoutes(app, context);
  reassignmentRoutes(app, context, services.reassignments);
  historyRoutes(app, context);
  clusterLabelRoutes(app, context);
  actionRoutes(app, context);
  labRoutes(app, context, options, () => topicDefaults(context.engine));
  resetRoutes(app, context, options);
}

/** The index for programs, also at /v1. */
export function v1Index(app: FastifyInstance, context: HttpContext): void {
  app.get("", { schema: { hide: true } }, (_request, reply) =>
    reply.header("cache-control", "no-store").send(indexDocument(context)),
  );
}

/** The cluster's defaults for topics, from a broker's own table; Kafka's when none answers, for the preflight is most wanted when brokers are dying. */
async function topicDefaults(engine: Engine): Promise<TopicDefaults> {
  const settings = await brokerSettings(engine, ["unclean.leader.election.enable"]);
  return { uncleanLeaderElection: settings.get("unclean.leader.election.enable") === "true" };
}
