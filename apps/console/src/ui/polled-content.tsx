import type { ReactNode } from "react";
import { formatSecond } from "../format/time.ts";
import { usePreference } from "../prefs/preferences.ts";
import { explain } from "../rest/problem-error.ts";
import { classNames } from "./class-names.ts";
import { Notice } from "./notice.tsx";
import { type Polled, statusOf } from "../rest/use-polled.ts";

interface PolledContentProps<Data> {
  polled: Polled<Data>;
  /** The test id of the notice. */
  testId: string;
  children: (data: Data, atMs: number) => ReactNode;
}

/** Renders the last response. If that is stale, it is dimmed below the reason and its time. */
export function PolledContent<Data>({ polled: { last, error, isStale }, testId, children }: PolledContentProps<Data>) {
  const zone = usePreference("zone");
  const problem = error === null ? null : explain(error);
  return (
    <div className={classNames("flex flex-col gap-4", isStale && "stale-values")}>
      {isStale && (
        <Notice tone={problem === null ? "warn" : statusOf(error) === 501 ? "quiet" : "bad"} testId={testId}>
          {problem === null ? "The cluster is slow to respond." : `${problem.title}: ${problem.text}`}
          {last !== null && ` The values below are from ${formatSecond(last.atMs, zone)}.`}
        </Notice>
      )}
      {last !== null ? children(last.data, last.atMs) : !isStale && <p className="text-sm text-ink-3">Loading.</p>}
    </div>
  );
}
