import { X } from "lucide-react";
import type { ReactNode } from "react";
import { Button } from "../button.tsx";
import { classNames } from "../class-names.ts";

/** The toolbar for selected rows. It overlays the end of the list, so selecting the first row moves nothing. */
export function PickedBar({
  label,
  count,
  onNone,
  testId,
  className = "-mt-2",
  children,
}: {
  label: string;
  /** "3 topics" */
  count: string;
  onNone: () => void;
  testId: string;
  className?: string;
  children: ReactNode;
}) {
  return (
    <div
      role="toolbar"
      aria-label={label}
      data-testid={testId}
      className={classNames(
        "sticky bottom-3 z-10 mx-auto flex w-fit max-w-full flex-wrap items-center gap-2 rounded-xl border border-line-strong bg-surface px-3 py-2 shadow-[var(--shadow-lg)]",
        className,
      )}
    >
      <span className="text-sm font-medium" role="status" data-testid="picked-count">
        {count} selected
      </span>
      <Button
        tone="ghost"
        size="small"
        aria-label="Clear selection"
        icon={<X aria-hidden size={14} />}
        onClick={onNone}
        data-testid="picked-none"
      />
      {children}
    </div>
  );
}
