import { Link } from "@tanstack/react-router";
import type { ProblemRow, ProblemSymptom } from "@vitrine/api";
import { ArrowRight, ChevronRight } from "lucide-react";
import { lazy, type ReactNode, Suspense, useState } from "react";
import { ADMINISTRATOR, onGroup } from "../../access/permission.ts";
import { plural } from "../../format/numbers.ts";
import { formatDateTime, formatDuration } from "../../format/time.ts";
import { useServerSecond } from "../../live/selectors.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { useAction } from "../../rest/use-action.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { recordRoute } from "../../shell/links.tsx";
import { ActionButton } from "../../ui/button.tsx";
import { toneIcons, toneText } from "../../ui/status.tsx";
import { RecoverButton } from "../brokers/node-controls.tsx";
import { SkipRecordButton } from "../group/skip-record.tsx";
import { levelTones } from "./health-summary.ts";
import { problemLink } from "./problem-link.ts";

const EndFaultsButton = lazy(async () => ({ default: (await import("../faults/outage-buttons.tsx")).EndFaultsButton }));

const CAUSES_SHOWN = 5;
const SYMPTOMS_SHOWN = 3;

const linkStyle = "link inline-flex min-h-6 items-center gap-1";
const arrow = <ArrowRight aria-hidden size={13} className="shrink-0" />;

interface ListProps {
  problems: readonly (ProblemRow | ProblemSymptom)[];
  /** How many more the server has left out. */
  omitted?: number;
  /** The list is on the page of its resource, so it does not link there. */
  isOnResource?: boolean;
  /** Each problem starts as one line. */
  isCollapsed?: boolean;
}

/** Problems, each on one line that expands to its evidence, next step and symptoms. */
export function ProblemItems({ problems, omitted = 0, isOnResource = false, isCollapsed = false }: ListProps) {
  if (problems.length === 0) return null;
  return (
    <ul aria-label="Problems" className="mt-2 flex flex-col text-sm wrap-anywhere">
      <Folded shown={CAUSES_SHOWN} omitted={omitted} noun="problem">
        {problems.map((problem) => (
          <Item
            key={problem.id}
            problem={problem}
            part="problem"
            isOnResource={isOnResource}
            isCollapsed={isCollapsed}
          />
        ))}
      </Folded>
    </ul>
  );
}

function Item({
  problem,
  part,
  isOnResource,
  isCollapsed,
}: PartProps & { isOnResource: boolean; isCollapsed: boolean }) {
  const id = useClusterId();
  const [isOpen, setOpen] = useState(!isCollapsed);
  const { label, route } = problemLink(problem, id);
  const { kind, severity, resource } = problem;
  return (
    <li
      data-testid={part}
      data-kind={kind}
      data-severity={severity}
      data-resource={`${resource.type}:${resource.name}`}
      className={part === "problem" ? "border-t border-line py-1 last:pb-0" : undefined}
    >
      <div className="flex flex-wrap items-center gap-x-4">
        <button
          type="button"
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
          className="flex min-w-0 grow basis-72 gap-1 py-1 text-left"
          data-testid={`${part}-toggle`}
        >
          <ChevronRight aria-hidden size={14} className={`mt-[3px] shrink-0 text-ink-3 ${isOpen ? "rotate-90" : ""}`} />
          <Title problem={problem} part={part} />
        </button>
        <span className="flex items-center gap-x-4 pl-4.5 empty:hidden">
          {kind === "node-unavailable" && <RecoverButton node={resource.name} />}
          <Suspense>
            {problem.fault_rules && <EndFaultsButton problem={problem} size="small" data-testid="problem-end" />}
          </Suspense>
          {problem.foldedIds && <Dismiss problem={problem} part={part} />}
          {!isOnResource && !problem.foldedIds && (
            <Link {...route} className={linkStyle} data-testid={`${part}-link`}>
              Open {label}
              {arrow}
            </Link>
          )}
        </span>
      </div>
      <div hidden={!isOpen} className="pb-1.5 pl-4.5 sm:pl-10">
        <Details problem={problem} part={part} />
        {"symptoms" in problem && problem.symptoms.length > 0 && <Symptoms cause={problem} />}
      </div>
    </li>
  );
}

function Symptoms({ cause }: { cause: ProblemRow }) {
  return (
    <div className="mt-1.5 border-l-2 border-line pl-3">
      {!cause.foldedIds && <p className="text-xs text-ink-3">This also causes</p>}
      <ul>
        <Folded shown={cause.foldedIds ? Infinity : SYMPTOMS_SHOWN} omitted={cause.symptoms_omitted} noun="symptom">
          {cause.symptoms.map((symptom) => (
            <Item key={symptom.id} problem={symptom} part="symptom" isOnResource={false} isCollapsed />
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
  problem: ProblemRow | (ProblemSymptom & { foldedIds?: never });
  part: "problem" | "symptom";
}

function Title({ problem: { severity, title, since }, part }: PartProps) {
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
      <span data-testid={`${part}-title`} className={part === "problem" ? "mr-2 font-medium" : "mr-2"}>
        {title}
      </span>{" "}
      <span className="inline-block text-xs text-ink-3 num">for {formatDuration(ageMs)}</span>
    </span>
  );
}

function Details({ problem, part }: PartProps) {
  const zone = usePreference("zone");
  const { record, candidates, kind, resource } = problem;
  const isStuck = resource.type === "group" && (kind === "group-stalled" || kind === "group-stopped");
  const group = isStuck ? resource.name : undefined;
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
        <span data-testid={`${part}-since`} className="text-xs text-ink-3 num">
          Since {formatDateTime(problem.since, zone).replace(/\.\d{3}/, "")}
        </span>
        {record !== undefined && (
          <Link {...recordRoute(record, group)} className={linkStyle} data-testid={`${part}-record`}>
            Open the record at offset {record.offset} of {record.topic}-{record.partition}
            {arrow}
          </Link>
        )}
        {record !== undefined && group !== undefined && (
          <SkipRecordButton group={group} record={record} candidates={candidates} />
        )}
        {problem.dismissible === true && !problem.foldedIds && <Dismiss problem={problem} part={part} />}
      </div>
    </>
  );
}

function Dismiss({ problem, part }: PartProps) {
  const { type, name } = problem.resource;
  const isGroup = type === "group" || type === "queue" || type === "streams";
  const ids = problem.foldedIds ?? [problem.id];
  const dismiss = useAction({
    id: "problem.dismiss",
    request: (http) =>
      Promise.all(ids.map((id) => http.text("DELETE", `/cluster/problems/${encodeURIComponent(id)}`, {}))),
    done: () => `Dismissed: ${problem.title}`,
  });
  return (
    <ActionButton
      requires={isGroup ? { ...onGroup("READ", name), or: ADMINISTRATOR } : ADMINISTRATOR}
      title={
        problem.kind === "group-stopped"
          ? "For all users: treats the group as a batch job, or the topic as no longer read if only its consumer has gone"
          : "Removes this problem for all users, until it happens again"
      }
      disabledReason={dismiss.blockedReason}
      onClick={() => dismiss.run()}
      data-testid={`${part}-dismiss`}
    >
      {problem.foldedIds ? "Dismiss all" : "Dismiss"}
    </ActionButton>
  );
}
