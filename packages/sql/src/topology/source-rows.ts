/** Reads the records of a stream or table as rows. */
import type { Header, Serde, Window } from "@vitrine/streams";
import type { Column, SourceDefinition, TopicLayout } from "../catalog/definitions.ts";
import { rejectingPlaceholders } from "../cdc/raw-events.ts";
import { absentColumnsOf, withAbsentColumns } from "../formats/absent-columns.ts";
import { createCodec } from "../formats/create-codec.ts";
import { testsOfParts } from "../formats/infer-wider.ts";
import { NULL_GROUP } from "../formats/keys.ts";
import type { RegistryAccess } from "../formats/registry-access.ts";
import { rejectingRounded } from "../formats/rounding-checks.ts";
import { formatName } from "../language/names.ts";
import type { PseudoColumn } from "../planner/plan.ts";
import { epochUnitAdvice } from "../values/epoch-unit.ts";
import { QueryFailure } from "../values/query-failure.ts";
import type { Row, Value } from "../values/value.ts";
import { columnsOfKey, isNullKey, isWindowed, nullRow, type RowKey } from "./flows.ts";
import type { MissingColumns } from "./missing-columns.ts";
import type { RowFlaws } from "./row-flaws.ts";
import { inEpochMs, type TimestampReader, timestampReader } from "./row-time.ts";
import { topicKeySerde } from "./store-serdes.ts";

/** A record whose key and value are deserialized, and whose timestamp is that of the timestamp column. */
export interface DecodedRecord {
  readonly key: RowKey | null;
  /** The value columns. */
  readonly value: Row;
  readonly timestampMs: number;
  readonly headers: readonly Header[];
}

export interface RecordPosition {
  readonly partition: number;
  readonly offset: number;
}

/** The serdes and `timestampOf` throw a `ValueError` for a bad record. */
export interface SourceRows {
  /** Returns null if there are no key columns, or the only one is NULL and not a table's NULL group. */
  readonly key: Serde<RowKey | null>;
  /** Columns that `rowOf` does not need may be NULL. */
  readonly value: Serde<Row>;
  /** Null if records keep their own timestamps. */
  readonly timestampOf: TimestampReader | null;
  readonly rowOf: (record: DecodedRecord, position: RecordPosition) => Row;
}

type Getter = (record: DecodedRecord, position: RecordPosition) => Value;

const windowOf = ({ key }: DecodedRecord): Window | null => (key !== null && isWindowed(key) ? key.window : null);

const PSEUDO_COLUMNS: Readonly<Record<PseudoColumn, Getter>> = {
  ROWTIME: (record) => record.timestampMs,
  ROWPARTITION: (_record, position) => position.partition,
  ROWOFFSET: (_record, position) => position.offset,
  WINDOWSTART: (record) => windowOf(record)?.startMs ?? null,
  WINDOWEND: (record) => windowOf(record)?.endMs ?? null,
};

function getterOf(column: Column, { columns }: TopicLayout): Getter {
  const index = columns.filter(({ role }) => role === column.role).indexOf(column);
  switch (column.role) {
    case "key":
      return ({ key }) => (key === null ? null : columnsOfKey(key)[index]!);
    case "value":
      return ({ value }) => value[index]!;
    case "headers":
      return ({ headers }) => headers.map(({ key, value }) => [key, value]);
    case "header":
      return ({ headers }) => headers.findLast(({ key }) => key === column.header)?.value ?? null;
  }
}

const NO_KEY: Serde<null> = { serialize: () => null, deserialize: () => null, fromBinaryString: () => null };

/** The serde of the keys in a stream's or table's topic (XT2). */
export function layoutKeySerde(layout: SourceDefinition, registry: RegistryAccess): Serde<RowKey | null> {
  const columns = layout.columns.filter(({ role }) => role === "key");
  if (columns.length === 0) return NO_KEY;
  const inner = topicKeySerde({ columns, format: layout.keyFormat, window: layout.window }, layout.topic, registry);
  const isKey = (parts: Row) => !isNullKey(parts) || (parts === NULL_GROUP && layout.kind === "TABLE");
  const orNull = (key: RowKey | null) => (key !== null && isKey(columnsOfKey(key)) ? key : null);
  return {
    serialize: (key, context) => inner.serialize(key, context),
    deserialize: (bytes, context) => orNull(inner.deserialize(bytes, context)),
    ...(inner.partitionKey && { partitionKey: (bytes: Uint8Array) => inner.partitionKey!(bytes) }),
    ...(inner.toBinaryString && { toBinaryString: (key: RowKey) => inner.toBinaryString!(key) }),
    ...(inner.fromBinaryString && { fromBinaryString: (bytes: string) => orNull(inner.fromBinaryString!(bytes)) }),
  };
}

