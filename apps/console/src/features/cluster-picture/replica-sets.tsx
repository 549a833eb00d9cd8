import { Check, Crown, type LucideIcon, RefreshCw, X } from "lucide-react";
import { memo } from "react";
import { formatCompact, formatInteger } from "../../format/numbers.ts";
import type { ReplicaState } from "../../replicas/replica-state.ts";
import { classNames } from "../../ui/class-names.ts";
import type { Placement, ReplicaSet } from "./placement.ts";

const STYLES: Record<ReplicaState, { label: string; icon: LucideIcon; text: string; shape: string }> = {
  leader: { label: "Leader", icon: Crown, text: "text-accent", shape: "border-transparent bg-accent text-accent-ink" },
  // Most replicas are in sync, so they are plain, and colour is left to those that are not.
  "in-sync": { label: "In sync", icon: Check, text: "text-good", shape: "border-line bg-hover text-ink-2" },
  "catching-up": {
    label: "Behind",
    icon: RefreshCw,
    text: "text-warn",
    shape: "border-dashed border-g-orange text-ink",
  },
  offline: { label: "Offline", icon: X, text: "text-bad", shape: "border-transparent bg-bad-soft text-bad" },
};

interface ReplicaSetsProps {
  topic: string;
  broker: number;
  /** Null while it loads. */
  placement: Placement | null;
  /** The card is too narrow for the names of the states. */
  isCompact: boolean;
}

/** A broker's replicas of one topic: a line for each state. */
export const ReplicaSets = memo(function ReplicaSets({ topic, broker, placement, isCompact }: ReplicaSetsProps) {
  if (placement === null) return <span className="h-5 w-2/3 rounded bg-hover" />;
  const sets = placement.sets.filter((set) => set.broker === broker);
  if (sets.length === 0) return <span className="text-2xs text-ink-3">No replicas</span>;
  return sets.map((set) => {
    const { label, icon: Icon, text } = STYLES[set.state];
    return (
      <div key={set.state} className="live-value flex gap-1" data-set={set.state} data-count={set.count}>
        <span
          className={classNames("flex h-5 shrink-0 items-center gap-1 text-2xs", !isCompact && "w-14")}
          title={label}
        >
          <Icon aria-hidden size={12} strokeWidth={2.5} className={classNames("shrink-0", text)} />
          <span className={isCompact ? "sr-only" : "whitespace-nowrap text-ink-2"}>{label}</span>
        </span>
        <span className="flex min-w-0 flex-1 flex-wrap items-center gap-0.5">
          {set.replicas.length > 0 ? (
            <Chips topic={topic} set={set} />
          ) : (
            <Bar set={set} partitions={placement.partitions} />
          )}
          {set.lag > 0 && <span className="text-2xs text-warn num">{formatCompact(set.lag)} to fetch</span>}
        </span>
      </div>
    );
  });
});

function Chips({ topic, set: { broker, state, replicas } }: { topic: string; set: ReplicaSet }) {
  return replicas.map(({ partition, isLeader, progress }) => (
    <span
      key={partition}
      title={`${topic}-${partition}`}
      data-partition={partition}
      // `useSliding` moves this chip from the card of the previous leader, or a new replica from its leader.
      data-slides={isLeader ? `${topic}/${partition}` : `${topic}/${partition}/${broker}`}
      data-origin={`${topic}/${partition}`}
      data-lane={broker}
      className={classNames(
        "grid h-5 min-w-5 place-items-center rounded-[5px] border text-2xs font-semibold num",
        STYLES[state].shape,
      )}
      style={
        progress === null
          ? undefined
          : {
              background: `linear-gradient(0deg, color-mix(in srgb, var(--g-orange) 40%, transparent) ${progress * 100}%, transparent 0)`,
            }
      }
    >
      {partition}{" "}
    </span>
  ));
}

/** The length is the share of the topic's partitions. */
function Bar({ set: { state, count }, partitions }: { set: ReplicaSet; partitions: number }) {
  return (
    <span className="flex w-full items-center gap-1.5">
      <span className="flex-1">
        <span
          className={classNames(
            "block h-2.5 min-w-1 rounded-sm border transition-[width] duration-700",
            STYLES[state].shape,
          )}
          style={{ width: `${(count / partitions) * 100}%` }}
        />
      </span>
      <span className="min-w-5 text-right text-2xs font-semibold num">{formatInteger(count)}</span>
    </span>
  );
}
