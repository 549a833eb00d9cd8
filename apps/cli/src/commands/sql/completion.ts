/** Tab completion of keywords and of the names in the catalog. Pure. */
import { formatName, formatString, RESERVED_WORDS, tokenize, TYPE_NAMES } from "@vitrine/sql/language";
import { printable } from "./text-width.ts";

type Named = { readonly name: string };

/** The part of `GET /sql/catalog` that completion uses. */
export interface Catalog {
  readonly sources: readonly (Named & { readonly topic: string; readonly columns: readonly Named[] })[];
  readonly types: readonly Named[];
  readonly functions: readonly Named[];
  readonly queries: readonly { readonly id: string }[];
}

const words = (text: string) => text.split(/\s+/);
const FIRST_WORDS = words(`ALTER ASSERT CREATE DEFINE DESCRIBE DROP EXIT EXPLAIN HELP INSERT LIST PAUSE PRINT REBUILD
  RESUME RUN SELECT SET SHOW TERMINATE UNDEFINE UNSET`);
const LISTINGS = words("ALL CONNECTOR CONNECTORS FUNCTIONS PROPERTIES QUERIES STREAMS TABLES TOPICS TYPES VARIABLES");
const KEYWORDS = words(`ADVANCE BEGINNING CASCADE CHANGES CONNECTOR DAYS DELETE DESC END EXISTS EXTENDED FINAL GRACE
  HEADERS HOPPING HOURS IF KAFKA_TOPIC KEY KEY_FORMAT MATERIALIZED MILLISECONDS MINUTES ORDER PARTITION PARTITIONS PERIOD
  PRIMARY REPLACE REPLICAS RETENTION ROWOFFSET ROWPARTITION ROWTIME SCRIPT SECONDS SESSION SINK SIZE SOURCE STREAM TABLE
  TOPIC TUMBLING TYPE VALUES VALUE_FORMAT VIEW WINDOWEND WINDOWSTART`);
const BEFORE_SOURCE = new Set(words("FROM JOIN INTO STREAM TABLE VIEW"));
const BEFORE_QUERY_ID = new Set(words("TERMINATE PAUSE RESUME"));

/**
 * `text` is the input up to the cursor. Returns the completions and the text that they replace, as readline expects.
 */
export function complete(text: string, catalog: Catalog): [string[], string] {
  const last = tokenize(text).at(-2);
  const isAtCursor = last !== undefined && last.at.offset + last.text.length === text.length;
  const isName = isAtCursor && (last.kind === "word" || (last.kind === "invalid" && /^`[^\n]*$/.test(last.text)));
  if (isAtCursor && !isName && last.kind !== "symbol") return [[], ""];
  const typed = isName ? last.text : "";
  const before = tokenize(text.slice(0, text.length - typed.length)).slice(0, -1);
  const statement = before.slice(before.findLastIndex((token) => token.text === ";") + 1).map(({ value }) => value);
  const bare = (name: string) => name.replace(/^[`']/, "").toUpperCase();
  const matches = candidates(statement, catalog)
    .filter((name) => bare(name).startsWith(bare(typed)) && printable(name) === name)
    // A backtick begins a name, which a function's parenthesis is not part of.
    .filter((name) => !typed.startsWith("`") || !name.endsWith("("))
    .map((name) => inTypedCase(name, typed));
  return [[...new Set(matches)].toSorted(), typed];
}

function candidates(statement: readonly string[], { sources, types, functions, queries }: Catalog): string[] {
  const previous = statement.at(-1);
  const namesOf = (all: readonly Named[]) => all.map(({ name }) => formatName(name));
  const queryIds = queries.map(({ id }) => id);
  if (previous === undefined) return FIRST_WORDS;
  if (previous === "SHOW" || previous === "LIST") return LISTINGS;
  if (previous === "EMIT") return ["CHANGES", "FINAL"];
  if (previous === "PRINT") return sources.map(({ topic }) => formatString(topic));
  if (previous === "FUNCTION") return functions.map(({ name }) => name);
  if (previous === "DESCRIBE") return [...namesOf(sources), "CONNECTOR", "FUNCTION", "STREAMS", "TABLES"];
  if (previous === "EXPLAIN") return [...queryIds, "CREATE", "INSERT", "SELECT"];
  if (previous === "REBUILD") return [...namesOf(sources), ...queryIds];
  if (BEFORE_QUERY_ID.has(previous)) return [...queryIds, "ALL"];
  if (BEFORE_SOURCE.has(previous)) return statement[0] === "PRINT" ? ["BEGINNING"] : namesOf(sources);
  // The select list comes before FROM, so until a source is named, any column may be meant.
  const named = sources.filter(({ name }) => statement.includes(name));
  const columns = namesOf((named.length > 0 ? named : sources).flatMap((source) => source.columns));
  if (previous === ".") return columns;
  const calls = functions.map(({ name }) => `${name}(`);
  return [...columns, ...namesOf(named), ...calls, ...namesOf(types), ...TYPE_NAMES, ...RESERVED_WORDS, ...KEYWORDS];
}

/** Only quoted names are case-sensitive. */
function inTypedCase(name: string, typed: string): string {
  if (/^[`']/.test(name)) return name;
  if (typed.startsWith("`")) return `\`${name}\``;
  const rest = name.slice(typed.length);
  return typed + (/[a-z]/.test(typed) ? rest.toLowerCase() : rest);
}