/** The serde of the values in a stream's or table's topic. */
export function layoutValueSerde(layout: TopicLayout, registry: RegistryAccess, wanted?: boolean[]): Serde<Row> {
  const columns = layout.columns.filter(({ role }) => role === "value");
  const { topic, valueFormat: format } = layout;
  const codec = createCodec({ format, columns, topic, isKey: false, registry, ...(wanted && { wanted }) });
  return {
    serialize: (row) => codec.encode(row),
    deserialize: (bytes, { headers }) => codec.decode(bytes, headers),
    ...(codec.toBinaryString && { toBinaryString: codec.toBinaryString }),
    ...(codec.fromBinaryString && { fromBinaryString: codec.fromBinaryString }),
  };
}

/**
 * `selected` defines the row: indexes into the layout's columns, and pseudo-columns. With `flaws`, the error of a bad
 * value is noted there instead of thrown.
 */
export function sourceRows(
  layout: SourceDefinition,
  selected: readonly (number | PseudoColumn)[],
  registry: RegistryAccess,
  missingColumns?: MissingColumns,
  flaws?: RowFlaws,
  isStrict = true,
): SourceRows {
  const { columns, timestamp } = layout;
  const wanted = columns.flatMap(({ name, role }, index) =>
    role === "value" ? selected.includes(index) || name === timestamp?.column : [],
  );
  const getters = selected.map((at) => (typeof at === "number" ? getterOf(columns[at]!, layout) : PSEUDO_COLUMNS[at]));
  const empty = nullRow(getters.length);
  const serdeFor = (only: boolean[]) => {
    const serde = layoutValueSerde(layout, registry, only);
    return isStrict ? rejectingPlaceholders(serde, layout, only) : serde;
  };
  const value = serdeFor(wanted);
  const observe = wanted.includes(true) ? missingColumns?.observerOf(layout) : undefined;
  const strict = observe ? withAbsentColumns(value) : value;
  return {
    key: layoutKeySerde(layout, registry),
    value: flaws?.tolerantSerde(strict, wanted, serdeFor) ?? strict,
    timestampOf: timestampReader(layout),
    rowOf(record, position) {
      observe?.(position.partition, absentColumnsOf(record.value, wanted.length));
      const row = empty.slice();
      for (let at = 0; at < getters.length; at++) row[at] = getters[at]!(record, position);
      return row;
    },
  };
}

/** The function returns its row, or fails the query if a TIMESTAMP in it is not in milliseconds (XE32). */
export function epochUnitCheck(
  { columns }: TopicLayout,
  selected: readonly (number | PseudoColumn | null)[],
): ((row: Row) => Row) | null {
  const checks = selected.flatMap((at, slot) => {
    if (typeof at !== "number") return [];
    const name = formatName(columns[at]!.name);
    const check = (time: Value) => {
      const advice = epochUnitAdvice(time, columns[at]!.type.kind === "TIMESTAMP" ? name : undefined);
      if (advice !== null) throw new QueryFailure(`in column ${name}, ${advice}`);
      return false;
    };
    return testsOfParts(columns[at]!.type, ({ kind }) => kind === "TIMESTAMP", check).map((test) => ({ test, slot }));
  });
  if (checks.length === 0) return null;
  return (row) => {
    for (const { test, slot } of checks) test(row[slot]!);
    return row;
  };
}

/** For a query with `isStrict`. */
export function withEpochUnitChecks(
  rows: SourceRows,
  layout: TopicLayout,
  selected: readonly (number | PseudoColumn)[],
  isPersistent = false,
): SourceRows {
  const check = epochUnitCheck(layout, selected);
  return {
    ...rows,
    timestampOf: rows.timestampOf && inEpochMs(layout, rows.timestampOf, isPersistent),
    rowOf: check === null ? rows.rowOf : (record, position) => check(rows.rowOf(record, position)),
  };
}

/** For an undeclared topic, whose inferred DOUBLE columns must not change a number (XQ8). */
export function withRoundingChecks(rows: SourceRows, source: SourceDefinition): SourceRows {
  return {
    ...rows,
    key: rejectingRounded(rows.key, source, "key", (key) => (key === null ? null : columnsOfKey(key))),
    value: rejectingRounded(rows.value, source, "value", (value) => value),
  };
}
