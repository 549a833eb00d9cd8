/** Validates the `sql` of an init document, and splits it into steps (IN11, IN12). Performs no I/O of its own. */
import { parseStatement, splitScript, SqlError, type SqlType, type Statement } from "@vitrine/sql/language";
import { type StatementText, substituteVariables, tokenize } from "@vitrine/sql/language";
import type { InitSource, SqlAction, SqlStep } from "./declared-state.ts";
import { readReferenced } from "./referenced-file.ts";
import { sqlIdentity } from "./sql-identity.ts";
import type { YamlValue } from "./yaml-value.ts";

/** A type may exist in the cluster only, so the server checks type names. */
const customType = (): SqlType => ({ kind: "STRING" });

export function parseSql(section: YamlValue, source: InitSource, errors: string[]): SqlStep[] {
  const steps: SqlStep[] = [];
  const variables = new Map<string, string>();
  const counts = new Map<string, number>();
  for (const item of section.isString || section.isMapping ? [section] : section.items()) {
    const { script, prefix, firstLine } = scriptOf(item, source);
    for (const written of splitScript(script, Infinity)) {
      try {
        const statement = parseStatement(written, { variables, customType });
        if (statement.kind === "define") variables.set(statement.name.toUpperCase(), statement.value);
        else if (statement.kind === "undefine") variables.delete(statement.name.toUpperCase());
        else {
          const action = actionOf(statement, written);
          for (const { text, line } of partsOf(statement, withVariables(written.text, variables))) {
            const identity = sqlIdentity(text);
            const occurrence = (counts.get(identity) ?? 0) + 1;
            counts.set(identity, occurrence);
            steps.push({ ...action, text, identity, occurrence, prefix, line: firstLine + written.at.line + line - 2 });
          }
        }
      } catch (error) {
        if (!(error instanceof SqlError)) throw error;
        errors.push(`${prefix}${firstLine + (error.at ?? written.at).line - 1}: ${error.reason}`);
      }
    }
  }
  return steps;
}

function scriptOf(item: YamlValue, source: InitSource) {
  if (!item.isMapping) return { script: item.text(), ...item.lines };
  const file = item.fields(["file"], []).get("file");
  return { script: (file && readReferenced(file, source)) ?? "", prefix: `${file?.text()}:`, firstLine: 1 };
}

function actionOf(statement: Statement, { text, at }: StatementText): SqlAction {
  if (statement.kind === "set" || statement.kind === "unset") return { kind: "session" };
  if (statement.kind === "createType" || statement.kind === "createConnector") return { kind: "repeatable" };
  if (statement.kind === "create" || statement.kind === "createAs")
    return { kind: "source", name: statement.name.name, replaces: statement.orReplace };
  if (statement.kind === "insertValues") return { kind: "row", name: statement.name.name };
  if (statement.kind === "insertSelect")
    return { kind: "query", name: statement.name.name, sources: statement.query.sources.map(({ name }) => name) };
  const fix = statement.kind === "runScript" ? "list the script as file: PATH" : "run it with `vitrine sql`";
  const word = tokenize(text)[0]!.value;
  throw new SqlError(
    `an init file runs at every start, so it takes CREATE, INSERT, SET and DEFINE, not ${word}; ${fix}`,
    at,
  );
}

/** The catalog stores a statement's text, which can be compared later only if it has the variables' values. */
function withVariables(sql: string, variables: ReadonlyMap<string, string>): string {
  const tokens = tokenize(sql);
  let [result, from] = ["", 0];
  for (const [index, { value, text }] of substituteVariables(tokens, variables).entries()) {
    const written = tokens[index]!;
    if (written.kind !== "variable" && written.value === value) continue;
    const quote = text[0]!;
    // The spaces keep a minus sign before a negative number from starting a comment.
    const replacement =
      written.kind === "variable" ? ` ${text} ` : quote + value.replaceAll(quote, quote + quote) + quote;
    result += sql.slice(from, written.at.offset) + replacement;
    from = written.at.offset + written.text.length;
  }
  return result + sql.slice(from);
}

/** The statements to send, each with its line in `sql`. */
function partsOf(statement: Statement, sql: string): { readonly text: string; readonly line: number }[] {
  const tokens = tokenize(sql);
  if ((statement.kind === "createType" || statement.kind === "createConnector") && !statement.ifNotExists) {
    const { offset } = tokens[statement.kind === "createType" ? 2 : 3]!.at;
    return [{ text: `${sql.slice(0, offset)} IF NOT EXISTS ${sql.slice(offset)}`, line: 1 }];
  }
  if (statement.kind !== "insertValues") return [{ text: sql, line: 1 }];
  const groups: { text: string; line: number; first: number }[] = [];
  let [depth, first] = [0, 0];
  for (const [index, { text, at }] of tokens.entries()) {
    if (text === "(" && depth++ === 0) first = index;
    const start = tokens[first]!.at;
    if (text === ")" && --depth === 0)
      groups.push({ text: sql.slice(start.offset, at.offset + 1), line: start.line, first });
  }
  const rows = groups.slice(-statement.rows.length);
  const head = tokens
    .slice(0, rows[0]!.first)
    .map(({ text }) => text)
    .join(" ");
  return rows.map(({ text, line }) => ({ text: `${head} ${text};`, line }));
}
