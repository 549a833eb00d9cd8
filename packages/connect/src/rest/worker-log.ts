import type { LogLevels } from "./log-levels.ts";

interface Output {
  write(line: string): unknown;
}

/**
 * A worker's log, as text. Warnings and errors go to standard error: with an attached cluster, which has no log
 * directory, only that stream reaches the terminal.
 */
export function workerLog(
  levels: LogLevels,
  { stdout, stderr }: { readonly stdout: Output; readonly stderr: Output },
): (level: "debug" | "info" | "warn" | "error", message: string) => void {
  return (level, message) => {
    const name = level.toUpperCase() as Uppercase<typeof level>;
    const output = level === "warn" || level === "error" ? stderr : stdout;
    if (levels.isOn(name)) output.write(`${new Date().toISOString()} ${name} ${message}\n`);
  };
}
