import { errorCode } from "@vitrine/core";
import type { BrokerParts } from "../requests/request.ts";

/**
 * A reset deletes groups that have members, which Kafka never does. Clients treat a heartbeat's GROUP_ID_NOT_FOUND as
 * fatal, and rejoin after UNKNOWN_MEMBER_ID.
 */
export function rejoiningAfterReset<Response extends { readonly errorCode: number }>(
  { runtime }: BrokerParts,
  memberEpoch: number,
  response: Response,
): Response {
  const isDeleted = memberEpoch !== 0 && response.errorCode === errorCode("GROUP_ID_NOT_FOUND");
  return isDeleted && runtime.config.ephemeral ? { ...response, errorCode: errorCode("UNKNOWN_MEMBER_ID") } : response;
}
