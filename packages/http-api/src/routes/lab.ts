/**
 * Lab routes. GET /lab lists the scenarios, POST /lab/{scenario} runs one and streams its progress, and DELETE /lab
 * stops it. Disconnecting also stops it. The cluster is always restored afterwards.
 */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import {
  httpProblem,
  LAB_SCENARIO_NAMES,
  LAB_SCENARIOS,
  type LabDryRun,
  type LabReply,
  labScenario,
  type LabScenarioName,
  rejectRequest,
  throwProblem,
} from "@vitrine/api";
import { PROCESS_CONTROL } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import Type from "typebox";
import type { Static } from "typebox";
import { closest } from "@vitrine/core";
import type { Lab } from "@vitrine/operations";
import { onCluster } from "../access/permissions.ts";
import { requireStartupToken } from "../access/startup-token.ts";
import { OnDemand } from "../on-demand.ts";
import type { HttpContext, RequestContext } from "../options.ts";
import { checkIfMatch, IfMatchHeaders, tagOf } from "../http/if-match.ts";
import { querySchema } from "../http/query.ts";
import { errorLine, StreamReply } from "../http/stream-reply.ts";
import { preflightOf, topicDefaults } from "./process-control.ts";
import { ByMediaType, NO_CONTENT_SCHEMA, replies } from "./schemas.ts";

const LabParams = Type.Object({ scenario: Type.String({ description: LAB_SCENARIO_NAMES.join(", ") }) });
const LabQuery = querySchema({
  dry_run: Type.Boolean({ description: "report the planned actions and the affected topics without running" }),
  disturb: Type.Boolean({ description: "run even if other topics are being written to" }),
  keep: Type.Boolean({ description: "keep the scenario's topics and groups for inspection" }),
});
type LabRequest = FastifyRequest<{ Params: Static<typeof LabParams>; Querystring: Static<typeof LabQuery> }>;

const Scenarios = Type.Object(
  {},
  { additionalProperties: true, description: "the scenarios with their expected results, and the one that is running" },
);
const Outlook = Type.Object(
  {},
  {
    additionalProperties: true,
    description: "dry run result: what prevents the run, the broker actions, other topics under load, and `etag`",
  },
);
const LINES = new ByMediaType({ "application/x-ndjson": Type.String(), "application/json": Outlook });

export const labRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context, apiOptions: options } = app;
  const { topicRates } = options;
  const loadLab = new OnDemand(async () => (await options.lab?.()) ?? throwProblem(noLab())).load;

  app.get("/lab", {
    schema: {
      tags: ["lab"],
      operationId: "listScenarios",
      summary: "List the failure scenarios",
      response: replies({ 200: Scenarios }, [501]),
    },
    config: { permission: onCluster("DESCRIBE"), describesCluster: true },
    async handler(_request, reply) {
      const response: LabReply = { scenarios: LAB_SCENARIOS, running: (await loadLab()).running };
      return reply.header("cache-control", "no-store").send(response);
    },
  });

  app.post("/lab/:scenario", {
    schema: {
      tags: ["lab"],
      operationId: "playScenario",
      summary: "Run a scenario and stream its progress; ?dry_run=1 reports what it would do",
      description:
        "Each line has a `lab` field: begins, step, counts or ends. Disconnecting stops the scenario. The cluster " +
        "is always restored afterwards.",
      security: [{ token: [] }],
      params: LabParams,
      querystring: LabQuery,
      headers: IfMatchHeaders,
      response: replies({ 200: LINES }, [401, 404, 409, 412, 422, 501]),
    },
    config: {
      permission: PROCESS_CONTROL,
      runsAsNode: true,
      deletesNoData: true,
      audit: "detailed",
      skipsMetadataReload: true,
    },
    async handler(request, reply) {
      const name = scenarioOf(request.params.scenario);
      const lab = await loadLab();
      const outlook = await outlookOf(request.context, lab, name, topicRates?.() ?? new Map());
      if (request.query.dry_run === true) return reply.header("cache-control", "no-store").send(outlook);
      requireStartupToken(request, context);
      // Checked again, because another scenario may have started during the await.
      const { hindrance } = lab.preview(name, request.engine);
      if (hindrance !== null) throwProblem(cannot(name, hindrance));
      checkIfMatch(request, outlook.etag, "the scenario's effects");
      if (outlook.under_load.length > 0 && request.query.disturb !== true) throwProblem(wouldDisturb(outlook));
      request.engine.noteAction("control-process", [
        { of: "lab", name, field: "scenario", before: null, after: "started" },
      ]);
      return runScenario(context, lab, name, request, reply);
    },
  });

  app.delete("/lab", {
    schema: {
      tags: ["lab"],
      operationId: "stopScenario",
      summary: "Stop the running scenario; its stream reports when the cluster has recovered",
      security: [{ token: [] }],
      response: replies({ 204: NO_CONTENT_SCHEMA }, [401, 501]),
    },
    config: { permission: PROCESS_CONTROL, deletesNoData: true, skipsMetadataReload: true },
    async handler(request, reply) {
      requireStartupToken(request, context);
      (await loadLab()).stop();
      return reply.code(204).send();
    },
  });
};

