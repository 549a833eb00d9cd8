import type { ReactNode } from "react";
import { classNames } from "./class-names.ts";

const tones = { bad: "bg-bad-soft", warn: "bg-warn-soft", quiet: "bg-hover" } as const;

/** A message inside a form or a page. Screen readers announce an error immediately. */
export function Notice({ tone, testId, children }: { tone: keyof typeof tones; testId?: string; children: ReactNode }) {
  return (
    <p
      role={tone === "bad" ? "alert" : "status"}
      className={classNames("rounded-md px-3 py-2 text-sm wrap-anywhere text-ink", tones[tone])}
      data-testid={testId}
    >
      {children}
    </p>
  );
}
