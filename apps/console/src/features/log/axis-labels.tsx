import type { PartitionLogs } from "@vitrine/api";
import { use } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { classNames } from "../../ui/class-names.ts";
import { type Axis, positionOf, ticksOf } from "./axis.ts";
import { GeometryContext } from "./picture-row.tsx";

/** An upper bound for the small labels, which saves measuring them. */
const CHARACTER_PX = 6.6;
const WATERMARK_TEXT = "High watermark";

/** The top line of a picture: offsets along the axis, and the high watermark. */
export function AxisLabels({ axis, logs }: { axis: Axis; logs: PartitionLogs }) {
  const { isNarrow, labelPx, trackPx } = use(GeometryContext);
  const { high_watermark: watermark, last_stable_offset: stable } = logs;
  const watermarkX = watermark === null ? null : positionOf(axis, watermark);
  const watermarkPx = `${WATERMARK_TEXT} ${formatInteger(watermark)}`.length * CHARACTER_PX + 8;
  // A narrow row has no room to the right of its track.
  const isFlipped = isNarrow && watermarkX !== null && watermarkX + watermarkPx > trackPx;
  const taken = watermarkX === null ? [] : [{ x: watermarkX - (isFlipped ? watermarkPx : 0), width: watermarkPx }];

  const ticks = [axis.log.from, ...ticksOf(axis).map(({ from }) => from)].flatMap((offset) => {
    const tick = { offset, x: positionOf(axis, offset), width: (formatInteger(offset).length + 1) * CHARACTER_PX };
    const isFree = taken.every(({ x, width }) => tick.x + tick.width <= x || tick.x >= x + width);
    if (!isFree || offset < axis.log.from || tick.x + tick.width > trackPx) return [];
    taken.push(tick);
    return tick;
  });
  return (
    <div className="flex h-5 items-end text-2xs">
      {!isNarrow && (
        <span aria-hidden className="shrink-0 pr-3 text-right text-ink-3" style={{ width: labelPx }}>
          Offset
        </span>
      )}
      <div
        className="relative h-full shrink-0"
        style={{ width: trackPx }}
        data-testid="log-start"
        data-offset={logs.log_start}
      >
        {ticks.map(({ offset, x }) => (
          <span key={offset} aria-hidden className="log-tick" style={{ left: x }}>
            {formatInteger(offset)}
          </span>
        ))}
        {watermarkX === null ? (
          <span className="sr-only">The high watermark is unknown.</span>
        ) : (
          <span
            data-testid="log-end"
            data-offset={watermark}
            title="Every in-sync replica has the records before this line. Only those can be read."
            className={classNames("log-watermark-label", isFlipped && "log-flipped")}
            style={{ left: watermarkX }}
          >
            {WATERMARK_TEXT} {formatInteger(watermark)}
          </span>
        )}
        {stable !== null && watermark !== null && stable < watermark && (
          <span className="sr-only">The last stable offset is {formatInteger(stable)}.</span>
        )}
      </div>
    </div>
  );
}
