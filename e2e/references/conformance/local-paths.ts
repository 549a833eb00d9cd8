import { homedir, tmpdir } from "node:os";
import { resolve } from "node:path";
import { ROOT } from "../../tools/run-command.ts";
import { USER_CACHE } from "../../tools/runner/user-cache.ts";

/** Replaces this machine's directories in the runner's output, because committed results quote it. */
export function withoutLocalPaths(output: string, workDir: string): string {
  const directories = { KAFKA_PATH: workDir, CACHE: USER_CACHE, REPOSITORY: ROOT, TMPDIR: tmpdir(), HOME: homedir() };
  // Longest first, because one directory may contain another.
  return Object.entries(directories)
    .toSorted(([, a], [, b]) => b.length - a.length)
    .reduce((text, [name, directory]) => text.replaceAll(`${resolve(directory)}/`, () => `$${name}/`), output);
}
