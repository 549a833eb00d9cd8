/** Decides what one subscriber gets next. Its whole state is a position, however far behind it is (XV10 to XV15). */
import { type Cursor, formatCursor, parseCursor } from "./cursor.ts";

/** A view that has caught up at least once since it was built. Its offsets only grow. */
export interface ViewStatus extends Cursor {
  /** Changes when the view is rebuilt. */
  readonly build: object;
  /** By partition, the offset from which it has all tombstones. */
  readonly tombstonesFrom: readonly number[];
  /** It was recently confirmed to be at the end of the topic. */
  readonly isCurrent: boolean;
}

export type ResetReason = "invalid_cursor" | "table_changed" | "cursor_expired";

type Action =
  | { readonly type: "reset"; readonly reason: ResetReason; readonly cursor: string }
  /** The host reads a page of changes, and calls `advance` with its end. */
  | { readonly type: "read"; readonly from: readonly number[]; readonly deletionsFrom: readonly number[] }
  | { readonly type: "caught-up"; readonly cursor: string }
  | { readonly type: "stale" | "wait" };

export class Subscription {
  #build: object;
  #cursor: Cursor;
  /** Where the snapshot started. The subscriber never had the rows that earlier tombstones delete. */
  #snapshotAt: readonly number[] = [];
  #pendingReset: ResetReason | null = null;
  #reported: "nothing" | "caught-up" | "stale" = "nothing";
  /** The last page ended where a current view ended. A busy table has grown again before a slow reader is ready. */
  #wasAtEnd = false;

  /** Before `tombstonesSinceMs`, compaction may have removed tombstones that the view never saw. */
  constructor(view: ViewStatus, cursorText: string | null, tombstonesSinceMs: number) {
    const cursor = cursorText === null ? null : parseCursor(cursorText);
    this.#build = view.build;
    this.#cursor = cursor ?? view;
    if (cursorText === null) this.#startSnapshot(view);
    else if (cursor === null) this.#pendingReset = "invalid_cursor";
    else if (cursor.identity !== view.identity || isAhead(cursor.offsets, view.offsets))
      this.#pendingReset = "table_changed";
    else if (cursor.completeAtMs < tombstonesSinceMs) this.#pendingReset = "cursor_expired";
  }

  /** `view` is null while it is being rebuilt. */
  next(view: ViewStatus | null): Action {
    if (view === null) return this.#reportStale();
    const { offsets } = this.#cursor;
    const deletionsFrom = view.offsets.map((_, at) => Math.max(offsets[at] ?? 0, this.#snapshotAt[at] ?? 0));
    let reason = this.#pendingReset;
    if (view.build !== this.#build) reason ??= "table_changed";
    if (isAhead(view.tombstonesFrom, deletionsFrom)) reason ??= "cursor_expired";
    if (reason !== null) {
      this.#startSnapshot(view);
      return { type: "reset", reason, cursor: formatCursor(this.#cursor) };
    }
    if (!view.isCurrent && this.#reported !== "stale") return this.#reportStale();
    const isBehind = isAhead(view.offsets, offsets);
    if (view.isCurrent && this.#reported !== "caught-up" && (this.#wasAtEnd || !isBehind)) {
      this.#reported = "caught-up";
      return { type: "caught-up", cursor: this.advance(offsets, view) };
    }
    return isBehind ? { type: "read", from: offsets, deletionsFrom } : { type: "wait" };
  }

  /** Returns the cursor after the page. */
  advance(offsets: readonly number[], view: ViewStatus): string {
    const isBehind = isAhead(view.offsets, offsets);
    const { completeAtMs } = isBehind ? this.#cursor : view;
    this.#wasAtEnd = view.isCurrent && !isBehind;
    this.#cursor = { identity: view.identity, completeAtMs, offsets };
    return formatCursor(this.#cursor);
  }

  #startSnapshot({ build, identity, completeAtMs, offsets }: ViewStatus): void {
    this.#build = build;
    this.#cursor = { identity, completeAtMs, offsets: offsets.map(() => 0) };
    this.#snapshotAt = offsets;
    this.#pendingReset = null;
    this.#wasAtEnd = false;
    this.#reported = "nothing";
  }

  #reportStale(): Action {
    if (this.#reported === "stale") return { type: "wait" };
    this.#reported = "stale";
    this.#wasAtEnd = false;
    return { type: "stale" };
  }
}

function isAhead(offsets: readonly number[], others: readonly number[]): boolean {
  return offsets.some((offset, partition) => offset > (others[partition] ?? 0));
}
