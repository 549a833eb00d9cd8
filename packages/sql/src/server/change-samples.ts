/** What the last events of a topic say about the columns of its table (XD2). */
import { errorMessageOf } from "@vitrine/core";
import type { LogRecord } from "@vitrine/kafka-client";
import { StreamsError } from "@vitrine/streams";
import type { Column, Format, SourceDefinition } from "../catalog/definitions.ts";
import { NOT_AN_EVENT, numberIn, sourceTableOf, sourceText } from "../cdc/change-event.ts";
import { inferColumns } from "../cdc/columns.ts";
import { type Decoded, envelopeDecoder, type Members } from "../cdc/envelope.ts";
import { matchNames } from "../formats/field-names.ts";
import { isJsonObject } from "../formats/infer-json.ts";
import { readingForCaller } from "../formats/registry/record-schema.ts";
import { prefetchSchemas } from "../formats/registry/schema-cache.ts";
import { type Position, SqlError } from "../language/errors.ts";
import type { StepOf } from "../planner/plan.ts";
import { sampleOf } from "./plan-select.ts";
import type { StatementContext } from "./statement-context.ts";

/** The `source.version` of Vitrine's connector. Debezium's versions have four parts. */
const OWN_VERSION = "1.0";

export interface SampledEvent {
  readonly key: Decoded | null;
  readonly value: Decoded;
  readonly row: Members;
  readonly sentMs: number;
}

export function eventsDefinition(topic: string, isKeyAvro: boolean, isValueAvro: boolean): SourceDefinition {
  const formatOf = (isAvro: boolean): Format => ({ name: isAvro ? "AVRO" : "JSON", isWrapped: true });
  const columns: Column[] = [{ name: "ROWKEY", type: { kind: "BYTES" }, role: "key" }];
  const formats = { keyFormat: formatOf(isKeyAvro), valueFormat: formatOf(isValueAvro) };
  return { name: topic, kind: "STREAM", isReadOnly: true, topic, columns, ...formats, window: null, timestamp: null };
}

/** Those with a row, newest first. */
export async function sampleEvents(topic: string, context: StatementContext, at: Position): Promise<SampledEvent[]> {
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

/** The fields of each source table's newest event. */
function currentFields(events: readonly SampledEvent[]): string[] {
  const byTable = Map.groupBy(events, ({ value }) => sourceTableOf(value));
  return [...new Set(byTable.values().flatMap(([event]) => Object.keys({ ...event!.row, ...event!.key?.members })))];
}

/** What the plan retains of the newest event. Without one, a replacement keeps what it has. */
export function factsOf(events: readonly SampledEvent[], replaced: StepOf<"changes"> | null, isStrict: boolean) {
  let { newestEvent, sourceTable }: Partial<StepOf<"changes">> = replaced ?? {};
  const [event] = events;
  if (event !== undefined) {
    const isFromVitrine = isStrict && sourceText(event.value, "version") === OWN_VERSION;
    newestEvent = { sentMs: event.sentMs, fields: currentFields(events), ...(isFromVitrine && { isFromVitrine }) };
    const [schema, table] = [sourceText(event.value, "schema"), sourceText(event.value, "table")];
    sourceTable = schema && table ? `${schema}.${table}` : undefined;
  }
  return { ...(newestEvent && { newestEvent }), ...(sourceTable !== undefined && { sourceTable }) };
}

export function keyNamesOf(events: readonly SampledEvent[], topic: string, at: Position): string[] {
  const key = events.find((event) => event.key?.members)?.key?.members;
  if (key) return Object.keys(key);
  throw new SqlError(
    `the events of topic ${topic} have no key; give the source table a primary key, or set the connector's ` +
      "message.key.columns, and take a new snapshot",
    at,
  );
}

/** The key's come first. */
export function sampledColumns(events: readonly SampledEvent[]): Column[] {
  const rows = events.map(({ row, key, value }) => ({
    members: { ...row, ...key?.members },
    types: new Map([...(value.types ?? []), ...(key?.types ?? [])]),
  }));
  const keyNames = Object.keys(events.find(({ key }) => key?.members)?.key?.members ?? {});
  const all = inferColumns(rows, keyNames, currentFields(events));
  const matches = matchNames(all, keyNames);
  const keys = keyNames.map((_, index) => all[matches.indexOf(index)]!);
  return [...keys, ...all.filter((field) => !keys.includes(field))].map((field) => ({
    ...field,
    role: keys.includes(field) ? "key" : "value",
  }));
}
