/** Validates CREATE TABLE with an ENVELOPE, and plans the query that fills the table (XD2 to XD4). */
import { isDeepStrictEqual } from "node:util";
import { Backoff, upgradeObstacle } from "@vitrine/kafka-client";
import type { StoredSource } from "../catalog/catalog-state.ts";
import type { Column, SourceDefinition } from "../catalog/definitions.ts";
import { plainFields } from "../cdc/change-event.ts";
import { createAgain, differenceOf, replacementOf } from "../cdc/differences.ts";
import { decoded, ENCODINGS_HELP, isEncodingOf, statedDecoding, UnstatedEncodingError } from "../cdc/encodings.ts";
import { isPlaceholder } from "../cdc/field-values.ts";
import { matchNames } from "../formats/field-names.ts";
import { type Position, SqlError } from "../language/errors.ts";
import { START } from "../language/lexer.ts";
import { formatName } from "../language/names.ts";
import type { ColumnDeclaration, StatementOf } from "../language/statement.ts";
import type { Field } from "../language/types.ts";
import { defineSource } from "../planner/define-source.ts";
import type { TopicSettings } from "../planner/layout.ts";
import { CURRENT_SEMANTICS } from "../planner/node-rules.ts";
import type { PersistentPlan, StepOf } from "../planner/plan.ts";
import { Properties } from "../planner/properties.ts";
import { columnsOf, stepsOf } from "../planner/sources.ts";
import { checkReplacement } from "../planner/upgrade.ts";
import { canWiden } from "../planner/wider-types.ts";
import { accessTo, requireAccess } from "./authorization.ts";
import {
  eventsDefinition,
  factsOf,
  keyNamesOf,
  sampledColumns,
  type SampledEvent,
  sampleEvents,
} from "./change-samples.ts";
import { parseAsWritten } from "./parse-in.ts";
import { planSettingsOf } from "./properties.ts";
import type { StatementContext } from "./statement-context.ts";
import { offsetRangesOf } from "./topic-offsets.ts";
import { checkWritable, lookUpTopic } from "./topics.ts";

type Create = StatementOf<"create">;

const FIRST_EVENT_MS = 3_000;
const FORMAT_PROPERTIES = ["FORMAT", "KEY_FORMAT", "VALUE_FORMAT"];

export const hasEnvelope = ({ properties }: Create): boolean => properties.some(({ name }) => name === "ENVELOPE");

/** The statement that plans the table again. Its own may have had variables, whose values are not stored. */
export function parseReplacement(step: StepOf<"changes">, context: StatementContext): Create {
  return parseAsWritten({ text: replacementOf(step, step.columnOrigin === "list"), at: START }, context) as Create;
}

/** The names of the table's columns that persistent queries read. */
function columnsInUse(table: string, { state }: StatementContext): Set<string> {
  const steps = state.queriesThatRead(table).flatMap(({ definition }) => stepsOf(definition.plan.root));
  return new Set(
    steps.flatMap((step) =>
      step.kind === "source" && step.source.name === table
        ? step.columns.flatMap((at) => (typeof at === "number" ? step.source.columns[at]!.name : []))
        : [],
    ),
  );
}

/**
 * A replacement appends the new columns. It also widens columns, and omits those that the source has dropped, unless
 * they are `inUse`. That is null for a stored plan of release 0.6.0, which does neither.
 */
function inferredColumns(
  sampled: readonly Column[],
  old: SourceDefinition | undefined,
  inUse: ReadonlySet<string> | null,
  at: Position,
): ColumnDeclaration[] {
  const kept = (old?.columns ?? []).flatMap((column) => {
    if (inUse === null || column.role === "key" || sampled.length === 0) return column;
    const type = sampled.find(({ name }) => name === column.name)?.type;
    if (type === undefined) return inUse.has(column.name) ? column : [];
    return canWiden(column.type, type, old!.valueFormat) ? { ...column, type } : column;
  });
  const added = sampled.filter(({ name }) => kept.every((column) => column.name !== name));
  return [...kept, ...added].map(({ name, type, role }) => {
    return { name, written: name, type, at, constraint: role === "key" ? "PRIMARY KEY" : null };
  });
}

/** The query writes all rows again, so only the key and the readers of a column limit what can change (XD4). */
function checkNewColumns(old: SourceDefinition, next: SourceDefinition, inUse: ReadonlySet<string>, at: Position) {
  checkReplacement({ ...old, columns: columnsOf(old, "key") }, next, at);
  for (const { name, type } of old.columns.filter((column) => inUse.has(column.name))) {
    const column = next.columns.find((other) => other.name === name);
    if (column === undefined || !canWiden(type, column.type, old.valueFormat))
      throw new SqlError(
        `column ${formatName(name)} cannot be ${column === undefined ? "removed" : "given that type"}, because a ` +
          "persistent query reads it; first REBUILD that query without the column, or drop it",
        at,
      );
  }
}

