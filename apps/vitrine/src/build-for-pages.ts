/**
 * Builds the browser code, one file each: `/client.js` and `/stores.js`, which clusters serve, and `vitrine/browser`
 * and `vitrine/react` for bundlers. `vitrine/queues` is for both.
 */
import { join } from "node:path";
import { rolldown } from "rolldown";
import { BUILD_TARGET } from "./build-target.ts";
import { ROOT } from "./root.ts";

const ENTRIES = {
  client: "packages/live-client/src/served.ts",
  stores: "packages/live-client/src/served-stores.ts",
  browser: "packages/live-client/src/browser.ts",
  queues: "packages/live-client/src/queues.ts",
  react: "packages/live-client/src/react.ts",
};

/** Adds the files to `outDir`. Resolves with the paths of the bundled source files. */
export async function buildForPages(outDir: string): Promise<readonly string[]> {
  const files: string[] = [];
  for (const [name, source] of Object.entries(ENTRIES)) {
    const bundle = await rolldown({
      input: join(ROOT, source),
      platform: "browser",
      external: ["react"],
      optimization: { inlineConst: { mode: "all" } },
      transform: { target: BUILD_TARGET },
    });
    const file = join(outDir, `${name}.js`);
    const { output } = await bundle.write({ file, format: "esm", minify: true, comments: { annotation: false } });
    files.push(...output[0].moduleIds);
    await bundle.close();
  }
  return files;
}
