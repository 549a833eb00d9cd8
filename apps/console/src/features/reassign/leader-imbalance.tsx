import { isrOf, partitionColumns } from "@vitrine/api";
import { Crown } from "lucide-react";
import { useState } from "react";
import { useStore } from "zustand";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { plural } from "../../format/numbers.ts";
import { liveStore } from "../../live/store.ts";
import { Button } from "../../ui/button.tsx";
import { ElectLeadersDialog, useElectionPreview } from "./elect-leaders-dialog.tsx";

/** Offers an election if preferred leaders are available but not leading. */
export function ClusterLeaderImbalance() {
  return <LeaderImbalance count={useElectionPreview().data?.elected.length ?? 0} />;
}

/** Offers an election for one topic, based on its live view. */
export function TopicLeaderImbalance({ topic }: { topic: string }) {
  const count = useStore(liveStore, ({ views }) => {
    let imbalanced = 0;
    for (const { row } of views.get(`topic:${topic}`)?.rows.values() ?? []) {
      const preferred = partitionColumns.get(row, "replicas")[0] ?? -1;
      if (partitionColumns.get(row, "leader") !== preferred && isrOf(row).includes(preferred)) imbalanced += 1;
    }
    return imbalanced;
  });
  return <LeaderImbalance count={count} topic={topic} />;
}

/** Hidden while `count` is 0. */
function LeaderImbalance({ count, topic }: { count: number; topic?: string }) {
  const [open, setOpen] = useState(false);
  return (
    <>
      {count > 0 && (
        <section
          aria-label="Preferred leaders"
          className="panel flex flex-wrap items-center gap-x-3 gap-y-2 px-4 py-2 text-sm"
          data-testid="leaders-away"
        >
          <Crown aria-hidden size={15} className="shrink-0 text-ink-3" />
          <span className="min-w-0 flex-1">
            {plural(count, "partition")} {count === 1 ? "is" : "are"} not led by the preferred leader.
          </span>
          <Button
            mutates
            size="small"
            onClick={() => setOpen(true)}
            requires={ADMINISTRATOR}
            data-testid="elect-leaders"
          >
            Elect preferred leaders
          </Button>
        </section>
      )}
      {open && <ElectLeadersDialog {...(topic === undefined ? {} : { topic })} onClose={() => setOpen(false)} />}
    </>
  );
}
