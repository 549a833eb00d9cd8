import { errorFromCode } from "@vitrine/core";
import {
  ApiKey,
  type ApiKeyNumber,
  decodeResponse,
  encodeRequest,
  newCreateTopicsRequestCreatableReplicaAssignment,
  newCreateTopicsRequestCreatableTopic,
  newCreateTopicsRequest,
  newFindCoordinatorRequest,
  newIncrementalAlterConfigsRequest,
  newMetadataRequest,
  newMetadataRequestMetadataRequestTopic as newMetadataRequestTopic,
  type RequestOf,
  type ResponseOf,
} from "@vitrine/protocol";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { RawSocket } from "../../fixtures/http/raw-http.ts";

/** Sends one request to one broker on a new connection. */
export async function sendRequest<K extends ApiKeyNumber>(
  address: string,
  apiKey: K,
  apiVersion: number,
  body: RequestOf<K>,
): Promise<ResponseOf<K>> {
  const socket = await RawSocket.open(address);
  try {
    socket.write(encodeRequest({ apiKey, apiVersion, correlationId: 1, clientId: "e2e" }, body));
    const isComplete = (bytes: Buffer) => bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE(0);
    const response = await socket.until(isComplete, `the response to request ${apiKey}`);
    return decodeResponse(apiKey, apiVersion, response.subarray(4)).body;
  } finally {
    socket.destroy();
  }
}

/** A topic whose partitions have exactly these replicas; the first leads. */
export async function createAssignedTopic(address: string, topic: string, replicas: readonly number[][]) {
  const assignments = replicas.map((brokerIds, partitionIndex) =>
    newCreateTopicsRequestCreatableReplicaAssignment({ partitionIndex, brokerIds }),
  );
  const topics = [
    newCreateTopicsRequestCreatableTopic({ name: topic, numPartitions: -1, replicationFactor: -1, assignments }),
  ];
  const reply = await sendRequest(
    address,
    ApiKey.CreateTopics,
    7,
    newCreateTopicsRequest({ topics, timeoutMs: 10_000 }),
  );
  const { errorCode, errorMessage } = reply.topics[0]!;
  if (errorCode !== 0) throw new Error(`${topic} was not created: ${errorFromCode(errorCode).name} ${errorMessage}`);
}

/** Subscribes to all metrics of all clients (KIP-714). */
export async function subscribeToClientMetrics(address: string, intervalMs: number): Promise<void> {
  const configs = Object.entries({ metrics: "*", "interval.ms": String(intervalMs) }).map(([name, value]) => ({
    name,
    configOperation: 0,
    value,
  }));
  const resources = [{ resourceType: 16, resourceName: "all", configs }];
  const reply = await sendRequest(
    address,
    ApiKey.IncrementalAlterConfigs,
    1,
    newIncrementalAlterConfigsRequest({ resources }),
  );
  const { errorCode, errorMessage } = reply.responses[0]!;
  if (errorCode !== 0)
    throw new Error(`the metrics subscription failed: ${errorFromCode(errorCode).name} ${errorMessage}`);
}

/** Waits until each broker's metadata lists the topic with this partition count, and a leader for each. */
export async function untilKnown(addresses: readonly string[], topic: string, partitions: number): Promise<void> {
  const request = newMetadataRequest({
    topics: [newMetadataRequestTopic({ name: topic })],
    allowAutoTopicCreation: false,
  });
  const isKnownAt = async (address: string) => {
    const found = (await sendRequest(address, ApiKey.Metadata, 9, request)).topics[0]!.partitions;
    return found.length === partitions && found.every((partition) => partition.leaderId >= 0);
  };
  await waitFor(async () => (await Promise.all(addresses.map(isKnownAt))).every(Boolean), {
    what: `every broker to know ${topic}`,
  });
}

/** The leader and ISR of every partition, from this broker's metadata. */
export async function partitionsKnownAt(address: string) {
  const { topics } = await sendRequest(address, ApiKey.Metadata, 9, newMetadataRequest({ topics: null }));
  return topics.flatMap(({ name, partitions }) => partitions.map((partition) => ({ topic: name, ...partition })));
}

/** FindCoordinator's key types. */
export const COORDINATOR = { group: 0, transaction: 1 } as const;

/** Returns the coordinator's broker id for a group or transactional id. Retries until there is one. */
export async function coordinatorOf(
  address: string | (() => Promise<string>),
  key: string,
  type: keyof typeof COORDINATOR = "group",
): Promise<number> {
  const request = newFindCoordinatorRequest({ keyType: COORDINATOR[type], coordinatorKeys: [key] });
  const found = await waitFor(
    async () => {
      const at = typeof address === "string" ? address : await address();
      const [response] = (await sendRequest(at, ApiKey.FindCoordinator, 4, request)).coordinators;
      return response!.errorCode === 0 ? response! : null;
    },
    { what: `a broker to coordinate the ${type} ${key}`, timeoutMs: 40_000 },
  );
  return found.nodeId;
}

/** Finds a group id or transactional id with this prefix whose coordinator is the given broker. */
export async function coordinatedBy(
  address: string,
  brokerId: number,
  prefix: string,
  type: keyof typeof COORDINATOR = "group",
): Promise<string> {
  for (let i = 0; i < 200; i++) {
    const key = `${prefix}-${i}`;
    if ((await coordinatorOf(address, key, type)) === brokerId) return key;
  }
  throw new Error(`broker ${brokerId} coordinates none of 200 ${type}s`);
}
