/** The allow-list of a read-only engine. An API that is not listed here is never sent. */
import { errorCode } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  carriersOf,
  type FetchRequest,
  type FindCoordinatorRequest,
  type FindCoordinatorResponse,
  type MetadataRequest,
  newFindCoordinatorResponse,
  newFindCoordinatorResponseCoordinator,
  newListGroupsRequest,
  newListTransactionsRequest,
  operationsOf,
} from "@vitrine/protocol/types";

/** APIs that change nothing, unless they carry an internal operation that does. */
const READS: ReadonlySet<number> = new Set([
  ApiKey.ApiVersions,
  ApiKey.ConsumerGroupDescribe,
  ApiKey.DescribeAcls,
  ApiKey.DescribeClientQuotas,
  ApiKey.DescribeCluster,
  ApiKey.DescribeConfigs,
  ApiKey.DescribeGroups,
  ApiKey.DescribeLogDirs,
  ApiKey.DescribeProducers,
  ApiKey.DescribeQuorum,
  ApiKey.DescribeShareGroupOffsets,
  ApiKey.DescribeTransactions,
  ApiKey.DescribeUserScramCredentials,
  ApiKey.ListConfigResources,
  ApiKey.ListGroups,
  ApiKey.ListOffsets,
  ApiKey.ListPartitionReassignments,
  ApiKey.ListTransactions,
  ApiKey.OffsetFetch,
  ApiKey.OffsetForLeaderEpoch,
  ApiKey.ShareGroupDescribe,
]);

/** Earlier versions of Metadata have no `allowAutoTopicCreation` and always create the topics they name. */
const METADATA_WITHOUT_CREATION = 4;
const GROUP_KEY = 0;
const TRANSACTION_KEY = 1;
const LIST_MS = 3_000;

/** Whether a request changes nothing. A FindCoordinator request must also pass `missingCoordinators`. */
export function isRead(apiKey: number, apiVersion: number, body: unknown): boolean {
  return (
    isKafkaRead(apiKey, apiVersion, body) &&
    !operationsOf(apiKey).some((operation) => operation.writes && carriersOf(body, operation).length > 0)
  );
}

function isKafkaRead(apiKey: number, apiVersion: number, body: unknown): boolean {
  switch (apiKey) {
    case ApiKey.Metadata: {
      const { topics, allowAutoTopicCreation } = body as MetadataRequest;
      return topics === null || (!allowAutoTopicCreation && apiVersion >= METADATA_WITHOUT_CREATION);
    }
    case ApiKey.Fetch: {
      // A follower's fetch moves the high watermark and the ISR.
      const { replicaId, replicaState } = body as FetchRequest;
      return replicaId === -1 && replicaState.replicaId === -1;
    }
    case ApiKey.FindCoordinator:
      return [GROUP_KEY, TRANSACTION_KEY].includes((body as FindCoordinatorRequest).keyType);
    default:
      return READS.has(apiKey);
  }
}

/**
 * FindCoordinator makes a broker create `__consumer_offsets` or `__transaction_state`. Returns null if the topic
 * exists, so that the request is safe to send. Otherwise returns the response to use instead: without the topic, no
 * group or transaction exists.
 */
export async function missingCoordinators(
  engine: Engine,
  { keyType, coordinatorKeys }: FindCoordinatorRequest,
): Promise<FindCoordinatorResponse | null> {
  const isGroup = keyType === GROUP_KEY;
  if (engine.topic(isGroup ? "__consumer_offsets" : "__transaction_state") !== undefined) return null;
  // ACLs often hide internal topics. A listed group or transaction also proves that the topic exists.
  const brokers = engine.brokers().filter(({ fenced }) => !fenced);
  const counts = await Promise.all(brokers.map(({ id }) => countCoordinated(engine, id, isGroup)));
  if (counts.some((count) => count !== null && count > 0)) return null;
  const notFound = isGroup ? "GROUP_ID_NOT_FOUND" : "TRANSACTIONAL_ID_NOT_FOUND";
  const code = errorCode(counts.includes(null) ? "COORDINATOR_NOT_AVAILABLE" : notFound);
  const coordinators = coordinatorKeys.map((key) =>
    newFindCoordinatorResponseCoordinator({ key, nodeId: -1, errorCode: code }),
  );
  return newFindCoordinatorResponse({ coordinators });
}

/** Returns null if the broker does not respond. */
async function countCoordinated(engine: Engine, node: number, isGroup: boolean): Promise<number | null> {
  const options = { to: { node }, timeoutMs: LIST_MS };
  if (isGroup) {
    const listed = await engine.call(ApiKey.ListGroups, newListGroupsRequest(), options);
    return listed.ok && listed.body.errorCode === 0 ? listed.body.groups.length : null;
  }
  const listed = await engine.call(ApiKey.ListTransactions, newListTransactionsRequest(), options);
  if (!listed.ok) return listed.reason === "unserved" ? 0 : null;
  return listed.body.errorCode === 0 ? listed.body.transactionStates.length : null;
}
