import { Check, TriangleAlert, X } from "lucide-react";
import type { CSSProperties } from "react";
import { formatCompact } from "../../format/numbers.ts";
import { type KeyHues, keyLabel } from "./key-style.ts";
import { type Look, lookOf } from "./log-items.ts";
import type { Cell } from "./partition-layout.ts";

const GAP_LABEL_MIN_PX = 80;

const ICONS = new Map<Look, typeof Check>([
  ["commit", Check],
  ["abort", X],
  ["unreadable", TriangleAlert],
]);

/** The shape of an item, which fills its parent. Each look differs in shape, not only in colour. */
export function LogCell({ look, hue, label = "" }: { look: Look; hue?: number | undefined; label?: string }) {
  const Icon = ICONS.get(look);
  return (
    <span
      aria-hidden
      className="log-cell"
      data-look={look}
      data-label={label || undefined}
      style={hue === undefined ? undefined : ({ "--hue": hue, "--chroma": 1 } as CSSProperties)}
    >
      {Icon !== undefined && (
        <span>
          <Icon strokeWidth={3} />
        </span>
      )}
    </span>
  );
}

/** An item's shape, in its key's colour and with its label. */
export function ItemCell({ cell: { item, width }, hues }: { cell: Cell; hues: KeyHues }) {
  const hash = item.kind === "record" ? item.record.key_hash : null;
  // A narrower gap has no room for a word, and a bare number would look like an offset.
  const gapLabel = width >= GAP_LABEL_MIN_PX ? `${formatCompact(item.to - item.from)} removed` : "";
  return (
    <LogCell
      look={lookOf(item)}
      hue={hash === null ? undefined : hues.of(hash)}
      label={item.kind === "record" ? keyLabel(item.record) : gapLabel}
    />
  );
}
