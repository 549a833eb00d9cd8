/**
 * ListTransactions, versions 0 to 2 (KIP-664): the transactional ids that this broker coordinates. To list all of them,
 * clients query every broker.
 *
 * - Returns COORDINATOR_LOAD_IN_PROGRESS while any coordinator is loading, because a partial list would look complete.
 * - v1+: a minimum duration filter (KIP-994). v2+: a regular expression that must match the whole id (RE2, KIP-1152).
 */
import { errorCode } from "@vitrine/core";
import {
  newListTransactionsResponse,
  type ListTransactionsRequest,
  type ListTransactionsResponseTransactionState,
} from "@vitrine/protocol/types";
import type { CompileTopicRegex } from "@vitrine/coordinators/group";
import { isTransactionState } from "@vitrine/coordinators/transaction";
import type { BrokerParts, Handler } from "../requests/request.ts";

export const listTransactions: Handler = (parts, request, _from, reply) => {
  const body = request.body as ListTransactionsRequest;
  const { host, topic } = parts.transactions;
  if (!host.hasLoaded(topic.ledPartitions())) {
    reply(newListTransactionsResponse({ errorCode: errorCode("COORDINATOR_LOAD_IN_PROGRESS") }));
    return;
  }
  const pattern = compile(parts, body.transactionalIdPattern);
  if (pattern && !pattern.ok) {
    reply(newListTransactionsResponse({ errorCode: errorCode("INVALID_REGULAR_EXPRESSION") }));
    return;
  }
  const matchesPattern = pattern && ((transactionalId: string) => pattern.matches(transactionalId));
  const transactionStates: ListTransactionsResponseTransactionState[] = [];
  for (const coordinator of host.active)
    parts.transactions.submitTo(coordinator, { type: "listTransactions", request: body, matchesPattern }, (listed) =>
      transactionStates.push(...listed.transactionStates),
    );
  // Computed here, because this broker may have no coordinator.
  const unknownStateFilters = body.stateFilters.filter((name) => !isTransactionState(name));
  reply(newListTransactionsResponse({ transactionStates, unknownStateFilters }));
};

/** Returns null if there is no filter. */
function compile({ compileRegex }: BrokerParts, pattern: string | null): ReturnType<CompileTopicRegex> | null {
  if (pattern === null || pattern === "") return null;
  return compileRegex?.(pattern) ?? { ok: false, reason: "this broker does not support regular expressions" };
}
