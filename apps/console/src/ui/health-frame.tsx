import type { HealthLevel } from "@vitrine/api";
import { CircleCheck, CircleDashed, CircleX, LoaderCircle, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { useDataState } from "../live/data-state.ts";
import { useQuorumReason } from "../live/outage.ts";
import { classNames } from "./class-names.ts";

const styles: Record<HealthLevel | "unknown", { icon: typeof CircleCheck; text: string; edge: string; word: string }> =
  {
    ok: { icon: CircleCheck, text: "text-good", edge: "border-l-g-green", word: "Healthy" },
    unknown: { icon: CircleDashed, text: "text-ink-3", edge: "", word: "Unknown" },
    warning: { icon: TriangleAlert, text: "text-warn", edge: "border-l-g-orange", word: "Degraded" },
    critical: { icon: CircleX, text: "text-bad", edge: "border-l-g-red", word: "Critical" },
  };

interface HealthFrameProps {
  label: string;
  level: HealthLevel | "unknown";
  /** The answer to the page's question, in a few words. */
  title: ReactNode;
  /** One sentence that explains the title. */
  detail?: ReactNode;
  /** Up to three `HeadlineFigure`s. */
  figures?: ReactNode;
  testId: string;
  /** What screen readers hear instead of the name of `level`. */
  severityLabel?: string | undefined;
  className?: string;
  children?: ReactNode;
}

/** A page's headline, and its only large text: a health status, with its severity as icon, colour and spoken word. */
export function HealthFrame(props: HealthFrameProps) {
  const { label, title, detail, figures, testId, className, children } = props;
  // Without updates, the text is the last that was known. A green check beside it would claim that it still holds.
  const isStale = useDataState() === "stale";
  // Likewise without a quorum, because leaders and ISRs then stay as they were, whatever fails.
  const isUnconfirmed = useQuorumReason() !== null && props.level === "ok";
  const level = isStale || isUnconfirmed ? "unknown" : props.level;
  const severityLabel = isStale || isUnconfirmed ? undefined : props.severityLabel;
  const { icon: Icon, text: colour, edge, word } = styles[level];
  // Without figures, a wide headline has room for its sentence beside the title.
  const isOneLine = !figures;
  return (
    <section
      aria-label={label}
      data-testid={testId}
      data-level={level}
      className={classNames("panel @container border-l-4 px-4 py-3.5 sm:px-5", edge, className)}
    >
      <div className="flex flex-col gap-x-8 gap-y-3 @3xl:flex-row @3xl:items-center">
        <div className="flex min-w-0 flex-1 items-start gap-3">
          <Icon aria-hidden size={26} strokeWidth={2} className={classNames("mt-px shrink-0", colour)} />
          <p
            className={classNames(
              "live-value min-w-0 break-words",
              isOneLine && "flex-wrap items-baseline gap-x-4 @3xl:flex",
            )}
            data-testid={`${testId}-text`}
          >
            {title !== word && <span className="sr-only">{severityLabel ?? word}: </span>}
            <span className="block text-xl leading-7 font-semibold tracking-tight" data-testid={`${testId}-title`}>
              {title}
            </span>
            {detail && (
              <>
                <span className="sr-only">: </span>
                <span
                  className={classNames(
                    "block text-ink-2 first-letter:uppercase",
                    isOneLine && "@3xl:text-base @3xl:text-ink",
                  )}
                  data-testid={`${testId}-detail`}
                >
                  {detail}
                </span>
              </>
            )}
          </p>
        </div>
        {figures && <dl className="flex shrink-0 gap-x-6 pl-9.5 @3xl:pl-0">{figures}</dl>}
      </div>
      {children}
    </section>
  );
}

interface HeadlineFigureProps {
  label: string;
  hint?: string;
  testId?: string;
  /** A related, smaller figure below it. */
  note?: ReactNode;
  className?: string;
  children: ReactNode;
}

/** A large figure in a headline. Its minimum width keeps its neighbours still while it changes. */
export function HeadlineFigure({ label, hint, testId, note, className, children }: HeadlineFigureProps) {
  return (
    <div className={classNames("min-w-24 @3xl:min-w-28", className)} title={hint}>
      <dt className="text-xs text-ink-3">{label}</dt>
      <dd className="live-value text-xl leading-7 font-semibold tracking-tight num" data-testid={testId}>
        {children}
      </dd>
      {note !== undefined && <dd className="live-value text-xs text-ink-3 num">{note}</dd>}
    </div>
  );
}

/** Shown while the health status loads. */
export function HealthPending({ children }: { children: ReactNode }) {
  return (
    <section className="panel flex min-h-14.5 items-center gap-3 border-l-4 px-4 text-ink-3 sm:px-5">
      <LoaderCircle aria-hidden size={26} className="motion-safe:animate-spin" />
      <p>{children}</p>
    </section>
  );
}
