import type { NodeFields, PreflightReport, PreflightSeverity, ProcessAction } from "@vitrine/api";
import { LoaderCircle } from "lucide-react";
import { useState } from "react";
import { useIsGuest } from "../../access/use-access.ts";
import { curl } from "../../rest/curl.ts";
import { explain } from "../../rest/problem-error.ts";
import { http } from "../../rest/http.ts";
import { processKind, processPath } from "../../rest/processes.ts";
import { useAction } from "../../rest/use-action.ts";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { Dialog } from "../../ui/dialog.tsx";
import { Field } from "../../ui/field.tsx";
import { Status, toneIcons, toneText } from "../../ui/status.tsx";
import type { Tone } from "../../ui/status.tsx";
import { TokenDialog } from "../account/token-sign-in.tsx";
import { countOwn } from "../topics/hidden-topics.ts";
import { MovesTable } from "./moves-table.tsx";
import { actionButtons } from "./process-actions.ts";

export interface ProcessRequest {
  readonly node: NodeFields;
  readonly action: ProcessAction;
}

interface PreflightOutcome {
  readonly report?: PreflightReport;
  readonly error?: unknown;
}

/** Confirms a process action and shows its impact on leaders, writes and the quorum. */
export function ProcessDialog({ request, onClose }: { request: ProcessRequest; onClose: () => void }) {
  const { node, action } = request;
  const { label, description, done, danger } = actionButtons[action];
  const noun = processKind(node);
  const isGuest = useIsGuest();
  const [typed, setTyped] = useState("");
  // Starting a stopped process cannot reduce availability, so it needs no preflight check.
  const isStart = action === "restart" && (node.state === "down" || node.state === "stopped");
  const control = useAction<unknown, PreflightOutcome | undefined>({
    id: "node.control",
    ...(!isStart &&
      !isGuest && {
        preview: {
          key: [noun, node.id, action],
          // A failed check must not keep the user from repairing the cluster.
          read: () =>
            http.preflight(noun, node.id, action).then(
              (report) => ({ report }),
              (error: unknown) => ({ error }),
            ),
        },
      }),
    request: (http, confirmed) => {
      const ifMatch = confirmed?.report?.etag;
      return http.text("POST", processPath(node, action), ifMatch === undefined ? {} : { ifMatch });
    },
    done: () => `${noun === "broker" ? "Broker" : "Controller"} ${node.id} ${done}`,
    onDone: onClose,
    showsErrorInline: true,
  });
  const { report, error = null } = control.preview ?? {};
  // If the preflight check failed, the impact is unknown, so typed confirmation is required too.
  const mustType = report?.confirm === true || error !== null;
  const reason =
    control.blockedReason ?? (mustType && typed.trim() !== String(node.id) ? `Type ${node.id} to confirm.` : null);

  if (isGuest) return <TokenDialog title={`Sign in to ${action} ${noun} ${node.id}`} onClose={onClose} />;
  return (
    <Dialog
      onClose={onClose}
      action={control}
      width="wide"
      testId="process-dialog"
      title={`${label} ${noun} ${node.id}`}
      description={description}
      footer={
        <>
          {mustType && (
            <Field
              className="mr-auto flex min-w-0 flex-wrap items-center gap-x-2 gap-y-1"
              label={`Writes would fail or the quorum would be lost. Type ${node.id} to confirm:`}
            >
              {(aria) => (
                <input
                  {...aria}
                  className="field w-16"
                  value={typed}
                  onChange={(event) => setTyped(event.target.value)}
                  autoComplete="off"
                  inputMode="numeric"
                  data-testid="process-typed"
                />
              )}
            </Field>
          )}
          <Button onClick={onClose} data-testid="process-cancel">
            Cancel
          </Button>
          <Button
            tone={danger || report?.severity === "danger" ? "danger" : "primary"}
            disabledReason={reason}
            onClick={() => control.run()}
            data-testid="process-confirm"
          >
            {control.isPending ? "Working" : `${label} ${noun} ${node.id}`}
          </Button>
        </>
      }
    >
      <div className="flex flex-col gap-4">
        {!isStart && control.preview === undefined && (
          <p className="flex items-center gap-2 text-sm text-ink-2">
            <LoaderCircle aria-hidden size={16} className="motion-safe:animate-spin" />
            Checking the impact.
          </p>
        )}
        {error !== null && (
          <div role="alert" className="rounded-md bg-bad-soft px-3 py-2 text-sm" data-testid="preflight-error">
            <p className="font-medium text-bad">The preflight check failed: {explain(error).title}</p>
            <p className="mt-0.5 text-ink">{explain(error).text}</p>
          </div>
        )}
        {report && <Preflight report={report} />}
        {isStart && (
          <p className="rounded-md bg-good-soft px-3 py-2.5 text-sm" data-testid="preflight-returns">
            The node starts, registers, catches up with the leaders and rejoins the ISRs. It leads partitions again
            after the next preferred leader election.
          </p>
        )}
        <CommandLine
          command={curl({ method: "POST", path: processPath(node, action), token: true })}
          label="Equivalent command (T is the token printed at startup)"
        />
      </div>
    </Dialog>
  );
}

