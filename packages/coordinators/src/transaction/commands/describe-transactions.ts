/** DescribeTransactions and ListTransactions (KIP-664, 994, 1152). */
import { errorCode } from "@vitrine/core";
import {
  newDescribeTransactionsResponseTransactionState as newDescribed,
  newListTransactionsResponse,
} from "@vitrine/protocol/types";
import type { Command } from "../coordinator-types.ts";
import { partitionsOf, type Draft } from "../shard.ts";
import { isTransactionState } from "../transaction-state.ts";

export function describeTransactions(draft: Draft, { token, transactionalIds }: Command<"describeTransactions">): void {
  const described = transactionalIds.map((transactionalId) => {
    const entry = draft.shard.entries.get(transactionalId);
    const current = entry?.committed;
    if (!entry || !current) {
      const error = transactionalId === "" ? "INVALID_REQUEST" : "TRANSACTIONAL_ID_NOT_FOUND";
      return newDescribed({ transactionalId, errorCode: errorCode(error) });
    }
    return newDescribed({
      transactionalId,
      transactionState: current.state,
      transactionTimeoutMs: current.timeoutMs,
      transactionStartTimeMs: current.startedMs,
      producerId: current.producerId,
      producerEpoch: current.producerEpoch,
      topics: Array.from(partitionsOf(entry), ([topic, partitions]) => ({ topic, partitions: [...partitions] })),
    });
  });
  draft.respond(token, described);
}

export function listTransactions(draft: Draft, { token, request, matchesPattern }: Command<"listTransactions">): void {
  const { stateFilters, durationFilter } = request;
  const states = new Set(stateFilters);
  const producerIds = new Set(request.producerIdFilters);
  const transactionStates = [];
  for (const { transactionalId, committed } of draft.shard.entries.values()) {
    if (!committed) continue;
    const { producerId, state, startedMs } = committed;
    if (producerIds.size > 0 && !producerIds.has(producerId)) continue;
    if (states.size > 0 && !states.has(state)) continue;
    if (durationFilter >= 0 && draft.context.wallMs - startedMs <= durationFilter) continue;
    if (matchesPattern && !matchesPattern(transactionalId)) continue;
    transactionStates.push({ transactionalId, producerId, transactionState: state });
  }
  const unknownStateFilters = stateFilters.filter((name) => !isTransactionState(name));
  draft.respond(token, newListTransactionsResponse({ unknownStateFilters, transactionStates }));
}
