import type { ReactNode } from "react";

/** A record's value in a scrollable box. Lines are 24 px apart, the minimum for their fold buttons (WCAG 2.5.8). */
export function ValueText({ children }: { children: ReactNode }) {
  return (
    <pre
      tabIndex={0}
      data-testid="record-value"
      className="max-h-[50vh] overflow-auto rounded-md border border-line bg-ground p-3 text-xs leading-5 break-words whitespace-pre-wrap"
    >
      {children}
    </pre>
  );
}
