import type { NodeFields } from "@vitrine/api";
import { classNames } from "../../ui/class-names.ts";
import { longestOf, type WriteLanes, writeLanes, type WriteSpan } from "./write-lanes.ts";

/** A waiting stage has a lighter shade of the stage that it waits for. */
const looks: Record<WriteSpan["part"], { readonly words: string; readonly colour: string }> = {
  queue: { words: "request queue", colour: "bg-g-muted" },
  leader_commit_wait: { words: "waiting for the leader's disk", colour: "bg-g-purple/45" },
  leader_commit: { words: "leader disk write", colour: "bg-g-purple" },
  leader_commit_told: { words: "disk write notification", colour: "bg-g-purple/45" },
  fetch_wait: { words: "waiting for a follower fetch", colour: "bg-g-orange/45" },
  replication: { words: "replication to a follower's disk", colour: "bg-g-orange" },
  answer: { words: "sending the response", colour: "bg-g-muted" },
};

/** A leader's write latency by stage, averaged over ten seconds. It keeps its height when there are no writes. */
export function WritePath({ node, name }: { node: NodeFields; name: string }) {
  // Apache Kafka reports neither its durability mode nor write latency by stage.
  if (node.durability === null) return null;
  const lanes = writeLanes(node.write_ms);
  return (
    <div className="mt-3 border-t border-line pt-2.5 text-xs" data-testid={`${name}-write`}>
      <p className="flex min-h-5 flex-wrap items-baseline gap-x-2 text-ink-3">
        {lanes === null ? "No writes in the last 10 seconds" : <InWords lanes={lanes} />}
      </p>
      <div className="mt-1.5 grid grid-cols-[auto_minmax(0,1fr)] items-center gap-x-2 gap-y-1 text-ink-3">
        <Lane label="Leader" spans={lanes?.leader ?? []} endMs={lanes?.endMs ?? 0} />
        <Lane label="Follower" spans={lanes?.follower ?? []} endMs={lanes?.endMs ?? 0} />
      </div>
    </div>
  );
}

function InWords({ lanes }: { lanes: WriteLanes }) {
  const longest = longestOf(lanes);
  return (
    <>
      <span>
        Mean write latency <span className="text-sm font-medium text-ink num">{inMs(lanes.totalMs)}</span>
      </span>
      <span>{`longest stage: ${looks[longest.part].words}, ${inMs(longest.ms)}`}</span>
      <span className="ml-auto">light bars: waiting</span>
    </>
  );
}

function Lane({ label, spans, endMs }: { label: string; spans: readonly WriteSpan[]; endMs: number }) {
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
            className={classNames("absolute inset-y-0", looks[span.part].colour)}
            style={{ left: share(span.fromMs), width: share(span.ms) }}
          />
        ))}
      </span>
    </>
  );
}

function titleOf({ part, ms }: WriteSpan): string {
  return `${looks[part].words}, ${inMs(ms)}`;
}

function inMs(ms: number): string {
  return `${ms.toFixed(ms < 10 ? 2 : 0)} ms`;
}
