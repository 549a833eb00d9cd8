/** Turns the results of statements, which have the shapes of ksqlDB's REST API, into things to display. */
import { ownValue, upperFirst } from "@vitrine/core";
import { plural } from "../../format/numbers.ts";

export interface Entity {
  readonly "@type": string;
  readonly statementText: string;
  readonly warnings?: readonly { readonly message: string }[];
  readonly [field: string]: unknown;
}

export type Block =
  | { readonly kind: "message"; readonly text: string }
  | { readonly kind: "facts"; readonly facts: readonly (readonly [label: string, value: string])[] }
  | { readonly kind: "code"; readonly title: string; readonly text: string }
  | {
      readonly kind: "table";
      readonly title: string;
      readonly headers: readonly string[];
      readonly rows: readonly (readonly string[])[];
    };

type Fields = Readonly<Record<string, unknown>>;

interface Schema {
  readonly type: string;
  readonly fields: readonly Field[] | null;
  readonly memberSchema: Schema | null;
  readonly parameters?: { readonly precision?: number; readonly scale?: number; readonly keyType?: string };
}

interface Field {
  readonly name: string;
  readonly schema: Schema;
  readonly type?: string;
}

interface GroupOffsets {
  readonly groupId: string;
  readonly topicSummaries: readonly { readonly kafkaTopic: string; readonly offsets: readonly Fields[] }[];
}

interface Signature {
  readonly arguments: readonly { readonly name: string; readonly type: string; readonly isVariadic: boolean }[];
  readonly returnType: string;
}

/** They repeat other fields, or are constant. */
const OMITTED: ReadonlySet<string> = new Set(
  "@type format statusCount extended scope level sinkKafkaTopics defaultProperties author version path".split(" "),
);
const LABELS: ReadonlyMap<string, string> = new Map([
  ["queryString", "SQL"],
  ["statementText", "SQL"],
  ["isWindowed", "Windowed"],
  ["id", "ID"],
]);
const CODE_FIELDS: ReadonlySet<string> = new Set(["statement", "statementText", "executionPlan", "topology"]);

export function blocksOf(entity: Entity): Block[] {
  const { statementText: _, warnings = [], ...fields } = entity;
  const message = (text: string): Block => ({ kind: "message", text });
  if (entity["@type"] === "warning_entity") return [message(String(fields["message"]))];
  const blocks = specialBlocks(fields) ?? objectBlocks(fields);
  return [...(blocks.length === 0 ? [message("None.")] : blocks), ...warnings.map((one) => message(one.message))];
}

function specialBlocks(entity: Fields): Block[] | null {
  switch (entity["@type"]) {
    case "currentStatus":
      return [{ kind: "message", text: (entity["commandStatus"] as { message: string }).message }];
    case "inserted":
      return [{ kind: "message", text: `Inserted ${plural(entity["rows"] as number, "row")}` }];
    case "type_list": {
      const types = Object.entries(entity["types"] as Record<string, Schema>);
      return objectBlocks({ types: types.map(([name, schema]) => ({ name, type: typeText(schema) })) });
    }
    case "kafka_topics":
    case "kafka_topics_extended": {
      const topics = (entity["topics"] as { name: string; replicaInfo: number[] }[]).map(
        ({ name, replicaInfo, ...rest }) => ({
          name,
          partitions: replicaInfo.length,
          replicas: [...new Set(replicaInfo)],
          ...rest,
        }),
      );
      return objectBlocks({ topics });
    }
    case "describe_function": {
      const signatures = (entity["functions"] as Signature[]).map((signature) => ({
        parameters: signature.arguments.map(
          ({ name, type, isVariadic }) => `${name} ${type}${isVariadic ? "..." : ""}`,
        ),
        returns: signature.returnType,
      }));
      return [{ kind: "message", text: String(entity["description"]) }, ...objectBlocks({ signatures })];
    }
    default:
      return null;
  }
}

/** Simple values become facts, lists of objects become tables, and empty values are left out. */
function objectBlocks(fields: Fields): Block[] {
  const facts: [string, string][] = [];
  const blocks: Block[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (OMITTED.has(name) || textOf(value) === "") continue;
    const title = labelOf(name);
    if (name === "fields") blocks.unshift(tableOf("Columns", (value as Field[]).map(columnOf)));
    else if (name === "queryOffsetSummaries") blocks.push(...(value as GroupOffsets[]).map(offsetTable));
    else if (name.endsWith("Descriptions")) blocks.push(...(value as Fields[]).flatMap(objectBlocks));
    else if (name.endsWith("Description")) blocks.push(...objectBlocks(value as Fields));
    else if (Array.isArray(value) && typeof value[0] === "object") blocks.push(tableOf(title, value as Fields[]));
    else if (CODE_FIELDS.has(name) || textOf(value).includes("\n"))
      blocks.push({ kind: "code", title, text: textOf(value) });
    else facts.push([title, textOf(value)]);
  }
  return facts.length === 0 ? blocks : [{ kind: "facts", facts }, ...blocks];
}

function offsetTable({ groupId, topicSummaries }: GroupOffsets): Block {
  const rows = topicSummaries.flatMap(({ kafkaTopic, offsets }) =>
    offsets.map((one) => ({ topic: kafkaTopic, ...one })),
  );
  return tableOf(`Offsets of group ${groupId}`, rows);
}

function columnOf({ name, schema, type }: Field): Fields {
  return { name, type: typeText(schema), role: type?.toLowerCase() };
}

function tableOf(title: string, items: readonly Fields[]): Block {
  const names = [...new Set(items.flatMap((item) => Object.keys(item)))].filter((name) => !OMITTED.has(name));
  const isFirst = (name: string) => Number(name === "name" || name === "id");
  names.sort((a, b) => isFirst(b) - isFirst(a));
  return {
    kind: "table",
    title,
    headers: names.map(labelOf),
    rows: items.map((item) => names.map((name) => textOf(ownValue(item, name)))),
  };
}

function typeText({ type, fields, memberSchema, parameters }: Schema): string {
  if (type === "DECIMAL") return `DECIMAL(${parameters?.precision}, ${parameters?.scale})`;
  if (fields !== null) return `STRUCT<${fields.map(({ name, schema }) => `${name} ${typeText(schema)}`).join(", ")}>`;
  if (memberSchema === null) return type;
  return `${type}<${type === "MAP" ? `${parameters?.keyType}, ` : ""}${typeText(memberSchema)}>`;
}

function labelOf(name: string): string {
  const label = name.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  return LABELS.get(name) ?? upperFirst(label);
}

function textOf(value: unknown): string {
  if (value === null || value === undefined) return "";
  if (Array.isArray(value)) return value.map(textOf).join(typeof value[0] === "object" ? "\n" : ", ");
  if (typeof value === "object")
    return Object.entries(value)
      .map(([name, item]) => `${name}: ${textOf(item)}`)
      .join(", ");
  return typeof value === "string" ? value : JSON.stringify(value);
}
