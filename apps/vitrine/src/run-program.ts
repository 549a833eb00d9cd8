/** What the entry file of each built program calls. */
import { INSTALLATION } from "../../server/src/installation.ts";
import { chunkFileOf, type RunningBuild, runningBuild, setRunningBuild } from "../../server/src/running-build.ts";
import { loadProgram } from "./chunk-loader.ts";

function openBuild(dir: string, id: string): RunningBuild {
  const { NODE_COMPILE_CACHE, NODE_DISABLE_COMPILE_CACHE } = process.env;
  const cacheRoot = NODE_DISABLE_COMPILE_CACHE ? null : NODE_COMPILE_CACHE || INSTALLATION.compileCacheDir;
  try {
    return { dir, id, cacheRoot, descriptor: process.getBuiltinModule("node:fs").openSync(chunkFileOf(dir, id), "r") };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    throw new Error(`${chunkFileOf(dir, id)} is missing; reinstall Vitrine`, { cause: error });
  }
}

/** Returns the exports of the program's entry module. */
export function runProgram(name: string, buildId: string): unknown {
  const build = runningBuild() ?? openBuild(import.meta.dirname, buildId);
  setRunningBuild(build);
  return loadProgram(build, name);
}
