/**
 * Builds `vitrine/streams`. It shares no file with the programs, so importing it cannot load broker code, and its lazy
 * `require` of the registry formats does not slow down their start.
 */
import { join } from "node:path";
import { rolldown } from "rolldown";
import { COMPACT_OUTPUT, EXTERNAL } from "./build.ts";
import { ROOT } from "./root.ts";

export const STREAMS_ENTRY = "packages/streams/src/index.ts";

/** Adds `streams.js` and `streams.cjs` to `outDir`. Resolves with the paths of the bundled source files. */
export async function buildStreams(outDir: string): Promise<readonly string[]> {
  const bundle = await rolldown({ input: join(ROOT, STREAMS_ENTRY), platform: "node", external: EXTERNAL });
  const options = { ...COMPACT_OUTPUT, codeSplitting: false } as const;
  const { output } = await bundle.write({ ...options, file: join(outDir, "streams.js"), format: "esm" });
  await bundle.write({ ...options, file: join(outDir, "streams.cjs"), format: "cjs" });
  await bundle.close();
  return output[0].moduleIds;
}
