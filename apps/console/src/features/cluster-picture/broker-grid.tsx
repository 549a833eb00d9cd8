import type { TopicFields } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { memo, type ReactNode, useRef, useState } from "react";
import { useWriteUnit } from "../../clusters/write-unit.tsx";
import { formatBytes, formatRate, plural } from "../../format/numbers.ts";
import { topicSizeOf } from "../../live/known.ts";
import { useRowKeys } from "../../live/selectors.ts";
import { TopicLink } from "../../shell/links.tsx";
import { classNames } from "../../ui/class-names.ts";
import { ShortName } from "../../ui/short-name.tsx";
import { useSliding } from "../../ui/use-sliding.ts";
import { useWidth } from "../../ui/use-width.ts";
import { ProcessDialog, type ProcessRequest } from "../brokers/process-dialog.tsx";
import { LastWritten } from "../topics/last-written.tsx";
import { BrokerCard } from "./broker-card.tsx";
import type { Placement } from "./placement.ts";
import { ReplicaSets } from "./replica-sets.tsx";
import { type DrawnTopics, usePlacements } from "./use-picture.ts";

const LABEL_PX = 132;
const GAP_PX = 8;
/** A narrower grid names the topics inside each card. */
const LABELLED_MIN_PX = 480;
const CARD_PX = { min: 84, spelledOut: 156, alone: 216 } as const;

export const topicPort = (topic: string) => `topic:${topic}`;

/** Brokers as columns and topics as rows. */
export const BrokerGrid = memo(function BrokerGrid({
  brokers,
  topics,
}: {
  brokers: readonly number[];
  topics: DrawnTopics;
}) {
  const ref = useRef<HTMLDivElement>(null);
  const widthPx = useWidth(ref, 800);
  const [request, setRequest] = useState<ProcessRequest | null>(null);
  const placements = usePlacements(topics);
  useSliding(ref, placements);
  const allNames = useRowKeys("topics");
  const { drawn, others } = topics;
  const hasLabels = widthPx >= LABELLED_MIN_PX && drawn.length > 0;
  const isCompact = (widthPx - (hasLabels ? LABEL_PX : 0)) / brokers.length - GAP_PX < CARD_PX.spelledOut;
  // A single broker has no replication to show, so the topics get the width.
  const hasDetails = hasLabels && brokers.length === 1;
  const cell = classNames(
    "flex min-w-0 flex-col gap-0.5 border-t border-line py-1.5",
    hasLabels && "justify-center",
    isCompact ? "px-1.5" : "px-2",
  );
  const rows = 1 + Math.max(1, drawn.length) + (others.length > 0 ? 1 : 0);
  return (
    <>
      <div
        ref={ref}
        data-port="brokers"
        className="relative grid overflow-x-auto pb-0.5"
        style={{
          columnGap: GAP_PX,
          gridTemplateColumns: hasDetails
            ? `minmax(0, 1fr) ${CARD_PX.alone}px`
            : `${hasLabels ? `${LABEL_PX}px` : ""} repeat(${brokers.length}, minmax(${CARD_PX.min}px, 1fr))`,
          gridTemplateRows: `repeat(${rows}, auto)`,
        }}
      >
        {hasLabels && <h3 className="col-start-1 row-start-1 pt-3 text-xs font-medium text-ink-3">Topics</h3>}
        {hasLabels &&
          drawn.map((topic, at) => (
            <TopicRow key={topic.name} name={topic.name} row={at + 2}>
              <TopicSummary topic={topic} placement={placements[at] ?? null} hasDetails={hasDetails} />
            </TopicRow>
          ))}
        {hasLabels && others.length > 0 && (
          <TopicRow name="" row={rows}>
            <OtherTopics topics={others} />
          </TopicRow>
        )}
        {brokers.map((broker, column) => (
          <BrokerCard
            key={broker}
            broker={broker}
            column={column + (hasLabels ? 2 : 1)}
            isCompact={isCompact}
            onAction={setRequest}
          >
            {drawn.map(({ name }, at) => (
              <div key={name} className={cell} data-topic={name}>
                <span className={hasLabels ? "sr-only" : "text-2xs font-medium wrap-anywhere"}>
                  {hasLabels ? name : <ShortName name={name} among={allNames} />}
                </span>
                <ReplicaSets topic={name} broker={broker} placement={placements[at] ?? null} isCompact={isCompact} />
              </div>
            ))}
            {drawn.length === 0 && <p className={`${cell} min-h-14 text-xs text-ink-3`}>No topics yet</p>}
            {others.length > 0 && (
              <p aria-hidden className={`${cell} text-center text-ink-3`}>
                &hellip;
              </p>
            )}
          </BrokerCard>
        ))}
      </div>
      {request !== null && <ProcessDialog request={request} onClose={() => setRequest(null)} />}
    </>
  );
});

