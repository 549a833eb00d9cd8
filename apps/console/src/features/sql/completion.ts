/** Suggests what can follow at the cursor. It uses tokens, because an unfinished statement does not parse. */
import type { Completion } from "@codemirror/autocomplete";
import { formatName, RESERVED_WORDS, type Token, tokenize, TYPE_NAMES } from "@vitrine/sql/language";
import type { SqlCatalog, SqlColumn, SqlFunction } from "./catalog.ts";
import { CLAUSE_WORDS, endOf, LISTINGS, STATEMENT_STARTS, TIME_UNITS, WINDOW_KINDS } from "./script-text.ts";

export interface CompletionNames extends SqlCatalog {
  readonly topics: readonly string[];
  readonly columnsOfTopic: (topic: string) => Promise<readonly SqlColumn[]>;
}

interface Relation {
  readonly name: Token;
  readonly alias: string;
}

const SIGNATURES_MAX = 8;
const PROPERTIES = "KAFKA_TOPIC VALUE_FORMAT KEY_FORMAT FORMAT PARTITIONS REPLICAS TIMESTAMP TIMESTAMP_FORMAT".split(
  " ",
);
const pseudoColumn = (name: string, type = "BIGINT"): SqlColumn => ({ name, type, is_key: false });
const RECORD_COLUMNS = [pseudoColumn("ROWTIME"), pseudoColumn("ROWPARTITION", "INTEGER"), pseudoColumn("ROWOFFSET")];
const WINDOW_COLUMNS = [pseudoColumn("WINDOWSTART"), pseudoColumn("WINDOWEND")];

const is = (token: Token | undefined, ...values: string[]) =>
  (token?.kind === "word" || token?.kind === "symbol") && values.includes(token.value);
const isName = (token: Token | undefined): token is Token =>
  token?.kind === "quoted" || (token?.kind === "word" && !RESERVED_WORDS.has(token.value));
const keywords = (labels: Iterable<string>) => Array.from(labels, (label): Completion => ({ label, type: "keyword" }));

/** The options replace the text between `from` and `to`. Null inside strings, comments and numbers. */
export async function completionsAt(script: string, offset: number, names: CompletionNames) {
  const head = tokenize(script.slice(0, offset)).slice(0, -1);
  const last = head.at(-1);
  const gap = script.slice(last === undefined ? 0 : endOf(last), offset);
  if (/--[^\n]*$/.test(gap)) return null;
  const typed = gap === "" && last?.kind !== "symbol" ? last : undefined;
  const isQuoted = typed?.kind === "invalid" && /^`[^\n]*$/.test(typed.text);
  // Topic names contain characters that end a word.
  const unquotedName = /(?<=\b(?:FROM|JOIN|PRINT)\s+)[\w.-]+$/i.exec(script.slice(Math.max(0, offset - 300), offset));
  if (typed !== undefined && typed.kind !== "word" && !isQuoted) return null;
  const from = unquotedName === null ? (typed?.at.offset ?? offset) : offset - unquotedName[0].length;
  const to = offset + (isQuoted ? (/^[\w.-]*`/.exec(script.slice(offset))?.[0].length ?? 0) : 0);

  const earlier = head.filter(({ at }) => at.offset < from);
  const before = earlier.slice(earlier.findLastIndex((token) => is(token, ";")) + 1);
  const later = tokenize(script.slice(to));
  const after = later.slice(
    0,
    later.findIndex((token) => is(token, ";") || token.kind === "end"),
  );
  const options = await optionsAfter(before, [...before, ...after], names);
  if (!isQuoted) return { from, to, options };
  const quotable = options.filter(({ apply, type }) => apply !== undefined && type !== "function");
  return {
    from,
    to,
    options: quotable.map((option): Completion => ({
      ...option,
      label: formatName(option.label, true),
      apply: formatName(option.label, true),
    })),
  };
}

