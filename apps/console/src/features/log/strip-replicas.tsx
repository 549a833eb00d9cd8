import { isBelowMinIsr, replicasOf } from "@vitrine/api";
import { Crown } from "lucide-react";
import { plural } from "../../format/numbers.ts";
import { useRow } from "../../live/selectors.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";

/** An in-sync follower trails a busy leader by a few batches. */
const NOTABLE_LAG = 1_000;

/** A partition's leader and ISR, and the replicas that are offline or behind. */
export function StripReplicas({ topic, partition }: { topic: string; partition: number }) {
  const row = useRow(`topic:${topic}`, String(partition));
  const offline = useOfflineNodes();
  if (row === undefined) return null;
  const replicas = replicasOf(row).toSorted((a, b) => a.node - b.node);
  const isr = replicas.filter(({ inIsr, node }) => inIsr && !offline.has(node));
  const leader = isr.find(({ isLeader }) => isLeader)?.node;
  const lagging = replicas.flatMap(({ node, inIsr, lag }) => {
    if (offline.has(node)) return `Broker ${node} is offline`;
    if (inIsr && (lag ?? 0) < NOTABLE_LAG) return [];
    return `Broker ${node} is ${lag ? `${plural(lag, "offset")} behind` : "out of sync"}`;
  });
  const tone = leader === undefined || isBelowMinIsr(row) ? "text-bad" : "text-warn";
  return (
    <p className="live-value flex min-w-0 flex-wrap gap-x-3 text-xs text-ink-2 num" data-testid="log-replicas">
      <span className="flex items-center gap-1">
        <Crown aria-hidden size={12} className="text-g-orange" />
        Leader {leader ?? "none"}
      </span>{" "}
      <span title="The brokers with an in-sync replica">ISR {isr.map(({ node }) => node).join(", ") || "none"}</span>{" "}
      {lagging.length > 0 && <span className={`font-medium ${tone}`}>{lagging.join(". ")}</span>}
    </p>
  );
}
