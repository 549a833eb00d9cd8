/** Controller requests about replicas: leader election (KIP-460), reassignment (KIP-455) and the quorum (KIP-595). */
import { errorFromCode, type NodeId, partitionKey, type TopicPartition } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  type DescribeQuorumResponse,
  EARLIER_ASSIGNMENT_TAG,
  jsonTag,
  newAlterPartitionReassignmentsRequest,
  newDescribeQuorumRequest,
  newElectLeadersRequest,
  newListPartitionReassignmentsRequest,
  newUnregisterBrokerRequest,
} from "@vitrine/protocol/types";
import { ADMIN_MS, awaitMetadata, check, controllerCall } from "../requests/admin-call.ts";
import { Attempts } from "../requests/attempts.ts";
import { fail, failureOf, KafkaError } from "../failure.ts";
import { byTopic } from "../groups/fetch-offsets.ts";

const PREFERRED = 0;
/** Partitions per request, which the controller writes as one batch of the metadata log. */
const ELECTIONS_MAX = 1_000;

interface Election extends TopicPartition {
  readonly from: NodeId;
  readonly to: NodeId;
}

export interface Elections {
  readonly elected: Election[];
  /** The preferred replica is out of sync, fenced or shutting down. */
  readonly unavailable: Election[];
}

export interface ElectionOptions {
  /** Only this partition of each topic. */
  readonly partition?: number | undefined;
  /** Only predict the result from the metadata. */
  readonly validateOnly?: boolean;
}

export async function electPreferredLeaders(
  engine: Engine,
  topics: Iterable<TopicInfo>,
  { partition, validateOnly = false }: ElectionOptions,
): Promise<Elections> {
  const plan = planElections(engine, topics, partition);
  if (validateOnly) return plan;
  const elected: Election[] = [];
  const { unavailable } = plan;
  const attempts = new Attempts();
  for (let start = 0; start < plan.elected.length; start += ELECTIONS_MAX) {
    const batch = plan.elected.slice(start, start + ELECTIONS_MAX);
    const rejected = await elect(engine, batch, attempts).catch((error: unknown) => {
      if (!(error instanceof KafkaError)) throw error;
      return fail(elected.length > 0 ? { ...error.failure, sideEffects: "applied" } : attempts.failure(error.failure));
    });
    for (const one of batch) (rejected.has(partitionKey(one.topic, one.partition)) ? unavailable : elected).push(one);
  }
  const [first] = unavailable;
  if (first !== undefined && elected.length === 0) {
    const message =
      `broker ${first.to} cannot become the leader of ${first.topic}-${first.partition}: it is out of sync or ` +
      `unavailable${unavailable.length === 1 ? "" : `; ${unavailable.length} partitions are affected`}`;
    fail(attempts.failure(failureOf("PREFERRED_LEADER_NOT_AVAILABLE", message, first)));
  }
  const hasMoved = (one: Election) => engine.topic(one.topic)?.partitions[one.partition]?.leader !== one.from;
  await awaitMetadata(engine, () => elected.every(hasMoved), Object.keys(byTopic(elected)));
  return { elected, unavailable };
}

function planElections(engine: Engine, topics: Iterable<TopicInfo>, only: number | undefined): Elections {
  const plan: Elections = { elected: [], unavailable: [] };
  for (const { name, partitions } of topics)
    for (const { partition, leader, replicas, isr } of partitions) {
      const to = replicas[0] ?? -1;
      if (leader === to || (only !== undefined && partition !== only)) continue;
      const broker = engine.broker(to);
      const isEligible = isr.includes(to) && broker?.fenced === false && !broker.inControlledShutdown;
      (isEligible ? plan.elected : plan.unavailable).push({ topic: name, partition, from: leader, to });
    }
  return plan;
}

/** Returns the keys of the partitions whose preferred leader is not available. */
async function elect(engine: Engine, batch: readonly Election[], attempts: Attempts): Promise<ReadonlySet<string>> {
  const topicPartitions = Object.entries(byTopic(batch)).map(([topic, partitions]) => ({ topic, partitions }));
  const request = newElectLeadersRequest({ electionType: PREFERRED, topicPartitions, timeoutMs: ADMIN_MS });
  const response = await controllerCall(engine, ApiKey.ElectLeaders, request, (body) => body, attempts);
  check(response.errorCode, null, "leader election failed");
  const results = response.replicaElectionResults.flatMap(({ topic, partitionResult }) =>
    partitionResult.map((row) => ({ topic, ...row })),
  );
  const rejected = new Set<string>();
  for (const { topic, partitionId, errorCode, errorMessage } of results) {
    const { name } = errorFromCode(errorCode);
    if (name === "PREFERRED_LEADER_NOT_AVAILABLE") rejected.add(partitionKey(topic, partitionId));
    // ELECTION_NOT_NEEDED: another election came first.
    else if (name !== "NONE" && name !== "ELECTION_NOT_NEEDED")
      check(errorCode, errorMessage, `leader election failed for ${topic}-${partitionId}`, {
        topic,
        ...(results.some((row) => row.errorCode === 0) && { sideEffects: "applied" }),
      });
  }
  return rejected;
}

