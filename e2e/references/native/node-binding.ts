/**
 * Compiles librdkafka's Node binding from the sources in the npm package @confluentinc/kafka-javascript, against the
 * conformance runner's librdkafka. The package's install script, which would download a binary, is not run. The binding
 * is built once into the user cache.
 */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative } from "node:path";
import { buildRunner, runnerDirectory } from "../conformance/runner.ts";
import { runCommand } from "../../tools/run-command.ts";

const PACKAGE = "@confluentinc/kafka-javascript";
const BUILD_TIMEOUT_MS = 5 * 60_000;

export type NodeBinding =
  | {
      readonly ok: true;
      readonly version: string;
      /** Points the package to the compiled binding. */ readonly env: Record<string, string>;
    }
  | { readonly ok: false; readonly reason: string };

/** Set by `pnpm test full` and `long` to allow compiling, which takes minutes on a slow machine. */
export const MAY_COMPILE = "VITRINE_COMPILE_CLIENTS";

/** Returns the cached binding, or builds it if compiling is allowed. */
export async function nodeBinding(): Promise<NodeBinding> {
  const require = createRequire(import.meta.url);
  const packageDir = realpathSync(dirname(require.resolve(`${PACKAGE}/package.json`)));
  const { version } = JSON.parse(readFileSync(join(packageDir, "package.json"), "utf8")) as { version: string };
  const { platform, arch } = process;
  const { node } = process.versions;
  // Inside the cache entry of the libraries that it links to, so that the two are deleted together.
  const compiled = join(runnerDirectory(), `kafka-javascript-${version}`);
  // The subdirectory that the `bindings` package searches.
  const directory = join(compiled, node, platform, arch);
  const file = join(directory, "confluent-kafka-javascript.node");
  const env = { NODE_BINDINGS_COMPILED_DIR: relative(packageDir, compiled) };
  if (existsSync(file)) return { ok: true, version, env };
  if (process.env[MAY_COMPILE] === undefined)
    return { ok: false, reason: "it has to be compiled first, which `pnpm test full` does" };
  const librdkafka = await buildRunner((line) => console.log(line));
  if (!librdkafka.ok) return librdkafka;
  mkdirSync(directory, { recursive: true });
  const headers = await nodeHeaders(node, platform, arch, compiled);
  if (headers === null) return { ok: false, reason: `the headers of Node ${node} are not available` };
  const work = mkdtempSync(join(compiled, "build-"));
  try {
    const nan = dirname(createRequire(join(packageDir, "package.json")).resolve("nan"));
    const include = [
      headers,
      nan,
      packageDir,
      join(packageDir, "deps/librdkafka/src"),
      join(packageDir, "deps/librdkafka/src-cpp"),
    ];
    const flags = `-std=c++20 -O0 -fPIC -w -DNODE_GYP_MODULE_NAME=confluent_kafka_javascript -DBUILDING_NODE_EXTENSION ${include.map((dir) => `-I'${dir}'`).join(" ")}`;
    const libraries = ["librdkafka++.so.1", "librdkafka.so.1"].map((name) => `'${join(librdkafka.runner.dir, name)}'`);
    const built = join(work, "binding.node");
    // One translation unit: parsing Node's headers takes much longer than compiling a source file.
    // common.cc specializes templates, so it must precede the files that use them.
    const sources = [
      ...new Set(["common.cc", ...readdirSync(join(packageDir, "src")).filter((name) => name.endsWith(".cc"))]),
    ];
    const unit = join(work, "binding.cc");
    writeFileSync(unit, sources.map((name) => `#include "src/${name}"\n`).join(""));
    const script = `g++ ${flags} -shared -o '${built}' '${unit}' ${libraries.join(" ")} -Wl,-rpath,'${librdkafka.runner.dir}'`;
    const run = await runCommand("sh", ["-c", script], { timeoutMs: BUILD_TIMEOUT_MS });
    if (run.exitCode !== 0)
      return { ok: false, reason: `it did not build: ${run.output.trimEnd().split("\n").slice(-3).join(" / ")}` };
    renameSync(built, file);
    return { ok: true, version, env };
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Finds the headers beside this Node or in its npm package. Returns null if neither is available. */
async function nodeHeaders(node: string, platform: string, arch: string, cache: string): Promise<string | null> {
  const name = `node-${platform}-${arch}`;
  const bin = dirname(realpathSync(process.execPath));
  const fetched = join(cache, `node-${node}-include`);
  const candidates = [join(bin, "../include/node"), join(bin, "../../node_modules", name, "include/node"), fetched];
  const found = () => candidates.find((dir) => existsSync(join(dir, "node.h"))) ?? null;
  if (found() !== null) return found();
  const work = mkdtempSync(join(cache, "headers-"));
  try {
    const run = await runCommand("npm", ["pack", "--silent", "--pack-destination", work, `${name}@${node}`], {
      timeoutMs: 2 * 60_000,
    });
    if (run.exitCode !== 0) return null;
    const archive = join(work, readdirSync(work)[0]!);
    const unpacked = await runCommand("tar", ["-xzf", archive, "-C", work, "package/include/node"]);
    if (unpacked.exitCode !== 0) return null;
    try {
      renameSync(join(work, "package/include/node"), fetched);
    } catch (error) {
      // Another test run may have filled the shared cache meanwhile.
      if (found() === null) throw error;
    }
    return found();
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
