/** Translates a query for `vitrine sql --duckdb`, which exports its sources and runs it in DuckDB (XL9). */
import { Cursor } from "../language/cursor.ts";
import { type Token, tokenize } from "../language/lexer.ts";
import { formatName, formatString, matchName } from "../language/names.ts";
import { readType } from "../language/parse-type.ts";
import { type Field, formatType, type SqlType } from "../language/types.ts";
import { substituteVariables } from "../language/variables.ts";

export interface SourceSample {
  /** The types are as the server prints them. */
  readonly columns: readonly { readonly name: string; readonly type: string }[];
  readonly isEmpty: boolean;
}

interface ExportedSource {
  readonly name: string;
  /** The name as it is written. */
  readonly text: string;
  readonly columns: readonly Field[];
  readonly isEmpty: boolean;
}

export interface DuckDbScript {
  /** Pull queries, whose rows the script reads as NDJSON from the files `0`, `1` and so on. */
  readonly exports: readonly string[];
  readonly script: string;
}

const quoted = (name: string) => `"${name.replaceAll('"', '""')}"`;

/** `sample` runs a pull query, and resolves to null if its source does not exist. */
export async function duckDbScript(
  sql: string,
  variables: ReadonlyMap<string, string>,
  sample: (query: string) => Promise<SourceSample | null>,
): Promise<DuckDbScript> {
  const written = tokenize(sql);
  const tokens = substituteVariables(written, variables);
  const sources = new Map<string, ExportedSource | null>();
  const replaced = new Map<number, string>();
  for (const { name, first, end } of namesAfterFrom(tokens)) {
    const text = tokens.slice(first, end).map(textOf).join("");
    const key = name.toUpperCase();
    if (!sources.has(key)) {
      const found = await sample(`SELECT * FROM ${text} LIMIT 1`);
      sources.set(key, found && { name, text, columns: found.columns.map(fieldOf), isEmpty: found.isEmpty });
    }
    if (sources.get(key)) for (let at = first; at < end; at++) replaced.set(at, at === first ? quoted(name) : "");
  }
  const found = [...sources.values()].filter((source) => source !== null);
  const fields = found.flatMap(({ columns }) => columns.flatMap(({ type }) => fieldsIn(type)));
  const query = joinTokens(sql, written, (index) => replaced.get(index) ?? forDuckDb(tokens, index, fields));
  return {
    exports: found.map((source) => exportQuery(source, tokens)),
    script: ["SET TimeZone='UTC'", ...found.map(tableStatement), query].join("; "),
  };
}

/** The query with the values of its variables, and without comments or control characters. */
export function queryOnOneLine(sql: string, variables: ReadonlyMap<string, string>): string {
  const written = tokenize(sql);
  const tokens = substituteVariables(written, variables);
  return joinTokens(sql, written, (index) => {
    const token = tokens[index]!;
    if (token.kind !== "string") return textOf(token);
    const text = formatString(token.value);
    const escaped = text.replaceAll(/\p{Cc}/gu, (control) => `'||chr(${control.charCodeAt(0)})||'`);
    return escaped === text ? text : `(${escaped})`;
  });
}

function joinTokens(sql: string, written: readonly Token[], textAt: (index: number) => string): string {
  const parts = written.map(({ at, text }, index) => {
    const gap = sql.slice(at.offset + text.length, written[index + 1]?.at.offset);
    return textAt(index) + (/^ *$/.test(gap) ? gap : " ");
  });
  return parts.join("").trim();
}

function fieldOf({ name, type }: SourceSample["columns"][number]): Field {
  return { name, type: readType(new Cursor(tokenize(type), {})) };
}

/** The query does not parse, so some of these are not sources, such as the column in `EXTRACT(DAY FROM t)`. */
function* namesAfterFrom(tokens: readonly Token[]) {
  const isInFrom = [false];
  for (const [at, { text }] of tokens.entries()) {
    if (text === "(") isInFrom.unshift(/^(?:FROM|JOIN)$/i.test(tokens[at - 1]?.text ?? ""));
    else if (text === ")") isInFrom.shift();
    else if (/^(?:FROM|SELECT|BY|WINDOW)$/i.test(text)) isInFrom[0] = /^FROM$/i.test(text);
    if (!/^(?:FROM|JOIN|PIVOT)$/i.test(text) && !(isInFrom[0] && (text === "," || text === "("))) continue;
    const cursor = new Cursor(
      tokens.slice(at + 1).filter(({ kind }) => kind !== "invalid"),
      {},
    );
    if (cursor.peek().value === "" || !(cursor.isName() || cursor.is("-", 1) || cursor.is(".", 1))) continue;
    const name = cursor.topicName("a source").written;
    if (!cursor.is("(")) yield { name, first: at + 1, end: tokens.indexOf(cursor.peek()) };
  }
}

/** DuckDB reads a JSON number as a double, so a DECIMAL that it can hold is exported as text. */
const isExact = (type: SqlType) => type.kind === "DECIMAL" && type.precision <= 38;

function exportQuery({ text, columns }: ExportedSource, tokens: readonly Token[]): string {
  const item = ({ name, type }: Field) =>
    (isExact(type) ? `CAST(${formatName(name)} AS STRING) AS ` : "") + formatName(name);
  const items = columns.some(({ type }) => isExact(type)) ? columns.map(item) : ["*"];
  const pseudo = ["ROWTIME", "ROWPARTITION", "ROWOFFSET"].filter((name) => tokens.some(({ value }) => value === name));
  return `SELECT ${[...items, ...pseudo].join(", ")} FROM ${text}`;
}

/** DuckDB infers the types, and so finds the times in text. Without rows, it needs them stated. */
function tableStatement({ name, columns, isEmpty }: ExportedSource, file: number): string {
  const typeName = (type: SqlType) =>
    ["ARRAY", "MAP", "STRUCT", "BYTES"].includes(type.kind)
      ? "JSON"
      : formatType(type).replace("TIMESTAMP", "TIMESTAMPTZ");
  const casts = columns
    .filter(({ type }) => isExact(type) || type.kind === "TIMESTAMP")
    .map((column) => `${quoted(column.name)}::${typeName(column.type)} AS ${quoted(column.name)}`);
  const stated = columns.map((column) => `${quoted(column.name)}:'${typeName(column.type)}'`);
  const rows = `read_ndjson('${file}', ${isEmpty ? `columns={${stated.join()}}` : "sample_size=-1"})`;
  return `CREATE TABLE ${quoted(name)} AS ${casts.length > 0 ? `SELECT * REPLACE (${casts.join()}) ` : ""}FROM ${rows}`;
}

function fieldsIn(type: SqlType): Field[] {
  if (type.kind === "STRUCT") return type.fields.flatMap((field) => [field, ...fieldsIn(field.type)]);
  return type.kind === "ARRAY" ? fieldsIn(type.item) : [];
}

function textOf({ kind, value, text }: Token): string {
  return kind === "quoted" ? quoted(value) : text;
}

/** The export has our names of struct fields, and DuckDB's JSON operators are case-sensitive. */
function forDuckDb(tokens: readonly Token[], at: number, fields: readonly Field[]): string {
  const [token, next] = [tokens[at]!, tokens[at + 1]];
  if (token.text === "->" && next?.kind !== "string" && fields.some(({ name }) => name === next?.value)) return ".";
  if (token.kind !== "string") return textOf(token);
  const isPath = tokens[at - 1]?.text.startsWith("->") || token.value.startsWith("$.");
  return formatString(isPath ? token.value.replaceAll(/[^$.[]+/g, (key) => matchName(key, fields)) : token.value);
}
