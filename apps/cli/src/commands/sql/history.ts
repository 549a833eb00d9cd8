/** The prompt's history file, with one line for each input. The prompt works without it, so errors are ignored. */
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { tokenize } from "@vitrine/sql/language";
import { printable } from "./text-width.ts";

export const HISTORY_ENTRIES_MAX = 1_000;
/** Connector settings and variables can hold credentials. */
const SECRET = /password|secret|token|credential|jaas|(?:api|access|private)[._-]?key|:\/\/[^\s/]*:[^\s/]*@/i;

/** Empty if the history is not stored. */
const historyPath = () => process.env.VITRINE_SQL_HISTORY ?? join(homedir(), ".vitrine_sql_history");

/** The latest entry first. */
export function loadHistory(): string[] {
  try {
    const all = readFileSync(historyPath(), "utf8").split("\n");
    const entries = all.filter((entry) => entry !== "" && printable(entry) === entry).slice(-HISTORY_ENTRIES_MAX);
    if (all.length > 2 * HISTORY_ENTRIES_MAX) writeFileSync(historyPath(), `${entries.join("\n")}\n`);
    return entries.toReversed();
  } catch {
    return [];
  }
}

export function storeInHistory(entry: string): void {
  if (SECRET.test(entry)) return;
  try {
    appendFileSync(historyPath(), `${entry}\n`, { mode: 0o600 });
  } catch {
    // The home directory may be missing or read-only.
  }
}

/** The input as one line without comments. Null if that would change a string or leave nothing. */
export function historyEntryOf(input: string): string | null {
  let entry = "";
  let end = 0;
  for (const { text, at } of tokenize(input)) {
    entry += (entry !== "" && at.offset > end ? " " : "") + text;
    end = at.offset + text.length;
  }
  return entry !== "" && printable(entry) === entry ? entry : null;
}
