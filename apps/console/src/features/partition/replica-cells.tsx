import type { Row } from "@vitrine/api";
import { useEffect, useRef, useState } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { ReplicaChip } from "../../replicas/replica-chip.tsx";
import { replicaColours, replicaState } from "../../replicas/replica-state.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { offsetGrid } from "./offset-cells.ts";
import type { OffsetCell } from "./offset-cells.ts";

function fillOf(cell: OffsetCell, colour: string): React.CSSProperties {
  if (cell === "disk") return { background: colour };
  if (cell === "log") return { background: `color-mix(in srgb, ${colour} 40%, transparent)` };
  return cell === "deleted" ? { opacity: 0.35 } : {};
}

/** One row per replica and one cell per offset, with the same data as numbers. */
export function ReplicaCellGrid({ row }: { row: Row }) {
  const offline = useOfflineNodes();
  const { from, highWatermark, replicas } = offsetGrid(row);
  return (
    <div className="flex flex-col gap-3" data-testid="replica-cells">
      {replicas.map(({ replica, cells }) => {
        const status = { ...replica, offline: offline.has(replica.node) };
        return (
          <div key={replica.node} data-testid={`replica-cells-${replica.node}`}>
            <p className="mb-1 flex flex-wrap items-center gap-x-3 gap-y-0.5 text-xs text-ink-2 num">
              <ReplicaChip replica={status} />
              <span>
                log end{" "}
                <span className="font-medium text-ink" data-testid={`replica-cells-${replica.node}-end`}>
                  {formatInteger(replica.logEnd)}
                </span>
              </span>
              <span>on disk {formatInteger(replica.durableEnd)}</span>
              {!replica.isLeader && <span>lag {formatInteger(replica.lag)}</span>}
              <LastAppend end={replica.logEnd} label={replica.isLeader ? "written" : "fetched"} />
            </p>
            <div aria-hidden className="relative grid auto-cols-fr grid-flow-col gap-px">
              {cells.map((cell, at) => (
                <span
                  key={from + at}
                  className="h-5 rounded-[2px] bg-hover"
                  style={fillOf(cell, replicaColours[replicaState(status)])}
                />
              ))}
              {highWatermark !== null && (
                <span
                  className="absolute -inset-y-1 w-0.5 rounded bg-ink"
                  style={{ left: `calc(${highWatermark * 100}% - 1px)` }}
                />
              )}
            </div>
          </div>
        );
      })}
      <p aria-hidden className="grid grid-cols-4 text-2xs text-ink-3 num">
        {[0, 10, 20, 30].map((at) => (
          <span key={at}>{formatInteger(from + at)}</span>
        ))}
      </p>
    </div>
  );
}

/** The number of offsets appended in the last view update, which can span several fetches. */
function LastAppend({ end, label }: { end: number | null; label: string }) {
  const before = useRef(end);
  const [last, setLast] = useState<{ readonly count: number; readonly to: number } | null>(null);
  useEffect(() => {
    if (end !== null && before.current !== null && end > before.current)
      setLast({ count: end - before.current, to: end });
    before.current = end;
  }, [end]);
  return last === null ? null : (
    <span key={last.to} className="flash rounded px-1 font-medium text-ink">
      +{formatInteger(last.count)} {label}
    </span>
  );
}
