/** The permissions that routes declare, and the checks for resources that a request names outside its path. */
import { type Problem, throwProblem } from "@vitrine/api";
import { type AclOperation, type AclResourceType, CLUSTER_RESOURCE } from "@vitrine/core";
import { denialOf, type Identity, type RequiredOperation, type RoutePermission } from "@vitrine/http-server";

/** On the topic that the path names. Like a Kafka client, every route also needs the topic's metadata. */
export function onTopic(operation: AclOperation): RequiredOperation[] {
  const operations = new Set<AclOperation>([operation, "DESCRIBE"]);
  return Array.from(operations, (one) => ({ operation: one, on: "TOPIC", param: "topic" }));
}

export function onGroup(operation: AclOperation): RequiredOperation[] {
  return [{ operation, on: "GROUP", param: "group" }];
}

/** A queue is a share group. The brokers check its topics. */
export function onQueue(...operations: AclOperation[]): RequiredOperation[] {
  return operations.map((operation) => ({ operation, on: "GROUP", param: "queue" }));
}

export function onTransaction(operation: AclOperation): RequiredOperation[] {
  return [{ operation, on: "TRANSACTIONAL_ID", param: "transaction" }];
}

export function onCluster(operation: AclOperation): RequiredOperation[] {
  return [{ operation, on: "CLUSTER" }];
}

/** Like Kafka's Metadata request. */
export const VISIBLE_TOPICS: RoutePermission = { checkedBy: "includes only the topics that the caller may DESCRIBE" };

/** Route options for health checks and static files. */
export const PUBLIC = { permission: "public" } as const;

/** Rejects the request with 403 unless the operation is allowed on all of the named resources. */
export function authorize(
  identity: Identity,
  operation: AclOperation,
  type: AclResourceType,
  names: Iterable<string>,
): void {
  for (const name of names) {
    const problem = denialOf(identity, operation, type, name);
    if (problem !== null) throwProblem(problem);
  }
}

/** The first denial of the operation, or of DESCRIBE, on one of the topics. */
export function topicsDenial(identity: Identity, operation: AclOperation, topics: Iterable<string>): Problem | null {
  for (const topic of topics) {
    const problem = denialOf(identity, operation, "TOPIC", topic) ?? denialOf(identity, "DESCRIBE", "TOPIC", topic);
    if (problem !== null) return problem;
  }
  return null;
}

/** For topics that a body names. Call it before looking them up, because a hidden topic would give 404. */
export function authorizeTopics(identity: Identity, operation: AclOperation, topics: Iterable<string>): void {
  const problem = topicsDenial(identity, operation, topics);
  if (problem !== null) throwProblem(problem);
}

/** As in Kafka, CREATE and DELETE on the cluster apply to every topic. */
export function authorizeOnTopicOrCluster(identity: Identity, operation: "CREATE" | "DELETE", topic: string): void {
  if (!identity.permissions.allows(operation, "CLUSTER", CLUSTER_RESOURCE))
    authorize(identity, operation, "TOPIC", [topic]);
}

export function mayDescribeCluster({ permissions }: Identity): boolean {
  return permissions.allows("DESCRIBE", "CLUSTER", CLUSTER_RESOURCE);
}
