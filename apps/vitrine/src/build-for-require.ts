/**
 * Builds the CommonJS version of a library entry. Jest and other CommonJS programs cannot load ES modules before Node
 * 24.9.
 */
import { join } from "node:path";
import { rolldown } from "rolldown";
import { BUILD_TARGET } from "./build-target.ts";
import { ROOT } from "./root.ts";
import { sharedRe2js } from "./shared-re2js.ts";

/** Adds `NAME.cjs` to `outDir` as a single file. */
export async function buildForRequire(outDir: string, name: string, source: string): Promise<void> {
  const bundle = await rolldown({
    input: join(ROOT, source),
    platform: "node",
    external: ["react", "@playwright/test"],
    plugins: [sharedRe2js],
    transform: { target: BUILD_TARGET },
  });
  await bundle.write({ file: join(outDir, `${name}.cjs`), format: "cjs", comments: false });
  await bundle.close();
}
