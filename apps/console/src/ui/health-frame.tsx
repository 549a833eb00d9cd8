import type { HealthLevel } from "@vitrine/api";
import { CircleCheck, CircleDashed, CircleX, LoaderCircle, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { classNames } from "./class-names.ts";

const styles: Record<HealthLevel | "unknown", { icon: typeof CircleCheck; text: string; edge: string; word: string }> =
  {
    ok: { icon: CircleCheck, text: "text-good", edge: "border-l-g-green", word: "Healthy" },
    unknown: { icon: CircleDashed, text: "text-ink-3", edge: "", word: "Unknown" },
    warning: { icon: TriangleAlert, text: "text-warn", edge: "border-l-g-orange", word: "Degraded" },
    critical: { icon: CircleX, text: "text-bad", edge: "border-l-g-red", word: "Critical" },
  };

/** A health status with its severity as icon, colour and screen reader text, and its details below. */
export function HealthFrame({
  label,
  level,
  text,
  testId,
  severityLabel,
  children,
}: {
  label: string;
  level: HealthLevel | "unknown";
  text: string;
  testId: string;
  /** What screen readers hear instead of the name of `level`. */
  severityLabel?: string | undefined;
  children?: ReactNode;
}) {
  const { icon: Icon, text: colour, edge, word } = styles[level];
  return (
    <section
      aria-label={label}
      data-testid={testId}
      data-level={level}
      className={classNames("panel flex items-start gap-3 border-l-4 px-4 py-3.5", edge)}
    >
      <Icon aria-hidden size={22} strokeWidth={2} className={classNames("mt-px shrink-0", colour)} />
      <div className="min-w-0 flex-1">
        <p className="live-value text-base leading-6 font-semibold break-words text-ink" data-testid={`${testId}-text`}>
          {!text.startsWith(word) && <span className="sr-only">{severityLabel ?? word}: </span>}
          {text}
        </p>
        {children}
      </div>
    </section>
  );
}

/** Shown while the health status loads. */
export function HealthPending({ children }: { children: ReactNode }) {
  return (
    <section className="panel flex items-center gap-3 border-l-4 px-4 py-4 text-ink-3">
      <LoaderCircle aria-hidden size={20} className="motion-safe:animate-spin" />
      <p>{children}</p>
    </section>
  );
}
