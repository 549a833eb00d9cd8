/** Translates a query for `vitrine sql --duckdb`, which exports its sources and runs it in DuckDB (XL9). */
import { Cursor } from "../language/cursor.ts";
import { type Token, tokenize } from "../language/lexer.ts";
import { formatName, formatString, matchName } from "../language/names.ts";
import { readType } from "../language/parse-type.ts";
import { type Field, type SqlType } from "../language/types.ts";
import { substituteVariables } from "../language/variables.ts";
import { containsType, quoted, TypedColumn } from "./typed-column.ts";

const NOT_IN_JSON = ["DECIMAL", "TIMESTAMP"] as const;
const LOCAL_TIME_WARNING =
  "In DuckDB, AT TIME ZONE takes a declared TIMESTAMP as local to the zone, whereas Vitrine takes it as UTC. For " +
  "Vitrine's result, write x::TIMESTAMPTZ AT TIME ZONE zone.";

export interface SourceSample {
  /** The types are as the server prints them. */
  readonly columns: readonly { readonly name: string; readonly type: string }[];
  readonly isEmpty: boolean;
  /** False for an undeclared topic, whose types are inferred. */
  readonly isDeclared: boolean;
}

interface ExportedSource {
  readonly name: string;
  /** The name as it is written. */
  readonly text: string;
  readonly columns: readonly Field[];
  /** By name, the columns whose types DuckDB does not infer. */
  readonly typed: ReadonlyMap<string, TypedColumn>;
  readonly isEmpty: boolean;
  readonly isDeclared: boolean;
}

export interface SourceExport {
  readonly query: string;
  /** The row is parsed JSON whose numbers `JSON.stringify` writes with all their digits. */
  readonly lineOf: (names: readonly string[], row: readonly unknown[]) => string;
}

export interface DuckDbScript {
  /** Pull queries, whose lines the script reads from the files `0`, `1` and so on. */
  readonly exports: readonly SourceExport[];
  /** Call it after the exports, because the type of a wide DECIMAL depends on its values. */
  readonly finish: () => { readonly script: string; readonly warnings: readonly string[] };
}

/** `sample` runs a pull query of a source, and resolves to null if that does not exist. */
export async function duckDbScript(
  sql: string,
  variables: ReadonlyMap<string, string>,
  sample: (query: string, source: string) => Promise<SourceSample | null>,
): Promise<DuckDbScript> {
  const written = tokenize(sql);
  const tokens = substituteVariables(written, variables);
  const sources = new Map<string, ExportedSource | null>();
  const replaced = new Map<number, string>();
  for (const { name, first, end } of namesAfterFrom(tokens)) {
    const text = tokens.slice(first, end).map(textOf).join("");
    const key = name.toUpperCase();
    if (!sources.has(key)) {
      const found = await sample(`SELECT * FROM ${text} LIMIT 1`, text);
      sources.set(
        key,
        found && { ...found, name, text, columns: found.columns.map(fieldOf), typed: typedColumnsOf(found) },
      );
    }
    if (sources.get(key)) for (let at = first; at < end; at++) replaced.set(at, at === first ? quoted(name) : "");
  }
  const found = [...sources.values()].filter((source) => source !== null);
  const fields = found.flatMap(({ columns }) => columns.flatMap(({ type }) => fieldsIn(type)));
  const query = joinTokens(sql, written, (index) => replaced.get(index) ?? forDuckDb(tokens, index, fields));
  return {
    exports: found.map((source) => exportOf(source, tokens)),
    finish() {
      const warnings = convertsDeclaredTime(tokens, found) ? [LOCAL_TIME_WARNING] : [];
      const tables = found.map((source, file) => tableStatement(source, file, warnings));
      return { script: ["SET TimeZone='UTC'", ...tables, query].join("; "), warnings };
    },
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

/** In an undeclared topic, DuckDB infers the other types, and so finds the times in text. */
function typedColumnsOf({ columns, isDeclared, isEmpty }: SourceSample): Map<string, TypedColumn> {
  const typed = columns.map(fieldOf).filter(({ type }) => isDeclared || isEmpty || containsType(type, NOT_IN_JSON));
  return new Map(typed.map(({ name, type }) => [name, new TypedColumn(type, isDeclared)]));
}

function exportOf({ text, typed }: ExportedSource, tokens: readonly Token[]): SourceExport {
  const pseudo = ["ROWTIME", "ROWPARTITION", "ROWOFFSET"].filter((name) => tokens.some(({ value }) => value === name));
  return {
    query: `SELECT ${["*", ...pseudo].join(", ")} FROM ${text}`,
    lineOf(names, row) {
      const members = names.map((name, at) => {
        const cell = typed.has(name) ? typed.get(name)!.cellOf(row[at]) : row[at];
        return `${JSON.stringify(name)}:${JSON.stringify(cell)}`;
      });
      return `{${members.join()}}\n`;
    },
  };
}

function tableStatement({ name, columns, typed, isEmpty }: ExportedSource, file: number, warnings: string[]): string {
  const rejections: string[] = [];
  const readers = Array.from(typed, ([column, values]) => {
    const { sql, differences, obstacle } = values.reader(column);
    const fullName = `${formatName(name)}.${formatName(column)}`;
    warnings.push(...differences.map((text) => `In DuckDB, ${fullName} ${text}.`));
    if (obstacle !== null) {
      const message = formatString(`${fullName} ${obstacle}; leave that column out, or query it without --duckdb`);
      rejections.push(`CASE WHEN error(${message}) THEN ${quoted(column)} END AS ${quoted(column)}`);
    }
    return `${sql} AS ${quoted(column)}`;
  });
  // Without rows, DuckDB cannot find the columns.
  const stated = columns.map((column) => `${quoted(column.name)}:'JSON'`);
  const rows = `read_ndjson('${file}', ${isEmpty ? `columns={${stated.join()}}` : "sample_size=-1"})`;
  const select = readers.length > 0 ? `SELECT * REPLACE (${readers.join()}) ` : "";
  if (rejections.length === 0) return `CREATE TABLE ${quoted(name)} AS ${select}FROM ${rows}`;
  // A view computes only the columns that the query uses.
  return `CREATE VIEW ${quoted(name)} AS SELECT * REPLACE (${rejections.join()}) FROM (${select}FROM ${rows})`;
}

function convertsDeclaredTime(tokens: readonly Token[], sources: readonly ExportedSource[]): boolean {
  const hasTime = ({ type }: Field) => containsType(type, ["TIMESTAMP"]);
  const converts = ({ text }: Token, at: number) =>
    /^(?:TIME ZONE|TIMEZONE \()$/i.test(`${text} ${tokens[at + 1]?.text}`);
  return tokens.some(converts) && sources.some(({ isDeclared, columns }) => isDeclared && columns.some(hasTime));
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
