import { Tooltip } from "radix-ui";
import type { ReactNode } from "react";

/** A tooltip that also describes its trigger to screen readers. Its information must be available elsewhere too. */
export function Hint({ text, children }: { text: ReactNode; children: ReactNode }) {
  return (
    <Tooltip.Root delayDuration={250}>
      {/* A dialog also returns the focus after a click, and the tooltip would then stay open. */}
      <Tooltip.Trigger asChild onFocus={(event) => event.target.matches(":focus-visible") || event.preventDefault()}>
        {children}
      </Tooltip.Trigger>
      <Tooltip.Portal>
        <Tooltip.Content
          sideOffset={6}
          collisionPadding={8}
          className="z-50 max-w-80 rounded-md border border-line-strong bg-surface px-2.5 py-1.5 text-xs text-ink shadow-[var(--shadow-lg)]"
        >
          {text}
        </Tooltip.Content>
      </Tooltip.Portal>
    </Tooltip.Root>
  );
}
