/**
 * Bundles Vitrine into plain JavaScript, with one entry file per process or thread. The bundle loads much faster than
 * the two thousand source modules.
 */
import { readFileSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { type Plugin, rolldown } from "rolldown";
import { buildForPages } from "./build-for-pages.ts";
import { BUILD_TARGET } from "./build-target.ts";
import { ROOT } from "./root.ts";
import { buildRe2js, sharedRe2js } from "./shared-re2js.ts";

/** The programs and threads that are started by file name. */
const ENTRIES = {
  vitrine: "apps/cli/src/main.ts",
  bin: "apps/vitrine/src/bin.ts",
  index: "apps/vitrine/src/index.ts",
  playwright: "apps/vitrine/src/playwright.ts",
  broker: "apps/server/src/node/main.ts",
  "gateway-main": "apps/server/src/gateway/gateway-main.ts",
  "connect-main": "apps/server/src/services/connect-main.ts",
  "connector-thread": "packages/connect/src/thread/connector-thread.ts",
  "own-connectors": "packages/connect/src/own-connectors.ts",
  connectors: "packages/connectors/src/index.ts",
  "registry-converters": "packages/connectors/src/registry-converters/index.ts",
  "schema-registry-main": "apps/server/src/services/schema-registry-main.ts",
  "sql-main": "apps/server/src/services/sql-main.ts",
  "snapshot-main": "apps/server/src/backup/snapshot-main.ts",
  "check-thread": "apps/server/src/node/batch-checks/check-thread.ts",
  "schema-thread": "packages/schema-registry/src/budget/schema-thread.ts",
  "storage-thread": "packages/storage/src/sqlite/storage-thread.ts",
  "commit-thread": "packages/storage/src/sqlite/staging/commit-thread.ts",
  "reader-thread": "packages/storage/src/sqlite/reading/reader-thread.ts",
  "cleaner-thread": "packages/storage/src/sqlite/reading/cleaner-thread.ts",
  "checkpoint-thread": "packages/storage/src/sqlite/files/checkpoint-thread.ts",
};

/**
 * Native modules are installed from the registry for the user's platform. The last two are optional dependencies of
 * `ws`.
 */
export const EXTERNAL = [
  /^node:(?!http2$)/, // See NEVER_CALLED.
  "better-sqlite3",
  "snappy",
  "lz4-napi",
  "@node-rs/crc32",
  "@node-rs/xxhash",
  "bufferutil",
  "utf-8-validate",
];

/**
 * V8 keeps each file's text in memory, so local variables get short names. Line breaks and the names of functions and
 * classes stay for readable stack traces. A single character beyond Latin-1 would double a file's memory.
 */
export const COMPACT_OUTPUT = {
  comments: false,
  minify: {
    compress: false,
    mangle: { toplevel: false, keepNames: true },
    codegen: { removeWhitespace: false, asciiOnly: true },
  },
} as const;

/** Keeps `new URL("./x", import.meta.url)` working: an entry gets its built name, and any other file is copied. */
const adjacentFiles: Plugin = {
  name: "adjacent files",
  transform: {
    filter: { id: /\.ts$/, code: "import.meta.url" },
    handler(code, id) {
      return code.replaceAll(/new URL\("\.\/([^"]+)", import\.meta\.url\)/g, (match, file: string) => {
        const path = join(dirname(id), file);
        if (!file.endsWith(".ts")) {
          this.emitFile({ type: "asset", fileName: basename(file), source: readFileSync(path) });
          return match;
        }
        const entry = Object.entries(ENTRIES).find(([, source]) => join(ROOT, source) === path)?.[0];
        if (entry === undefined)
          this.error(`${path} is started from ${id} but is not a build entry; add it to ENTRIES in build.ts`);
        return `new URL("./${entry}.js", import.meta.url)`;
      });
    },
  },
};

/**
 * Fastify and its plugins import these for features that Vitrine does not use: request injection, YAML output, the
 * default schema compilers, HTTP/2 and request logging. They would be a third of the code that a broker loads.
 */
const NEVER_CALLED =
  /^(?:light-my-request|yaml|node:http2|\.\/logger-pino\.js|@fastify\/(?:ajv|fast-json-stringify)-compiler)$/;

const stubUnusedModules: Plugin = {
  name: "stub unused modules",
  resolveId: {
    filter: { id: NEVER_CALLED },
    // Vitrine's own code does use `yaml`, for init files, and the AWS SDK uses `node:http2`.
    handler: (id, importer = "") => (/node_modules[\\/]@?fastify/.test(importer) ? `\0never-called:${id}` : null),
  },
  load: {
    filter: { id: /^\0never-called:/ },
    handler: (id) => `module.exports = () => { throw new Error("${id.slice(1)} is not part of this build"); };`,
  },
};

/**
 * `import ... from "node:http"` runs every getter of that module, and those for `WebSocket` and `fetch` load all of
 * undici, which start-up does not need. `require` does not run them.
 */
const builtinsByRequire: Plugin = {
  name: "built-in modules by require",
  renderChunk(code) {
    const lines: string[] = [];
    const rest = code.replaceAll(
      /^import (.+) from "(node:(?!module")[\w/]+)";$/gm,
      (_match, names: string, id: string) => {
        for (const part of names.match(/\{[^}]*\}|[^,{}]+/g)?.map((text) => text.trim()) ?? [])
          if (part !== "")
            lines.push(`const ${part.replace("* as ", "").replaceAll(" as ", ": ")} = requireBuiltin("${id}");`);
        return "";
      },
    );
    if (lines.length === 0) return null;
    const loader = `import { createRequire as createBuiltinRequire } from "node:module";`;
    return `${loader}\nconst requireBuiltin = createBuiltinRequire(import.meta.url);\n${lines.join("\n")}\n${rest}`;
  },
};

/**
 * Empties `outDir` and writes the built files into it. With a `checkout`, the build reads the console and the manual
 * from that checkout. Resolves with the paths of the bundled source files.
 */
export async function build(outDir: string, checkout: string | null): Promise<readonly string[]> {
  const bundle = await rolldown({
    input: Object.fromEntries(Object.entries(ENTRIES).map(([name, source]) => [name, join(ROOT, source)])),
    platform: "node",
    external: [...EXTERNAL, "@playwright/test"],
    plugins: [adjacentFiles, stubUnusedModules, builtinsByRequire, sharedRe2js],
    transform: {
      target: BUILD_TARGET,
      define: { "process.env.VITRINE_CHECKOUT": checkout === null ? "undefined" : JSON.stringify(checkout) },
    },
  });
  rmSync(outDir, { recursive: true, force: true });
  const { output } = await bundle.write({
    dir: outDir,
    format: "esm",
    entryFileNames: "[name].js",
    chunkFileNames: "[name]-[hash].js",
    ...COMPACT_OUTPUT,
  });
  await bundle.close();
  const otherFiles = [...(await buildForPages(outDir)), ...(await buildRe2js(outDir, COMPACT_OUTPUT))];
  return [...output.flatMap((file) => (file.type === "chunk" ? file.moduleIds : [])), ...otherFiles];
}
