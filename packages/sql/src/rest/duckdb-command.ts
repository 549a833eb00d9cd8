/** Ends the rejection of a pull query with the command that runs it in DuckDB (XL9). */
import { shellWord } from "@vitrine/core";
import { queryOnOneLine } from "../duckdb/script.ts";
import { DUCKDB_ADVICE, DUCKDB_INTRODUCTION, SqlError } from "../language/errors.ts";
import { tokenize } from "../language/lexer.ts";
import type { Session } from "../server/caller.ts";

/** The command must fit into one argument of a process. */
const QUERY_CHARS_MAX = 20_000;
/** DuckDB would reject these too. */
const MISTAKE = /does not exist|is ambiguous|is not closed|is not defined|has no field|^unexpected \w+; did you mean/;
/** DuckDB works on an export, which would fail at the same batch. */
const DAMAGE = / is damaged/;
/** These name a fix, such as a CAST, that needs no other database. */
const TYPE_ERRORS = [
  /^cannot (?:apply|cast|compare) |^the type |may be a year/,
  /does not accept|must (?:be|return) .+, but | needs an? (?:BOOLEAN|STRUCT|ARRAY)/,
];
const STREAMING = /^(?:EMIT (?:CHANGES|FINAL)|WINDOW (?:TUMBLING|HOPPING|SESSION)|WITHIN \d+)$/i;
const UNPRINTABLE = "there is no command for DuckDB, because a name in the query has a control character";

export function withDuckDbCommand(error: unknown, sql: string, { clusterOptions, variables }: Session): unknown {
  if (!(error instanceof SqlError) || error.code !== "badStatement") return error;
  if ([MISTAKE, DAMAGE, ...TYPE_ERRORS].some((pattern) => pattern.test(error.reason))) return error;
  const reason = error.reason.replace(`; ${DUCKDB_ADVICE}`, "");
  if (sql.length > QUERY_CHARS_MAX || clusterOptions === undefined) return new SqlError(reason, error.at);
  try {
    const written = tokenize(sql);
    const isStreaming = written.some(({ text }, at) => STREAMING.test(`${text} ${written[at + 1]?.text}`));
    if (isStreaming || written[0]!.value === "PRINT") return error;
    const command = `vitrine sql --duckdb ${clusterOptions} ${shellWord(queryOnOneLine(sql, variables))}`;
    // A terminal acts on a pasted control character even inside quotes.
    if (/\p{Cc}/u.test(command)) return new SqlError(`${reason}; ${UNPRINTABLE}`, error.at);
    return new SqlError(`${reason}. ${DUCKDB_INTRODUCTION}${command}`, error.at);
  } catch (cause) {
    // If the text is too broken to build a command from, the first error says why.
    if (cause instanceof SqlError) return error;
    throw cause;
  }
}
