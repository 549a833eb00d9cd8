import type { Compaction } from "@vitrine/api";
import { formatBytes } from "../../../format/numbers.ts";
import { formatDuration } from "../../../format/time.ts";
import { useServerSecond, useTopicInfo } from "../../../live/selectors.ts";
import { Stat } from "../../../ui/panel.tsx";

/** A compacted topic's dirty ratio and compaction statistics. Renders nothing for other topics. */
export function CompactionStats({ topic }: { topic: string }) {
  const compaction = useTopicInfo(topic)?.compaction ?? null;
  return compaction === null ? null : <Stats compaction={compaction} />;
}

function Stats({ compaction }: { compaction: Compaction }) {
  const now = useServerSecond();
  const { dirty_ratio, due_ratio, last_run_ms, won_bytes } = compaction;
  return (
    <div data-testid="topic-compaction" className="panel mb-3 px-4 py-3">
      <dl className="grid grid-cols-2 items-start gap-x-4 gap-y-3 sm:grid-cols-4">
        <div
          className="col-span-2 min-w-0"
          title={
            `${formatBytes(compaction.dirty_bytes)} written since the last compaction. ` +
            "A partition is compacted when it reaches the marker (min.cleanable.dirty.ratio)."
          }
        >
          <dt className="text-xs text-ink-3">Not compacted yet (dirty ratio)</dt>
          <dd className="mt-0.5 flex items-center gap-3 text-sm font-medium num">
            <DirtyBar ratio={dirty_ratio} due={due_ratio} />
            <span data-testid="compaction-dirty" className="w-12 shrink-0 text-end">
              {Math.round(dirty_ratio * 100)} %
            </span>
          </dd>
        </div>
        <Stat label="Last compaction" testId="compaction-last">
          {last_run_ms === null ? "never" : `${formatDuration(now - last_run_ms)} ago`}
        </Stat>
        <Stat
          label="Space reclaimed"
          testId="compaction-won"
          hint="Bytes removed by compaction since the brokers started"
        >
          {formatBytes(won_bytes)}
        </Stat>
      </dl>
      {last_run_ms === null && compaction.clean_bytes + compaction.dirty_bytes === 0 && (
        <p data-testid="compaction-newest" className="mt-2 text-sm text-ink-3">
          All data is in the active segment, which only Compact now reaches. Otherwise it is compacted after it rolls,
          with the first record after segment.bytes or segment.ms is reached.
        </p>
      )}
    </div>
  );
}

/** The dirty ratio as a bar, with a marker at the compaction threshold. */
function DirtyBar({ ratio, due }: { ratio: number; due: number }) {
  return (
    <span aria-hidden className="relative block h-2.5 w-full max-w-80 overflow-hidden rounded-sm bg-hover">
      <span
        className={`animated-bar block h-full origin-left rounded-sm ${ratio > due ? "bg-g-orange" : "bg-g-blue"}`}
        style={{ transform: `scaleX(${ratio})` }}
      />
      <span className="absolute inset-y-0 w-0.5 bg-ink-2" style={{ left: `calc(${Math.min(1, due) * 100}% - 2px)` }} />
    </span>
  );
}
