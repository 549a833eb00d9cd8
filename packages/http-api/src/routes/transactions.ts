/**
 * Transaction routes: list, describe and abort; list a partition's producers and abort its hanging transactions.
 * Running a transaction is in transactions-run.ts.
 */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import {
  AbortHangingReply,
  AbortTransactionReply,
  OPEN_TRANSACTION_STATES,
  PartitionProducerList,
  Transaction,
  TRANSACTION_STATES,
  TransactionList,
} from "@vitrine/api";
import Type from "typebox";
import { findTopic } from "@vitrine/kafka-client";
import {
  abortHanging,
  abortTransaction,
  describeTransactions,
  partitionProducers,
  transactionOf,
  withPositions,
} from "@vitrine/operations";
import { onCluster, onTopic, onTransaction } from "../access/permissions.ts";
import { checkIfMatch, IfMatchHeaders, tagOf } from "../http/if-match.ts";
import { querySchema } from "../http/query.ts";
import { CoordinatorListQuery, ListQuery, page, pageOf } from "./page.ts";
import { DryRunQuery, PartitionParams, replies } from "./schemas.ts";

const TransactionParams = Type.Object({
  transaction: Type.String({
    maxLength: 1_000,
    description: "the transactional id (transactional.id), percent-encoded if necessary",
  }),
});
const ProducerParams = Type.Object({
  ...PartitionParams.properties,
  producer: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER, description: "the producer id" }),
});
const ListTransactionsQuery = querySchema({
  ...CoordinatorListQuery.properties,
  prefix: Type.String({ maxLength: 1_000 }),
  state: Type.String({ enum: [...TRANSACTION_STATES], description: "filter by state" }),
  open: Type.Boolean({
    description: `only transactions that block read_committed consumers: ${OPEN_TRANSACTION_STATES.join(", ")}`,
  }),
  positions: Type.Boolean({
    description: "include `positions` for open transactions, as in GET /transactions/{transaction}",
  }),
});
const ListProducersQuery = querySchema({
  ...ListQuery.properties,
  open: Type.Boolean({ description: "only producers with an open transaction" }),
});

