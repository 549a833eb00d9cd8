/** Gives each object and enumeration of the OpenAPI document one name, which generators use as its class name. */
import * as restTypes from "@vitrine/api/rest";
import { objectOf, upperFirst } from "@vitrine/core";
import type { Schema } from "./openapi-document.ts";

/** Replaces derived names that would mislead, mostly because unrelated operations share the schema. */
const BETTER_NAMES = new Map<string, string>(
  Object.entries({
    Action2: "ActionKind",
    AffectedReadersReader: "AffectedReader",
    AffectedReadersReaderKind: "FlowNodeKind",
    BrokerVerbResponse: "JsonObject",
    CancelledReassignmentsCancelled: "TopicPartition",
    ClusterMetricsResponse: "MetricHistory",
    CommitOffsetsRequest2: "OffsetAndMetadata",
    CreateTopicResponse: "CreateTopicPreview",
    DeadJobSource: "RecordPosition",
    EncodeItem2: "EncodedItem",
    EncodeItemCellTypes: "CsvTypes",
    GrowTopicResponse: "GrowTopicPreview",
    ListSchemaSubjects: "SchemaSubject",
    MemberRecordsRecord: "MemberRecord",
    MetricHistory2: "MetricSample",
    Mode: "RedriveMode",
    PatternType2: "PatternTypeFilter",
    ReadRecordKeySchema: "RecordSchema",
    State: "TransactionState",
    State2: "JobStateFilter",
    State3: "GroupState",
    ValueFormat2: "PlainValueFormat",
  }),
);

/** These maximums only state an integer's width, from which generators choose its type. */
const INTEGER_FORMATS = new Map<unknown, string>([
  [2 ** 31 - 1, "int32"],
  [Number.MAX_SAFE_INTEGER, "int64"],
]);

export function pascalCase(text: string): string {
  return text
    .split(/[\W_]+/)
    .map(upperFirst)
    .join("");
}

/** The name of a schema is that of its export from the REST types, or else that of the first field that uses it. */
export class NamedSchemas {
  readonly byName = new Map<string, Schema>();
  /** Keyed by JSON text, because the routes' schemas arrive as copies. */
  readonly #names = new Map<string, string>();

  constructor() {
    for (const [name, value] of Object.entries<unknown>(restTypes).toSorted(([a], [b]) => (a < b ? -1 : 1))) {
      const schema = portable(value as Schema);
      const typeName = name
        .replace(/(Schema|Row)$/, "")
        .replace(/Body$/, "Request")
        .replace(/Reply$/, "Response");
      if (schema.type === "object" || schema.enum) this.#nameOf(schema, typeName);
    }
  }

  /** Returns an equivalent schema in which objects and enumerations are references. */
  refer(original: Schema, suggestedName: string): Schema {
    const { description, ...schema } = portable(original);
    const described = description === undefined ? {} : { description };
    const isNamed = schema.properties ?? schema.enum ?? this.#names.has(identityOf(schema));
    const name = isNamed ? this.#nameOf(schema, suggestedName) : suggestedName;
    const withReferences = () => mapChildren(schema, (child, role) => this.refer(child, childName(name, role)));
    if (!isNamed) return { ...withReferences(), ...described };
    if (!this.byName.has(name)) this.byName.set(name, withReferences());
    return { $ref: `#/components/schemas/${name}`, ...described };
  }

  #nameOf(schema: Schema, suggestedName: string): string {
    const identity = identityOf(schema);
    if (!this.#names.has(identity)) {
      const taken = new Set(this.#names.values());
      const candidate = (suffix: string) => BETTER_NAMES.get(suggestedName + suffix) ?? suggestedName + suffix;
      let name = candidate("");
      for (let count = 2; taken.has(name); count++) name = candidate(String(count));
      this.#names.set(identity, name);
    }
    return this.#names.get(identity)!;
  }
}

function identityOf({ description: _ofTheField, ...schema }: Schema): string {
  return JSON.stringify(schema);
}

type Role = { readonly field: string } | "element" | "alternative";

function childName(parent: string, role: Role): string {
  if (role === "alternative") return parent;
  if (role === "element") return parent.replace(/ies$/, "y").replace(/(?<=ss)es$|(?<![su])s$|(List)?Data$/, "");
  return parent.replace(/(Request|Response)$/, "") + pascalCase(role.field);
}

function mapChildren(schema: Schema, change: (child: Schema, role: Role) => Schema): Schema {
  const { properties, additionalProperties: values, items, prefixItems, anyOf } = schema;
  const fields = Object.entries(properties ?? {}).map(([field, child]) => [field, change(child, { field })] as const);
  return {
    ...schema,
    ...(properties && { properties: objectOf(fields) }),
    ...(typeof values === "object" && { additionalProperties: change(values, "element") }),
    ...(items && { items: change(items, "element") }),
    ...(prefixItems && { prefixItems: prefixItems.map((child) => change(child, "element")) }),
    ...(anyOf && { anyOf: anyOf.map((child) => change(child, "alternative")) }),
  };
}

/** Rewrites TypeBox's constructs as the equivalents in JSON Schema 2020-12 that generators understand. */
function portable({ errorMessage: _private, additionalItems: _closed, patternProperties, ...rest }: Schema): Schema {
  let schema: Schema = rest;
  if (patternProperties)
    schema = { ...schema, additionalProperties: Object.values<Schema>({ ...patternProperties })[0] };
  if (Array.isArray(schema.items))
    schema = { ...schema, items: undefined, prefixItems: schema.items, maxItems: schema.items.length };
  if (schema.enum?.length === 1) schema = { ...schema, enum: undefined, const: schema.enum[0] };
  const format = schema.type === "integer" ? INTEGER_FORMATS.get(schema.maximum) : undefined;
  if (format !== undefined) schema = { ...schema, maximum: undefined, format };
  schema = mapChildren(schema, portable);
  if (schema.anyOf?.every((choice) => typeof choice.const === "string"))
    schema = { ...schema, anyOf: undefined, type: "string", enum: schema.anyOf.map((choice) => choice.const) };
  const [first, second, third] = schema.anyOf ?? [];
  const isScalar = first?.type !== undefined && !/object|array|null/.test(String(first.type));
  if (isScalar && (first.enum ?? first.const) === undefined && second?.type === "null" && third === undefined)
    schema = { ...first, ...schema, anyOf: undefined, type: [first.type, "null"] };
  // Equal schemas must have the same text.
  return objectOf(Object.entries(schema).toSorted(([a], [b]) => (a < b ? 1 : -1)));
}
