/** What the operators of a query exchange, and what building them needs. */
import type { KStream, KTable, Serde, StreamsBuilder, Windowed } from "@vitrine/streams";
import type { Flaw } from "../cdc/table-state.ts";
import type { RegistryAccess } from "../formats/registry-access.ts";
import type { WantedFields } from "../formats/unsampled-records.ts";
import type { Row, Value } from "../values/value.ts";
import type { JoinMatches } from "./join-matches.ts";
import type { MissingColumns } from "./missing-columns.ts";
import { type OnProblem, rejectingRecords } from "./problems.ts";

/** The key columns, with the window if the key has one. */
export type RowKey = Row | Windowed<Row>;

export type RowStream = KStream<RowKey | null, Row>;
export type RowTable = KTable<RowKey, Row>;
/** A stream's rows, or a table's changes, in which null is a tombstone. */
export type Changes = KStream<RowKey | null, Row | null>;

export interface BuildOptions {
  readonly registry: RegistryAccess;
  readonly onProblem: OnProblem;
  readonly joins?: JoinMatches | undefined;
  readonly missingColumns?: MissingColumns | undefined;
  /** By name, the undeclared topics of a push query (XQ8). */
  readonly undeclared?: ReadonlyMap<string, WantedFields> | undefined;
  /** Gets examples of how a table differs from its source (XD10). */
  readonly onFlaw?: ((flaw: Flaw, example: string) => void) | undefined;
  /** Returns the id that a topic has now (XD18). */
  readonly topicIdOf?: ((topic: string) => string) | undefined;
  /** Returns the latest timestamp that a broker now accepts for the query's records (XT16). Default: any. */
  readonly latestTimeMs?: (() => number) | undefined;
  /** Returns the `max.message.bytes` of a store's changelog (XT19). Default: Kafka's, if there is a changelog. */
  readonly changelogBytesMax?: (store: string) => number;
}

export interface BuildContext extends BuildOptions {
  readonly builder: StreamsBuilder;
  /** One task reads all partitions, so nothing is repartitioned (XT12). */
  readonly isSingleTask: boolean;
  /** See `Semantics`. */
  readonly isStrict: boolean;
  /** Whether a record that is older than all rows of its key joins the first. A stored plan may lack this (XT21). */
  readonly readsTablesFirst: boolean;
  /** Whether it joins the latest instead. */
  readonly fallsBackToLatestRows: boolean;
  /** Whether an ignored tombstone advances no time in a stream with a TIMESTAMP column (XT22). */
  readonly ignoresTombstoneTimes: boolean;
  /** A table's bad record leaves its key's earlier row, for stored plans before version 5 (XT50). */
  readonly skipsUnfitRows?: boolean;
  /** The rows of streams may be null (XT17). */
  readonly forwardsTombstones?: boolean;
}

export interface RowSerdes {
  readonly key: Serde<RowKey>;
  readonly value: Serde<Row>;
}

export function isWindowed(key: RowKey): key is Windowed<Row> {
  return !Array.isArray(key);
}

export function columnsOfKey(key: RowKey): Row {
  return isWindowed(key) ? key.key : key;
}

/** A key with several columns is never null, even if all of them are NULL (XT2). */
export function isNullKey(columns: Row): boolean {
  return columns.length === 0 || (columns.length === 1 && columns[0] === null);
}

/** Copying it is the fastest way to start a row: an empty array would reserve 17 elements at its first `push`. */
export function nullRow(width: number): readonly Value[] {
  return Array.from({ length: width }, () => null);
}

/**
 * In a new persistent query, a stream's record on which an expression fails becomes a dead letter. A table's record
 * cannot be skipped, because its key would keep the earlier row (XT50).
 */
export function onProblemOfStream({ onProblem, isStrict, isSingleTask }: BuildContext): OnProblem {
  return isStrict && !isSingleTask ? rejectingRecords(onProblem) : onProblem;
}