const severityTone: Record<PreflightSeverity, Tone> = {
  none: "good",
  notice: "accent",
  warning: "warn",
  danger: "bad",
};
const severityBackground: Record<PreflightSeverity, string> = {
  none: "bg-good-soft",
  notice: "bg-accent-soft",
  warning: "bg-warn-soft",
  danger: "bg-bad-soft",
};

function Preflight({ report }: { report: PreflightReport }) {
  const Icon = toneIcons[severityTone[report.severity]];
  const { quorum } = report;
  return (
    <div className="flex flex-col gap-4" data-testid="preflight" data-severity={report.severity}>
      <div className={`flex items-start gap-2.5 rounded-md px-3 py-2.5 ${severityBackground[report.severity]}`}>
        <Icon aria-hidden size={18} className={`mt-px shrink-0 ${toneText[severityTone[report.severity]]}`} />
        <div className="min-w-0 text-sm">
          <p className="font-semibold" data-testid="preflight-verdict">
            {report.verdict}
          </p>
          {report.sentences.slice(1).map((text) => (
            <p key={text} className="mt-1 text-ink-2">
              {text}
            </p>
          ))}
        </div>
      </div>
      <dl className="grid grid-cols-2 gap-3 sm:grid-cols-4">
        <Count label="Leader changes" testId="preflight-moves" of={report.moves.filter((move) => move.to >= 0)} />
        <Count label="Left without a leader" testId="preflight-leaderless" of={report.leaderless} bad />
        <Count
          label={quorum.lost ? "Writes that would time out" : "Would reject acks=all"}
          testId="preflight-below-min-isr"
          of={report.below_min_isr}
          bad
        />
        <div>
          <dt className="text-xs text-ink-3">Remaining controllers</dt>
          <dd className="mt-0.5">
            <Status tone={quorum.lost ? "bad" : "good"} testId="preflight-quorum">
              {`${quorum.alive_after} of ${quorum.voters.length}, ${quorum.majority} needed`}
            </Status>
          </dd>
        </div>
      </dl>
      {quorum.saved_by_controllers && (
        <p
          className="rounded-md border border-line px-3 py-2 text-sm text-ink-2"
          data-testid="preflight-saved-by-controllers"
        >
          <code className="mono text-ink">--controllers 3</code> would keep the quorum: controllers then run in
          dedicated processes, so broker failures do not affect it.
        </p>
      )}
      <MovesTable moves={report.moves} below={report.below_min_isr} />
    </div>
  );
}

type CountProps = { label: string; of: readonly { topic: string }[]; bad?: boolean; testId: string };

function Count({ label, of, bad = false, testId }: CountProps) {
  return (
    <div>
      <dt className="text-xs text-ink-3">{label}</dt>
      <dd
        data-testid={testId}
        className={`mt-0.5 text-sm font-semibold tabular-nums ${bad && of.length > 0 ? "text-bad" : "text-ink"}`}
      >
        {countOwn(of, "partition")}
      </dd>
    </div>
  );
}
