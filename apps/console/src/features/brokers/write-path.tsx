import type { NodeFields } from "@vitrine/api";
import { classNames } from "../../ui/class-names.ts";
import { longestStage, type WriteTimeline, writeTimeline, type WriteSpan } from "./write-timeline.ts";

/** A waiting stage has a lighter shade of the stage that it waits for. */
const styles: Record<WriteSpan["part"], { readonly label: string; readonly colour: string }> = {
  queue: { label: "request queue", colour: "bg-g-muted" },
  leader_commit_wait: { label: "waiting for the leader's disk", colour: "bg-g-purple/45" },
  leader_commit: { label: "leader disk write", colour: "bg-g-purple" },
  leader_commit_told: { label: "disk write notification", colour: "bg-g-purple/45" },
  fetch_wait: { label: "waiting for a follower fetch", colour: "bg-g-orange/45" },
  replication: { label: "replication to a follower's disk", colour: "bg-g-orange" },
  answer: { label: "sending the response", colour: "bg-g-muted" },
};

/** A leader's write latency by stage, averaged over ten seconds. It keeps its height when there are no writes. */
export function WritePath({ node, name }: { node: NodeFields; name: string }) {
  // Apache Kafka reports neither its durability mode nor write latency by stage.
  if (node.durability === null) return null;
  const timeline = writeTimeline(node.write_ms);
  return (
    <div className="mt-3 border-t border-line pt-2.5 text-xs" data-testid={`${name}-write`}>
      <p className="flex min-h-5 flex-wrap items-baseline gap-x-2 text-ink-3">
        {timeline === null ? "No writes in the last 10 seconds" : <LatencySummary timeline={timeline} />}
      </p>
      <div className="mt-1.5 grid grid-cols-[auto_minmax(0,1fr)] items-center gap-x-2 gap-y-1 text-ink-3">
        <StageBar label="Leader" spans={timeline?.leader ?? []} endMs={timeline?.endMs ?? 0} />
        <StageBar label="Follower" spans={timeline?.follower ?? []} endMs={timeline?.endMs ?? 0} />
      </div>
    </div>
  );
}

function LatencySummary({ timeline }: { timeline: WriteTimeline }) {
  const longest = longestStage(timeline);
  return (
    <>
      <span>
        Mean write latency <span className="text-sm font-medium text-ink num">{inMs(timeline.totalMs)}</span>
      </span>
      <span>{`longest stage: ${styles[longest.part].label}, ${inMs(longest.ms)}`}</span>
      <span className="ml-auto">light bars: waiting</span>
    </>
  );
}

function StageBar({ label, spans, endMs }: { label: string; spans: readonly WriteSpan[]; endMs: number }) {
  const share = (ms: number) => `${endMs === 0 ? 0 : (ms / endMs) * 100}%`;
  return (
    <>
      <span>{label}</span>
      <span
        role="img"
        aria-label={`${label}: ${spans.map((span) => titleOf(span)).join("; ") || "no data"}`}
        className="relative block h-2.5 overflow-hidden rounded-sm bg-hover"
      >
        {spans.map((span) => (
          <span
            key={span.part}
            title={titleOf(span)}
            className={classNames("absolute inset-y-0", styles[span.part].colour)}
            style={{ left: share(span.fromMs), width: share(span.ms) }}
          />
        ))}
      </span>
    </>
  );
}

function titleOf({ part, ms }: WriteSpan): string {
  return `${styles[part].label}, ${inMs(ms)}`;
}

function inMs(ms: number): string {
  return `${ms.toFixed(ms < 10 ? 2 : 0)} ms`;
}
