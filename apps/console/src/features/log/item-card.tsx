import { use } from "react";
import { formatBytes } from "../../format/numbers.ts";
import { formatDateTime } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { classNames } from "../../ui/class-names.ts";
import { batchText, cellText } from "./item-text.ts";
import type { Cell } from "./partition-layout.ts";
import { GeometryContext } from "./picture-row.tsx";

const WIDTH_PX = 264;

/** The tooltip of an item. Screen readers get the same facts from the item's label and the record drawer. */
export function ItemCard({ cell }: { cell: Cell }) {
  const zone = usePreference("zone");
  const { trackPx } = use(GeometryContext);
  const { item, x, width } = cell;
  const { title, offsets, note } = cellText(cell);
  const left = Math.max(0, Math.min(x + width / 2 - WIDTH_PX / 2, trackPx - WIDTH_PX));
  return (
    <div
      aria-hidden
      data-testid="log-card"
      style={{ left, width: WIDTH_PX }}
      className={classNames(
        "pointer-events-none absolute top-full z-20",
        "rounded-md border border-line-strong bg-surface px-2.5 py-2 text-xs shadow-[var(--shadow-lg)]",
      )}
    >
      <div className="flex flex-wrap items-baseline justify-between gap-x-3">
        <span className="min-w-0 font-semibold wrap-anywhere">{title}</span>
        <span className="text-ink-3 num">{offsets}</span>
      </div>
      {note !== null && <p className="mt-1 text-ink-2">{note}</p>}
      {item.kind === "record" && (
        <dl className="mt-1.5 grid grid-cols-[auto_1fr] gap-x-3 border-t border-line pt-1.5 [&>dt]:text-ink-3">
          <dt>Time</dt>
          <dd>{formatDateTime(item.record.timestamp, zone)}</dd>
          <dt>Value</dt>
          <dd>{item.record.value_bytes === null ? "null" : formatBytes(item.record.value_bytes)}</dd>
          <dt>Batch</dt>
          <dd>{batchText(item.batch)}</dd>
        </dl>
      )}
    </div>
  );
}
