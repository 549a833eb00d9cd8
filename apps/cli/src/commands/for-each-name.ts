/** Applies one change to several topics or groups. */
import { CommandError } from "@vitrine/app-server/command-error";
import { escapeText } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, print, warn } from "./run-command.ts";

/** A failure does not stop the remaining names. Printing comes last, so a closed pipe does not stop them either. */
export async function forEachName(
  names: readonly string[],
  options: CommonOptions,
  change: (name: string) => Promise<{ readonly status: string; readonly text: string }>,
): Promise<void> {
  const results: object[] = [];
  const lines: string[] = [];
  for (const name of names) {
    try {
      const { status, text } = await change(name);
      results.push({ name, status });
      lines.push(escapeText(text));
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      results.push({ name, status: "failed", error: error.message });
      warn(error.message);
      process.exitCode ??= error.exitCode;
    }
  }
  if (options.json || lines.length > 0) await print(options, results, lines.join("\n"));
}
