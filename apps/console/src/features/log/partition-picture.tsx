import type { PartitionLogs } from "@vitrine/api";
import { type ReactNode, use, useEffect, useMemo, useRef, useState } from "react";
import { classNames } from "../../ui/class-names.ts";
import { Status, toneText } from "../../ui/status.tsx";
import { useFrozen } from "../../ui/use-frozen.ts";
import { TraceProgress } from "../partition/trace-progress.tsx";
import { useTrace } from "../partition/use-trace.ts";
import { type Anchor, anchorText } from "./anchor.ts";
import { anchorAfter, type Move, positionOf } from "./axis.ts";
import { AxisLabels } from "./axis-labels.tsx";
import { BrokerMenu } from "./broker-menu.tsx";
import type { KeyHues } from "./key-style.ts";
import { lookOf } from "./log-items.ts";
import { KeyList } from "./log-legend.tsx";
import { type Cell, layOutPartition } from "./partition-layout.ts";
import { storyOf } from "./partition-story.ts";
import { PictureButtons } from "./picture-buttons.tsx";
import { GeometryContext } from "./picture-row.tsx";
import { type PracticeNames, ReaderRows } from "./reader-rows.tsx";
import { cellNear, RecordCells } from "./record-cells.tsx";
import { ReplicaRow } from "./replica-row.tsx";
import { useLiveReplication } from "./use-live-replication.ts";
import type { Requested } from "./use-snapshot.ts";

/** The picture stands still for this long after the user points at a record, so that it can be clicked. */
const STILL_MS = 1_500;

/** The buttons that trace a record, and those that break a broker. */
export type Control = "trace" | "break";

interface Props {
  topic: string;
  minIsr: number;
  logs: PartitionLogs;
  requested: Requested;
  /** The anchor in the URL. */
  anchor: Anchor;
  hues: KeyHues;
  /** The key that the user points at, in any partition. */
  keyHash: number | null;
  /** The offset of the record in the drawer. */
  opened: number | null;
  /** The offset of the record that the user has just written. */
  written: number | null;
  practice: PracticeNames | undefined;
  controls: readonly Control[];
  title: ReactNode;
  onAnchor: (anchor: Anchor) => void;
  onKey: (keyHash: number | null) => void;
  /** `isCommitted`: a read_committed consumer receives the record. */
  onOpen: (offset: number, isCommitted: boolean) => void;
}

/** One partition: a row for each replica's log and for each reader, on one offset axis. */
export function PartitionPicture(props: Props) {
  const { topic, hues, controls, onAnchor, onKey } = props;
  const { trackPx } = use(GeometryContext);
  const { pointed, isStill, point } = usePointed();
  // A move must not wait for the picture to thaw, and the picture of an earlier page does not move anyway.
  const isFollowing = anchorText(props.anchor) === "" && anchorText(props.requested.anchor) === "";
  const shown = useFrozen({ logs: props.logs, requested: props.requested }, isStill && isFollowing);
  const { requested } = shown;
  const [logs, leadership] = useLiveReplication(topic, shown.logs);
  const { partition } = logs;
  const { axis, replicas } = useMemo(
    () => layOutPartition(logs, { ...requested, widthPx: trackPx }),
    [logs, requested, trackPx],
  );
  const { trace, start, stop } = useTrace(topic, partition);
  const [isTracing, setTracing] = useState(false);

  const pointedRow = replicas.find(({ replica }) => replica.broker === pointed?.broker);
  const active = cellNear(pointedRow?.cells ?? [], pointed?.offset ?? null)?.item;
  const activeKey = active?.kind === "record" ? active.record.key_hash : null;
  useEffect(() => {
    if (activeKey === null) return undefined;
    onKey(activeKey);
    return () => onKey(null);
  }, [activeKey, onKey]);

  const move = (to: Move) => onAnchor(anchorAfter(to, axis));
  const show = (offset: number) => onAnchor({ kind: "from", offset: Math.max(axis.log.from, offset - 2) });
  const open = ({ item }: Cell) =>
    props.onOpen(item.from, item.from < (logs.last_stable_offset ?? 0) && lookOf(item) !== "aborted");
  const toggleTrace = () => {
    if (isTracing) stop();
    else void start();
    setTracing(!isTracing);
  };
  const traced = isTracing && trace.stages.length > 0 ? trace.state?.offset : undefined;
  const watermarkX = logs.high_watermark === null ? null : positionOf(axis, logs.high_watermark);
  const story = storyOf(logs, props.minIsr, leadership);
  return (
    <div
      role="group"
      aria-label={`Log of partition ${partition}`}
      data-testid={`log-${partition}`}
      data-leader={logs.leader}
      data-offsets-per-column={axis.offsetsPerColumn}
      className="border-b border-line pt-2 pb-2.5 last:border-b-0"
    >
      <div className="flex min-h-6 flex-wrap items-center gap-x-3 text-xs">
        <h3 className="text-sm font-semibold">{props.title}</h3>
        <Status tone={story.headline.tone} testId="log-headline">
          {story.headline.text}
        </Status>
        <KeyList cells={replicas.flatMap(({ cells }) => cells)} hues={hues} />
        {axis.log.from === axis.log.to && watermarkX !== null && <span className="text-ink-3">No records</span>}
        <PictureButtons
          {...{ partition, axis, isTracing, onAnchor }}
          anchor={props.anchor}
          onTrace={controls.includes("trace") ? toggleTrace : null}
        />
      </div>
      <div className="live-value">
        <AxisLabels axis={axis} logs={logs} />
        {replicas.map((layout) => {
          const { broker } = layout.replica;
          return (
            <ReplicaRow
              key={broker}
              {...{ logs, layout, axis, hues, watermarkX }}
              onShow={show}
              controls={controls.includes("break") && <BrokerMenu broker={broker} />}
            >
              {layout.cells.length > 0 && (
                <RecordCells
                  label={`Records of partition ${partition} on broker ${broker}`}
                  cells={layout.cells}
                  hues={hues}
                  pointed={pointed?.broker === broker ? pointed.offset : null}
                  marked={props.opened ?? traced ?? props.written}
                  keyHash={props.keyHash}
                  isOpen={props.opened !== null}
                  onPoint={(offset) => point(offset === null ? null : { broker, offset })}
                  onOpen={open}
                  onMove={move}
                />
              )}
            </ReplicaRow>
          );
        })}
        <ReaderRows {...{ logs, axis, watermarkX }} practice={props.practice} onShow={show} />
      </div>
      {[story.detail, story.discard].map(
        (sentence, at) =>
          sentence !== null && (
            <p
              key={at}
              data-testid="log-story"
              className={classNames("mt-1 text-xs font-medium", toneText[sentence.tone])}
            >
              {sentence.text}
            </p>
          ),
      )}
      {isTracing && (
        <div className="mt-2 flex flex-col gap-2 rounded-md border border-line bg-raised px-3 py-2">
          <TraceProgress trace={trace} leader={logs.leader} />
        </div>
      )}
    </div>
  );
}

interface Pointed {
  readonly broker: number;
  readonly offset: number;
}

function usePointed() {
  const [pointed, setPointed] = useState<Pointed | null>(null);
  const [isStill, setStill] = useState(false);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  useEffect(() => () => clearTimeout(timer.current), []);
  const point = (next: Pointed | null) => {
    setPointed((before) => (before?.broker === next?.broker && before?.offset === next?.offset ? before : next));
    setStill(next !== null);
    clearTimeout(timer.current);
    if (next !== null) timer.current = setTimeout(() => setStill(false), STILL_MS);
  };
  return { pointed, isStill, point };
}
