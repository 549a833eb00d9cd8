/** The .proto file for a struct, with the message names of Confluent's converter. */
import type { Format } from "../../catalog/definitions.ts";
import type { Field, SqlType, TypeOf } from "../../language/types.ts";

const UNNAMED = "ConnectDefault";

const PRIMITIVES: ReadonlyMap<string, readonly [type: string, wrapper: string]> = new Map([
  ["BOOLEAN", ["bool", "BoolValue"]],
  ["INTEGER", ["int32", "Int32Value"]],
  ["BIGINT", ["int64", "Int64Value"]],
  ["DOUBLE", ["double", "DoubleValue"]],
  ["STRING", ["string", "StringValue"]],
  ["NULL", ["string", "StringValue"]],
  ["BYTES", ["bytes", "BytesValue"]],
]);

const MESSAGES: ReadonlyMap<string, readonly [type: string, file: string]> = new Map([
  ["TIMESTAMP", ["google.protobuf.Timestamp", "google/protobuf/timestamp.proto"]],
  ["DATE", ["google.type.Date", "google/type/date.proto"]],
  ["TIME", ["google.type.TimeOfDay", "google/type/timeofday.proto"]],
  ["DECIMAL", ["confluent.type.Decimal", "confluent/type/decimal.proto"]],
]);

export function generateProto(root: SqlType, { schemaFullName, nullableRepresentation }: Format): string {
  const scope = (schemaFullName ?? `${UNNAMED}1`).split(".");
  const rootName = scope.pop()!;
  const imports = new Set<string>();
  let count = schemaFullName === undefined ? 1 : 0;

  function message(name: string, fields: readonly Field[]): string {
    const nested: string[] = [];
    const itemOf = (type: SqlType): string => {
      if (type.kind === "STRUCT") {
        const inner = `${UNNAMED}${++count}`;
        nested.push(message(inner, type.fields));
        return inner;
      }
      const known = MESSAGES.get(type.kind);
      if (known === undefined) return PRIMITIVES.get(type.kind)![0];
      imports.add(known[1]);
      return `.${known[0]}`;
    };
    const typeOf = (type: SqlType): string => {
      if (type.kind === "ARRAY") return `repeated ${itemOf(type.item)}`;
      if (type.kind === "MAP") return `map<${itemOf(type.key)}, ${itemOf(type.value)}>`;
      if (nullableRepresentation === "OPTIONAL") return `optional ${itemOf(type)}`;
      if (nullableRepresentation === undefined || !PRIMITIVES.has(type.kind)) return itemOf(type);
      imports.add("google/protobuf/wrappers.proto");
      return `.google.protobuf.${PRIMITIVES.get(type.kind)![1]}`;
    };
    const lines = fields.map(
      ({ name: field, type }, index) => `${typeOf(type)} ${field} = ${index + 1}${optionsOf(type)};`,
    );
    // proto3 otherwise rejects A_B beside AB.
    const jsonNames = new Set(fields.map((field) => field.name.replaceAll("_", "").toUpperCase()));
    if (jsonNames.size < fields.length) lines.unshift("option deprecated_legacy_json_field_conflicts = true;");
    return [`message ${name} {`, ...lines, ...nested, "}"].join("\n");
  }

  function optionsOf(type: SqlType): string {
    const item = type.kind === "ARRAY" ? type.item : type.kind === "MAP" ? type.value : type;
    if (item.kind !== "DECIMAL") return "";
    imports.add("confluent/meta.proto");
    const parameters = `{ key: "precision" value: "${item.precision}" }, { key: "scale" value: "${item.scale}" }`;
    return ` [(.confluent.field_meta) = { params: [${parameters}] }]`;
  }

  const body = message(rootName, (root as TypeOf<"STRUCT">).fields);
  return [
    'syntax = "proto3";',
    ...(scope.length === 0 ? [] : [`package ${scope.join(".")};`]),
    ...Array.from(imports, (file) => `import "${file}";`),
    body,
  ].join("\n");
}
