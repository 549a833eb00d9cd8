import type { PartitionGroup, PartitionLogs, ProblemList, ProblemSymptom } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { Eye, type LucideIcon, Users } from "lucide-react";
import { type ReactNode, useMemo, useState } from "react";
import { formatCompact, formatInteger } from "../../format/numbers.ts";
import { useProblemList } from "../../live/selectors.ts";
import { classNames } from "../../ui/class-names.ts";
import { type Tone, toneIcons, toneText } from "../../ui/status.tsx";
import { levelTones } from "../problems/health-summary.ts";
import { type Axis, positionOf } from "./axis.ts";
import { PictureRow } from "./picture-row.tsx";

const ROWS_SHOWN = 4;
const SEVERITY_RANKS = { critical: 0, warning: 1, unknown: 2 } as const;

type GroupProblem = Pick<ProblemSymptom, "severity" | "title">;

/** The group that this page runs, whose generated ids mean nothing to its user. */
export interface PracticeNames {
  readonly group: string;
  /** The name of each member, by member id. */
  readonly members: ReadonlyMap<string, string>;
}

interface Props {
  logs: PartitionLogs;
  axis: Axis;
  watermarkX: number | null;
  practice: PracticeNames | undefined;
  /** Moves the window to an offset. */
  onShow: (offset: number) => void;
}

/** A cursor for each consumer group and for each client without a group. */
export function ReaderRows({ practice, ...shared }: Props) {
  const { logs } = shared;
  const [showsAll, setShowsAll] = useState(false);
  const list = useProblemList();
  const problems = useMemo(() => groupProblems(list), [list]);
  const rank = ({ group }: PartitionGroup) => (group === practice?.group ? -1 : rankOf(problems.get(group)));
  const groups = logs.groups
    .toSorted((a, b) => rank(a) - rank(b) || a.group.localeCompare(b.group))
    .map((one) => (
      <GroupRow key={`group ${one.group}`} {...shared} of={one} practice={practice} problem={problems.get(one.group)} />
    ));
  const clients = (logs.readers ?? [])
    .toSorted((a, b) => a.client_id.localeCompare(b.client_id))
    .map(({ client_id: client, position, lag }, at) => (
      <CursorRow
        key={`client ${at}`}
        {...shared}
        {...{ position, lag }}
        testId={`log-reader-${client}`}
        icon={Eye}
        meaning="The offset that this client last fetched."
      >
        <span className="truncate font-medium">{client || "A client"}</span>
        <span className="shrink-0 text-ink-3">no group</span>
      </CursorRow>
    ));
  const rows = [...groups, ...clients];
  const omitted = logs.groups_omitted + logs.readers_omitted;
  const isFolded = !showsAll && rows.length > ROWS_SHOWN;
  return (
    <>
      {isFolded ? rows.slice(0, ROWS_SHOWN) : rows}
      {isFolded && (
        <button type="button" className="link min-h-6 text-xs" onClick={() => setShowsAll(true)}>
          {formatInteger(rows.length - ROWS_SHOWN + omitted)} more readers
        </button>
      )}
      {!isFolded && omitted > 0 && (
        <p className="text-xs text-ink-3">{formatInteger(omitted)} more are not drawn. See the Consumers tab.</p>
      )}
    </>
  );
}

function rankOf(problem: GroupProblem | undefined): number {
  return problem === undefined ? 3 : SEVERITY_RANKS[problem.severity];
}

/** Each group's most severe problem, whether it is a cause or a symptom. */
function groupProblems(list: ProblemList | null): ReadonlyMap<string, GroupProblem> {
  const worst = new Map<string, GroupProblem>();
  for (const problem of (list?.problems ?? []).flatMap((cause) => [cause, ...cause.symptoms])) {
    const { type, name } = problem.resource;
    if (type === "group" && rankOf(problem) < rankOf(worst.get(name))) worst.set(name, problem);
  }
  return worst;
}

interface GroupProps extends Props {
  of: PartitionGroup;
  problem: GroupProblem | undefined;
}

