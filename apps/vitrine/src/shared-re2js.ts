/**
 * All bundles share one CommonJS copy of `re2js`. Brokers and connectors load it on first use with `require`, which the
 * bundler does not follow, and its npm package has three copies.
 */
import { createRequire } from "node:module";
import { join } from "node:path";
import { type OutputOptions, type Plugin, rolldown } from "rolldown";
import { ROOT } from "./root.ts";

export const RE2JS_FILE = "re2js.cjs";

export const sharedRe2js: Plugin = {
  name: "shared re2js",
  resolveId: { filter: { id: /^re2js$/ }, handler: (id) => ({ id, external: true }) },
  outputOptions: (options) => ({ ...options, paths: { re2js: `./${RE2JS_FILE}` } }),
  transform: {
    filter: { id: /\.ts$/, code: 'require("re2js")' },
    handler: (code) => code.replaceAll('require("re2js")', `require("./${RE2JS_FILE}")`),
  },
};

/** Adds the copy to `outDir`. Resolves with the paths of the bundled source files. */
export async function buildRe2js(outDir: string, options: OutputOptions): Promise<readonly string[]> {
  const commonJs = createRequire(join(ROOT, "apps/server/package.json")).resolve("re2js");
  const bundle = await rolldown({ input: commonJs.replace(/\.cjs$/, ".js"), platform: "node" });
  const { output } = await bundle.write({ ...options, file: join(outDir, RE2JS_FILE), format: "cjs", strict: true });
  await bundle.close();
  return output[0].moduleIds;
}
