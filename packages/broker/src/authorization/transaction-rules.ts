/** The rules for requests about producer ids and transactions. */
import { errorCode, isInternalTopic } from "@vitrine/core";
import {
  newAddOffsetsToTxnResponse,
  newAddPartitionsToTxnResponse,
  newDescribeTransactionsResponseTransactionState as newState,
  newEndTxnResponse,
  newInitProducerIdResponse,
  newWriteTxnMarkersResponse,
} from "@vitrine/protocol/types";
import {
  CLUSTER_DENIED,
  GROUP_DENIED,
  type Response,
  type Rule,
  split,
  TOPIC_DENIED,
  TRANSACTION_DENIED,
} from "./rule.ts";

/** An idempotent producer needs only WRITE on some topic (KIP-679). */
export const initProducerId: Rule<"InitProducerId"> = ({ transactionalId: id, enable2Pc }, { access }) => {
  const isAllowed =
    id === null
      ? access.allowsAny("WRITE", "TOPIC") || access.check("IDEMPOTENT_WRITE", "CLUSTER")
      : access.check("WRITE", "TRANSACTIONAL_ID", id) &&
        (!enable2Pc || access.check("TWO_PHASE_COMMIT", "TRANSACTIONAL_ID", id));
  if (isAllowed) return null;
  const code = id === null ? CLUSTER_DENIED : TRANSACTION_DENIED;
  return { rejection: newInitProducerIdResponse({ errorCode: code, producerId: -1, producerEpoch: -1 }) };
};

export const addPartitionsToTxn: Rule<"AddPartitionsToTxn"> = (request, { access, image, version }) => {
  if (version >= 4) {
    // Kafka needs only CLUSTER_ACTION, which would let a Connect worker add partitions to any user's transaction.
    const mayWrite = ({ transactionalId, topics }: (typeof request.transactions)[number]) =>
      access.check("WRITE", "TRANSACTIONAL_ID", transactionalId) &&
      topics.every(({ name }) => !isInternalTopic(name) && access.check("WRITE", "TOPIC", name));
    if (access.check("CLUSTER_ACTION", "CLUSTER") && request.transactions.every(mayWrite)) return null;
    return { rejection: newAddPartitionsToTxnResponse({ errorCode: CLUSTER_DENIED }) };
  }
  const topics = request.v3AndBelowTopics;
  const reject = (codeOf: (topic: string, partition: number) => number) => ({
    rejection: newAddPartitionsToTxnResponse({
      resultsByTopicV3AndBelow: topics.map(({ name, partitions }) => ({
        name,
        resultsByPartition: partitions.map((index) => ({
          partitionIndex: index,
          partitionErrorCode: codeOf(name, index),
        })),
      })),
    }),
  });
  if (!access.check("WRITE", "TRANSACTIONAL_ID", request.v3AndBelowTransactionalId))
    return reject(() => TRANSACTION_DENIED);
  const names = topics.map(({ name }) => name);
  const denied = new Set(names.filter((name) => isInternalTopic(name) || !access.check("WRITE", "TOPIC", name)));
  if (denied.size === 0) return null;
  return reject((name, index) => {
    if (denied.has(name)) return TOPIC_DENIED;
    const exists = image.topicsByName.get(name)?.partitions.has(index) === true;
    return errorCode(exists ? "OPERATION_NOT_ATTEMPTED" : "UNKNOWN_TOPIC_OR_PARTITION");
  });
};

export const addOffsetsToTxn: Rule<"AddOffsetsToTxn"> = ({ transactionalId, groupId }, { access }) => {
  const reject = (code: number) => ({ rejection: newAddOffsetsToTxnResponse({ errorCode: code }) });
  if (!access.check("WRITE", "TRANSACTIONAL_ID", transactionalId)) return reject(TRANSACTION_DENIED);
  return access.check("READ", "GROUP", groupId) ? null : reject(GROUP_DENIED);
};

export const endTxn: Rule<"EndTxn"> = ({ transactionalId }, { access }) =>
  access.check("WRITE", "TRANSACTIONAL_ID", transactionalId)
    ? null
    : { rejection: newEndTxnResponse({ errorCode: TRANSACTION_DENIED }) };

export const writeTxnMarkers: Rule<"WriteTxnMarkers"> = (request, { access }) => {
  if (access.allows("CLUSTER_ACTION", "CLUSTER") || access.check("ALTER", "CLUSTER")) return null;
  const markers = request.markers.map(({ producerId, topics }) => ({
    producerId,
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode: CLUSTER_DENIED })),
    })),
  }));
  return { rejection: newWriteTxnMarkersResponse({ markers }) };
};

export const describeTransactions: Rule<"DescribeTransactions"> = (request, { access }) => {
  const [transactionalIds, denied] = split(request.transactionalIds, (id) =>
    access.check("DESCRIBE", "TRANSACTIONAL_ID", id),
  );
  const errors = denied.map((transactionalId) => newState({ transactionalId, errorCode: TRANSACTION_DENIED }));
  const visiblePart = (state: Response<"DescribeTransactions">["transactionStates"][number]) => ({
    ...state,
    topics: state.topics.filter(({ topic }) => access.allows("DESCRIBE", "TOPIC", topic)),
  });
  return {
    permitted: { ...request, transactionalIds },
    amend: (response) => ({
      ...response,
      transactionStates: [...response.transactionStates.map(visiblePart), ...errors],
    }),
  };
};

export const listTransactions: Rule<"ListTransactions"> = (_request, { access }) => ({
  amend: (response) => ({
    ...response,
    transactionStates: response.transactionStates.filter(({ transactionalId }) =>
      access.allows("DESCRIBE", "TRANSACTIONAL_ID", transactionalId),
    ),
  }),
});