function GroupRow({ of: { group, member, committed, lag, is_rebalancing }, practice, problem, ...shared }: GroupProps) {
  const isPractice = group === practice?.group;
  const memberName = member === null ? "no member" : (practice?.members.get(member.member_id) ?? member.client_id);
  const tone = problem === undefined ? "note" : levelTones[problem.severity];
  return (
    <CursorRow
      {...shared}
      {...{ lag, tone, position: committed }}
      testId={isPractice ? "log-practice-group" : `log-group-${group}`}
      meaning="The offset that the group has committed. Consumers commit at intervals, so they may be further."
      icon={problem === undefined ? Users : toneIcons[tone]}
    >
      <Link
        from="/c/$id"
        to="/c/$id/groups/$group"
        params={{ group }}
        title={problem === undefined ? `Consumer group ${group}` : problem.title}
        className="truncate leading-6 font-medium hover:underline"
        data-severity={problem?.severity}
      >
        {isPractice ? "Practice group" : group}
        {problem !== undefined && <span className="sr-only">. {problem.title}</span>}
      </Link>
      {/* A new key remounts the element, which replays the highlight when the partition is reassigned. */}
      <span
        key={is_rebalancing ? "" : member?.member_id}
        data-testid="log-member"
        className={classNames("max-w-1/2 shrink-0 truncate rounded px-1 text-ink-2", member !== null && "flash")}
      >
        {is_rebalancing ? <span className="font-medium text-warn">rebalancing</span> : memberName}
      </span>
    </CursorRow>
  );
}

interface CursorProps extends Omit<Props, "practice"> {
  /** The next offset to read; null for a group that has not committed one. */
  position: number | null;
  lag: number | null;
  tone?: Tone;
  icon: LucideIcon;
  /** What the cursor stands for. */
  meaning: string;
  testId: string;
  children: ReactNode;
}

/** A cursor at a reader's position, and a line from there to the high watermark, whose length is the lag. */
function CursorRow(props: CursorProps) {
  const { logs, axis, watermarkX, position, lag, tone = "note", icon: Icon, meaning, testId, onShow, children } = props;
  // A group that has committed only other partitions still has a lag here, which reaches back to where it will start.
  const start = position ?? (lag === null || logs.high_watermark === null ? null : logs.high_watermark - lag);
  const x = start === null || logs.high_watermark === null ? null : positionOf(axis, start);
  const isOutside = position !== null && (position < axis.window.from || position > axis.window.to);
  const cursorClass = classNames("log-cursor", toneText[tone]);
  return (
    <PictureRow
      data-testid={testId}
      data-position={position}
      data-lag={lag}
      {...{ watermarkX, noteX: Math.max(x ?? 0, watermarkX ?? 0) + 4, trackClassName: "h-6" }}
      label={
        <>
          <Icon aria-hidden size={13} className={classNames("shrink-0", toneText[tone])} />
          {children}
          {position !== null && <span className="sr-only">At offset {formatInteger(position)}.</span>}
        </>
      }
      note={
        <span
          title="The lag is the number of records between the reader's position and the high watermark"
          className={classNames("num", (lag ?? 0) > 0 ? `font-medium ${toneText[tone]}` : "text-ink-3")}
        >
          {lagText(position, lag, logs)}
        </span>
      }
    >
      {/* There is no lag if only transaction markers follow, which no consumer receives. */}
      {x !== null && watermarkX !== null && watermarkX > x && lag !== 0 && (
        <span aria-hidden className={`log-lag ${toneText[tone]}`} style={{ left: x, width: watermarkX - x }} />
      )}
      {x !== null && position !== null && !isOutside && (
        <span aria-hidden title={meaning} className={cursorClass} style={{ left: x }} />
      )}
      {x !== null && isOutside && (
        <button
          type="button"
          aria-label={`Show the records at offset ${formatInteger(position)}`}
          title={`${meaning} Select it to see the records there.`}
          onClick={() => onShow(position)}
          className={cursorClass}
          style={{ left: x }}
        />
      )}
    </PictureRow>
  );
}

function lagText(position: number | null, lag: number | null, logs: PartitionLogs): string {
  if (position === null) return lag === null || lag === 0 ? "no commit yet" : `no commit, lag ${formatInteger(lag)}`;
  // The leader's log is unknown. Other pages have the lag as of its last report.
  if (lag === null) return `at offset ${formatInteger(position)}`;
  if (position > (logs.high_watermark ?? position)) return "past the end";
  const missed = (logs.log_start ?? 0) - position;
  if (missed > 0) return `missed ${formatCompact(missed)}, lag ${formatCompact(lag)}`;
  return lag === 0 ? "caught up" : `lag ${formatInteger(lag)}`;
}