/** A topic's label, and the line that runs from it behind the cards. */
function TopicRow({ name, row, children }: { name: string; row: number; children: ReactNode }) {
  return (
    <>
      <span aria-hidden className="col-span-full h-px self-center bg-line-strong" style={{ gridRow: row }} />
      <div className="col-start-1 flex items-center py-1" style={{ gridRow: row }} data-port={topicPort(name)}>
        <div
          className="w-full min-w-0 rounded-md border border-line bg-surface px-2 py-1"
          data-testid={`picture-topic-${name}`}
        >
          {children}
        </div>
      </div>
    </>
  );
}

const figures = "live-value flex flex-wrap items-center justify-between gap-x-2 text-2xs text-ink-3 num";

function TopicSummary({
  topic,
  placement,
  hasDetails,
}: {
  topic: TopicFields;
  placement: Placement | null;
  hasDetails: boolean;
}) {
  const writeUnit = useWriteUnit();
  return (
    <>
      <TopicLink
        topic={topic.name}
        title={topic.name}
        className="block py-[3px] text-xs font-medium wrap-anywhere hover:underline"
      >
        <ShortName name={topic.name} among={useRowKeys("topics")} />
      </TopicLink>
      <p className={figures}>
        <span title={`${writeUnit} per second`}>
          {formatRate(topic.in_msgs)}
          {hasDetails && ` ${writeUnit.toLowerCase()}`}/s
        </span>
        {hasDetails && topicSizeOf(topic) !== 0 && (
          <span>
            {plural(topic.records, "offset")}, {formatBytes(topicSizeOf(topic))}, last written{" "}
            <LastWritten ms={topic.write_ts} />
          </span>
        )}
        {placement !== null && (!hasDetails || placement.leaderless > 0) && (
          <Replication placement={placement} minIsr={topic.min_isr} />
        )}
      </p>
    </>
  );
}

const REPLICA_DOTS_MAX = 5;

function Replication({ placement: { worst, leaderless }, minIsr }: { placement: Placement; minIsr: number }) {
  const { inSync, replicas } = worst;
  if (leaderless > 0)
    return (
      <span data-testid="picture-isr" className="font-medium text-bad">
        {plural(leaderless, "partition")} offline
      </span>
    );
  // A topic with fewer replicas than min.insync.replicas is healthy while all of them are in sync.
  const tone = inSync === replicas ? "" : inSync < minIsr ? "font-medium text-bad" : "font-medium text-warn";
  return (
    <span
      data-testid="picture-isr"
      className={`flex items-center gap-0.5 ${tone}`}
      title="In-sync replicas of the partition that lacks the most"
    >
      {Array.from({ length: replicas > REPLICA_DOTS_MAX ? 0 : replicas }, (_, at) => (
        <span
          key={at}
          className={classNames("size-1.5 rounded-full", at < inSync ? "bg-g-green" : "border border-current")}
        />
      ))}
      <span className="ml-0.5">
        ISR {inSync}/{replicas}
      </span>
    </span>
  );
}

function OtherTopics({ topics }: { topics: readonly TopicFields[] }) {
  return (
    <>
      <Link from="/c/$id" to="/c/$id" search={{ view: "map" }} className="link block py-0.5">
        {plural(topics.length, "more topic")}
      </Link>
      <p className={figures}>{formatRate(topics.reduce((sum, topic) => sum + topic.in_msgs, 0))}/s</p>
    </>
  );
}
