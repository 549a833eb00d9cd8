import { Check, TriangleAlert, X } from "lucide-react";
import type { CSSProperties, ReactNode } from "react";
import type { Look } from "./strip-items.ts";

const ICONS = new Map<Look, typeof Check>([
  ["commit", Check],
  ["abort", X],
  ["unreadable", TriangleAlert],
]);

/** The shape of an item, which fills its parent. Each look differs in shape, not only in colour. */
export function StripCell({ look, hue, children }: { look: Look; hue?: number | undefined; children?: ReactNode }) {
  const Icon = ICONS.get(look);
  return (
    <span
      aria-hidden
      className="log-cell"
      data-look={look}
      style={hue === undefined ? undefined : ({ "--hue": hue, "--chroma": 1 } as CSSProperties)}
    >
      <span>{Icon === undefined ? children : <Icon strokeWidth={3} />}</span>
    </span>
  );
}
