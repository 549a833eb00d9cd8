/**
 * DescribeTransactions, version 0: state, producer and partitions of transactional ids, from their coordinators
 * (KIP-664); each has its own error.
 */
import { errorCode } from "@vitrine/core";
import {
  newDescribeTransactionsResponse,
  newDescribeTransactionsResponseTransactionState as newState,
  type DescribeTransactionsRequest,
  type DescribeTransactionsResponseTransactionState as State,
} from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";

export const describeTransactions: Handler = (parts, request, _from, reply) => {
  const { transactionalIds } = request.body as DescribeTransactionsRequest;
  const transactionStates: State[] = [];
  // The coordinator responds synchronously.
  for (const transactionalId of transactionalIds)
    parts.transactions.submit(
      transactionalId,
      { type: "describeTransactions", transactionalIds: [transactionalId] },
      (states) => transactionStates.push(...states),
      (error) => transactionStates.push(newState({ transactionalId, errorCode: errorCode(error) })),
    );
  reply(newDescribeTransactionsResponse({ transactionStates }));
};
