import { useCallback, useEffect, useRef, useState } from "react";
import { useStore } from "zustand";
import { onTopic } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { serverNow } from "../../live/clock.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useTopicInfo } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { setPreferences, usePreference } from "../../prefs/preferences.ts";
import { Button } from "../../ui/button.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useWidth } from "../../ui/use-width.ts";
import { parseInteger } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";
import { RecordDrawer } from "../topic/record/record-drawer.tsx";
import { LATEST, parseAnchors, withAnchor } from "./anchor.ts";
import { KeyHues } from "./key-style.ts";
import { LogLegend } from "./log-legend.tsx";
import { PartitionPager } from "./partition-pager.tsx";
import { PartitionStrip } from "./partition-strip.tsx";
import type { Look } from "./strip-items.ts";
import { useTopicGroups } from "./use-group-positions.ts";
import "./log.css";

const STRIPS_MAX = 6;
/** Apache Kafka does not report compactions, so an attached cluster's strips are read again at this interval. */
const ATTACHED_REFRESH_MS = 30_000;

/** Draws the log of a topic's partitions, or says in one line why it cannot. */
export function LogPanel({ topic, partitions }: { topic: string; partitions: number }) {
  const denial = useDenial(onTopic("READ", topic));
  const isHistorical = usePointInTime() !== null;
  if (denial === null && !isHistorical) return <Strips topic={topic} partitions={partitions} />;
  return (
    <p data-testid="log-unavailable" className="text-xs text-ink-3">
      {isHistorical ? "The log is drawn only in the live view." : `The log is not drawn. ${denial}`}
    </p>
  );
}

function Strips({ topic, partitions }: { topic: string; partitions: number }) {
  const [search, change] = useViewState();
  const isShown = usePreference("drawsLog");
  const box = useRef<HTMLDivElement>(null);
  const widthPx = useWidth(box, 0);
  const revision = useRevision(topic);
  const groups = useTopicGroups(isShown ? topic : null);
  const drawnGroups = groups.groups.length;
  const [hues] = useState(() => new KeyHues());
  const [keyHash, setKeyHash] = useState<number | null>(null);
  const [seen, setSeen] = useState<ReadonlySet<Look>>(new Set());
  const onLooks = useCallback(
    (looks: readonly Look[]) =>
      setSeen((before) => (looks.every((look) => before.has(look)) ? before : new Set([...before, ...looks]))),
    [],
  );
  // The drawer's "All with this key" starts a search, whose results are on the Messages tab.
  const isSearching = search["find"] !== undefined;
  useEffect(() => {
    if (isSearching) change({ tab: "messages" });
  }, [isSearching, change]);
  const shown = Math.min(partitions, STRIPS_MAX);
  const clamp = (first: number) => Math.max(0, Math.min(Math.floor(first), partitions - shown));
  const first = clamp(parseInteger(search["strips"], { min: 0, max: 999_999_999 }) ?? 0);
  const anchors = parseAnchors(search["log"]);
  const [, openPartition, openOffset] = /^(\d+):(\d+)$/.exec(search["record"] ?? "") ?? [];
  return (
    <Panel
      flush
      title="Log"
      testId="log"
      className={isShown ? "" : "[&>header]:border-b-0"}
      aside={
        <>
          {groups.total > drawnGroups && (
            <span title="Groups with problems are drawn first">{`${drawnGroups} of ${groups.total} groups`}</span>
          )}
          {isShown && partitions > shown && (
            <PartitionPager
              {...{ first, shown, partitions }}
              onFirst={(next) => change({ strips: clamp(next) === 0 ? undefined : String(clamp(next)) })}
            />
          )}
          <Button
            size="small"
            tone="ghost"
            className="-mr-2"
            aria-expanded={isShown}
            onClick={() => setPreferences({ drawsLog: !isShown })}
            data-testid="log-toggle"
          >
            {isShown ? "Hide" : "Show"}
          </Button>
        </>
      }
    >
      <div ref={box} className="mx-4">
        {Array.from({ length: isShown ? shown : 0 }, (_, at) => first + at).map((partition) => (
          <PartitionStrip
            key={partition}
            {...{ topic, partition, widthPx, revision, groups, hues, keyHash, onLooks }}
            anchor={anchors.get(partition) ?? LATEST}
            opened={Number(openPartition) === partition ? Number(openOffset) : null}
            onAnchor={(anchor) => change({ log: withAnchor(search["log"], partition, anchor) })}
            onKey={setKeyHash}
            onOpen={(offset, isCommitted) =>
              change(
                { record: `${partition}:${offset}`, isolation: isCommitted ? undefined : "uncommitted" },
                { push: true },
              )
            }
          />
        ))}
      </div>
      {isShown && <LogLegend seen={seen} hasGroups={drawnGroups > 0} />}
      <RecordDrawer
        topic={topic}
        wanted={search["record"] ?? null}
        record={null}
        onClose={() => change({ record: undefined, isolation: undefined })}
      />
    </Panel>
  );
}

/** Changes when compaction may have removed records. */
function useRevision(topic: string): string {
  const compaction = useTopicInfo(topic)?.compaction;
  const isAttached = useIsAttached();
  const period = useStore(liveStore, () => (isAttached ? Math.floor(serverNow() / ATTACHED_REFRESH_MS) : 0));
  return `${period} ${compaction?.last_run_ms ?? 0} ${compaction?.won_bytes ?? 0}`;
}
