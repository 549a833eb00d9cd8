/**
 * Finds the scripts of the workspace's tools, to be run with `process.execPath`. The package manager's shims cannot be
 * used: on Windows they are batch files, which Node starts only through a shell.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "./root.ts";

const PACKAGE_DIRS = {
  knip: "node_modules/knip",
  oxfmt: "node_modules/oxfmt",
  oxlint: "node_modules/oxlint",
  playwright: "e2e/node_modules/@playwright/test",
  tsc: "node_modules/typescript",
  vite: "apps/console/node_modules/vite",
  vitest: "node_modules/vitest",
};

type Tool = keyof typeof PACKAGE_DIRS;

export const isTool = (name: string): name is Tool => Object.hasOwn(PACKAGE_DIRS, name);

export function toolScript(tool: Tool): string {
  const dir = join(ROOT, PACKAGE_DIRS[tool]);
  const { bin } = JSON.parse(readFileSync(join(dir, "package.json"), "utf8")) as { bin: Record<Tool, string> };
  return join(dir, bin[tool]);
}