async function optionsAfter(before: Token[], statement: Token[], names: CompletionNames): Promise<Completion[]> {
  const [first, previous] = [before[0], before.at(-1)];
  const sources = names.sources.map(({ name, kind }) => named(name, "source", kind.toLowerCase(), 2));
  const topics = names.topics.map((topic) => named(topic, "source", "topic", 1));
  const queries = names.queries.map(({ id }): Completion => ({ label: id, detail: "query" }));
  if (previous === undefined) return keywords(STATEMENT_STARTS);
  if (before.length === 1) {
    if (is(first, "SHOW", "LIST")) return keywords(LISTINGS);
    if (is(first, "PRINT")) return topics;
    if (is(first, "DESCRIBE")) return [...sources, ...keywords(["FUNCTION", "STREAMS", "TABLES"])];
    if (is(first, "PAUSE", "RESUME", "TERMINATE", "REBUILD")) return queries;
    if (is(first, "EXPLAIN")) return [...queries, ...keywords(["SELECT", "CREATE"])];
  }
  if (is(first, "PRINT"))
    return keywords(is(previous, "FROM") ? ["BEGINNING"] : ["FROM BEGINNING", "INTERVAL", "LIMIT"]);
  if (is(first, "DESCRIBE") && is(previous, "FUNCTION")) return names.functions.map(({ name }) => ({ label: name }));
  // Only a transient query can read a topic without a stream.
  if (is(previous, "FROM", "JOIN") && !is(before.at(-2), "DISTINCT"))
    return is(first, "CREATE", "INSERT") ? sources : [...sources, ...topics];
  if (is(previous, "INTO") || (is(first, "DROP", "ALTER") && is(previous, "STREAM", "TABLE", "EXISTS"))) return sources;
  if (is(previous, "EMIT")) return keywords(["CHANGES", "FINAL"]);
  if (is(previous, "WINDOW")) return keywords(WINDOW_KINDS);
  if (is(previous, "GROUP", "PARTITION", "ORDER", "ADVANCE")) return keywords(["BY"]);
  if (previous.kind === "number" && is(before.at(-2), "SIZE", "WITHIN", "PERIOD", "RETENTION", "BY", "("))
    return keywords(TIME_UNITS);
  if (!before.some((token) => is(token, "SELECT"))) {
    const isInProperties = before.some((token) => is(token, "WITH")) && is(previous, "(", ",");
    return keywords(isInProperties ? PROPERTIES : [...CLAUSE_WORDS, ...TYPE_NAMES]);
  }
  // A new alias follows, except in a CAST.
  if (is(previous, "AS")) return isInCast(before) ? keywords(TYPE_NAMES) : [];
  const relations = relationsOf(statement);
  const isWindowed = statement.some((token) => is(token, "WINDOW"));
  if (is(previous, "."))
    return columnOptions(
      relations.filter(({ alias }) => alias === before.at(-2)?.value),
      isWindowed,
      names,
    );
  const isAfterOperand = previous.kind !== "symbol" && previous.kind !== "word";
  if (isAfterOperand || is(previous, ")")) return keywords(CLAUSE_WORDS);
  const columns = await columnOptions(relations, isWindowed, names);
  return [...columns, ...names.functions.map(functionOption), ...keywords(CLAUSE_WORDS)];
}

function isInCast(before: readonly Token[]): boolean {
  let depth = 0;
  const open = before.findLastIndex((token) => (depth += is(token, ")") ? 1 : is(token, "(") ? -1 : 0) < 0);
  return is(before[open - 1], "CAST");
}

function relationsOf(statement: readonly Token[]): Relation[] {
  return statement.flatMap((token, index) => {
    const name = statement[index + 1];
    if (!is(token, "FROM", "JOIN") || !isName(name)) return [];
    const alias = statement[index + (is(statement[index + 2], "AS") ? 3 : 2)];
    return [{ name, alias: (isName(alias) ? alias : name).value }];
  });
}

async function columnOptions(relations: readonly Relation[], isWindowed: boolean, names: CompletionNames) {
  const lists = await Promise.all(
    relations.map(async ({ name }) => {
      const source = names.sources.find((candidate) => candidate.name === name.value);
      const topic = names.topics.find((candidate) => candidate === name.value || candidate === name.text);
      const columns = source?.columns ?? (topic === undefined ? [] : await names.columnsOfTopic(topic));
      return [...columns, ...RECORD_COLUMNS, ...(isWindowed || source?.is_windowed === true ? WINDOW_COLUMNS : [])];
    }),
  );
  const columns = new Map(lists.flat().map((column) => [column.name, column]));
  return Array.from(columns.values(), (column) =>
    named(column.name, "column", column.type, RECORD_COLUMNS.includes(column) ? 1 : 2),
  );
}

function named(name: string, type: string, detail: string, boost: number): Completion {
  return { label: name, apply: formatName(name), type, detail, boost };
}

function functionOption({ name, description, signatures }: SqlFunction): Completion {
  const lines = signatures.slice(0, SIGNATURES_MAX).map((one) => `${name}(${one.parameters}) \u2192 ${one.returns}`);
  const detail = `(${signatures[0]?.parameters ?? ""})`;
  return {
    label: name,
    apply: `${name}(`,
    type: "function",
    detail,
    info: [description, "", ...lines].join("\n"),
    boost: -1,
  };
}
