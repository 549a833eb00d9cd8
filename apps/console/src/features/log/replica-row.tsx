import { type DiscardedRange, nodeColumns, type PartitionLogs, type PartitionWriter } from "@vitrine/api";
import { ArrowLeft, Check, CircleHelp, Crown, type LucideIcon, TriangleAlert } from "lucide-react";
import { type ReactNode, useState } from "react";
import { formatCompact, formatInteger, plural } from "../../format/numbers.ts";
import { formatDuration } from "../../format/time.ts";
import { useRow } from "../../live/selectors.ts";
import { NodeStateBadge } from "../../nodes/node-state.tsx";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { classNames } from "../../ui/class-names.ts";
import { type Axis, type Column, positionOf } from "./axis.ts";
import { offsetsText } from "./item-text.ts";
import type { KeyHues } from "./key-style.ts";
import { ItemCell } from "./log-cell.tsx";
import type { Cell, Range, ReplicaLayout } from "./partition-layout.ts";
import { discardedText, distanceText, isLoss, type Role, roleOf } from "./partition-story.ts";
import { PictureRow } from "./picture-row.tsx";

const ROLES: Readonly<Record<Role, { text: string; icon: LucideIcon; className: string; title: string }>> = {
  leader: {
    text: "Leader",
    icon: Crown,
    className: "bg-accent text-accent-ink",
    title: "Takes this partition's writes. The followers copy its log.",
  },
  "in-sync": {
    text: "In-sync follower",
    icon: Check,
    className: "bg-good-soft text-good",
    title: "Copies the leader's log and keeps up with it, so it can take over without a loss.",
  },
  "out-of-sync": {
    text: "Out of sync",
    icon: TriangleAlert,
    className: "bg-warn-soft text-warn",
    title: "Is not in the ISR. Writes do not wait for it, and it cannot become the leader.",
  },
  "former-leader": {
    text: "Former leader",
    icon: Crown,
    className: "bg-bad-soft text-bad",
    title: "Has not heard that another broker leads now, and still accepts writes.",
  },
};

/** Only the controller removes a replica from the ISR. That takes a moment, and does not happen without a quorum. */
const SILENT_FOLLOWER = {
  text: "In ISR, silent",
  icon: CircleHelp,
  className: "bg-hover text-ink-2",
  title: "Does not respond, but has not been removed from the ISR yet.",
};

/** A range is labelled with its size if the label fits. */
const RANGE_LABEL_MIN_PX = 84;

interface Props {
  logs: PartitionLogs;
  layout: ReplicaLayout;
  axis: Axis;
  hues: KeyHues;
  watermarkX: number | null;
  /** The controls of the replica's broker. */
  controls: ReactNode;
  /** Moves the window to an offset. */
  onShow: (offset: number) => void;
  /** The replica's cells. */
  children: ReactNode;
}

/** One replica's own log, and below it the records that it has discarded. */
export function ReplicaRow({ logs, layout, axis, hues, watermarkX, controls, onShow, children }: Props) {
  const { replica, ranges, diverged, discarded, endX } = layout;
  const role = roleOf(replica, logs);
  const isSilent = useOfflineNodes().has(replica.broker) || replica.source === "none";
  const { text, icon: Icon, className, title } = role === "in-sync" && isSilent ? SILENT_FOLLOWER : ROLES[role];
  const { last_stable_offset: stable, high_watermark: watermark } = logs;
  const lastDiverged = useLastDiverged(layout);
  return (
    <>
      <PictureRow
        role="group"
        aria-label={`Broker ${replica.broker}`}
        data-testid={`log-${logs.partition}-replica-${replica.broker}`}
        data-role={role}
        data-in-isr={replica.in_sync}
        data-log-end={replica.log_end}
        data-diverges-at={replica.diverges_at}
        {...{ watermarkX, noteX: endX ?? 0, trackClassName: "h-8" }}
        label={
          <>
            <span className="font-medium whitespace-nowrap">Broker {replica.broker}</span>
            <span title={title} className={classNames("log-role", className)}>
              <Icon aria-hidden size={11} strokeWidth={2.5} />
              {text}
            </span>
            {replica.log_end !== null && <span className="sr-only">Log end {formatInteger(replica.log_end)}.</span>}
            <span className="ml-auto max-md:order-last">{controls}</span>
          </>
        }
        note={<ReplicaNote logs={logs} layout={layout} />}
      >
        {endX === null ? <span className="log-unknown" /> : <span className="log-lane" style={{ left: endX }} />}
        {diverged !== null && <span className="log-diverged" style={{ left: diverged.x, width: diverged.width }} />}
        {ranges.map((range, at) => (
          <RangeBar key={at} range={range} axis={axis} isKnown={replica.source === "replica"} />
        ))}
        {children}
        {role === "leader" && stable !== null && watermark !== null && stable < watermark && (
          <span data-testid="log-stable" className="log-stable" style={{ left: positionOf(axis, stable) }} />
        )}
      </PictureRow>
      {discarded !== null && replica.discarded !== null && (
        <DiscardedRow
          key={`${discarded.from} ${discarded.to}`}
          testId={`log-${logs.partition}-discarded-${replica.broker}`}
          cells={lastDiverged.filter(({ from, to }) => from >= discarded.from && to <= discarded.to)}
          range={replica.discarded}
          {...{ discarded, axis, hues, watermarkX, onShow }}
        />
      )}
    </>
  );
}

