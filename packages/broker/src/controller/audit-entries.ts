/**
 * The controller owns the audit log. A node that acts on records, groups or processes reports the action to it in a
 * request that alters no configs and carries a private tag.
 */
import {
  ACTION_TAG,
  ApiKey,
  type AuditEntry,
  type IncrementalAlterConfigsRequest,
  INTERNAL_OPERATIONS,
  jsonTag,
  newIncrementalAlterConfigsRequest,
  payloadOf,
} from "@vitrine/protocol/types";

export function auditEntryRequest(entry: AuditEntry): IncrementalAlterConfigsRequest {
  return newIncrementalAlterConfigsRequest({ unknownTags: [jsonTag(ACTION_TAG, entry)] });
}

/** Returns the audit entry that a request carries, or null for an ordinary request. */
export function auditEntryOf(apiKey: number, body: unknown): AuditEntry | null {
  if (apiKey !== ApiKey.IncrementalAlterConfigs) return null;
  const request = body as IncrementalAlterConfigsRequest;
  return request.resources.length > 0 ? null : payloadOf(request, INTERNAL_OPERATIONS.recordAction);
}
