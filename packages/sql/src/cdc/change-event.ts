/** What a record means for the table. Events pass through a repartition topic, so their JSON is permanent. */
import { ownValue, TRUNCATE_HEADER } from "@vitrine/core";
import type { Header } from "@vitrine/streams";
import { isJsonObject } from "../formats/infer-json.ts";
import { ValueError } from "../language/errors.ts";
import type { Decoded, FieldTypes, Members } from "./envelope.ts";
import { type Fields, isPlaceholder, plainValue } from "./field-values.ts";

/** Where the connector sent an event (XD6). */
export interface Order {
  readonly partition: number;
  readonly sentMs: number;
  /** In a double, it is exact for the first 9 PB of the log. */
  readonly lsn: number | null;
  /** The log position that all rows of one snapshot share (XD8). */
  readonly snapshot?: string;
  /** The source table. Stored plans of release 0.6.0 take all events for those of one. */
  readonly table?: string;
}

interface Located {
  readonly order: Order;
  /** When the change was committed, or its snapshot began. */
  readonly timestampMs: number;
  /** It belongs to a read of the table, as an incremental snapshot's row or the truncate before the rows (XD8). */
  readonly isOfRead?: true;
}

export interface RowEvent extends Located {
  readonly op: "row";
  readonly key: string;
  readonly fields: Fields;
  readonly isTyped: boolean;
  /** The fields that had a placeholder, and are null in `fields`. */
  readonly unsent: readonly string[];
  /** The insert of a key change, which has the LSN of its delete. */
  readonly isMove: boolean;
}

export type ChangeEvent =
  | RowEvent
  | (Located & { readonly op: "delete" | "tombstone"; readonly key: string; readonly isMove: boolean })
  | (Located & {
      readonly op: "truncate";
      /** Every partition has a copy of it (XD24). */
      readonly isCopy?: true;
    });

export interface ChangeRecord {
  /** Null for a tombstone. */
  readonly value: Decoded | null;
  readonly headers: readonly Header[];
  readonly partition: number;
  readonly timestampMs: number;
}

/** The fields of `source` that locate a snapshot, in Debezium's connectors. */
const POSITION_FIELDS = ["lsn", "file", "pos", "scn", "commit_lsn"];

export const NOT_AN_EVENT = 'the value is not a change event, which has the fields "op" and "after"';

/** Whether `earlier`, which arrived first, was also sent first. */
export function precedes(earlier: Order, later: Order): boolean {
  if (earlier.partition === later.partition) return true;
  return earlier.sentMs === later.sentMs ? (earlier.lsn ?? 0) <= (later.lsn ?? 0) : earlier.sentMs < later.sentMs;
}

export function numberIn(members: Members, name: string): number | null {
  const value = Number(plainValue(ownValue(members, name), undefined) ?? Number.NaN);
  return Number.isFinite(value) ? value : null;
}

/** Whether the record is marked as the first row of its table's snapshot. The only row is marked as the last. */
export function beginsSnapshot(value: Decoded | null): boolean {
  return sourceText(value, "snapshot")?.startsWith("first") === true;
}

/** A field of the event's `source`. */
export function sourceText(value: Decoded | null, name: string): string | null {
  const source = value?.members?.["source"];
  const text = isJsonObject(source) ? ownValue(source as Members, name) : null;
  return typeof text === "string" ? text : null;
}

/** It includes the database, because one table of several databases can be routed to one topic. */
export function sourceTableOf(value: Decoded | null): string {
  return ["db", "schema", "table"].flatMap((name) => sourceText(value, name) ?? []).join(".");
}

export function plainFields(members: Members, types: FieldTypes | null, unsent: readonly string[] = []): Fields {
  const plain = (name: string, json: unknown) => (unsent.includes(name) ? null : plainValue(json, types?.get(name)));
  return Object.fromEntries(Object.entries(members).map(([name, json]) => [name, plain(name, json)]));
}

/** Null for a record that changes no row. `keyOf` returns null if the record has no key, and so does this function. */
export function changeEventOf(record: ChangeRecord, keyOf: () => string | null, isStrict: boolean): ChangeEvent | null {
  const { value, headers, partition } = record;
  const envelope = value?.members ?? null;
  const source = (isJsonObject(envelope?.["source"]) ? envelope["source"] : {}) as Members;
  const timestampMs = Math.max(0, Math.floor(numberIn(source, "ts_ms") ?? record.timestampMs));
  const sentMs = numberIn(envelope ?? {}, "ts_ms") ?? record.timestampMs;
  const order: Order = {
    partition,
    sentMs,
    lsn: numberIn(source, "lsn"),
    ...(isStrict && { table: sourceTableOf(value) }),
  };
  const [op, after] = envelope === null ? ["tombstone"] : [envelope["op"], envelope["after"]];
  if (op === "t") {
    if (!headers.some(({ key }) => key === TRUNCATE_HEADER)) return { op: "truncate", order, timestampMs };
    // Stored state of 0.6.0 has no place for copies. Without an LSN, each precedes the rows of its millisecond.
    if (!isStrict) return { op: "truncate", order: { ...order, lsn: null }, timestampMs };
    const isOfRead = (source["snapshot"] ?? "false") !== "false";
    return { op: "truncate", order, timestampMs, isCopy: true, ...(isOfRead && { isOfRead }) };
  }
  const isRow = (op === "r" || op === "c" || op === "u") && isJsonObject(after);
  if (!isRow && op !== "d" && envelope !== null) throw new ValueError(NOT_AN_EVENT);
  const key = keyOf();
  if (key === null) return null;
  const isMove = order.lsn !== null && headers.some(({ key: name }) => /^__debezium\.(?:old|new)key$/.test(name));
  if (!isRow) return { op: op === "d" ? "delete" : "tombstone", key, isMove, order, timestampMs };
  const row = after as Members;
  const unsent = op === "u" || op === "c" ? Object.keys(row).filter((name) => isPlaceholder(ownValue(row, name))) : [];
  const isSnapshot = op === "r" && source["snapshot"] !== "incremental";
  const position = () =>
    POSITION_FIELDS.map((name) => JSON.stringify(plainValue(ownValue(source, name), undefined))).join();
  return {
    op: "row",
    key,
    fields: plainFields(row, value!.types, unsent),
    isTyped: value!.types !== null,
    unsent,
    isMove,
    order: isSnapshot ? { ...order, snapshot: position() } : order,
    timestampMs,
    ...(isStrict && op === "r" && !isSnapshot && { isOfRead: true }),
  };
}
