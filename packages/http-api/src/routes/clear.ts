/** POST /clear: empties an ephemeral cluster's topics, and keeps everything that running clients depend on. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { withSideEffects } from "@vitrine/api";
import { ADMINISTRATOR_ONLY } from "@vitrine/http-server";
import { clearWithState } from "../services/clear-state.ts";
import { afterRecovery, rejectNotRestored, requireEphemeral } from "./reset.ts";
import { NO_CONTENT_SCHEMA, replies } from "./schemas.ts";

export const clearRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { apiOptions: options } = app;
  const { ephemeral, aroundReset } = options;
  app.post("/clear", {
    schema: {
      tags: ["cluster"],
      operationId: "clearCluster",
      summary: "Delete all records, SQL state and fault rules, and keep topics, groups and running clients",
      description:
        "Only on an ephemeral cluster's gateway. Brings back every broker, moves groups and queues to the end, and " +
        "writes the seed records again. `Vitrine-Warning` names what keeps state.",
      response: replies({ 204: NO_CONTENT_SCHEMA }, [403, 503]),
    },
    config: { permission: ADMINISTRATOR_ONLY, runsAsNode: true, skipsMetadataReload: true },
    async handler(request, reply) {
      requireEphemeral(ephemeral, "cleared");
      const clear = async () => {
        const cleared = clearWithState(request, options);
        const warning = await withSideEffects("possible", cleared);
        if (warning !== null) reply.header("vitrine-warning", warning);
      };
      const hasTopic = (name: string) => request.engine.topic(name) !== undefined;
      const run = () => aroundReset?.(clear, { hasTopic }) ?? clear().then(() => null);
      // A running producer would repeat a dropped write after the clear. A released one is cleared with the others.
      const detail = await afterRecovery(request, run, { dropsRequests: false });
      return detail === null ? reply.code(204).send() : rejectNotRestored(detail);
    },
  });
};
