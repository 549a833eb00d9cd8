/** Inspects and aborts the transactions of other producers (KIP-664). */
import { errorFromCode, type NodeId, partitionKey, type TopicPartition } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  type DescribeProducersResponseProducerState,
  type DescribeTransactionsResponseTransactionState,
  missingProducersOf,
  newDescribeProducersRequest,
  newDescribeTransactionsRequest,
  newFindCoordinatorRequest,
  newInitProducerIdRequest,
  newListTransactionsRequest,
  newWriteTxnMarkersRequest,
  type ProducerFilter,
  withProducerFilter,
  type WriteTxnMarkersResponse,
} from "@vitrine/protocol/types";
import { Attempts } from "../requests/attempts.ts";
import { fail, failureOf, unserved } from "../failure.ts";
import { transactionCall } from "../requests/coordinator-call.ts";
import { byTopic } from "../groups/fetch-offsets.ts";
import { describeAtCoordinators, LIST_MS, listAtCoordinators } from "./coordinators.ts";
import { leaderCall, leaderOf } from "../requests/leader-call.ts";

const TRANSACTION_KEY_TYPE = 1;
/** A broker waits up to a second for a coordinator before it responds to FindCoordinator. */
const FIND_MS = 1_500;

export interface ListedTransaction {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly state: string;
  readonly coordinator: NodeId;
}

export interface TransactionDescription extends ListedTransaction {
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** Null before the first transaction. */
  readonly startTimeMs: number | null;
  /** Partitions by topic. */
  readonly partitions: Record<string, number[]>;
}

export interface TransactionFilters {
  readonly states?: readonly string[];
  readonly producerIds?: readonly number[];
  /** Only transactions that have been open for longer. */
  readonly openMs?: number;
}

export type ProducerState = DescribeProducersResponseProducerState;

export async function listTransactions(engine: Engine, filters: TransactionFilters, timeoutMs = LIST_MS) {
  const request = newListTransactionsRequest({
    stateFilters: filters.states ?? [],
    producerIdFilters: filters.producerIds ?? [],
    ...(filters.openMs !== undefined && { durationFilter: filters.openMs }),
  });
  const { entries, unavailable } = await listAtCoordinators(engine, "__transaction_state", async (node) => {
    const result = await engine.call(ApiKey.ListTransactions, request, { to: { node }, timeoutMs });
    if (!result.ok || result.body.errorCode !== 0) return null;
    return result.body.transactionStates.map(
      ({ transactionalId, producerId, transactionState: state }): ListedTransaction => ({
        transactionalId,
        producerId,
        state,
        coordinator: node,
      }),
    );
  });
  return { transactions: entries, unavailable };
}

export function describeTransactions(engine: Engine, listed: readonly ListedTransaction[]) {
  return describeAtCoordinators(listed, async (node, batch) => {
    const request = newDescribeTransactionsRequest({ transactionalIds: batch.map((row) => row.transactionalId) });
    const result = await engine.call(ApiKey.DescribeTransactions, request, { to: { node }, timeoutMs: LIST_MS });
    const rows = result.ok ? result.body.transactionStates : [];
    return rows.filter(({ errorCode }) => errorCode === 0).map((row) => descriptionOf(row, node));
  });
}

export async function describeTransaction(engine: Engine, transactionalId: string): Promise<TransactionDescription> {
  const { body, coordinator } = await transactionCall(engine, transactionalId, {
    apiKey: ApiKey.DescribeTransactions,
    body: newDescribeTransactionsRequest({ transactionalIds: [transactionalId] }),
    errorOf: ({ transactionStates }) => transactionStates[0]?.errorCode ?? -1,
  });
  const row = body.transactionStates[0]!;
  const error = errorFromCode(row.errorCode);
  if (error.name === "NONE") return descriptionOf(row, coordinator);
  const message =
    error.name === "TRANSACTIONAL_ID_NOT_FOUND"
      ? `transactional id ${transactionalId} does not exist or has expired (transactional.id.expiration.ms)`
      : `transaction ${transactionalId}: ${error.message}`;
  return fail(failureOf(error.name, message, { transactionalId }));
}

function descriptionOf(row: DescribeTransactionsResponseTransactionState, coordinator: NodeId): TransactionDescription {
  return {
    transactionalId: row.transactionalId,
    producerId: row.producerId,
    state: row.transactionState,
    coordinator,
    producerEpoch: row.producerEpoch,
    timeoutMs: row.transactionTimeoutMs,
    startTimeMs: row.transactionStartTimeMs < 0 ? null : row.transactionStartTimeMs,
    partitions: byTopic(
      row.topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition }))),
    ),
  };
}

