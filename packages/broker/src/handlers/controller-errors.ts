/**
 * Builds the error response for each controller request from a client, with an error per item if the response has
 * items.
 */
import { errorCode, ZERO_UUID, type ErrorName } from "@vitrine/core";
import {
  ApiKey,
  newAlterClientQuotasResponse,
  newAlterConfigsResponse,
  newAlterPartitionReassignmentsResponse,
  newAlterUserScramCredentialsResponse,
  newCreateAclsResponse,
  newCreatePartitionsResponse,
  newCreateTopicsResponse,
  newCreateTopicsResponseCreatableTopicResult,
  newDeleteAclsResponse,
  newDeleteTopicsResponse,
  newDeleteTopicsResponseDeletableTopicResult,
  newElectLeadersResponse,
  newIncrementalAlterConfigsResponse,
  newListPartitionReassignmentsResponse,
  newUnregisterBrokerResponse,
  newUpdateFeaturesResponse,
  type AlterClientQuotasRequest,
  type AlterConfigsRequest,
  type AlterUserScramCredentialsRequest,
  type CreateAclsRequest,
  type CreatePartitionsRequest,
  type CreateTopicsRequest,
  type DeleteAclsRequest,
  type DeleteTopicsRequest,
  type IncrementalAlterConfigsRequest,
  type UpdateFeaturesRequest,
} from "@vitrine/protocol/types";
import type { ErrorFields } from "../authorization/rule.ts";

/** Returns null for an API that is not listed here. */
export function controllerErrorResponse(
  apiKey: number,
  body: unknown,
  error: ErrorName,
  message: string,
): object | null {
  const errorFields = { errorCode: errorCode(error), errorMessage: message };
  switch (apiKey) {
    case ApiKey.CreateTopics:
      return newCreateTopicsResponse({
        topics: (body as CreateTopicsRequest).topics.map(({ name }) =>
          newCreateTopicsResponseCreatableTopicResult({ name, ...errorFields }),
        ),
      });
    case ApiKey.DeleteTopics: {
      const { topics, topicNames } = body as DeleteTopicsRequest;
      const requested = topics.length > 0 ? topics : topicNames.map((name) => ({ name, topicId: ZERO_UUID }));
      return newDeleteTopicsResponse({
        responses: requested.map(({ name, topicId }) =>
          newDeleteTopicsResponseDeletableTopicResult({ name, topicId, ...errorFields }),
        ),
      });
    }
    case ApiKey.CreatePartitions:
      return newCreatePartitionsResponse({
        results: (body as CreatePartitionsRequest).topics.map(({ name }) => ({ name, ...errorFields })),
      });
    case ApiKey.AlterConfigs:
      return newAlterConfigsResponse({ responses: perResource(body as AlterConfigsRequest, errorFields) });
    case ApiKey.IncrementalAlterConfigs:
      return newIncrementalAlterConfigsResponse({
        responses: perResource(body as IncrementalAlterConfigsRequest, errorFields),
      });
    case ApiKey.ElectLeaders:
      return newElectLeadersResponse({ errorCode: errorFields.errorCode });
    case ApiKey.AlterPartitionReassignments:
      return newAlterPartitionReassignmentsResponse(errorFields);
    case ApiKey.ListPartitionReassignments:
      return newListPartitionReassignmentsResponse(errorFields);
    case ApiKey.AlterClientQuotas:
      return newAlterClientQuotasResponse({
        entries: (body as AlterClientQuotasRequest).entries.map(({ entity }) => ({ ...errorFields, entity })),
      });
    case ApiKey.AlterUserScramCredentials: {
      const { deletions, upsertions } = body as AlterUserScramCredentialsRequest;
      const users = new Set([...deletions, ...upsertions].map(({ name }) => name));
      return newAlterUserScramCredentialsResponse({ results: [...users].map((user) => ({ user, ...errorFields })) });
    }
    case ApiKey.CreateAcls:
      return newCreateAclsResponse({ results: (body as CreateAclsRequest).creations.map(() => errorFields) });
    case ApiKey.DeleteAcls:
      return newDeleteAclsResponse({
        filterResults: (body as DeleteAclsRequest).filters.map(() => ({ ...errorFields, matchingAcls: [] })),
      });
    case ApiKey.UnregisterBroker:
      return newUnregisterBrokerResponse(errorFields);
    case ApiKey.UpdateFeatures:
      return newUpdateFeaturesResponse({
        ...errorFields,
        results: (body as UpdateFeaturesRequest).featureUpdates.map(({ feature }) => ({ feature, ...errorFields })),
      });
    default:
      return null;
  }
}

export const NO_AUTHORIZER = "no authorizer is configured: all operations are allowed";

/** The response to CreateAcls or DeleteAcls without an authorizer. */
export function securityDisabled(apiKey: number, body: unknown): object | null {
  return controllerErrorResponse(apiKey, body, "SECURITY_DISABLED", NO_AUTHORIZER);
}

function perResource({ resources }: AlterConfigsRequest | IncrementalAlterConfigsRequest, errorFields: ErrorFields) {
  return resources.map(({ resourceType, resourceName }) => ({ resourceType, resourceName, ...errorFields }));
}
