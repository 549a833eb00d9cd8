import { useEffect, useRef } from "react";

/** The box that picks a row, or all of them. Rows are picked by keyboard with Space, so the boxes are not in the tab order. */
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
    // As large as its cell: beside it a click opens the row.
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
