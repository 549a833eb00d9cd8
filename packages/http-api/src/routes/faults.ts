/** Fault rules: /faults. Changing them needs the same authority as killing a broker. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { Fault, FaultBody, FaultList, rejectRequest } from "@vitrine/api";
import { narrowerRoute, PROCESS_CONTROL } from "@vitrine/http-server";
import type { FaultRules } from "@vitrine/operations";
import type { FastifyRequest } from "fastify";
import Type from "typebox";
import { requireCapability } from "../access/attached.ts";
import { requireStartupToken } from "../access/startup-token.ts";
import { durationMs } from "../http/parse-date.ts";
import { DURATION, querySchema } from "../http/query.ts";
import type { HttpContext } from "../options.ts";
import { replies } from "./schemas.ts";

const WAIT_MS_MAX = 60_000;
const FaultParams = Type.Object({ id: Type.Integer({ minimum: 1 }) });
const WaitQuery = querySchema({
  hits: Type.Integer({ minimum: 1, description: "with wait: the number of hits to wait for; default 1" }),
  wait: Type.String({ ...DURATION, description: "how long to wait for the hits; at most 60s" }),
});

const ONE_RULE = narrowerRoute("to remove one rule, name it", "DELETE", "/faults/:id");

export const faultRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context, gate } = app;
  app.post("/faults", {
    schema: {
      tags: ["faults"],
      security: [{ token: [] }],
      operationId: "addFault",
      summary: "Add a rule that fails, delays or disconnects selected client requests",
      description: "Responds when every running broker applies the rule. An invalid rule gets the valid choices.",
      body: FaultBody,
      response: replies({ 201: Fault }, [400, 401, 403, 404, 409, 415, 422, 501]),
    },
    config: { permission: PROCESS_CONTROL, audit: "detailed", skipsMetadataReload: true },
    // A caller without the token learns that first.
    preParsing: async (request) => void rulesToChange(request, context),
    async handler(request, reply) {
      const rules = rulesToChange(request, context);
      const { body } = request;
      const fault = await rules.add(body);
      request.engine.noteAction("alter-fault-rules", [changeOf(fault, null, fault.description)]);
      return reply.code(201).header("location", `${context.pathPrefix}/v1/faults/${fault.id}`).send(fault);
    },
  });
  app.get("/faults", {
    schema: {
      tags: ["faults"],
      operationId: "listFaults",
      summary: "List the active and the recently ended fault rules, with their hits",
      response: replies({ 200: FaultList }, [501]),
    },
    config: { permission: PROCESS_CONTROL, describesCluster: true },
    handler: (request, reply) =>
      reply.header("cache-control", "no-store").send({ faults: rulesOf(request, context).list() }),
  });
  app.get("/faults/:id", {
    schema: {
      tags: ["faults"],
      operationId: "getFault",
      summary: "Read a fault rule, or wait for its hits",
      description: "With wait, it also responds when the rule ends or the time is up, so compare `hits`.",
      params: FaultParams,
      querystring: WaitQuery,
      response: replies({ 200: Fault }, [404, 422, 501, 503]),
    },
    config: { permission: PROCESS_CONTROL, describesCluster: true },
    async handler(request, reply) {
      const { hits = 1, wait = "0" } = request.query;
      const waitMs = Math.min(durationMs(wait) ?? 0, WAIT_MS_MAX);
      const rules = rulesOf(request, context);
      const fault = await gate.count(reply, () => rules.get(request.params.id, hits, waitMs, gate.signalOf(reply)));
      return reply.header("cache-control", "no-store").send(fault ?? rejectUnknown(request.params.id));
    },
  });
  app.delete("/faults/:id", {
    schema: {
      tags: ["faults"],
      security: [{ token: [] }],
      operationId: "removeFault",
      summary: "Remove a fault rule, and release the requests that it delays",
      params: FaultParams,
      response: replies({ 200: Fault }, [401, 403, 404, 501]),
    },
    config: { permission: PROCESS_CONTROL, deletesNoData: true, audit: "detailed", skipsMetadataReload: true },
    async handler(request) {
      const [fault] = await removeFaults(request, rulesToChange(request, context), request.params.id);
      return fault ?? rejectUnknown(request.params.id);
    },
  });
  app.delete("/faults", {
    schema: {
      tags: ["faults"],
      security: [{ token: [] }],
      operationId: "clearFaults",
      summary: "Remove all fault rules, and release the requests that they delay",
      response: replies({ 200: FaultList }, [401, 403, 501]),
    },
    config: {
      permission: PROCESS_CONTROL,
      deletesNoData: true,
      narrower: [ONE_RULE],
      audit: "detailed",
      skipsMetadataReload: true,
    },
    handler: async (request) => ({ faults: await removeFaults(request, rulesToChange(request, context)) }),
  });
};

/** Removes one rule or all. Only active rules get an audit log entry, because the others no longer had an effect. */
export async function removeFaults(
  request: FastifyRequest,
  rules: FaultRules,
  ...selection: Parameters<FaultRules["remove"]>
): Promise<Fault[]> {
  const removed = await rules.remove(...selection);
  const active = removed.filter(({ state }) => state === "removed");
  const changes = active.map((fault) => changeOf(fault, fault.description, null));
  if (changes.length > 0) request.engine.noteAction("alter-fault-rules", changes);
  return removed;
}

function changeOf({ id }: Fault, before: string | null, after: string | null) {
  return { of: "fault rule", name: String(id), field: "rule", before, after };
}

function rulesOf({ engine }: FastifyRequest, { faultRules }: HttpContext): FaultRules {
  requireCapability(engine.extensions.has("faults"), "faults cannot be injected");
  return (
    faultRules ??
    rejectRequest(
      "no-process-control",
      "this server does not manage the cluster; use the gateway of vitrine up (port 8080 by default)",
      { title: "Fault rules not available" },
    )
  );
}

function rulesToChange(request: FastifyRequest, context: HttpContext): FaultRules {
  const rules = rulesOf(request, context);
  requireStartupToken(request, context);
  return rules;
}

function rejectUnknown(id: number): never {
  rejectRequest(
    "unknown-fault-rule",
    `fault rule ${id} does not exist; it may have been removed, or cleared by a reset`,
    { hint: "GET /faults lists the rules" },
  );
}
