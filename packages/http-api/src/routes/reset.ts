/** POST /reset: returns an ephemeral cluster to its initial state in milliseconds, without a restart. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { rejectRequest, withSideEffects } from "@vitrine/api";
import { ADMINISTRATOR_ONLY } from "@vitrine/http-server";
import type { FastifyRequest } from "fastify";
import { resetCluster, restoreProcesses } from "@vitrine/operations";
import { liveMembersWarning } from "../groups/live-members-warning.ts";
import { removeFaults } from "./faults.ts";
import { NO_CONTENT_SCHEMA, replies } from "./schemas.ts";

const RECOVER_WITHIN_MS = 90_000;
const ATTEMPTS_MAX = 3;

export const resetRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { apiOptions: options } = app;
  const { ephemeral, aroundReset } = options;
  app.post("/reset", {
    schema: {
      tags: ["cluster"],
      operationId: "resetCluster",
      summary: "Delete all topics, records, groups, settings, quotas, user accounts, ACLs and fault rules",
      description:
        "Only for ephemeral clusters (`vitrine up --ephemeral`), on the gateway. State declared with " +
        "`--topic` or `--init` is restored. Topics created meanwhile " +
        "may survive. A recreated topic has a new id. Producers keep working, including transactional ones. " +
        "Stopped, frozen and isolated brokers are brought back first. " +
        "On a secured cluster, the caller and the super users keep their passwords and ACLs.",
      response: replies({ 204: NO_CONTENT_SCHEMA }, [403, 503]),
    },
    config: { permission: ADMINISTRATOR_ONLY, runsAsNode: true },
    async handler(request, reply) {
      requireEphemeral(ephemeral, "reset");
      const local = options.security?.local;
      const keepsUser = (name: string) =>
        name === request.principal.name || local!.authorizer.isSuperUser({ type: "User", name });
      const reset = async () => {
        const warning = await liveMembersWarning(request.admin);
        if (warning !== null) reply.header("vitrine-warning", warning);
        await withSideEffects("possible", resetCluster(request.admin, local?.isEnabled ? keepsUser : null));
      };
      const detail = await afterRecovery(request, () => aroundReset?.(reset) ?? reset().then(() => null));
      if (detail !== null) rejectNotRestored(detail);
      return reply.code(204).send();
    },
  });
};

/** Ends all injected failures, and then runs the reset, which resolves with null or the reason of its failure (FO5). */
export async function afterRecovery(
  request: FastifyRequest,
  reset: () => Promise<string | null>,
  removal = { dropsRequests: true },
): Promise<string | null> {
  const { faultRules, processControl } = request.context;
  if (faultRules === null || processControl === null) return reset();
  const deadlineMs = performance.now() + RECOVER_WITHIN_MS;
  for (let attempt = 1; ; attempt++) {
    // The rules go first, so that a delayed write cannot reach a recreated topic, and no rule fails the seed records.
    await Promise.all([
      removeFaults(request, faultRules, undefined, removal),
      withSideEffects("possible", restoreProcesses(request.engine, processControl, deadlineMs)),
    ]);
    // The removal did not wait for the brokers that were fenced.
    await faultRules.distribute();
    // The controller may notice a failure only after it has ended, and fence a broker or resign during the reset.
    const result = reset();
    const hasFailed = (await result.catch(String)) !== null;
    if (!hasFailed || attempt === ATTEMPTS_MAX || performance.now() > deadlineMs) return result;
  }
}

export function requireEphemeral(ephemeral: boolean | undefined, action: "reset" | "cleared"): void {
  if (ephemeral !== true)
    rejectRequest(
      "not-ephemeral",
      `only a cluster started with --ephemeral can be ${action}, and only on its gateway; delete topics ` +
        "individually with DELETE /topics/NAME",
    );
}

export function rejectNotRestored(detail: string): never {
  rejectRequest("init-failed", detail, { sideEffects: "applied" });
}