function RangeBar({ range, axis, isKnown }: { range: Range; axis: Axis; isKnown: boolean }) {
  const { from, to, x, width, isDiverged } = range;
  const label = isKnown ? `${formatCompact(to - from)} ${to - from === 1 ? "offset" : "offsets"}` : "records unknown";
  return (
    <span
      aria-hidden
      title={`${offsetsText(range)}${isKnown ? "" : ". Only the end of this log is known."}`}
      data-testid="log-range"
      data-from={from}
      data-to={to}
      data-look={isDiverged ? "diverged" : isKnown ? "range" : "unknown"}
      className="log-range"
      style={{ left: x, width }}
    >
      {/* The size of a range that follows a busy log changes too fast to be read. */}
      {width >= RANGE_LABEL_MIN_PX + (isKnown ? 0 : 16) && (axis.offsetsPerColumn === 1 || !isKnown) && label}
    </span>
  );
}

/** What follows the end of a log: its broker's state, how it differs from the leader's, and who writes to it. */
function ReplicaNote({ logs, layout: { replica, diverged } }: { logs: PartitionLogs; layout: ReplicaLayout }) {
  const row = useRow("cluster", String(replica.broker));
  const state = row === undefined ? "online" : nodeColumns.get(row, "state");
  const distance = distanceText(replica, logs);
  return (
    <>
      {diverged !== null && (
        <span className="font-semibold text-bad num">{plural(diverged.to - diverged.from, "record")} only here</span>
      )}
      {state !== "online" && <NodeStateBadge state={state} soft={false} />}
      {replica.log_end === null && <span className="text-ink-2">Log unknown</span>}
      {diverged === null && distance !== null && (
        <span className={classNames("num", replica.in_sync ? "text-ink-3" : "font-medium text-warn")}>{distance}</span>
      )}
      {replica.acts_as_leader && <Writers writers={replica.writers ?? []} />}
    </>
  );
}

function Writers({ writers }: { writers: readonly PartitionWriter[] }) {
  if (writers.length === 0) return null;
  // The latest writer changes with each snapshot, and a label must stand still to be read.
  const names = [...new Set(writers.map(({ client_id }) => client_id))].toSorted();
  const levels = [...new Set(writers.map(({ acks }) => acks))].toSorted();
  return (
    <span
      data-testid="log-writers"
      title={writers.map(({ client_id, acks }) => `${producerName(client_id)} writes with acks=${acks}`).join("\n")}
      className="flex min-w-0 items-center gap-1 text-accent"
    >
      <ArrowLeft aria-hidden size={13} strokeWidth={2.5} className="shrink-0" />
      <span className="truncate font-medium">
        {names.length === 1 ? producerName(names[0]!) : `${names.length} producers`}
      </span>
      <span className="shrink-0">acks={levels.join(", ")}</span>
    </span>
  );
}

/** The server withholds client ids from a user without DESCRIBE on the cluster. */
function producerName(clientId: string): string {
  return `Producer ${clientId}`.trim();
}

/** The diverged cells that this row drew last. Once they are discarded, no broker can describe them any more. */
function useLastDiverged({ cells }: ReplicaLayout): readonly Cell[] {
  const [seen, setSeen] = useState<{ readonly of: readonly Cell[]; readonly diverged: readonly Cell[] }>();
  const diverged = cells.filter(({ fate }) => fate === "diverged");
  if (diverged.length > 0 && seen?.of !== cells) setSeen({ of: cells, diverged });
  return seen?.diverged ?? [];
}

interface DiscardedProps extends Pick<Props, "axis" | "hues" | "watermarkX" | "onShow"> {
  range: DiscardedRange;
  discarded: Column;
  cells: readonly Cell[];
  testId: string;
}

/** The discarded records drop out of the log into this row, below the records that now have their offsets. */
function DiscardedRow({ range, discarded, cells, axis, hues, watermarkX, testId, onShow }: DiscardedProps) {
  const { from, to, x, width } = discarded;
  const { window } = axis;
  // An offset has no column of its own outside the window, among ranges, or in a gap that compaction has left.
  const inWindow = cells.filter((cell) => axis.columns.some((one) => one.from === cell.from && one.to === cell.to));
  return (
    <PictureRow
      data-testid={testId}
      data-from={from}
      data-to={to}
      {...{ watermarkX, noteX: x + width, trackClassName: "h-8" }}
      data-loss={isLoss(range)}
      label={
        <span className={classNames("pl-3", isLoss(range) ? "font-semibold text-bad" : "text-ink-2")}>
          {discardedText(range)}{" "}
          <span className="font-normal whitespace-nowrap text-ink-2 num">{formatDuration(range.age_ms)} ago</span>
        </span>
      }
      note={
        from < window.from ? (
          <button type="button" title="Show these offsets" className="link min-h-6 num" onClick={() => onShow(from)}>
            {offsetsText(discarded)}
          </button>
        ) : (
          <span className="text-ink-2 num">{offsetsText(discarded)}</span>
        )
      }
    >
      <div aria-hidden className="log-dropped">
        <span className="log-diverged" style={{ left: x, width }} />
        {inWindow.map((cell) => (
          <span key={cell.from} className="log-item" style={{ left: positionOf(axis, cell.from), width: cell.width }}>
            <ItemCell cell={cell} hues={hues} />
          </span>
        ))}
        <span className="log-strike" style={{ left: x, width }} />
      </div>
    </PictureRow>
  );
}
