/** Places the labels of consumer groups above a strip, as near to their positions as they fit. */
import { formatCompact } from "../../format/numbers.ts";
import { type GroupProblem, rankOf } from "./group-choice.ts";
import { CHARACTER_PX, type Layout, positionOf } from "./strip-layout.ts";

export interface GroupPosition {
  readonly group: string;
  readonly committed: number;
  readonly lag: number | null;
  /** The committed offset is above the high watermark, and not only because that was reported earlier. */
  readonly isPastEnd?: boolean;
  readonly problem?: GroupProblem | undefined;
}

export interface Flag extends GroupPosition {
  /** `deleted`: the committed offset is below the log start offset. */
  readonly side: "on" | "earlier" | "later" | "deleted" | "past-end";
  /** The committed offset's position, or the end of the strip that is nearest to it. */
  readonly x: number;
  readonly left: number;
  readonly width: number;
  readonly note: string;
}

interface Strip {
  readonly widthPx: number;
  /** How far labels may extend beyond each end. */
  readonly marginPx: number;
  readonly logStart: number;
  readonly isFollowing: boolean;
}

export const NAME_CHARACTERS_MAX = 22;
const PADDING_PX = 14;
const ICON_PX = 14;
const SPACE_PX = 4;
const CORNER_PX = 8;

/** If not all labels fit, the priority is: groups with problems, past the end, furthest behind. */
export function placeFlags(
  groups: readonly GroupPosition[],
  layout: Layout,
  strip: Strip,
): { readonly flags: Flag[]; readonly omitted: Flag[] } {
  const { widthPx, marginPx } = strip;
  const all = groups
    .toSorted(
      (a, b) =>
        rankOf(a.problem) - rankOf(b.problem) ||
        Number(b.isPastEnd === true) - Number(a.isPastEnd === true) ||
        a.committed - b.committed ||
        a.group.localeCompare(b.group),
    )
    .map((position) => flagOf(position, layout, strip));
  let used = -SPACE_PX;
  const fitting = all.filter(({ width }) => (used += width + SPACE_PX) <= widthPx + 2 * marginPx);
  let free = -marginPx;
  const pushed = fitting
    .toSorted((a, b) => a.committed - b.committed)
    .map((flag) => {
      const left = Math.max(free, flag.x - flag.width / 2);
      free = left + flag.width + SPACE_PX;
      return { ...flag, left };
    });
  let end = widthPx + marginPx;
  const flags = pushed.toReversed().map((flag) => {
    const left = Math.min(flag.left, end - flag.width);
    end = left - SPACE_PX;
    return { ...flag, left };
  });
  return { flags: flags.toReversed(), omitted: all.slice(fitting.length) };
}

/** Where a label's connector starts: the point of its lower edge that is nearest to its line. */
export function connectorStart({ x, left, width }: Flag): number {
  return Math.max(left + CORNER_PX, Math.min(x, left + width - CORNER_PX));
}

function flagOf(position: GroupPosition, layout: Layout, { logStart, widthPx, isFollowing }: Strip): Flag {
  const { group, committed, lag } = position;
  // A commit can be reported before a following strip has read the records that it covers.
  const x = positionOf(layout, isFollowing ? Math.min(committed, layout.to) : committed);
  const inLog = x !== null ? "on" : committed < layout.from ? "earlier" : "later";
  const side = position.isPastEnd === true ? "past-end" : committed < logStart ? "deleted" : inLog;
  const note =
    side === "deleted"
      ? `missed ${formatCompact(logStart - committed)}`
      : side === "past-end"
        ? "past the end"
        : lag === null || lag === 0
          ? ""
          : `lag ${formatCompact(lag)}`;
  const characters = Math.min(NAME_CHARACTERS_MAX, group.length) + note.length;
  const icons = Number(side !== "on") + Number(position.problem !== undefined && side === inLog);
  const width = Math.min(widthPx, Math.ceil(characters * CHARACTER_PX) + PADDING_PX + icons * ICON_PX);
  return { ...position, side, x: x ?? (inLog === "later" ? layout.width : 0), left: 0, width, note };
}
