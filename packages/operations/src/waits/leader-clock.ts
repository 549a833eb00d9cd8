/**
 * Converts the times of a group's memberships to the clock of a partition's leader (GR9). The coordinator dates joins,
 * the leader dates fetches, and the clocks of two hosts can differ by far more than the time between the two.
 */
import type { Membership, NodeId } from "@vitrine/core";
import type { Admin, GroupDescription } from "@vitrine/kafka-client";

/** Null if one of the two brokers does not respond. */
export async function onClockOf(
  admin: Admin,
  leader: NodeId,
  { group, coordinator }: GroupDescription,
  memberships: readonly Membership[],
): Promise<readonly Membership[] | null> {
  if (leader === coordinator || memberships.length === 0) return memberships;
  const readings: number[] = [];
  for (const node of [leader, coordinator, leader]) {
    const evidence = await admin.groupEvidence(node, group, []);
    if (evidence === null) return null;
    // Release 0.6.0 does not report its clock.
    if (evidence.wallMs === undefined) return memberships;
    readings.push(evidence.wallMs);
  }
  // When the coordinator read its clock, the leader's was between its two readings. Each membership gets the wider
  // bounds, so however long the requests took, it still covers all fetches of its member.
  const [beforeMs, coordinatorMs, afterMs] = readings as [number, number, number];
  return memberships.map(({ sinceMs, untilMs, ...client }) => ({
    ...client,
    sinceMs: sinceMs - coordinatorMs + beforeMs,
    ...(untilMs !== undefined && { untilMs: untilMs - coordinatorMs + afterMs }),
  }));
}