/** `'opens=millis, total=base64(2)'`. */
function encodingsOf(properties: Properties, columns: readonly Field[]): [column: string, encoding: string][] {
  return (properties.text("ENCODING")?.split(",") ?? []).map((entry) => {
    const [, written = "", encoding = ""] = /^\s*`?(.+?)`?\s*=\s*(\S+)\s*$/.exec(entry) ?? [];
    const column = columns[matchNames(columns, [written]).indexOf(0)];
    if (column === undefined)
      throw properties.invalid("ENCODING", "list the table's columns with their encodings, as in 'a=micros, b=text'");
    if (!isEncodingOf(column.type, encoding.toLowerCase())) throw properties.invalid("ENCODING", ENCODINGS_HELP);
    return [column.name, encoding.toLowerCase()];
  });
}

/** Rejects a table whose query would fail at the events that the topic already has (XD3). */
function checkReadable(step: StepOf<"changes">, events: readonly SampledEvent[], at: Position): void {
  const [columns, encodings] = [[...step.key.columns, ...step.values], new Map(step.encodings)];
  const untyped = events.filter(({ value }) => value.types === null).map(({ row }) => plainFields(row, null));
  if (step.columnOrigin === "values")
    throw new SqlError(
      `the events of topic ${step.input.source.topic} have no schema, so their decimals and times cannot be ` +
        "recognized; list the table's columns, or set the converters' schemas.enable=true",
      at,
    );
  for (const fields of untyped) {
    const values = Object.values(fields);
    for (const [index, match] of matchNames(columns, Object.keys(fields)).entries()) {
      const [column, value = null] = [columns[index]!, values[match]];
      try {
        if (!isPlaceholder(value)) decoded(value, column.type, statedDecoding(column, encodings.get(column.name)));
      } catch (error) {
        throw error instanceof UnstatedEncodingError ? new SqlError(error.message, at) : error;
      }
    }
  }
  const lacking = columns[matchNames(columns, step.newestEvent?.fields ?? []).indexOf(-1)];
  if (step.columnOrigin === "list" && events.length > 0 && lacking !== undefined)
    throw new SqlError(`the newest event has no field for column ${formatName(lacking.name)}; remove or rename it`, at);
}

/** Without a PRIMARY KEY in the list, it is that of the events. */
function declaredColumns({ columns, name }: Create, keyNames: readonly string[] | null): readonly ColumnDeclaration[] {
  const other = columns.find(({ constraint }) => constraint !== null && constraint !== "PRIMARY KEY");
  if (other) throw new SqlError("with an ENVELOPE, a column can only be a PRIMARY KEY; remove its keyword", other.at);
  if (keyNames === null) return columns;
  const matches = matchNames(columns, keyNames);
  const hasKey = columns.some(({ constraint }) => constraint !== null);
  const isWrong = hasKey && columns.some(({ constraint }, at) => (constraint !== null) !== matches[at]! >= 0);
  if (isWrong || keyNames.some((_, index) => !matches.includes(index)))
    throw new SqlError(
      `the key of the events is (${keyNames.join(", ")}); declare exactly those columns as PRIMARY KEY`,
      name.at,
    );
  return columns.map((column, at) => (matches[at]! >= 0 ? { ...column, constraint: "PRIMARY KEY" } : column));
}

/** The step of the query that this statement replaces. */
function replacedStep({ name }: Create, topic: string, { state }: StatementContext): StepOf<"changes"> | null {
  if (!state.sources.has(name.name)) return null;
  const root = state.queryThatCreated(name.name)?.definition.plan.root;
  if (root?.kind === "changes" && root.input.source.topic === topic) return root;
  throw new SqlError(
    `${formatName(name.name)} cannot be replaced, because no query fills it from the change events of ${topic}; ` +
      "drop it and create it again",
    name.at,
  );
}

