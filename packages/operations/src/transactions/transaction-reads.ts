/** Lists the transactions of all brokers and describes them through their coordinators (KIP-664). */
import { OPEN_TRANSACTION_STATES, type Transaction } from "@vitrine/api";
import { errorFromCode, type NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import {
  ApiKey,
  type DescribeTransactionsResponseTransactionState,
  newDescribeTransactionsRequest,
  newListTransactionsRequest,
} from "@vitrine/protocol/types";
import { fail, failureOf, transactionCall, byTopic, silentCoordinators } from "@vitrine/kafka-client";

const LIST_MS = 3_000;
/** Ids asked of one broker in one request. */
const DESCRIBED_MAX = 200;

/** A transactional id as ListTransactions names it. */
export interface ListedTransaction {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly state: string;
  readonly coordinator: NodeId;
}

export interface ListedTransactions {
  readonly transactions: readonly ListedTransaction[];
  /** Brokers that did not answer: what they coordinate is missing. */
  readonly unavailable: readonly NodeId[];
}

interface ListFilters {
  readonly states?: readonly string[];
  readonly producerIds?: readonly number[];
  /** Only those open for longer. */
  readonly openMs?: number;
}

/** Transactional ids, by asking every living broker for those that it coordinates; without filters all. */
export async function listTransactions(
  engine: Engine,
  filters: ListFilters = {},
  timeoutMs = LIST_MS,
): Promise<ListedTransactions> {
  const transactions: ListedTransaction[] = [];
  const unavailable: NodeId[] = [];
  const request = newListTransactionsRequest({
    stateFilters: filters.states ?? [],
    producerIdFilters: filters.producerIds ?? [],
    ...(filters.openMs === undefined ? {} : { durationFilter: filters.openMs }),
  });
  await Promise.all(
    engine.brokers().map(async ({ id, fenced }) => {
      if (fenced) return;
      const result = await engine.call(ApiKey.ListTransactions, request, { to: { node: id }, timeoutMs });
      if (!result.ok || result.body.errorCode !== 0) {
        unavailable.push(id);
        return;
      }
      for (const { transactionalId, producerId, transactionState: state } of result.body.transactionStates)
        transactions.push({ transactionalId, producerId, state, coordinator: id });
    }),
  );
  return { transactions, unavailable: silentCoordinators(engine, "__transaction_state", unavailable) };
}

/** The same with producer epochs, times and partitions, for one page of a list. What a coordinator does not say is null. */
export async function describeTransactions(
  engine: Engine,
  listed: readonly ListedTransaction[],
): Promise<Transaction[]> {
  const described = new Map<string, DescribeTransactionsResponseTransactionState>();
  const calls: Promise<void>[] = [];
  for (const [node, rows] of Map.groupBy(listed, (row) => row.coordinator))
    for (let at = 0; at < rows.length; at += DESCRIBED_MAX)
      calls.push(describe(node, rows.slice(at, at + DESCRIBED_MAX)));
  async function describe(node: NodeId, rows: readonly ListedTransaction[]): Promise<void> {
    const body = newDescribeTransactionsRequest({ transactionalIds: rows.map((row) => row.transactionalId) });
    const result = await engine.call(ApiKey.DescribeTransactions, body, { to: { node }, timeoutMs: LIST_MS });
    if (result.ok) for (const row of result.body.transactionStates) described.set(row.transactionalId, row);
  }
  await Promise.all(calls);
  return listed.map((row) => {
    const known = described.get(row.transactionalId);
    if (known?.errorCode === 0) return transactionOf(known, row.coordinator);
    return {
      transactional_id: row.transactionalId,
      state: row.state,
      producer_id: row.producerId,
      producer_epoch: null,
      coordinator: row.coordinator,
      timeout_ms: null,
      since_ms: null,
      open_ms: null,
      partitions: {},
    };
  });
}

/** One transactional id, from its coordinator; fails where there is none. */
export async function findTransaction(engine: Engine, transactionalId: string): Promise<Transaction> {
  const { body, coordinator } = await transactionCall(engine, transactionalId, {
    apiKey: ApiKey.DescribeTransactions,
    body: newDescribeTransactionsRequest({ transactionalIds: [transactionalId] }),
    errorOf: (reply) => reply.transactionStates[0]?.errorCode ?? -1,
  });
  const row = body.transactionStates[0]!;
  const error = errorFromCode(row.errorCode);
  if (error.name === "NONE") return transactionOf(row, coordinator);
  const isUnknown = error.name === "TRANSACTIONAL_ID_NOT_FOUND";
  return fail(
    failureOf(
      error.name,
      isUnknown
        ? `transactional id ${transactionalId} does not exist or has expired (transactional.id.expiration.ms)`
        : `transaction ${transactionalId}: ${error.message}`,
      { transactionalId },
    ),
  );
}

export function isOpen({ state }: Pick<Transaction, "state">): boolean {
  return OPEN_TRANSACTION_STATES.includes(state);
}

function transactionOf(row: DescribeTransactionsResponseTransactionState, coordinator: NodeId): Transaction {
  const sinceMs = row.transactionStartTimeMs < 0 ? null : row.transactionStartTimeMs;
  const isOngoing = isOpen({ state: row.transactionState });
  const partitions = row.topics.flatMap(({ topic, partitions: of }) => of.map((partition) => ({ topic, partition })));
  return {
    transactional_id: row.transactionalId,
    state: row.transactionState,
    producer_id: row.producerId,
    producer_epoch: row.producerEpoch,
    coordinator,
    timeout_ms: row.transactionTimeoutMs,
    since_ms: sinceMs,
    open_ms: isOngoing && sinceMs !== null ? Math.max(0, Date.now() - sinceMs) : null,
    partitions: byTopic(partitions),
  };
}
