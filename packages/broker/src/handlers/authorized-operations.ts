/**
 * Authorized operations as bit fields. Without an authorizer, all operations are allowed (Kafka's
 * `AclEntry.supportedOperations`).
 */
import { ACL_OPERATION_CODES, type AclResourceType } from "@vitrine/core";
import { OPERATIONS_OF } from "@vitrine/security";

function allOperations(type: AclResourceType): number {
  return OPERATIONS_OF[type].reduce((bits, operation) => bits | (1 << ACL_OPERATION_CODES[operation]), 0);
}

export const TOPIC_OPERATIONS = allOperations("TOPIC");
export const GROUP_OPERATIONS = allOperations("GROUP");
export const CLUSTER_OPERATIONS = allOperations("CLUSTER");
