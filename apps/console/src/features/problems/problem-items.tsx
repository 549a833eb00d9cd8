import { Link } from "@tanstack/react-router";
import type { ClusterProblem, ProblemSymptom } from "@vitrine/api";
import { ArrowRight } from "lucide-react";
import { type ReactNode, useState } from "react";
import { ADMINISTRATOR, onGroup } from "../../access/permission.ts";
import { plural } from "../../format/numbers.ts";
import { formatDateTime, formatDuration } from "../../format/time.ts";
import { useServerSecond } from "../../live/selectors.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { http } from "../../rest/http.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { recordRoute } from "../../shell/links.tsx";
import { Button } from "../../ui/button.tsx";
import { toneIcons, toneText } from "../../ui/status.tsx";
import { levelTones } from "./health-summary.ts";
import { problemLink } from "./problem-link.ts";

const CAUSES_SHOWN = 5;
const SYMPTOMS_SHOWN = 3;

const linkStyle = "link inline-flex min-h-6 items-center gap-1";
const arrow = <ArrowRight aria-hidden size={13} className="shrink-0" />;

interface ListProps {
  problems: readonly (ClusterProblem | ProblemSymptom)[];
  /** How many more the server has left out. */
  omitted?: number;
  /** The list is on the page of its resource, so it does not link there. */
  isOnResource?: boolean;
}

/** Problems with their evidence, next step and symptoms. */
export function ProblemItems({ problems, omitted = 0, isOnResource = false }: ListProps) {
  if (problems.length === 0) return null;
  return (
    <ul aria-label="Problems" className="mt-2.5 flex flex-col gap-2.5 text-sm wrap-anywhere">
      <Folded shown={CAUSES_SHOWN} omitted={omitted} noun="problem">
        {problems.map((problem) => (
          <li key={problem.id} {...attributesOf(problem, "problem")} className="border-t border-line pt-2.5">
            <Title problem={problem} part="problem" />
            <div className="sm:pl-5.5">
              <Details problem={problem} part="problem" isOnResource={isOnResource} />
              {"symptoms" in problem && problem.symptoms.length > 0 && <Symptoms cause={problem} />}
            </div>
          </li>
        ))}
      </Folded>
    </ul>
  );
}

function Symptoms({ cause }: { cause: ClusterProblem }) {
  return (
    <div className="mt-1.5 border-l-2 border-line pl-3">
      <p className="text-xs text-ink-3">This also causes</p>
      <ul>
        <Folded shown={SYMPTOMS_SHOWN} omitted={cause.symptoms_omitted} noun="symptom">
          {cause.symptoms.map((symptom) => (
            <li key={symptom.id} {...attributesOf(symptom, "symptom")}>
              <details>
                <summary className="min-h-6 cursor-pointer py-0.5 marker:text-ink-3">
                  <Title problem={symptom} part="symptom" />
                </summary>
                <div className="pb-1.5 pl-4">
                  <Details problem={symptom} part="symptom" isOnResource={false} />
                </div>
              </details>
            </li>
          ))}
        </Folded>
      </ul>
    </div>
  );
}

/** The first items of a list, and a button that shows the rest. */
function Folded({
  shown,
  omitted,
  noun,
  children,
}: {
  shown: number;
  omitted: number;
  noun: string;
  children: ReactNode[];
}) {
  const [isOpen, setOpen] = useState(false);
  const rest = children.length - shown;
  return (
    <>
      {isOpen ? children : children.slice(0, shown)}
      {omitted > 0 && (isOpen || rest <= 0) && (
        <li className="text-ink-3">The list omits {plural(omitted, `more ${noun}`)}.</li>
      )}
      {rest > 0 && (
        <li>
          <button type="button" className={linkStyle} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen ? `Show fewer ${noun}s` : `Show ${plural(rest, `more ${noun}`)}`}
          </button>
        </li>
      )}
    </>
  );
}

interface PartProps {
  problem: ProblemSymptom;
  part: "problem" | "symptom";
}

function attributesOf({ kind, severity, resource }: ProblemSymptom, part: PartProps["part"]) {
  return {
    "data-testid": part,
    "data-kind": kind,
    "data-severity": severity,
    "data-resource": `${resource.type}:${resource.name}`,
  };
}

function Title({ problem: { severity, title, since }, part }: PartProps) {
  const zone = usePreference("zone");
  const ageMs = Math.max(1_000, useServerSecond() - since);
  const tone = levelTones[severity];
  const Icon = toneIcons[tone];
  return (
    <span className="live-value">
      <Icon
        role="img"
        aria-label={severity}
        size={16}
        className={`mr-1.5 inline align-text-bottom ${toneText[tone]}`}
      />
      <span data-testid={`${part}-title`} className={part === "problem" ? "mr-2 font-semibold" : "mr-2"}>
        {title}
      </span>{" "}
      <span data-testid={`${part}-since`} className="inline-block text-xs text-ink-3 num">
        since {formatDateTime(since, zone).replace(/\.\d{3}/, "")} ({formatDuration(ageMs)})
      </span>
    </span>
  );
}

function Details({ problem, part, isOnResource }: PartProps & { isOnResource: boolean }) {
  const id = useClusterId();
  const { label, route } = problemLink(problem, id);
  const { record } = problem;
  return (
    <>
      <ul data-testid={`${part}-evidence`} className="live-value mt-0.5 text-ink-2">
        {problem.evidence.map((line, index) => (
          <li key={index}>{line}</li>
        ))}
      </ul>
      <p className="mt-0.5">
        <span className="font-medium">Next step: </span>
        <span data-testid={`${part}-next-step`}>{problem.next_step}</span>
      </p>
      <div className="mt-0.5 flex flex-wrap items-center gap-x-5 gap-y-1">
        {!isOnResource && (
          <Link {...route} className={linkStyle} data-testid={`${part}-link`}>
            Open {label}
            {arrow}
          </Link>
        )}
        {record !== undefined && (
          <Link {...recordRoute(id, record)} className={linkStyle} data-testid={`${part}-record`}>
            Open the record at offset {record.offset} of {record.topic}-{record.partition}
            {arrow}
          </Link>
        )}
        {problem.dismissible === true && <Dismiss problem={problem} part={part} />}
      </div>
    </>
  );
}

function Dismiss({ problem, part }: PartProps) {
  const { type, name } = problem.resource;
  const isGroup = type === "group" || type === "queue" || type === "streams";
  const dismiss = useDialogMutation({
    request: () => http.text("DELETE", `/cluster/problems/${encodeURIComponent(problem.id)}`, {}),
    done: () => `Dismissed: ${problem.title}`,
    onDone: () => {},
  });
  return (
    <Button
      mutates
      requires={isGroup ? { ...onGroup("READ", name), or: ADMINISTRATOR } : ADMINISTRATOR}
      size="small"
      title={
        problem.kind === "group-stopped"
          ? "Treats the group as a batch job for all users: its stops are not reported"
          : "Removes this problem for all users, until it happens again"
      }
      disabledReason={dismiss.isPending ? "The request is in progress." : null}
      onClick={() => dismiss.mutate()}
      data-testid={`${part}-dismiss`}
    >
      Dismiss
    </Button>
  );
}
