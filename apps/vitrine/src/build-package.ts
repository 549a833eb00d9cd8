/**
 * Builds the `dist` directory of the package `vitrine`: programs, library entries, types, console, manual, examples.
 */
import { execFileSync } from "node:child_process";
import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "./build.ts";
import { buildForRequire } from "./build-for-require.ts";
import { buildLibrary, NODE_LIBRARIES } from "./build-library.ts";
import { emitDeclarations } from "./declarations.ts";
import { ROOT } from "./root.ts";
import { stripSemicolons, stripSpaces } from "./strip-spaces.ts";
import { thirdPartyNotices } from "./third-party.ts";
import { toolScript } from "./tool-script.ts";

/** The source of each library that also runs in pages, by the name of its built file. */
const PAGE_LIBRARIES = {
  browser: "packages/live-client/src/browser.ts",
  queues: "packages/live-client/src/queues.ts",
  react: "packages/live-client/src/react.ts",
};

const shrink = (name: string, code: string) => stripSemicolons(name, stripSpaces(name, code));

/** Empties `outDir` first. Reports progress on standard error. */
export async function buildPackage(outDir: string): Promise<void> {
  process.stderr.write("building the programs ...\n");
  const files = [...(await build(outDir, null, shrink))];
  for (const name of ["playwright", "streams"] as const) files.push(...(await buildLibrary(outDir, name)));
  for (const [name, source] of Object.entries(PAGE_LIBRARIES)) await buildForRequire(outDir, name, source);
  for (const name of readdirSync(outDir).filter((file) => /\.c?js$/.test(file)))
    writeFileSync(join(outDir, name), shrink(name, readFileSync(join(outDir, name), "utf8")));
  emitDeclarations(Object.values({ ...NODE_LIBRARIES, ...PAGE_LIBRARIES }), join(outDir, "types"));
  process.stderr.write("building the console ...\n");
  buildConsole(join(outDir, "console"));
  // Only the repository's README shows the animation, which is larger than all of the manual's images together.
  const filter = (source: string) => !source.endsWith("lost-write.gif");
  for (const name of ["docs", "examples"])
    cpSync(join(ROOT, "apps", name), join(outDir, name), { recursive: true, filter });
  writeFileSync(join(outDir, "THIRD-PARTY-NOTICES.txt"), thirdPartyNotices(files));
}

function buildConsole(outDir: string): void {
  const vite = toolScript("vite");
  // Vite allows one build of a project at a time, but several tests build the package, each in its own directory.
  const args = ["build", "--bypass-lock", "--outDir", outDir, "--emptyOutDir", "--logLevel", "error"];
  execFileSync(process.execPath, [vite, ...args], {
    cwd: join(ROOT, "apps/console"),
    // Vite would otherwise bundle React's development build under a test runner's NODE_ENV.
    env: { ...process.env, NODE_ENV: "production" },
    stdio: ["ignore", "pipe", "inherit"],
  });
}
