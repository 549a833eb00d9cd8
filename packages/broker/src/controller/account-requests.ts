/**
 * Kafka has no request for API tokens, user states, losses or discards, so a node sends a change to the controller in a
 * request that alters no configs and carries a private tag. The response has one row with the result.
 */
import type { Uuid } from "@vitrine/core";
import {
  API_TOKEN_TAG,
  ApiKey,
  type ApiTokenChange,
  DISCARDS_TAG,
  type IncrementalAlterConfigsRequest,
  INTERNAL_OPERATIONS,
  jsonTag,
  newIncrementalAlterConfigsRequest,
  payloadOf,
  RECORD_LOSS_TAG,
  USER_CHANGE_TAG,
  type UserChange,
} from "@vitrine/protocol/types";

export function apiTokenRequest(change: ApiTokenChange): IncrementalAlterConfigsRequest {
  return newIncrementalAlterConfigsRequest({ unknownTags: [jsonTag(API_TOKEN_TAG, change)] });
}

export function userChangeRequest(change: UserChange): IncrementalAlterConfigsRequest {
  return newIncrementalAlterConfigsRequest({ unknownTags: [jsonTag(USER_CHANGE_TAG, change)] });
}

export function dismissLossesRequest(topicId: Uuid): IncrementalAlterConfigsRequest {
  return newIncrementalAlterConfigsRequest({ unknownTags: [jsonTag(RECORD_LOSS_TAG, topicId)] });
}

export function dismissDiscardsRequest(topicId: Uuid): IncrementalAlterConfigsRequest {
  return newIncrementalAlterConfigsRequest({ unknownTags: [jsonTag(DISCARDS_TAG, topicId)] });
}

/** null for an ordinary request. Call it only for requests that one of the cluster's own nodes built. */
export function accountCommandIn(apiKey: number, body: unknown) {
  if (apiKey !== ApiKey.IncrementalAlterConfigs) return null;
  const request = body as IncrementalAlterConfigsRequest;
  if (request.resources.length > 0) return null;
  const token = payloadOf(request, INTERNAL_OPERATIONS.alterApiToken);
  if (token !== null) return { type: "alterApiToken", id: token.id, token: token.token } as const;
  const topicId = payloadOf(request, INTERNAL_OPERATIONS.dismissLosses);
  if (topicId !== null) return { type: "dismissLosses", topicId } as const;
  const discardedIn = payloadOf(request, INTERNAL_OPERATIONS.dismissDiscards);
  if (discardedIn !== null) return { type: "dismissDiscards", topicId: discardedIn } as const;
  const change = payloadOf(request, INTERNAL_OPERATIONS.alterUser);
  return change && ({ type: "alterUser", change } as const);
}
