/** Compares the protocol tables with the message definitions and error codes in Apache Kafka's jars. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { ERRORS } from "@vitrine/core";
import { API_TABLE } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { structOf } from "../../../packages/protocol/generate/shape.ts";
import { APIS, SCHEMAS } from "../../../packages/protocol/messages/index.ts";
import {
  isPrimitive,
  parseRange,
  type FieldTable,
  type MessageTable,
} from "../../../packages/protocol/messages/notation.ts";
import { IMPLEMENTED_KAFKA_RELEASE, kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { JAVA_FLAGS } from "../../references/clients/available.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const PROGRAM = join(import.meta.dirname, "../../references/clients/ProtocolFacts.java");

interface FactField {
  name: string;
  type: string;
  versions?: string;
  nullableVersions?: string;
  taggedVersions?: string;
  tag?: number;
  default?: unknown;
  ignorable?: boolean;
  mapKey?: boolean;
  zeroCopy?: boolean;
  flexibleVersions?: string;
  entityType?: string;
  fields?: FactField[];
}
interface FactMessage {
  name: string;
  type: string;
  apiKey?: number;
  validVersions: string;
  flexibleVersions: string;
  listeners?: string[];
  latestVersionUnstable?: boolean;
  fields: FactField[];
  commonStructs?: { name: string; fields: FactField[] }[];
}

interface Facts {
  readonly messages: readonly FactMessage[];
  readonly errors: readonly unknown[];
}

describeWith(kafkaJars(IMPLEMENTED_KAFKA_RELEASE), "the protocol tables match Apache Kafka", ({ classPath }) => {
  const printed = execFileSync("java", [...JAVA_FLAGS, "-cp", classPath, PROGRAM], { encoding: "utf8" });
  const { messages, errors } = JSON.parse(printed) as Facts;
  const tables = new Map<string, MessageTable>();
  for (const api of APIS) tables.set(api.request.name, api.request).set(api.response.name, api.response);
  for (const { tables: group } of SCHEMAS) for (const table of group) tables.set(table.name, table);
  const valid = messages.filter((fact) => fact.validVersions !== "none" && tables.has(fact.name));

  test("every API has Kafka's key, name and versions, also one without a table", () => {
    const requests = messages.filter((fact) => fact.type === "request" && fact.validVersions !== "none");
    expect(new Map(API_TABLE.map(({ key, name, min, max }) => [key, [`${name}Request`, { min, max }]]))).toEqual(
      new Map(requests.map((fact) => [fact.apiKey, [fact.name, parseRange(fact.validVersions)]])),
    );
  });

  test("every table is a message of Kafka", () => {
    expect([...tables.keys()].sort()).toEqual(valid.map((fact) => fact.name).sort());
  });

  test.each(valid.map((fact) => [fact.name, fact] as const))("%s", (name, fact) => {
    const table = tables.get(name)!;
    expect(table.key).toBe(fact.apiKey ?? null);
    expect(table.versions).toEqual(parseRange(fact.validVersions));
    expect(table.flexibleSince).toBe(
      fact.flexibleVersions === "none" ? Infinity : parseRange(fact.flexibleVersions).min,
    );
    expect(tableFields(table, table.fields)).toEqual(factFields(fact, fact.fields));
  });

  test("listeners and unstable versions", () => {
    for (const fact of valid.filter((entry) => entry.type === "request")) {
      const api = APIS.find((entry) => entry.key === fact.apiKey)!;
      expect([...api.listeners]).toEqual([...(fact.listeners ?? [])].sort());
      expect(api.unstable).toBe(fact.latestVersionUnstable ?? false);
    }
  });

  test("the error table has Kafka's codes, names and flags", () => {
    expect(ERRORS.map(({ code, name, retriable }) => ({ code, name, retriable }))).toEqual(errors);
  });
});

/** Both sides in one form, defaults written out. */
function tableFields(message: MessageTable, fields: readonly FieldTable[]): unknown[] {
  return fields.map((field) => ({
    name: field.name,
    type: (field.isArray ? "[]" : "") + field.type,
    versions: field.versions,
    nullable: field.nullable,
    tag: field.tag,
    default: field.default ?? plainDefault(field.type, field.isArray),
    flags: [field.ignorable, field.key, field.slice, field.rigid],
    entity: field.entity,
    fields: isPrimitive(field.type) ? null : tableFields(message, structOf(message, field.type).fields),
  }));
}

function factFields(message: FactMessage, fields: readonly FactField[]): unknown[] {
  return fields.map((field) => {
    const isArray = field.type.startsWith("[]");
    const type = field.type.replace("[]", "");
    return {
      name: field.name[0]!.toLowerCase() + field.name.slice(1),
      type: field.type,
      versions: parseRange(field.versions ?? field.taggedVersions!),
      nullable: field.nullableVersions ? parseRange(field.nullableVersions) : null,
      tag: field.tag ?? null,
      default: factDefault(field, type, isArray),
      flags: [
        field.ignorable ?? false,
        field.mapKey ?? false,
        field.zeroCopy ?? false,
        field.flexibleVersions === "none",
      ],
      entity: field.entityType ?? null,
      fields: isPrimitive(type) ? null : factFields(message, field.fields ?? factStruct(message, type)),
    };
  });
}

function factStruct(message: FactMessage, name: string): FactField[] {
  const find = (fields: readonly FactField[]): FactField[] | undefined => {
    for (const field of fields) {
      const inner = field.fields && (field.type.replace("[]", "") === name ? field.fields : find(field.fields));
      if (inner) return inner;
    }
    return undefined;
  };
  const common = message.commonStructs?.find((struct) => struct.name === name)?.fields;
  return common ?? find(message.fields)!;
}

function factDefault(field: FactField, type: string, isArray: boolean): string {
  // Kafka's generator treats a JSON null as no default. Only the string "null" sets a null default.
  if ((field.default ?? null) === null) return plainDefault(type, isArray);
  const text = String(field.default);
  return /^(-?\d+|0x[\da-f]+)$/.test(text) && text.startsWith("0x") ? String(Number(text)) : text;
}

function plainDefault(type: string, isArray: boolean): string {
  if (isArray) return "empty";
  if (type === "bool") return "false";
  if (type === "string" || type === "bytes") return "";
  if (type === "records") return "null";
  return isPrimitive(type) && type !== "uuid" ? "0" : "empty";
}
