import { partitionColumns } from "@vitrine/api";
import { useEffect, useMemo } from "react";
import { useRow } from "../../live/selectors.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { useFrozen } from "../../ui/use-frozen.ts";
import { type Anchor, anchorText, LATEST } from "./anchor.ts";
import { itemsOf } from "./strip-items.ts";
import { capacityOf, type Layout, layOut } from "./strip-layout.ts";
import { useLogRange } from "./use-log-range.ts";

interface StripOptions {
  readonly topic: string;
  readonly partition: number;
  readonly anchor: Anchor;
  readonly revision: string;
  readonly widthPx: number;
  readonly isOnScreen: boolean;
  /** Keeps the records in place, while the user points at one. */
  readonly isStill: boolean;
  readonly onAnchor: (anchor: Anchor) => void;
}

/** A strip's layout and the log's bounds. */
export interface Drawn {
  readonly layout: Layout;
  /** The anchor that was read, which trails the URL during a move. */
  readonly anchor: Anchor;
  readonly logStart: number;
  readonly lastStable: number;
  readonly highWatermark: number;
}

interface Strip {
  readonly drawn?: Drawn;
  readonly leader: number;
  readonly isLeaderless: boolean;
  readonly error: string | null;
}

/** Reads and lays out the part of a partition that fits on screen. */
export function useStrip(options: StripOptions): Strip {
  const { topic, partition, anchor, widthPx, onAnchor } = options;
  const row = useRow(`topic:${topic}`, String(partition));
  const fields = row === undefined ? undefined : partitionColumns.fields(row);
  const { leader = -1, epoch = -1, hw = -1, lso = -1, log_start: liveStart = -1 } = fields ?? {};
  const [limit, revision] = [capacityOf(widthPx), `${epoch} ${options.revision}`];
  // Without a controller quorum, the metadata still names a dead leader.
  const isOffline = useOfflineNodes().has(leader);
  const isLeaderless = fields !== undefined && (leader === -1 || isOffline);
  const isReading = options.isOnScreen && fields !== undefined && !isLeaderless && widthPx > 0;
  const read = useLogRange(
    topic,
    partition,
    isReading ? { anchor, limit, highWatermark: hw, lastStable: lso, revision } : null,
  );
  const isMoving = read.held === null || anchorText(read.held.target.anchor) !== anchorText(anchor);
  const held = useFrozen(read.held, options.isStill && anchor.kind === "latest" && !isMoving);
  const logStart = Math.max(liveStart, held?.range.log_start ?? 0);
  const layout = useMemo(() => {
    if (held === null) return undefined;
    const keep = held.target.anchor.kind === "from" ? "first" : "last";
    return layOut(itemsOf(held.range, logStart), widthPx, keep, Math.max(logStart, held.range.to));
  }, [held, logStart, widthPx]);

  // A page that reaches an end of the log is filled from that end.
  let corrected: Anchor | null = null;
  if (held !== null && layout !== undefined && !isMoving && anchor.kind !== "latest") {
    if (layout.to >= held.range.high_watermark) corrected = LATEST;
    else if (layout.from <= logStart && (anchor.kind === "until" || anchor.offset < logStart))
      corrected = { kind: "from", offset: logStart };
  }
  const correction = corrected === null ? null : anchorText(corrected);
  useEffect(() => {
    if (corrected !== null) onAnchor(corrected);
    // oxlint-disable-next-line react-hooks/exhaustive-deps -- `correction` is the anchor's identity.
  }, [correction]);

  const base = { leader, isLeaderless, error: read.error };
  if (held === null || layout === undefined) return base;
  const { range, target } = held;
  // While following, the live view is briefly ahead of the records, which must not look like having moved back.
  const isLive = target.anchor.kind === "latest";
  const highWatermark = Math.max(logStart, range.high_watermark, isLive ? 0 : hw);
  const lastStable = range.last_stable_offset < range.high_watermark ? range.last_stable_offset : highWatermark;
  return { ...base, drawn: { layout, anchor: target.anchor, logStart, lastStable, highWatermark } };
}
