import { partitionColumns, replicasOf } from "@vitrine/api";
import type { Row } from "@vitrine/api";
import { ReplicaChip } from "../../replicas/replica-chip.tsx";
import { ReplicaBars } from "../../replicas/replica-bars.tsx";
import { useLiveView, useRows } from "../../live/selectors.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { TopicLink } from "../../shell/links.tsx";

/** The live leaders, ISRs and log positions of a scenario's topic. */
export function LiveTopic({ topic }: { topic: string }) {
  const view = `topic:${topic}`;
  useLiveView(view);
  const rows = useRows(view).toSorted((a, b) => partitionColumns.get(a, "p") - partitionColumns.get(b, "p"));
  if (rows.length === 0) return null;
  return (
    <div className="animated-bars min-w-0">
      <TopicLink topic={topic} className="link text-xs font-medium" />
      <ul className="mt-1 flex flex-col gap-1.5">
        {rows.map((row) => (
          <LivePartition key={partitionColumns.get(row, "p")} row={row} />
        ))}
      </ul>
    </div>
  );
}

function LivePartition({ row }: { row: Row }) {
  const offline = useOfflineNodes();
  const replicas = replicasOf(row).map((replica) => ({ ...replica, offline: offline.has(replica.node) }));
  return (
    <li className="grid grid-cols-[1.5rem_minmax(8rem,auto)_minmax(0,1fr)] items-center gap-2">
      <span className="text-right text-xs text-ink-3 num">{partitionColumns.get(row, "p")}</span>
      <span className="flex items-center gap-1">
        {replicas.map((replica) => (
          <ReplicaChip key={replica.node} replica={replica} />
        ))}
      </span>
      <ReplicaBars replicas={replicas} highWatermark={partitionColumns.get(row, "hw")} />
    </li>
  );
}
