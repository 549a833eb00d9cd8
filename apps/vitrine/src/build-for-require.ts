/** Builds the CommonJS version of a library for pages, because Jest cannot `require` an ES module. */
import { join } from "node:path";
import { rolldown } from "rolldown";
import { BROWSERS } from "./build-for-pages.ts";
import { ROOT } from "./root.ts";

/** Adds `NAME.cjs` to `outDir` as a single file. */
export async function buildForRequire(outDir: string, name: string, source: string): Promise<void> {
  const bundle = await rolldown({
    input: join(ROOT, source),
    platform: "node",
    external: ["react"],
    transform: { target: BROWSERS },
  });
  await bundle.write({ file: join(outDir, `${name}.cjs`), format: "cjs", comments: false });
  await bundle.close();
}
