/**
 * The build that this process runs, as opposed to what is installed at its path now. All code of a build is in one
 * chunk file, which a process keeps open, so it can still load that code after `npm install` has deleted the file.
 */

// Every process and thread loads this first. An import would run each getter of these modules, and load others.
const fs = process.getBuiltinModule("node:fs");
const path = process.getBuiltinModule("node:path");
const threads = process.getBuiltinModule("node:worker_threads");

const KEY = "vitrine.build";
/** Any other error, such as EMFILE, says nothing about the installation. */
const ABSENCE_CODES: ReadonlySet<unknown> = new Set(["ENOENT", "ENOTDIR", "ESTALE"]);

export interface RunningBuild {
  /** The directory of the built files, without symbolic links. */
  readonly dir: string;
  /** A hash of its code. Each entry file names it. */
  readonly id: string;
  /** Of the chunk file. */
  readonly descriptor: number;
  /** Where compiled code is cached; null if it is not. */
  readonly cacheRoot: string | null;
}

/** The name has the id, so that copying another release over this one does not overwrite the open file. */
export const chunkFileOf = (dir: string, id: string) => path.join(dir, `chunks-${id}.bin`);

/** Undefined in a process that runs the sources. A thread inherits the build of the thread that started it. */
export const runningBuild = () => threads.getEnvironmentData(KEY) as RunningBuild | undefined;

export const setRunningBuild = (build: RunningBuild) => threads.setEnvironmentData(KEY, build);

/** Whether an entry file would start this build. Undefined if that cannot be determined at the moment. */
export function isInstalled({ dir, id }: Pick<RunningBuild, "dir" | "id">): boolean | undefined {
  try {
    fs.accessSync(chunkFileOf(dir, id));
    return fs.readFileSync(path.join(dir, "vitrine.js"), "latin1").includes(id);
  } catch (error) {
    return ABSENCE_CODES.has((error as NodeJS.ErrnoException).code) ? false : undefined;
  }
}

export function describeReplacement({ dir }: Pick<RunningBuild, "dir">): string {
  return `the installation in ${dir} was replaced or removed while Vitrine was running`;
}
