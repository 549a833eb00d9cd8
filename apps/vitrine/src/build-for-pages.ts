/**
 * Builds the browser code, one file each: `/client.js` and `/stores.js`, which clusters serve, and `vitrine/browser`
 * and `vitrine/react` for bundlers. `vitrine/queues` is for both.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Plugin, rolldown } from "rolldown";
import { parseSync, Visitor } from "rolldown/utils";
import { ROOT } from "./root.ts";

const ENTRIES = {
  client: "packages/live-client/src/served.ts",
  stores: "packages/live-client/src/served-stores.ts",
  browser: "packages/live-client/src/browser.ts",
  queues: "packages/live-client/src/queues.ts",
  react: "packages/live-client/src/react.ts",
};
/** The oldest documented browsers. `tsconfig.pages.json` restricts the APIs to theirs. */
export const BROWSERS = ["chrome120", "edge120", "firefox124", "safari17.4"];
const ALSO_FOR_NODE = new Set(["browser", "queues"]);
const LINE_CHARS_MIN = 800;

/** Lets the minifier remove the code for Jest and Vitest from the files that never make requests in Node. */
const withoutNode: Plugin = {
  name: "without-node",
  load: { filter: { id: /live-client.src.node-module\.ts$/ }, handler: () => "export const nodeModule = null;" },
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
      transform: { target: BROWSERS },
      plugins: ALSO_FOR_NODE.has(name) ? [] : [withoutNode],
    });
    const file = join(outDir, `${name}.js`);
    const { output } = await bundle.write({ file, format: "esm", minify: true, comments: { annotation: false } });
    if (ALSO_FOR_NODE.has(name)) await writeFile(file, withLineBreaks(file, output[0].code));
    files.push(...output[0].moduleIds);
    await bundle.close();
  }
  return files;
}

/** Node prints the source line of an uncaught error. A break after a block's opening brace is always safe. */
function withLineBreaks(file: string, code: string): string {
  const starts = [0];
  new Visitor({
    BlockStatement({ start }) {
      if (start - starts.at(-1)! >= LINE_CHARS_MIN) starts.push(start + 1);
    },
  }).visit(parseSync(file, code).program);
  return starts.map((start, at) => code.slice(start, starts[at + 1])).join("\n");
}
