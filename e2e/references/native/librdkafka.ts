/**
 * Builds librdkafka as a static library from the sources in the npm package node-rdkafka, whose install script is not
 * run, and links C programs with it. Both are built once, into the user cache.
 */
import { cpSync, existsSync, mkdirSync, mkdtempDisposableSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { availableParallelism } from "node:os";
import { dirname, join } from "node:path";
import { runCommand } from "../../tools/run-command.ts";
import { cachePath } from "../../tools/runner/user-cache.ts";

export type NativeTool =
  | { readonly ok: true; readonly path: string; /** librdkafka's version. */ readonly version: string }
  | { readonly ok: false; readonly reason: string };

export interface Program {
  /** The executable's file name in the cache. */
  readonly name: string;
  readonly source: string;
  /** Uses a second build of the library, which needs OpenSSL's headers. */
  readonly withTls: boolean;
}

const PACKAGE_FILE = createRequire(import.meta.url).resolve("node-rdkafka/package.json");
export const LIBRDKAFKA_SOURCES = join(dirname(PACKAGE_FILE), "deps", "librdkafka");

const BUILD_TOOLS = ["cc", "c++", "make", "bash", "ar", "ld"];
const BUILD_TIMEOUT_MS = 10 * 60_000;
/** Load generators do not need these, so the build needs no headers beyond libc and zlib. */
const DISABLED_FEATURES = ["gssapi", "curl", "zstd", "lz4-ext", "syslog"].map((feature) => `--disable-${feature}`);
const LIBRARY_FILE = "librdkafka.a";
/** The linker flags for the libraries that `configure` found. */
const LINKER_FLAGS_FILE = "linker-flags";

/** Returns the executable, or the reason why it cannot be built. The first build takes about a minute. */
export async function linkWithLibrdkafka(program: Program, log: (line: string) => void): Promise<NativeTool> {
  const { librdkafka: version } = JSON.parse(readFileSync(PACKAGE_FILE, "utf8")) as { librdkafka: string };
  const dir = cachePath(`librdkafka-${version}${program.withTls ? "-tls" : ""}`, DISABLED_FEATURES);
  const path = join(dir, program.name);
  if (existsSync(path)) return { ok: true, path, version };
  for (const tool of BUILD_TOOLS) {
    if ((await runCommand("sh", ["-c", `command -v ${tool}`])).exitCode !== 0)
      return { ok: false, reason: `${tool} is not installed, so librdkafka ${version} cannot be built` };
  }
  log(`  building ${program.name} with librdkafka ${version} into ${dir}, once`);
  mkdirSync(dir, { recursive: true });
  const failure =
    (existsSync(join(dir, LIBRARY_FILE)) ? null : await buildLibrary(dir, program.withTls)) ??
    (await link(dir, program));
  if (failure !== null) return { ok: false, reason: `librdkafka ${version} did not build ${failure}` };
  return { ok: true, path, version };
}

async function buildLibrary(dir: string, withTls: boolean): Promise<string | null> {
  using work = mkdtempDisposableSync(join(dir, "build-"));
  cpSync(LIBRDKAFKA_SOURCES, work.path, { recursive: true });
  const configure = ["./configure", ...DISABLED_FEATURES, withTls ? "--enable-ssl" : "--disable-ssl"];
  const failure =
    (await runStep(work.path, "bash", configure)) ??
    (await runStep(work.path, "make", ["-C", "src", `-j${availableParallelism()}`, LIBRARY_FILE]));
  if (failure !== null) return failure;
  const libraries = readFileSync(join(work.path, "Makefile.config"), "utf8").match(/(?<=^LIBS\+=).*/gm) ?? [];
  writeFileSync(join(dir, LINKER_FLAGS_FILE), [...libraries, "-lpthread", "-lm"].join(" "));
  cpSync(join(work.path, "config.h"), join(dir, "config.h"));
  // Last, because its presence marks the build as complete.
  renameSync(join(work.path, "src", LIBRARY_FILE), join(dir, LIBRARY_FILE));
  return null;
}

async function link(dir: string, { name, source }: Program): Promise<string | null> {
  using work = mkdtempDisposableSync(join(dir, "build-"));
  cpSync(join(LIBRDKAFKA_SOURCES, "src"), join(work.path, "src"), { recursive: true });
  // librdkafka's internal headers, which rdkafka_performance uses, include "../config.h".
  cpSync(join(dir, "config.h"), join(work.path, "config.h"));
  const linkerFlags = readFileSync(join(dir, LINKER_FLAGS_FILE), "utf8").trim().split(/\s+/);
  const inputs = ["-Isrc", "-include", "config.h", source, join(dir, LIBRARY_FILE)];
  const failure = await runStep(work.path, "cc", ["-O2", ...inputs, ...linkerFlags, "-o", name]);
  if (failure === null) renameSync(join(work.path, name), join(dir, name));
  return failure;
}

/** Returns the command and the end of its output if it fails. */
async function runStep(cwd: string, tool: string, args: readonly string[]): Promise<string | null> {
  const { exitCode, output } = await runCommand(tool, args, { cwd, timeoutMs: BUILD_TIMEOUT_MS });
  if (exitCode === 0) return null;
  return `(${[tool, ...args].join(" ").slice(0, 80)}): ${output.trimEnd().split("\n").slice(-3).join(" / ")}`;
}
