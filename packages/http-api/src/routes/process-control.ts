/**
 * Process actions: POST /brokers/{id}/{verb} and /controllers/{id}/{verb}. `?dry_run=1` returns the preflight report.
 * Requires the start-up token, or an administrator on a secured cluster.
 */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { PROCESS_CONTROL } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import { httpProblem, preflight, PROCESS_ACTIONS, ProcessReply, rejectRequest, throwProblem } from "@vitrine/api";
import type { PreflightNode, PreflightReport, PreflightTopic, ProcessRow, ProcessAction } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import Type from "typebox";
import type { Static } from "typebox";
import { afterCatchingUp } from "../access/catching-up.ts";
import { Admin, untilMetadata } from "@vitrine/kafka-client";
import { closest } from "@vitrine/core";
import type { ProcessControl, ProcessResult, ResizeCommand } from "@vitrine/operations";
import { requireStartupToken } from "../access/startup-token.ts";
import { checkIfMatch, IfMatchHeaders, tagOf } from "../http/if-match.ts";
import type { HttpContext } from "../options.ts";
import { DryRunQuery, replies } from "./schemas.ts";

const ActionParams = Type.Object({
  id: Type.Integer({ minimum: 0, maximum: 2_147_483_647 }),
  verb: Type.String({ description: PROCESS_ACTIONS.join(", ") }),
});
const Report = Type.Object(
  {},
  {
    additionalProperties: true,
    description: "preflight: severity, sentences, moves, below_min_isr, leaderless, quorum, confirm, etag",
  },
);

const METADATA_WAIT_MS = 5_000;

type ActionRequest = FastifyRequest<{ Params: Static<typeof ActionParams>; Querystring: Static<typeof DryRunQuery> }>;

/** The cluster defaults that the preflight uses for topics without an override. */
interface TopicDefaults {
  readonly uncleanLeaderElection: boolean;
}

export const processControlRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context } = app;
  app.post("/brokers", {
    schema: {
      tags: ["process control"],
      operationId: "addBroker",
      summary: "Start another broker, without replicas, in a cluster of vitrine up; ?dry_run=1 only returns its id",
      security: [{ token: [] }],
      querystring: DryRunQuery,
      response: replies({ 200: Type.Object({ id: Type.Integer() }) }, [401, 403, 409, 501, 503]),
    },
    config: {
      permission: PROCESS_CONTROL,
      runsAsNode: true,
      skipsBodyGuard: true,
      audit: "detailed",
      skipsMetadataReload: true,
    },
    async handler(request) {
      const { engine, query } = request;
      if (!engine.hasQuorum()) {
        const detail = "a broker cannot register without a controller quorum; restart the voters first";
        throwProblem(actionProblem({ ok: false, reason: "conflict", detail }, "add a broker"));
      }
      const id = await resize(request, context, { remove: null, dryRun: query.dry_run });
      // The caller's next request may plan replicas for it.
      const isActive = () => engine.broker(id)?.fenced === false;
      if (!query.dry_run) await untilMetadata(engine, isActive, performance.now() + METADATA_WAIT_MS);
      return { id };
    },
  });
  for (const kind of ["broker", "controller"] as const)
    app.post(`/${kind}s/:id/:verb`, {
      schema: {
        tags: ["process control"],
        operationId: `${kind}Verb`,
        summary: `Stop, kill, restart, freeze, unfreeze, isolate or rejoin a ${kind} process; ?dry_run=1 reports the effect`,
        security: [{ token: [] }],
        params: ActionParams,
        headers: IfMatchHeaders,
        querystring: DryRunQuery,
        response: replies({ 200: Type.Union([ProcessReply, Report]) }, [401, 403, 404, 409, 412, 422, 501, 503]),
      },
      config: {
        permission: PROCESS_CONTROL,
        runsAsNode: true,
        deletesNoData: true,
        audit: "detailed",
        skipsMetadataReload: true,
      },
      preHandler: afterCatchingUp(previewsOutage),
      handler: (request, reply) => runAction(context, kind, request, reply),
    });
};

/**
 * Without metadata the preflight would report that no partition is affected. Actions that bring a process back stay
 * available.
 */
function previewsOutage(request: FastifyRequest): boolean {
  const { query, params } = request as ActionRequest;
  return query.dry_run === true && !["restart", "unfreeze", "rejoin"].includes(params.verb);
}

