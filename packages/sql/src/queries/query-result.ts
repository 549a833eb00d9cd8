/** What push and pull queries return. The HTTP routes encode it. */
import type { ResultColumn } from "../planner/plan.ts";
import type { Row } from "../values/value.ts";

export interface ResultRow {
  readonly values: Row;
  /** In the changes of a table, text that is equal for the same key and window. Otherwise null. */
  readonly key: string | null;
  /** A tombstone. Only its key columns have values. */
  readonly isDeleted: boolean;
}

/** Explains missing or unexpected rows or values. A later notice with the same reason replaces the earlier one. */
export interface Notice {
  readonly reason:
    | "started_at_latest"
    | "empty_input"
    | "unreadable"
    | "null_key"
    | "null_value"
    | "invalid_timestamp"
    | "late"
    | "no_join_match"
    | "nothing_joined"
    | "misplaced_key"
    | "filtered"
    | "window_open"
    | "expired_windows"
    | "repeated_keys"
    | "earlier_release"
    | "rebuilding"
    | "dates_as_text"
    | "missing_column"
    | "upstream"
    | "stale"
    | "error";
  /** What happened, an example, and what to do. */
  readonly message: string;
  /** The number of records, if it applies. */
  readonly count: number | null;
}

export interface UpstreamNotice {
  readonly notice: Notice;
  /** The reasons behind it, with their counts if they have any, such as `late=12, missing_column`. */
  readonly summary: string;
}

/** Whether the result lacks records or values that the query asked for (XQ10). */
export function isLoss({ reason }: Pick<Notice, "reason">): boolean {
  return ["unreadable", "null_key", "invalid_timestamp", "late", "error"].includes(reason);
}

/**
 * Whether such a loss makes the result wrong (XC43). The grace period asks for late records to be left out. A NULL join
 * key matches nothing in standard SQL either, and a record without a key is the state of no key, as in `/latest`.
 */
export function failsResult(notice: Pick<Notice, "reason">): boolean {
  return isLoss(notice) && notice.reason !== "late" && notice.reason !== "null_key";
}

/** Whether it explains values of a result that its author may not expect. */
export function isDoubt({ reason }: Pick<Notice, "reason">): boolean {
  return [
    "dates_as_text",
    "nothing_joined",
    "misplaced_key",
    "expired_windows",
    "missing_column",
    "upstream",
    "stale",
  ].includes(reason);
}

export type QueryEvent =
  | { readonly type: "rows"; readonly rows: readonly ResultRow[] }
  | { readonly type: "notice"; readonly notice: Notice };

export interface QueryResult {
  readonly id: string;
  /** "stream" and "table" are push queries, which return appended rows and changes. */
  readonly kind: "pull" | "stream" | "table";
  readonly columns: readonly ResultColumn[];
  /**
   * The query advances only while this is read, which bounds what a slow reader can hold. It ends at the limit, at the
   * end of a pull query or after `close`, and throws a `SqlError` if the query fails.
   */
  readonly events: AsyncIterable<QueryEvent>;
  /** What a pull query has skipped so far. Its notices follow only after the last row. */
  readonly skipped?: (() => readonly Notice[]) | undefined;
  /** What the persistent queries before it have skipped or doubted (XC25). */
  readonly upstream?: UpstreamNotice | undefined;
  /** One of those queries is not running (XC40). */
  readonly stale?: { readonly notice: Notice; readonly sinceMs: number } | undefined;
  /** Releases the query, also while `events` is waiting or if it was never read. It can be called again. */
  close(): void;
}
