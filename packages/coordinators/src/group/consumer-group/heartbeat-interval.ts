/**
 * Chooses a member's next heartbeat interval. Members learn of changes only from heartbeat responses, so the interval
 * determines how quickly a change reaches them.
 */
import type { ConsumerGroupConfig } from "../cluster-view.ts";

/** The longest interval for a member that is waiting for an assignment, whatever the configured interval. */
const WAITING_MS = 500;
/**
 * If no interval is configured, it grows by this much per member, which limits idle heartbeats to 40 per second until
 * the default interval is reached.
 */
const PER_MEMBER_MS = 25;
const UNSET_MIN_MS = 250;

export function nextHeartbeatMs(
  { heartbeatIntervalMs, isHeartbeatIntervalSet }: ConsumerGroupConfig,
  {
    isWaiting,
    memberCount,
  }: { readonly isWaiting: boolean; /** Over all groups of the coordinator. */ readonly memberCount: number },
): number {
  const unset = Math.max(UNSET_MIN_MS, memberCount * PER_MEMBER_MS);
  const idle = isHeartbeatIntervalSet ? heartbeatIntervalMs : Math.min(heartbeatIntervalMs, unset);
  return isWaiting ? Math.min(idle, WAITING_MS) : idle;
}
