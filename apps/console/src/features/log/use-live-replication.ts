import { type PartitionLogs, placementOfRow, type ReplicaPlacement } from "@vitrine/api";
import { useMemo } from "react";
import { useStore } from "zustand";
import { useQuorumReason } from "../../live/outage.ts";
import { useLiveView } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import type { LiveLeadership } from "./partition-story.ts";

/** The snapshot with the ISR of the live view, from which the rest of the page counts too (PV1). */
export function useLiveReplication(topic: string, snapshot: PartitionLogs): [PartitionLogs, LiveLeadership] {
  useLiveView(`topic:${topic}`);
  const unavailable = useOfflineNodes();
  const hasQuorum = useQuorumReason() === null;
  // As JSON, so that a change of offsets does not render the picture.
  const json = useStore(liveStore, ({ views }) => {
    const row = views.get(`topic:${topic}`)?.rows.get(String(snapshot.partition))?.row;
    return row && JSON.stringify(placementOfRow(row));
  });
  return useMemo(() => {
    if (json === undefined) return [snapshot, { leader: snapshot.leader, unavailable, hasQuorum }];
    const { leader, isr } = JSON.parse(json) as ReplicaPlacement;
    const replicas = snapshot.replicas.map((replica) => ({ ...replica, in_sync: isr.includes(replica.broker) }));
    return [
      { ...snapshot, replicas },
      { leader, unavailable, hasQuorum },
    ];
  }, [snapshot, json, unavailable, hasQuorum]);
}
