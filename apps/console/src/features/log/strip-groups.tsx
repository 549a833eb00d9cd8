import { ChevronLeft, ChevronRight, TriangleAlert } from "lucide-react";
import { Link } from "@tanstack/react-router";
import { formatInteger } from "../../format/numbers.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { classNames } from "../../ui/class-names.ts";
import { type Flag, placeFlags } from "./group-flags.ts";
import { useGroupPositions } from "./use-group-positions.ts";
import type { Drawn } from "./use-strip.ts";

const MORE_PX = 28;

interface Props {
  topic: string;
  partition: number;
  groups: readonly string[];
  drawn: Drawn;
  widthPx: number;
  /** How far labels may extend beyond each end of the strip. */
  marginPx: number;
  onShow: (offset: number) => void;
}

/** Each group's committed offset, as a label above the strip and a line through it. */
export function StripGroups({ topic, partition, groups, drawn, widthPx, marginPx, onShow }: Props) {
  const id = useClusterId();
  const { layout, logStart, anchor } = drawn;
  const positions = useGroupPositions(groups, topic, partition);
  const log = { marginPx, logStart, isFollowing: anchor.kind === "latest" };
  const all = placeFlags(positions, layout, { ...log, widthPx });
  const { flags, omitted } =
    all.omitted.length === 0 ? all : placeFlags(positions, layout, { ...log, widthPx: widthPx - MORE_PX });
  return (
    <>
      {[...flags, ...omitted].map(
        ({ group, side, x }) => side === "on" && <span key={group} className="log-pole" style={{ left: x }} />,
      )}
      {flags.map((flag) => {
        const shared = {
          className: "group absolute top-0 flex h-6 items-start justify-center",
          style: { left: flag.left, width: flag.width },
          title: describe(flag),
          "data-testid": `log-group-${flag.group}`,
          "data-committed": flag.committed,
          "data-side": flag.side,
        };
        return flag.side === "on" || flag.side === "deleted" ? (
          <Link key={flag.group} to="/c/$id/groups/$group" params={{ id, group: flag.group }} {...shared}>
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
          className="absolute top-0 text-2xs text-ink-3"
          title={omitted.map(describe).join("\n")}
        >
          +{omitted.length}
        </span>
      )}
    </>
  );
}

function Label({ flag: { group, side, note } }: { flag: Flag }) {
  return (
    <span
      className={classNames(
        "flex h-4.5 w-full items-center justify-center gap-1 rounded px-1 text-2xs whitespace-nowrap",
        "group-hover:underline [&>svg]:shrink-0",
        side === "deleted" ? "bg-warn-soft text-warn" : "bg-accent-soft text-accent",
      )}
    >
      {side === "earlier" && <ChevronLeft aria-hidden size={11} />}
      {side === "deleted" && <TriangleAlert aria-hidden size={11} />}
      <span className="truncate font-semibold">{group}</span>
      {note !== "" && <span className="num">{note}</span>}
      {side === "later" && <ChevronRight aria-hidden size={11} />}
    </span>
  );
}

function describe({ group, committed, side }: Flag): string {
  const where = side === "deleted" ? ", which is below the log start offset" : "";
  return `Group ${group} has committed offset ${formatInteger(committed)}${where}`;
}
