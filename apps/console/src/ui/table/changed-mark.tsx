import { useIsChanged } from "../../live/point-in-time.ts";

/** Marks a row that changed at the time of a historical view. `small` shows a dot, for narrow cells. */
export function ChangedMark({ view, row, small = false }: { view: string; row: string; small?: boolean }) {
  if (!useIsChanged(view, row)) return null;
  if (small)
    return (
      <span data-testid="changed-row" title="changed" className="size-1.5 shrink-0 rounded-full bg-accent">
        <span className="sr-only">changed</span>
      </span>
    );
  return (
    <span
      data-testid="changed-row"
      className="shrink-0 rounded border border-line-strong bg-selected px-1 text-2xs font-medium text-accent"
    >
      changed
    </span>
  );
}
