/**
 * Builds the browser code, one file each: `/client.js`, which clusters serve, and `vitrine/browser` and `vitrine/react`
 * for bundlers.
 */
import { join } from "node:path";
import { rolldown } from "rolldown";
import { ROOT } from "./root.ts";

const ENTRIES = {
  client: "packages/live-client/src/served.ts",
  browser: "packages/live-client/src/browser.ts",
  react: "packages/live-client/src/react.ts",
};

/** Adds the files to `outDir`. */
export async function buildForPages(outDir: string): Promise<void> {
  for (const [name, source] of Object.entries(ENTRIES)) {
    const bundle = await rolldown({ input: join(ROOT, source), platform: "browser", external: ["react"] });
    await bundle.write({ file: join(outDir, `${name}.js`), format: "esm", minify: true });
    await bundle.close();
  }
}
