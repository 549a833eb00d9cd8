/**
 * Builds the libraries that run only in Node. They share only `re2js` with the programs, so importing one cannot load
 * broker code, and the lazy `require` of the registry formats in `vitrine/streams` does not slow down their start.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { rolldown } from "rolldown";
import { BUILD_TARGET, COMPACT_OUTPUT, EXTERNAL } from "./bundle-options.ts";
import { ROOT } from "./root.ts";
import { sharedRe2js } from "./shared-re2js.ts";

/** The source of each library, by the name of its entry files. The root `package.json` exports them. */
export const NODE_LIBRARIES = {
  index: "apps/vitrine/src/index.ts",
  playwright: "apps/vitrine/src/playwright.ts",
  "own-connectors": "packages/connect/src/own-connectors.ts",
  streams: "packages/streams/src/index.ts",
};

const VERSION_CHECK = "node-version.cjs";

async function writeCommonJs(source: string, file: string) {
  await using bundle = await rolldown({
    input: join(ROOT, source),
    platform: "node",
    external: [...EXTERNAL, "@playwright/test"],
    plugins: [sharedRe2js],
    transform: { target: BUILD_TARGET },
  });
  const { output } = await bundle.write({ ...COMPACT_OUTPUT, codeSplitting: false, file, format: "cjs", strict: true });
  return output[0];
}

/**
 * Adds a library to `outDir`, with the entries `NAME.js` and `NAME.cjs`. The one copy of its code is CommonJS, because
 * Jest cannot `require` an ES module. Resolves with the paths of the bundled source files.
 */
export async function buildLibrary(outDir: string, name: keyof typeof NODE_LIBRARIES): Promise<readonly string[]> {
  const library = `${name}-library.cjs`;
  const { exports, moduleIds } = await writeCommonJs(NODE_LIBRARIES[name], join(outDir, library));
  await writeCommonJs("apps/vitrine/src/node-version.ts", join(outDir, VERSION_CHECK));
  const names = exports.join(", ");
  // This small file in between checks the version before Node parses the library. Node also scans an imported CommonJS
  // file for its exports, and so skips the library.
  writeFileSync(
    join(outDir, `${name}.cjs`),
    `require("./${VERSION_CHECK}").requireSupportedNode();\n` +
      `const { ${names} } = require("./${library}");\nmodule.exports = { ${names} };\n`,
  );
  writeFileSync(join(outDir, `${name}.js`), `export { ${names} } from "./${name}.cjs";\n`);
  return moduleIds;
}
