/** Lexical analysis of the editor's text, with the server's lexer. */
import { RESERVED_WORDS, splitScript, type Token, tokenize, TYPE_NAMES } from "@vitrine/sql/language";

const parseList = (text: string) => text.split(/\s*,\s*/);

export const STATEMENT_STARTS =
  parseList(`SELECT, CREATE STREAM, CREATE TABLE, CREATE OR REPLACE, CREATE MATERIALIZED VIEW,
  CREATE TYPE, INSERT INTO, SHOW, DESCRIBE, EXPLAIN, PRINT, DROP STREAM, DROP TABLE, DROP TYPE, ALTER, PAUSE, RESUME,
  REBUILD, TERMINATE, SET, UNSET, DEFINE, UNDEFINE, ASSERT`);
export const LISTINGS = parseList(
  "STREAMS, TABLES, TOPICS, QUERIES, FUNCTIONS, TYPES, PROPERTIES, VARIABLES, CONNECTORS",
);
export const CLAUSE_WORDS =
  parseList(`SELECT, FROM, WHERE, GROUP BY, PARTITION BY, ORDER BY, HAVING, EMIT CHANGES, EMIT FINAL,
  LIMIT, WINDOW, JOIN, LEFT JOIN, RIGHT JOIN, FULL OUTER JOIN, WITHIN, ON, AS, AND, OR, NOT, IN, IS, NULL, LIKE, ILIKE,
  BETWEEN, CASE, WHEN, THEN, ELSE, END, CAST, DISTINCT, TRUE, FALSE, ASC, DESC, SIZE, ADVANCE BY, GRACE PERIOD,
  RETENTION, WITH, VALUES, KEY, PRIMARY KEY, HEADERS, STREAM, TABLE, IF EXISTS, IF NOT EXISTS, DELETE TOPIC, CASCADE,
  EXTENDED, FUNCTION, FROM BEGINNING`);
export const WINDOW_KINDS = parseList("TUMBLING, HOPPING, SESSION");
export const TIME_UNITS = parseList("MILLISECONDS, SECONDS, MINUTES, HOURS, DAYS");

const KEYWORDS: ReadonlySet<string> = new Set([
  ...RESERVED_WORDS,
  ...[STATEMENT_STARTS, LISTINGS, CLAUSE_WORDS, WINDOW_KINDS, TIME_UNITS].flat().flatMap((phrase) => phrase.split(" ")),
  ...TIME_UNITS.map((unit) => unit.slice(0, -1)),
]);
const TYPES: ReadonlySet<string> = new Set(TYPE_NAMES);

export type Style = "keyword" | "type" | "function" | "string" | "number" | "comment";

export const endOf = ({ at, text }: Token) => at.offset + text.length;

export function highlights(script: string): { from: number; to: number; style: Style }[] {
  const ranges = [];
  const tokens = tokenize(script);
  let previousEnd = 0;
  for (const [index, token] of tokens.entries()) {
    const from = token.kind === "end" ? script.length : token.at.offset;
    // The lexer skips only white space and comments.
    if (script.slice(previousEnd, from).trim() !== "")
      ranges.push({ from: previousEnd, to: from, style: "comment" as const });
    const style = styleOf(token, tokens[index + 1]);
    previousEnd = endOf(token);
    if (style !== null) ranges.push({ from, to: previousEnd, style });
  }
  return ranges;
}

function styleOf(token: Token, next: Token | undefined): Style | null {
  const { kind, value, text } = token;
  if (kind === "string" || kind === "number") return kind;
  if (kind === "invalid") return text.startsWith("'") ? "string" : text.startsWith("/*") ? "comment" : null;
  if (kind !== "word") return null;
  if (KEYWORDS.has(value)) return "keyword";
  if (TYPES.has(value)) return "type";
  return next?.text === "(" && next.at.offset === endOf(token) ? "function" : null;
}

/** The end of the token that starts at `offset`, or `offset` if none does. */
export function tokenEnd(script: string, offset: number): number {
  return offset + tokenize(script.slice(offset, offset + 200))[0]!.text.length;
}

/** The selection, or the script if nothing is selected. Blanks before it make error positions match the editor. */
export function textToRun(script: string, from: number, to: number): string {
  const selection = script.slice(from, to);
  return selection.trim() === "" ? script : script.slice(0, from).replaceAll(/[^\n]/g, " ") + selection;
}

/** The script's query with its variables and settings, without the statements that must not run twice. */
export function rerunText(script: string): string {
  const isKept = (text: string) =>
    /^(?:SELECT|WITH|PRINT|SET|UNSET|DEFINE|UNDEFINE)\b/i.test(text) &&
    !/^SET\s+'[\w.]*auto\.offset\.reset'/i.test(text);
  return splitScript(script)
    .flatMap(({ text }) => (isKept(text) ? [text] : []))
    .join("\n");
}
