/**
 * Bundles Vitrine into plain JavaScript, with one entry file per process or thread. The programs consist of CommonJS
 * chunks, because only their compiled code can be cached after it has run (`chunk-loader.ts`). The chunks are
 * stored in one file (`chunk-file.ts`).
 */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type InputOptions, type OutputOptions, type Plugin, rolldown } from "rolldown";
import { chunkFileOf } from "../../server/src/running-build.ts";
import { buildForPages } from "./build-for-pages.ts";
import { buildLibrary } from "./build-library.ts";
import { BUILD_TARGET, COMPACT_OUTPUT, EXTERNAL } from "./bundle-options.ts";
import { formatChunkFile } from "./chunk-file.ts";
import { THREAD_START } from "./chunk-loader.ts";
import { ROOT } from "./root.ts";
import { buildRe2js, RE2JS_FILE, sharedRe2js } from "./shared-re2js.ts";

/** The programs and threads that are started by file name. */
const ENTRIES = {
  vitrine: "apps/cli/src/main.ts",
  broker: "apps/server/src/node/main.ts",
  "gateway-main": "apps/server/src/gateway/gateway-main.ts",
  "connect-main": "apps/server/src/services/connect-main.ts",
  "connector-thread": "packages/connect/src/thread/connector-thread.ts",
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

/** The ES modules, which Node itself loads. */
const MODULES = {
  bin: "apps/vitrine/src/bin.ts",
  "run-program": "apps/vitrine/src/run-program.ts",
};

/** Keeps `new URL("./x", import.meta.url)` working: an entry gets its built name, and a text is inlined. */
const adjacentFiles: Plugin = {
  name: "adjacent files",
  transform: {
    filter: { id: /\.ts$/, code: "import.meta.url" },
    handler(code, id) {
      const withTexts = code.replaceAll(
        /readFileSync\(new URL\("\.\/([^"]+)", import\.meta\.url\), "utf8"\)/g,
        (_match, file: string) => JSON.stringify(readFileSync(join(dirname(id), file), "utf8")),
      );
      return withTexts.replaceAll(/new URL\("\.\/([^"]+)", import\.meta\.url\)/g, (_match, file: string) => {
        const path = join(dirname(id), file);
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
 * default schema compilers, HTTP/2, request logging and a route for each static file. They would be a third of the code
 * that a broker loads.
 */
const NEVER_CALLED = [
  /^(?:light-my-request|duplexify|yaml|node:http2|\.\/logger-pino\.js|@fastify\/(?:ajv|fast-json-stringify)-compiler)$/,
  /^glob$/,
  // Parts of prom-client.
  /^\.\/lib\/(?:summary|pushgateway|defaultMetrics|cluster)$/,
];

const stubUnusedModules: Plugin = {
  name: "stub unused modules",
  resolveId: {
    filter: { id: NEVER_CALLED },
    // Vitrine's own code does use `yaml`, for init files, and the AWS SDK uses `node:http2`.
    handler: (id, importer = "") =>
      /node_modules[\\/](?:@?fastify|prom-client)/.test(importer) ? `\0never-called:${id}` : null,
  },
  load: {
    filter: { id: /^\0never-called:/ },
    handler: (id) => `module.exports = () => { throw new Error("${id.slice(1)} is not part of this build"); };`,
  },
};

const EXPORT_GETTER = /^Object\.defineProperty\(exports, ['"]([\w$]+)['"], \{[^}]*return ([\w$]+);\s*\}\s*\}\);/gm;
const NEVER_ASSIGNED = /^(?:(?:const|(?:async )?function\*?) ([\w$]+)|var ([\w$]+) = class\b)/gm;

const forChunkLoader: Plugin = {
  name: "chunks for the loader",
  renderChunk(code) {
    const constants = new Set([...code.matchAll(NEVER_ASSIGNED)].map((match) => match[1] ?? match[2]));
    // A getter would slow down every call between chunks.
    return code.replaceAll(EXPORT_GETTER, (getter, name: string, local: string) =>
      constants.has(local) ? `exports.${name} = ${local};` : getter,
    );
  },
  transform: {
    filter: { id: /\.ts$/, code: [/await import\(\w/, 'require("re2js")'] },
    handler: (code) =>
      code
        // Cached code cannot use a dynamic import, which a user's plugin needs.
        .replaceAll(/await import\((?=\w)/g, "await importModule(")
        .replaceAll('require("re2js")', `requireChunk("./${RE2JS_FILE}")`),
  },
};

const builtCommand: Plugin = {
  name: "built command",
  resolveId: { filter: { id: /\/cli\/src\/main\.ts$/ }, handler: () => ({ id: "./vitrine.js", external: true }) },
};

/** Resolves with the paths of the bundled source files. */
async function writeBundle(entries: Record<string, string>, options: InputOptions, output: OutputOptions) {
  const bundle = await rolldown({
    input: Object.fromEntries(Object.entries(entries).map(([name, source]) => [name, join(ROOT, source)])),
    platform: "node",
    external: EXTERNAL,
    // A program then loads only those of a package's modules whose exports it uses.
    treeshake: { moduleSideEffects: [{ test: /\.ts$/, sideEffects: false }] },
    ...options,
  });
  const written = await bundle.write({ ...COMPACT_OUTPUT, ...output });
  await bundle.close();
  return written.output.flatMap((file) => (file.type === "chunk" ? file.moduleIds : []));
}

/** The comment above a module of a large library that only one connector loads, or that issues certificates. */
const RARE_LIBRARY = /^\/\/ \S*node_modules\/(?:@aws-sdk|@redis|@peculiar|hyparquet)\//m;

type Shrink = (name: string, code: string) => string;

/** Moves the chunks in `outDir` into the chunk file, and returns the build's id. */
function writeChunkFile(outDir: string, shrink: Shrink): string {
  const names = readdirSync(outDir).filter((name) => name.endsWith(".cjs") || name === THREAD_START);
  const texts = names.toSorted().map((name) => [name, readFileSync(join(outDir, name), "utf8")] as const);
  const rare = texts.filter(([name, text]) => name === RE2JS_FILE || RARE_LIBRARY.test(text)).map(([name]) => name);
  const sources = new Map(texts.map(([name, text]) => [name, shrink(name, text)]));
  const { dependencies } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")) as { dependencies: object };
  const bytes = formatChunkFile(sources, Object.entries(dependencies), new Set(rare));
  const id = createHash("sha256").update(bytes).digest("hex").slice(0, 16);
  writeFileSync(chunkFileOf(outDir, id), bytes);
  // The libraries load that one too.
  for (const name of names) if (name !== RE2JS_FILE) rmSync(join(outDir, name));
  return id;
}

/**
 * Empties `outDir` and writes the built files into it. With a `checkout`, the build reads the console and the manual
 * from that checkout. `shrink` is applied to each chunk. Resolves with the paths of the bundled source files.
 */
export async function build(
  outDir: string,
  checkout: string | null,
  shrink: Shrink = (_name, code) => code,
): Promise<readonly string[]> {
  rmSync(outDir, { recursive: true, force: true });
  const define = { "process.env.VITRINE_CHECKOUT": checkout === null ? "undefined" : JSON.stringify(checkout) };
  const transform = { target: BUILD_TARGET, define };
  const programs = await writeBundle(
    ENTRIES,
    { transform, plugins: [adjacentFiles, stubUnusedModules, forChunkLoader, sharedRe2js] },
    {
      dir: outDir,
      format: "cjs",
      strict: true,
      exports: "named",
      dynamicImportInCjs: false,
      entryFileNames: "[name].cjs",
      chunkFileNames: "[name]-[hash].cjs",
    },
  );
  const threadStart = { "thread-start": "apps/vitrine/src/thread-start.ts" };
  await writeBundle(threadStart, { transform }, { file: join(outDir, THREAD_START), format: "cjs", strict: true });
  const re2js = await buildRe2js(outDir, COMPACT_OUTPUT);
  const id = writeChunkFile(outDir, shrink);
  for (const name of Object.keys(ENTRIES)) {
    const entry = `import { runProgram } from "./run-program.js";\nexport default runProgram("${name}", "${id}").default;\n`;
    writeFileSync(join(outDir, `${name}.js`), entry);
  }
  const modules = await writeBundle(MODULES, { transform, plugins: [builtCommand] }, { dir: outDir });
  // The tests use these two from a checkout's build. The package has the other libraries too.
  const libraries = [...(await buildLibrary(outDir, "index")), ...(await buildLibrary(outDir, "own-connectors"))];
  return [...programs, ...modules, ...libraries, ...(await buildForPages(outDir)), ...re2js];
}