async function runScenario(
  context: HttpContext,
  lab: Lab,
  name: LabScenarioName,
  request: LabRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const out = new StreamReply(request, reply, "application/x-ndjson");
  out.endIfRevoked(errorLine);
  // A run's output is small, so backpressure is ignored.
  await lab.run(name, {
    // A scenario's own topics and groups stay out of the audit log.
    engine: request.services.engine,
    emit: (line) => void out.write(`${JSON.stringify(line)}\n`),
    onProcessChange: (broker, before, after) =>
      request.engine.noteAction("control-process", [
        { of: "broker", name: String(broker), field: "process", before, after },
      ]),
    gone: out.gone,
    closing: context.closing,
    keepsTopics: request.query.keep === true,
  });
  out.end();
  return reply;
}

async function outlookOf(
  context: RequestContext,
  lab: Lab,
  scenario: LabScenarioName,
  rates: ReadonlyMap<string, number>,
): Promise<LabDryRun> {
  const { acts, hindrance } = lab.preview(scenario, context.engine);
  const control = context.processControl;
  const defaults = acts.length === 0 ? null : await topicDefaults(context.engine);
  const effects = {
    acts: acts.flatMap(({ verb, node }) => {
      if (control === null || defaults === null) return [];
      const { severity, verdict } = preflightOf(context.engine, control, { verb, node }, defaults);
      return [{ verb, broker: node, severity, verdict }];
    }),
    under_load: labScenario(scenario).disturbs
      ? [...rates]
          .filter(([topic]) => !lab.topics.has(topic) && context.engine.visibility?.canSee("topic", topic) !== false)
          .map(([topic, perSecond]) => ({ topic, records_per_second: Math.round(perSecond) }))
      : [],
  };
  // Without the rates, which change every second.
  const etag = tagOf([effects.acts, effects.under_load.map(({ topic }) => topic).toSorted()]);
  return { scenario, hindrance, ...effects, etag };
}

function scenarioOf(word: string): LabScenarioName {
  const name = LAB_SCENARIO_NAMES.find((candidate) => candidate === word);
  if (name !== undefined) return name;
  const near = closest(word, LAB_SCENARIO_NAMES);
  return rejectRequest(
    "unknown-scenario",
    `unknown scenario ${JSON.stringify(word.slice(0, 40))}; the scenarios are ${LAB_SCENARIO_NAMES.join(", ")}`,
    { hint: near && `did you mean ${near}?` },
  );
}

function noLab() {
  return httpProblem(
    "no-lab",
    "the lab runs on the gateway of a cluster started with vitrine up (port 8080 by default)",
  );
}

function cannot(name: LabScenarioName, hindrance: string) {
  return httpProblem("lab-hindered", hindrance, { title: `${name} cannot run now` });
}

function wouldDisturb({ scenario, under_load: topics, acts }: LabDryRun) {
  const named = topics.slice(0, 5).map(({ topic, records_per_second: rate }) => `${topic} (${rate} records/s)`);
  const more = topics.length > 5 ? ` and ${topics.length - 5} more` : "";
  const what = acts.map(({ verdict }) => verdict).join(" ");
  return httpProblem(
    "lab-would-disturb",
    `${named.join(", ")}${more} ${topics.length === 1 ? "is" : "are"} being written to. ${what === "" ? "Writes to one broker would be rejected briefly." : what}`,
    { title: `${scenario} would disrupt other topics`, hint: "add ?disturb=1 to run it anyway" },
  );
}