export interface Reassignment extends TopicPartition {
  /** The target replicas. */
  readonly replicas: readonly NodeId[];
  readonly adding: readonly NodeId[];
  readonly removing: readonly NodeId[];
}

export async function listReassignments(engine: Engine): Promise<Reassignment[]> {
  const request = newListPartitionReassignmentsRequest({ topics: null, timeoutMs: ADMIN_MS });
  const response = await controllerCall(engine, ApiKey.ListPartitionReassignments, request, (body) => body);
  check(response.errorCode, response.errorMessage, "reassignments cannot be listed");
  return response.topics
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, replicas, addingReplicas, removingReplicas }) => ({
        topic: name,
        partition: partitionIndex,
        replicas: replicas.filter((id) => !removingReplicas.includes(id)),
        adding: addingReplicas,
        removing: removingReplicas,
      })),
    );
}

export interface ReassignmentTarget extends TopicPartition {
  /** Null cancels the partition's reassignment. */
  readonly replicas: readonly NodeId[] | null;
  readonly intended_replication?: number;
}

export async function alterReassignments(engine: Engine, targets: readonly ReassignmentTarget[]): Promise<void> {
  const last = targets.at(-1);
  if (last === undefined) return;
  const topics = [...Map.groupBy(targets, ({ topic }) => topic)].map(([name, partitions]) => ({
    name,
    partitions: partitions.map(({ partition, replicas, intended_replication: intended }) => ({
      partitionIndex: partition,
      replicas,
      ...(intended !== undefined && { unknownTags: [jsonTag(EARLIER_ASSIGNMENT_TAG, intended)] }),
    })),
  }));
  const request = newAlterPartitionReassignmentsRequest({ topics, timeoutMs: ADMIN_MS });
  const response = await controllerCall(engine, ApiKey.AlterPartitionReassignments, request, (body) => body);
  check(response.errorCode, response.errorMessage, "partitions cannot be reassigned");
  const results = response.responses.flatMap(({ name, partitions }) =>
    partitions.map((row) => ({ topic: name, ...row })),
  );
  // A reassignment that has just completed needs no cancellation.
  const rejected = results.filter(
    ({ errorCode }) => errorCode !== 0 && errorFromCode(errorCode).name !== "NO_REASSIGNMENT_IN_PROGRESS",
  );
  for (const { topic, partitionIndex: partition, errorCode, errorMessage } of rejected)
    check(errorCode, errorMessage, `${topic}-${partition} cannot be reassigned`, {
      topic,
      partition,
      ...(rejected.length < results.length && { sideEffects: "applied" }),
    });
  const isVisible = () => {
    const visible = engine.topic(last.topic)?.partitions[last.partition]?.replicas ?? [];
    return last.replicas === null || last.replicas.every((id, index) => visible[index] === id);
  };
  await awaitMetadata(engine, isVisible, [last.topic]);
}

export async function unregisterBroker(engine: Engine, brokerId: NodeId): Promise<void> {
  const epoch = engine.broker(brokerId)?.epoch;
  const request = newUnregisterBrokerRequest({ brokerId });
  const response = await controllerCall(engine, ApiKey.UnregisterBroker, request, (body) => body);
  check(response.errorCode, response.errorMessage, `broker ${brokerId} cannot be unregistered`);
  await awaitMetadata(engine, () => engine.broker(brokerId)?.epoch !== epoch, null);
}

export type QuorumDescription = DescribeQuorumResponse["topics"][number]["partitions"][number];

export async function describeQuorum(engine: Engine, timeoutMs: number): Promise<QuorumDescription | null> {
  const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }];
  const request = newDescribeQuorumRequest({ topics });
  // A node's channel to its own controller carries only commands.
  const to = engine.selfId !== null && engine.selfId === engine.controllerId() ? "self" : "controller";
  const result = await engine.call(ApiKey.DescribeQuorum, request, { to, timeoutMs });
  const quorum = result.ok ? result.body.topics[0]?.partitions[0] : undefined;
  return quorum?.errorCode === 0 ? quorum : null;
}
