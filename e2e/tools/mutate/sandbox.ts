/** Mutants run in a copy of the checkout, so the author can keep editing and an interrupted run changes no source. */
import { cpSync, existsSync, globSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { ROOT } from "../run-command.ts";
import { checkoutFiles } from "./selection.ts";

/** Node's compile cache is keyed by path, so a run takes the first free number instead of a random name. */
function claimDirectory(): string {
  for (let index = 0; ; index++) {
    const dir = join(ROOT, ".cache/mutate", String(index));
    try {
      mkdirSync(dirname(dir), { recursive: true });
      mkdirSync(dir);
      return dir;
    } catch (error) {
      if (!existsSync(dir)) throw error;
    }
  }
}

/** The copy is removed when the process exits. */
export function createSandbox(): string {
  const dir = claimDirectory();
  process.on("exit", () => rmSync(dir, { recursive: true, force: true, maxRetries: 5 }));
  for (const path of checkoutFiles()) cpSync(join(ROOT, path), join(dir, path), { verbatimSymlinks: true });
  // pnpm's links are relative, so the copied ones lead to the copied packages and to the shared dependencies.
  const filter = (path: string) => !basename(path).startsWith(".");
  for (const path of globSync(["node_modules", "{e2e,apps/*,packages/*}/node_modules"], { cwd: ROOT }))
    cpSync(join(ROOT, path), join(dir, path), { recursive: true, verbatimSymlinks: true, filter });
  symlinkSync(join(ROOT, "node_modules/.pnpm"), join(dir, "node_modules/.pnpm"), "junction");
  return dir;
}
