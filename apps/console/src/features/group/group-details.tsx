import type { GroupFields } from "@vitrine/api";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { formatInteger, plural, unknown } from "../../format/numbers.ts";
import { generationOf } from "../../live/known.ts";
import { Stat } from "../../ui/panel.tsx";
import { hasHiddenTotals } from "../groups/hidden-totals.ts";
import { LastWritten } from "../topics/last-written.tsx";
import { CoordinatorStat } from "./coordinator-stat.tsx";

const CLASSIC = {
  epochLabel: "Generation",
  epochHint: "Incremented by each rebalance; commits from an older generation are rejected",
  assignorHint: "Classic protocol: all members rejoin for a rebalance, and the group leader assigns the partitions",
} as const;

const CONSUMER = {
  epochLabel: "Group epoch",
  epochHint: "Incremented when the members, their subscriptions or the topics change",
  assignorHint:
    "Consumer protocol (KIP-848): the coordinator assigns the partitions, and members rebalance incrementally",
} as const;

interface GroupDetailsProps {
  summary: GroupFields;
  coordinatorPartition: number | null;
}

/** How the group is coordinated. Few visits need this, so it is closed until asked for. */
export function GroupDetails({ summary, coordinatorPartition }: GroupDetailsProps) {
  const { epochLabel, epochHint, assignorHint } = summary.type === "classic" ? CLASSIC : CONSUMER;
  const isHidden = hasHiddenTotals(summary);
  // An attached cluster reports no commit times, so they are known only for the commits that the gateway has seen.
  const never = useIsAttached() ? unknown : "never";
  const lastCommit = summary.commit_ts === null ? never : <LastWritten ms={summary.commit_ts} />;
  return (
    <details className="mt-3 -mb-1.5 border-t border-line pt-2">
      <summary className="w-fit text-xs leading-6 font-medium text-ink-2 marker:text-ink-3" data-testid="group-details">
        Coordinator and protocol
      </summary>
      <dl className="my-2 grid grid-cols-2 gap-x-4 gap-y-3 sm:grid-cols-3 lg:grid-cols-5">
        <CoordinatorStat summary={summary} partition={coordinatorPartition} />
        <Stat label={epochLabel} testId="group-generation" hint={epochHint}>
          {formatInteger(generationOf(summary))}
        </Stat>
        <Stat label="Assignor" hint={assignorHint}>
          <span className="block truncate" data-testid="group-protocol">
            {summary.protocol ?? unknown}
          </span>
          <span className="block truncate text-2xs font-normal text-ink-3" data-testid="group-type">
            type {summary.type}
          </span>
        </Stat>
        <Stat label="Partitions" testId="group-partitions">
          {isHidden ? unknown : `${formatInteger(summary.partitions)} in ${plural(summary.topics_count, "topic")}`}
        </Stat>
        <Stat label="Last commit" testId="group-commit">
          {isHidden ? unknown : lastCommit}
        </Stat>
      </dl>
    </details>
  );
}