/** A replacement has the rules of the plan that it continues, unless `isRebuild` (XD12). */
export async function planChangeTable(
  statement: Create,
  existing: StoredSource | undefined,
  context: StatementContext,
  isRebuild = false,
): Promise<{ plan: PersistentPlan; topicSettings: TopicSettings; warnings: string[] }> {
  const { name, at } = statement.name;
  const { caller } = context.session;
  const properties = new Properties(statement.properties, "CREATE TABLE with an ENVELOPE", at);
  properties.choice("ENVELOPE", ["DEBEZIUM"]);
  // Each record shows its format, but a user may well name it.
  for (const property of FORMAT_PROPERTIES) properties.choice(property, ["JSON", "AVRO"]);
  if (statement.sourceKind !== "TABLE")
    throw properties.error("ENVELOPE", "ENVELOPE applies only to a table; use CREATE TABLE");
  const topic = properties.topic(null);
  requireAccess(caller, [["READ", "TOPIC", topic]], at);
  const info = await lookUpTopic(context, topic);
  if (info === null)
    throw properties.error("KAFKA_TOPIC", `topic ${topic} does not exist; wait until the connector has sent a row`);
  const replaced = replacedStep(statement, topic, context);
  const hasEarlierRules = replaced !== null && existing?.plan?.isStrict !== true;
  const newRulesObstacle =
    hasEarlierRules && !isRebuild
      ? `an earlier release created the table; ${createAgain(name)}`
      : replaced === null || hasEarlierRules
        ? await upgradeObstacle(context.host.engine, "plan 5")
        : null;
  const isStrict = newRulesObstacle === null;
  if (!isStrict && properties.has("ENCODING"))
    throw properties.error("ENCODING", `ENCODING is not available: ${newRulesObstacle}`);
  const inUse = isStrict && !hasEarlierRules ? columnsInUse(name, context) : null;
  const isInferred = statement.columns.length === 0;
  let events = await sampleEvents(topic, context, at);
  // A connector creates the topic a moment before it writes the first row.
  const backoff = new Backoff({ timeoutMs: FIRST_EVENT_MS, backoffMs: 100, signal: context.session.signal });
  while (isInferred && replaced === null && events.length === 0 && (await backoff.wait()))
    events = await sampleEvents(topic, context, at);
  if (isInferred && events.length === 0 && replaced === null)
    throw new SqlError(`topic ${topic} has no row to infer columns from; wait for one, or declare the columns`, at);
  const keyNames = events.length === 0 ? null : keyNamesOf(events, topic, at);
  const columns = isInferred
    ? inferredColumns(sampledColumns(events), existing?.definition, inUse, at)
    : declaredColumns(statement, keyNames);

  const ownTopic = existing?.definition.topic ?? (planSettingsOf(context.properties).topicPrefix ?? "") + name;
  const own = [
    ...statement.properties.filter((property) => property.name === "PARTITIONS" || property.name === "REPLICAS"),
    { name: "KAFKA_TOPIC", value: ownTopic, at },
    { name: "FORMAT", value: "JSON", at },
  ];
  const { source: sink, topicSettings } = defineSource({ ...statement, isSource: false, columns, properties: own });
  if (existing !== undefined && inUse === null) checkReplacement(existing.definition, sink, at);
  else if (existing !== undefined) checkNewColumns(existing.definition, sink, inUse!, at);
  const encodings = encodingsOf(properties, sink.columns);
  checkWritable(ownTopic, at);
  const source = eventsDefinition(topic, events[0]?.key?.isAvro === true, events[0]?.value.isAvro === true);
  requireAccess(caller, [...accessTo(source, "READ"), ...accessTo(sink, "WRITE")], at);
  if (replaced === null) await checkIsUnused(sink, topic, context, at);

  const hasLostEvents = replaced === null && (await offsetRangesOf(info, context)).some(({ start }) => start > 0);
  const lostEventsAtMs = hasLostEvents ? Date.now() : replaced?.lostEventsAtMs;
  const fieldsOf = (role: Column["role"]) => columnsOf(sink, role).map(({ name: own, type }) => ({ name: own, type }));
  const isUntyped = events[0]?.value.types === null || replaced?.columnOrigin === "values";
  const noKey = { columns: [], format: { name: "NONE", isWrapped: false }, window: null } as const;
  const step: StepOf<"changes"> = {
    id: "changes",
    kind: "changes",
    produces: "TABLE",
    key: { columns: fieldsOf("key"), format: sink.keyFormat, window: null },
    rowTypes: fieldsOf("value").map(({ type }) => type),
    table: name,
    values: fieldsOf("value"),
    columnOrigin: isInferred ? (isUntyped ? "values" : "schema") : "list",
    ...(lostEventsAtMs !== undefined && { lostEventsAtMs }),
    ...factsOf(events, replaced, isStrict),
    ...(encodings.length > 0 && { encodings }),
    input: { id: "source", kind: "source", produces: "STREAM", key: noKey, rowTypes: [], source, columns: [] },
  };
  if (isStrict) checkReadable(step, events, at);
  const { revision = 0, ...before } = replaced ?? step;
  const root = isStrict ? { ...step, revision: isDeepStrictEqual(before, step) ? revision : revision + 1 } : step;
  const warnings = replaced === null ? [differenceOf(root)?.message ?? []].flat() : [];
  if (isInferred && events.length === 0)
    warnings.push(
      `Topic ${topic} no longer has an event to infer columns from, so no column was added. Repeat the statement ` +
        "after the next change of a row, or list all columns in it.",
    );
  const plan: PersistentPlan = isStrict ? { version: 5, ...CURRENT_SEMANTICS, root, sink } : { version: 1, root, sink };
  return { plan, topicSettings: { ...topicSettings, inheritsFrom: topic }, warnings };
}

/** The query removes only rows that it has written, so any others would stay in the table. */
async function checkIsUnused({ topic }: SourceDefinition, events: string, context: StatementContext, at: Position) {
  if (topic === events) throw new SqlError(`the table would be stored in its own topic ${topic}; rename the table`, at);
  const info = context.plannedTopics.has(topic) ? null : await lookUpTopic(context, topic);
  if (info === null || context.state.deletedTopicIds.has(info.topicId)) return;
  if ((await offsetRangesOf(info, context)).every(({ start, end }) => start === end)) return;
  throw new SqlError(
    `topic ${topic}, which would store the table, already has records; choose another name, or delete the topic ` +
      `with \`vitrine topics delete ${topic}\``,
    at,
  );
}
