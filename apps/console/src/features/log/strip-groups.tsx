import { partitionColumns } from "@vitrine/api";
import { ChevronLeft, ChevronRight } from "lucide-react";
import { Link } from "@tanstack/react-router";
import { useMemo } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { shortName } from "../../format/short-name.ts";
import { useRow, useRowKeys } from "../../live/selectors.ts";
import { classNames } from "../../ui/class-names.ts";
import { type Tone, toneIcons, toneSoft, toneText } from "../../ui/status.tsx";
import { levelTones } from "../problems/health-summary.ts";
import { rankOf } from "./group-choice.ts";
import { connectorStart, type Flag, NAME_CHARACTERS_MAX, placeFlags } from "./group-flags.ts";
import { type TopicGroups, useGroupPositions } from "./use-group-positions.ts";
import { usePastEnd } from "./use-past-end.ts";
import type { Drawn } from "./use-strip.ts";

const MORE_PX = 28;

interface Props {
  topic: string;
  partition: number;
  groups: TopicGroups;
  drawn: Drawn;
  widthPx: number;
  /** How far labels may extend beyond each end of the strip. */
  marginPx: number;
  onShow: (offset: number) => void;
}

/** Each group's committed offset, as a label above the strip and a line through it. */
export function StripGroups({ topic, partition, groups, drawn, widthPx, marginPx, onShow }: Props) {
  const { layout, logStart, anchor } = drawn;
  // The strip's own high watermark stands still while it is off screen or pointed at.
  const row = useRow(`topic:${topic}`, String(partition));
  const highWatermark = row === undefined ? -1 : partitionColumns.get(row, "hw");
  const positions = usePastEnd(useGroupPositions(groups, topic, partition), highWatermark);
  const log = { marginPx, logStart, isFollowing: anchor.kind === "latest" };
  const all = placeFlags(positions, layout, { ...log, widthPx });
  const { flags, omitted } =
    all.omitted.length === 0 ? all : placeFlags(positions, layout, { ...log, widthPx: widthPx - MORE_PX });
  return (
    <>
      <svg aria-hidden className="pointer-events-none absolute top-0 left-0 size-px overflow-visible">
        {/* The most severe line is drawn last, because groups at one offset share it. */}
        {flags
          .filter(({ side }) => side === "on")
          .toSorted((a, b) => rankOf(b.problem) - rankOf(a.problem))
          .map((flag) => (
            <Line key={flag.group} flag={flag} />
          ))}
      </svg>
      {flags.map((flag) => {
        const shared = {
          className: "group absolute -top-3.5 flex h-6 items-start justify-center",
          style: { left: flag.left, width: flag.width },
          title: describe(flag),
          "data-testid": `log-group-${flag.group}`,
          "data-committed": flag.committed,
          "data-side": flag.side,
          "data-severity": flag.problem?.severity,
        };
        return flag.side !== "earlier" && flag.side !== "later" ? (
          <Link key={flag.group} from="/c/$id" to="/c/$id/groups/$group" params={{ group: flag.group }} {...shared}>
            <Label flag={flag} />
          </Link>
        ) : (
          <button key={flag.group} type="button" onClick={() => onShow(flag.committed)} {...shared}>
            <Label flag={flag} />
          </button>
        );
      })}
      {omitted.length > 0 && (
        <span
          style={{ right: -marginPx }}
          className="absolute -top-3.5 text-2xs text-ink-3"
          title={omitted.map(describe).join("\n")}
        >
          +{omitted.length}
        </span>
      )}
    </>
  );
}

function toneOf({ problem, side }: Flag): Tone {
  if (problem !== undefined) return levelTones[problem.severity];
  return side === "deleted" || side === "past-end" ? "warn" : "accent";
}

/** Connects a label, which its neighbours may have pushed aside, to its offset. */
function Line({ flag }: { flag: Flag }) {
  const [start, x] = [connectorStart(flag), flag.x];
  return (
    <g className={toneText[toneOf(flag)]} stroke="currentColor" fill="none">
      <circle cx={start} cy={4} r={1.5} fill="currentColor" />
      <path d={`M${start} 4L${x} 18`} strokeWidth={1.25} />
      <path d={`M${x} 18V54`} strokeWidth={2} />
      <path d={`M${x - 3} 18.5h6l-3 4z`} fill="currentColor" />
    </g>
  );
}

function Label({ flag }: { flag: Flag }) {
  const { group, side, note, problem } = flag;
  const groups = useRowKeys("groups");
  const name = useMemo(() => shortName(group, groups, NAME_CHARACTERS_MAX), [group, groups]);
  const tone = toneOf(flag);
  const Icon = toneIcons[tone];
  return (
    <span
      className={classNames(
        "flex h-4.5 w-full items-center justify-center gap-1 rounded px-1 text-2xs whitespace-nowrap",
        "group-hover:underline [&>svg]:shrink-0",
        toneSoft[tone],
      )}
    >
      {side === "earlier" && <ChevronLeft aria-hidden size={11} />}
      {tone !== "accent" && <Icon aria-hidden size={11} />}
      <span className="truncate font-semibold">{name}</span>
      {note !== "" && <span className="num">{note}</span>}
      {problem !== undefined && <span className="sr-only">{problem.title}</span>}
      {side === "later" && <ChevronRight aria-hidden size={11} />}
    </span>
  );
}

function describe({ group, committed, side, problem }: Flag): string {
  const where =
    side === "deleted"
      ? ", which is below the log start offset"
      : side === "past-end"
        ? ", which is above the high watermark"
        : "";
  const position = `Group ${group} has committed offset ${formatInteger(committed)}${where}`;
  return problem === undefined ? position : `${position}. ${problem.title}`;
}
