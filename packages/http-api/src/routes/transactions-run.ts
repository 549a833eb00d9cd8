/** POST /transactions:run: atomically writes records to several topics and commits group offsets. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { recordTimeMs } from "@vitrine/kafka-client";
import type { FaultSubject } from "@vitrine/core";
import { chargeRequest, denialOf, type Identity } from "@vitrine/http-server";
import { RunTransactionBody, RunTransactionReply, throwProblem } from "@vitrine/api";
import { authorize, authorizeTopics } from "../access/permissions.ts";
import { recordsExpansion } from "../body/expansion.ts";
import { mediaType } from "../body/media-type.ts";
import { toUtf8 } from "../body/text-encoding.ts";
import { injectFault } from "../faults/route-faults.ts";
import type { MemberIdentity } from "../groups/member-identity.ts";
import { hostingBroker, forwardToBroker } from "../groups/member-forward.ts";
import type { MemberSessions } from "../groups/member-sessions.ts";
import { WriteQuery, writeOptions } from "../writing/produce/write-options.ts";
import { querySchema } from "../http/query.ts";
import { checkQuota } from "../access/quota.ts";
import type { ProducerPool } from "../writing/transactions/producer-pool.ts";
import { rejectIdempotencyKey, runTransaction } from "../writing/transactions/run-transaction.ts";
import {
  offsetsByGroup,
  parseTransactionBody,
  type TransactionBody,
} from "../writing/transactions/transaction-body.ts";
import { encodeByTopic } from "../schemas/write-with-schema.ts";
import { readWholeBody } from "./produce.ts";
import { bodies, replies } from "./schemas.ts";

const RunQuery = querySchema({ timeout: WriteQuery.properties.timeout });
/** A body up to this size is parsed for any caller, so that a denial can name the topic or group. */
const UNAUTHORIZED_BYTES_MAX = 64 * 1024;

export const transactionRunRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { gate } = app;
  // In router syntax, `::` is a literal colon.
  app.post("/transactions::run", {
    schema: {
      tags: ["transactions"],
      operationId: "runTransaction",
      summary: "Atomically produce records to several topics and commit group offsets",
      description:
        'The body is {"records":[{"topic":"orders","key":"7","value":{...}}],' +
        '"offsets":{"billing":{"orders":{"0":42}}}}: /records envelopes, each with a topic, and for each group the ' +
        'next offset to read. "members":{"billing":"m1"} commits the offsets of billing as its member m1, ' +
        'identified by its name in paths or by {"member_id":"...","generation":7}. If that member has left the ' +
        "group or lost the partitions, the response is 404 or 409 and nothing is committed. A group that is not in " +
        "`members` must have no members, or the response is 409. Consumers see the whole transaction or, if the " +
        "response is an error, none of it. Consumers with `isolation=uncommitted` see the records before the commit.",
      querystring: RunQuery,
      body: bodies({ "application/json": RunTransactionBody }),
      response: replies({ 200: RunTransactionReply }, [400, 403, 404, 409, 413, 422, 429, 502, 503, 504, 507]),
    },
    config: {
      permission: {
        checkedBy:
          "needs WRITE on each topic and on the transactional id prefix vitrine-http-USER:, and READ on each group and its topics",
      },
      audit: "none",
    },
    async handler(request, reply) {
      const { engine } = request;
      const { producer, topics, transactionalProducers: producers, sessions } = request.services;
      if (request.headers["idempotency-key"] !== undefined) rejectIdempotencyKey();
      checkQuota(engine, reply, "produce");
      const { timeoutMs } = writeOptions(request.query);
      const body = await readWholeBody(request, request.context.limits);
      const { charset } = mediaType(request.headers["content-type"]);
      if (body.length > UNAUTHORIZED_BYTES_MAX) authorizeTransactionalId(request.identity, producers);
      const text = toUtf8(body, charset);
      await chargeRequest(request.raw, recordsExpansion([text], { copies: 0, advice: "split the transaction" }));
      const transaction = parseTransactionBody(text, recordTimeMs());
      authorizeTransaction(request.identity, producers, transaction);
      // The hook that applies fault rules to the other routes cannot know the topics in this body.
      const { faults } = request.context;
      if (faults?.ruleCount && !(await injectFault(faults, reply, faultSubjectOf(transaction)))) return reply;
      // Only the process that hosts a member knows its generation. If the members are on different brokers, the target
      // rejects those that it does not host.
      const names = [...transaction.members.values()].filter((member) => typeof member === "string");
      const broker = names.map((name) => hostingBroker(engine, name, request)).find((holder) => holder !== null);
      if (broker)
        return gate.count(reply, () => forwardToBroker(request, reply, { broker, signal: gate.signalOf(reply), body }));
      const services = { engine, producer, topics, producers, caller: request };
      const records = await encodeByTopic(request.context, transaction.records);
      const ranges = await runTransaction(
        services,
        { ...transaction, records },
        {
          members: await identitiesOf(sessions, transaction),
          timeoutMs,
          writerName: request.writerName,
          isWanted: () => !request.raw.socket.destroyed,
        },
      );
      return { committed: true, records: ranges, offsets: offsetsByGroup(transaction.offsets) };
    },
  });
};

function faultSubjectOf({ records }: TransactionBody): FaultSubject {
  const topics = Array.from(new Set(records.map(({ topic }) => topic)), (name) => ({ name, partitions: null }));
  return { request: "Produce", via: "http", topics };
}

/** The brokers check the same, but only after other parts of the transaction were written. */
function authorizeTransaction(
  identity: Identity,
  producers: ProducerPool,
  { records, offsets }: TransactionBody,
): void {
  authorizeTopics(identity, "WRITE", new Set(records.map(({ topic }) => topic)));
  authorize(identity, "READ", "GROUP", new Set(offsets.map(({ group }) => group)));
  authorizeTopics(identity, "READ", new Set(offsets.map(({ topic }) => topic)));
  authorizeTransactionalId(identity, producers);
}

function authorizeTransactionalId(identity: Identity, producers: ProducerPool): void {
  const problem = denialOf(identity, "WRITE", "TRANSACTIONAL_ID", producers.transactionalId(0));
  if (problem !== null)
    throwProblem({
      ...problem,
      hint: `this route needs WRITE on the transactional ids with the prefix ${producers.idPrefix}`,
    });
}

/** Fails if a member has left its group or does not own the partitions. */
async function identitiesOf(
  sessions: MemberSessions,
  { offsets, members }: TransactionBody,
): Promise<ReadonlyMap<string, MemberIdentity>> {
  const identities = new Map<string, MemberIdentity>();
  for (const [group, member] of members) {
    if (typeof member === "string") {
      const session = await sessions.find(group, member);
      const partitions = offsets.filter((offset) => offset.group === group);
      identities.set(group, await session.identityFor(partitions));
    } else identities.set(group, member);
  }
  return identities;
}
