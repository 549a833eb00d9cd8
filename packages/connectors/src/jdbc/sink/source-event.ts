/** What a record says about the change in its source, and how the sink therefore writes it (IO42a). */
import type { ConnectValue, SinkRecord } from "@vitrine/connect/plugin";
import { isMembers } from "@vitrine/connect/plugin";
import { CHANGE_HEADER, TRUNCATE_HEADER } from "@vitrine/core";
import { headerText } from "../type-headers.ts";
import { type InsertMode, type KeyMode, RecordError, type SinkOptions } from "./sink-options.ts";

export interface SourceEvent {
  /** Whether it is a change event, in its envelope or unwrapped by ExtractNewRecordState. */
  readonly isChange: boolean;
  /** As in Debezium's envelope. */
  readonly op: string;
  /** `schema.table`; null: unknown. */
  readonly table: string | null;
  /** When the source connector made the event. A record's own timestamp is that of the commit, and can decrease. */
  readonly sentMs: number;
  /** null: it is not a truncate of which every partition has a copy. */
  readonly truncateId: string | null;
}

const UNWRAPPED = /^(\w*):(\d*):(.*)$/s;

const textOf = (value: ConnectValue | undefined) => (typeof value === "string" ? value : "");

export function sourceEventOf(
  { value: { value }, headers, timestampMs }: SinkRecord,
  envelope: { readonly [name: string]: ConnectValue } | null,
): SourceEvent {
  const marker = headerText(headers, TRUNCATE_HEADER);
  const truncate = marker === null ? null : new URLSearchParams(marker);
  const truncateId = truncate?.get("id") ?? null;
  if (envelope !== null) {
    const { op, source = null, ts_ms: sentMs } = envelope;
    const names = isMembers(source) ? [textOf(source["schema"]), textOf(source["table"])] : [];
    return {
      isChange: true,
      op: textOf(op),
      table: names.filter(Boolean).join(".") || null,
      sentMs: Number(typeof sentMs === "number" || typeof sentMs === "bigint" ? sentMs : timestampMs),
      truncateId,
    };
  }
  const [unwrapped, op, sentMs, table] = UNWRAPPED.exec(headerText(headers, CHANGE_HEADER) ?? "") ?? [];
  // A delete that was rewritten has a row to write.
  const writeOp = op === "u" || op === "d" ? "u" : op === "r" ? "r" : "c";
  return {
    isChange: unwrapped !== undefined,
    op: truncate !== null ? "t" : value === null ? "d" : writeOp,
    table: table || truncate?.get("table") || null,
    sentMs: Number(sentMs || timestampMs),
    truncateId,
  };
}

export interface Modes {
  readonly insertMode: InsertMode;
  readonly keyMode: KeyMode;
  readonly isAmbiguous: boolean;
}

/**
 * Fills in the modes that the settings leave open. Any record but a table's row is inserted, as in Confluent's and
 * Debezium's sinks. Throws for an update that would become a second row.
 */
export function modesOf(record: SinkRecord, event: SourceEvent, isOfTable: boolean, options: SinkOptions): Modes {
  const { insertMode, keyMode, keyFields } = options;
  if (keyMode !== null) {
    const replaces = isOfTable && keyMode !== "none" && keyMode !== "kafka";
    return { insertMode: insertMode ?? (replaces ? "upsert" : "insert"), keyMode, isAmbiguous: false };
  }
  if (insertMode !== null)
    return { insertMode, keyMode: insertMode === "insert" ? "none" : "record_key", isAmbiguous: false };
  const hasKey = record.key.value !== null;
  if (keyFields.length > 0 || (hasKey && (isOfTable || event.op === "d")))
    return { insertMode: "upsert", keyMode: "record_key", isAmbiguous: false };
  if (isOfTable && event.op === "u")
    throw new RecordError(
      "the record updates a row, but has no key; give the source table a primary key, copy it with " +
        "insert.mode=replica, or set insert.mode=insert to append each version",
    );
  return { insertMode: "insert", keyMode: "none", isAmbiguous: hasKey };
}
