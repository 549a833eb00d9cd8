import { ChevronFirst, ChevronLast, ChevronLeft, ChevronRight, type LucideIcon, Route, X } from "lucide-react";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { Button } from "../../ui/button.tsx";
import type { Anchor } from "./anchor.ts";
import { anchorAfter, type Axis, type Move } from "./axis.ts";

interface Props {
  partition: number;
  axis: Axis;
  anchor: Anchor;
  isTracing: boolean;
  onAnchor: (anchor: Anchor) => void;
  onTrace: (() => void) | null;
}

/** The buttons that page through a partition's log and trace its next record. */
export function PictureButtons({ partition, axis, anchor, isTracing, onAnchor, onTrace }: Props) {
  const isAttached = useIsAttached();
  const { log, window, offsetsPerColumn } = axis;
  const isFollowing = anchor.kind === "latest";
  const atStart = window.from > log.from ? null : "These are the first records.";
  const atEnd = isFollowing ? "These are the latest records." : null;
  const moves: readonly (readonly [Move, LucideIcon, label: string, testId: string, disabledReason: string | null])[] =
    [
      ["start", ChevronFirst, "First records", "log-to-start", atStart],
      ["earlier", ChevronLeft, "Earlier records", "log-earlier", atStart],
      ["later", ChevronRight, "Later records", "log-later", atEnd],
      ["latest", ChevronLast, "Follow the latest records", "log-to-latest", atEnd],
    ];
  return (
    <div className="-mr-2 ml-auto flex items-center">
      {offsetsPerColumn > 1 ? (
        <Button
          size="small"
          tone="ghost"
          title="Records arrive too fast to be drawn one by one. This stops the window at the latest ones."
          onClick={() => onAnchor({ kind: "until", offset: log.to })}
          data-testid="log-show-records"
        >
          Show records
        </Button>
      ) : (
        (atStart === null || !isFollowing) &&
        moves.map(([move, Icon, label, testId, disabledReason]) => (
          <Button
            key={move}
            size="small"
            tone="ghost"
            icon={<Icon aria-hidden size={14} className={move === "latest" && !isFollowing ? "text-accent" : ""} />}
            aria-label={`${label} of partition ${partition}`}
            title={label}
            disabledReason={disabledReason}
            className="aria-disabled:border-transparent aria-disabled:bg-transparent aria-disabled:opacity-40"
            onClick={() => onAnchor(anchorAfter(move, axis))}
            data-testid={testId}
          />
        ))
      )}
      {onTrace !== null && !isAttached && (
        <Button
          size="small"
          tone="ghost"
          icon={isTracing ? <X aria-hidden size={13} /> : <Route aria-hidden size={13} />}
          aria-expanded={isTracing}
          aria-label={`Trace the next record of partition ${partition}`}
          title={isTracing ? "Close the trace" : "Trace the next record through the replicas to its consumers"}
          onClick={onTrace}
          data-testid="log-trace"
        >
          Trace
        </Button>
      )}
    </div>
  );
}
