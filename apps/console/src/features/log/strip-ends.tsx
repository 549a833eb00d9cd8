import { ChevronLeft, ChevronRight } from "lucide-react";
import type { ReactNode } from "react";
import { formatCompact, formatInteger } from "../../format/numbers.ts";
import { classNames } from "../../ui/class-names.ts";
import type { Move } from "./strip-items-list.tsx";
import { positionOf } from "./strip-layout.ts";
import type { Drawn } from "./use-strip.ts";

interface Props {
  drawn: Drawn;
  /** The width of each end. */
  endPx: number;
  isNarrow: boolean;
  onMove: (move: Move) => void;
}

const BUTTON = "absolute top-5.5 flex h-8 items-center rounded-md text-ink-2 hover:bg-hover hover:text-ink";

/** Each end of a strip is an end of the log, or a button that counts the offsets beyond it and moves there. */
export function StripEnds({ drawn, endPx, isNarrow, onMove }: Props) {
  const { layout, logStart, lastStable, highWatermark } = drawn;
  const format = isNarrow ? formatCompact : formatInteger;
  const stableX = lastStable < highWatermark ? positionOf(layout, lastStable) : null;
  return (
    <>
      {layout.from > logStart ? (
        <button
          type="button"
          data-testid="log-earlier"
          onClick={() => onMove("earlier")}
          style={{ left: -endPx, width: endPx }}
          className={classNames(BUTTON, "justify-end pr-1.5 text-right sm:gap-1.5")}
        >
          <ChevronLeft aria-hidden size={14} className="shrink-0" />
          <Figure caption="earlier">{formatCompact(layout.from - logStart)}</Figure>
        </button>
      ) : (
        <div
          data-testid="log-start"
          data-offset={logStart}
          title={logStart > 0 ? "Earlier records were deleted by retention or on request" : undefined}
          style={{ left: -endPx, width: endPx + 1 }}
          className={classNames(
            "absolute top-5.5 flex h-8 items-center justify-end border-r-2 border-ink-3 pr-1.5 text-right",
            logStart > 0 && "log-deleted",
          )}
        >
          <Figure caption={isNarrow ? "start" : "log start"}>{format(logStart)}</Figure>
        </div>
      )}
      {stableX !== null && (
        <span data-testid="log-stable" className="log-stable absolute top-5.5 h-8" style={{ left: stableX - 1 }} />
      )}
      {layout.to < highWatermark ? (
        <button
          type="button"
          data-testid="log-later"
          onClick={() => onMove("later")}
          style={{ left: layout.width, width: endPx }}
          className={classNames(BUTTON, "pl-1.5 text-left sm:gap-1.5")}
        >
          <Figure caption="later">{formatCompact(highWatermark - layout.to)}</Figure>
          <ChevronRight aria-hidden size={14} className="shrink-0" />
        </button>
      ) : (
        <div
          data-testid="log-end"
          data-offset={highWatermark}
          title="High watermark: consumers can read the records below it"
          style={{ left: layout.width - 1 }}
          className="absolute top-5.5 flex h-8 items-center border-l-2 border-ink pl-1.5"
        >
          <Figure caption={isNarrow ? "HW" : "high watermark"}>{format(highWatermark)}</Figure>
        </div>
      )}
    </>
  );
}

function Figure({ caption, children }: { caption: string; children: ReactNode }) {
  return (
    <span className="flex flex-col whitespace-nowrap">
      <span className="text-xs leading-4 font-medium text-ink num">{children}</span>{" "}
      <span className="text-[10px] leading-3 text-ink-3">{caption}</span>
    </span>
  );
}
