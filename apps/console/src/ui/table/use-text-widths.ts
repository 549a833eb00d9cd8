import { useLayoutEffect, useRef, useState } from "react";

const measureIntervalMs = 1_000;
/** Widths are rounded up, so that columns do not move with every added digit. */
const stepPx = 8;

/** The pixel width of the longest truncated text in each column. Widths only grow, so that columns do not jitter. */
export function useTextWidths(
  table: React.RefObject<HTMLElement | null>,
  columns: readonly unknown[],
  rows: readonly string[],
): ReadonlyMap<string, number> {
  const [known, setKnown] = useState<ReadonlyMap<string, number>>(new Map());
  const latest = useRef(known);
  useLayoutEffect(() => {
    const measure = () => {
      const longer = table.current === null ? null : measureTruncated(table.current, latest.current);
      if (longer === null) return;
      latest.current = longer;
      setKnown(longer);
    };
    measure();
    const timer = setInterval(measure, measureIntervalMs);
    return () => clearInterval(timer);
  }, [table, columns, rows]);
  return known;
}

/** Returns the updated widths; null if none grew. */
function measureTruncated(table: HTMLElement, known: ReadonlyMap<string, number>): ReadonlyMap<string, number> | null {
  const longer = new Map(known);
  const range = document.createRange();
  for (const cell of table.querySelectorAll<HTMLElement>("[data-column]")) {
    range.selectNodeContents(cell);
    // A range measures the full text, including the truncated part.
    const { width } = range.getBoundingClientRect();
    const id = cell.dataset["column"]!;
    if (width > cell.clientWidth + 1 && width > (longer.get(id) ?? 0))
      longer.set(id, Math.ceil(width / stepPx) * stepPx);
  }
  return [...longer].some(([id, px]) => known.get(id) !== px) ? longer : null;
}
