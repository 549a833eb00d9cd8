import { type ReactNode, useRef, useState } from "react";
import { onTopic } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { classNames } from "../../ui/class-names.ts";
import { Notice } from "../../ui/notice.tsx";
import { useOnScreen } from "../../ui/use-on-screen.ts";
import { useWidth } from "../../ui/use-width.ts";
import { useViewState } from "../../url/use-search.ts";
import { RecordDrawer } from "../topic/record/record-drawer.tsx";
import { LATEST, parseAnchors, withAnchor } from "./anchor.ts";
import { COLUMN_PX } from "./axis.ts";
import { huesOf } from "./key-style.ts";
import { LogLegend } from "./log-legend.tsx";
import { type Control, PartitionPicture } from "./partition-picture.tsx";
import { GeometryContext, geometryOf } from "./picture-row.tsx";
import type { PracticeNames } from "./reader-rows.tsx";
import { useSnapshot } from "./use-snapshot.ts";
import "./log.css";

/** The server's limit, which a row of almost 4,000 pixels would reach. */
const RECORDS_MAX = 128;

interface Props {
  topic: string;
  /** At most twelve. */
  partitions: readonly number[];
  titleOf?: (partition: number) => ReactNode;
  practice?: PracticeNames;
  /** The record that the user has just written. */
  written?: { readonly partition: number; readonly offset: number } | null;
  controls: readonly Control[];
}

/** The pictures of some partitions of a topic, all drawn from one snapshot. */
export function PartitionPictures({ topic, partitions, titleOf, practice, written, controls }: Props) {
  const [search, change] = useViewState();
  const box = useRef<HTMLDivElement>(null);
  const geometry = geometryOf(useWidth(box, 0));
  const denial = useDenial(onTopic("READ", topic));
  const [hues] = useState(() => huesOf(topic));
  const [keyHash, setKeyHash] = useState<number | null>(null);
  const limit = Math.min(RECORDS_MAX, Math.floor(geometry.trackPx / COLUMN_PX));
  const isWanted = useOnScreen(box) && limit > 0;
  const { snapshot, error } = useSnapshot(isWanted ? { topic, partitions, anchors: search["log"] ?? "", limit } : null);
  const anchors = parseAnchors(search["log"]);
  const [, openPartition, openOffset] = /^(\d+):(\d+)$/.exec(search["record"] ?? "") ?? [];
  return (
    <div ref={box} data-testid="log-pictures">
      {error !== null && (
        <div className="pt-3 last:pb-3">
          <Notice tone="warn" testId="log-problem">
            {snapshot === null ? "The logs could not be read." : "These pictures are not current."} {error}
          </Notice>
        </div>
      )}
      <GeometryContext value={geometry}>
        <div className={classNames(error !== null && "stale-values")}>
          {partitions.map((partition) => {
            const logs = snapshot?.reply.partitions.find((one) => one.partition === partition);
            const requested = snapshot?.requested.get(partition);
            if (snapshot === null || logs === undefined || requested === undefined)
              return error === null && <div key={partition} aria-hidden className="log-loading my-3 h-34 rounded" />;
            return (
              <PartitionPicture
                key={partition}
                {...{ topic, logs, requested, hues, keyHash, practice, controls }}
                minIsr={snapshot.reply.min_isr}
                title={titleOf?.(partition) ?? `Partition ${partition}`}
                anchor={anchors.get(partition) ?? LATEST}
                opened={Number(openPartition) === partition ? Number(openOffset) : null}
                written={written?.partition === partition ? written.offset : null}
                onAnchor={(anchor) => change({ log: withAnchor(search["log"], partition, anchor) })}
                onKey={setKeyHash}
                onOpen={(offset, isCommitted) =>
                  change(
                    { record: `${partition}:${offset}`, isolation: isCommitted ? undefined : "uncommitted" },
                    { push: true },
                  )
                }
              />
            );
          })}
        </div>
      </GeometryContext>
      {denial !== null && (
        <p data-testid="log-unavailable" className="border-t border-line py-2 text-xs text-ink-3">
          Records and their producers are not drawn. {denial}
        </p>
      )}
      {snapshot !== null && <LogLegend reply={snapshot.reply} />}
      {denial === null && (
        <RecordDrawer
          topic={topic}
          wanted={search["record"] ?? null}
          record={null}
          onClose={() => change({ record: undefined, isolation: undefined })}
        />
      )}
    </div>
  );
}
