/** `vitrine sql`: runs the given statements, or opens a prompt if there are none and the input is a terminal. */
import type { ClusterApi } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { type CommonOptions, interruption } from "../run-command.ts";
import { runRepl } from "./repl.ts";
import { reportError, ScriptError } from "./script-error.ts";
import { readScriptFile, readStandardInput, type ScriptSource } from "./script-source.ts";
import { SqlSession } from "./sql-session.ts";

interface SqlOptions extends CommonOptions {
  readonly file?: readonly string[];
  readonly define?: readonly string[];
  readonly duckdb?: boolean;
  readonly from?: "earliest" | "latest";
}

export async function sql(api: ClusterApi, statements: string | undefined, options: SqlOptions): Promise<void> {
  const variables = new Map(options.define?.map(parseDefinition));
  if (options.duckdb) {
    if (statements === undefined && options.file === undefined && process.stdin.isTTY)
      throw new CommandError("--duckdb needs a query; pass it as an argument or with --file.");
    const text = (await readSources(statements, options.file)).map((source) => source.text).join("\n");
    const { runInDuckDb } = await import("./duckdb.ts");
    return runInDuckDb(api, text, { variables, isJson: options.json ?? false }, interruption());
  }
  const session = new SqlSession(api, {
    isJson: options.json ?? false,
    properties: new Map(options.from === undefined ? [] : [["auto.offset.reset", options.from]]),
    variables,
  });
  if (statements === undefined && options.file === undefined && process.stdin.isTTY)
    return runRepl(api, session, interruption());
  // All files are read first, so that a wrong path does not leave the work half done.
  const sources = await readSources(statements, options.file);
  const signal = interruption();
  try {
    await session.run(sources, signal);
  } catch (error) {
    if (!(error instanceof ScriptError)) throw error;
    reportError(error);
    process.exitCode = error.exitCode;
  }
}

async function readSources(statements: string | undefined, files?: readonly string[]): Promise<ScriptSource[]> {
  if (statements !== undefined && files !== undefined)
    throw new CommandError("Pass the statements as an argument or with --file, not both.");
  if (statements !== undefined && /^\S+\.k?sql$/i.test(statements))
    throw new CommandError(`${statements} is not a statement; to run a file, use --file ${statements}.`);
  if (statements !== undefined && statements !== "-") return [{ name: null, text: statements }];
  const sources: ScriptSource[] = [];
  for (const path of files ?? ["-"]) sources.push(await (path === "-" ? readStandardInput() : readScriptFile(path)));
  return sources;
}

function parseDefinition(text: string): [string, string] {
  const [, name, value] = /^(\w[\w@]*)=(.*)$/s.exec(text) ?? [];
  if (name === undefined || value === undefined)
    throw new CommandError(`--define must be NAME=VALUE with a name of letters, digits and underscores, not ${text}.`);
  return [name, value];
}
