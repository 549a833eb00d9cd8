/** A failed statement, shown with its source line and a caret. */
import type { Position } from "@vitrine/sql/language";
import { CommandError } from "@vitrine/app-server/command-error";
import { escapeText } from "@vitrine/app-server/terminal-text";
import { warn } from "../run-command.ts";
import { LINE_BREAK, type ScriptSource } from "./script-source.ts";
import { widthOf } from "./text-width.ts";

/** A long line is shortened to this many characters before the caret, and in total. */
const BEFORE_CHARS_MAX = 50;
const SHOWN_CHARS_MAX = 70;

export class ScriptError extends CommandError {
  readonly excerpt: string;

  constructor(reason: string, { name, text }: ScriptSource, at: Omit<Position, "offset">, exitCode?: number) {
    super(`${name === null ? "line " : `${name}:`}${at.line}:${at.column}: ${reason}`, exitCode);
    const line = text.split(LINE_BREAK, at.line).at(-1)!;
    const index = at.column - 1;
    const start = line.length <= SHOWN_CHARS_MAX ? 0 : Math.max(0, index - BEFORE_CHARS_MAX);
    const end = start + SHOWN_CHARS_MAX;
    const before = (start > 0 ? "..." : "") + shown(line.slice(start, index));
    const after = shown(line.slice(index, end)) + (end < line.length ? "..." : "");
    const gutter = " ".repeat(String(at.line).length);
    this.excerpt = `  ${at.line} | ${before}${after}\n  ${gutter} | ${" ".repeat(widthOf(before))}^\n`;
  }
}

const shown = (text: string) => escapeText(text.toWellFormed()).replaceAll("\t", "  ");

export function reportError(error: CommandError): void {
  warn(error.message);
  if (error instanceof ScriptError) process.stderr.write(error.excerpt);
}
