import { type HealthLevel, nodeColumns, partitionColumns, placementOfRow, type TopicFields } from "@vitrine/api";
import { useStore } from "zustand";
import { useWriteUnit } from "../../clusters/write-unit.tsx";
import { formatByteRate, formatBytes, formatInteger, formatRate, plural } from "../../format/numbers.ts";
import { byteRateOf, topicSizeOf } from "../../live/known.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useClusterInfo, useProblemList, useTopicInfo } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { classNames } from "../../ui/class-names.ts";
import { HeadlineFigure, HealthFrame, HealthPending } from "../../ui/health-frame.tsx";
import { Status } from "../../ui/status.tsx";
import { FlowLinks } from "../flow/flow-links.tsx";
import { problemsByName } from "../problems/health-summary.ts";
import { ProblemItems } from "../problems/problem-items.tsx";
import { LastWritten } from "../topics/last-written.tsx";
import { usePartitionSums } from "./use-partition-sums.ts";

/** Problems that explain missing records. The headline's title already states the replicas' problems. */
const RECORD_PROBLEMS: ReadonlySet<string> = new Set(["timestamps-in-seconds", "data-loss", "writes-discarded"]);

interface TopicHeadlineProps {
  /** Null while the topic is loading. */
  fields: TopicFields | null;
  /** On a narrow screen, the open tab needs the room. */
  isHiddenWhenNarrow: boolean;
}

/** Answers the topic page's question: are its replicas healthy, and is data arriving? */
export function TopicHeadline({ fields, isHiddenWhenNarrow }: TopicHeadlineProps) {
  const isLive = usePointInTime() === null;
  const waiting = useWaitingPartitions(fields?.name ?? "");
  if (fields === null) return <HealthPending>Loading the topic.</HealthPending>;
  const [level, title] = replicationOf(fields, waiting);
  return (
    <HealthFrame
      label="Summary"
      level={level}
      title={<span data-testid="topic-isr-state">{title}</span>}
      detail={
        <>
          {level !== "ok" && <Cause topic={fields.name} />}
          <Layout fields={fields} />
        </>
      }
      figures={<Figures fields={fields} />}
      testId="topic-headline"
      className={classNames(isHiddenWhenNarrow && "max-sm:hidden")}
    >
      <UncleanableNote topic={fields.name} />
      {isLive && <RecordProblems topic={fields.name} />}
      {isLive && <FlowLinks kind="topic" name={fields.name} className="headline-footer" />}
    </HealthFrame>
  );
}

/**
 * Counts the partitions whose leader waits for a failed broker. The controller would take that broker out of the ISR,
 * but cannot without a quorum, so writes with acks=all are neither acknowledged nor rejected until they time out.
 */
function useWaitingPartitions(topic: string): number {
  const unavailable = useOfflineNodes();
  const hasQuorum = useClusterInfo()?.quorum.has !== false;
  return useStore(liveStore, ({ views }) => {
    if (hasQuorum) return 0;
    const placements = Array.from(views.get(`topic:${topic}`)?.rows.values() ?? [], ({ row }) => placementOfRow(row));
    return placements.filter(({ isr }) => isr.some((id) => unavailable.has(id))).length;
  });
}

function replicationOf(
  { offline, below_min_isr: belowMinIsr, urp, rf }: TopicFields,
  waiting: number,
): readonly [HealthLevel, string] {
  if (offline > 0) return ["critical", `${plural(offline, "partition")} offline`];
  if (belowMinIsr > 0) return ["critical", `${plural(belowMinIsr, "partition")} under min ISR`];
  if (waiting > 0) return ["critical", `Writes with acks=all time out on ${plural(waiting, "partition")}`];
  if (urp > 0) return ["warning", `${plural(urp, "partition")} under-replicated`];
  return ["ok", rf === 1 ? "All partitions online" : "All replicas in sync"];
}

/** Names the brokers that hold this topic's replicas and are not online. */
function Cause({ topic }: { topic: string }) {
  const text = useStore(liveStore, ({ views }) => {
    const partitions = Array.from(views.get(`topic:${topic}`)?.rows.values() ?? [], ({ row }) => row);
    const holders = new Set(partitions.flatMap((row) => partitionColumns.get(row, "replicas")));
    return Array.from(views.get("cluster")?.rows.values() ?? [], ({ row }) => nodeColumns.fields(row))
      .filter(({ id, state }) => holders.has(id) && state !== "online")
      .toSorted((a, b) => a.id - b.id)
      .map(({ id, state }) => `Broker ${id} is ${state}. `)
      .join("");
  });
  return (
    <span className="font-medium text-ink" data-testid="topic-cause">
      {text}
    </span>
  );
}

function Layout({ fields: { partitions, rf, min_isr: minIsr } }: { fields: TopicFields }) {
  return (
    <>
      <span data-testid="topic-partitions">{formatInteger(partitions)}</span>{" "}
      {partitions === 1 ? "partition" : "partitions"}, replication factor{" "}
      <span data-testid="topic-rf">{formatInteger(rf)}</span>,{" "}
      <span title="min.insync.replicas: the in-sync replicas required to accept a write with acks=all">
        min&nbsp;ISR&nbsp;<span data-testid="topic-min-isr">{formatInteger(minIsr)}</span>
      </span>
    </>
  );
}

function Figures({ fields: row }: { fields: TopicFields }) {
  const fields = usePartitionSums(row);
  const writeUnit = useWriteUnit();
  return (
    <>
      <HeadlineFigure
        label={`${writeUnit} / s`}
        testId="topic-in-msgs"
        className="@3xl:min-w-44"
        note={
          <>
            <span className="max-sm:hidden">
              <span data-testid="topic-in-bytes">{formatByteRate(byteRateOf(fields))}</span>,{" "}
            </span>
            written <LastWritten ms={fields.write_ts} testId="topic-last-written" />
          </>
        }
      >
        {formatRate(fields.in_msgs)}
      </HeadlineFigure>
      <HeadlineFigure
        label="Size"
        testId="topic-size"
        note={
          <span title="Offsets between log start and high watermark">
            <span data-testid="topic-records">{formatInteger(fields.records)}</span>{" "}
            {fields.records === 1 ? "offset" : "offsets"}
          </span>
        }
      >
        {formatBytes(topicSizeOf(fields))}
      </HeadlineFigure>
    </>
  );
}

function UncleanableNote({ topic }: { topic: string }) {
  const count = useTopicInfo(topic)?.compaction?.uncleanable ?? 0;
  if (count === 0) return null;
  return (
    <p className="mt-2">
      <Status tone="bad" testId="compaction-uncleanable">
        {plural(count, "partition")} cannot be compacted because of a corrupt batch; see the broker log
      </Status>
    </p>
  );
}

function RecordProblems({ topic }: { topic: string }) {
  const problems = problemsByName(useProblemList(), "topic").get(topic) ?? [];
  return <ProblemItems problems={problems.filter(({ kind }) => RECORD_PROBLEMS.has(kind))} isOnResource />;
}
