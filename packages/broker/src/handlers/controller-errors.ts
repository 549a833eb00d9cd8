/** The error responses to controller requests from clients. */
import { errorCode, type ErrorName } from "@vitrine/core";
import { ApiKey, CLIENT_ADVERTISED, type DeleteTopicsRequest, RequestItems } from "@vitrine/protocol/types";

const LAST_VERSION_WITH_TOPIC_NAMES = 5;

/** Returns null for an API that clients cannot send. */
export function controllerErrorResponse(
  apiKey: number,
  body: unknown,
  error: ErrorName,
  errorMessage: string,
): object | null {
  const fields = { errorCode: errorCode(error), errorMessage };
  // Its clients before version 2 may read only the result of each feature.
  if (apiKey === ApiKey.UpdateFeatures)
    return { ...new RequestItems(apiKey, 1, body).respond({ depth: 1, errorOf: () => fields }), ...fields };
  // The body does not show its version, which changes the list of items only in DeleteTopics.
  const hasTopicNames = apiKey === ApiKey.DeleteTopics && (body as DeleteTopicsRequest).topics.length === 0;
  const version = hasTopicNames ? LAST_VERSION_WITH_TOPIC_NAMES : CLIENT_ADVERTISED.get(apiKey)?.max;
  if (version === undefined) return null;
  return new RequestItems(apiKey, version, body).reject(fields);
}

export const NO_AUTHORIZER = "no authorizer is configured: all operations are allowed";

/** The response to CreateAcls or DeleteAcls without an authorizer. */
export function securityDisabled(apiKey: number, body: unknown): object | null {
  return controllerErrorResponse(apiKey, body, "SECURITY_DISABLED", NO_AUTHORIZER);
}
