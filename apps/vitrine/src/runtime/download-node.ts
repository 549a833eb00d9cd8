/**
 * Downloads Node on first use, so that users of a supported Node never pay for it. npm does the download: it knows the
 * user's registry, proxy and certificates, and verifies the checksum.
 */
import { execFile } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import manifest from "../../../../package.json" with { type: "json" };
import { nodePackageFor } from "./choose-node.ts";

/** The version that the test suite runs under. */
export const DOWNLOADED_VERSION: string = manifest.devDependencies.node;
const DOWNLOAD_TIMEOUT_MS = 600_000;
const VERSION_TIMEOUT_MS = 30_000;
const PACKAGE = nodePackageFor(process.platform, process.arch);
/** The `npm_config_` variables of an enclosing npm command must not redirect this installation. */
const NPM_FLAGS = ["--no-global", "--no-dry-run", "--no-package-lock-only", "--ignore-scripts", "--no-audit"];

const run = promisify(execFile);

/** Where the downloaded executable is, or will be. All projects of a user share it. */
export function cachedNodePath(): string {
  const { XDG_CACHE_HOME, LOCALAPPDATA } = process.env;
  const cache = XDG_CACHE_HOME || LOCALAPPDATA || join(homedir(), ".cache");
  return resolve(cache, "vitrine", `${PACKAGE.name}-${DOWNLOADED_VERSION}`, basename(PACKAGE.executable));
}

/** Runs the executable and returns its version, such as `24.1.0`. */
export async function versionOfNode(path: string): Promise<string> {
  const { stdout } = await run(path, ["--version"], { timeout: VERSION_TIMEOUT_MS });
  return stdout.trim().replace(/^v/, "");
}

/** Safe to run in several processes at once: the executable appears at `path` only when it is complete and runs. */
export async function downloadNode(path: string, licensePath?: string): Promise<void> {
  mkdirSync(dirname(path), { recursive: true });
  const project = mkdtempSync(join(tmpdir(), "vitrine-node-"));
  const temporary = join(dirname(path), `${basename(project)}-${basename(path)}`);
  try {
    writeFileSync(
      join(project, "package.json"),
      JSON.stringify({ dependencies: { [PACKAGE.name]: DOWNLOADED_VERSION } }),
    );
    const options = { cwd: project, timeout: DOWNLOAD_TIMEOUT_MS, shell: process.platform === "win32" };
    await run("npm", ["install", "--loglevel=error", ...NPM_FLAGS], options);
    copyFileSync(join(project, "node_modules", PACKAGE.name, PACKAGE.executable), temporary);
    if (licensePath) copyFileSync(join(project, "node_modules", PACKAGE.name, "LICENSE"), licensePath);
    await versionOfNode(temporary).catch((cause: unknown) => {
      throw new Error(`${PACKAGE.name} does not run on this system; on Linux it needs glibc`, { cause });
    });
    if (!existsSync(path)) renameSync(temporary, path);
  } finally {
    for (const leftover of [project, temporary]) rmSync(leftover, { recursive: true, force: true });
  }
}
