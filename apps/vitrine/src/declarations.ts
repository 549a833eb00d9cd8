/**
 * Emits the type declarations of the library entries, for `import` and for `require`, with only the files that they
 * reference.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { ROOT } from "./root.ts";
import { toolScript } from "./tool-script.ts";

/** `pnpm check` checks the types; doing so again would slow down every installation from git. */
const FLAGS =
  "--ignoreConfig --declaration --emitDeclarationOnly --target esnext --module nodenext --types node " +
  "--strict --exactOptionalPropertyTypes --noUncheckedIndexedAccess --skipLibCheck " +
  "--rewriteRelativeImportExtensions --noCheck";
const IMPORTED = /(["'])(\.{1,2}\/[^"']+)\.ts\1/g;

/** `sources` are paths relative to the checkout. Each is written to `outDir/PATH.d.ts` and `outDir/PATH.d.cts`. */
export function emitDeclarations(sources: readonly string[], outDir: string): void {
  const emitted = `${outDir}-all`;
  const args = [...FLAGS.split(" "), "--rootDir", ROOT, "--outDir", emitted, ...sources];
  execFileSync(process.execPath, [toolScript("tsc"), ...args], { cwd: ROOT, stdio: "inherit" });
  const taken = new Set<string>();
  const take = (source: string) => {
    if (taken.has(source)) return;
    taken.add(source);
    const path = source.replace(/\.ts$/, ".d.ts");
    const text = readFileSync(join(emitted, path), "utf8");
    if (text.includes('"@vitrine/')) throw new Error(`${path} imports a package that is not published`);
    for (const [, , file] of text.matchAll(IMPORTED)) take(join(dirname(source), `${file}.ts`));
    mkdirSync(dirname(join(outDir, path)), { recursive: true });
    for (const [ending, imported] of [
      [".d.ts", ".js"],
      [".d.cts", ".cjs"],
    ] as const)
      writeFileSync(join(outDir, source.replace(/\.ts$/, ending)), text.replaceAll(IMPORTED, `$1$2${imported}$1`));
  };
  for (const source of sources) take(source);
  rmSync(emitted, { recursive: true });
}
