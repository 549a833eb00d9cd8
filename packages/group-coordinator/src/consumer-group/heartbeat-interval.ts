/**
 * Chooses a member's next heartbeat interval. Members learn of changes only from heartbeat responses, so the interval
 * determines how quickly a change reaches them.
 */
import type { ConsumerGroupConfig } from "../cluster-view.ts";

/** Who waits for something is asked to be back so soon, whatever is set. */
const WAITING_MS = 500;
/** Where nobody has set an interval, each member adds so much to it: one coordinator is sent 40 idle heartbeats a second at most. */
const PER_MEMBER_MS = 25;
const UNSET_MIN_MS = 250;

export function nextHeartbeatMs(
  { heartbeatIntervalMs, isHeartbeatIntervalSet }: ConsumerGroupConfig,
  {
    isWaiting,
    memberCount,
  }: { readonly isWaiting: boolean; /** Of all groups of the coordinator. */ readonly memberCount: number },
): number {
  const unset = Math.max(UNSET_MIN_MS, memberCount * PER_MEMBER_MS);
  const idle = isHeartbeatIntervalSet ? heartbeatIntervalMs : Math.min(heartbeatIntervalMs, unset);
  return isWaiting ? Math.min(idle, WAITING_MS) : idle;
}