export const transactionRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.get("/transactions", {
    schema: {
      tags: ["transactions"],
      operationId: "listTransactions",
      summary: "List transactional ids with their last transaction",
      querystring: ListTransactionsQuery,
      response: replies({ 200: TransactionList }, [422, 503]),
    },
    config: {
      permission: { checkedBy: "includes only the transactional ids that the caller may DESCRIBE" },
      describesCluster: true,
    },
    async handler(request, reply) {
      const { admin } = request;
      const { prefix = "", state, open, positions } = request.query;
      const wanted = (name: string) =>
        (state === undefined || name === state) && (open !== true || OPEN_TRANSACTION_STATES.includes(name));
      const states = state === undefined && open !== true ? [] : TRANSACTION_STATES.filter(wanted);
      const matchesNone = states.length === 0 && (state !== undefined || open === true);
      const listed = matchesNone ? { transactions: [], unavailable: [] } : await admin.listTransactions({ states });
      const rows = listed.transactions.filter((row) => row.transactionalId.startsWith(prefix));
      const { data } = pageOf(rows, (row) => row.transactionalId, request.query);
      const described = await describeTransactions(admin, data);
      const full = positions === true ? await withPositions(admin, described) : described;
      const byId = new Map(full.map((row) => [row.transactional_id, row]));
      const all = rows.map((row) => byId.get(row.transactionalId) ?? { transactional_id: row.transactionalId });
      return page(request, reply, all, (row) => row.transactional_id, { unavailable: listed.unavailable });
    },
  });

  app.get("/transactions/:transaction", {
    schema: {
      tags: ["transactions"],
      operationId: "describeTransaction",
      summary: "Describe a transaction: state, producer, and per partition its first offset and the offsets it blocks",
      params: TransactionParams,
      response: replies({ 200: Transaction }, [404, 422, 503]),
    },
    config: { permission: onTransaction("DESCRIBE"), describesCluster: true },
    async handler(request, reply) {
      const { admin } = request;
      const found = await admin.describeTransaction(request.params.transaction).then(transactionOf);
      reply.header("cache-control", "no-store");
      return (await withPositions(admin, [found]))[0];
    },
  });

  app.post("/transactions/:transaction/abort", {
    schema: {
      tags: ["transactions"],
      operationId: "abortTransaction",
      summary: "Abort a transactional id's open transaction and fence its producer",
      description:
        "Initializes a new producer with the id, like Kafka's fenceProducers: an open transaction is aborted, and " +
        "the previous producer's requests are rejected. A transaction whose commit is already decided still commits.",
      params: TransactionParams,
      headers: IfMatchHeaders,
      querystring: DryRunQuery,
      response: replies({ 200: AbortTransactionReply }, [404, 409, 412, 422, 503]),
    },
    config: { permission: onTransaction("WRITE"), audit: "detailed", skipsMetadataReload: true },
    async handler(request) {
      const { engine, admin } = request;
      const { transaction: name } = request.params;
      const dryRun = request.query.dry_run === true;
      const found = await admin.describeTransaction(name);
      const etag = tagOf([found.producerId, found.producerEpoch, found.state, found.startTimeMs]);
      checkIfMatch(request, etag, `the state and producer of transaction ${name}`);
      const reply = await abortTransaction(admin, name, dryRun);
      const change = { of: "transaction", name, field: "state", before: reply.state, after: "aborted" };
      if (dryRun) return { ...reply, etag };
      engine.noteAction("abort-transaction", [change]);
      return reply;
    },
  });

  app.get("/topics/:topic/partitions/:partition/producers", {
    schema: {
      tags: ["transactions"],
      operationId: "listProducers",
      summary: "List a partition's active producers and their open transactions",
      params: PartitionParams,
      querystring: ListProducersQuery,
      response: replies({ 200: PartitionProducerList }, [404, 422, 503]),
    },
    config: { permission: onTopic("READ") },
    async handler(request, reply) {
      const { engine, admin } = request;
      const topic = await findTopic(engine, request.params.topic);
      const at = { topic, partition: request.params.partition };
      const { producers, omitted } = await partitionProducers(admin, at, request.query.open ? "open" : undefined);
      const keyOf = (row: { producer_id: number }) => String(row.producer_id).padStart(16, "0");
      // The owner of an open transaction may be hidden from the caller.
      const seesOwners = request.identity.permissions.allowsAll("DESCRIBE", "TRANSACTIONAL_ID");
      return page(
        request,
        reply,
        producers.map((row) => ({ ...row, hanging: row.hanging && seesOwners })),
        keyOf,
        { omitted },
      );
    },
  });

  app.post("/topics/:topic/partitions/:partition/producers/:producer/abort", {
    schema: {
      tags: ["transactions"],
      operationId: "abortHangingTransaction",
      summary: "Abort a hanging transaction, one that is open in a partition but unknown to every coordinator",
      description:
        "Writes the marker that the coordinator would have written. Returns 409 if a coordinator knows the " +
        "transaction; abort it by its transactional id instead.",
      params: ProducerParams,
      headers: IfMatchHeaders,
      querystring: DryRunQuery,
      response: replies({ 200: AbortHangingReply }, [404, 409, 412, 422, 503]),
    },
    config: {
      permission: [...onCluster("ALTER"), ...onTopic("READ")],
      // A transaction whose id is hidden from the caller would look like a hanging one.
      runsAsNode: true,
      audit: "detailed",
    },
    async handler(request) {
      const { engine, admin } = request;
      const { topic: name, partition, producer: producerId } = request.params;
      const topic = await findTopic(engine, name);
      const dryRun = request.query.dry_run === true;
      const abort = (isDryRun: boolean) => abortHanging(admin, { topic, partition }, { producerId, dryRun: isDryRun });
      if (dryRun || request.headers["if-match"] !== undefined) {
        const found = await abort(true);
        const etag = tagOf([topic.topicId, found.producer_epoch, found.first_offset]);
        checkIfMatch(request, etag, `the open writes of producer ${producerId}`);
        if (dryRun) return { ...found, etag };
      }
      const reply = await abort(false);
      const field = `transaction of producer ${producerId} in partition ${partition}`;
      const change = { of: "topic", name, field, before: "open", after: "aborted" };
      engine.noteAction("abort-transaction", [change]);
      return reply;
    },
  });
};
