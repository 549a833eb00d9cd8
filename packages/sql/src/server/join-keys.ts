/** Finds joined tables whose STRING key is really a JSON object or has a schema, and derives their declaration. */
import type { SourceDefinition } from "../catalog/definitions.ts";
import { usesRegistry } from "../formats/check-format.ts";
import { inferJsonType, isJsonObject } from "../formats/infer-json.ts";
import { inferLayout } from "../formats/infer-topic.ts";
import { readingForCaller } from "../formats/registry/record-schema.ts";
import { jsonIn, textIn } from "../formats/sniff.ts";
import { formatName } from "../language/names.ts";
import { formatType, type SqlType } from "../language/types.ts";
import { columnsOf, sourcesOf } from "../planner/sources.ts";
import { sampleOf } from "./plan-select.ts";
import type { Draft, StatementContext } from "./statement-context.ts";

function operandOf(type: SqlType): string {
  if (type.kind !== "STRUCT") return `CAST(x AS ${formatType(type)})`;
  return `STRUCT(${type.fields.map((field) => `${formatName(field.name)} := ${operandOf(field.type)}`).join(", ")})`;
}

async function adviceForTable(table: SourceDefinition, context: StatementContext): Promise<string[]> {
  const [declared, ...others] = columnsOf(table, "key");
  const isText = declared?.type.kind === "STRING" && others.length === 0 && !usesRegistry(table.keyFormat);
  if (table.kind !== "TABLE" || table.window !== null || !isText) return [];
  const sample = await sampleOf(table.topic, context);
  const layout = await inferLayout(
    table.topic,
    sample,
    readingForCaller(context.host.registry, context.session.caller),
  );
  const keys = sample.flatMap(({ key }) => (key === null ? [] : [jsonIn(textIn(key))]));
  const isJson = keys.length > 0 && keys.every(isJsonObject);
  if (!isJson && !usesRegistry(layout.keyFormat)) return [];
  const format = isJson ? "JSON" : layout.keyFormat.name;
  const columns = isJson ? [{ name: "ROWKEY", type: inferJsonType(keys) }] : columnsOf(layout, "key");
  const declarations = columns.map(
    ({ name, type }) => `${formatName(name === "ROWKEY" ? declared.name : name)} ${formatType(type)} PRIMARY KEY`,
  );
  return [
    `Table ${formatName(table.name)} reads each whole ${format} key as a STRING, which a plain id never equals. ` +
      `To join on an id x, create the table again with "${declarations.join(", ")}" and ` +
      `"KEY_FORMAT = '${format}'", and compare the key with "${operandOf(columns[0]!.type)}". ` +
      `A result with that key needs "WITH (KEY_FORMAT = 'JSON')".`,
  ];
}

/** The caller must be allowed to read the sources. A topic that cannot be sampled now gets no advice. */
export async function joinKeyAdvice(sources: readonly SourceDefinition[], context: StatementContext) {
  return (await Promise.all(sources.map((source) => adviceForTable(source, context).catch(() => [])))).flat();
}

export async function withJoinKeyAdvice(draft: Draft, context: StatementContext): Promise<Draft> {
  if (draft.change.kind !== "query") return draft;
  const advice = await joinKeyAdvice(sourcesOf(draft.change.query.plan.root).slice(1), context);
  return { ...draft, warnings: [...(draft.warnings ?? []), ...advice] };
}
