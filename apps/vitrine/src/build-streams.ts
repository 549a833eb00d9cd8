/**
 * Builds `vitrine/streams`. It shares only `re2js` with the programs, so importing it cannot load broker code, and its
 * lazy `require` of the registry formats does not slow down their start.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { rolldown } from "rolldown";
import { COMPACT_OUTPUT, EXTERNAL } from "./build.ts";
import { BUILD_TARGET } from "./build-target.ts";
import { ROOT } from "./root.ts";
import { buildRe2js, sharedRe2js } from "./shared-re2js.ts";

export const STREAMS_ENTRY = "packages/streams/src/index.ts";

const LIBRARY = "streams-library.cjs";

/**
 * Adds the library to `outDir`, with the entries `streams.js` and `streams.cjs`. The one copy is CommonJS, because Jest
 * and Node before 22.12 cannot `require` an ES module. Resolves with the paths of the bundled source files.
 */
export async function buildStreams(outDir: string): Promise<readonly string[]> {
  const bundle = await rolldown({
    input: join(ROOT, STREAMS_ENTRY),
    platform: "node",
    external: EXTERNAL,
    plugins: [sharedRe2js],
    transform: { target: BUILD_TARGET },
  });
  const file = join(outDir, LIBRARY);
  const { output } = await bundle.write({ ...COMPACT_OUTPUT, codeSplitting: false, file, format: "cjs", strict: true });
  await bundle.close();
  const names = output[0].exports.join(", ");
  // Node scans an imported CommonJS file for its exports. With this small file in between, it skips the library.
  writeFileSync(
    join(outDir, "streams.cjs"),
    `const { ${names} } = require("./${LIBRARY}");\nmodule.exports = { ${names} };\n`,
  );
  writeFileSync(join(outDir, "streams.js"), `export { ${names} } from "./streams.cjs";\n`);
  return [...output[0].moduleIds, ...(await buildRe2js(outDir, COMPACT_OUTPUT))];
}