export async function findTransactionCoordinators(
  engine: Engine,
  ids: readonly string[],
): Promise<Map<string, NodeId>> {
  if (ids.length === 0) return new Map();
  const request = newFindCoordinatorRequest({ keyType: TRANSACTION_KEY_TYPE, coordinatorKeys: ids });
  for (const { id, fenced } of engine.brokers()) {
    if (fenced) continue;
    const result = await engine.call(ApiKey.FindCoordinator, request, { to: { node: id }, timeoutMs: FIND_MS });
    if (!result.ok) continue;
    const found = result.body.coordinators.filter(({ errorCode }) => errorCode === 0);
    return new Map(found.map(({ key, nodeId }) => [key, nodeId]));
  }
  return new Map();
}

export async function fenceProducer(engine: Engine, transactionalId: string, transactionTimeoutMs: number) {
  const attempts = new Attempts();
  // The request is retried while the coordinator writes the markers, so it succeeds once the abort is complete.
  const { body } = await transactionCall(engine, transactionalId, {
    apiKey: ApiKey.InitProducerId,
    body: newInitProducerIdRequest({ transactionalId, transactionTimeoutMs }),
    errorOf: ({ errorCode }) => errorCode,
    attempts,
  });
  if (body.errorCode === 0) return;
  const error = errorFromCode(body.errorCode);
  const message = `transaction ${transactionalId} could not be aborted: ${error.message}`;
  fail(attempts.failure(failureOf(error.name, message, { transactionalId })));
}

export async function describeProducers(
  engine: Engine,
  partitions: readonly TopicPartition[],
  timeoutMs: number,
  filter?: ProducerFilter,
) {
  const described = new Map<string, { readonly producers: readonly ProducerState[]; readonly omitted: number }>();
  // Apache Kafka ignores the filter.
  const matches = ({ producerId, currentTxnStartOffset }: ProducerState) =>
    filter === "open" ? currentTxnStartOffset >= 0 : filter === undefined || filter === producerId;
  const byLeader = Map.groupBy(partitions, (at) => leaderOf(engine, at));
  byLeader.delete(-1);
  const calls = Array.from(byLeader, async ([node, led]) => {
    const topics = Object.entries(byTopic(led)).map(([name, partitionIndexes]) => ({ name, partitionIndexes }));
    const request = withProducerFilter(newDescribeProducersRequest({ topics }), filter);
    const result = await engine.call(ApiKey.DescribeProducers, request, { to: { node }, timeoutMs });
    if (!result.ok && result.reason === "unserved") fail(unserved(ApiKey.DescribeProducers));
    for (const { name, partitions: rows } of result.ok ? result.body.topics : [])
      for (const row of rows) {
        if (row.errorCode !== 0) continue;
        const producers = row.activeProducers.filter(matches);
        described.set(partitionKey(name, row.partitionIndex), { producers, omitted: missingProducersOf(row).omitted });
      }
  });
  await Promise.all(calls);
  return described;
}

export async function abortTransaction(engine: Engine, at: TopicPartition, producer: ProducerState): Promise<void> {
  const { topic, partition } = at;
  const { producerId, producerEpoch } = producer;
  const marker = {
    producerId,
    producerEpoch,
    transactionResult: false,
    // The leader knows no coordinator epoch before the first marker; 0 fences no future coordinator.
    coordinatorEpoch: Math.max(0, producer.coordinatorEpoch),
    transactionVersion: 0,
    topics: [{ name: topic, partitionIndexes: [partition] }],
  };
  const errorOf = ({ markers }: WriteTxnMarkersResponse) => markers[0]?.topics[0]?.partitions[0]?.errorCode ?? -1;
  const attempts = new Attempts();
  // A second marker has no effect, so the request can be retried.
  const response = await leaderCall(engine, at, {
    apiKey: ApiKey.WriteTxnMarkers,
    body: newWriteTxnMarkersRequest({ markers: [marker] }),
    errorOf,
    retriable: ["NOT_LEADER_OR_FOLLOWER", "NOT_ENOUGH_REPLICAS"],
    attempts,
  });
  const error = errorFromCode(errorOf(response));
  if (error.name === "NONE") return;
  const transaction = `the transaction of producer ${producerId} in ${topic}-${partition}`;
  const message = `${transaction} could not be aborted: ${error.message}`;
  fail(attempts.failure(failureOf(error.name, message, { topic, partition })));
}
