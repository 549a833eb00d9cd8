import { useLayoutEffect, useRef, useState } from "react";

/** How often live values are looked at. */
const lookEveryMs = 1_000;
/** Rounded up to it, so that a number which grows by a digit does not move the columns each time. */
const stepPx = 8;

/**
 * The pixel width of the longest text in each column that was cut. Widths only grow, so that columns do not jitter as
 * values change.
 */
export function useTextWidths(
  table: React.RefObject<HTMLElement | null>,
  columns: readonly unknown[],
  rows: readonly string[],
): ReadonlyMap<string, number> {
  const [known, setKnown] = useState<ReadonlyMap<string, number>>(new Map());
  const latest = useRef(known);
  useLayoutEffect(() => {
    const look = () => {
      const longer = table.current === null ? null : withCutTexts(table.current, latest.current);
      if (longer === null) return;
      latest.current = longer;
      setKnown(longer);
    };
    look();
    const timer = setInterval(look, lookEveryMs);
    return () => clearInterval(timer);
  }, [table, columns, rows]);
  return known;
}

/** null: no text is cut that was not known to be so long. */
function withCutTexts(table: HTMLElement, known: ReadonlyMap<string, number>): ReadonlyMap<string, number> | null {
  const longer = new Map(known);
  const range = document.createRange();
  for (const cell of table.querySelectorAll<HTMLElement>("[data-column]")) {
    range.selectNodeContents(cell);
    // Of text its whole length, also where it is cut.
    const { width } = range.getBoundingClientRect();
    const id = cell.dataset["column"]!;
    if (width > cell.clientWidth + 1 && width > (longer.get(id) ?? 0))
      longer.set(id, Math.ceil(width / stepPx) * stepPx);
  }
  return [...longer].some(([id, px]) => known.get(id) !== px) ? longer : null;
}
