/** Java's results. They depend only on the program, the Java sources and the Kafka version, so they are cached. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KAFKA_VERSION, JDK_TOOL_FLAGS, SHORT_LIVED_JVM_FLAGS } from "../../../fixtures/kafka/kafka-jars.ts";
import { versionOutput } from "../../../fixtures/system/toolchains.ts";
import type { Program, Result } from "./case.ts";
import { cachePath } from "../../../tools/runner/user-cache.ts";

const JAVA_TIMEOUT_MS = 15 * 60_000;
const SOURCES = readdirSync(import.meta.dirname)
  .filter((name) => name.endsWith(".java"))
  .toSorted()
  .map((name) => join(import.meta.dirname, name));
const CACHE = cachePath("streams-reference", [
  KAFKA_VERSION,
  versionOutput("Java"),
  ...SOURCES.map((path) => readFileSync(path, "utf8")),
]);

const hashOf = (program: Program) => createHash("sha256").update(JSON.stringify(program)).digest("hex");

function run(command: string, args: readonly string[]): void {
  const { status, error, stderr } = spawnSync(command, args, { encoding: "utf8", timeout: JAVA_TIMEOUT_MS });
  if (status !== 0) throw new Error(`${command} failed: ${error?.message ?? stderr}`);
}

/** Runs the programs that have no cached result, all in one JVM. */
export function prepareReferences(classPath: string, programs: readonly Program[]): void {
  const missing = new Map(programs.map((program) => [hashOf(program), program]));
  for (const hash of missing.keys()) if (existsSync(join(CACHE, hash))) missing.delete(hash);
  if (missing.size === 0) return;
  // Java's driver commits after every record, which is slow on a disk.
  const directory = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "streams-reference-"));
  try {
    for (const [hash, program] of missing) writeFileSync(join(directory, `${hash}.program`), JSON.stringify(program));
    const compile = ["-nowarn", "-cp", classPath, "-d", directory, ...SOURCES];
    run("javac", [...JDK_TOOL_FLAGS, ...compile]);
    const flags = [...SHORT_LIVED_JVM_FLAGS, "-Xmx512m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off"];
    run("java", [...flags, "-cp", `${directory}:${classPath}`, "StreamsReference", directory]);
    mkdirSync(CACHE, { recursive: true });
    for (const hash of missing.keys()) {
      const partial = join(CACHE, `${hash}.${process.pid}`);
      copyFileSync(join(directory, `${hash}.result`), partial);
      renameSync(partial, join(CACHE, hash));
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

export function referenceOf(program: Program): Result {
  return JSON.parse(readFileSync(join(CACHE, hashOf(program)), "utf8")) as Result;
}
