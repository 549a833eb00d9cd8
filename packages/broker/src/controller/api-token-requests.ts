/**
 * Kafka has no request for API tokens, so a node sends a change to the controller in a request that alters no configs
 * and carries a private tag. The response has one row with the result.
 */
import type { ApiTokenChange } from "@vitrine/metadata";
import {
  API_TOKEN_TAG,
  ApiKey,
  jsonTag,
  newIncrementalAlterConfigsRequest,
  tagJson,
  type IncrementalAlterConfigsRequest,
} from "@vitrine/protocol/types";

export function apiTokenRequest(change: ApiTokenChange): IncrementalAlterConfigsRequest {
  return newIncrementalAlterConfigsRequest({ unknownTags: [jsonTag(API_TOKEN_TAG, change)] });
}

/** null for an ordinary request. Call it only for requests that one of the cluster's own nodes built. */
export function apiTokenChangeIn(apiKey: number, body: unknown): ApiTokenChange | null {
  if (apiKey !== ApiKey.IncrementalAlterConfigs) return null;
  const request = body as IncrementalAlterConfigsRequest;
  return request.resources.length > 0 ? null : (tagJson(request, API_TOKEN_TAG) as ApiTokenChange | null);
}
