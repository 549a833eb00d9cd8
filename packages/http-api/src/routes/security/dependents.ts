/** Lists and transfers the queues and queries that run with a user's permissions (US7, US8). */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { expectedProblem, rejectRequest, TransferBody, UserDependents, withSideEffects } from "@vitrine/api";
import { errorMessageOf, isBlocked, type Principal } from "@vitrine/core";
import { actorOf, ADMINISTRATOR_ONLY } from "@vitrine/http-server";
import type { FastifyRequest } from "fastify";
import { checkIfMatch, IfMatchHeaders, tagOf } from "../../http/if-match.ts";
import { missingDeadLetterAccess } from "../../queues/dead-letter-error.ts";
import { replies } from "../schemas.ts";
import { ownedQueries } from "./owned-queries.ts";
import { UserParams } from "./users.ts";

export const dependentRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context } = app;
  const addresses = app.context.serviceAddresses;
  const store = context.security?.users;
  /** An unavailable SQL service must not prevent the rest. */
  const dependentsOf = async (request: FastifyRequest, user: string): Promise<UserDependents> => {
    const queues = store?.queuesOf(user) ?? [];
    try {
      return { queues, queries: await ownedQueries(request, addresses(), { user }), warnings: [] };
    } catch (error) {
      const reason = expectedProblem(error)?.detail ?? errorMessageOf(error);
      return { queues, queries: [], warnings: [`SQL queries were not checked: ${reason}`] };
    }
  };
  app.get("/users/:name/dependents", {
    schema: {
      tags: ["security"],
      params: UserParams,
      operationId: "listUserDependents",
      summary: "List the queues and SQL queries that stop if a user is disabled or deleted",
      response: replies({ 200: UserDependents }, [503]),
    },
    config: {
      permission: ADMINISTRATOR_ONLY,
      // An administrator need not be allowed to describe the queues and topics.
      runsAsNode: true,
      describesCluster: true,
    },
    async handler(request, reply) {
      const dependents = await dependentsOf(request, request.params.name);
      return reply.headers({ "cache-control": "no-store", etag: dependentsTag(dependents) }).send(dependents);
    },
  });
  app.post("/users/:name/transfer", {
    schema: {
      tags: ["security"],
      params: UserParams,
      operationId: "transferUserDependents",
      summary: "Transfer a user's queues and SQL queries to another user, also after its deletion",
      description: "Nothing is transferred if the new owner lacks a permission. Returns what was transferred.",
      headers: IfMatchHeaders,
      body: TransferBody,
      response: replies({ 200: UserDependents }, [400, 412, 415, 422, 501, 503]),
    },
    config: {
      permission: ADMINISTRATOR_ONLY,
      // An administrator need not be allowed to describe the queues and topics.
      runsAsNode: true,
    },
    async handler(request) {
      const { name: user } = request.params;
      const actor = actorOf(request);
      const { to } = request.body;
      if (to === user) rejectOwner(`${to} is the current owner; name another user`);
      if (isBlocked(store?.stateOf(to))) rejectOwner(`${to} is disabled or deleted; name another user`);
      // Only the caller's own groups are known.
      const sso = request.identity.principal.name === to ? request.identity.principal.sso : undefined;
      const owner: Principal = { type: "User", name: to, ...(sso && { sso }) };
      const found = await dependentsOf(request, user);
      checkIfMatch(request, dependentsTag(found), `the queues and queries of ${user}`);
      for (const queue of found.queues) await checkQueue(request, queue, owner);
      // The SQL service checks all queries before it transfers one, so it goes first.
      const queries = found.queries.length > 0 ? await ownedQueries(request, addresses(), { user, to }) : [];
      if (store !== undefined && found.queues.length > 0) {
        await withSideEffects("possible", store.transferQueues(user, owner, actor));
        await request.admin.awaitPropagation();
      }
      return { ...found, queries };
    },
  });
};

function dependentsTag({ queues, queries }: UserDependents): string {
  return tagOf([queues.toSorted(), queries.toSorted()]);
}

async function checkQueue({ context, services }: FastifyRequest, queue: string, owner: Principal): Promise<void> {
  const { topics } = await services.queues.describe(queue).catch((error: unknown) => {
    // A group can have settings before it exists as a share group.
    if (![404, 409].includes(expectedProblem(error)?.status ?? 0)) throw error;
    return { topics: [] };
  });
  const missing = missingDeadLetterAccess(context.security, { queue, topics }, owner);
  if (missing !== null)
    rejectOwner(
      `${owner.name} lacks ${missing}, which queue ${queue} needs; grant it first with an ACL or a stored role`,
    );
}

function rejectOwner(detail: string): never {
  return rejectRequest("invalid-owner", detail);
}
