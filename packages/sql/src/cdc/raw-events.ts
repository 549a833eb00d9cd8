/** Rejects the ways of reading change events without ENVELOPE that would give wrong results (XD13 to XD15). */
import type { Serde } from "@vitrine/streams";
import type { Catalog, SourceDefinition } from "../catalog/definitions.ts";
import { testsOfParts } from "../formats/infer-wider.ts";
import { type Position, SqlError, ValueError } from "../language/errors.ts";
import { comparedOperands, type Expression } from "../language/expression.ts";
import { formatExpression } from "../language/format.ts";
import { formatName, formatString } from "../language/names.ts";
import type { Query } from "../language/statement.ts";
import type { Field } from "../language/types.ts";
import { isCallOf } from "../planner/expression-checks.ts";
import { columnsOf, writtenNodesOf } from "../planner/sources.ts";
import type { Row, Value } from "../values/value.ts";
import { PLACEHOLDER, PLACEHOLDER_BYTES } from "./field-values.ts";

/** A statement that names one of these knows that it has events, and not rows. */
const EVENT_FIELDS = ["OP", "BEFORE"];

function fieldsOf(fields: readonly Field[], name: string): readonly Field[] | undefined {
  const type = fields.find((field) => field.name.toUpperCase() === name)?.type;
  return type?.kind === "STRUCT" ? type.fields : undefined;
}

/** JSON with an embedded schema has the event in `payload`. */
const envelopeIn = (columns: readonly Field[]) => fieldsOf(columns, "PAYLOAD") ?? columns;
const rowIn = (columns: readonly Field[]) => fieldsOf(envelopeIn(columns), "AFTER");

/** `shop.public.orders` gives ORDERS_ROWS. The suffix leaves ORDERS to the stream or table that may already have it. */
function envelopeFix(topic: string): string {
  const name = `${topic.split(".").at(-1)!.toUpperCase()}_ROWS`;
  return (
    `for a table that equals the source table, run \`CREATE TABLE ${formatName(name)} ` +
    `WITH (KAFKA_TOPIC = ${formatString(topic)}, ENVELOPE = 'DEBEZIUM');\``
  );
}

/** A truncate has no key, so only ENVELOPE can apply it (XD13). */
export function rejectTableOfEvents({ kind, window, columns, topic }: SourceDefinition, at: Position): void {
  if (kind !== "TABLE" || window !== null || rowIn(columns) === undefined) return;
  if (envelopeIn(columns).some(({ name }) => EVENT_FIELDS.includes(name.toUpperCase()))) return;
  throw new SqlError(
    `a table over the column AFTER would keep truncated rows, and lack unchanged large values; ${envelopeFix(topic)}. ` +
      "For the last event of each key, also declare op STRING",
    at,
  );
}

const isPlaceholder = (value: Value) =>
  value === PLACEHOLDER || (value instanceof Uint8Array && PLACEHOLDER_BYTES.equals(value));

/** The plain columns of a stream, which most records have, are not checked, for speed (XD14). */
export function rejectingPlaceholders(serde: Serde<Row>, source: SourceDefinition, wanted: readonly boolean[]) {
  const tests = columnsOf(source, "value").flatMap((column, at) => {
    if (!wanted[at] || (source.kind !== "TABLE" && rowIn([column]) === undefined)) return [];
    const parts = testsOfParts(column.type, ({ kind }) => kind === "STRING" || kind === "BYTES", isPlaceholder);
    return parts.map((test) => ({ test, at, name: column.name }));
  });
  if (tests.length === 0) return serde;
  const fix =
    rowIn(source.columns) === undefined ? "set REPLICA IDENTITY FULL in the source" : envelopeFix(source.topic);
  const checked = (row: Row) => {
    for (const { test, at, name } of tests)
      if (test(row[at]!))
        throw new ValueError(`${formatName(name)} has a placeholder for a large value that did not change; ${fix}`);
    return row;
  };
  const checking: Serde<Row> = {
    ...serde,
    deserialize: (bytes, context) => checked(serde.deserialize(bytes, context)),
  };
  if (serde.fromBinaryString === undefined) return checking;
  const fromBinaryString: Serde<Row>["fromBinaryString"] = (bytes, headers) =>
    checked(serde.fromBinaryString!(bytes, headers));
  return { ...checking, fromBinaryString };
}

const isNamed = (node: Expression, name: string): boolean =>
  (node.kind === "column" || (node.kind === "field" && isNamed(node.operand, "PAYLOAD"))) &&
  node.name.toUpperCase() === name;

/** The first field of `after` that is a number, and is compared with a timestamp. */
function numberAsTime(nodes: readonly Expression[], row: readonly Field[]): Expression | undefined {
  const numbers = row.filter((field) => field.type.kind === "BIGINT");
  const isNumber = (node: Expression) =>
    node.kind === "field" && isNamed(node.operand, "AFTER") && numbers.some(({ name }) => name === node.name);
  const isTime = (node: Expression) => node.kind === "cast" && node.type.kind === "TIMESTAMP";
  return nodes
    .map(comparedOperands)
    .find((all) => all.some(isTime) && all.some(isNumber))
    ?.find(isNumber);
}

/** A total over `after` adds up versions of rows, and a plain number has no known unit (XD15). */
export function rejectMisreadEvents(query: Query, catalog: Catalog): void {
  for (const { name } of query.sources) {
    const source = catalog.source(name);
    const row = source && rowIn(source.columns);
    if (source === undefined || row === undefined) continue;
    const nodes = writtenNodesOf(query);
    const reads = (field: string) => nodes.some((node) => isNamed(node, field));
    const total = nodes.find((node) => isCallOf("aggregate", node));
    if (total !== undefined && source.kind === "STREAM" && reads("AFTER") && !EVENT_FIELDS.some(reads))
      throw new SqlError(
        `topic ${source.topic} has change events, so this total would include every version of a row, and deleted ` +
          `rows; ${envelopeFix(source.topic)}. For a total of events, say which, as in WHERE op = 'c'`,
        total.at,
      );
    const time = numberAsTime(nodes, row);
    if (time !== undefined)
      throw new SqlError(
        `${formatExpression(time)} is a BIGINT whose unit is unknown, so it cannot be compared with a time; for ` +
          `microseconds, write FROM_UNIXTIME(CAST(${formatExpression(time)} / 1000 AS BIGINT))`,
        time.at,
      );
  }
}
