/** The rules for requests that need a permission on the cluster. */
import type { AclOperation } from "@vitrine/core";
import {
  ApiKey,
  type ApiName,
  newAlterPartitionReassignmentsResponse,
  newDescribeAclsResponse,
  newDescribeClientQuotasResponse,
  newDescribeLogDirsResponse,
  newDescribeQuorumResponse,
  newDescribeUserScramCredentialsResponse,
  newElectLeadersResponse,
  newListConfigResourcesResponse,
  newListPartitionReassignmentsResponse,
  newListPartitionReassignmentsResponseOngoingPartitionReassignment as newReassignment,
  newUpdateFeaturesResponse,
} from "@vitrine/protocol/types";
import { controllerErrorResponse } from "../handlers/controller-errors.ts";
import type { RequestAccess } from "./request-access.ts";
import { CLUSTER_DENIED, onCluster, type Response, type Rule, split } from "./rule.ts";

/** For a request whose denial has the same form as the controller's other errors. */
export function controllerRule<Name extends ApiName>(name: Name, operation: AclOperation): Rule<Name> {
  return onCluster<Name>(
    operation,
    ({ errorMessage }, request) =>
      controllerErrorResponse(ApiKey[name], request, "CLUSTER_AUTHORIZATION_FAILED", errorMessage) as Response<Name>,
  );
}

export function clusterOperations(access: RequestAccess): number {
  return access.allows("DESCRIBE", "CLUSTER") ? access.operations("CLUSTER") : 0;
}

export const describeCluster: Rule<"DescribeCluster"> = ({ includeClusterAuthorizedOperations }, { access }) => ({
  amend: (response) =>
    includeClusterAuthorizedOperations && response.errorCode === 0
      ? { ...response, clusterAuthorizedOperations: clusterOperations(access) }
      : response,
});

/** Also covers the list of denials, which is a private tag on this request. */
export const describeAcls = onCluster<"DescribeAcls">("DESCRIBE", (error) => newDescribeAclsResponse(error));

export const describeQuorum = onCluster<"DescribeQuorum">("DESCRIBE", (error) => newDescribeQuorumResponse(error));

export const describeLogDirs = onCluster<"DescribeLogDirs">("DESCRIBE", ({ errorCode }) =>
  newDescribeLogDirsResponse({ errorCode }),
);

export const describeClientQuotas = onCluster<"DescribeClientQuotas">("DESCRIBE_CONFIGS", (error) =>
  newDescribeClientQuotasResponse({ ...error, entries: null }),
);

export const listConfigResources = onCluster<"ListConfigResources">("DESCRIBE_CONFIGS", ({ errorCode }) =>
  newListConfigResourcesResponse({ errorCode }),
);

export const updateFeatures = onCluster<"UpdateFeatures">("ALTER", (error) => newUpdateFeaturesResponse(error));

export const electLeaders = onCluster<"ElectLeaders">("ALTER", (error, { topicPartitions }, { version }) =>
  newElectLeadersResponse({
    errorCode: version >= 1 ? error.errorCode : 0,
    replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ partitionId, ...error })),
    })),
  }),
);

export const alterPartitionReassignments = onCluster<"AlterPartitionReassignments">("ALTER", (error, { topics }) =>
  newAlterPartitionReassignmentsResponse({
    ...error,
    responses: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...error })),
    })),
  }),
);

export const listPartitionReassignments = onCluster<"ListPartitionReassignments">("DESCRIBE", (error, { topics }) =>
  newListPartitionReassignmentsResponse({
    ...error,
    topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => newReassignment({ partitionIndex })),
    })),
  }),
);

export const describeUserScramCredentials = onCluster<"DescribeUserScramCredentials">("DESCRIBE", (error, { users }) =>
  newDescribeUserScramCredentialsResponse({
    ...error,
    results: (users ?? []).map(() => ({ user: "", ...error, credentialInfos: [] })),
  }),
);

const alterAnyCredentials = controllerRule("AlterUserScramCredentials", "ALTER");

/** Unlike in Kafka, ALTER on the cluster is not enough to take over a super user's account (BA9). */
export const alterUserScramCredentials: Rule<"AlterUserScramCredentials"> = (request, context) => {
  const rejected = alterAnyCredentials(request, context);
  if (rejected !== null) return rejected;
  const isAllowed = ({ name }: { readonly name: string }) => context.access.checkPasswordChange(name);
  const [deletions, deniedDeletions] = split(request.deletions, isAllowed);
  const [upsertions, deniedUpsertions] = split(request.upsertions, isAllowed);
  const errors = Array.from(new Set([...deniedDeletions, ...deniedUpsertions].map(({ name }) => name)), (user) => ({
    user,
    errorCode: CLUSTER_DENIED,
    errorMessage: `User:${user} is in super.users, so only a super user can change or delete its password`,
  }));
  return {
    permitted: { deletions, upsertions },
    amend: (response) => ({ ...response, results: [...response.results, ...errors] }),
  };
};
