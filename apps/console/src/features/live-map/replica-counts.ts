/** Counts the replicas on the map by state, for its headline. */
import { replicasOf, type Row } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";
import { replicaState } from "../../replicas/replica-state.ts";
import type { Tone } from "../../ui/status.tsx";

export interface ReplicaCounts {
  readonly total: number;
  readonly offline: number;
  readonly outOfSync: number;
  /** Partitions without an online leader. */
  readonly leaderless: number;
}

export function countReplicas(rows: Iterable<Row>, offlineNodes: ReadonlySet<number>): ReplicaCounts {
  const counts = { total: 0, offline: 0, outOfSync: 0, leaderless: 0 };
  for (const row of rows) {
    const states = replicasOf(row).map((replica) =>
      replicaState({ ...replica, offline: offlineNodes.has(replica.node) }),
    );
    counts.total += states.length;
    counts.offline += states.filter((state) => state === "offline").length;
    counts.outOfSync += states.filter((state) => state === "catching-up").length;
    if (!states.includes("leader")) counts.leaderless++;
  }
  return counts;
}

/** The map's headline, such as "35 of 105 replicas are offline". */
export function describeReplicas(
  { total, offline, outOfSync, leaderless }: ReplicaCounts,
  hasQuorum = true,
): {
  readonly tone: Tone;
  readonly text: string;
} {
  const share = (count: number) =>
    `${formatInteger(count)} of ${plural(total, "replica")} ${count === 1 ? "is" : "are"}`;
  const parts = [];
  if (leaderless > 0) parts.push(`${plural(leaderless, "partition")} ${leaderless === 1 ? "has" : "have"} no leader`);
  if (offline > 0) parts.push(`${share(offline)} offline`);
  if (outOfSync > 0) parts.push(`${offline > 0 ? formatInteger(outOfSync) : share(outOfSync)} out of sync`);
  // Without a quorum, an offline follower stays in the ISR and blocks its leader's writes.
  const isFailing = leaderless > 0 || (offline > 0 && !hasQuorum);
  if (parts.length > 0) return { tone: isFailing ? "bad" : "warn", text: parts.join(", ") };
  return { tone: "good", text: total === 1 ? "The replica is in sync" : `All ${plural(total, "replica")} are in sync` };
}
