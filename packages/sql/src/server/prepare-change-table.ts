/** Validates CREATE TABLE with an ENVELOPE, and plans the query that fills the table (XD2, XD4). */
import { errorMessageOf } from "@vitrine/core";
import { Backoff, type LogRecord, upgradeObstacle } from "@vitrine/kafka-client";
import { StreamsError } from "@vitrine/streams";
import type { StoredSource } from "../catalog/catalog-state.ts";
import type { Column, Format, SourceDefinition } from "../catalog/definitions.ts";
import { NOT_AN_EVENT, numberIn, sourceText } from "../cdc/change-event.ts";
import { inferColumns } from "../cdc/columns.ts";
import { type Decoded, envelopeDecoder, type Members } from "../cdc/envelope.ts";
import { differenceNotices } from "../cdc/notices.ts";
import { matchNames } from "../formats/field-names.ts";
import { isJsonObject } from "../formats/infer-json.ts";
import { readingForCaller } from "../formats/registry/record-schema.ts";
import { prefetchSchemas } from "../formats/registry/schema-cache.ts";
import { type Position, SqlError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import type { ColumnDeclaration, StatementOf } from "../language/statement.ts";
import { defineSource } from "../planner/define-source.ts";
import type { TopicSettings } from "../planner/layout.ts";
import type { PersistentPlan, StepOf } from "../planner/plan.ts";
import { Properties } from "../planner/properties.ts";
import { columnsOf } from "../planner/sources.ts";
import { checkReplacement } from "../planner/upgrade.ts";
import { accessTo, requireAccess } from "./authorization.ts";
import { sampleOf } from "./plan-select.ts";
import { planSettingsOf } from "./properties.ts";
import type { StatementContext } from "./statement-context.ts";
import { offsetRangesOf } from "./topic-offsets.ts";
import { checkWritable, lookUpTopic } from "./topics.ts";

type Create = StatementOf<"create">;

interface SampledEvent {
  readonly key: Decoded | null;
  readonly value: Decoded;
  readonly row: Members;
  readonly sentMs: number;
}

const FIRST_EVENT_MS = 3_000;
const FORMAT_PROPERTIES = ["FORMAT", "KEY_FORMAT", "VALUE_FORMAT"];

export const hasEnvelope = ({ properties }: Create): boolean => properties.some(({ name }) => name === "ENVELOPE");

function eventsDefinition(topic: string, isKeyAvro: boolean, isValueAvro: boolean): SourceDefinition {
  const formatOf = (isAvro: boolean): Format => ({ name: isAvro ? "AVRO" : "JSON", isWrapped: true });
  const columns: Column[] = [{ name: "ROWKEY", type: { kind: "BYTES" }, role: "key" }];
  const formats = { keyFormat: formatOf(isKeyAvro), valueFormat: formatOf(isValueAvro) };
  return { name: topic, kind: "STREAM", isReadOnly: true, topic, columns, ...formats, window: null, timestamp: null };
}

/** Those with a row, newest first. */
async function sampleEvents(topic: string, context: StatementContext, at: Position): Promise<SampledEvent[]> {
  const records = await sampleOf(topic, context);
  const registry = readingForCaller(context.host.registry, context.session.caller);
  await prefetchSchemas(registry, eventsDefinition(topic, true, true), records);
  const [readKey, readValue] = [envelopeDecoder(registry, "key"), envelopeDecoder(registry, "value")];
  let problem: string | null = null;
  const eventsIn = ({ key, value: bytes, headers, timestampMs }: LogRecord): SampledEvent[] => {
    try {
      const value = bytes && readValue(bytes, headers);
      if (!value?.members) return [];
      if (typeof value.members["op"] !== "string") problem = NOT_AN_EVENT;
      const row = value.members["after"] ?? value.members["before"];
      const sentMs = numberIn(value.members, "ts_ms") ?? timestampMs;
      return isJsonObject(row) ? [{ key: key && readKey(key, headers), value, row: row as Members, sentMs }] : [];
    } catch (error) {
      if (error instanceof StreamsError) throw error;
      problem = errorMessageOf(error);
      return [];
    }
  };
  const events = records.toReversed().flatMap(eventsIn);
  if (events.length === 0 && problem !== null)
    throw new SqlError(`topic ${topic} has no change events, because ${String(problem)}; remove ENVELOPE`, at);
  const lsnOf = ({ value }: SampledEvent) => numberIn((value.members!["source"] ?? {}) as Members, "lsn") ?? 0;
  return events.sort((first, second) => second.sentMs - first.sentMs || lsnOf(second) - lsnOf(first));
}

/** What the plan retains of the newest event. Without one, a replacement keeps what it has. */
function factsOf([event]: readonly SampledEvent[], replaced: StepOf<"changes"> | null) {
  let { newestEvent, sourceTable }: Partial<StepOf<"changes">> = replaced ?? {};
  if (event !== undefined) {
    const [schema, table] = [sourceText(event.value, "schema"), sourceText(event.value, "table")];
    newestEvent = { sentMs: event.sentMs, fields: Object.keys({ ...event.row, ...event.key?.members }) };
    sourceTable = schema && table ? `${schema}.${table}` : undefined;
  }
  return { ...(newestEvent && { newestEvent }), ...(sourceTable !== undefined && { sourceTable }) };
}

function keyNamesOf(events: readonly SampledEvent[], topic: string, at: Position): string[] {
  const key = events.find((event) => event.key?.members)?.key?.members;
  if (key) return Object.keys(key);
  throw new SqlError(
    `the events of topic ${topic} have no key; give the source table a primary key, or set the connector's ` +
      "message.key.columns, and take a new snapshot",
    at,
  );
}

/** A replacement keeps the columns that it has, and appends the new ones. */
function inferredColumns(events: readonly SampledEvent[], old: readonly Column[], at: Position): ColumnDeclaration[] {
  const keyed = events.find(({ key }) => key?.members)?.key;
  const rows = events.map(({ row, key, value }) => ({
    members: { ...row, ...key?.members },
    types: new Map([...(value.types ?? []), ...(key?.types ?? [])]),
  }));
  const keyNames = Object.keys(keyed?.members ?? {});
  const all = rows.length === 0 ? [] : inferColumns(rows, keyNames);
  const matches = matchNames(all, keyNames);
  const keys = keyNames.map((_, index) => all[matches.indexOf(index)]!);
  const added = [...keys, ...all.filter((field) => !keys.includes(field))]
    .filter(({ name }) => old.every((column) => column.name !== name))
    .map((field) => ({ ...field, role: keys.includes(field) ? "key" : "value" }));
  return [...old, ...added].map(({ name, type, role }) => {
    return { name, written: name, type, at, constraint: role === "key" ? "PRIMARY KEY" : null };
  });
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

export async function planChangeTable(
  statement: Create,
  existing: StoredSource | undefined,
  context: StatementContext,
): Promise<{ plan: PersistentPlan; topicSettings: TopicSettings; warnings: string[] }> {
  const { name, at } = statement.name;
  const { caller } = context.session;
  const properties = new Properties(statement.properties, "CREATE TABLE with an ENVELOPE", at);
  properties.choice("ENVELOPE", ["DEBEZIUM"]);
  // Each record shows its format, but a user may well name it.
  for (const property of FORMAT_PROPERTIES) properties.choice(property, ["JSON", "AVRO"]);
  if (statement.sourceKind !== "TABLE")
    throw properties.error("ENVELOPE", "ENVELOPE applies only to a table; use CREATE TABLE");
  const obstacle = await upgradeObstacle(context.host.engine, "sql-field kind changes");
  if (obstacle !== null) throw properties.error("ENVELOPE", `ENVELOPE is not available yet: ${obstacle}`);
  const topic = properties.topic(null);
  requireAccess(caller, [["READ", "TOPIC", topic]], at);
  const info = await lookUpTopic(context, topic);
  if (info === null)
    throw properties.error("KAFKA_TOPIC", `topic ${topic} does not exist; wait until the connector has sent a row`);
  const replaced = replacedStep(statement, topic, context);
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
    ? inferredColumns(events, existing?.definition.columns ?? [], at)
    : declaredColumns(statement, keyNames);

  const ownTopic = existing?.definition.topic ?? (planSettingsOf(context.properties).topicPrefix ?? "") + name;
  const own = [
    ...statement.properties.filter((property) => property.name === "PARTITIONS" || property.name === "REPLICAS"),
    { name: "KAFKA_TOPIC", value: ownTopic, at },
    { name: "FORMAT", value: "JSON", at },
  ];
  const { source: sink, topicSettings } = defineSource({ ...statement, isSource: false, columns, properties: own });
  if (existing !== undefined) checkReplacement(existing.definition, sink, at);
  checkWritable(ownTopic, at);
  const source = eventsDefinition(topic, events[0]?.key?.isAvro === true, events[0]?.value.isAvro === true);
  requireAccess(caller, [...accessTo(source, "READ"), ...accessTo(sink, "WRITE")], at);
  if (replaced === null) await checkIsUnused(sink, topic, context, at);

  const hasLostEvents = replaced === null && (await offsetRangesOf(info, context)).some(({ start }) => start > 0);
  const lostEventsAtMs = hasLostEvents ? Date.now() : replaced?.lostEventsAtMs;
  const fieldsOf = (role: Column["role"]) => columnsOf(sink, role).map(({ name: own, type }) => ({ name: own, type }));
  const isUntyped = events[0]?.value.types === null || replaced?.columnOrigin === "values";
  const noKey = { columns: [], format: { name: "NONE", isWrapped: false }, window: null } as const;
  const root: StepOf<"changes"> = {
    id: "changes",
    kind: "changes",
    produces: "TABLE",
    key: { columns: fieldsOf("key"), format: sink.keyFormat, window: null },
    rowTypes: fieldsOf("value").map(({ type }) => type),
    table: name,
    values: fieldsOf("value"),
    columnOrigin: isInferred ? (isUntyped ? "values" : "schema") : "list",
    ...(lostEventsAtMs !== undefined && { lostEventsAtMs }),
    ...factsOf(events, replaced),
    input: { id: "source", kind: "source", produces: "STREAM", key: noKey, rowTypes: [], source, columns: [] },
  };
  const warnings = replaced === null ? differenceNotices(root).map(({ message }) => message) : [];
  if (isInferred && events.length === 0)
    warnings.push(
      `Topic ${topic} no longer has an event to infer columns from, so no column was added. Repeat the statement ` +
        "after the next change of a row, or list all columns in it.",
    );
  return { plan: { version: 1, root, sink }, topicSettings: { ...topicSettings, inheritsFrom: topic }, warnings };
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