async function runAction(
  context: HttpContext,
  kind: "broker" | "controller",
  request: ActionRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const { id } = request.params;
  const verb = actionOf(request.params.verb);
  const control = context.processControl ?? rejectWithoutControl();
  const row = control.rows().find((process) => process.kind === kind && process.id === id);
  if (row === undefined) throwProblem(unknownProcess(control, kind, id));
  if (request.query.dry_run === true || request.headers["if-match"] !== undefined) {
    const report = preflightOf(request.engine, control, { verb, node: id }, await topicDefaults(request.engine));
    const etag = harmTag(report);
    checkIfMatch(request, etag, `the partitions and controllers that depend on ${kind} ${id}`);
    if (request.query.dry_run === true) return reply.header("cache-control", "no-store").send({ ...report, etag });
  }
  // An unsupported action is reported without requiring the token.
  const unsupported = row.unsupported[verb];
  if (unsupported !== undefined)
    throwProblem(actionProblem({ ok: false, reason: "unsupported", detail: unsupported }, `${verb} ${kind} ${id}`));
  requireStartupToken(request, context);
  const result = await control.run({ verb, kind, id });
  if (!result.ok) throwProblem(actionProblem(result, `${verb} ${kind} ${id}`));
  request.engine.noteAction("control-process", [
    { of: kind, name: String(id), field: "process", before: row.state, after: result.reply.process.state },
  ]);
  return reply.header("cache-control", "no-store").send(result.reply);
}

/** Covers what an action would break. Leader moves break nothing, and happen all the time. */
function harmTag({ leaderless, below_min_isr: below, quorum }: PreflightReport): string {
  const names = (losses: typeof below) => losses.map(({ topic, partition }) => `${topic}-${partition}`).toSorted();
  return tagOf([names(leaderless), names(below), quorum.lost]);
}

/** Adds or removes a broker's process, and returns its id. */
export async function resize(request: FastifyRequest, context: HttpContext, command: ResizeCommand): Promise<number> {
  const control = context.processControl;
  if (control?.resize === undefined) rejectWithoutControl();
  requireStartupToken(request, context);
  const result = await control.resize(command);
  const isAdded = command.remove === null;
  if (!result.ok) throwProblem(actionProblem(result, isAdded ? "add a broker" : `remove broker ${command.remove}`));
  const change = { name: String(result.id), field: "process", before: null, after: isAdded ? "added" : "removed" };
  if (!command.dryRun) request.engine.noteAction("control-process", [{ of: "broker", ...change }]);
  return result.id;
}

function rejectWithoutControl(): never {
  return rejectRequest(
    "no-process-control",
    "this server does not manage the cluster's processes; use the gateway of vitrine up (port 8080 by default)",
  );
}

function actionOf(word: string): ProcessAction {
  const verb = PROCESS_ACTIONS.find((candidate) => candidate === word);
  if (verb !== undefined) return verb;
  const near = closest(word, PROCESS_ACTIONS);
  return rejectRequest(
    "unknown-verb",
    `unknown action ${JSON.stringify(word.slice(0, 40))}; the actions are ${PROCESS_ACTIONS.join(", ")}`,
    { hint: near && `did you mean ${near}?` },
  );
}

function unknownProcess(control: ProcessControl, kind: string, id: number) {
  const ids = control
    .rows()
    .filter((row) => row.kind === kind)
    .map((row) => row.id);
  return httpProblem(
    "unknown-process",
    `${kind} process ${id} does not exist; ${ids.length === 0 ? `this cluster has no dedicated ${kind} processes` : `the ids are ${ids.join(", ")}`}`,
  );
}

function actionProblem(result: ProcessResult & { ok: false }, action: string) {
  return httpProblem(`process-${result.reason}`, result.detail, {
    title: `Cannot ${action}`,
    sideEffects: result.reason === "failed" ? "possible" : "none",
  });
}

/** Predicts the action's effect from the current metadata and process rows. */
export function preflightOf(
  engine: Engine,
  control: ProcessControl,
  action: { verb: ProcessAction; node: number },
  defaults: TopicDefaults,
): PreflightReport {
  const rows = control.rows();
  const nodes = rows.map((row): PreflightNode => ({
    id: row.id,
    roles: row.roles,
    alive: isAlive(row),
    active: engine.broker(row.id)?.fenced === false,
  }));
  const topics = [...engine.topics()].map((topic): PreflightTopic => ({
    name: topic.name,
    minInsyncReplicas: topic.minInsyncReplicas,
    uncleanLeaderElection:
      (topic.config.get("unclean.leader.election.enable") ?? String(defaults.uncleanLeaderElection)) === "true",
    partitions: topic.partitions,
  }));
  const voters = rows.filter((row) => row.roles.includes("controller")).map((row) => row.id);
  return preflight({ ...action, topics, nodes, voters, controllerId: engine.controllerId() });
}

function isAlive(row: ProcessRow): boolean {
  return row.state === "running" || row.state === "starting";
}

/**
 * Reads the defaults from a broker. It falls back to Kafka's if none responds, because the preflight matters most when
 * brokers are failing.
 */
export async function topicDefaults(engine: Engine): Promise<TopicDefaults> {
  const settings = await new Admin(engine).brokerConfigs(["unclean.leader.election.enable"]);
  return { uncleanLeaderElection: settings.get("unclean.leader.election.enable")?.value === "true" };
}
