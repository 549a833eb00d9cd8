import { isrOf, nodeColumns, partitionColumns } from "@vitrine/api";
import { Crown } from "lucide-react";
import { useState } from "react";
import { useStore } from "zustand";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { plural } from "../../format/numbers.ts";
import { useQuorumReason } from "../../live/outage.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useRows } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { useBrokerConfig } from "../../nodes/broker-config.ts";
import { ActionButton } from "../../ui/button.tsx";
import { isHidden } from "../topics/hidden-topics.ts";
import { ElectLeadersDialog, useElectionPreview } from "./elect-leaders-dialog.tsx";
import { describeLeaderReturn } from "./leader-return.ts";

/** Only a reassignment changes the preferred leaders unnoticed. */
const POLL_MS = 30_000;

/** Offers an election if preferred leaders are available but not leading. */
export function ClusterLeaderImbalance({ pollMs = POLL_MS }: { pollMs?: number }) {
  const elected = useElectionPreview(undefined, pollMs).data?.elected ?? [];
  if (usePointInTime() !== null) return null;
  return <LeaderImbalance count={elected.filter(({ topic }) => !isHidden(topic)).length} />;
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
  const noQuorum = useQuorumReason();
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
            <Explanation count={count} topic={topic} />
          </span>
          <ActionButton
            onClick={() => setOpen(true)}
            disabledReason={noQuorum}
            requires={ADMINISTRATOR}
            data-testid="elect-leaders"
          >
            Move leaders now
          </ActionButton>
        </section>
      )}
      {open && <ElectLeadersDialog {...(topic === undefined ? {} : { topic })} onClose={() => setOpen(false)} />}
    </>
  );
}

function Explanation({ count, topic }: { count: number; topic: string | undefined }) {
  const preview = useElectionPreview(undefined, POLL_MS).data;
  const config = useBrokerConfig();
  const changes = preview?.elected.filter((at) => (topic === undefined ? !isHidden(at.topic) : at.topic === topic));
  const brokers = useRows("cluster")
    .map((row) => nodeColumns.fields(row))
    .filter(({ id }) => changes?.some(({ to }) => to === id));
  return (
    <>
      {brokers.length === 1
        ? `Broker ${brokers[0]!.id} is in sync, but does not lead ${count} of its preferred partitions.`
        : `${plural(count, "partition")} ${count === 1 ? "is" : "are"} not led by the preferred leader.`}{" "}
      <span className="text-ink-2">{preview && config && describeLeaderReturn(brokers, preview, config)}</span>
    </>
  );
}
