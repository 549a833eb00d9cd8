import { useEffect, useRef } from "react";

/**
 * A checkbox that selects one row or all rows. Row checkboxes are not in the tab order, because Space selects a row.
 */
export function PickBox({
  label,
  state,
  onPick,
  testId,
  inTabOrder = false,
}: {
  label: string;
  state: "on" | "off" | "some";
  /** `isRange`: with Shift held. */
  onPick: (isRange: boolean) => void;
  testId?: string | undefined;
  inTabOrder?: boolean;
}) {
  const ref = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (ref.current) ref.current.indeterminate = state === "some";
  }, [state]);
  return (
    // Fills the cell, because a click outside it opens the row.
    <label className="grid h-7 w-6 cursor-pointer place-items-center" onClick={(event) => event.stopPropagation()}>
      <input
        ref={ref}
        type="checkbox"
        className="size-4 cursor-pointer accent-(--accent)"
        tabIndex={inTabOrder ? 0 : -1}
        aria-label={label}
        checked={state === "on"}
        onChange={(event) => onPick("shiftKey" in event.nativeEvent && event.nativeEvent.shiftKey === true)}
        data-testid={testId}
      />
    </label>
  );
}
