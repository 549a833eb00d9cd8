import { formatInteger, plural } from "../../format/numbers.ts";
import { CopyButton } from "../../ui/command-line.tsx";
import type { Failure, ImportReport } from "./import-file.ts";

/** Progress while the import runs, then what happened to every record (IM6). */
export function ImportStatus({ report, topic }: { report: ImportReport; topic: string }) {
  const { phase, progress, failures, error, skipped, written, resumeAt } = report;
  return (
    <div className="flex flex-col gap-3">
      <p role="status" className="text-sm font-medium" data-testid="import-status" data-phase={phase}>
        {summaryOf(report, topic)}
      </p>
      {(phase === "checking" || phase === "writing") && (
        <div
          role="progressbar"
          aria-label="Import progress"
          aria-valuenow={Math.round(progress * 100)}
          className="h-1.5 overflow-hidden rounded-full bg-line"
        >
          <div className="h-full bg-accent" style={{ width: `${progress * 100}%` }} />
        </div>
      )}
      {(phase === "failed" || phase === "stopped") && resumeAt > 0 && (
        <p className="text-sm text-ink-2" data-testid="import-resume">
          To continue without duplicates, import the file again with Skip records set to {resumeAt}.
          {resumeAt > skipped + written &&
            " That also skips some of the records listed below. Check them, and send the missing ones separately."}
        </p>
      )}
      {error !== null && (
        <p role="alert" className="rounded-md bg-bad-soft px-3 py-2 text-sm text-bad" data-testid="import-error">
          {error}
        </p>
      )}
      {failures.length > 0 && (
        <>
          <ul
            tabIndex={0}
            aria-label="Failed records"
            className="max-h-56 overflow-y-auto rounded-md border border-line px-3 py-2 text-sm break-words"
            data-testid="import-failures"
          >
            {failures.map((failure, at) => (
              <li key={at} className="py-0.5">
                {failureText(failure)}
              </li>
            ))}
          </ul>
          <div>
            <CopyButton label="Copy list" isLabelShown text={failures.map(failureText).join("\n")} />
          </div>
        </>
      )}
    </div>
  );
}

function failureText({ line, reason, isRejected }: Failure): string {
  return `Line ${line}${isRejected ? "" : " (unconfirmed)"}: ${reason}`;
}

function summaryOf({ phase, total, written, failures, lastLine }: ImportReport, topic: string): string {
  if (phase === "checking") return `Checking the file: ${plural(total, "record")} so far.`;
  if (phase !== "writing" && lastLine === 0) return "Nothing was written.";
  const rejected = failures.filter(({ isRejected }) => isRejected).length;
  const unconfirmed = failures.length - rejected;
  const unsent = phase === "writing" ? 0 : total - written - failures.length;
  return [
    `${formatInteger(written)} of ${plural(total, "record")} written to ${topic}.`,
    rejected > 0 && `${formatInteger(rejected)} rejected.`,
    unconfirmed > 0 && `${formatInteger(unconfirmed)} unconfirmed: check the topic before you send them again.`,
    unsent > 0 && `${formatInteger(unsent)} not sent, after the record on line ${lastLine}.`,
  ]
    .filter((part) => part !== false)
    .join(" ");
}
