/** What CREATE OR REPLACE may change (XP30, XP31). */
import type { Column, Format, SourceDefinition } from "../catalog/definitions.ts";
import { type Position, SqlError } from "../language/errors.ts";
import { formatName, formatString } from "../language/names.ts";
import { formatType } from "../language/types.ts";
import { describeRow, describeStep } from "./explain.ts";
import { describeWindow } from "./joins.ts";
import type { PersistentPlan, Step } from "./plan.ts";
import { columnsOf, inputsOf, stepsOf } from "./sources.ts";

/** Existing records and the queries that read them must stay valid, so columns can only be appended. */
export function checkReplacement(old: SourceDefinition, next: SourceDefinition, at: Position): void {
  const aspects: [string, (source: SourceDefinition) => string][] = [
    ["kind", ({ kind, isReadOnly }) => (isReadOnly ? `SOURCE ${kind}` : kind)],
    ["topic", ({ topic }) => topic],
    ["key", (source) => `(${columnsOf(source, "key").map(describeColumn).join(", ")})`],
    [
      "key format",
      ({ keyFormat }) =>
        describeFormat(keyFormat) + (keyFormat.schemaId === undefined ? "" : ` schema ${keyFormat.schemaId}`),
    ],
    ["value format", ({ valueFormat }) => describeFormat(valueFormat)],
    ["windows", ({ window }) => describeWindow(window)],
    [
      "timestamp",
      ({ timestamp }) => (timestamp === null ? "ROWTIME" : `${timestamp.column} ${timestamp.format ?? ""}`.trim()),
    ],
  ];
  for (const [aspect, describe] of aspects)
    if (describe(old) !== describe(next))
      throw rejection(old, `its ${aspect} would change from ${describe(old)} to ${describe(next)}`, at);
  for (const [index, column] of old.columns.entries()) {
    const replacement = next.columns[index];
    const accepted = [column, { ...column, type: column.narrowType ?? column.type }].map(describeColumn);
    if (replacement !== undefined && accepted.includes(describeColumn(replacement))) continue;
    const change = replacement === undefined ? "be removed" : `become ${describeColumn(replacement)}`;
    throw rejection(
      old,
      `column ${describeColumn(column)} would ${change}, but columns can only be added at the end`,
      at,
    );
  }
}

/**
 * The new plan continues with the offsets, stores and repartition topics of the old one. It includes the sink's check.
 */
export function checkUpgrade(old: PersistentPlan, next: PersistentPlan, at: Position): void {
  checkReplacement(old.sink, next.sink, at);
  const [before, after] = [durableParts(old.root), durableParts(next.root)];
  for (let index = 0; index < Math.max(before.length, after.length); index++)
    if (before[index] !== after[index])
      throw rejection(
        old.sink,
        `the query could not continue from its stored state: ` +
          `[${before[index] ?? "nothing"}] would become [${after[index] ?? "nothing"}]`,
        at,
      );
}

function rejection({ kind, name }: SourceDefinition, reason: string, at: Position): SqlError {
  return new SqlError(
    `${formatName(name)} cannot be replaced, because ${reason}; use DROP ${kind} and create it again`,
    at,
  );
}

function describeColumn({ name, type, role, header }: Column): string {
  const constraint =
    role === "value" ? "" : ` ${role.toUpperCase()}${header === undefined ? "" : `(${formatString(header)})`}`;
  return `${formatName(name)} ${formatType(type)}${constraint}`;
}

function describeFormat({ name, isWrapped, delimiter, nullableRepresentation }: Format): string {
  if (name === "DELIMITED") return `DELIMITED by ${formatString(delimiter ?? ",")}`;
  return [
    name,
    ...(isWrapped ? [] : ["unwrapped"]),
    ...(nullableRepresentation === undefined ? [] : [nullableRepresentation]),
  ].join(" ");
}

/** Describes everything that outlives a run of the query, and that its stored bytes depend on. */
function durableParts(root: Step): string[] {
  const steps = stepsOf(root);
  const stored = (step: Step): string =>
    `(${describeRow(step)}) of types (${step.rowTypes.map(formatType).join(", ")})`;
  const isStateful = steps.some(({ kind }) => kind === "aggregate" || kind === "join");
  return steps.flatMap((step) => {
    if (step.kind === "source") {
      const { kind, name, topic } = step.source;
      return [
        `${kind} ${formatName(name)} in topic ${topic}${kind === "TABLE" && isStateful ? ` storing ${stored(step)}` : ""}`,
      ];
    }
    // A filter needs the old row to decide whether to delete it. An aggregation stores its rows in any case.
    if (step.kind === "filter" && step.produces === "TABLE" && step.input.kind !== "aggregate")
      return [`FILTER of the table rows ${stored(step.input)}`];
    if (step.kind === "aggregate" && step.isGroupedByKey) return [describeStep(step)];
    if (step.kind === "aggregate" || step.kind === "join" || (step.kind === "rekey" && step.partitions !== null))
      return [`${describeStep(step)} of ${inputsOf(step).map(stored).join(" and ")}`];
    return [];
  });
}
