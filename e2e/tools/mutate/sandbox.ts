/** Mutants run in a copy of the checkout, so the author can keep editing and an interrupted run changes no source. */
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { ROOT } from "../run-command.ts";
import { checkoutFiles } from "./selection.ts";

function isInUse(dir: string): boolean {
  try {
    return process.kill(Number(readFileSync(`${dir}.pid`, "utf8")), 0);
  } catch {
    return false;
  }
}

/** The copy is removed when the process exits. */
export function createSandbox(): string {
  // Node's compile cache is keyed by path, so runs reuse the first free name.
  const dirOf = (index: number) => join(ROOT, ".cache/mutate", String(index));
  let index = 0;
  while (isInUse(dirOf(index))) index += 1;
  const dir = dirOf(index);
  const remove = () => rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
  remove();
  mkdirSync(dir, { recursive: true });
  writeFileSync(`${dir}.pid`, String(process.pid));
  process.on("exit", remove);

  for (const path of checkoutFiles()) cpSync(join(ROOT, path), join(dir, path), { verbatimSymlinks: true });
  // pnpm's links are relative, so the copied ones lead to the copied packages and to the shared dependencies.
  const filter = (path: string) => !basename(path).startsWith(".");
  for (const path of globSync(["node_modules", "{e2e,apps/*,packages/*}/node_modules"], { cwd: ROOT }))
    cpSync(join(ROOT, path), join(dir, path), { recursive: true, verbatimSymlinks: true, filter });
  symlinkSync(join(ROOT, "node_modules/.pnpm"), join(dir, "node_modules/.pnpm"), "junction");
  return dir;
}
